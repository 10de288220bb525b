// Brings a mirror up to date when the node starts. A Fabric peer, an earlier release or a node without the mirror may
// have run since its last use, and the process may have ended between the two writes of a change.
#include <algorithm>
#include <limits>

#include "datafolder/takeover/transient_mirror.h"
#include "privatestore/sets/private_set.h"
#include "privatestore/store/committed_store.h"
#include "privatestore/store/imported_sets.h"
#include "privatestore/store/index_walk.h"
#include "privatestore/store/pushed_records.h"
#include "privatestore/store/revisit.h"

namespace grapevine::datafolder {

using base::ByteView;
using base::ErrorCode;
using base::Result;
using privatestore::SetPlace;

namespace {

constexpr std::uint64_t kAllBlocks = std::numeric_limits<std::uint64_t>::max();
// The value of a kRange record ends with this. Release 1eee782d wrote only the two blocks.
constexpr const char* kMirrorFormat = "3";
// Sets that return to the node share a write until they have so many bytes.
constexpr std::size_t kRestoredGroupBytes = std::size_t{4} << 20;

// Returns the records below a prefix, by the rest of their keys.
Result<std::map<std::string, std::string>> RecordsBelow(const base::KeyValueIndex& index, const std::string& prefix) {
  std::map<std::string, std::string> records;
  const auto scanned = index.Scan(prefix, [&](ByteView key, ByteView value) {
    records.emplace(key.substr(prefix.size()), value);
    return true;
  });
  if (!scanned) return std::unexpected(scanned.error());
  return records;
}

}  // namespace

// Every step can be repeated after a crash. The caller holds the mirror's mutex.
class TransientMirror::Updater {
 public:
  Updater(TransientMirror& mirror, const MirrorSource& source, const MirrorTarget& target)
      : mirror_(mirror), source_(source), target_(target) {}

  Result<void> Run() {
    Result<void> done = committed_.Load();
    if (done) done = NarrowRange();
    if (done) done = EraseAfterOtherProgram();
    if (done) done = RestoreCommitted();
    if (done) done = RemoveTaken();
    if (done) done = RestorePending(/*revisits=*/true);
    // A set may be committed on one side and pending on the other, and must have an entry at every moment.
    if (done) done = AddPending();
    if (done) done = UpdateCommitted();
    if (done) done = RemovePending();
    if (done) done = RemoveOtherEntries();
    // A killed process may have written entries without syncing them, which the steps above took for granted.
    if (done) done = store_.Write({}, true);
    if (done) done = FindGaps();
    if (done || done.error().code != ErrorCode::kCancelled || copied_to_ == kAllBlocks) return done;
    return base::Fail(ErrorCode::kUnavailable,
                      "the copy was stopped before it was complete. Start this peer again, which continues it, before "
                      "a Fabric peer uses the folder");
  }

  // The node's writer is running, and looks at all blocks again by itself.
  Result<void> RunAfterRepair() {
    auto loaded = committed_.Load();
    return loaded ? RestorePending(/*revisits=*/false) : loaded;
  }

 private:
  // Call this after each change of the batch in a long loop.
  Result<void> WriteIfFull() {
    if (source_.stop_asked && source_.stop_asked()) {
      GRAPEVINE_TRY(batch_.Write());
      return base::Fail(ErrorCode::kCancelled, "the peer is stopping");
    }
    return batch_.is_full() ? batch_.Write() : Result<void>();
  }

  Result<void> Walk(MirrorRecord kind, const std::function<Result<void>(ByteView rest)>& visit) {
    auto walked = privatestore::WalkKeys(store_, MirrorKey(channel_, kind), [&](ByteView rest) {
      auto visited = visit(rest);
      return visited ? WriteIfFull() : visited;
    });
    return walked ? batch_.Write() : walked;
  }

  // Removes what is left of the sets of blocks that the Fabric peer has committed. It takes entries in the order of
  // their blocks, so if the next entry is missing, its ledger was replaced by a shorter one.
  Result<void> RemoveTaken() {
    const std::string prefix = MirrorKey(channel_, MirrorRecord::kCommitted);
    const std::string end = privatestore::VersionKey(target_.first_block, 0);
    bool has_reached_end = false;
    auto walked = privatestore::WalkKeys(store_, prefix, [&](ByteView rest) -> Result<void> {
      if (rest < end) {
        auto removed = batch_.Remove(MirrorRecord::kCommitted, rest);
        return removed ? WriteIfFull() : removed;
      }
      GRAPEVINE_ASSIGN(const auto& content, batch_.Read(MirrorRecord::kCommitted, rest));
      if (!content) copied_to_.reset();
      has_reached_end = true;
      return base::Fail(ErrorCode::kCancelled, "only an error ends a walk");
    });
    return walked || has_reached_end ? batch_.Write() : walked;
  }

  void SetCopiedTo(std::uint64_t block) {
    batch_.PutRecord(MirrorRecord::kRange, {}, privatestore::VersionKey(target_.first_block, block) + kMirrorFormat);
  }

  // The range must not claim the blocks whose records RemoveTaken is about to remove.
  Result<void> NarrowRange() {
    GRAPEVINE_ASSIGN(const auto& record, store_.Get(MirrorKey(channel_, MirrorRecord::kRange)));
    ByteView value = record ? ByteView(*record) : ByteView();
    const auto range = privatestore::TakeVersion(value);
    if (range && value != kMirrorFormat) return DistrustEarlierCopy();
    if (!range || range->first > target_.first_block) return {};
    copied_to_ = std::max(range->second, target_.first_block);
    SetCopiedTo(*copied_to_);
    return batch_.Write();
  }

  // A Fabric peer may have skipped any batches of release 1eee782d, which could also forget an erasure. So all sets are
  // compared, and the node's compactions erase the whole copy.
  Result<void> DistrustEarlierCopy() {
    if (!committed_.uses().empty()) {
      mirror_.log_.Info("channel {}: checking the private data that an earlier release has copied for the Fabric peer",
                        channel_);
      committed_.LeaveGarbage(0);
      GRAPEVINE_TRY(committed_.Sync());
    }
    batch_.PutRecord(MirrorRecord::kErase, {}, "");
    batch_.DeleteRecord(MirrorRecord::kRange, {});
    return batch_.Write();
  }

  // The files keep the entries that a Fabric peer has deleted, and no record names them.
  Result<void> EraseAfterOtherProgram() {
    GRAPEVINE_ASSIGN(const auto& covered, store_.Get(MirrorKey(channel_, MirrorRecord::kCovered)));
    if (covered.value_or("") == target_.opening) return {};
    if (covered.value_or("") != target_.previous_opening) batch_.PutRecord(MirrorRecord::kErase, {}, "");
    batch_.PutRecord(MirrorRecord::kCovered, {}, target_.opening);
    return batch_.Write();
  }

  // Returns the first block of which the node may lack sets without knowing it.
  Result<std::uint64_t> FirstUncheckedBlock() const {
    GRAPEVINE_ASSIGN(const auto& damage, committed_.DamageMark());
    const auto& progress = committed_.progress();
    return progress && progress->damage == damage && progress->lost_to == 0 ? progress->next : 0;
  }

  // Returns the content of a set's entry, unless the node has that set as held, imported or set aside.
  Result<std::optional<std::string>> ReadLackingCommitted(const SetPlace& place) const {
    const std::string rest = privatestore::PlaceKey(place);
    auto own = committed_.Read(place);
    if (own && !*own) own = source_.private_data.Get(channel_ + '\0' + privatestore::kImportedKind + rest);
    if (!own) return own;
    if (*own) return std::nullopt;
    auto copy = batch_.Read(MirrorRecord::kCommitted, rest);
    if (!copy || !*copy) return copy;
    GRAPEVINE_ASSIGN(const auto& waits, mirror_.WaitsAside(source_, place, **copy));
    if (waits) return std::nullopt;
    return copy;
  }

  // A store that was removed, damaged or restored gets the sets as imported ones, so they come with their blocks.
  Result<void> RestoreCommitted() {
    GRAPEVINE_ASSIGN(const auto& first, FirstUncheckedBlock());
    base::IndexBatch group;
    std::size_t bytes = 0;
    const auto restore = [&](const SetPlace& place) -> Result<void> {
      GRAPEVINE_ASSIGN(const auto& rwset, ReadLackingCommitted(place));
      if (!rwset) return {};
      imported_.Add(place, *rwset, group);
      bytes += rwset->size() + group.changes.back().first.size();
      if (bytes < kRestoredGroupBytes) return {};
      bytes = 0;
      return source_.private_data.Write(std::exchange(group, {}), true);
    };
    for (std::string next = privatestore::VersionKey(first, 0);;) {
      GRAPEVINE_ASSIGN(const auto& place, FindCommitted(next));
      if (!place) return group.changes.empty() ? Result<void>() : source_.private_data.Write(group, true);
      auto done = restore(*place);
      if (done) done = WriteIfFull();
      if (!done) return done;
      next = privatestore::PlaceKey(*place) + '\0';
    }
  }

  // Returns the place of the first kCommitted record from `start` on.
  Result<std::optional<SetPlace>> FindCommitted(const std::string& start) const {
    const std::string prefix = MirrorKey(channel_, MirrorRecord::kCommitted);
    std::optional<SetPlace> place;
    const auto scanned = store_.ScanFrom(prefix, prefix + start, [&](ByteView key, ByteView) {
      key.remove_prefix(prefix.size());
      place = privatestore::TakePlace(key);
      if (!key.empty()) place.reset();
      return !place;
    });
    if (!scanned) return std::unexpected(scanned.error());
    return place;
  }

  Result<void> UpdateCommitted() {
    GRAPEVINE_ASSIGN(const auto& uses, RecordsBelow(source_.private_data, channel_ + '\0' + privatestore::kUseKind));
    GRAPEVINE_ASSIGN(const auto& copied_uses, RecordsBelow(store_, MirrorKey(channel_, MirrorRecord::kUse)));
    if (copied_to_ && uses == copied_uses) return CopyCommitted(*copied_to_);
    copied_to_.reset();
    batch_.DeleteRecord(MirrorRecord::kRange, {});
    GRAPEVINE_TRY(RemoveGone());
    for (const auto& [collection, use] : copied_uses) batch_.DeleteRecord(MirrorRecord::kUse, collection);
    for (const auto& [collection, use] : uses) batch_.PutRecord(MirrorRecord::kUse, collection, use);
    return CopyCommitted(target_.first_block);
  }

  // Returns whether a set has expired. A set that the node has lost, or has not reached yet, stays in the copy, which
  // may be the last one.
  Result<bool> IsGone(const SetPlace& place) const {
    const auto& progress = committed_.progress();
    if (!progress || place.block >= progress->next) return false;
    if (place.block >= progress->older && place.block < progress->older_end) return false;
    if (const auto checked = committed_.CheckPurgesHold(place.block); !checked) {  // The set may be lost unnoticed.
      return checked.error().code == ErrorCode::kUnavailable ? Result<bool>(false) : std::unexpected(checked.error());
    }
    GRAPEVINE_ASSIGN(const auto& standing, committed_.StandingOf(place));
    if (standing != privatestore::Standing::kUnknown) return false;
    GRAPEVINE_ASSIGN(const auto& lacking, ReadLackingCommitted(place));
    if (lacking) return true;
    // A record without an entry goes, too.
    GRAPEVINE_ASSIGN(const auto& copy, batch_.Read(MirrorRecord::kCommitted, privatestore::PlaceKey(place)));
    return !copy;
  }

  Result<void> RemoveGone() {
    auto removed = Walk(MirrorRecord::kCommitted, [&](ByteView rest) -> Result<void> {
      ByteView key = rest;
      const auto place = privatestore::TakePlace(key);
      GRAPEVINE_ASSIGN(const auto& is_gone, place ? IsGone(*place) : true);
      return is_gone ? batch_.Remove(MirrorRecord::kCommitted, rest) : Result<void>();
    });
    if (!removed) return removed;
    // CopyCommitted writes the records that still hold again.
    return Walk(MirrorRecord::kTrimmed, [&](ByteView rest) -> Result<void> {
      ByteView key = rest;
      const auto collection = privatestore::TakeCollection(key);
      key.remove_prefix(collection ? privatestore::CollectionKey(*collection).size() : 0);
      const auto version = privatestore::TakeVersion(key);
      if (!version || version->first >= target_.first_block) batch_.DeleteRecord(MirrorRecord::kTrimmed, rest);
      return {};
    });
  }

  Result<void> CopyCommitted(std::uint64_t first) {
    Result<void> copied;
    std::uint64_t next = first;
    std::uint64_t since_report = 0;
    constexpr std::uint64_t kBytesPerReport = std::uint64_t{256} << 20;
    SetCopiedTo(next);
    const auto copy = [&](const SetPlace& place, ByteView rwset) {
      if (std::exchange(next, place.block) != place.block) SetCopiedTo(next);
      copied = CopyOne(place, rwset);
      if (copied) copied = WriteIfFull();
      since_report += rwset.size();
      if (since_report >= kBytesPerReport) {
        since_report = 0;
        mirror_.log_.Info("channel {}: private data up to block {} is copied for the Fabric peer", channel_, next);
      }
      return copied && mirror_.unreadable_.empty();
    };
    if (first != kAllBlocks) {
      GRAPEVINE_TRY(committed_.ForEachHeld(first, kAllBlocks, copy));
    }
    if (!copied) return copied;
    if (mirror_.unreadable_.empty()) SetCopiedTo(copied_to_.emplace(kAllBlocks));
    return batch_.Write();
  }

  Result<void> CopyOne(const SetPlace& place, ByteView rwset) {
    GRAPEVINE_ASSIGN(const auto& copy, batch_.Read(MirrorRecord::kCommitted, privatestore::PlaceKey(place)));
    if (copy == rwset) return {};
    GRAPEVINE_ASSIGN(const auto& waits,
                     copy&& place.block < source_.ledger_start ? mirror_.WaitsAside(source_, place, *copy) : false);
    if (waits) return {};
    const auto added = mirror_.Copy(batch_, place, rwset);
    if (added) return {};
    if (added.error().code == ErrorCode::kCancelled) return std::unexpected(added.error());
    // One damaged or shortened ledger must not keep the other channels from starting.
    mirror_.NoteUnreadable(place, added.error());
    return {};
  }

  Result<void> CopyPending(const std::string& id) {
    GRAPEVINE_ASSIGN(const auto& copy, batch_.Read(MirrorRecord::kPending, id));
    if (copy) return {};
    GRAPEVINE_ASSIGN(const auto& set, privatestore::ReadPushedSet(source_.private_data, channel_, id));
    if (set) batch_.AddPending(id, *set);
    return WriteIfFull();
  }

  // A store that is new or was ever damaged may have lost the uncommitted sets that it lacks, so it gets them back. The
  // gatherer then finds those whose transactions were committed meanwhile.
  Result<void> RestorePending(bool revisits) {
    GRAPEVINE_ASSIGN(const auto& damage, committed_.DamageMark());
    if (damage.empty() && committed_.progress()) return {};
    const std::uint64_t height = committed_.progress() ? committed_.progress()->next : 0;
    privatestore::PrivateDataLimits limits;
    limits.max_bytes = std::numeric_limits<std::uint64_t>::max();  // These sets were admitted before.
    privatestore::TransientStore pushed(source_.private_data, channel_, limits);
    bool is_first = true;
    return Walk(MirrorRecord::kPending, [&](ByteView id) -> Result<void> {
      GRAPEVINE_ASSIGN(auto&& sets, ReadLackingPending(id));
      if (sets.empty()) return {};
      Result<void> done;
      if (std::exchange(is_first, false)) {
        if (revisits) done = privatestore::RevisitBlocks(committed_, target_.first_block);
        if (done) done = pushed.KeepBareContent(height);
        if (done) done = pushed.Mend();
      }
      sets.front().height = std::max(sets.front().height, height);
      if (done) done = pushed.Add(sets).front();
      return done || done.error().code == ErrorCode::kInvalid ? Result<void>() : done;
    });
  }

  // Returns no set if the node has it, or if the Fabric peer has taken its entry.
  Result<std::vector<privatestore::PushedSet>> ReadLackingPending(ByteView id) const {
    const auto own = privatestore::TransientReader(source_.private_data, channel_).Read(std::string(id));
    GRAPEVINE_ASSIGN(const auto& record, own ? store_.Get(MirrorKey(channel_, MirrorRecord::kPending, id)) : own);
    const auto entry = TransientEntry::Decode(record.value_or(""));
    if (*own || !entry) return {};
    return ReadTransientEntry(store_, channel_, *entry);
  }

  Result<void> RemovePending() {
    const privatestore::TransientReader pending(source_.private_data, channel_);
    return Walk(MirrorRecord::kPending, [&](ByteView id) -> Result<void> {
      GRAPEVINE_ASSIGN(const auto& content, pending.Read(std::string(id)));
      return content ? Result<void>() : batch_.Remove(MirrorRecord::kPending, id);
    });
  }

  Result<void> AddPending() {
    GRAPEVINE_ASSIGN(const auto& ids, privatestore::ListPushedSets(source_.private_data, channel_));
    for (const std::string& id : ids) {
      GRAPEVINE_TRY(CopyPending(id));
    }
    return batch_.Write();
  }

  // Entries of the Fabric peer and of release 873c6478 have no records, so a purge would not reach them. The steps
  // before this one have written entries in their place.
  Result<void> RemoveOtherEntries() {
    auto has_none = HasOnlyMirrorEntries(store_, channel_, target_.previous_opening);
    if (has_none && !*has_none) has_none = HasOnlyMirrorEntries(store_, channel_, target_.opening);
    if (!has_none) return std::unexpected(has_none.error());
    Result<std::vector<TransientEntry>> entries;
    if (!*has_none) entries = ListTransientEntries(store_, channel_, kMirrorEntry);
    if (!entries) return std::unexpected(entries.error());
    std::size_t left = entries->size();
    for (const TransientEntry& entry : *entries) {
      const bool is_replaced =
          entry.name.starts_with(kOwnTransientEntry) ? mirror_.unreadable_.empty() : target_.has_imported_entries;
      if (!is_replaced) continue;
      batch_.Remove(entry);
      --left;
      GRAPEVINE_TRY(WriteIfFull());
    }
    if (left == 0) batch_.PutRecord(MirrorRecord::kOnlyOwn, {}, target_.opening);
    return batch_.Write();
  }

  // The Fabric peer had the imported sets without an entry once, and has lost its ledger since.
  Result<void> FindUnvalidated() {
    for (std::uint64_t next = target_.first_block;;) {
      GRAPEVINE_ASSIGN(const auto& block, imported_.FindBlock(next));
      if (!block) return {};
      GRAPEVINE_ASSIGN(const auto& sets, imported_.Read(*block));
      for (const auto& [place, rwset] : sets) {
        GRAPEVINE_ASSIGN(const auto& copy, batch_.Read(MirrorRecord::kCommitted, privatestore::PlaceKey(place)));
        if (!copy) mirror_.unvalidated_.insert(*block);
      }
      next = *block + 1;
    }
  }

  Result<void> FindGaps() {
    GRAPEVINE_TRY(FindUnvalidated());
    for (const auto& [collection, use] : committed_.uses()) {
      GRAPEVINE_ASSIGN(const auto& block, mirror_.FindTrimmed(collection));
      if (block) mirror_.trimmed_.emplace(collection, *block);
    }
    for (const SetPlace& place : target_.missing) {
      GRAPEVINE_ASSIGN(const auto& held, committed_.Read(place));
      if (!held) mirror_.missing_in_both_.insert(place);
      if (!held || privatestore::NamedKeyHashes(*held).empty()) continue;
      // The operator was told about a trimmed set before the Fabric peer's turn, and nothing helps any more.
      GRAPEVINE_ASSIGN(const auto& trimmed, store_.Get(MirrorKey(channel_, MirrorRecord::kTrimmed, TrimmedKey(place))));
      if (!trimmed) mirror_.passed_.try_emplace({place.chaincode, place.collection}, place.block);
    }
    return {};
  }

  TransientMirror& mirror_;
  const MirrorSource& source_;
  const MirrorTarget& target_;
  base::KeyValueIndex& store_ = mirror_.store_;
  const std::string& channel_ = mirror_.channel_;
  privatestore::CommittedStore committed_{source_.private_data, channel_};
  const privatestore::ImportedSets imported_{source_.private_data, channel_};
  MirrorBatch batch_{store_, channel_, source_.read_block};
  std::optional<std::uint64_t> copied_to_;  // The sets from the target's first block up to this one have entries.
};

Result<void> TransientMirror::Update(const MirrorSource& source, const MirrorTarget& target) {
  const std::scoped_lock lock(mutex_);
  first_block_ = target.first_block;
  ledger_start_ = source.ledger_start;
  unreadable_.clear();
  missing_in_both_.clear();
  unvalidated_.clear();
  trimmed_.clear();
  passed_.clear();
  return Updater(*this, source, target).Run();
}

Result<void> TransientMirror::RestorePending(const MirrorSource& source) {
  const std::scoped_lock lock(mutex_);
  return Updater(*this, source, {}).RunAfterRepair();
}

}  // namespace grapevine::datafolder
