#include "app/deploy/packed_keys.h"

#include <cctype>
#include <filesystem>
#include <string_view>

#include "base/ascii.h"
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

// Recognises a key in DER, and a store in PKCS #12 or Java's format that has a key, by the beginning of its file.
bool HasBinaryPrivateKey(std::string_view content) {
  using namespace std::string_view_literals;
  constexpr auto kJavaKey = "\x2b\x06\x01\x04\x01\x2a\x02\x11\x01\x01"sv;     // the id of its encryption
  constexpr auto kKeyBag = "\x2a\x86\x48\x86\xf7\x0d\x01\x0c\x0a\x01\x02"sv;  // the id of pkcs8ShroudedKeyBag
  if (content.starts_with("\xfe\xed\xfe\xed")) return content.contains(kJavaKey);
  if (content.size() < kMinKeyLine || content[0] != '\x30') return false;
  const std::string_view body = content.substr(content[1] == '\x82' ? 4 : content[1] == '\x81' ? 3 : 2);
  if (body.starts_with("\x02\x01\x03\x30"sv)) return content.contains(kKeyBag);
  // These are the versions and first fields of PKCS #8, of PKCS #1, and of SEC 1 for P-256 and P-384.
  return (body.starts_with("\x02\x01\x00\x30"sv) && body[5] == '\x06') || body.starts_with("\x02\x01\x00\x02\x82"sv) ||
         body.starts_with("\x02\x01\x01\x04\x20"sv) || body.starts_with("\x02\x01\x01\x04\x30"sv);
}

base::Result<bool> EntryHasPrivateKey(const chaincode::ReadContent& read) {
  for (std::string text;;) {
    GRAPEVINE_ASSIGN(const auto& part, read(kKeySearchBytes));
    if (text.empty() && HasBinaryPrivateKey(part)) return true;
    text += part;
    if (HasPemPrivateKey(text)) return true;
    if (part.size() < kKeySearchBytes) return false;
    text.erase(0, text.size() - kMaxKeyHeaderBytes - kMinKeyLine);  // A key may begin at the end of a part.
  }
}

}  // namespace

base::Result<std::set<std::string>> FindPackedKeys(const chaincode::Package& package) {
  std::set<std::string> keys;
  const bool is_go = base::ToLower(package.metadata.type) == "golang";
  const auto search = [&](const chaincode::ArchiveEntry& entry, const auto& read) -> base::Result<void> {
    const std::string name = std::filesystem::path(entry.name).lexically_normal();
    const bool is_library = (is_go && name.contains("/vendor/")) || name.contains("/node_modules/");
    if (entry.kind != chaincode::ArchiveEntry::Kind::kFile || is_library || name == "connection.json") return {};
    GRAPEVINE_ASSIGN(const auto& found, EntryHasPrivateKey(read));
    if (found) keys.insert(name.starts_with("src/") ? name.substr(name.find('/') + 1) : name);
    return {};
  };
  GRAPEVINE_TRY(chaincode::ReadArchive(package.code, chaincode::kMaxUnpackedBytes, search));
  return keys;
}

}  // namespace grapevine::app
