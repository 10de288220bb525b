#include "datafolder/takeover/way_back.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <set>
#include <system_error>

#include "database/log_recovery.h"
#include "datafolder/takeover/fabric_folder.h"
#include "datafolder/takeover/fabric_sets_import.h"
#include "datafolder/takeover/shared_folder.h"
#include "ledger/chain_start.h"
#include "os/folder_draft.h"

namespace grapevine::datafolder {

using base::ErrorCode;
using base::Result;

namespace {

std::string TransientStoreOf(const std::string& folder) { return folder + "/transientstore"; }

std::uint64_t FirstOwnBlock(base::FileSystem& files, const std::string& folder, const std::string& channel) {
  const std::string blocks = ChainsFolder(OwnPartOf(folder)) + "/" + channel;
  return ledger::ReadChainStart(files, blocks).value_or(ledger::ChainStart()).first_block;
}

std::string RemedyForFabricLedgers(base::FileSystem& files, const std::string& folder) {
  for (const std::string& channel : files.List(ChainsFolder(OwnPartOf(folder))).value_or(std::vector<std::string>())) {
    if (!IsChannelName(channel) || FirstOwnBlock(files, folder, channel) == 0) continue;
    return fmt::format(
        "restore that peer's files. Keep its `ledgersData`: this peer lacks the first blocks of channel {}, and "
        "could not give their private data back",
        channel);
  }
  return "restore that peer's files, or once this peer has all channels from their genesis blocks on, with their "
         "private data, stop it and remove `ledgersData`, which the next start writes again";
}

std::unique_ptr<TransientMirror> MakeMirror(runtime::LevelDbIndex& store, const std::string& channel,
                                            base::Logger log) {
  const auto erase = [&store](const privatestore::KeyRange& keys) { return store.Erase(keys.first, keys.second); };
  const auto measure = [&store](const privatestore::KeyRange& keys) { return store.SizeOf(keys.first, keys.second); };
  return std::make_unique<TransientMirror>(store, erase, measure, channel, std::move(log));
}

}  // namespace

WayBack::WayBack(base::FileSystem& files, std::string folder, std::unique_ptr<runtime::LevelDbIndex> store,
                 base::Logger log)
    : files_(files),
      folder_(std::move(folder)),
      store_(std::move(store)),
      log_(std::move(log)),
      eraser_(files, folder_, OwnPartOf(folder_) + "/grapevine", log_) {}

Result<std::unique_ptr<WayBack>> WayBack::Open(base::FileSystem& files, const std::string& folder,
                                               std::vector<ImportedLedger> fabric_ledgers, base::Logger log) {
  // LevelDB would make the folder readable for other users.
  GRAPEVINE_TRY(files.MakeFolder(TransientStoreOf(folder)));
  std::string previous_opening = LastOpeningOf(TransientStoreOf(folder));
  const auto has_bad_record = runtime::HasBadLogRecord(TransientStoreOf(folder));
  auto store = runtime::LevelDbIndex::Open(TransientStoreOf(folder), runtime::LevelDbIndex::Damage::kAsFabric);
  if (!store && store.error().code != ErrorCode::kCorrupt) return std::unexpected(store.error());
  std::unique_ptr<WayBack> way(new WayBack(files, folder, store ? std::move(*store) : nullptr, std::move(log)));
  if (store) {
    way->store_->ReportErrorsTo([self = way.get()](const base::Error& error) { self->NoteStoreError(error); });
  } else {
    way->NoteDamage(store.error());
  }
  way->has_skipped_records_ = has_bad_record.value_or(false);
  way->previous_opening_ = std::move(previous_opening);
  for (ImportedLedger& ledger : fabric_ledgers) {
    const std::string channel = ledger.channel;
    way->fabric_ledgers_[channel] = std::move(ledger);
  }
  return way;
}

void WayBack::NoteDamage(const base::Error& cause) {
  const std::scoped_lock lock(reporting_);
  const std::string remedy = is_mirroring() ? RemedyForFabricLedgers(files_, folder_)
                                            : "it gets no more private data or purges; stop this peer and remove "
                                              "`transientstore`, which the next start writes again";
  if (damage_.contains(remedy)) return;
  damage_ = fmt::format("a Fabric peer cannot go on with '{}' ({}): {}", folder_, cause.message, remedy);
  log_.Warn("{}", damage_);
  if (report_) report_({StoreKind::kFabricPeer, {}, {ErrorCode::kCorrupt, damage_}});
}

void WayBack::NoteStoreError(const base::Error& error) {
  if (error.code == ErrorCode::kCorrupt) return NoteDamage(error);
  const std::scoped_lock lock(reporting_);
  if (report_) report_({StoreKind::kFabricPeer, {}, error});
}

void WayBack::ReportErrorsTo(ReportStoreError report) {
  const std::scoped_lock lock(reporting_);
  report_ = std::move(report);
  if (!damage_.empty()) report_({StoreKind::kFabricPeer, {}, {ErrorCode::kCorrupt, damage_}});
}

WayBack::Channel& WayBack::ChannelOf(const std::string& name) {
  const std::scoped_lock lock(mutex_);
  Channel& channel = channels_[name];
  if (channel.mirror == nullptr) channel.mirror = MakeMirror(*store_, name, log_);
  return channel;
}

Result<void> WayBack::Prepare(DataFolder& data, const std::function<bool()>& stop_asked) {
  GRAPEVINE_ASSIGN(const auto& running, data.Channels());
  std::set<std::string> channels(running.begin(), running.end());
  std::ranges::copy(data.PausedChannels(), std::inserter(channels, channels.end()));
  {
    // The Fabric peer is still in a channel that the node has left.
    const std::scoped_lock preparing(preparing_);
    for (const auto& [channel, theirs] : fabric_ledgers_) {
      if (theirs.was_here && !theirs.is_leaving) channels.insert(channel);
    }
  }
  for (const std::string& channel : channels) {
    // Opening a ledger can take minutes, and most starts need no block.
    std::optional<Result<ledger::OpenedLedger>> opened;
    const auto read_block = [&](std::uint64_t number) -> Result<base::Bytes> {
      if (!opened) opened = data.OpenLedger(channel, {}, stop_asked);
      return *opened ? (*opened)->store->reader().Read(number) : std::unexpected(opened->error());
    };
    auto prepared =
        Prepare(channel, {.private_data = data.private_data(), .read_block = read_block, .stop_asked = stop_asked});
    if (!prepared) return base::Wrap(prepared.error(), "channel {}", channel);
  }
  return {};
}

// Returns why the Fabric peer cannot get the channel, or an empty text.
Result<std::string> WayBack::Join(const std::string& channel, const MirrorSource& source) {
  if (const auto known = fabric_ledgers_.find(channel); known != fabric_ledgers_.end()) {
    return known->second.is_leaving ? "it deletes the channel when it starts; join it there afterwards" : "";
  }
  if (source.ledger_start > 0) {
    return "the genesis block is not here; join the channel there with the same snapshot or block. It takes earlier "
           "private data only from other peers: if none has it, first write those keys again";
  }
  const auto genesis = source.read_block(0);
  if (!genesis && genesis.error().code == ErrorCode::kCancelled) return std::unexpected(genesis.error());
  if (!genesis) return fmt::format("the genesis block cannot be read ({}); join it there", genesis.error().message);
  eraser_.Close();
  if (auto joined = JoinFabricPeer(files_, folder_, channel, *genesis); !joined) {
    if (joined.error().code == ErrorCode::kInvalid || joined.error().code == ErrorCode::kCorrupt)
      return joined.error().message;
    return std::unexpected(joined.error());
  }
  fabric_ledgers_[channel] = {.channel = channel, .height = 1, .left_out = {}, .private_height = 1};
  return "";
}

void WayBack::ImportLeftOut(const std::string& channel, const MirrorSource& source) {
  const std::scoped_lock preparing(preparing_);
  const auto known = fabric_ledgers_.find(channel);
  if (known == fabric_ledgers_.end()) return;
  ImportedLedger& theirs = known->second;
  if (theirs.left_out.empty() || theirs.was_here || theirs.is_leaving) return;
  eraser_.Close();
  const auto sets = [&]() -> Result<std::uint64_t> {
    GRAPEVINE_ASSIGN(const auto& scratch,
                     runtime::FolderDraft::Make(files_, OwnPartOf(folder_) + "/grapevine/import" + runtime::kDraftEnd));
    GRAPEVINE_ASSIGN(const auto& from, FabricFolder::OpenRunning(files_, folder_, scratch->path()));
    const FabricLedger ledger{
        .channel = channel, .obstacle = {}, .height = theirs.height, .private_height = theirs.private_height};
    const ImportControl control{.log = log_, .stop_asked = source.stop_asked};
    return is_mirroring() ? ImportPrivateSetsAtJoin(*from, *store_, ledger, source.private_data, control)
                          : ImportPrivateSets(*from, ledger, source.private_data, control);
  }();
  if (!sets) {
    log_.Warn("channel {}: the Fabric peer's private data is not taken over ({}); the next start tries again", channel,
              sets.error().message);
    return;
  }
  theirs.left_out.clear();
  log_.Info("channel {}: {} sets of private data are taken over from the Fabric peer", channel, *sets);
}

Result<void> WayBack::Prepare(const std::string& channel, MirrorSource source) {
  if (!is_mirroring()) return {};
  const std::scoped_lock preparing(preparing_);
  source.ledger_start = FirstOwnBlock(files_, folder_, channel);
  MirrorTarget target{.first_block = std::max<std::uint64_t>(source.ledger_start, 1),
                      .previous_opening = previous_opening_,
                      .opening = LastOpeningOf(TransientStoreOf(folder_))};
  if (const auto known = fabric_ledgers_.find(channel); known != fabric_ledgers_.end() && !known->second.is_leaving) {
    const ImportedLedger& theirs = known->second;
    // A Fabric peer takes the private data of a block from its private store if that is ahead of its blocks.
    target.first_block = std::max<std::uint64_t>(theirs.private_height, 1);
    target.missing = theirs.missing_sets;
    target.has_imported_entries = theirs.was_here || theirs.left_out.empty();
  }
  Channel& own = ChannelOf(channel);
  // A skipped record may have been a purge. Without its range, the mirror compares all sets.
  Result<void> updated;
  if (has_skipped_records_) updated = store_->Write({{{MirrorKey(channel, MirrorRecord::kRange), std::nullopt}}}, true);
  if (updated) updated = own.mirror->Update(source, target);
  if (!is_mirroring()) return {};
  if (!updated) {
    return base::Wrap(updated.error(), "cannot copy private data for the Fabric peer");
  }
  // The Fabric peer gets the channel last, so that it cannot commit blocks whose private data is not copied yet.
  auto obstacle = Join(channel, source);
  if (!obstacle) return base::Wrap(obstacle.error(), "cannot add the channel to the Fabric peer");
  const std::scoped_lock lock(mutex_);
  own.is_prepared = true;
  own.obstacle = std::move(*obstacle);
  WarnOfGaps(channel, own);
  return {};
}

std::unique_ptr<base::KeyValueIndex> WayBack::Wrap(const std::string& channel, MirrorSource source) {
  if (!is_mirroring()) return nullptr;
  return ChannelOf(channel).mirror->Wrap(std::move(source), [this] { return !is_mirroring(); });
}

Result<ErasureOutcome> WayBack::Erase(ErasureSource& source) {
  const std::scoped_lock preparing(preparing_);
  const auto known = fabric_ledgers_.find(source.channel);
  if (known == fabric_ledgers_.end() || known->second.is_leaving) return ErasureOutcome();
  const ImportedLedger& theirs = known->second;
  auto outcome = eraser_.Step(source, {.height = theirs.height,
                                       .end_of_sets = std::max(theirs.height, theirs.private_height),
                                       .obstacle = theirs.was_here ? "" : theirs.left_out});
  const std::scoped_lock lock(mutex_);
  if (const auto own = channels_.find(source.channel); own != channels_.end())
    own->second.withdrawal = eraser_.DescribeWithdrawal(source.channel);
  return outcome;
}

// Returns whether there are any. The caller holds mutex_.
bool WayBack::WarnOfGaps(const std::string& name, const Channel& channel) const {
  std::vector<std::string> gaps = channel.mirror->Gaps();
  if (!channel.withdrawal.empty()) gaps.push_back(channel.withdrawal);
  if (!channel.obstacle.empty()) gaps.push_back("a Fabric peer cannot go on with this folder: " + channel.obstacle);
  for (const std::string& gap : gaps) log_.Warn("channel {}: {}", name, gap);
  return !gaps.empty();
}

Result<void> WayBack::Report() const {
  if (const std::scoped_lock reporting(reporting_); !damage_.empty()) return base::Fail(ErrorCode::kIo, "{}", damage_);
  const std::scoped_lock lock(mutex_);
  std::vector<std::string> incomplete;
  for (const auto& [name, channel] : channels_) {
    if (!channel.is_prepared) continue;  // Joining it has failed.
    if (WarnOfGaps(name, channel)) {
      incomplete.push_back(name);
    } else {
      log_.Info("channel {}: a Fabric peer can go on with this folder, and finds all its private data", name);
    }
  }
  if (incomplete.empty()) return {};
  return base::Fail(ErrorCode::kIo,
                    "a Fabric peer would not find everything of channel {}; the warnings above have the remedies. "
                    "This peer's own data is complete",
                    fmt::join(incomplete, ", "));
}

Result<void> RemoveWayBack(const std::string& folder, const std::string& channel) {
  std::error_code error;
  if (!IsChannelName(channel) || (!std::filesystem::exists(TransientStoreOf(folder), error) && !error)) return {};
  GRAPEVINE_ASSIGN(const auto& store,
                   runtime::LevelDbIndex::Open(TransientStoreOf(folder), runtime::LevelDbIndex::Damage::kAsFabric));
  return MakeMirror(*store, channel, {})->Clear();
}

}  // namespace grapevine::datafolder
