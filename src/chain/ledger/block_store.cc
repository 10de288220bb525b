#include "ledger/block_store.h"

#include <algorithm>
#include <utility>

#include "base/inspection.h"
#include "ledger/block_maintenance.h"
#include "ledger/sealed_files.h"
#include "ledger/store_sharing.h"

namespace grapevine::ledger {

using base::ErrorCode;
using base::Fail;
using base::Result;
using base::Wrap;

namespace {

constexpr base::ByteView kUnvalidatedText =
    "The blocks in this folder were stored by Grapevine, which keeps apart from them what it knows of their "
    "transactions. Metadata slot 2 (the transactions filter) is not to be trusted, and a Fabric peer must not take "
    "these files over.\n";

// Records are written whenever this many bytes have accumulated, but synced only once for their group.
constexpr std::size_t kWriteBytes = 256UL << 10;

}  // namespace

// Blocks that are being appended to one file, and share one sync.
struct BlockStore::Group {
  std::string records;        // not written yet
  std::uint64_t written = 0;  // the bytes of the group's earlier records
  base::IndexBatch batch;
  std::uint64_t blocks = 0;
  std::string current_hash;  // the header hash of the group's last block
};

Result<std::unique_ptr<BlockStore>> BlockStore::Open(base::FileSystem& files, base::KeyValueIndex& index,
                                                     BlockStoreConfig config, const StopAsked& stop_asked) {
  if (config.channel.empty() || config.channel.find('\0') != std::string::npos) {
    return Fail(ErrorCode::kInvalid, "'{}' is not a name of a channel", config.channel);
  }
  GRAPEVINE_TRY(files.MakeFolder(config.folder));
  GRAPEVINE_ASSIGN(auto&& lock, files.LockFolder(config.folder));
  std::unique_ptr<BlockStore> store(new BlockStore(files, index, std::move(config), std::move(lock)));
  GRAPEVINE_TRY(store->block_index_.CheckFormat());
  const bool is_repairable = store->config_.keeps_damaged_blocks;
  // An unreadable first block must not prevent the start. The scrub tries again, and reports the error.
  if (is_repairable) static_cast<void>(BlockMaintenance(*store).RestoreChainStart());
  GRAPEVINE_TRY(store->PrepareFolder());
  GRAPEVINE_TRY(store->Recover(stop_asked));
  GRAPEVINE_TRY(is_repairable ? BlockMaintenance(*store).FindLostFiles() : Result<void>());
  return store;
}

BlockStore::BlockStore(base::FileSystem& files, base::KeyValueIndex& index, BlockStoreConfig config,
                       std::unique_ptr<base::FolderLock> lock)
    : files_(files),
      config_(std::move(config)),
      block_index_(index, config_.channel),
      reader_(files, index, config_),
      lock_(std::move(lock)) {
  reader_.sharing().max_file_bytes = config_.limits.max_file_bytes;
}

// Writes the chain's starting point and the kUnvalidatedMark file, which must exist before the first block does.
Result<void> BlockStore::PrepareFolder() {
  GRAPEVINE_ASSIGN(const auto& names, files_.List(config_.folder));
  const bool is_new =
      std::none_of(names.begin(), names.end(), [](const std::string& name) { return name.starts_with("blockfile_"); });
  if (is_new) {
    GRAPEVINE_TRY(WriteChainStart(files_, config_.folder, config_.start));
  }
  GRAPEVINE_ASSIGN(config_.start, ReadChainStart(files_, config_.folder));
  if (std::find(names.begin(), names.end(), kUnvalidatedMark) != names.end()) return {};
  return WriteFileOnce(files_, config_.folder, kUnvalidatedMark, kUnvalidatedText);
}

Result<void> BlockStore::Recover(const StopAsked& stop_asked) {
  file_.reset();
  const auto lock = reader_.sharing().rewriting.Hold();
  GRAPEVINE_TRY(BlockMaintenance(*this).FinishReplacement());
  GRAPEVINE_TRY(SettleBlockFiles(files_, config_.folder));
  const auto recover = config_.keeps_damaged_blocks ? RecoverRepairableBlockFiles : RecoverBlockFiles;
  GRAPEVINE_ASSIGN(files_state_,
                   recover(files_, block_index_, config_.folder, config_.start, config_.limits, stop_asked));
  reader_.sharing().newest_file = files_state_.info.latest_file;
  GRAPEVINE_TRY(OpenCurrentFile());
  needs_recovery_ = false;
  return {};
}

Result<void> BlockStore::OpenCurrentFile() {
  GRAPEVINE_ASSIGN(file_, OpenBlockFileForAppend(files_, BlockFilePath(config_.folder, files_state_.info.latest_file)));
  return {};
}

// Starts the next block file. It is made durable and entered in the index before any record is written to it.
Result<void> BlockStore::Roll() {
  BlockFilesInfo info = files_state_.info;
  ++info.latest_file;
  info.latest_file_size = 0;
  needs_recovery_ = true;
  GRAPEVINE_ASSIGN(auto&& file, files_.OpenForAppend(BlockFilePath(config_.folder, info.latest_file)));
  GRAPEVINE_TRY(files_.SyncFolder(config_.folder));
  base::IndexBatch batch;
  block_index_.SetInfo(batch, info);
  GRAPEVINE_TRY(block_index_.Write(batch, true));
  needs_recovery_ = false;
  file_ = std::move(file);
  files_state_.info = info;
  reader_.sharing().newest_file = info.latest_file;
  return {};
}

AppendOutcome BlockStore::Append(std::span<const msp::Block> blocks) {
  const auto lock = reader_.sharing().appending.Hold();
  AppendOutcome outcome;
  if (needs_recovery_) {
    base::MarkRecovery("block-store-reopened");
    if (auto recovered = Recover(); !recovered) {
      outcome.error = recovered.error();
      return outcome;
    }
    // A write that failed earlier may have reached the disk after all. Its blocks then count as appended.
    while (outcome.appended < blocks.size() && AlreadyStored(blocks[outcome.appended])) ++outcome.appended;
  }
  const std::uint64_t height_before = height();
  const auto result = AppendAll(blocks.subspan(outcome.appended));
  outcome.appended += height() - height_before;
  if (!result) outcome.error = result.error();
  return outcome;
}

bool BlockStore::AlreadyStored(const msp::Block& block) const {
  if (!block.view() || block.view()->header.number >= height()) return false;
  const auto stored = block_index_.FindBlock(block.hash());
  return stored && stored->has_value();
}

Result<void> BlockStore::AppendAll(std::span<const msp::Block> blocks) {
  // A file that has lost its end waits for its repair, and new blocks go into the next one.
  const auto size = file_->Size();
  if (!size) return Wrap(size.error(), "block {} is not stored", height());
  if (config_.keeps_damaged_blocks && *size < files_state_.info.latest_file_size) {
    GRAPEVINE_TRY(Roll());
  }
  Group group;
  group.current_hash = current_hash();
  Result<void> added;
  for (std::size_t i = 0; i < blocks.size() && added; ++i) added = AddToGroup(group, blocks[i]);
  // The blocks before a rejected one are still written.
  GRAPEVINE_TRY(WriteGroup(group));
  return added;
}

Result<void> BlockStore::AddToGroup(Group& group, const msp::Block& received) {
  Result<BlockView> block = received.view();  // This is a copy, because its transactions filter is filled in.
  if (!block) return std::unexpected(block.error());
  GRAPEVINE_TRY(CheckLink(*block, height() + group.blocks, group.current_hash, received.DataHash()));
  std::string filter;
  FillTransactionsFilter(*block, filter);
  const std::size_t size = RecordSize(*block);
  if (size > config_.limits.max_record_bytes) {
    return Fail(ErrorCode::kExhausted, "block {} takes {} bytes, the limit is {}", block->header.number, size,
                config_.limits.max_record_bytes);
  }
  const auto end = [&] { return files_state_.info.latest_file_size + group.written + group.records.size(); };
  const std::uint64_t used = end();
  if (used != 0 && used + size > reader_.sharing().max_file_bytes) {
    GRAPEVINE_TRY(WriteGroup(group));
    GRAPEVINE_TRY(Roll());
  }
  const RecordLocation location{files_state_.info.latest_file, end()};
  group.records.reserve(group.records.size() + size);
  AppendRecord(group.records, *block);
  block_index_.AddBlock(group.batch, *block, location);
  if (received.is_config()) block_index_.SetSpareConfigBlock(group.batch, SerializeBlock(*block));
  group.current_hash = received.hash();
  ++group.blocks;
  return group.records.size() < kWriteBytes ? Result<void>() : WriteRecords(group);
}

// Writes the accumulated records. If that fails, the group is emptied and the file is cut back to the last stored
// block.
Result<void> BlockStore::WriteRecords(Group& group) {
  if (group.records.empty()) return {};
  if (const auto written = file_->Append(group.records); !written) return Drop(group, written.error());
  group.written += group.records.size();
  group.records.clear();
  return {};
}

std::unexpected<base::Error> BlockStore::Drop(Group& group, const base::Error& error) {
  group = {};
  group.current_hash = current_hash();
  if (auto truncated = file_->Truncate(files_state_.info.latest_file_size); !truncated) needs_recovery_ = true;
  return Wrap(error, "block {} is not stored", height());
}

// Writes, syncs and indexes the group, and empties it whether or not that succeeds.
Result<void> BlockStore::WriteGroup(Group& group) {
  if (group.blocks == 0) return {};
  GRAPEVINE_TRY(WriteRecords(group));
  if (const auto synced = file_->Sync(); !synced) return Drop(group, synced.error());
  Group written_group = std::exchange(group, Group{});
  group.current_hash = current_hash();
  BlockFilesInfo info = files_state_.info;
  info.latest_file_size += written_group.written;
  info.last_block = height() + written_group.blocks - 1;
  GRAPEVINE_INVARIANT(file_->Size().value_or(info.latest_file_size) == info.latest_file_size);
  info.no_blocks = false;
  block_index_.SetInfo(written_group.batch, info);
  if (auto indexed = block_index_.Write(written_group.batch, true); !indexed) {
    // The index may or may not have taken the batch, so the records must stay until recovery decides.
    needs_recovery_ = true;
    return Wrap(indexed.error(), "block {} is not indexed", height());
  }
  files_state_.info = info;
  files_state_.height += written_group.blocks;
  files_state_.current_hash = std::move(written_group.current_hash);
  group.current_hash = files_state_.current_hash;
  return {};
}

}  // namespace grapevine::ledger
