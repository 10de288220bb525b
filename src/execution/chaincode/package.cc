#include "chaincode/package.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "chaincode/archive.h"
#include "chaincode/json_members.h"
#include "crypto/hash.h"

namespace grapevine::chaincode {

using base::ErrorCode;
using base::Fail;
using base::Result;
using nlohmann::ordered_json;

namespace {

constexpr char kMetadataFile[] = "metadata.json";
constexpr char kCodeFile[] = "code.tar.gz";
// code.tar.gz is compressed already. It may be larger than its package by this much.
constexpr std::size_t kMaxCodeGrowth = std::size_t{256} << 20;

bool IsLetterOrDigit(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9'); }

Result<void> CheckLabel(const std::string& label) {
  const bool good = !label.empty() && IsLetterOrDigit(label[0]) && std::ranges::all_of(label, [](char c) {
    return IsLetterOrDigit(c) || base::ByteView("_.+-").contains(c);
  });
  if (good) return {};
  return Fail(
      ErrorCode::kInvalid,
      "invalid label '{}'. Label must be non-empty, can only consist of alphanumerics, symbols from '.+-_', and "
      "can only begin with alphanumerics",
      label);
}

std::string TextOf(const ordered_json& object, const char* key) {
  const ordered_json* const found = FindMember(object, key);
  return found != nullptr && found->is_string() ? found->get<std::string>() : "";
}

Result<PackageMetadata> ParseMetadata(const std::string& text) {
  const auto parsed = ParsePackageJson(text);
  if (!parsed) {
    return Fail(ErrorCode::kInvalid, "could not unmarshal {} as json: {}", kMetadataFile, parsed.error().message);
  }
  const ordered_json& metadata = *parsed;
  if (!metadata.is_object()) return Fail(ErrorCode::kInvalid, "{} is not a JSON object", kMetadataFile);
  return PackageMetadata{.type = TextOf(metadata, "type"),
                         .label = TextOf(metadata, "label"),
                         .text = text,
                         .path = TextOf(metadata, "path")};
}

// Relative, and without a way out.
bool StaysInside(base::ByteView path) {
  if (path.starts_with('/')) return false;
  while (!path.empty()) {
    const base::ByteView part = path.substr(0, path.find('/'));
    if (part == "..") return false;
    path.remove_prefix(std::min(path.size(), part.size() + 1));
  }
  return true;
}

Result<void> CheckCodeEntry(const ArchiveEntry& entry) {
  if (entry.kind == ArchiveEntry::Kind::kOther) {
    return Fail(ErrorCode::kInvalid, "'{}' in {} is neither a file nor a folder", entry.name, kCodeFile);
  }
  if (!StaysInside(entry.name)) {
    return Fail(ErrorCode::kInvalid, "'{}' in {} leads out of the package", entry.name, kCodeFile);
  }
  return {};
}

}  // namespace

std::string PackageId(const std::string& label, base::ByteView package) {
  return label + ":" + crypto::Sha256(package).ToHex();
}

Result<Package> ParsePackage(base::ByteView bytes) {
  if (auto gzip = CheckGzip(bytes); !gzip) return base::Wrap(gzip.error(), "error reading as gzip stream");
  std::optional<PackageMetadata> metadata;
  std::optional<std::string> code;
  const auto read =
      ReadArchive(bytes, kMaxUnpackedBytes, [&](const ArchiveEntry& entry, const ReadContent& content) -> Result<void> {
        if (entry.kind != ArchiveEntry::Kind::kFile) {
          return Fail(ErrorCode::kInvalid, "tar entry {} is not a regular file", entry.name);
        }
        if (entry.name != kMetadataFile && entry.name != kCodeFile) return {};
        auto file =
            ReadEntry(entry, content, entry.name == kCodeFile ? bytes.size() + kMaxCodeGrowth : kMaxDescriptionBytes);
        if (!file) return std::unexpected(file.error());
        if (entry.name == kCodeFile) {
          code = std::move(*file);
          return {};
        }
        GRAPEVINE_ASSIGN(metadata, ParseMetadata(*file));
        return {};
      });
  if (!read) return std::unexpected(read.error());
  if (!code) return Fail(ErrorCode::kInvalid, "did not find a code package inside the package");
  if (!metadata) {
    return Fail(ErrorCode::kInvalid, "did not find any package metadata (missing {})", kMetadataFile);
  }
  GRAPEVINE_TRY(CheckLabel(metadata->label));
  const auto whole =
      ReadArchive(*code, kMaxUnpackedBytes, [](const ArchiveEntry&, const ReadContent&) -> Result<void> { return {}; });
  if (!whole) return base::Wrap(whole.error(), "error retrieving DB artifacts from code package");
  std::string id = PackageId(metadata->label, bytes);
  return Package{.id = std::move(id), .metadata = std::move(*metadata), .code = std::move(*code)};
}

Result<std::string> ReadCodeFile(base::ByteView code, base::ByteView name) {
  std::optional<std::string> found;
  const auto read =
      ReadArchive(code, kMaxUnpackedBytes, [&](const ArchiveEntry& entry, const ReadContent& content) -> Result<void> {
        GRAPEVINE_TRY(CheckCodeEntry(entry));
        base::ByteView path = entry.name;
        while (path.starts_with("./")) path.remove_prefix(2);
        if (path != name || entry.kind != ArchiveEntry::Kind::kFile) return {};
        GRAPEVINE_ASSIGN(found, ReadEntry(entry, content, kMaxDescriptionBytes));
        return {};
      });
  if (!read) return std::unexpected(read.error());
  if (!found) return Fail(ErrorCode::kNotFound, "{} has no {}", kCodeFile, name);
  return std::move(*found);
}

Result<void> UnpackCode(base::ByteView code, const std::function<Result<void>(CodeEntry entry)>& take,
                        std::size_t part_bytes) {
  return ReadArchive(code, kMaxUnpackedBytes,
                     [&](const ArchiveEntry& entry, const ReadContent& content) -> Result<void> {
                       GRAPEVINE_TRY(CheckCodeEntry(entry));
                       if (entry.kind == ArchiveEntry::Kind::kFolder) {
                         return take({.path = entry.name, .is_folder = true, .mode = entry.mode, .content = {}});
                       }
                       for (bool continues = false;; continues = true) {
                         GRAPEVINE_ASSIGN(auto&& part, content(part_bytes));
                         const bool is_last = part.size() < part_bytes;
                         auto taken = take({.path = entry.name,
                                            .is_folder = false,
                                            .mode = entry.mode,
                                            .content = std::move(part),
                                            .continues = continues});
                         if (!taken || is_last) return taken;
                       }
                     });
}

}  // namespace grapevine::chaincode
