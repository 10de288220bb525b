#include "datafolder/backup/contents.h"

#include <iomanip>
#include <sstream>

#include "crypto/hash.h"

namespace grapevine::datafolder {

namespace {

constexpr const char* kBackupFormat = "grapevine-backup-1";

}  // namespace

std::string EncodeBackupContents(const BackupContents& contents) {
  std::ostringstream out;
  out << kBackupFormat << ' ' << std::quoted(contents.peer) << ' ' << std::quoted(contents.began) << ' '
      << contents.is_shared << '\n';
  for (const auto& [name, channel] : contents.channels) {
    out << "channel " << std::quoted(name) << ' ' << channel.first_block << ' ' << channel.height << ' '
        << std::quoted(channel.hash) << ' ' << channel.gathered << '\n';
  }
  for (const auto& [path, file] : contents.files) {
    out << "file " << std::quoted(path) << ' ' << file.size << ' ' << std::quoted(file.hash) << ' '
        << std::quoted(file.stamp) << '\n';
  }
  return crypto::Sha256(out.str()).ToHex() + "\n" + out.str();
}

std::optional<BackupContents> DecodeBackupContents(base::ByteView text) {
  const base::ByteView body = text.substr(text.find('\n') + 1);
  if (!text.starts_with(crypto::Sha256(body).ToHex())) return std::nullopt;
  std::istringstream in{std::string(body)};
  BackupContents contents;
  std::string word;
  in >> word >> std::quoted(contents.peer) >> std::quoted(contents.began) >> contents.is_shared;
  if (!in || word != kBackupFormat) return std::nullopt;
  for (std::string name; in >> word;) {
    in >> std::quoted(name);
    if (name.contains('\0') || ("/" + name + "/").contains("/../")) return std::nullopt;
    if (word == "channel") {
      BackupContents::Channel& channel = contents.channels[name];
      in >> channel.first_block >> channel.height >> std::quoted(channel.hash) >> channel.gathered;
    } else if (word == "file") {
      BackupContents::File& file = contents.files[name];
      in >> file.size >> std::quoted(file.hash) >> std::quoted(file.stamp);
    } else {
      return std::nullopt;
    }
    if (!in) return std::nullopt;
  }
  return contents;
}

}  // namespace grapevine::datafolder
