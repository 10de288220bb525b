#include "ledger/block_recovery.h"

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "ledger/checksum.h"
#include "ledger/sealed_files.h"

namespace grapevine::ledger {
namespace {

using base::ErrorCode;
using base::Fail;
using base::Result;

// Changes of the index are written when so many have gathered.
constexpr std::size_t kIndexBatchChanges = 4096;

class Recovery {
 public:
  Recovery(base::FileSystem& files, BlockIndex& index, const std::string& folder, const ChainStart& start,
           const BlockFilesLimits& limits, const StopAsked& stop_asked)
      : files_(files), index_(index), folder_(folder), start_(start), limits_(limits), stop_asked_(stop_asked) {}

  Result<RecoveredFiles> Run(bool is_repairable) {
    auto begun = LoadInfo(is_repairable);
    if (begun) begun = last_entry_ ? StartAtRecordedEnd() : CheckRecordedEnd();
    if (begun && !last_entry_) begun = FindScanStart();
    if (!begun) return std::unexpected(begun.error());
    if (auto result = Scan(); !result) {
      // A rollback needs the entries of the blocks before the damage.
      if (!recorded_ && result.error().code == ErrorCode::kCorrupt) static_cast<void>(WriteEntries());
      return std::unexpected(result.error());
    }
    GRAPEVINE_TRY(Finish());
    return std::move(out_);
  }

 private:
  std::string Path(std::uint64_t file) const { return BlockFilePath(folder_, file); }

  Result<std::unique_ptr<RecordReader>> OpenReader(RecordLocation location) const {
    GRAPEVINE_ASSIGN(auto&& file, OpenBlockFile(files_, Path(location.file)));
    return std::make_unique<RecordReader>(std::move(file), location.offset, limits_.max_record_bytes);
  }

  Result<std::uint64_t> SizeOf(std::uint64_t file) const {
    GRAPEVINE_ASSIGN(const auto& opened, OpenBlockFile(files_, Path(file)));
    return opened->Size();
  }

  Result<void> LoadInfo(bool is_repairable) {
    GRAPEVINE_ASSIGN(numbers_, ListPresentBlockFiles(files_, folder_));
    GRAPEVINE_ASSIGN(recorded_, index_.FilesInfo());
    if (is_repairable && recorded_ && !recorded_->no_blocks) {
      auto last = index_.FindEntry(recorded_->last_block);
      if (!last) return std::unexpected(last.error());
      if (*last && (*last)->checksum) last_entry_ = std::move(*last);
    } else if (recorded_ && !is_repairable) {
      GRAPEVINE_TRY(ListBlockFiles(files_, folder_));
    }
    return {};
  }

  // The index has the hash of its last block, so no recorded block needs to be read.
  Result<void> StartAtRecordedEnd() {
    scan_from_ = {recorded_->latest_file, recorded_->latest_file_size};
    expected_ = recorded_->last_block + 1;
    indexed_until_ = expected_;
    previous_hash_ = last_entry_->header_hash;
    if (std::ranges::binary_search(numbers_, scan_from_.file)) return {};
    numbers_.insert(std::ranges::lower_bound(numbers_, scan_from_.file), scan_from_.file);
    const auto file = files_.OpenForAppend(Path(scan_from_.file));
    return file ? files_.SyncFolder(folder_) : std::unexpected(file.error());
  }

  Result<void> CheckRecordedEnd() {
    if (numbers_.empty()) return Create();
    if (!recorded_) return {};
    std::uint64_t size = 0;
    const bool exists = std::ranges::binary_search(numbers_, recorded_->latest_file);
    if (exists) {
      GRAPEVINE_ASSIGN(size, SizeOf(recorded_->latest_file));
    }
    if (exists && size >= recorded_->latest_file_size) return {};
    return Fail(ErrorCode::kCorrupt,
                "'{}' has {} bytes, but {} were written durably: restore it; or delete the block files of this channel "
                "and the index and join the channel again, and the blocks are fetched again",
                Path(recorded_->latest_file), size, recorded_->latest_file_size);
  }

  Result<void> Create() {
    if (recorded_ && !recorded_->no_blocks) {
      return Fail(
          ErrorCode::kCorrupt,
          "'{}' holds no block files, but the index knows {} blocks: restore the files; or delete the index and join "
          "the channel again, and the blocks are fetched again",
          folder_, recorded_->last_block + 1);
    }
    auto file = files_.OpenForAppend(Path(0));
    if (!file) return std::unexpected(file.error());
    GRAPEVINE_TRY(files_.SyncFolder(folder_));
    numbers_.push_back(0);
    // The index starts to track what is durable now, before the first record is written.
    recorded_ = BlockFilesInfo{};
    return WriteInfo(*recorded_);
  }

  Result<void> WriteInfo(const BlockFilesInfo& info) {
    base::IndexBatch batch;
    index_.SetInfo(batch, info);
    return index_.Write(batch, true);
  }

  // Begins with the last indexed block, so that at least the last record is verified; without one, with the first.
  Result<void> FindScanStart() {
    scan_from_ = {numbers_.front(), 0};
    expected_ = start_.first_block;
    previous_hash_ = start_.previous_hash;
    if (recorded_ && recorded_->no_blocks) return {};
    GRAPEVINE_ASSIGN(const auto& last, recorded_ ? index_.LastIndexed() : index_.RebuiltTo());
    if (!last || *last < start_.first_block) return {};
    // An index that was being rebuilt is continued, unless the files have changed since.
    if (!recorded_ && !HashOf(*last)) return {};
    GRAPEVINE_ASSIGN(const auto& location, index_.FindBlock(*last));
    if (!location || location->file < numbers_.front() || location->file > numbers_.back()) return {};
    if (*last > start_.first_block) {
      expected_ = *last - 1;
      GRAPEVINE_ASSIGN(previous_hash_, HashOf(*last - 1));
    }
    scan_from_ = *location;
    expected_ = *last;
    indexed_until_ = *last + 1;
    return {};
  }

  Result<std::string> HashOf(std::uint64_t number) const {
    GRAPEVINE_ASSIGN(const auto& location, index_.FindBlock(number));
    const RecordLocation at = location.value_or(RecordLocation{});
    GRAPEVINE_ASSIGN(const auto& reader, OpenReader(at));
    GRAPEVINE_ASSIGN(const auto& record, reader->Next());
    if (!location || record.state != ReadState::kRecord || record.block.header.number != number) {
      return Corrupt(at, fmt::format("block {} is not where the index says", number));
    }
    return record.block.header.Hash().ToString();
  }

  Result<void> Scan() {
    for (const std::uint64_t file : numbers_) {
      if (file < scan_from_.file) continue;
      if (file > scan_from_.file && file != end_.file + 1) return HandleGap();
      const RecordLocation from{file, file == scan_from_.file ? scan_from_.offset : 0};
      GRAPEVINE_ASSIGN(const auto& reader, OpenReader(from));
      end_ = from;
      while (true) {
        if (stop_asked_ && (!last_entry_ || expected_ > indexed_until_) && stop_asked_()) {
          static_cast<void>(WriteEntries());  // without them the next recovery only takes longer
          return Fail(ErrorCode::kCancelled, "'{}' is not opened: it was given up", folder_);
        }
        GRAPEVINE_ASSIGN(const auto& record, reader->Next());
        if (record.state == ReadState::kEnd) break;
        std::string problem = record.problem;
        if (record.state == ReadState::kRecord) {
          const auto link = CheckLink(record.block, expected_, previous_hash_);
          if (!link) problem = link.error().message;
        }
        if (!problem.empty()) return HandleBad(record, problem);
        GRAPEVINE_TRY(Accept(record.block));
        end_.offset = reader->offset();
      }
    }
    return {};
  }

  Result<void> Accept(const BlockView& stored) {
    previous_hash_ = stored.header.Hash().ToString();
    ++expected_;
    if (stored.header.number < indexed_until_) return {};
    ++out_.report.indexed_blocks;
    index_.AddBlock(batch_, stored, end_);
    if (IsConfigBlock(stored)) index_.SetSpareConfigBlock(batch_, SerializeBlock(stored));
    return batch_.changes.size() < kIndexBatchChanges ? Result<void>() : WriteEntries();
  }

  // Rebuilding a whole index may take hours, so it records how far it has come.
  Result<void> WriteEntries() {
    if (batch_.changes.empty()) return {};
    if (!recorded_) index_.SetRebuiltTo(batch_, expected_ - 1);
    return index_.Write(std::exchange(batch_, {}), false);
  }

  // The record at end_ is incomplete or wrong. Decides whether it may be cut off.
  Result<void> HandleBad(const ReadRecord& record, const std::string& problem) {
    GRAPEVINE_ASSIGN(const auto& size, SizeOf(end_.file));
    const bool in_last_file = end_.file == numbers_.back();
    // A complete record is the last one only if nothing follows it.
    const bool at_the_end =
        in_last_file && (record.state != ReadState::kRecord || record.offset + record.record.size() == size);
    bool may_cut = false;
    if (!recorded_) {
      // Only a record that was cut off or is wrong as the very last: everything else may have blocks behind it.
      may_cut = at_the_end && (record.state == ReadState::kRecord ||
                               (record.state == ReadState::kIncomplete && record.plausible && Continues(record.part)));
    } else if (end_ < RecordLocation{recorded_->latest_file, recorded_->latest_file_size}) {
      may_cut = at_the_end && !recorded_->no_blocks && expected_ == recorded_->last_block &&
                end_.file == recorded_->latest_file && size == recorded_->latest_file_size;
      out_.report.dropped_last = may_cut;
    } else {
      GRAPEVINE_ASSIGN(may_cut, FitsIndex(record));
    }
    if (!may_cut) return Corrupt(end_, problem);
    out_.report.cut_reason = fmt::format("'{}', offset {}: {}", Path(end_.file), end_.offset, problem);
    return Cut(size, in_last_file && record.state == ReadState::kIncomplete && record.plausible);
  }

  // The file after end_ is missing, and the index does not know its blocks.
  Result<void> HandleGap() {
    if (!recorded_ || end_.file < recorded_->latest_file) return Corrupt({end_.file + 1, 0}, "the file is missing");
    GRAPEVINE_ASSIGN(const auto& size, SizeOf(end_.file));
    out_.report.cut_reason = fmt::format("'{}' is missing", Path(end_.file + 1));
    return Cut(size, /*is_torn=*/false);
  }

  // Returns whether a record really ends before `bad`. The index of other files may point into a sound one.
  Result<bool> FitsIndex(const ReadRecord& bad) const {
    if (!last_entry_ || expected_ > indexed_until_ || (bad.part.has_hashes && Continues(bad.part))) return true;
    const auto reader = OpenReader(last_entry_->location);
    const auto last = reader ? (*reader)->Next() : std::unexpected(reader.error());
    if (!last && last.error().code == ErrorCode::kIo) return std::unexpected(last.error());
    return last && last->state == ReadState::kRecord && ChecksumsOf(last->block).block == last_entry_->checksum;
  }

  // Whether what is there of a cut-off record may be the beginning of the next block.
  bool Continues(const DecodedBody& part) const {
    return (!part.has_number || part.block.header.number == expected_) &&
           (!part.has_hashes || part.block.header.previous_hash == previous_hash_);
  }

  Result<void> Cut(std::uint64_t size, bool is_torn) {
    // Give up the record in the index first: if the crash comes in between, the files are only longer than recorded.
    if (out_.report.dropped_last) {
      recorded_ = Info();
      indexed_until_ = std::min(indexed_until_, expected_);
      GRAPEVINE_TRY(WriteInfo(*recorded_));
    }
    // The index learns of a file before its first record. So a later file shows that the index has lost writes, and
    // that the blocks after the damage may have been advertised.
    const bool is_kept = !is_torn && recorded_ && numbers_.back() > recorded_->latest_file;
    if (is_kept) out_.report.cut_reason += fmt::format("; the files {}* keep what is cut off", kAsidePrefix);
    out_.report.cut_bytes = size - std::min(size, end_.offset);
    auto done = is_kept && size > end_.offset ? CopyBlockFileAside(files_, Path(end_.file)) : Result<void>();
    for (; done && numbers_.back() > end_.file; numbers_.pop_back()) {
      out_.report.cut_bytes += SizeOf(numbers_.back()).value_or(0);
      done = SetFileAside(files_, Path(numbers_.back()));
      if (done) done = SetFileAside(files_, Path(numbers_.back()) + kSealedEnd);
    }
    if (!done || size <= end_.offset) return done;
    const auto file = OpenBlockFileForAppend(files_, Path(end_.file));
    return file ? (*file)->Truncate(end_.offset) : std::unexpected(file.error());
  }

  BlockFilesInfo Info() const {
    const bool none = expected_ == start_.first_block;
    return {end_.file, end_.offset, none ? 0 : expected_ - 1, none};
  }

  // After a failed sync the system takes the pages for written, so the next recovery's sync would pass over them. The
  // records from `offset` on were never acknowledged, and are fetched again if they cannot be written.
  void RewriteTail(base::File& file, std::uint64_t offset) const {
    if (offset >= end_.offset) return;
    const auto tail = file.ReadAt(offset, end_.offset - offset);
    if (tail && file.Truncate(offset)) static_cast<void>(file.Append(*tail));
  }

  // What was accepted may be in memory only: a process that died leaves its writes to the operating system.
  Result<void> Finish() {
    out_.info = Info();
    out_.height = expected_;
    out_.current_hash = previous_hash_;
    // The fact that nothing is recorded as durable must itself be durable before the first record is written: what the
    // index shows may be in memory only, and without it a torn first record could not be told from a damaged one.
    const bool unchanged = recorded_ == out_.info && out_.report.indexed_blocks == 0 && out_.report.cut_reason.empty();
    if (unchanged && !out_.info.no_blocks) return {};
    for (const std::uint64_t number : numbers_) {
      if (recorded_ && number < recorded_->latest_file) continue;
      GRAPEVINE_ASSIGN(const auto& is_plain, FileExists(files_, Path(number)));
      if (!is_plain) continue;  // A sealed file was durable before it got its name.
      GRAPEVINE_ASSIGN(const auto& file, files_.OpenForAppend(Path(number)));
      if (auto synced = file->Sync(); !synced) {
        if (recorded_ && recorded_->latest_file == end_.file) RewriteTail(*file, recorded_->latest_file_size);
        return synced;
      }
    }
    GRAPEVINE_TRY(files_.SyncFolder(folder_));
    index_.SetInfo(batch_, out_.info);
    if (!recorded_) index_.SetRebuiltTo(batch_, std::nullopt);
    return index_.Write(batch_, true);
  }

  std::unexpected<base::Error> Corrupt(RecordLocation at, const std::string& problem) const {
    return Fail(
        ErrorCode::kCorrupt,
        "'{}', offset {}, where block {} was expected: {}. Nothing was changed. Restore this file from a copy; if "
        "the files are good, delete the index to have it rebuilt; or delete the block files of this channel and "
        "the index and join the channel again, and the blocks are fetched again",
        Path(at.file), at.offset, expected_, problem);
  }

  base::FileSystem& files_;
  BlockIndex& index_;
  const std::string& folder_;
  const ChainStart& start_;
  const BlockFilesLimits& limits_;
  const StopAsked& stop_asked_;

  std::vector<std::uint64_t> numbers_;  // the files' numbers
  std::optional<BlockFilesInfo> recorded_;
  std::optional<BlockEntry> last_entry_;  // It is set if the recorded blocks are left to the repair.
  RecordLocation scan_from_;
  std::uint64_t indexed_until_ = 0;  // blocks below are in the index

  RecordLocation end_;          // the end of the last accepted record
  std::uint64_t expected_ = 0;  // number of the next block
  std::string previous_hash_;
  base::IndexBatch batch_;
  RecoveredFiles out_;
};

}  // namespace

Result<RecoveredFiles> RecoverBlockFiles(base::FileSystem& files, BlockIndex& index, const std::string& folder,
                                         const ChainStart& start, const BlockFilesLimits& limits,
                                         const StopAsked& stop_asked) {
  return Recovery(files, index, folder, start, limits, stop_asked).Run(/*is_repairable=*/false);
}

Result<RecoveredFiles> RecoverRepairableBlockFiles(base::FileSystem& files, BlockIndex& index,
                                                   const std::string& folder, const ChainStart& start,
                                                   const BlockFilesLimits& limits, const StopAsked& stop_asked) {
  return Recovery(files, index, folder, start, limits, stop_asked).Run(/*is_repairable=*/true);
}

}  // namespace grapevine::ledger
