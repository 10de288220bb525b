#include "committer/rebuild_check.h"

#include <string>

#include "committer/snapshot_reader.h"
#include "ledger/checksum.h"
#include "ledger/sealed_files.h"
#include "ledger/store_sharing.h"

namespace grapevine::committer {

using base::ErrorCode;
using base::Fail;
using base::Result;

base::Error WithSnapshotRemedy(base::Error error) {
  if (error.code == ErrorCode::kIo) return error;
  error.message +=
      "; restore the snapshot's files from a backup or from the original, or rejoin the channel by a new snapshot";
  return error;
}

Result<bool> SnapshotCheck::Step(std::size_t max_bytes) {
  auto is_done = HashFiles(max_bytes);
  if (is_done) return is_done;
  offset_ = 0;
  hasher_ = crypto::Hasher();
  return std::unexpected(WithSnapshotRemedy(is_done.error()));
}

Result<bool> SnapshotCheck::HashFiles(std::size_t max_bytes) {
  GRAPEVINE_ASSIGN(const auto& info, ReadSnapshotInfo(snapshot_));
  std::size_t position = 0;
  for (const auto& [name, hash] : info.files) {
    if (position++ < sound_files_) continue;
    const std::string path = snapshot_.folder + "/" + name;
    const auto file = snapshot_.files->OpenForRead(path);
    GRAPEVINE_ASSIGN(const auto& piece, file ? (*file)->ReadAt(offset_, max_bytes) : std::unexpected(file.error()));
    hasher_.Update(piece);
    offset_ += piece.size();
    max_bytes -= piece.size();
    if (max_bytes == 0) return false;
    if (hasher_.Finish().ToHex() != hash) return Fail(ErrorCode::kCorrupt, "'{}' is damaged: its hash is wrong", path);
    offset_ = 0;
    ++sound_files_;
  }
  sound_files_ = 0;
  return true;
}

Result<void> CheckSnapshot(const SnapshotSource& snapshot, const std::stop_token& stop) {
  constexpr std::size_t kStepBytes = 1UL << 20;
  for (SnapshotCheck check(snapshot); !stop.stop_requested();) {
    GRAPEVINE_ASSIGN(const auto& is_done, check.Step(kStepBytes));
    if (is_done) return {};
  }
  return Fail(ErrorCode::kCancelled, "the peer is stopping");
}

Result<void> CheckRebuild(const std::optional<SnapshotSource>& snapshot, const ledger::BlockReader& blocks,
                          std::uint64_t first, std::uint64_t end, const std::stop_token& stop) {
  // Known damage comes first, so that waiting for its repair costs little.
  if (const ledger::DamagedBlocks& damaged = blocks.sharing().damaged; damaged.count() > 0 && damaged.lowest() < end) {
    GRAPEVINE_TRY(blocks.Read(damaged.lowest()));
  }
  GRAPEVINE_TRY(snapshot ? CheckSnapshot(*snapshot, stop) : Result<void>());
  Result<void> checked;
  for (std::uint64_t number = first; number < end && !stop.stop_requested(); ++number) {
    const auto block = blocks.Read(number);
    if (!block && !ledger::IsBlockDamage(block.error())) return std::unexpected(block.error());
    if (!block && checked) checked = std::unexpected(block.error());
  }
  if (stop.stop_requested()) return Fail(ErrorCode::kCancelled, "the peer is stopping");
  return checked;
}

Result<void> CheckIndexRebuild(base::FileSystem& files, const std::string& folder, const ledger::BlockIndex& index) {
  const auto numbers = ledger::ListBlockFiles(files, folder);
  GRAPEVINE_ASSIGN(auto&& next, numbers ? ledger::ReadChainStart(files, folder) : std::unexpected(numbers.error()));
  for (const std::uint64_t number : *numbers) {
    const std::string path = ledger::BlockFilePath(folder, number);
    GRAPEVINE_ASSIGN(auto&& file, ledger::OpenBlockFile(files, path));
    ledger::RecordReader reader(std::move(file), 0, ledger::BlockFilesLimits().max_record_bytes);
    auto record = reader.Next();
    for (; record && record->state == ledger::ReadState::kRecord; record = reader.Next()) {
      const auto entry = index.FindEntry(next.first_block).value_or(std::nullopt);
      const bool is_known =
          entry && entry->checksum && entry->location == ledger::RecordLocation{number, record->offset};
      if (is_known && entry->checksum != ledger::ChecksumsOf(record->block).block) break;
      if (!ledger::CheckLink(record->block, next.first_block, next.previous_hash)) break;
      next = {next.first_block + 1, record->block.header.Hash().ToString()};
    }
    if (!record) return std::unexpected(record.error());
    const bool is_torn = record->state == ledger::ReadState::kIncomplete && record->plausible;
    if (record->state == ledger::ReadState::kEnd || (is_torn && number == numbers->back())) continue;
    return Fail(ErrorCode::kCorrupt,
                "'{}', offset {}: block {} is damaged or missing; start the peer, whose scrub repairs it", path,
                record->offset, next.first_block);
  }
  return {};
}

}  // namespace grapevine::committer
