#include "datafolder/backup/private_loss.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "crypto/hash.h"
#include "privatestore/store/committed_store.h"
#include "privatestore/store/imported_sets.h"
#include "privatestore/store/transient_keys.h"
#include "privatestore/store/value_entries.h"
#include "state/state_keys.h"

namespace grapevine::datafolder {

using base::ByteView;
using base::Result;

namespace {

// The keys of these kinds begin with a place, and their values are sets.
constexpr char kPlacedSetKinds[] = {privatestore::kHeldKind, privatestore::kImportedKind,
                                    privatestore::kEarlierSetKind};
constexpr std::size_t kMaxSoughtUncommittedSets = 200'000;
constexpr std::size_t kComparedMissingSets = 1000;

// Returns the hash of each key that a set names, and again with its value unless only its metadata is written.
std::set<std::pair<std::string, std::optional<ByteView>>> ComparedWritesOf(ByteView rwset) {
  std::set<std::pair<std::string, std::optional<ByteView>>> writes;
  const std::string named = privatestore::NamedKeyHashes(rwset);
  for (const ByteView hash : privatestore::SplitHashes(named)) writes.emplace(hash, std::nullopt);
  for (const privatestore::WrittenValue& write : privatestore::WrittenValuesOf(rwset)) {
    writes.emplace(crypto::Sha256(write.key).ToString(), write.value);
  }
  return writes;
}

class PrivateComparison {
 public:
  PrivateComparison(base::KeyValueIndex& before, base::KeyValueIndex& now, const std::string& channel)
      : before_(before), now_(now), prefix_(channel + '\0'), store_(now, channel) {}

  Result<PrivateLoss> Run() {
    auto done = ReadProgress();
    if (done) done = ReadExpiry();
    for (const char kind : kPlacedSetKinds) {
      if (done) done = Walk(before_, {kind}, [&](ByteView key, ByteView set) { return ComparePlaced(kind, key, set); });
    }
    if (done) done = CompareUncommitted();
    if (!done) return std::unexpected(done.error());
    return loss_;
  }

 private:
  using SetPlace = privatestore::SetPlace;

  // Visits the channel's records whose keys begin with `start`, until there is an error or a loss.
  Result<void> Walk(const base::KeyValueIndex& index, const std::string& start,
                    const std::function<Result<void>(ByteView rest, ByteView value)>& visit) const {
    Result<void> visited;
    const auto scanned = index.Scan(prefix_ + start, [&](ByteView key, ByteView value) {
      if (loss_.lost) return false;
      visited = visit(key.substr(prefix_.size() + start.size()), value);
      return visited.has_value();
    });
    return scanned ? visited : scanned;
  }

  // A store that is being recovered cannot tell yet what it lacks, or which values were renewed.
  Result<void> ReadProgress() {
    GRAPEVINE_TRY(store_.Load());
    GRAPEVINE_ASSIGN(const auto& damage, store_.DamageMark());
    progress_ = store_.progress().value_or(privatestore::GatherProgress());
    if (progress_.is_searching() || damage != progress_.damage) progress_.next = 0;
    return {};
  }

  // A collection's blockToLive never changes, so only sets with renewed values stay longer than its other sets.
  Result<void> ReadExpiry() {
    const auto for_each_end = [this](const std::function<void(const SetPlace&, std::uint64_t)>& visit) {
      return Walk(before_, {privatestore::kExpiryKind}, [&](ByteView key, ByteView) {
        const auto end = state::TakeNumber(key);
        if (const auto place = privatestore::TakePlace(key); end && place) visit(*place, *end);
        return Result<void>();
      });
    };
    auto read = for_each_end([this](const SetPlace& place, std::uint64_t end) {
      std::uint64_t& lifetime = lifetimes_.try_emplace({place.chaincode, place.collection}, UINT64_MAX).first->second;
      lifetime = std::min(lifetime, end - place.block);
    });
    if (!read) return read;
    return for_each_end([this](const SetPlace& place, std::uint64_t end) {
      if (end >= progress_.next && HasExpired(place)) renewed_.insert(place);
    });
  }

  bool HasExpired(const SetPlace& place) const {
    const auto lifetime = lifetimes_.find({place.chaincode, place.collection});
    return lifetime != lifetimes_.end() && place.block < progress_.next &&
           lifetime->second < progress_.next - place.block && !renewed_.contains(place);
  }

  Result<void> ComparePlaced(char kind, ByteView key, ByteView rwset) {
    const auto place = privatestore::TakePlace(key);
    if (!place) return base::Fail(base::ErrorCode::kCorrupt, "the key of a private set does not decode");
    GRAPEVINE_ASSIGN(const auto& held, store_.Read(*place));
    if (held == rwset) return {};
    auto gone = ComparedWritesOf(rwset);
    for (const char other : kPlacedSetKinds) {
      auto walked = Walk(now_, other + privatestore::PlaceKey(*place), [&](ByteView, ByteView kept) {
        for (const auto& write : ComparedWritesOf(kept)) gone.erase(write);
        return Result<void>();
      });
      if (!walked) return walked;
    }
    for (const auto& [key_hash, value] : gone) {
      GRAPEVINE_ASSIGN(const auto& is_purged, store_.WasPurged(*place, key_hash));
      if (is_purged) continue;
      if (!HasExpired(*place)) return NoteGone(*place, kind == privatestore::kHeldKind);
      GRAPEVINE_ASSIGN(const auto& is_doubtful,
                       value.value_or("").empty() ? Result<bool>(false) : MayBeRenewed(*place, key_hash));
      if (!is_doubtful) continue;
      ++loss_.doubtful;
      break;
    }
    return {};
  }

  Result<void> NoteGone(const SetPlace& place, bool was_proved) {
    GRAPEVINE_ASSIGN(const auto& missing, store_.FindMissing(place));
    loss_.may_return = missing.has_value() || place.block >= progress_.next ||
                       (place.block >= progress_.older && place.block < progress_.older_end);
    if (was_proved || loss_.may_return) {
      loss_.lost = place;
    } else {
      ++loss_.doubtful;
    }
    return {};
  }

  // A write of only a key's metadata renews its value, and that transaction's set lives as long as the value.
  Result<bool> MayBeRenewed(const SetPlace& place, ByteView key_hash) const {
    std::optional<state::Version> next;
    const auto scanned = store_.ScanTransactionsWith({place.chaincode, place.collection}, key_hash,
                                                     {.block = place.block, .transaction = place.transaction + 1},
                                                     [&](const state::Version& version) {
                                                       next = version;
                                                       return false;
                                                     });
    if (!scanned) return std::unexpected(scanned.error());
    if (!next) return false;
    GRAPEVINE_ASSIGN(const auto& rwset,
                     store_.Read({next->block, next->transaction, place.chaincode, place.collection}));
    return std::ranges::count(privatestore::WrittenKeyHashes(rwset.value_or("")), key_hash) == 0;
  }

  Result<void> CompareUncommitted() {
    std::set<std::string> hashes;
    auto walked = Walk(before_, {privatestore::kContentKind}, [&](ByteView id, ByteView rwset) -> Result<void> {
      GRAPEVINE_ASSIGN(const auto& kept, now_.Get(prefix_ + privatestore::kContentKind + std::string(id)));
      if (!kept) hashes.insert(crypto::Sha256(rwset).ToString());
      return hashes.size() < kMaxSoughtUncommittedSets ? Result<void>() : SeekCommitted(std::exchange(hashes, {}));
    });
    return walked ? SeekCommitted(std::move(hashes)) : walked;
  }

  // An uncommitted set has no place, so it is sought by its hash.
  Result<void> SeekCommitted(std::set<std::string> hashes) {
    for (const char kind : kPlacedSetKinds) {
      auto scanned = now_.Scan(prefix_ + kind, [&](ByteView, ByteView rwset) {
        hashes.erase(crypto::Sha256(rwset).ToString());
        return !hashes.empty();
      });
      if (!scanned) return scanned;
    }
    loss_.doubtful += hashes.size();
    for (std::optional<SetPlace> after; !hashes.empty() && !loss_.lost;) {
      GRAPEVINE_ASSIGN(const auto& missing, store_.ListMissing(after, kComparedMissingSets));
      if (missing.empty()) break;
      for (const auto& [place, record] : missing) {
        if (hashes.contains(record.hash)) return NoteGone(place, /*was_proved=*/true);
      }
      after = missing.back().first;
    }
    return {};
  }

  base::KeyValueIndex& before_;
  base::KeyValueIndex& now_;
  const std::string prefix_;
  privatestore::CommittedStore store_;  // It reads `now_`.
  privatestore::GatherProgress progress_;
  std::map<privatestore::CollectionName, std::uint64_t> lifetimes_;  // A set expires so many blocks after its own.
  std::set<SetPlace> renewed_;                                       // These sets outlive that block.
  PrivateLoss loss_;
};

}  // namespace

Result<PrivateLoss> FindPrivateLoss(base::KeyValueIndex& before, base::KeyValueIndex& now, const std::string& channel) {
  return PrivateComparison(before, now, channel).Run();
}

}  // namespace grapevine::datafolder
