#include "datafolder/takeover/fabric_eraser.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <sstream>
#include <utility>

#include "database/leveldb_index.h"
#include "datafolder/takeover/fabric_folder.h"
#include "datafolder/takeover/fabric_garbage.h"
#include "datafolder/takeover/fabric_removal.h"
#include "datafolder/takeover/mirror_batch.h"
#include "ledger/chain_start.h"
#include "os/read_file.h"
#include "privatestore/reading/completeness.h"
#include "privatestore/store/imported_sets.h"
#include "privatestore/store/query_guard.h"

namespace grapevine::datafolder {

using base::ByteView;
using base::Result;
using privatestore::CollectionName;

namespace {

// This file has the openings of both stores, and the channels of which their files then had no deleted values.
constexpr const char* kCleanChannelsNote = "fabric_erased";
// A step examines about so many bytes. Each record counts for a few more, because it needs reads of its own.
constexpr std::size_t kExaminedBytesPerStep = std::size_t{16} << 20;
constexpr std::size_t kExaminedBytesPerRecord = 1024;
// Garbage is collected until a round has examined all, so that each file is rewritten once, or up to so many ranges.
constexpr std::size_t kMaxGarbageRanges = 200'000;
constexpr std::size_t kListedPurgesAtOnce = 10'000;

enum FabricStore : std::uint8_t { kFabricState, kFabricSets };

// Returns the first key behind all that begin with `prefix`, whose last byte must not be the greatest one.
std::string EndOfPrefix(std::string prefix) {
  ++prefix.back();
  return prefix;
}

}  // namespace

struct FabricEraser::Channel {
  bool has_garbage() const { return !garbage[kFabricState].empty() || !garbage[kFabricSets].empty(); }
  bool has_work() const { return has_garbage() || !todo[kFabricState].empty() || !todo[kFabricSets].empty(); }
  void Examine(FabricStore store, const std::string& first, const std::string& end) {
    std::string& known = todo[store][first];
    known = std::max(known, end);
  }

  bool has_begun = false;                                  // The examination of all records has been planned.
  bool is_foreign = false;                                 // The Fabric peer has another chain of this name.
  bool rewrites = false;                                   // Each examined range counts as garbage.
  std::array<std::map<std::string, std::string>, 2> todo;  // These ranges of keys are to be examined.
  std::array<FabricGarbage, 2> garbage;
  std::uint64_t purges_from = 0;  // The purges of earlier blocks have been planned.
  std::uint64_t purge_count = 0;  // So many purges had been counted then.
  std::map<CollectionName, FabricExpiry> expiries;
  std::set<privatestore::SetPlace> spared;
  std::uint64_t removed_values = 0;       // This counts the present round.
  std::optional<bool> lacks_live_values;  // It is known only if the Fabric peer has used CouchDB.
  std::string damage;                     // The node's store had this base::kDamageMark then.
};

// Serves one call of Step.
class FabricEraser::Round {
 public:
  Round(FabricEraser& eraser, Channel& channel, ErasureSource& source, const ErasureTarget& target,
        const committer::StateView& state)
      : eraser_(eraser), channel_(channel), source_(source), target_(target), state_(state) {}

  Result<ErasureOutcome> Run() {
    GRAPEVINE_TRY(FindCollections());
    if (collections_.empty() || channel_.is_foreign || !MayHaveFabricDatabase(eraser_.folder_ + kFabricSetsPath)) {
      return ErasureOutcome();
    }
    if (!target_.obstacle.empty()) {
      return base::Fail(base::ErrorCode::kUnavailable, "its values are not taken over yet: {}", target_.obstacle);
    }
    GRAPEVINE_ASSIGN(const auto& is_ready, IsReady());
    if (!is_ready) return ErasureOutcome{.state = ErasureOutcome::State::kWaiting};
    // A purge that comes during a round waits for the next one, so each round ends.
    const bool was_working = channel_.has_work();
    auto done = was_working ? Result<void>() : Plan();
    if (done && channel_.has_work()) done = Work();
    if (!done) return std::unexpected(done.error());
    if (!channel_.has_work()) EndRound();
    if (was_working || channel_.has_work()) return ErasureOutcome{.state = ErasureOutcome::State::kWorking};
    return Report();
  }

 private:
  // Finds the collections that can have removed values. A snapshot does not tell which ones had purges.
  Result<void> FindCollections() {
    GRAPEVINE_ASSIGN(auto&& names, privatestore::ListCollections(state_, source_.organization));
    for (const auto& [name, use] : source_.uses) names.push_back(name);
    privatestore::RightsFinder finder(*source_.chain);
    for (const CollectionName& name : names) {
      auto rights = finder.Find(name, height_);
      if (!rights) return std::unexpected(rights.error());
      const auto use = source_.uses.find(name);
      const bool has_purges = use != source_.uses.end() && use->second.purged > 0;
      if (has_purges || rights->block_to_live > 0 || state_.first_block() > 0) collections_[name] = std::move(*rights);
    }
    return {};
  }

  // The node must have checked all that it has imported, and its purges must be those of this chain.
  Result<bool> IsReady() {
    GRAPEVINE_ASSIGN(progress_, own_.ReadProgress());
    if (height_ < target_.height || progress_.is_comparing || progress_.is_searching()) return false;
    GRAPEVINE_ASSIGN(const auto& waiting, privatestore::ImportedSets(source_.store, name_).FindBlock(0));
    return waiting.value_or(height_) >= height_;
  }

  Result<void> Plan() {
    std::uint64_t count = 0;
    for (const auto& [name, use] : source_.uses) count += use.purged;
    Result<void> done;
    if (!channel_.has_begun) {
      done = Begin();
    } else if (count != channel_.purge_count) {
      done = PlanPurges();
    }
    if (source_.checks_expiry) PlanExpiry();
    channel_.purge_count = count;
    // Older blocks that the store has yet to process can have purges too.
    channel_.purges_from = progress_.older < progress_.older_end ? std::min(progress_.older, height_) : height_;
    return done;
  }

  Result<void> Begin() {
    GRAPEVINE_ASSIGN(const auto& id, LastFabricTransaction(eraser_.files_, eraser_.folder_, name_));
    GRAPEVINE_ASSIGN(const auto& is_own_chain, id.empty() ? true : state_.HasTransaction(id));
    if (!is_own_chain) {
      channel_.is_foreign = true;
      eraser_.log_.Warn("channel {}: the Fabric peer's private data is left alone, because it belongs to another chain",
                        name_);
      return {};
    }
    GRAPEVINE_TRY(eraser_.Open());
    channel_.has_begun = true;
    channel_.rewrites = !eraser_.clean_.contains(name_);
    PlanAll();
    return {};
  }

  void PlanPrefix(FabricStore store, const std::string& prefix) {
    channel_.Examine(store, prefix, EndOfPrefix(prefix));
  }

  void PlanAll() {
    PlanPrefix(kFabricSets, FabricSetsPrefix(name_));
    for (const auto& [collection, rights] : collections_) {
      PlanPrefix(kFabricState, FabricValuesPrefix(name_, collection));
      if (channel_.rewrites) PlanPrefix(kFabricSets, FabricKeyIndexPrefix(name_, collection));
    }
  }

  Result<void> PlanPurges() {
    GRAPEVINE_TRY(eraser_.Open());
    GRAPEVINE_ASSIGN(const auto& has_index, HasFabricKeyIndex(*eraser_.sets_));
    if (!has_index) {
      PlanAll();
      return {};
    }
    for (std::optional<privatestore::KeyPurge> last;;) {
      GRAPEVINE_ASSIGN(const auto& purges, own_.ListPurges(last, kListedPurgesAtOnce));
      if (purges.empty()) return {};
      for (const privatestore::KeyPurge& purge : purges) {
        if (purge.place.block < channel_.purges_from) continue;
        GRAPEVINE_TRY(PlanPurge(purge));
      }
      last = purges.back();
    }
  }

  // The index has the key's sets and its name. A value that has outlived its sets is found only by its hash.
  Result<void> PlanPurge(const privatestore::KeyPurge& purge) {
    const CollectionName collection = privatestore::CollectionOf(purge.place);
    const std::string prefix = FabricKeyIndexPrefix(name_, collection) + purge.key_hash;
    bool has_set = false;
    auto scanned = eraser_.sets_->Scan(prefix, [&](ByteView entry, ByteView name) {
      entry.remove_prefix(prefix.size());
      const auto version = TakeFabricVersion(entry);
      if (!version || version->block > purge.place.block) return true;
      PlanSet({version->block, version->transaction, collection.first, collection.second});
      const std::string key = FabricValuesPrefix(name_, collection).append(name);
      channel_.Examine(kFabricState, key, key + '\0');
      has_set = true;
      return true;
    });
    if (!scanned || has_set || eraser_.state_ == nullptr) return scanned;
    GRAPEVINE_ASSIGN(const auto& hashed, eraser_.state_->Get(FabricHashesPrefix(name_, collection) + purge.key_hash));
    if (hashed) PlanPrefix(kFabricState, FabricValuesPrefix(name_, collection));
    return {};
  }

  void PlanSet(const privatestore::SetPlace& place) {
    const std::string key = FabricSetKey(name_, place);
    channel_.Examine(kFabricSets, key, key + '\0');
  }

  void PlanExpiry() {
    for (const privatestore::SetPlace& place : std::exchange(channel_.spared, {})) PlanSet(place);
    channel_.lacks_live_values.reset();
    for (auto& [collection, expiry] : channel_.expiries) {
      const auto rights = collections_.find(collection);
      if (expiry.expires_with >= height_ || rights == collections_.end()) continue;
      PlanPrefix(kFabricState, FabricValuesPrefix(name_, collection));
      const std::uint64_t first = std::exchange(expiry, {}).first_block;
      if (first == UINT64_MAX) continue;
      const std::uint64_t end = std::max(first, height_ - 1 - rights->second.block_to_live);
      const std::string sets = FabricSetsPrefix(name_);
      channel_.Examine(kFabricSets, sets + EncodeFabricVersion({first, 0}), sets + EncodeFabricVersion({end, 0}));
      if (end < target_.end_of_sets) expiry = {.first_block = end, .expires_with = rights->second.ExpiresWith(end)};
    }
  }

  runtime::LevelDbIndex& DatabaseOf(FabricStore store) const {
    return store == kFabricSets ? *eraser_.sets_ : *eraser_.state_;
  }

  Result<void> Work() {
    GRAPEVINE_TRY(eraser_.Open());
    if (eraser_.state_ == nullptr) {
      channel_.todo[kFabricState].clear();
      channel_.garbage[kFabricState] = {};
    }
    for (const FabricStore store : {kFabricState, kFabricSets}) {
      if (channel_.garbage[store].size() > kMaxGarbageRanges) return EraseGarbage(store);
    }
    for (const FabricStore store : {kFabricState, kFabricSets}) {
      if (!channel_.todo[store].empty()) return Examine(store);
    }
    for (const FabricStore store : {kFabricState, kFabricSets}) {
      if (!channel_.garbage[store].empty()) return EraseGarbage(store);
    }
    return {};
  }

  Result<void> EraseGarbage(FabricStore store) { return channel_.garbage[store].EraseSlice(DatabaseOf(store)); }

  // Takes the next records off the ranges that are to be examined.
  Result<std::map<std::string, std::string>> TakeRecords(FabricStore store) {
    std::map<std::string, std::string> records;
    std::map<std::string, std::string>& todo = channel_.todo[store];
    for (std::size_t bytes = 0; !todo.empty() && bytes < kExaminedBytesPerStep; bytes += kExaminedBytesPerRecord) {
      const auto range = todo.extract(todo.begin());
      std::string reached = range.mapped();
      const auto scanned = DatabaseOf(store).ScanFrom(name_ + '\0', range.key(), [&](ByteView key, ByteView value) {
        if (key >= range.mapped()) return false;
        if (bytes >= kExaminedBytesPerStep) {
          reached = key;
          return false;
        }
        records.emplace(key, value);
        bytes += key.size() + value.size() + kExaminedBytesPerRecord;
        return true;
      });
      if (!scanned) return std::unexpected(scanned.error());
      if (reached != range.mapped()) channel_.Examine(store, reached, range.mapped());
      if (channel_.rewrites) channel_.garbage[store].Add(range.key(), reached);
    }
    return records;
  }

  Result<void> Examine(FabricStore store) {
    GRAPEVINE_ASSIGN(const auto& records, TakeRecords(store));
    FabricRemoval removal({*eraser_.sets_, eraser_.state_.get(), UsesCouchDb(eraser_.folder_)}, name_, own_,
                          *source_.chain, state_, height_);
    for (const auto& [key, record] : records) {
      GRAPEVINE_TRY(store == kFabricSets ? removal.ExamineSet(key, record) : removal.ExamineValue(key, record));
    }
    GRAPEVINE_ASSIGN(const auto& changes, removal.Write());
    for (const std::string& key : changes.set_keys) channel_.garbage[kFabricSets].Add(key, key + '\0');
    for (const std::string& key : changes.state_keys) channel_.garbage[kFabricState].Add(key, key + '\0');
    for (const auto& [collection, found] : changes.expiries) channel_.expiries[collection].Include(found);
    channel_.spared.insert(changes.spared.begin(), changes.spared.end());
    channel_.removed_values += changes.values;
    if (changes.withdrawn.empty()) return {};
    const privatestore::SetPlace& first = changes.withdrawn.front();
    std::string gap = fmt::format(
        "{} sets with removed values have left the Fabric peer's store as a whole, first of collection "
        "'{}' of chaincode '{}' in block {}. Unless its world state has their other keys, it takes them only from "
        "another peer: if none has them, write them again before you change to Fabric",
        changes.withdrawn.size(), first.collection, first.chaincode, first.block);
    eraser_.log_.Warn("channel {}: {}", name_, gap);
    eraser_.withdrawals_.try_emplace(name_, std::move(gap));
    return {};
  }

  void EndRound() {
    if (channel_.rewrites) eraser_.clean_.insert(name_);
    if (!std::exchange(channel_.rewrites, false) && channel_.removed_values == 0) return;
    eraser_.log_.Info("channel {}: purged and expired values have left the Fabric peer's files; {} copies were deleted",
                      name_, std::exchange(channel_.removed_values, 0));
  }

  Result<ErasureOutcome> Report() {
    ErasureOutcome outcome;
    for (const auto& [collection, expiry] : channel_.expiries) {
      outcome.expires_with = std::min(outcome.expires_with, expiry.expires_with);
    }
    if (!channel_.spared.empty()) {
      const privatestore::SetPlace& first = *channel_.spared.begin();
      outcome.troubles.push_back(fmt::format(
          "the Fabric peer's files keep {} sets with purged or expired values, first of collection '{}' of chaincode "
          "'{}' in block {}, because they also have live values that this peer lacks: start a peer that has those, or "
          "write their keys again",
          channel_.spared.size(), first.collection, first.chaincode, first.block));
    }
    const bool has_removed =
        std::ranges::any_of(source_.uses, [](const auto& use) { return use.second.purged + use.second.expired > 0; });
    // The genesis block has no private data.
    if (!has_removed || channel_.is_foreign || target_.height <= 1 || !UsesCouchDb(eraser_.folder_)) return outcome;
    GRAPEVINE_TRY(CountLackingValues());
    outcome.troubles.push_back(DescribeCouchDb());
    return outcome;
  }

  Result<void> CountLackingValues() {
    if (channel_.lacks_live_values && channel_.damage == progress_.damage) return {};
    const privatestore::CommittedReader sets(source_.store, name_, std::make_shared<privatestore::ReaderHeights>());
    sets.guard()->organization = source_.organization;
    GRAPEVINE_ASSIGN(const auto& names, privatestore::ListCollections(state_, source_.organization));
    bool lacks = false;
    for (const CollectionName& name : names) {
      GRAPEVINE_ASSIGN(const auto& loss, privatestore::CountLoss(sets, state_, name, /*checks_unseen=*/true));
      // The values of the blocks that the store has yet to process are on their way.
      lacks = lacks || (loss.keys > 0 && loss.first_block < height_);
    }
    channel_.lacks_live_values = lacks;
    channel_.damage = progress_.damage;
    return {};
  }

  std::string DescribeCouchDb() const {
    const std::string fault =
        "the Fabric peer's CouchDB keeps the private values that were purged or have expired here";
    if (*channel_.lacks_live_values) {
      return fault +
             ". Do not drop its databases yet: they may have live values that this peer lacks (see `grapevine "
             "privatedata status`)";
    }
    return fmt::format(
        "{}. This peer lacks no live value of this channel. If that holds for all channels, drop all of that peer's "
        "databases in CouchDB, and confirm it by removing '{}{}'. To go back, Fabric must then rebuild its world "
        "state, which it cannot do for a channel that it has joined from a snapshot. Do not count on that rebuild for "
        "a channel with purges either: plan to join it again",
        fault, eraser_.folder_, kFabricRedoLogsPath);
  }

  FabricEraser& eraser_;
  Channel& channel_;
  ErasureSource& source_;
  const ErasureTarget& target_;
  const committer::StateView& state_;
  const std::string& name_ = source_.channel;
  // A world state that is being rebuilt cannot tell which values later blocks renew.
  const std::uint64_t height_ = std::min(source_.height, source_.chain->height());
  const privatestore::CommittedStore own_{source_.store, name_};
  privatestore::GatherProgress progress_;
  std::map<CollectionName, privatestore::CollectionRights> collections_;
};

FabricEraser::FabricEraser(base::FileSystem& files, std::string folder, std::string own_folder, base::Logger log)
    : files_(files), folder_(std::move(folder)), own_folder_(std::move(own_folder)), log_(std::move(log)) {}

FabricEraser::~FabricEraser() { Close(); }

Result<ErasureOutcome> FabricEraser::Step(ErasureSource& source, const ErasureTarget& target) {
  std::unique_ptr<Channel>& channel = channels_[source.channel];
  if (channel != nullptr && source.is_new && channel->has_garbage()) clean_.erase(source.channel);
  if (channel == nullptr || source.is_new) channel = std::make_unique<Channel>();
  if (!source.chain->is_open()) return ErasureOutcome{.state = ErasureOutcome::State::kWaiting};
  GRAPEVINE_ASSIGN(const auto& state, source.chain->Freeze());
  auto outcome = Round(*this, *channel, source, target, *state).Run();
  if (!outcome) {
    channels_.erase(source.channel);
    clean_.erase(source.channel);
  }
  if (!outcome || outcome->state != ErasureOutcome::State::kWorking) Close();
  return outcome;
}

std::string FabricEraser::Openings() const {
  return LastOpeningOf(folder_ + kFabricSetsPath) + LastOpeningOf(folder_ + kFabricStatePath) + "\n";
}

// Each opening makes the note invalid. So the files are rewritten after a turn of the Fabric peer, and after a crash.
Result<void> FabricEraser::Open() {
  if (sets_ != nullptr) return {};
  if (!std::exchange(has_read_note_, true)) {
    const std::string note =
        runtime::ReadTextFile(own_folder_ + "/" + kCleanChannelsNote, "the note of an erasure").value_or("");
    const std::string openings = Openings();
    std::istringstream names(note.starts_with(openings) ? note.substr(openings.size()) : "");
    for (std::string name; names >> name;) clean_.insert(name);
  }
  GRAPEVINE_ASSIGN(auto&& sets,
                   runtime::LevelDbIndex::Open(folder_ + kFabricSetsPath, runtime::LevelDbIndex::Damage::kAsFabric));
  if (MayHaveFabricDatabase(folder_ + kFabricStatePath)) {
    GRAPEVINE_ASSIGN(state_,
                     runtime::LevelDbIndex::Open(folder_ + kFabricStatePath, runtime::LevelDbIndex::Damage::kAsFabric));
  }
  sets_ = std::move(sets);
  return {};
}

void FabricEraser::Close() {
  if (sets_ == nullptr) return;
  sets_.reset();
  state_.reset();
  std::string note = Openings();
  for (const std::string& name : clean_) {
    const auto channel = channels_.find(name);
    if (channel == channels_.end() || !channel->second->has_garbage()) note += name + "\n";
  }
  // A note that is not written only makes the next start rewrite more files.
  static_cast<void>(ledger::WriteFileOnce(files_, own_folder_, kCleanChannelsNote, note));
}

}  // namespace grapevine::datafolder
