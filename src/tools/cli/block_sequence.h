// The blocks of a channel's block files from the first to the last, read once.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/files.h"
#include "base/result.h"
#include "ledger/block_files.h"

namespace grapevine::tools {

// One thread. Nothing is changed.
class BlockSequence {
 public:
  static base::Result<BlockSequence> Open(base::FileSystem& files, const std::string& folder);

  // The next block, a serialised common.Block whose number and hashes follow from the one before. Nothing at the end,
  // which may be a record that was interrupted. Errors name file and offset of what is damaged.
  base::Result<std::optional<base::Bytes>> Next();

  // The block that caused the error, if it decodes but is not the next one.
  const std::optional<base::Bytes>& refused() const { return refused_; }
  // The size of the incompletely written record at the end, if there is one.
  std::uint64_t unfinished_bytes() const { return unfinished_bytes_; }

  std::uint64_t total_bytes() const { return total_bytes_; }
  std::uint64_t read_bytes() const { return bytes_before_ + (reader_ ? reader_->offset() : 0); }

 private:
  BlockSequence(base::FileSystem& files, std::vector<std::string> paths) : files_(&files), paths_(std::move(paths)) {}
  base::Result<void> OpenNext();

  base::FileSystem* files_;
  std::vector<std::string> paths_;
  std::size_t next_path_ = 0;
  std::optional<ledger::RecordReader> reader_;
  std::uint64_t total_bytes_ = 0;
  std::uint64_t bytes_before_ = 0;  // the size of the files that are read to their end
  std::uint64_t height_ = 0;
  std::string previous_hash_;
  std::optional<base::Bytes> refused_;
  std::uint64_t unfinished_bytes_ = 0;
};

}  // namespace grapevine::tools
