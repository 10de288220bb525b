#include "cli/block_sequence.h"

#include <utility>

#include "ledger/block.h"
#include "ledger/sealed_files.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Result;
using ledger::ReadState;

Result<BlockSequence> BlockSequence::Open(base::FileSystem& files, const std::string& folder) {
  GRAPEVINE_ASSIGN(const auto& numbers, ledger::ListBlockFiles(files, folder));
  std::vector<std::string> paths;
  for (const std::uint64_t number : numbers) paths.push_back(ledger::BlockFilePath(folder, number));
  BlockSequence sequence(files, std::move(paths));
  for (const std::string& path : sequence.paths_) {
    GRAPEVINE_ASSIGN(const auto& file, ledger::OpenBlockFile(files, path));
    GRAPEVINE_ASSIGN(const auto& size, file->Size());
    sequence.total_bytes_ += size;
  }
  return sequence;
}

Result<void> BlockSequence::OpenNext() {
  GRAPEVINE_ASSIGN(auto&& file, ledger::OpenBlockFile(*files_, paths_[next_path_]));
  if (reader_) bytes_before_ += reader_->offset();
  reader_.emplace(std::move(file), 0, ledger::BlockFilesLimits{}.max_record_bytes);
  ++next_path_;
  return {};
}

Result<std::optional<base::Bytes>> BlockSequence::Next() {
  for (;;) {
    if (!reader_) {
      if (next_path_ == paths_.size()) return std::nullopt;
      GRAPEVINE_TRY(OpenNext());
    }
    GRAPEVINE_ASSIGN(const auto& record, reader_->Next());
    const bool is_last_file = next_path_ == paths_.size();
    if (record.state == ReadState::kRecord) {
      if (height_ == 0 && record.block.header.number != 0) {
        return base::Fail(ErrorCode::kInvalid,
                          "'{}' begins with block {}: only a chain from block 0 on can be validated", paths_.front(),
                          record.block.header.number);
      }
      if (auto linked = ledger::CheckLink(record.block, height_, previous_hash_); !linked) {
        refused_ = base::Bytes(ledger::SerializeBlock(record.block));
        return base::Wrap(linked.error(), "'{}', offset {}", paths_[next_path_ - 1], record.offset);
      }
      ++height_;
      previous_hash_ = record.block.header.Hash().ToString();
      return base::Bytes(ledger::SerializeBlock(record.block));
    }
    const bool ends = record.state == ReadState::kEnd || (record.state == ReadState::kIncomplete && record.plausible);
    if (ends && is_last_file) {
      unfinished_bytes_ = total_bytes_ - bytes_before_ - record.offset;
      return std::nullopt;
    }
    if (record.state != ReadState::kEnd) {
      return base::Fail(ErrorCode::kCorrupt, "'{}' is damaged at offset {}: {}", paths_[next_path_ - 1], record.offset,
                        record.problem);
    }
    GRAPEVINE_TRY(OpenNext());
  }
}

}  // namespace grapevine::tools
