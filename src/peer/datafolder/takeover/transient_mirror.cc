// This file has what a mirror does while the node runs. transient_mirror_update.cc has what it does at the start.
#include "datafolder/takeover/transient_mirror.h"

#include <fmt/format.h>

#include <algorithm>

#include "privatestore/sets/private_set.h"
#include "privatestore/store/copied_index.h"
#include "privatestore/store/imported_sets.h"
#include "privatestore/store/index_walk.h"
#include "privatestore/store/pushed_records.h"
#include "privatestore/store/value_entries.h"

namespace grapevine::datafolder {

using base::ByteView;
using base::ErrorCode;
using base::Result;
using privatestore::SetPlace;

// Applies one batch of the node to the copy. A committed set's entry goes when one of its keys is purged or expires, or
// when the node gives up its content. So it outlasts a rejoin, after which its block may be gone.
class TransientMirror::Follower {
 public:
  Follower(TransientMirror& mirror, const MirrorSource& source, const base::IndexBatch& changes)
      : mirror_(mirror), source_(source), changes_(changes) {}

  Result<void> Run() {
    const std::scoped_lock lock(mirror_.mutex_);
    for (const auto& [key, value] : changes_.changes) {
      if (key.size() > prefix_.size() && key.starts_with(prefix_)) outcome_[key] = &value;
    }
    // An expiry counts its sets, unlike the removal of derived records. It never shares a batch with a purge.
    is_expiry_ =
        HasChange(prefix_ + privatestore::kExpiryKind, false) && HasChange(prefix_ + privatestore::kUseKind, true);
    if (is_expiry_) batch_.MarkAsExpiry();
    for (const auto& [key, value] : outcome_) {
      GRAPEVINE_TRY(FollowRecord(key[prefix_.size()], key.substr(prefix_.size() + 1), *value));
    }
    for (const auto& [id, set] : privatestore::FindPushedChanges(mirror_.channel_, changes_)) {
      // Before an addition the record may name an entry of another height, if an earlier write reached the copy alone.
      GRAPEVINE_TRY(batch_.Remove(MirrorRecord::kPending, id));
      if (set) batch_.AddPending(id, *set);
    }
    return batch_.Write();
  }

 private:
  // Returns whether the batch puts, or else deletes, a key with this prefix.
  bool HasChange(ByteView prefix, bool is_put) const {
    for (auto at = outcome_.lower_bound(prefix); at != outcome_.end() && at->first.starts_with(prefix); ++at) {
      if (at->second->has_value() == is_put) return true;
    }
    return false;
  }

  // Reads the node's store as it will be after the batch.
  Result<std::optional<std::string>> ReadOutcome(const std::string& key) const {
    const auto changed = outcome_.find(key);
    if (changed != outcome_.end()) return *changed->second;
    return source_.private_data.Get(key);
  }

  Result<void> FollowRecord(char kind, ByteView rest, const std::optional<std::string>& value) {
    if (kind == privatestore::kUseKind) {
      value ? batch_.PutRecord(MirrorRecord::kUse, rest, *value) : batch_.DeleteRecord(MirrorRecord::kUse, rest);
      return {};
    }
    if (kind == privatestore::kKeyKind && !value) return FollowRemovedKey(rest);
    const bool has_waited = !value && (kind == privatestore::kImportedKind || kind == privatestore::kEarlierSetKind);
    const auto place = kind == privatestore::kHeldKind || has_waited ? privatestore::TakePlace(rest) : std::nullopt;
    if (!place) return {};
    if (kind == privatestore::kImportedKind) mirror_.unvalidated_.erase(place->block);
    const std::string held_key = prefix_ + privatestore::kHeldKind + privatestore::PlaceKey(*place);
    if (has_waited && outcome_.contains(held_key)) return {};  // That change decides.
    const auto held = ReadOutcome(held_key);
    return held ? FollowSet(*place, *held) : std::unexpected(held.error());
  }

  // The copy may have the key's set even if the node has lost it.
  Result<void> FollowRemovedKey(ByteView named_key) {
    const auto place = privatestore::PlaceOfNamedKey(named_key);
    if (!place) return {};
    if (is_expiry_) return batch_.EraseCommitted(*place);
    const std::string version = privatestore::VersionKey(place->block, place->transaction);
    named_key.remove_suffix(version.size());
    GRAPEVINE_ASSIGN(const auto& purge, ReadOutcome(prefix_ + privatestore::kPurgedKind + std::string(named_key)));
    return purge >= version ? batch_.EraseCommitted(*place) : Result<void>();
  }

  Result<void> FollowSet(const SetPlace& place, const std::optional<std::string>& held) {
    if (held && place.block >= mirror_.ledger_start_) return FollowHeld(place, *held);
    const std::string rest = privatestore::PlaceKey(place);
    GRAPEVINE_ASSIGN(const auto& copy, is_expiry_ ? std::nullopt : batch_.Read(MirrorRecord::kCommitted, rest));
    GRAPEVINE_ASSIGN(const auto& waits, copy ? mirror_.WaitsAside(source_, place, *copy, outcome_) : false);
    if (waits) return {};
    if (held) return FollowHeld(place, *held);
    if (!HasChange(prefix_ + privatestore::kEarlierSetKind + rest, true)) {
      batch_.DeleteRecord(MirrorRecord::kTrimmed, TrimmedKey(place));
    }
    return batch_.EraseCommitted(place);
  }

  Result<void> FollowHeld(const SetPlace& place, ByteView rwset) {
    const privatestore::CollectionName collection{place.chaincode, place.collection};
    if (place.block < mirror_.first_block_) {
      if (rwset.empty()) {
        batch_.DeleteRecord(MirrorRecord::kTrimmed, TrimmedKey(place));
      } else if (mirror_.missing_in_both_.erase(place) > 0 &&
                 mirror_.passed_.try_emplace(collection, place.block).second) {
        Warn(mirror_.DescribePassed(collection, place.block));
      }
      return {};
    }
    const auto is_whole = mirror_.Copy(batch_, place, rwset);
    if (!is_whole && is_whole.error().code == ErrorCode::kNotFound) {
      // The ledger was rolled back. The next start compares all sets.
      if (mirror_.unreadable_.empty()) {
        mirror_.NoteUnreadable(place, is_whole.error());
        Warn(mirror_.unreadable_);
      }
      batch_.DeleteRecord(MirrorRecord::kRange, {});
      return batch_.EraseCommitted(place);
    }
    if (!is_whole) return std::unexpected(is_whole.error());
    if (*is_whole) return ForgetTrimmed(place);
    if (mirror_.trimmed_.try_emplace(collection, place.block).second)
      Warn(mirror_.DescribeTrimmed(collection, place.block));
    return {};
  }

  // The node may have held only a part of the set before. Needless deletions would slow FindTrimmed down.
  Result<void> ForgetTrimmed(const SetPlace& place) {
    GRAPEVINE_ASSIGN(const auto& record,
                     mirror_.store_.Get(MirrorKey(mirror_.channel_, MirrorRecord::kTrimmed, TrimmedKey(place))));
    if (record) batch_.DeleteRecord(MirrorRecord::kTrimmed, TrimmedKey(place));
    return {};
  }

  void Warn(const std::string& gap) const { mirror_.log_.Warn("channel {}: {}", mirror_.channel_, gap); }

  TransientMirror& mirror_;
  const MirrorSource& source_;
  const base::IndexBatch& changes_;
  const std::string prefix_ = mirror_.channel_ + '\0';
  MirrorBatch batch_{mirror_.store_, mirror_.channel_, source_.read_block};
  Changes outcome_;
  bool is_expiry_ = false;
};

class TransientMirror::Index final : public privatestore::CopiedIndex {
 public:
  using Visit = std::function<bool(ByteView key, ByteView value)>;

  Index(TransientMirror& mirror, MirrorSource source, std::function<bool()> is_abandoned)
      : mirror_(mirror), source_(std::move(source)), is_abandoned_(std::move(is_abandoned)) {}

  bool IsOpen() const override { return source_.private_data.IsOpen(); }
  Result<std::optional<std::string>> Get(ByteView key) const override { return source_.private_data.Get(key); }
  Result<void> Scan(ByteView prefix, const Visit& visit) const override {
    return source_.private_data.Scan(prefix, visit);
  }
  Result<void> ScanFrom(ByteView prefix, ByteView start, const Visit& visit) const override {
    return source_.private_data.ScanFrom(prefix, start, visit);
  }
  Result<void> ScanBackward(ByteView first, ByteView end, const Visit& visit) const override {
    return source_.private_data.ScanBackward(first, end, visit);
  }

  Result<void> Write(const base::IndexBatch& batch, bool sync) override {
    const auto followed = is_abandoned_() ? Result<void>() : Follower(mirror_, source_, batch).Run();
    if (!followed && !is_abandoned_()) {
      // A write opens the store again, so that the next reads show what has reached the disk.
      (void)mirror_.store_.Write({}, false);
      return base::Wrap(followed.error(), "the copy for the Fabric peer cannot be written");
    }
    return source_.private_data.Write(batch, sync);
  }

  Result<void> Compact(ByteView first, ByteView end) override {
    GRAPEVINE_TRY(source_.private_data.Compact(first, end));
    if (is_abandoned_() || !end.starts_with(mirror_.channel_ + '\0' + privatestore::kHeldKind)) return {};
    return mirror_.EraseUrgent(source_.stop_asked);
  }
  std::uint64_t EstimateBytes(ByteView first, ByteView end) const override {
    return source_.private_data.EstimateBytes(first, end);
  }
  Result<bool> EraseNextPart() override { return is_abandoned_() ? false : mirror_.EraseNextSlice(); }
  std::uint64_t CountParts() const override { return is_abandoned_() ? 0 : mirror_.CountSlices(); }
  Result<void> RestorePushed() override { return is_abandoned_() ? Result<void>() : mirror_.RestorePending(source_); }

 private:
  TransientMirror& mirror_;
  const MirrorSource source_;
  const std::function<bool()> is_abandoned_;
};

std::unique_ptr<base::KeyValueIndex> TransientMirror::Wrap(MirrorSource source, std::function<bool()> is_abandoned) {
  return std::make_unique<Index>(*this, std::move(source), std::move(is_abandoned));
}

// Returns false if the Fabric peer will lack the set.
Result<bool> TransientMirror::Copy(MirrorBatch& batch, const SetPlace& place, ByteView rwset) const {
  return place.block < ledger_start_ ? batch.KeepCommitted(place, rwset) : batch.AddCommitted(place, rwset);
}

// Returns whether the node has set something aside at this place, and has each value of `rwset` there or in the held
// set, once `changes` are applied. A snapshot may prove one part of a set before the other.
Result<bool> TransientMirror::WaitsAside(const MirrorSource& source, const SetPlace& place, ByteView rwset,
                                         const Changes& changes) const {
  std::map<ByteView, ByteView> lacking;
  for (const auto& write : privatestore::WrittenValuesOf(rwset)) lacking[write.key] = write.value;
  bool has_part = false;
  const auto take = [&](ByteView part) {
    has_part = true;
    for (const auto& write : privatestore::WrittenValuesOf(part)) {
      if (const auto at = lacking.find(write.key); at != lacking.end() && at->second == write.value) lacking.erase(at);
    }
  };
  for (const char kind : {privatestore::kEarlierSetKind, privatestore::kHeldKind}) {
    const std::string prefix = channel_ + '\0' + kind + privatestore::PlaceKey(place);
    const auto scanned = source.private_data.Scan(prefix, [&](ByteView key, ByteView part) {
      if (!changes.contains(key)) take(part);
      return true;
    });
    if (!scanned) return std::unexpected(scanned.error());
    for (auto at = changes.lower_bound(prefix); at != changes.end() && at->first.starts_with(prefix); ++at) {
      if (*at->second) take(**at->second);
    }
    if (!has_part || lacking.empty()) return has_part;
  }
  return false;
}

void TransientMirror::NoteUnreadable(const SetPlace& place, const base::Error& error) {
  unreadable_ = fmt::format(
      "a Fabric peer will not find the private data from block {} on, first of collection '{}' of chaincode '{}', "
      "because the block cannot be read here ({}). Once this peer has the block again, start it once more",
      place.block, place.collection, place.chaincode, error.message);
}

Result<void> TransientMirror::Clear() {
  // Deleting this record first marks the rest as incomplete.
  const ReadMirroredBlock no_blocks;
  MirrorBatch batch(store_, channel_, no_blocks);
  batch.DeleteRecord(MirrorRecord::kRange, {});
  GRAPEVINE_TRY(batch.Write());
  const std::string prefix = channel_ + '\0';
  auto cleared = privatestore::WalkKeys(store_, prefix, [&](ByteView rest) {
    base::IndexBatch one;
    one.Delete(prefix + std::string(rest));
    return store_.Write(one, false);
  });
  if (cleared) cleared = store_.Write({}, true);
  return cleared ? erase_(TransientContentKeys(channel_, {})) : cleared;
}

std::vector<std::string> TransientMirror::Gaps() const {
  const std::scoped_lock lock(mutex_);
  std::vector<std::string> gaps;
  if (!unreadable_.empty()) gaps.push_back(unreadable_);
  if (!unvalidated_.empty()) {
    gaps.push_back(
        fmt::format("a Fabric peer will not find private data from block {} on until this peer has validated block {}: "
                    "let it catch "
                    "up, and resume the channel if it is paused",
                    *unvalidated_.begin(), *unvalidated_.rbegin()));
  }
  for (const auto& [collection, block] : passed_) gaps.push_back(DescribePassed(collection, block));
  for (const auto& [collection, block] : trimmed_) {
    // The sets may have expired or lost their last key since. If the store cannot tell, the warning stands.
    const auto first = FindTrimmed(collection).value_or(block);
    if (first) gaps.push_back(DescribeTrimmed(collection, *first));
  }
  return gaps;
}

Result<std::optional<std::uint64_t>> TransientMirror::FindTrimmed(
    const privatestore::CollectionName& collection) const {
  const std::string prefix = MirrorKey(channel_, MirrorRecord::kTrimmed, privatestore::CollectionKey(collection));
  std::optional<std::uint64_t> block;
  const auto scanned =
      store_.ScanFrom(prefix, prefix + privatestore::VersionKey(first_block_, 0), [&](ByteView key, ByteView) {
        key.remove_prefix(prefix.size());
        if (const auto version = privatestore::TakeVersion(key)) block = version->first;
        return false;
      });
  if (!scanned) return std::unexpected(scanned.error());
  return block;
}

std::string TransientMirror::DescribeTrimmed(const privatestore::CollectionName& collection,
                                             std::uint64_t block) const {
  const char* const cause =
      block < ledger_start_
          ? "that block precedes this peer's snapshot, no complete copy is left from then, and Fabric takes the values"
          : "a purge or expiry removed some of the keys that a transaction wrote, and Fabric takes the others";
  return fmt::format(
      "a Fabric peer cannot take back private data of collection '{}' of chaincode '{}', first in block {}: {} only "
      "from another peer. If no other peer has them, write the remaining keys again before you change to Fabric",
      collection.second, collection.first, block, cause);
}

std::string TransientMirror::DescribePassed(const privatestore::CollectionName& collection, std::uint64_t block) const {
  const char* const remedy =
      ledger_start_ > 0
          ? "write its keys again before you change to Fabric"
          : "and this peer has all of the Fabric peer's channels from their genesis blocks on, stop it, remove "
            "`ledgersData` from peer.fileSystemPath, and start and stop it once";
  return fmt::format(
      "the Fabric peer has committed blocks without private data of collection '{}' of chaincode '{}' that this peer "
      "has, for example block {}, and now takes it only from another peer. If no other peer has the collection, {}",
      collection.second, collection.first, block, remedy);
}

}  // namespace grapevine::datafolder
