#include "privatestore/reading/completeness.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/error_texts.h"
#include "privatestore/reading/value_finder.h"
#include "privatestore/sets/collection_policy.h"
#include "privatestore/store/query_guard.h"
#include "privatestore/store/removed_sets.h"

namespace grapevine::privatestore {

using base::ByteView;
using base::Result;
using committer::HashedKey;

namespace {

// Most walks end at one of the first records, so their pages begin small.
constexpr std::size_t kFirstMissingPage = 4;
constexpr std::size_t kMaxMissingPage = 1024;
constexpr std::size_t kUnseenKeysAtOnce = 50'000;
// Calls that began before the last few blocks find the verdict of their own height.
constexpr std::size_t kMaxRememberedHeights = 8;

void AddUnseen(CollectionGaps& gaps, std::uint64_t first, std::uint64_t end) {
  if (first >= end) return;
  gaps.unseen_first = std::min(gaps.unseen_first, first);
  gaps.unseen_end = std::max(gaps.unseen_end, end);
}

void AddUnseen(CollectionGaps& gaps, const GatherProgress& progress, std::uint64_t height) {
  AddUnseen(gaps, progress.older, std::min(progress.older_end, height));
  AddUnseen(gaps, progress.next, height);
}

// Returns the collection's blockToLive if a policy may have renewed the lifetime of one of its keys, and else 0.
Result<std::uint64_t> FindRenewedLifetime(const committer::StateView& state, const CollectionName& collection) {
  GRAPEVINE_ASSIGN(const auto& has_policies,
                   state.MayHaveMetadata(state::HashedNamespace(collection.first, collection.second)));
  GRAPEVINE_ASSIGN(const auto& terms, has_policies ? FindCollection(state, collection, state.height()) : std::nullopt);
  return terms ? terms->block_to_live : 0;
}

// A renewed key can outlive the record of its missing set by any number of blocks.
Result<std::uint64_t> FindUnrecordedEnd(const CommittedReader& sets, const committer::StateView& state,
                                        const CollectionName& collection) {
  auto ever = sets.ReadUnrecordedEnd(collection, 0);
  if (!ever || *ever == 0) return ever;
  GRAPEVINE_ASSIGN(auto&& lifetime, FindRenewedLifetime(state, collection));
  return lifetime > 0 ? ever : sets.ReadUnrecordedEnd(collection, state.height());
}

// Releases up to 0.6 did not note that the record of a missing set has expired. Returns the end of the blocks whose
// sets may have gone in that way although their keys live. A note of a later set covers these blocks too.
Result<std::uint64_t> FindUnnotedEnd(const CommittedReader& sets, const committer::StateView& state,
                                     const CollectionName& collection) {
  auto lifetime = FindRenewedLifetime(state, collection);
  if (!lifetime || *lifetime == 0) return lifetime;
  GRAPEVINE_ASSIGN(const auto& progress, sets.ReadProgress());
  const std::uint64_t last_block = std::max({state.height(), progress.next, std::uint64_t{1}}) - 1;
  GRAPEVINE_ASSIGN(const auto& noted, sets.ReadUnrecordedEnd(collection, 0));
  return noted > 0 ? 0 : last_block - std::min(last_block, *lifetime);
}

// Visits the collection's missing sets of the blocks from `first` up to `end`, newest first, until `visit` returns
// false.
Result<void> VisitMissingSets(const CommittedReader& sets, const CollectionName& collection, std::uint64_t first,
                              std::uint64_t end, const MissingPlaces* listed,
                              const std::function<bool(const SetPlace&, const MissingRecord&)>& visit) {
  if (listed != nullptr) {
    if (!listed->places.contains(collection)) return {};
    for (const SetPlace& place : listed->places.at(collection)) {
      GRAPEVINE_ASSIGN(const auto& record,
                       place.block >= first && place.block < end ? sets.FindMissing(place) : std::nullopt);
      if (record && !visit(place, *record)) break;
    }
    return {};
  }
  SetPlace after{end, UINT64_MAX, {}, {}};
  for (std::size_t size = kFirstMissingPage;; size = std::min(2 * size, kMaxMissingPage)) {
    GRAPEVINE_ASSIGN(const auto& page, sets.ListMissing(after, size));
    for (const auto& [place, record] : page) {
      if (place.block < first) return {};
      if (place.chaincode == collection.first && place.collection == collection.second && !visit(place, record))
        return {};
    }
    if (page.size() < size) return {};
    after = page.back().first;
  }
}

}  // namespace

// The store has no snapshots. In the order of these reads, a set that moves on to its next record is not overlooked.
Result<CollectionGaps> FindGaps(const CommittedReader& sets, const committer::StateView& state,
                                const CollectionName& collection) {
  const std::uint64_t height = state.height();
  const auto progress = sets.ReadProgress();
  const auto use = progress ? sets.ReadUse(collection) : std::unexpected(progress.error());
  GRAPEVINE_ASSIGN(const auto& unrecorded_end,
                   use ? FindUnrecordedEnd(sets, state, collection) : std::unexpected(use.error()));
  CollectionGaps gaps{.missing_sets = use->missing};
  AddUnseen(gaps, *progress, height);
  AddUnseen(gaps, 0, std::min(unrecorded_end, height));
  return gaps;
}

// A former member has no records of later sets. A renewed value is kept or removed by a later state than the reader's.
Result<bool> HasEveryChange(const CommittedReader& sets, const committer::StateView& state,
                            const CollectionName& collection) {
  GRAPEVINE_ASSIGN(const auto& gaps, FindGaps(sets, state, collection));
  if (!gaps.is_empty()) return false;
  GRAPEVINE_ASSIGN(const auto& terms, FindCollection(state, collection, state.height()));
  if (!terms || !terms->IsMember(sets.guard()->organization)) return false;
  if (terms->block_to_live == 0) return true;
  GRAPEVINE_ASSIGN(const auto& has_policies,
                   state.MayHaveMetadata(state::HashedNamespace(collection.first, collection.second)));
  return !has_policies;
}

// Finds the live keys that were last written in `first_block` or later, and lack their values. It borrows its
// arguments.
class LackingKeys {
 public:
  // It returns whether the search goes on, and may get a key more than once.
  using Visit = std::function<bool(const committer::HashedKey&)>;

  LackingKeys(const CommittedReader& sets, const committer::StateView& state, const CollectionName& collection,
              std::uint64_t first_block, Visit visit)
      : sets_(sets),
        state_(state),
        collection_(collection),
        first_block_(first_block),
        visit_(std::move(visit)),
        removed_(sets.removed(), collection, state.height()) {}

  // The missing sets name all keys that can lack a value, except for those of unseen blocks. Returns whether there are
  // such blocks. With `covers_past`, these include the blocks of FindUnnotedEnd.
  Result<bool> Find(bool checks_unseen, bool covers_past, const MissingPlaces* listed = nullptr) {
    GRAPEVINE_ASSIGN(auto&& gaps, FindGaps(sets_, state_, collection_));
    GRAPEVINE_ASSIGN(const auto& unnoted_end, covers_past ? FindUnnotedEnd(sets_, state_, collection_) : 0);
    AddUnseen(gaps, 0, unnoted_end);
    if (listed != nullptr) AddUnseen(gaps, listed->progress, state_.height());
    if (gaps.missing_sets > 0) {
      GRAPEVINE_TRY(CheckMissingSets(listed));
      // A record may have been removed during the walk.
      GRAPEVINE_ASSIGN(const auto& end, FindUnrecordedEnd(sets_, state_, collection_));
      AddUnseen(gaps, 0, end);
    }
    if (!gaps.has_unseen() || gaps.unseen_end <= first_block_) return false;
    const auto checked = checks_unseen ? CheckUnseenKeys(std::max(first_block_, gaps.unseen_first)) : Result<void>();
    return checked ? Result<bool>(true) : std::unexpected(checked.error());
  }

  Result<void> CheckKey(ByteView key_hash) {
    GRAPEVINE_ASSIGN(const auto& key, state_.KeyOf(collection_.first, collection_.second, key_hash));
    return key && key->block >= first_block_ ? CheckValue(*key) : Result<void>();
  }

  // Ends the search unless the organisation is a member. The others have no right to the values.
  Result<void> CheckMembership() {
    if (is_member_) return {};
    GRAPEVINE_ASSIGN(const auto& terms, FindCollection(state_, collection_, state_.height()));
    is_member_ = terms && terms->IsMember(sets_.guard()->organization);
    is_over_ = !*is_member_;
    return {};
  }

  bool HasRemovedValues() { return removed_.Update().has_value(); }
  bool is_over() const { return is_over_; }

 private:
  Result<void> CheckMissingSets(const MissingPlaces* listed) {
    Result<void> checked;
    const auto walked = VisitMissingSets(sets_, collection_, first_block_, state_.height(), listed,
                                         [&](const SetPlace&, const MissingRecord& record) {
                                           for (const ByteView hash : SplitHashes(record.facts.key_hashes)) {
                                             if (checked = CheckKey(hash); !checked || is_over_) return false;
                                           }
                                           return true;
                                         });
    return walked ? checked : walked;
  }

  // Later keys count too, because a policy gives a key of an unseen block a later version.
  Result<void> CheckUnseenKeys(std::uint64_t first) {
    GRAPEVINE_TRY(CheckMembership());
    for (std::string after; !is_over_;) {
      GRAPEVINE_ASSIGN(auto&& keys, state_.KeysOf(collection_.first, collection_.second, after, kUnseenKeysAtOnce));
      if (keys.empty()) break;
      after = keys.back().key_hash;
      std::ranges::sort(keys, {},
                        [](const committer::HashedKey& key) { return std::pair(key.block, key.transaction); });
      for (const committer::HashedKey& key : keys) {
        if (auto checked = key.block >= first ? CheckValue(key) : Result<void>(); !checked || is_over_) return checked;
      }
    }
    return {};
  }

  Result<void> CheckValue(const committer::HashedKey& key) {
    GRAPEVINE_ASSIGN(const auto& has_value, HasValue(key));
    if (has_value) return {};
    GRAPEVINE_TRY(CheckMembership());
    is_over_ = is_over_ || !visit_(key);
    return {};
  }

  // The store is asked before the removed values, so that a value is found although it is just being removed.
  Result<bool> HasValue(const committer::HashedKey& key) {
    GRAPEVINE_ASSIGN(const auto& held, values_.Find(key, {key.block, key.transaction}));
    if (held) return true;
    GRAPEVINE_TRY(removed_.Update());
    for (; removed_seen_ < removed_.values().size(); ++removed_seen_) {
      const WrittenValue& write = removed_.values()[removed_seen_];
      removed_hashes_.insert(HashKeyAndValue(write.key, write.value));
    }
    return removed_hashes_.contains(key.key_hash + key.value_hash);
  }

  const CommittedReader& sets_;
  const committer::StateView& state_;
  const CollectionName& collection_;
  const std::uint64_t first_block_;
  const Visit visit_;
  std::optional<bool> is_member_;
  bool is_over_ = false;
  ValueFinder values_{sets_, collection_};
  RemovedValues removed_;
  std::size_t removed_seen_ = 0;
  std::set<std::string> removed_hashes_;  // The elements are results of HashKeyAndValue.
};

namespace {

Result<QueryVerdict::Epoch> ReadEpoch(const CommittedReader& sets) {
  GRAPEVINE_ASSIGN(auto&& progress, sets.ReadProgress());
  return QueryVerdict::Epoch(std::move(progress.damage), progress.older_end, progress.is_comparing);
}

// Lets `use` read and change the collection's verdict, which begins anew with each epoch.
void UseVerdict(QueryGuard& guard, const CollectionName& collection, const QueryVerdict::Epoch& epoch,
                const std::function<void(QueryVerdict&)>& use) {
  guard.verdicts.Change([&](auto& verdicts) {
    QueryVerdict& verdict = verdicts[collection];
    if (verdict.epoch != epoch) verdict = {.epoch = epoch};
    use(verdict);
  });
}

// Returns a key whose lack makes queries fail.
// A key that is older than a complete state had its value there, and keeps it while it lives. So only the blocks since
// the last verdict are checked.
Result<std::optional<committer::HashedKey>> FindRefusingKey(const CommittedReader& sets,
                                                            const committer::StateView& state,
                                                            const CollectionName& collection) {
  QueryGuard* const guard = sets.guard();
  const std::uint64_t height = state.height();
  if (guard == nullptr || guard->accepts_every_loss) return std::nullopt;
  GRAPEVINE_ASSIGN(const auto& epoch, ReadEpoch(sets));
  std::uint64_t first = 0;
  std::string suspect;
  std::uint64_t suspect_from = 0;
  UseVerdict(*guard, collection, epoch, [&](const QueryVerdict& verdict) {
    const auto later = verdict.heights.upper_bound(height);
    if (later != verdict.heights.begin()) first = *std::prev(later);
    suspect = verdict.lacking_key;
    suspect_from = verdict.lacking_from;
  });
  if (first >= height) return std::nullopt;

  GRAPEVINE_ASSIGN(const auto& accepted_end, sets.ReadAcceptedEnd(collection));
  const bool covers_past = first == 0;  // There is no verdict.
  first = std::max(first, accepted_end);
  // The suspect's set may be older than its version, and may have been accepted or given up since.
  if (suspect_from != first) suspect.clear();
  std::optional<committer::HashedKey> lacking;
  LackingKeys keys(sets, state, collection, first, [&](const committer::HashedKey& key) {
    lacking = key;
    return false;
  });
  GRAPEVINE_TRY(suspect.empty() ? Result<void>() : keys.CheckKey(suspect));
  GRAPEVINE_TRY(keys.is_over() ? false : keys.Find(/*checks_unseen=*/true, covers_past));
  UseVerdict(*guard, collection, epoch, [&](QueryVerdict& verdict) {
    verdict.lacking_key = lacking ? lacking->key_hash : "";
    verdict.lacking_from = first;
    if (keys.is_over()) return;
    verdict.heights.insert(height);
    if (verdict.heights.size() > kMaxRememberedHeights) verdict.heights.erase(verdict.heights.begin());
  });
  return lacking;
}

// The list is cut after kMaxNamedLackingKeys + 1 keys. It continues the last one, so that only that list's keys and the
// blocks since are checked.
Result<std::shared_ptr<const LackingList>> ListLackingKeys(const CommittedReader& sets,
                                                           const committer::StateView& state,
                                                           const CollectionName& collection) {
  GRAPEVINE_ASSIGN(const auto& epoch, ReadEpoch(sets));
  GRAPEVINE_ASSIGN(const auto& accepted_end, sets.ReadAcceptedEnd(collection));
  std::shared_ptr<const LackingList> last;
  UseVerdict(*sets.guard(), collection, epoch, [&](const QueryVerdict& verdict) { last = verdict.list; });
  if (last == nullptr || last->height > state.height() || last->accepted_end != accepted_end)
    last = std::make_shared<const LackingList>();
  const bool was_cut = last->key_hashes.size() > kMaxNamedLackingKeys;
  if (last->height == state.height() && !was_cut) return last;

  LackingList list{.height = state.height(), .accepted_end = accepted_end, .searched_to = last->searched_to};
  const auto add = [&](const HashedKey& key) {
    list.key_hashes.insert(key.key_hash);
    return list.key_hashes.size() <= kMaxNamedLackingKeys;
  };
  LackingKeys older(sets, state, collection, accepted_end, add);
  for (const std::string& key_hash : last->key_hashes) GRAPEVINE_TRY(older.CheckKey(key_hash));
  if (!older.is_over()) {
    LackingKeys newer(sets, state, collection, std::max(accepted_end, last->searched_to), add);
    GRAPEVINE_TRY(newer.Find(/*checks_unseen=*/true, /*covers_past=*/last->searched_to == 0));
    if (!newer.is_over()) list.searched_to = state.height();
  }
  auto made = std::make_shared<const LackingList>(std::move(list));
  UseVerdict(*sets.guard(), collection, epoch, [&](QueryVerdict& verdict) {
    if (verdict.list == nullptr || verdict.list->height <= made->height) verdict.list = made;
  });
  return made;
}

// Returns a key that lacks its value and may lie in the range. `lacking` is any key that lacks its value.
Result<std::optional<HashedKey>> FindRefusingKeyIn(const CommittedReader& sets, const committer::StateView& state,
                                                   const CollectionName& collection, const QueriedKeys& range,
                                                   const HashedKey& lacking) {
  ValueFinder finder(sets, collection);
  const auto may_be_inside = [&](const std::string& key_hash) -> Result<bool> {
    GRAPEVINE_ASSIGN(const auto& name, finder.FindName(key_hash));
    return !name || (*name >= range.first && (range.end.empty() || *name < range.end));
  };
  GRAPEVINE_ASSIGN(const bool is_first_inside, may_be_inside(lacking.key_hash));
  if (is_first_inside) return lacking;
  GRAPEVINE_ASSIGN(const auto& list, ListLackingKeys(sets, state, collection));
  if (list->searched_to < state.height()) return lacking;
  // A listed key's value may have arrived since.
  std::optional<HashedKey> found;
  LackingKeys keys(sets, state, collection, list->accepted_end, [&](const HashedKey& key) {
    found = key;
    return false;
  });
  for (auto key_hash = list->key_hashes.begin(); key_hash != list->key_hashes.end() && !found; ++key_hash) {
    GRAPEVINE_ASSIGN(const bool is_inside, may_be_inside(*key_hash));
    if (is_inside) GRAPEVINE_TRY(keys.CheckKey(*key_hash));
  }
  return found;
}

}  // namespace

Result<CollectionLoss> CountLoss(const CommittedReader& sets, const committer::StateView& state,
                                 const CollectionName& collection, bool checks_unseen, const MissingPlaces* listed) {
  GRAPEVINE_ASSIGN(const auto& accepted_end, sets.ReadAcceptedEnd(collection));
  CollectionLoss loss{.accepted_end = accepted_end};
  std::set<std::string> hashes;
  LackingKeys keys(sets, state, collection, 0, [&](const committer::HashedKey& key) {
    loss.first_block = hashes.empty() ? key.block : std::min(loss.first_block, key.block);
    loss.last_block = std::max(loss.last_block, key.block);
    if (hashes.size() < kMaxCountedLackingKeys) hashes.insert(key.key_hash);
    return true;
  });
  GRAPEVINE_TRY(keys.CheckMembership());
  loss.is_member = !keys.is_over();
  GRAPEVINE_ASSIGN(const auto& has_unseen,
                   loss.is_member ? keys.Find(checks_unseen, /*covers_past=*/true, listed) : false);
  loss.keys = hashes.size();
  loss.is_counted = checks_unseen || !has_unseen;
  if (loss.keys == 0 || (accepted_end == 0 && !sets.guard()->accepts_every_loss)) return loss;
  GRAPEVINE_ASSIGN(const auto& refusing, FindRefusingKey(sets, state, collection));
  loss.is_accepted = !refusing;
  return loss;
}

Result<UnacceptedSets> CountUnacceptedSets(const CommittedReader& sets, const CollectionName& collection,
                                           std::uint64_t height, const MissingPlaces* listed) {
  const auto use = sets.ReadUse(collection);
  GRAPEVINE_ASSIGN(const auto& accepted_end, use ? FindAcceptedEnd(sets, collection) : std::unexpected(use.error()));
  UnacceptedSets found;
  if (use->missing == 0) return found;
  const auto walked = VisitMissingSets(sets, collection, accepted_end, height, listed,
                                       [&](const SetPlace& place, const MissingRecord&) {
                                         if (found.count++ == 0) found.last_block = place.block;
                                         return true;
                                       });
  if (!walked) return std::unexpected(walked.error());
  return found;
}

Result<std::uint64_t> FindAcceptedEnd(const CommittedReader& sets, const CollectionName& collection) {
  return sets.guard() != nullptr && sets.guard()->accepts_every_loss ? UINT64_MAX : sets.ReadAcceptedEnd(collection);
}

Result<void> CheckQueryMayAnswer(const CommittedReader& sets, const committer::StateView& state,
                                 const CollectionName& collection, const QueriedKeys& range) {
  GRAPEVINE_ASSIGN(auto lacking, FindRefusingKey(sets, state, collection));
  if (lacking && !(range.first.empty() && range.end.empty())) {
    GRAPEVINE_ASSIGN(lacking, FindRefusingKeyIn(sets, state, collection, range, *lacking));
  }
  if (!lacking) return {};
  GRAPEVINE_ASSIGN(const auto& set,
                   sets.FindMissing({lacking->block, lacking->transaction, collection.first, collection.second}));
  return base::Fail(
      base::ErrorCode::kUnavailable,
      "{} '{}' from block {}, transaction {}, so the answer could lack rows: start a peer that has the value, write "
      "the key again, or run `grapevine privatedata accept-loss`",
      texts::kCollectionLacksValue, collection.second, lacking->block,
      set && !set->tx_id.empty() ? set->tx_id : std::to_string(lacking->transaction));
}

Result<std::set<CollectionName>> FindIncomplete(const CommittedReader& sets, const committer::StateView& state,
                                                const std::vector<CollectionName>& collections) {
  std::set<CollectionName> incomplete;
  for (const CollectionName& collection : collections) {
    GRAPEVINE_ASSIGN(const auto& lacking, FindRefusingKey(sets, state, collection));
    if (lacking) incomplete.insert(collection);
  }
  return incomplete;
}

std::set<CollectionName> FindOvertaken(const CommittedReader& sets, const committer::StateView& state,
                                       const std::vector<CollectionName>& collections) {
  std::set<CollectionName> overtaken;
  for (const CollectionName& collection : collections) {
    if (!LackingKeys(sets, state, collection, 0, nullptr).HasRemovedValues()) overtaken.insert(collection);
  }
  return overtaken;
}

}  // namespace grapevine::privatestore
