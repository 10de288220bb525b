#include "app/deploy/packed_keys.h"

#include <cctype>
#include <filesystem>
#include <string_view>

#include "chaincode/archive.h"

namespace grapevine::app {
namespace {

// A key in PEM has a line of Base64 this long, this close to its marker. Code that only names the marker has none.
constexpr std::size_t kMinKeyLine = 40;
constexpr std::size_t kMaxKeyHeaderBytes = 200;
constexpr std::size_t kKeySearchBytes = std::size_t{1} << 20;  // A file is read in parts of this size.

bool HasPemPrivateKey(std::string_view content) {
  constexpr std::string_view kMarker = "PRIVATE KEY-----";
  for (std::size_t at = 0; (at = content.find(kMarker, at)) != std::string_view::npos; at += kMarker.size()) {
    std::size_t run = 0;
    for (const char c : content.substr(at, kMaxKeyHeaderBytes + kMinKeyLine)) {
      run = std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '+' || c == '/' || c == '\\' ? run + 1 : 0;
      if (run == kMinKeyLine) return true;
    }
  }
  return false;
}

base::Result<bool> EntryHasPrivateKey(const chaincode::ReadContent& read) {
  for (std::string text;;) {
    const auto part = read(kKeySearchBytes);
    if (!part) return std::unexpected(part.error());
    text += *part;
    if (HasPemPrivateKey(text)) return true;
    if (part->size() < kKeySearchBytes) return false;
    text.erase(0, text.size() - kMaxKeyHeaderBytes - kMinKeyLine);  // A key may begin at the end of a part.
  }
}

}  // namespace

base::Result<std::set<std::string>> FindPackedKeys(const chaincode::Package& package) {
  std::set<std::string> keys;
  const auto search = [&](const chaincode::ArchiveEntry& entry, const auto& read) -> base::Result<void> {
    const std::string name = std::filesystem::path(entry.name).lexically_normal();
    const bool is_library = name.contains("/vendor/") || name.contains("/node_modules/");
    if (entry.kind != chaincode::ArchiveEntry::Kind::kFile || is_library || name == "connection.json") return {};
    const auto found = EntryHasPrivateKey(read);
    if (!found) return std::unexpected(found.error());
    if (*found) keys.insert(name.starts_with("src/") ? name.substr(name.find('/') + 1) : name);
    return {};
  };
  const auto searched = chaincode::ReadArchive(package.code, chaincode::kMaxUnpackedBytes, search);
  if (!searched) return std::unexpected(searched.error());
  return keys;
}

}  // namespace grapevine::app
