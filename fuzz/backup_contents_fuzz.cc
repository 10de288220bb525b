// The list of a backup's contents: any text is read, and what is accepted is written and read again unchanged.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>

#include "crypto/hash.h"
#include "datafolder/backup/contents.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace grapevine;
  const std::string text(reinterpret_cast<const char*>(data), size);
  static_cast<void>(datafolder::DecodeBackupContents(text));
  const auto contents = datafolder::DecodeBackupContents(crypto::Sha256(text).ToHex() + "\n" + text);
  if (!contents) return 0;
  const std::string encoded = datafolder::EncodeBackupContents(*contents);
  const auto again = datafolder::DecodeBackupContents(encoded);
  if (!again || datafolder::EncodeBackupContents(*again) != encoded) std::abort();
  return 0;
}
