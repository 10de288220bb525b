#include "ledger/block_maintenance.h"

#include <algorithm>
#include <utility>

#include "ledger/checksum.h"
#include "ledger/sealed_files.h"
#include "ledger/store_sharing.h"
#include "ledger/transaction_codes.h"
#include "ledger/varint.h"

namespace grapevine::ledger {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// Returns a record's body with the header and the transactions of `block`, and the metadata that is on the disk.
Result<std::string> WithStoredMetadata(base::FileSystem& files, const std::string& folder, const BlockEntry& entry,
                                       BlockView block) {
  block.metadata.clear();
  std::string record;
  AppendRecord(record, block);
  std::string body = record.substr(record.size() - BodySize(block));
  body.pop_back();  // This is the count of the metadata.
  // An entry without a checksum has no size. The read then only shows whether the disk answers.
  const std::uint64_t size = std::max<std::uint64_t>(entry.body_bytes, body.size() + 1);
  const std::uint64_t offset = entry.location.offset + VarintSize(size) + body.size();
  const auto file = OpenSettledBlockFile(files, BlockFilePath(folder, entry.location.file));
  auto metadata = file ? (*file)->ReadAt(offset, size - body.size()) : std::unexpected(file.error());
  if (!metadata && metadata.error().code == ErrorCode::kIo) return metadata;
  return body + metadata.value_or("");
}

}  // namespace

Result<BlockMaintenance::Scrubbed> BlockMaintenance::Scrub(std::uint64_t first, std::uint64_t end,
                                                           std::uint64_t max_bytes) {
  const auto lock = reader_.sharing().rewriting.Hold();
  Scrubbed scrubbed{.next = first, .bytes = 0};
  base::IndexBatch batch;
  for (; scrubbed.next < end && scrubbed.bytes < max_bytes; ++scrubbed.next) {
    scrubbed.bytes += kScrubOverheadBytes;
    const auto read = reader_.Visit(scrubbed.next, [&](const BlockView& block, const BlockEntry& entry) {
      // Hashing and indexing a block cost about twice as much as checking it.
      scrubbed.bytes += RecordSize(block) * (entry.checksum ? 1 : 2);
      if (!entry.checksum) store_.block_index_.AddBlock(batch, block, entry.location);
    });
    if (!read && !IsBlockDamage(read.error())) return std::unexpected(read.error());
  }
  if (batch.changes.empty()) return scrubbed;
  GRAPEVINE_TRY(store_.block_index_.Write(batch, false));
  return scrubbed;
}

Result<void> BlockMaintenance::FindLostFiles() {
  auto present = ListPresentBlockFiles(store_.files_, store_.config_.folder);
  GRAPEVINE_ASSIGN(const auto& size, present ? store_.file_->Size() : std::unexpected(present.error()));
  const BlockFilesInfo& info = store_.files_state_.info;
  if (size < info.latest_file_size) std::erase(*present, info.latest_file);
  for (std::uint64_t file = 0; file <= info.latest_file; ++file) {
    if (std::ranges::binary_search(*present, file)) continue;
    std::uint64_t first = store_.first_block();
    for (std::uint64_t end = store_.height(); first < end;) {
      const std::uint64_t middle = first + (end - first) / 2;
      GRAPEVINE_ASSIGN(const auto& entry, reader_.FindEntry(middle));
      if (entry.location.file < file) {
        first = middle + 1;
      } else {
        end = middle;
      }
    }
    // A read reports damage. In a copy of a running peer, the file before a missing one is often short.
    for (const std::uint64_t block : {first - 1, first, info.last_block}) static_cast<void>(reader_.Read(block));
  }
  return {};
}

Result<void> BlockMaintenance::RestoreChainStart() {
  if (reader_.FindEntry(0)) return {};
  const auto unless_read_error = [](const base::Error& error) {
    return error.code == ErrorCode::kIo ? std::unexpected(error) : Result<void>();
  };
  const std::string& folder = store_.config_.folder;
  auto file = OpenSettledBlockFile(store_.files_, BlockFilePath(folder, 0));
  if (!file) return unless_read_error(file.error());
  RecordReader records(std::move(*file), 0, store_.config_.limits.max_record_bytes, RecordReader::kSingleBytes);
  const auto first = records.Next();
  if (!first) return unless_read_error(first.error());
  if (first->state != ReadState::kRecord) return {};
  GRAPEVINE_ASSIGN(const auto& known, reader_.index().FindBlock(first->block.header.Hash().view()));
  if (known != RecordLocation()) return {};
  const ChainStart start{first->block.header.number, std::string(first->block.header.previous_hash)};
  const auto stored = ReadChainStart(store_.files_, folder);
  if (!stored && stored.error().code == ErrorCode::kIo) return std::unexpected(stored.error());
  return stored && *stored == start ? Result<void>() : WriteChainStart(store_.files_, folder, start);
}

Result<FileDamage> BlockMaintenance::FindFileOf(std::uint64_t number, std::uint64_t height) const {
  auto entry = reader_.FindEntry(number);
  if (!entry) return std::unexpected(entry.error());
  FileDamage range{.file = entry->location.file, .first = number, .end = number + 1};
  while (entry && entry->location.offset > 0) entry = reader_.FindEntry(--range.first);
  for (; entry && range.end < height; ++range.end) {
    entry = reader_.FindEntry(range.end);
    if (entry && entry->location.file != range.file) break;
  }
  if (!entry) return std::unexpected(entry.error());
  return range;
}

Result<FileDamage> BlockMaintenance::Inspect(std::uint64_t number) {
  auto appending = reader_.sharing().appending.Hold();
  const std::uint64_t height = store_.height();
  appending.unlock();
  const auto rewriting = reader_.sharing().rewriting.Hold();
  GRAPEVINE_TRY(FinishReplacement());
  auto damage = FindFileOf(number, height);
  if (!damage) return damage;
  for (std::uint64_t block = damage->first; block < damage->end; ++block) {
    const auto read = reader_.Visit(block, [](const BlockView&, const BlockEntry&) {});
    if (read) {
      reader_.sharing().damaged.Remove(block);
    } else if (!IsBlockDamage(read.error())) {
      return std::unexpected(read.error());
    } else if (auto spare = reader_.Read(block)) {
      damage->copies.emplace(block, std::move(*spare));
    } else {
      damage->missing.insert(block);
    }
  }
  return damage;
}

// The index has a header's hash only if that header has continued the chain. So a copy can be checked even if its
// neighbours are damaged too.
Result<CheckedCopy> BlockMaintenance::CheckCopy(std::uint64_t number, const base::Bytes& copy) const {
  GRAPEVINE_ASSIGN(auto&& block, ParseBlock(copy));
  GRAPEVINE_TRY(CheckLink(block, number, block.header.previous_hash));
  const auto known = reader_.index().FindBlock(block.header.Hash().view());
  GRAPEVINE_ASSIGN(const auto& entry, known ? reader_.FindEntry(number) : std::unexpected(known.error()));
  if (*known != entry.location) return Fail(ErrorCode::kInvalid, "block {} belongs to another chain", number);
  GRAPEVINE_ASSIGN(const auto& codes, reader_.index().FindCodes(block));

  const auto is_original = [&](const BlockView& candidate) { return ChecksumsOf(candidate).block == entry.checksum; };
  const auto body = WithStoredMetadata(store_.files_, store_.config_.folder, entry, block);
  const DecodedBody stored = body ? DecodeBody(*body) : DecodedBody();
  if (stored.state == BodyState::kComplete && is_original(stored.block)) {
    return CheckedCopy{base::Bytes(SerializeBlock(stored.block)), true};
  }
  if (block.metadata.size() <= kTransactionsFilterSlot) block.metadata.resize(kTransactionsFilterSlot + 1);
  block.metadata[kTransactionsFilterSlot] = codes;
  if (block.metadata.size() > kCommitHashSlot && !is_original(block)) {
    block.metadata.resize(kCommitHashSlot + 1);
    block.metadata[kCommitHashSlot] = {};
  }
  if (!body && !is_original(block)) return std::unexpected(body.error());
  if (RecordSize(block) > store_.config_.limits.max_record_bytes) {
    return Fail(ErrorCode::kInvalid, "block {} is too large", number);
  }
  return CheckedCopy{base::Bytes(SerializeBlock(block)), is_original(block)};
}

// Returns the size of the draft. Each orderer signs for itself, so a copy may have another size and move later records.
Result<std::uint64_t> BlockMaintenance::WriteDraft(const FileDamage& range, const BlockCopies& copies,
                                                   base::IndexBatch& batch) {
  GRAPEVINE_ASSIGN(const auto& file, store_.files_.OpenForAppend(draft_path()));
  RecordLocation at{range.file, 0};
  for (std::uint64_t number = range.first; number < range.end; ++number) {
    std::string record;
    Result<void> done;
    if (const auto copy = copies.find(number); copy != copies.end()) {
      GRAPEVINE_ASSIGN(const auto& block, ParseBlock(copy->second));
      AppendRecord(record, block);
      store_.block_index_.AddBlock(batch, block, at);
    } else {
      done = reader_.Visit(number, [&](const BlockView& block, const BlockEntry& entry) {
        AppendRecord(record, block);
        if (entry.location != at) store_.block_index_.AddBlock(batch, block, at);
      });
    }
    if (done) done = file->Append(record);
    if (!done) return std::unexpected(done.error());
    at.offset += record.size();
  }
  auto synced = file->Sync();
  if (synced) synced = store_.files_.SyncFolder(store_.config_.folder);
  if (!synced) return std::unexpected(synced.error());
  return at.offset;
}

// The batch of the index decides: before it the old file counts, and after it the draft.
Result<void> BlockMaintenance::Replace(const BlockCopies& copies) {
  if (copies.empty()) return {};
  StoreSharing& sharing = reader_.sharing();
  const auto appending = sharing.appending.Hold();
  // Append must still learn of a recovery, because it may find the blocks of a failed write.
  const bool needed_recovery = store_.needs_recovery_;
  auto done = needed_recovery ? store_.Recover() : Result<void>();
  store_.needs_recovery_ = needed_recovery;
  const auto rewriting = sharing.rewriting.Hold();
  if (done) done = FinishReplacement();
  GRAPEVINE_ASSIGN(const auto& range,
                   done ? FindFileOf(copies.begin()->first, store_.height()) : std::unexpected(done.error()));
  base::IndexBatch batch;
  const auto size = WriteDraft(range, copies, batch);
  if (!size) {
    static_cast<void>(store_.files_.Remove(draft_path()));  // The disk may be full.
    return std::unexpected(size.error());
  }
  BlockFilesInfo info = store_.files_state_.info;
  if (range.file == info.latest_file) info.latest_file_size = *size;
  store_.block_index_.SetInfo(batch, info);
  store_.block_index_.SetRepairedFile(batch, range.file);

  const auto replacing = sharing.replacing.Hold();
  store_.needs_recovery_ = true;
  done = store_.block_index_.Write(batch, true);
  if (done) done = MoveDraft(range.file);
  if (done) done = store_.OpenCurrentFile();
  if (!done) return done;
  store_.files_state_.info = info;
  store_.needs_recovery_ = needed_recovery;
  for (std::uint64_t number = range.first; number < range.end; ++number) sharing.damaged.Remove(number);
  return {};
}

Result<void> BlockMaintenance::FinishReplacement() {
  GRAPEVINE_ASSIGN(const auto& has_draft, FileExists(store_.files_, draft_path()));
  // A batch that has failed may or may not be durable, until a later one is synced.
  GRAPEVINE_TRY(has_draft ? store_.block_index_.Write({}, true) : Result<void>());
  GRAPEVINE_ASSIGN(const auto& file, store_.block_index_.RepairedFile());
  if (!file) return has_draft ? store_.files_.Remove(draft_path()) : Result<void>();
  const auto replacing = reader_.sharing().replacing.Hold();
  return MoveDraft(*file);
}

Result<void> BlockMaintenance::MoveDraft(std::uint64_t file) {
  const std::string path = BlockFilePath(store_.config_.folder, file);
  GRAPEVINE_ASSIGN(const auto& has_draft, FileExists(store_.files_, draft_path()));
  auto done = has_draft ? store_.files_.Rename(draft_path(), path) : Result<void>();
  if (done) done = store_.files_.SyncFolder(store_.config_.folder);
  GRAPEVINE_ASSIGN(const auto& is_plain, FileExists(store_.files_, path));
  if (done && is_plain) done = RemoveFileIfPresent(store_.files_, path + kSealedEnd);
  base::IndexBatch batch;
  store_.block_index_.SetRepairedFile(batch, std::nullopt);
  return done ? store_.block_index_.Write(batch, true) : done;
}

Result<bool> BlockMaintenance::SealNext() {
  const auto lock = reader_.sharing().rewriting.Hold();
  GRAPEVINE_TRY(FinishReplacement());
  return SealNextBlockFile(store_.files_, store_.config_.folder, reader_.sharing().newest_file);
}

}  // namespace grapevine::ledger
