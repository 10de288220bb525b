#include "chaincode/index_files.h"

#include <optional>

#include "chaincode/archive.h"
#include "chaincode/package.h"

namespace grapevine::chaincode {

using base::ByteView;
using base::Result;

namespace {

// Returns the collection whose index the file defines, and the file's name; nothing if it is not an index file.
std::optional<std::pair<std::string, std::string>> PlaceOfIndex(ByteView path) {
  constexpr ByteView kDatabaseFolder = "META-INF/statedb/couchdb/";
  constexpr ByteView kCollectionsFolder = "collections/";
  constexpr ByteView kIndexesFolder = "indexes/";
  while (path.starts_with("./")) path.remove_prefix(2);
  if (!path.starts_with(kDatabaseFolder) || !path.ends_with(".json")) return std::nullopt;
  path.remove_prefix(kDatabaseFolder.size());
  std::string collection;
  if (path.starts_with(kCollectionsFolder)) {
    path.remove_prefix(kCollectionsFolder.size());
    const std::size_t end = path.find('/');
    if (end == ByteView::npos) return std::nullopt;
    collection = path.substr(0, end);
    path.remove_prefix(end + 1);
  }
  if (!path.starts_with(kIndexesFolder)) return std::nullopt;
  return std::pair(std::move(collection), std::string(path.substr(kIndexesFolder.size())));
}

}  // namespace

Result<IndexFiles> ReadIndexFiles(ByteView package) {
  GRAPEVINE_ASSIGN(const auto& parsed, ParsePackage(package));
  IndexFiles files;
  const auto read = ReadArchive(
      parsed.code, kMaxUnpackedBytes, [&](const ArchiveEntry& entry, const ReadContent& content) -> Result<void> {
        auto place = PlaceOfIndex(entry.name);
        if (!place || entry.kind != ArchiveEntry::Kind::kFile) return {};
        GRAPEVINE_ASSIGN(files[std::move(*place)], ReadEntry(entry, content, kMaxDescriptionBytes));
        return {};
      });
  if (!read) return std::unexpected(read.error());
  return files;
}

}  // namespace grapevine::chaincode
