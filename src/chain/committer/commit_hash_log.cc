#include "committer/commit_hash_log.h"

#include <algorithm>
#include <cstddef>
#include <tuple>

#include "committer/dispute_note.h"
#include "committer/snapshot_reader.h"
#include "crypto/hash.h"
#include "ledger/checksum.h"

namespace grapevine::committer {

using base::ByteView;
using base::ErrorCode;
using base::Result;

namespace {

constexpr std::size_t kHashEntryBytes = crypto::Digest::kSize + sizeof(std::uint32_t);
constexpr std::uint64_t kHashEntriesPerWrite = 4096;

std::string HashEntryOf(std::uint64_t block, ByteView commit_hash) {
  const std::uint32_t checksum = ledger::Crc32c(std::to_string(block).append(commit_hash));
  std::string entry(commit_hash);
  for (const int shift : {24, 16, 8, 0}) entry += static_cast<char>(checksum >> shift);
  return entry;
}

// Returns the entries from block `first` up to `end`, or up to the first block whose hash the state does not give.
std::string HashEntriesOf(const state::StateStore& store, std::uint64_t first, std::uint64_t end) {
  std::string entries;
  for (std::uint64_t block = first; block < end; ++block) {
    const auto verdict = store.VerdictOf(block).value_or(std::nullopt);
    if (!verdict || verdict->commit_hash.size() != crypto::Digest::kSize) break;
    entries += HashEntryOf(block, verdict->commit_hash);
  }
  return entries;
}

}  // namespace

CommitHashLog::CommitHashLog(const ledger::BlockReader& blocks, const state::StateStore& store,
                             std::uint64_t snapshot_block)
    : blocks_(blocks), store_(store), path_(blocks.folder() + "/" + kCommitHashesFile), first_(snapshot_block + 1) {}

Result<void> CommitHashLog::Open(const std::stop_token& stop) {
  GRAPEVINE_ASSIGN(const auto& savepoint, store_.ReadSavepoint());
  const std::uint64_t height = savepoint ? savepoint->block + 1 : 0;
  GRAPEVINE_ASSIGN(checked_end_, ReadEnd());
  if (const std::uint64_t shared_end = std::min(height, checked_end_); shared_end > first_) {
    GRAPEVINE_ASSIGN(const auto& verdict, store_.VerdictOf(shared_end - 1));
    const auto recorded = ReadHash(shared_end - 1).value_or(std::nullopt);
    // Another hash means that an earlier release has rebuilt the state. A missing one may follow from a power cut.
    if (recorded ? verdict && verdict->commit_hash != *recorded : checked_end_ <= height) DropFrom(first_);
  }
  if (height <= checked_end_) return {};
  Extend(height, stop);
  Sync();
  return {};
}

Result<void> CommitHashLog::Check(const std::string& channel, std::uint64_t block, ByteView commit_hash) {
  if (block < first_ || block >= checked_end_) return {};
  GRAPEVINE_ASSIGN(const auto& recorded, ReadHash(block));
  if (!recorded || *recorded == commit_hash) return {};
  GRAPEVINE_ASSIGN(const auto& dispute, blocks_.ReadNote(kDisputeNote));
  if (!dispute.empty()) {
    DropFrom(block);
    return {};
  }
  return base::Fail(
      ErrorCode::kInvalid,
      "block {} now has the commit hash {}, but had {} before this restore, rollback or rebuild. To keep the earlier "
      "result, "
      "start the release and the ledger.state.stateDatabase that computed it. To take the new one, stop the peer and "
      "run `grapevine node rebuild-dbs --accept-changes {}` (docs/operate/disputes.md#a-restore-or-rebuild-that-stops)",
      block, base::ToHex(commit_hash), base::ToHex(*recorded), channel);
}

void CommitHashLog::Extend(std::uint64_t height, const std::stop_token& stop) {
  if (height <= std::max(first_, checked_end_)) return;
  const auto file = blocks_.files().OpenForAppend(path_);
  const auto size = file ? (*file)->Size() : std::unexpected(file.error());
  if (!size) return;
  const std::uint64_t whole_entries = *size / kHashEntryBytes;
  if (*size % kHashEntryBytes != 0 && !(*file)->Truncate(whole_entries * kHashEntryBytes)) return;
  for (std::uint64_t next = first_ + whole_entries; next < height && !stop.stop_requested();) {
    const std::string entries = HashEntriesOf(store_, next, std::min(height, next + kHashEntriesPerWrite));
    if (entries.empty() || !(*file)->Append(entries)) return;
    next += entries.size() / kHashEntryBytes;
  }
}

// Returns the first block behind the file's entries.
Result<std::uint64_t> CommitHashLog::ReadEnd() const {
  const auto file = blocks_.files().OpenForRead(path_);
  if (!file && file.error().code == ErrorCode::kNotFound) return first_;
  GRAPEVINE_ASSIGN(const auto& size, file ? (*file)->Size() : std::unexpected(file.error()));
  return first_ + size / kHashEntryBytes;
}

Result<std::optional<std::string>> CommitHashLog::ReadHash(std::uint64_t block) const {
  const auto file = blocks_.files().OpenForRead(path_);
  if (!file && file.error().code == ErrorCode::kNotFound) return std::nullopt;
  GRAPEVINE_ASSIGN(const auto& entry, file ? (*file)->ReadAt((block - first_) * kHashEntryBytes, kHashEntryBytes)
                                           : std::unexpected(file.error()));
  const std::string hash = entry.substr(0, crypto::Digest::kSize);
  return entry == HashEntryOf(block, hash) ? std::optional(hash) : std::nullopt;
}

void CommitHashLog::DropFrom(std::uint64_t block) {
  const std::uint64_t end = std::max(block, first_);
  if (end >= checked_end_) return;
  checked_end_ = end;
  const auto file = blocks_.files().OpenForAppend(path_);
  if (file && (*file)->Truncate((end - first_) * kHashEntryBytes)) std::ignore = (*file)->Sync();
}

void CommitHashLog::Sync() const {
  const auto file = blocks_.files().OpenForAppend(path_);
  if (file && (*file)->Sync()) std::ignore = blocks_.files().SyncFolder(blocks_.folder());
}

void RecordCommitHashes(StateFolder& folder, const ledger::BlockReader& blocks) {
  const auto snapshot = folder.snapshot();
  const auto beginning = snapshot ? ReadSnapshotInfo(*snapshot) : SnapshotInfo();
  const auto index = folder.Open();
  if (!beginning || !index) return;
  const state::StateStore store(**index);
  std::ignore = CommitHashLog(blocks, store, beginning->last_block).Open();
}

}  // namespace grapevine::committer
