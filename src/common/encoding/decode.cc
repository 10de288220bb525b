#include "encoding/decode.h"

#include <unicode/ucnv.h>
#include <unicode/unistr.h>

#include <cstdint>
#include <string_view>
#include <utility>

namespace grapevine::encoding {

// The converters for Unicode are code, so they also work with the trimmed data of packaging/make_icu_data.sh.
std::string DecodeText(std::string bytes) {
  if (!std::in_range<std::int32_t>(bytes.size())) return bytes;
  const auto size = static_cast<std::int32_t>(bytes.size());
  std::int32_t mark_size = 0;
  UErrorCode status = U_ZERO_ERROR;
  const char* const name = ucnv_detectUnicodeSignature(bytes.data(), size, &mark_size, &status);
  // UTF-8 is not converted, so that its readers still see invalid bytes and can refuse them.
  if (name == nullptr || std::string_view(name) == "UTF-8") {
    bytes.erase(0, static_cast<std::size_t>(mark_size));
    return bytes;
  }
  const icu::UnicodeString characters(bytes.data(), size, name);
  if (characters.isBogus()) return bytes;  // ICU knows the mark of UTF-EBCDIC, but has no converter for it.
  std::string text;
  characters.tempSubString(1).toUTF8String(text);
  return text;
}

base::Result<std::string> DecodeFile(base::Result<std::string> read) {
  if (read) *read = DecodeText(std::move(*read));
  return read;
}

base::Result<FilesBySubfolder> DecodeFolder(base::Result<FilesBySubfolder> read) {
  if (!read) return read;
  for (auto& [subfolder, files] : *read) {
    for (auto& [name, content] : files) content = DecodeText(std::move(content));
  }
  return read;
}

}  // namespace grapevine::encoding
