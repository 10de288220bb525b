// Gzipped tar archives in memory. Pure functions, any thread.
#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "base/bytes.h"
#include "base/result.h"

namespace grapevine::chaincode {

struct ArchiveEntry {
  std::string name;
  enum class Kind { kFile, kFolder, kOther } kind = Kind::kFile;  // links and devices are other
  unsigned mode = 0;
};

// Reads the next `max_bytes` of the entry that is being visited, fewer only at its end.
using ReadContent = std::function<base::Result<std::string>(std::size_t max_bytes)>;

// The bound for files that describe a chaincode: metadata, connection and indexes.
inline constexpr std::size_t kMaxDescriptionBytes = std::size_t{4} << 20;
// Reads all of an entry into memory; kInvalid if it has more than `max_bytes`.
base::Result<std::string> ReadEntry(const ArchiveEntry& entry, const ReadContent& read, std::size_t max_bytes);

// Whether it begins as a gzip stream. Errors have the words of Go's library.
base::Result<void> CheckGzip(base::ByteView bytes);

// Visits the entries in order until `visit` returns an error. All of the archive is read: it may not unpack to more
// than `max_bytes`.
base::Result<void> ReadArchive(
    base::ByteView archive, std::size_t max_bytes,
    const std::function<base::Result<void>(const ArchiveEntry& entry, const ReadContent& read)>& visit);

// Returns the size of the tar archive after decompression, with its headers, up to the records that end it. Takes as
// long as reading it.
base::Result<std::size_t> MeasureArchive(base::ByteView archive);

}  // namespace grapevine::chaincode
