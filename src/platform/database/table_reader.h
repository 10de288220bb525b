// Reads the intact blocks of a RocksDB table, however damaged the rest of the file is.
//
// RocksDB's own reader refuses a whole table for one wrong bit in its footer or index, and hides deletions and sequence
// numbers. This one knows only the options that RocksDbIndex uses, in table formats 5 to 7. It accepts any bytes.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/files.h"
#include "database/log_batches.h"

namespace grapevine::runtime {

// Use it on one thread at a time. Calls block on the disk, and fail only with the errors of the file.
class RocksDbTableReader {
 public:
  static base::Result<RocksDbTableReader> Open(std::unique_ptr<base::File> file);

  // Returns the changes of the next intact block, ordered by key, or none at the end of the table.
  base::Result<std::vector<StoredChange>> NextBlock();

 private:
  struct Extent {
    std::uint64_t offset = 0;
    std::uint64_t size = 0;  // The size does not include the block's trailer.
  };

  RocksDbTableReader(std::unique_ptr<base::File> file, std::uint64_t size) : file_(std::move(file)), size_(size) {}

  static std::optional<Extent> TakeExtent(base::ByteView& bytes);
  base::Result<Extent> ReadFooter();
  base::Result<void> ReadIndex(Extent extent, bool is_top_level);
  base::Result<void> DeriveSalt();
  base::Result<std::string> ReadContent(Extent extent) const;
  base::Result<std::string> ReadDataBlock(std::uint64_t offset) const;
  std::uint64_t NextStartAfter(std::uint64_t offset) const;

  std::unique_ptr<base::File> file_;
  std::uint64_t size_;
  std::uint32_t salt_ = 0;             // Checksums of format 6 and later depend on it and on the offset.
  std::vector<std::uint64_t> starts_;  // The readable parts of the index name these data blocks, in ascending order.
  std::uint64_t next_ = 0;
  std::string last_key_;
};

}  // namespace grapevine::runtime
