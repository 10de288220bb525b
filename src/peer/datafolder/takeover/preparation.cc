#include "datafolder/takeover/preparation.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "committer/state_builder.h"
#include "committer/trusted_blocks.h"
#include "datafolder/data_folder.h"
#include "datafolder/left_out_channels.h"
#include "datafolder/takeover/channel_copy.h"
#include "datafolder/takeover/fabric_folder.h"
#include "datafolder/takeover/fabric_sets_import.h"
#include "datafolder/takeover/fabric_values_import.h"
#include "datafolder/takeover/import_step.h"
#include "datafolder/takeover/ledger_continuation.h"
#include "datafolder/takeover/shared_folder.h"
#include "datafolder/takeover/take_over_check.h"
#include "os/folder_draft.h"
#include "privatestore/gathering/store_job.h"
#include "privatestore/reading/committed_values.h"
#include "privatestore/reading/completeness.h"
#include "privatestore/sets/collection_rights.h"
#include "privatestore/store/compaction.h"
#include "privatestore/store/imported_sets.h"
#include "privatestore/store/query_guard.h"
#include "privatestore/store/transient_store.h"

namespace grapevine::datafolder {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// Blocks are applied and synced together until one of these bounds is reached.
constexpr std::size_t kPreparedGroupBlocks = 256;
constexpr std::size_t kPreparedGroupBytes = std::size_t{4} << 20;
// The Fabric peer's compactions remove files that are being read. So many attempts in a row may import nothing.
constexpr int kMaxFruitlessImports = 10;
// Removed sets that are at most so many blocks apart are compacted together.
constexpr std::uint64_t kMaxErasedGapBlocks = 10'000;

// The copies of a running Fabric peer's databases, at one moment.
struct RunningFabricPeer {
  std::unique_ptr<runtime::FolderDraft> scratch;
  std::unique_ptr<FabricFolder> folder;
};

Result<RunningFabricPeer> ReadRunningPeer(base::FileSystem& files, const PreparationOptions& options) {
  GRAPEVINE_ASSIGN(auto&& scratch,
                   runtime::FolderDraft::Make(files, options.to + "/grapevine/import" + runtime::kDraftEnd));
  GRAPEVINE_ASSIGN(auto&& folder, FabricFolder::OpenRunning(files, options.from, scratch->path()));
  return RunningFabricPeer{std::move(scratch), std::move(folder)};
}

// Removed private data stays on the disk until its part of the store is compacted.
class PreparedGarbage {
 public:
  void Add(const privatestore::StoreOutcome& outcome) {
    blocks_.insert(blocks_.end(), outcome.garbage_ranges.begin(), outcome.garbage_ranges.end());
    entries_.Add(outcome.index_garbage);
  }
  bool empty() const { return blocks_.empty() && entries_.ranges.empty(); }

  Result<void> Erase(base::KeyValueIndex& store, const std::string& channel) {
    auto erased = privatestore::CompactRemoved(store, channel, blocks_, kMaxErasedGapBlocks, entries_);
    if (erased) *this = {};
    return erased;
  }

 private:
  std::vector<privatestore::BlockRange> blocks_;
  privatestore::IndexGarbage entries_;
};

// Builds what follows from the copied blocks of one channel.
class ChannelPreparer {
 public:
  ChannelPreparer(base::FileSystem& files, DataFolder& data, const PreparationOptions& options,
                  PreparedChannel& prepared, const ImportControl& control)
      : files_(files),
        data_(data),
        options_(options),
        channel_(prepared.channel),
        needs_(prepared.needs),
        control_(control) {}

  Result<void> Run(std::uint64_t copied_height) {
    GRAPEVINE_TRY(IndexBlocks(copied_height));
    return Build();
  }

  // Prepares a channel that has a ledger here already.
  Result<CopiedChannel> Continue() {
    GRAPEVINE_ASSIGN(auto&& opened, data_.OpenLedger(channel_, {}, control_.stop_asked));
    blocks_ = std::move(opened.store);
    const std::uint64_t own_height = blocks_->height();
    GRAPEVINE_ASSIGN(const auto& is_same_chain, AppendFabricBlocks(files_, options_.from, *blocks_, control_));
    if (!is_same_chain) {
      return Fail(ErrorCode::kInvalid,
                  "the ledger in '{}' belongs to another chain than the Fabric peer's: remove that folder",
                  data_.LedgerFolder(channel_));
    }
    if (blocks_->height() > own_height) {
      GRAPEVINE_TRY(blocks_->reader().WriteNote(committer::kContinuedBlocksNote, std::to_string(blocks_->height())));
    }
    if (blocks_->first_block() == 0 || data_.FindSnapshot(channel_)) {
      GRAPEVINE_TRY(Build());
    }
    return CopiedChannel{.height = blocks_->height()};
  }

 private:
  Result<void> Build() {
    if (options_.state_database.empty()) return {};
    GRAPEVINE_ASSIGN(const auto& note, ReadOrWriteNote());
    GRAPEVINE_TRY(BuildState());
    if (const msp::ChannelConfigPtr& config = builder_->chain().config) {
      GRAPEVINE_ASSIGN(needs_, node::ReadChannelNeeds(builder_->state()->store, config, options_.organization));
    }
    if (note == kForeignPrivateData) return {};
    const std::string height = std::to_string(blocks_->height());
    if (note == height) {
      // The Fabric peer may have fetched missing data without a new block.
      if (auto found = FindIncomplete(); !found || !needs_ || needs_->incomplete.empty()) return found;
    }
    // The genesis block has no private data. A note above 0 tells the final import that the position is from here.
    auto done = note == "0" ? blocks_->reader().WriteNote(kPreparedNote, "1") : Result<void>();
    if (done) done = ImportSets();
    if (done) done = GatherSets();
    if (done) done = blocks_->reader().WriteNote(kPreparedNote, height);
    if (done) done = FindIncomplete();
    return done && needs_ && !needs_->incomplete.empty() ? CheckNothingIsLeftBehind() : done;
  }

  // Fails if a collection is incomplete here although the Fabric peer may have the values.
  Result<void> CheckNothingIsLeftBehind() {
    GRAPEVINE_ASSIGN(const auto& fabric, ReadRunningPeer(files_, options_));
    const auto counts = CountValuesLeftBehind(*fabric.folder, channel_, {data_.private_data(), channel_},
                                              PreparedBlocks(), needs_->incomplete);
    if (!counts) return std::unexpected(counts.error());
    if (counts->empty()) return {};
    std::vector<std::string> parts;
    for (const auto& [name, count] : *counts) {
      needs_->incomplete.erase(name);
      parts.push_back(fmt::format("{} of collection '{}' of chaincode '{}'", count, name.second, name.first));
    }
    return Fail(ErrorCode::kNotFound,
                "live private values would be lost ({}): a policy has made them outlive their sets, and {}. Write "
                "these keys again, or let them expire, and repeat this command",
                fmt::join(parts, ", "),
                UsesCouchDb(options_.from) ? "only the Fabric peer's CouchDB can still have them"
                                           : "they could not be taken from the Fabric peer's world state");
  }

  committer::ValidatedBlocks PreparedBlocks() const {
    return {blocks_->reader(), builder_->state(), blocks_->height(), blocks_->first_block()};
  }

  Result<void> FindIncomplete() {
    if (!needs_) return {};
    const privatestore::HeldState state(PreparedBlocks());
    const privatestore::CommittedReader sets(data_.private_data(), channel_,
                                             std::make_shared<privatestore::ReaderHeights>());
    sets.guard()->organization = options_.organization;
    const auto names = privatestore::ListCollections(state, options_.organization);
    GRAPEVINE_ASSIGN(needs_->incomplete,
                     names ? privatestore::FindIncomplete(sets, state, *names) : std::unexpected(names.error()));
    return {};
  }

  Result<void> IndexBlocks(std::uint64_t copied_height) {
    const ledger::BlockIndex index = data_.block_index(channel_);
    std::optional<std::uint64_t> last = index.RebuiltTo().value_or(std::nullopt);
    if (!last) last = index.LastIndexed().value_or(std::nullopt);
    GRAPEVINE_ASSIGN(const auto& start, ledger::ReadChainStart(files_, data_.ImportFolder(channel_)));
    std::uint64_t next = last.value_or(start.first_block);
    ImportStep step(control_, channel_, "indexing block");
    auto opened =
        data_.OpenImport(channel_, [&] { return !step.Reach(std::min(next++, copied_height - 1), copied_height - 1); });
    if (!opened) return std::unexpected(opened.error());
    blocks_ = std::move(opened->store);
    if (blocks_->recovery().cut_reason.empty()) return {};
    return Fail(ErrorCode::kCorrupt, "the Fabric peer's blocks are damaged, as the copy shows: {}",
                blocks_->recovery().cut_reason);
  }

  // Private data from an earlier ledger of the channel may be the only copy, so a preparation leaves it alone.
  Result<std::string> ReadOrWriteNote() {
    auto note = blocks_->reader().ReadNote(kPreparedNote);
    if (!note || !note->empty()) return note;
    privatestore::CommittedStore committed(data_.private_data(), channel_);
    GRAPEVINE_TRY(committed.Load());
    note = committed.progress() && !data_.HasLedger(channel_) ? kForeignPrivateData : "0";
    GRAPEVINE_TRY(blocks_->reader().WriteNote(kPreparedNote, *note));
    return note;
  }

  Result<void> OpenState() {
    const auto database =
        options_.state_database == "CouchDB" ? state::StateDatabase::kCouchDb : state::StateDatabase::kLevelDb;
    LevelDbStateFolder imported = data_.ImportState(channel_);
    committer::StateFolder& folder = data_.HasLedger(channel_) ? data_.state(channel_) : imported;
    const auto open = [&] {
      return committer::StateBuilder::Open(folder, blocks_->reader(), blocks_->height(), channel_, database,
                                           control_.stop);
    };
    auto builder = open();
    if (!builder && builder.error().code == ErrorCode::kCorrupt) {
      control_.log.Warn("channel {}: the world state is built again: {}", channel_, builder.error().message);
      GRAPEVINE_TRY(folder.Remove());
      builder = open();
    }
    if (!builder) return std::unexpected(builder.error());
    builder_ = std::move(*builder);
    return {};
  }

  Result<std::vector<committer::NextBlock>> ReadGroup(std::uint64_t number) const {
    const ledger::BlockReader reader = blocks_->reader();
    std::vector<committer::NextBlock> group;
    std::size_t bytes = 0;
    for (; number < blocks_->height() && group.size() < kPreparedGroupBlocks && bytes < kPreparedGroupBytes; ++number) {
      GRAPEVINE_ASSIGN(auto&& read, reader.Read(number));
      const msp::Block block(std::move(read));
      bytes += block.size();
      group.push_back({number, block.bytes(), nullptr});
      if (block.is_config()) continue;
      GRAPEVINE_ASSIGN(auto&& parsed, validation::PreparedBlock::ParseValidated(block));
      group.back().prepared = std::make_shared<const validation::PreparedBlock>(std::move(parsed));
    }
    return group;
  }

  Result<void> BuildState() {
    GRAPEVINE_TRY(OpenState());
    ImportStep step(control_, channel_, "applying block");
    while (builder_->chain().height < blocks_->height()) {
      GRAPEVINE_TRY(step.Reach(builder_->chain().height, blocks_->height() - 1));
      GRAPEVINE_ASSIGN(const auto& group, ReadGroup(builder_->chain().height));
      if (auto error = builder_->Validate(group).error) return std::unexpected(std::move(*error));
    }
    return {};
  }

  // The Fabric peer stores a block's private data before the block, so a new copy of its store has all that is needed.
  Result<void> ImportSets() {
    const privatestore::ImportedSets imported(data_.private_data(), channel_);
    const FabricLedger ledger{
        .channel = channel_, .obstacle = {}, .height = blocks_->height(), .private_height = blocks_->height()};
    for (int fruitless = 0;;) {
      GRAPEVINE_ASSIGN(const auto& before, imported.Position());
      GRAPEVINE_ASSIGN(const auto& fabric, ReadRunningPeer(files_, options_));
      const auto sets = ImportPrivateSets(*fabric.folder, ledger, data_.private_data(), control_);
      if (sets) return {};
      fruitless = imported.Position().value_or(before) == before ? fruitless + 1 : 0;
      const bool may_pass = sets.error().code == ErrorCode::kIo && !IsFullDisk(sets.error());
      if (!may_pass || fruitless == kMaxFruitlessImports) return std::unexpected(sets.error());
    }
  }

  Result<void> GatherSets() {
    // A channel without private data has no store, and the node has no need to look at its old blocks first.
    const privatestore::ImportedSets imported(data_.private_data(), channel_);
    const auto position = imported.Position();
    GRAPEVINE_ASSIGN(const auto& waiting, position ? imported.FindBlock(0) : std::unexpected(position.error()));
    if (*position == 0 && !waiting) return {};
    privatestore::PrivateDataLimits limits;
    limits.max_gathered_blocks = kPreparedGroupBlocks / 4;
    privatestore::PrivateStore store(data_.private_data(), blocks_->reader(), channel_, options_.organization, limits);
    const std::uint64_t height = blocks_->height();
    ImportStep step(control_, channel_, "checking the private data of block");
    PreparedGarbage garbage;
    for (bool is_erased = false;;) {
      privatestore::StoreWork work;
      work.garbage_is_gone = std::exchange(is_erased, false);
      work.chain = std::make_unique<privatestore::HeldState>(PreparedBlocks());
      work.now = std::chrono::system_clock::now();
      work.oldest_reader = height;
      const privatestore::StoreOutcome outcome = store.Do(work);
      garbage.Add(outcome);
      const bool has_more = outcome.gathered.more || outcome.indexing.has_more;
      if (!outcome.health || (!has_more && garbage.empty())) return outcome.health;
      GRAPEVINE_TRY(step.Reach(outcome.gathered_to - 1, height - 1));
      if (has_more) continue;
      GRAPEVINE_TRY(garbage.Erase(data_.private_data(), channel_));
      is_erased = true;
    }
  }

  base::FileSystem& files_;
  DataFolder& data_;
  const PreparationOptions& options_;
  const std::string& channel_;
  std::optional<node::ChannelNeeds>& needs_;
  const ImportControl& control_;
  std::unique_ptr<ledger::BlockStore> blocks_;
  std::unique_ptr<committer::StateBuilder> builder_;
};

Result<CopiedChannel> PrepareWithinSpace(base::FileSystem& files, DataFolder& data, const PreparationOptions& options,
                                         PreparedChannel& prepared, const ImportControl& control) {
  const std::string& channel = prepared.channel;
  const auto estimate = [&] {
    return EstimateDiskNeed(files, options.from, options.to, {channel}, control.snapshots_folder, control.compress);
  };
  const bool has_ledger = data.HasLedger(channel);
  const DiskNeed need = estimate();
  const std::uint64_t reserve_megabytes = options.min_free_bytes / 1'000'000;
  bool is_full = need.free_bytes < options.min_free_bytes;
  if (!has_ledger && !is_full && need.free_bytes - options.min_free_bytes < need.least_bytes) {
    return Fail(ErrorCode::kExhausted, "it needs {}, of which {} MB stay free for the Fabric peer: enlarge the volume",
                need.ToString(), reserve_megabytes);
  }
  ImportControl watching = control;
  watching.stop_asked = [&] {
    is_full = is_full || FreeBytesFor(options.to) < options.min_free_bytes;
    return is_full || (control.stop_asked && control.stop_asked());
  };
  if (has_ledger) {
    auto continued = ChannelPreparer(files, data, options, prepared, watching).Continue();
    if (continued || !is_full) return continued;
    return Fail(ErrorCode::kExhausted, "less than {} MB are left for the Fabric peer: enlarge the volume",
                reserve_megabytes);
  }
  auto copied = UpdateChannelCopy(files, options.from, data, channel, watching);
  if (copied && copied->left_out.empty()) {
    auto built = ChannelPreparer(files, data, options, prepared, watching).Run(copied->height);
    if (!built) copied = std::unexpected(std::move(built.error()));
  }
  if (copied || !(is_full || IsFullDisk(copied.error()))) return copied;
  GRAPEVINE_TRY(DiscardChannelCopy(files, data, channel));
  return Fail(ErrorCode::kExhausted,
              "less than {} MB were left for the Fabric peer, so the copy is removed: enlarge the volume; it needs {}",
              reserve_megabytes, estimate().ToString());
}

// A node that is started in a separate folder without the final import must not lack its channels in silence.
Result<void> RecordUnfinished(base::FileSystem& files, DataFolder& data, const PreparationOptions& options,
                              const std::vector<PreparedChannel>& channels) {
  if (options.to == OwnPartOf(options.from)) return {};
  LeftOutRecords::Reasons reasons;
  for (const PreparedChannel& one : channels) {
    if (data.HasLedger(one.channel)) continue;
    reasons[one.channel] =
        fmt::format("stop both peers, and finish the take-over with `grapevine node import {}`", options.from);
  }
  return LeftOutRecords(files, options.to).Record(reasons);
}

}  // namespace

Result<std::vector<PreparedChannel>> PrepareTakeOver(base::FileSystem& files, const PreparationOptions& options,
                                                     const ImportControl& control) {
  if (options.organization.empty()) {
    return Fail(ErrorCode::kInvalid, "peer.localMspId is not set: it says whose data this is");
  }
  GRAPEVINE_ASSIGN(const auto& data, DataFolder::Open(files, options.to));
  std::vector<PreparedChannel> channels;
  std::set<std::string> wanted;
  {
    const auto fabric = ReadRunningPeer(files, options);
    GRAPEVINE_ASSIGN(const auto& names, fabric ? fabric->folder->Channels() : std::unexpected(fabric.error()));
    for (const std::string& name : names) {
      channels.push_back({.channel = name});
      if (!data->HasLedger(name)) wanted.insert(name);
    }
  }
  auto done = DiscardOtherCopies(files, *data, wanted);
  if (done && !wanted.empty()) done = RecordUnfinished(files, *data, options, channels);
  if (done && !channels.empty()) done = data->UseRules(options.state_database);
  if (!done) return std::unexpected(done.error());
  for (PreparedChannel& one : channels) {
    if (!wanted.contains(one.channel) && !TakesFabricBlocks(*data, one.channel)) {
      one.skipped = "it was left or rolled back here, so the peer takes its blocks only from the network";
      continue;
    }
    auto prepared = PrepareWithinSpace(files, *data, options, one, control);
    if (prepared) {
      one.height = prepared->height;
      one.is_left_out = !prepared->left_out.empty();
      one.skipped = std::move(prepared->left_out);
    } else if (prepared.error().code == ErrorCode::kCancelled) {
      return base::Wrap(prepared.error(), "channel {}", one.channel);
    } else {
      one.error = std::move(prepared.error());
    }
  }
  return channels;
}

}  // namespace grapevine::datafolder
