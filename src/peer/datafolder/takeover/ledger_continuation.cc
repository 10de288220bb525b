#include "datafolder/takeover/ledger_continuation.h"

#include <algorithm>
#include <filesystem>
#include <set>
#include <utility>
#include <vector>

#include "committer/shown_limit.h"
#include "committer/trusted_blocks.h"
#include "datafolder/block_numbers_file.h"
#include "datafolder/takeover/import_step.h"
#include "ledger/block_files.h"
#include "ledger/block_maintenance.h"

namespace grapevine::datafolder {

using base::ErrorCode;
using base::Result;

namespace {

// Blocks share a sync until they have so many bytes.
constexpr std::size_t kContinuedGroupBytes = std::size_t{4} << 20;

// This file lies beside a channel's blocks, and has the Fabric peer's heights as of the last import.
constexpr const char* kFabricHeightsFile = "grapevine_fabric_heights";

class BlockAppender {
 public:
  BlockAppender(base::FileSystem& files, const std::string& from, ledger::BlockStore& store,
                const ImportControl& control)
      : files_(files),
        source_(ChainsFolder(from) + "/" + store.channel()),
        store_(store),
        compress_(control.compress),
        step_(control, store.channel(), "copying block") {}

  Result<bool> Run() {
    const auto numbers = ledger::ListBlockFiles(files_, source_).value_or(std::vector<std::uint64_t>());
    auto file = numbers.end();
    while (file != numbers.begin()) {
      if (BeginsBeforeNext(*--file)) break;
    }
    Result<void> done;
    for (; done && file != numbers.end(); ++file) done = CopyFrom(*file);
    if (done) done = Write();
    if (!done) return std::unexpected(done.error());
    return mismatches_ < 2;
  }

 private:
  Result<ledger::RecordReader> Open(std::uint64_t number) const {
    GRAPEVINE_ASSIGN(auto&& file, files_.OpenForRead(ledger::BlockFilePath(source_, number)));
    return ledger::RecordReader(std::move(file), 0, ledger::BlockFilesLimits().max_record_bytes);
  }

  bool BeginsBeforeNext(std::uint64_t file) const {
    auto reader = Open(file);
    if (!reader) return false;
    const auto first = reader->Next();
    return first && first->state == ledger::ReadState::kRecord && first->block.header.number < next_;
  }

  // After a block that cannot be read or does not fit, no later one has the next number.
  Result<void> CopyFrom(std::uint64_t file) {
    auto reader = Open(file);
    if (!reader) return {};
    for (auto read = reader->Next(); read && read->state == ledger::ReadState::kRecord; read = reader->Next()) {
      const auto& header = read->block.header;
      if (header.number + 1 == next_ && header.Hash().view() != hash_) ++mismatches_;
      if (header.number != next_) continue;
      if (header.previous_hash != hash_) ++mismatches_;
      if (!ledger::CheckLink(read->block, next_, hash_)) return {};
      GRAPEVINE_TRY(step_.Reach(next_++));
      hash_ = header.Hash().ToString();
      bytes_ += group_.emplace_back(ledger::SerializeBlock(read->block)).size();
      if (bytes_ < kContinuedGroupBytes) continue;
      GRAPEVINE_TRY(Write());
    }
    return {};
  }

  Result<void> Write() {
    bytes_ = 0;
    const auto error = store_.Append(std::exchange(group_, {})).error;
    if (error) return std::unexpected(*error);
    // One file for each group keeps up with the copy. After an error the peer seals the file later.
    if (compress_) static_cast<void>(ledger::BlockMaintenance(store_).SealNext());
    return {};
  }

  base::FileSystem& files_;
  const std::string source_;
  ledger::BlockStore& store_;
  const bool compress_;
  ImportStep step_;
  std::uint64_t next_ = store_.height();
  std::string hash_ = store_.current_hash();
  // Another chain contradicts `hash_` twice: in the block of that number, and in the next. Damage changes only one.
  int mismatches_ = 0;
  std::vector<base::Bytes> group_;
  std::size_t bytes_ = 0;
};

}  // namespace

Result<bool> AppendFabricBlocks(base::FileSystem& files, const std::string& from, ledger::BlockStore& store,
                                const ImportControl& control) {
  auto is_same_chain = BlockAppender(files, from, store, control).Run();
  if (is_same_chain && !*is_same_chain) {
    control.log.Warn(
        "channel {}: the Fabric peer's blocks are not used, because they belong to another chain than this peer's",
        store.channel());
  }
  return is_same_chain;
}

bool TakesFabricBlocks(const DataFolder& data, const std::string& channel) {
  const auto running = data.Channels().value_or(std::vector<std::string>());
  return (std::ranges::binary_search(running, channel) || data.IsPaused(channel)) &&
         data.ResetHeight(channel).value_or(1) == 0;
}

namespace {

// Returns false if the ledger does not open. The peer then stops only this channel, and says why.
Result<bool> ReachFabricHeight(base::FileSystem& files, const std::string& from, const FabricLedger& theirs,
                               DataFolder& to, const ImportControl& control) {
  const std::string& channel = theirs.channel;
  // The private store's height has a checksum, unlike a block's number. It is one ahead during a commit.
  const std::uint64_t shown = theirs.private_height == theirs.height + 1 ? theirs.height : theirs.private_height;
  const auto require_shown = [&]() -> Result<bool> {
    const std::filesystem::path mark = to.ResetMark(channel);
    const auto written = ledger::WriteFileOnce(files, mark.parent_path(), mark.filename(), std::to_string(shown));
    return written ? Result<bool>(true) : std::unexpected(written.error());
  };
  if (!TakesFabricBlocks(to, channel)) {
    const std::uint64_t required = to.ResetHeight(channel).value_or(0);
    return required > 0 && required < shown ? require_shown() : true;
  }
  // Opening a ledger can take minutes, and most starts need no block.
  const auto last = to.block_index(channel).LastIndexed();
  if (last && *last && **last + 1 >= std::max(theirs.height, shown)) return true;
  const auto opened = to.OpenLedger(channel, {}, control.stop_asked);
  if (!opened && (opened.error().code == ErrorCode::kCancelled || to.is_index_damaged())) {
    return std::unexpected(opened.error());
  }
  if (!opened) return false;
  ledger::BlockStore& store = *opened->store;
  const std::uint64_t before = store.height();
  GRAPEVINE_ASSIGN(const auto& is_same_chain, AppendFabricBlocks(files, from, store, control));
  if (store.height() > before) {
    control.log.Info("channel {}: {} newer blocks are taken over from the Fabric peer", channel,
                     store.height() - before);
  }
  if (!is_same_chain || store.height() >= shown) return true;
  control.log.Warn("channel {}: the Fabric peer had {} blocks, but its files lack block {}, which must be fetched",
                   channel, shown, store.height());
  return require_shown();
}

}  // namespace

Result<void> ContinueLedger(base::FileSystem& files, const std::string& from, const FabricLedger& theirs,
                            DataFolder& to, const ImportControl& control) {
  const std::string folder = to.LedgerFolder(theirs.channel);
  const std::set<std::uint64_t> heights = {theirs.height, theirs.private_height};
  if (const auto before = ReadBlockNumbers(files, folder, kFabricHeightsFile); before && *before == heights) return {};
  // The Fabric peer may have shown the blocks that waited here.
  const auto removed = files.Remove(folder + "/" + committer::kShownLimitNote);
  if (!removed && removed.error().code != ErrorCode::kNotFound) return removed;
  GRAPEVINE_ASSIGN(const auto& is_settled, ReachFabricHeight(files, from, theirs, to, control));
  if (TakesFabricBlocks(to, theirs.channel)) {
    GRAPEVINE_TRY(
        ledger::WriteFileOnce(files, folder, committer::kContinuedBlocksNote, std::to_string(*heights.begin())));
  }
  return is_settled ? WriteBlockNumbers(files, folder, kFabricHeightsFile, heights) : Result<void>();
}

}  // namespace grapevine::datafolder
