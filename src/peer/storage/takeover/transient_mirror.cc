// This file has what a mirror does while the node runs. transient_mirror_update.cc has what it does at the start.
#include "storage/takeover/transient_mirror.h"

#include <fmt/format.h>

#include <algorithm>

#include "privatedata/copied_index.h"
#include "privatedata/imported_sets.h"
#include "privatedata/index_walk.h"
#include "privatedata/private_set.h"
#include "privatedata/pushed_records.h"

namespace grapevine::runtime {

using base::ByteView;
using base::ErrorCode;
using base::Result;
using privatedata::SetPlace;

class TransientMirror::Index final : public privatedata::CopiedIndex {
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
    const auto followed = is_abandoned_() ? Result<void>() : mirror_.Follow(batch, source_.read_block);
    if (!followed && !is_abandoned_()) {
      // A write opens the store again, so that the next reads show what has reached the disk.
      (void)mirror_.store_.Write({}, false);
      return base::Wrap(followed.error(), "the copy for the Fabric peer cannot be written");
    }
    return source_.private_data.Write(batch, sync);
  }

  Result<void> Compact(ByteView first, ByteView end) override {
    if (auto compacted = source_.private_data.Compact(first, end); !compacted) return compacted;
    if (is_abandoned_() || !end.starts_with(mirror_.channel_ + '\0' + privatedata::kHeldKind)) return {};
    return mirror_.EraseUrgent(source_.stop_asked);
  }
  std::uint64_t EstimateBytes(ByteView first, ByteView end) const override {
    return source_.private_data.EstimateBytes(first, end);
  }
  Result<bool> EraseNextPart() override { return is_abandoned_() ? false : mirror_.EraseNextSlice(); }

 private:
  TransientMirror& mirror_;
  const MirrorSource source_;
  const std::function<bool()> is_abandoned_;
};

std::unique_ptr<base::KeyValueIndex> TransientMirror::Wrap(MirrorSource source, std::function<bool()> is_abandoned) {
  return std::make_unique<Index>(*this, std::move(source), std::move(is_abandoned));
}

Result<void> TransientMirror::Follow(const base::IndexBatch& changes, const ReadMirroredBlock& read_block) {
  const std::scoped_lock lock(mutex_);
  MirrorBatch batch(store_, channel_, read_block);
  const std::string prefix = channel_ + '\0';
  // The node never writes an expiry and a purge in one batch.
  const std::string expiry = prefix + privatedata::kExpiryKind;
  const auto expires = [&](const auto& change) { return !change.second && change.first.starts_with(expiry); };
  if (std::ranges::any_of(changes.changes, expires)) batch.MarkAsExpiry();
  for (const auto& [key, value] : changes.changes) {
    if (key.size() <= prefix.size() || !key.starts_with(prefix)) continue;
    if (auto followed = FollowRecord(batch, ByteView(key).substr(prefix.size()), value); !followed) return followed;
  }
  for (const auto& [id, set] : privatedata::FindPushedChanges(channel_, changes)) {
    // Before an addition the record may name an entry of another height, if an earlier write reached the copy alone.
    if (auto removed = batch.Remove(MirrorRecord::kPending, id); !removed) return removed;
    if (set) batch.AddPending(id, *set);
  }
  return batch.Write();
}

// `key` begins with the kind of the record.
Result<void> TransientMirror::FollowRecord(MirrorBatch& batch, ByteView key, const std::optional<std::string>& value) {
  const char kind = key.front();
  ByteView rest = key.substr(1);
  if (kind == privatedata::kUseKind && value) {
    batch.PutRecord(MirrorRecord::kUse, rest, *value);
  } else if (kind == privatedata::kUseKind) {
    batch.DeleteRecord(MirrorRecord::kUse, rest);
  } else if (kind == privatedata::kHeldKind) {
    const auto place = privatedata::TakePlace(rest);
    if (place) return FollowCommitted(batch, *place, value ? ByteView(*value) : ByteView());
  } else if (kind == privatedata::kKeyKind && !value) {
    // A key has expired or is purged. The copy may have its set even if the node has lost it.
    const auto place = privatedata::PlaceOfNamedKey(rest);
    if (place) return batch.EraseCommitted(*place);
  } else if (kind == privatedata::kImportedKind && !value) {
    if (const auto place = privatedata::TakePlace(rest)) unvalidated_.erase(place->block);
  }
  return {};
}

void TransientMirror::NoteUnreadable(const SetPlace& place, const base::Error& error) {
  unreadable_ = fmt::format(
      "a Fabric peer will not find the private data from block {} on, first of collection '{}' of chaincode '{}', "
      "because the block cannot be read here ({}). Once this peer has the block again, start it once more",
      place.block, place.collection, place.chaincode, error.message);
}

// A removed set has an empty `rwset`.
Result<void> TransientMirror::FollowCommitted(MirrorBatch& batch, const SetPlace& place, ByteView rwset) {
  const privatedata::CollectionName collection{place.chaincode, place.collection};
  if (place.block < first_block_) {
    if (rwset.empty()) {
      batch.DeleteRecord(MirrorRecord::kTrimmed, TrimmedKey(place));
    } else if (missing_in_both_.erase(place) > 0 && passed_.try_emplace(collection, place.block).second) {
      log_.Warn("channel {}: {}", channel_, DescribePassed(collection, place.block));
    }
    return {};
  }
  const auto is_whole = batch.AddCommitted(place, rwset);
  if (!is_whole && is_whole.error().code == ErrorCode::kNotFound) {
    // The ledger was rolled back. The next start compares all sets.
    const bool is_new = unreadable_.empty();
    if (is_new) NoteUnreadable(place, is_whole.error());
    if (is_new) log_.Warn("channel {}: {}", channel_, unreadable_);
    batch.DeleteRecord(MirrorRecord::kRange, {});
    return batch.EraseCommitted(place);
  }
  if (!is_whole) return std::unexpected(is_whole.error());
  if (!*is_whole && trimmed_.try_emplace(collection, place.block).second) {
    log_.Warn("channel {}: {}", channel_, DescribeTrimmed(collection, place.block));
  }
  return {};
}

Result<void> TransientMirror::Clear() {
  // Deleting this record first marks the rest as incomplete.
  const ReadMirroredBlock no_blocks;
  MirrorBatch batch(store_, channel_, no_blocks);
  batch.DeleteRecord(MirrorRecord::kRange, {});
  if (auto written = batch.Write(); !written) return written;
  const std::string prefix = channel_ + '\0';
  auto cleared = privatedata::WalkKeys(store_, prefix, [&](ByteView rest) {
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

Result<std::optional<std::uint64_t>> TransientMirror::FindTrimmed(const privatedata::CollectionName& collection) const {
  const std::string prefix = MirrorKey(channel_, MirrorRecord::kTrimmed, privatedata::CollectionKey(collection));
  std::optional<std::uint64_t> block;
  const auto scanned =
      store_.ScanFrom(prefix, prefix + privatedata::VersionKey(first_block_, 0), [&](ByteView key, ByteView) {
        key.remove_prefix(prefix.size());
        if (const auto version = privatedata::TakeVersion(key)) block = version->first;
        return false;
      });
  if (!scanned) return std::unexpected(scanned.error());
  return block;
}

std::string TransientMirror::DescribeTrimmed(const privatedata::CollectionName& collection, std::uint64_t block) {
  return fmt::format(
      "a Fabric peer cannot take back private data of collection '{}' of chaincode '{}', first in block {}: a purge "
      "or expiry removed some of the keys that a transaction wrote, and Fabric takes the others only from another "
      "peer. If no other peer has them, write the remaining keys again before you change to Fabric",
      collection.second, collection.first, block);
}

std::string TransientMirror::DescribePassed(const privatedata::CollectionName& collection, std::uint64_t block) {
  return fmt::format(
      "the Fabric peer has committed blocks without private data of collection '{}' of chaincode '{}' that this peer "
      "has, for example block {}, and now takes it only from another peer. If no other peer has the collection, and "
      "this peer has all of the Fabric peer's channels from their genesis blocks on, stop it, remove `ledgersData` "
      "from peer.fileSystemPath, and start and stop it once",
      collection.second, collection.first, block);
}

}  // namespace grapevine::runtime
