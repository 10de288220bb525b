#include "privatedata/gatherer.h"

#include <algorithm>
#include <limits>
#include <map>
#include <set>
#include <utility>

#include "ledger/block.h"
#include "privatedata/collection_rights.h"
#include "privatedata/committed_sets.h"
#include "privatedata/imported_sets.h"
#include "privatedata/renewed_values.h"
#include "privatedata/snapshot_sets.h"
#include "validation/chaincode_definitions.h"
#include "validation/parsed_block.h"
#include "validation/validation_code.h"

namespace grapevine::privatedata {

using base::ByteView;
using base::ErrorCode;
using base::Result;

namespace {

constexpr ByteView kFieldsPrefix = "namespaces/fields/";
constexpr ByteView kCollectionsSuffix = "/Collections";
constexpr ByteView kLegacySuffix = "~collection";

// Returns the chaincode whose collections this public key defines; empty if there is none.
ByteView DefinedBy(ByteView name_space, ByteView key) {
  const auto between = [&](ByteView prefix, ByteView suffix) {
    if (key.size() < prefix.size() + suffix.size() || !key.starts_with(prefix) || !key.ends_with(suffix)) {
      return ByteView();
    }
    return key.substr(prefix.size(), key.size() - prefix.size() - suffix.size());
  };
  if (name_space == validation::kLifecycleNamespace) return between(kFieldsPrefix, kCollectionsSuffix);
  if (name_space == validation::kLegacyNamespace) return between({}, kLegacySuffix);
  return {};
}

// Whether a collection that did not admit the organisation does so after this transaction of `block`.
Result<bool> IsAdmittedBy(const validation::Transaction& transaction, std::uint64_t block, CommittedChain& chain,
                          const std::string& organization) {
  for (const state::NamespaceSet& part : transaction.results->namespaces) {
    for (const state::KeyWrite& write : part.writes) {
      const ByteView chaincode = DefinedBy(part.name, write.key);
      if (chaincode.empty()) continue;
      const auto earlier = chain.CollectionsFor(chaincode, block);
      if (!earlier) return std::unexpected(earlier.error());
      const auto later = chain.CollectionsFor(chaincode, block + 1);
      if (!later) return std::unexpected(later.error());
      for (const std::string& name : CollectionNames(*earlier)) {
        const auto before = FindCollection(*earlier, name);
        const auto after = FindCollection(*later, name);
        if (before && !before->IsMember(organization) && after && after->IsMember(organization)) return true;
      }
    }
  }
  return false;
}

Result<validation::ParsedBlock> ReadParsed(CommittedChain& chain, std::uint64_t number) {
  auto block = chain.ReadBlock(number);
  if (!block) return std::unexpected(block.error());
  return validation::ParsedBlock::Parse(std::move(*block));
}

bool IsValid(const validation::ParsedBlock& block, std::size_t index) {
  const auto& metadata = block.view.metadata;
  return metadata.size() > ledger::kTransactionsFilterSlot &&
         metadata[ledger::kTransactionsFilterSlot].size() > index &&
         metadata[ledger::kTransactionsFilterSlot][index] == static_cast<char>(validation::Code::kValid);
}

MissingSet Describe(const SetPlace& place, const MissingRecord& record, const CollectionRights& rights) {
  return {.place = place,
          .tx_id = record.tx_id,
          .hash = record.hash,
          .organizations = rights.organizations,
          .endorsers = record.endorsers};
}

// Returns whether a purge or expiry may have reached this set already. A copy that comes later must leave the disk,
// too.
bool MayHaveRemovedValues(const CommittedStore& store, const SetPlace& place) {
  if (!store.progress() || place.block >= store.progress()->next) return false;
  const auto use = store.uses().find({place.chaincode, place.collection});
  return use != store.uses().end() && use->second.expired + use->second.purged > 0;
}

// A world state that is being rebuilt cannot tell which values later blocks renew, so expiry does not pass its height.
Result<bool> ExpireSets(CommittedStore& store, CommittedChain& chain, RightsFinder& rights, std::uint64_t next,
                        std::size_t max) {
  RenewedValues renewed(store, chain, rights);
  const std::uint64_t end = std::min(next, chain.height());
  return store.Expire(end - 1, max, [&](const SetPlace& place, ByteView rwset) {
    store.KeepForReaders(place, rwset, renewed.state().height());
    return renewed.Find(place, rwset);
  });
}

// No key has the version of such a set from before the snapshot, so it is not missed. But it has the only values of
// keys whose policies were set later.
Result<void> HoldUnmissedImport(CommittedStore& store, CommittedChain& chain, RightsFinder& finder,
                                const SetPlace& place, ByteView rwset) {
  const auto standing = store.StandingOf(place);
  if (!standing) return std::unexpected(standing.error());
  if (*standing != Standing::kUnknown) return {};
  const auto verified = VerifySnapshotSet(store, chain, place, {}, rwset);
  if (!verified) return std::unexpected(verified.error());
  if (!*verified || (*verified)->key_hashes.empty()) return {};
  const auto rights = finder.Find({place.chaincode, place.collection}, place.block);
  if (!rights) return std::unexpected(rights.error());
  const SetFacts facts{.key_hashes = (*verified)->key_hashes, .expires_with = rights->ExpiresWith(place.block)};
  return store.IsOver(facts) ? Result<void>() : store.Hold(place, (*verified)->rwset, facts, false);
}

}  // namespace

// ---- What one block says

class Gatherer::BlockStep {
 public:
  BlockStep(Gatherer& gatherer, CommittedChain& chain, RightsFinder& rights, base::WallTime now, Gathered& gathered)
      : gatherer_(gatherer), chain_(chain), rights_(rights), now_(now), gathered_(gathered) {}

  Result<void> Look(std::uint64_t number) {
    if (chain_.IsPublic(number)) return {};
    const auto block = ReadParsed(chain_, number);
    if (!block) return std::unexpected(block.error());
    const ImportedSets imported(gatherer_.index_, gatherer_.channel_);
    if (number >= gatherer_.imported_from_) {
      auto sets = imported.Read(number);
      if (!sets) return std::unexpected(sets.error());
      imported_ = std::move(*sets);
    }
    for (std::size_t i = 0; i < block->transactions.size(); ++i) {
      const validation::Transaction& transaction = block->transactions[i];
      for (const CommittedSet& set : FindCommittedSets(transaction)) {
        if (set.key_hashes.empty()) continue;
        const SetPlace place{number, i, std::string(set.chaincode), std::string(set.collection)};
        if (auto looked = LookAt(transaction, set, place, IsValid(*block, i)); !looked) return looked;
      }
    }
    for (const auto& [place, rwset] : imported_) imported.Remove(place, gatherer_.store_.batch());
    if (kept_imports_ < imported_.size()) gatherer_.store_.LeaveGarbage(number);
    if (auto written = gatherer_.store_.Write(); !written) return written;
    return Obey(*block);
  }
  bool is_admitted() const { return is_admitted_; }

 private:
  Result<void> LookAt(const validation::Transaction& transaction, const CommittedSet& set, const SetPlace& place,
                      bool is_valid) {
    const auto rights = rights_.Find({place.chaincode, place.collection}, place.block);
    if (!rights) return std::unexpected(rights.error());
    const SetName name{std::string(transaction.id), place.chaincode, place.collection};
    if (!names_.insert(name).second) {  // an id twice in a block: the first one's data must be there
      if (auto written = gatherer_.store_.Write(); !written) return written;
    }
    CommittedStore& store = gatherer_.store_;
    const bool is_recovering = store.progress() && place.block < store.progress()->lost_to;
    if (auto checked = is_recovering ? store.RemoveIfWrong(place, set) : Result<void>(); !checked) return checked;
    auto pushed = gatherer_.pushed_.Take(name, set.hash, gatherer_.store_.batch());
    if (!pushed) return std::unexpected(pushed.error());
    gathered_.wrong += pushed->wrong;
    if (pushed->content && (is_recovering || MayHaveRemovedValues(store, place))) store.LeaveGarbage(place.block);
    const auto imported = imported_.find(place);
    const bool is_imported = imported != imported_.end() && IsCommittedSetOrRest(imported->second, set);
    // The Fabric peer may have had its right from a later definition, which is not known here yet.
    if (!is_imported && !rights->IsMember(gatherer_.organization_)) return {};

    MissingRecord record{.tx_id = name.tx_id,
                         .hash = std::string(set.hash),
                         .endorsers = {},
                         .facts = {.key_hashes = set.key_hashes, .expires_with = rights->ExpiresWith(place.block)},
                         .since = now_,
                         .is_awaited = is_valid && store.progress() && place.block >= store.progress()->next};
    if (store.IsOver(record.facts)) return {};  // gone already
    if (record.is_awaited && !std::exchange(has_sampled_, true)) store.SampleTransaction(place, transaction.id);
    const auto standing = store.StandingOf(place);
    if (!standing) return std::unexpected(standing.error());
    if (*standing == Standing::kHeld) return {};
    if (is_imported && !pushed->content) {
      auto held = store.Hold(place, imported->second, record.facts, *standing == Standing::kMissing);
      if (held && store.uses().at({place.chaincode, place.collection}).purged == 0) ++kept_imports_;
      return held;
    }
    auto content = pushed->content ? std::move(pushed->content) : FindEarlier(name, record.hash, place);
    if (!content) return std::unexpected(content.error());
    if (*content) return store.Hold(place, **content, record.facts, *standing == Standing::kMissing);
    if (*standing == Standing::kMissing) return {};
    record.endorsers = EndorsersOf(transaction, rights->organizations);
    const auto is_missing = store.Miss(place, record);
    if (!is_missing) return std::unexpected(is_missing.error());
    if (!*is_missing) return {};
    gathered_.missing.emplace_back(Describe(place, record, *rights)).is_valid = is_valid;
    return store.IndexEarlierValues(place, set.writes);
  }

  // What came with an earlier transaction of the same id.
  Result<std::optional<std::string>> FindEarlier(const SetName& name, const std::string& hash, const SetPlace& place) {
    const auto first = chain_.FindTransaction(name.tx_id);
    if (!first && first.error().code != ErrorCode::kNotFound) return std::unexpected(first.error());
    if (!first || std::pair(first->block, first->index) >= std::pair(place.block, place.transaction)) {
      return std::nullopt;
    }
    auto earlier = gatherer_.store_.Read({first->block, first->index, place.chaincode, place.collection});
    if (earlier && *earlier && crypto::Sha256(**earlier).view() != hash) return std::nullopt;
    return earlier;
  }

  // Purges, and collections that admit us.
  Result<void> Obey(const validation::ParsedBlock& block) {
    for (std::size_t i = 0; i < block.transactions.size(); ++i) {
      const validation::Transaction& transaction = block.transactions[i];
      if (!transaction.results || !IsValid(block, i)) continue;
      for (const CommittedSet& set : FindCommittedSets(transaction)) {
        for (const state::KeyWrite* write : set.writes) {
          if (!write->is_purge) continue;
          const CollectionName name{std::string(set.chaincode), std::string(set.collection)};
          if (auto purged = gatherer_.store_.Purge(name, write->key, block.number(), i); !purged) return purged;
        }
      }
      const auto admitted = IsAdmittedBy(transaction, block.number(), chain_, gatherer_.organization_);
      if (!admitted) return std::unexpected(admitted.error());
      is_admitted_ = is_admitted_ || *admitted;
    }
    return {};
  }

  Gatherer& gatherer_;
  CommittedChain& chain_;
  RightsFinder& rights_;
  base::WallTime now_;
  Gathered& gathered_;
  std::set<SetName> names_;
  std::map<SetPlace, std::string> imported_;  // the block's sets from a Fabric peer's store
  std::size_t kept_imports_ = 0;              // how many of them are certainly kept whole
  bool is_admitted_ = false;
  bool has_sampled_ = false;
};

// ---- The jobs

Result<bool> Gatherer::NoticeLoss(CommittedChain& chain, std::uint64_t noted, base::WallTime now) {
  if (auto loaded = store_.Load(); !loaded) return std::unexpected(loaded.error());
  const auto damage = store_.DamageMark();
  if (!damage) return std::unexpected(damage.error());
  const std::optional<GatherProgress> known = store_.progress();
  const bool is_damaged = *damage != (known ? known->damage : std::string());
  const bool is_behind = noted > (known ? std::max(known->next, known->lost_to) : 0);
  if (!is_damaged && !is_behind) return true;
  const std::uint64_t height = chain.height();
  if (height == 0) return true;
  if (is_damaged && height < std::max(noted, known ? known->next : 0)) return false;

  GatherProgress progress = known.value_or(GatherProgress{.next = height, .older = 0, .older_end = height});
  if (noted > 0 || !store_.uses().empty()) {  // else there was nothing
    if (progress.lost_to == 0) progress.lost_since = std::chrono::floor<std::chrono::seconds>(now);
    // The progress may have been lost with the values, and the note lags.
    progress.lost_to = std::max({progress.next, noted, height});
  }
  const auto done = is_damaged ? Mend(chain, std::move(progress), *damage) : store_.WriteProgress(progress);
  return done ? Result<bool>(true) : std::unexpected(done.error());
}

// All blocks are looked at again: any of them may have had what is gone.
Result<void> Gatherer::Mend(CommittedChain& chain, GatherProgress progress, const std::string& damage) {
  progress.damage = damage;
  progress.older = 0;
  progress.snapshot_key.clear();
  progress.older_end = std::max(progress.older_end, progress.next);
  if (auto kept = pushed_.KeepBareContent(chain.height()); !kept) return kept;
  if (auto mended = pushed_.Mend(); !mended) return mended;
  RightsFinder finder(chain);
  return store_.Mend(
      [&](const SetPlace& place) -> Result<std::uint64_t> {
        const auto rights = finder.Find({place.chaincode, place.collection}, place.block);
        if (!rights) return std::unexpected(rights.error());
        return rights->ExpiresWith(place.block);
      },
      progress);
}

Result<void> Gatherer::EndLoss(bool is_in_vain) {
  if (!store_.progress()) return {};
  GatherProgress progress = *store_.progress();
  if (progress.lost_to == 0 || progress.next < progress.lost_to || progress.older < progress.older_end) return {};
  const bool is_complete = std::ranges::all_of(store_.uses(), [](const auto& use) { return use.second.missing == 0; });
  if (!is_complete && !is_in_vain) return {};
  progress.lost_to = 0;
  progress.lost_since = {};
  return store_.WriteProgress(progress);
}

Result<Gathered> Gatherer::Gather(CommittedChain& chain, base::WallTime now) {
  if (auto loaded = store_.Load(); !loaded) return std::unexpected(loaded.error());
  const std::uint64_t height = chain.height();
  if (height == 0) return Gathered();
  if (!store_.progress()) {
    // Readers take the blocks below `next` for complete, so no imported set may still wait there.
    const auto imported = ImportedSets(index_, channel_).FindBlock(chain.first_block());
    if (!imported) return std::unexpected(imported.error());
    const std::uint64_t next = std::min(height, imported->value_or(height));
    store_.SetProgress({.next = next, .older = 0, .older_end = next});
  }
  GatherProgress progress = *store_.progress();
  if (progress.next < chain.first_block()) {  // left by an earlier ledger, which ended before this one
    if (auto removed = store_.RemovePossiblyPurged(chain); !removed) return std::unexpected(removed.error());
    progress.next = chain.first_block();
    progress.older = 0;
    progress.older_end = progress.next;
    progress.snapshot_key.clear();
  }
  Gathered gathered;
  RightsFinder rights(chain);
  std::size_t looked_at = 0;
  for (; looked_at < limits_.max_gathered_blocks && progress.next < height; ++looked_at) {
    BlockStep step(*this, chain, rights, now, gathered);
    if (auto looked = step.Look(progress.next); !looked) return std::unexpected(looked.error());
    ++progress.next;
    if (step.is_admitted()) {
      progress.older = 0;
      progress.snapshot_key.clear();
      progress.older_end = std::max(progress.older_end, progress.next);
    }
    store_.SetProgress(progress);
  }
  gathered.new_missing = gathered.missing.size();
  const std::uint64_t first_block = std::min(chain.first_block(), progress.older_end);
  if (progress.older < first_block) {
    const auto noted = NoteSnapshotSets(store_, chain, rights, organization_, progress, snapshot_hashes_,
                                        limits_.max_snapshot_keys, now);
    if (!noted) return std::unexpected(noted.error());
    if (progress.snapshot_key.empty()) progress.older = first_block;
    store_.SetProgress(progress);
    if (auto written = store_.Write(); !written) return std::unexpected(written.error());
    for (const SetPlace& place : *noted) {
      const auto found = rights.Find({place.chaincode, place.collection}, place.block);
      if (!found) return std::unexpected(found.error());
      gathered.missing.push_back(Describe(place, {}, *found));
    }
  }
  // A world state that is built anew tells of fewer blocks than were looked at.
  const std::uint64_t older_end = std::min(progress.older_end, height);
  for (; progress.older >= first_block && looked_at < limits_.max_gathered_blocks && progress.older < older_end;
       ++looked_at) {
    BlockStep step(*this, chain, rights, now, gathered);
    if (auto looked = step.Look(progress.older); !looked) return std::unexpected(looked.error());
    ++progress.older;
    store_.SetProgress(progress);
  }
  const auto more_expire = ExpireSets(store_, chain, rights, progress.next, limits_.max_purged);  // also writes
  if (!more_expire) return std::unexpected(more_expire.error());
  gathered.blocks = looked_at;
  gathered.more = *more_expire || progress.next < height || progress.older < older_end;
  if (auto used = UsePassedImports(chain, gathered); !used) return std::unexpected(used.error());
  return gathered;
}

Result<std::optional<std::uint64_t>> Gatherer::FindPassedImport(std::uint64_t height) {
  const GatherProgress& progress = *store_.progress();
  const std::uint64_t end = std::min(progress.next, height);
  if (imported_from_ >= end) return std::nullopt;
  auto block = ImportedSets(index_, channel_).FindBlock(imported_from_);
  if (!block) return block;
  imported_from_ = block->value_or(std::numeric_limits<std::uint64_t>::max());
  const bool is_ahead =
      imported_from_ >= end || (imported_from_ >= progress.older && imported_from_ < progress.older_end);
  return is_ahead ? std::nullopt : *block;
}

// Such sets were missing here when they were imported, or their blocks are from before the ledger's snapshot.
Result<void> Gatherer::UsePassedImport(CommittedChain& chain, std::uint64_t block) {
  const ImportedSets imported(index_, channel_);
  auto sets = imported.Read(block);
  if (!sets) return std::unexpected(sets.error());
  RightsFinder rights(chain);
  if (block >= chain.first_block()) {
    Gathered ignored;  // what this block lacks was reported before
    if (auto looked = BlockStep(*this, chain, rights, {}, ignored).Look(block); !looked) return looked;
  } else {
    std::vector<ReceivedSet> received;
    for (auto& [place, rwset] : *sets) {
      if (auto held = HoldUnmissedImport(store_, chain, rights, place, rwset); !held) return held;
      received.push_back({.wanted = Describe(place, {}, {}), .rwset = base::Bytes(std::move(rwset)), .sender = {}});
    }
    if (const auto completed = Complete(chain, received); !completed) return std::unexpected(completed.error());
  }
  for (const auto& [place, rwset] : *sets) imported.Remove(place, store_.batch());
  store_.LeaveGarbage(block);
  return store_.Write();
}

Result<void> Gatherer::UsePassedImports(CommittedChain& chain, Gathered& gathered) {
  for (std::size_t used = 0; used < limits_.max_gathered_blocks; ++used) {
    const auto block = FindPassedImport(chain.height());
    if (!block) return std::unexpected(block.error());
    if (!*block) return {};
    if (auto done = UsePassedImport(chain, **block); !done) return done;
  }
  gathered.more = true;
  return {};
}

Result<Gathered> Gatherer::LookAgain(CommittedChain& chain, const std::string& tx_id, base::WallTime now) {
  if (auto loaded = store_.Load(); !loaded) return std::unexpected(loaded.error());
  Gathered gathered;
  const auto committed = chain.FindTransaction(tx_id);
  if (!committed && committed.error().code != ErrorCode::kNotFound) return std::unexpected(committed.error());
  if (!committed || !store_.progress() || committed->block >= store_.progress()->next) return gathered;
  RightsFinder rights(chain);
  auto looked = BlockStep(*this, chain, rights, now, gathered).Look(committed->block);
  if (!looked) return std::unexpected(looked.error());
  // What has just come again may be what had to go.
  if (std::ranges::any_of(store_.uses(), [](const auto& use) { return use.second.expired + use.second.purged > 0; })) {
    store_.LeaveGarbage(committed->block);
  }
  if (auto written = store_.Write(); !written) return std::unexpected(written.error());
  return gathered;
}

Result<std::vector<bool>> Gatherer::Complete(CommittedChain& chain, std::span<const ReceivedSet> sets) {
  if (auto loaded = store_.Load(); !loaded) return std::unexpected(loaded.error());
  std::vector<bool> right;
  for (const ReceivedSet& set : sets) {
    const SetPlace& place = set.wanted.place;
    auto missing = store_.FindMissing(place);
    if (!missing) return std::unexpected(missing.error());
    if (!*missing) {
      right.push_back(true);  // no longer needed
      continue;
    }
    // An earlier ledger may have missed the set. Its block is gone, and so are those that may have purged its keys.
    const bool has_no_block = (*missing)->hash.empty() || place.block < chain.first_block();
    auto content = has_no_block ? CheckBySnapshot(chain, place, **missing, set.rwset)
                                : Check(chain, place, (*missing)->hash, set.rwset);
    if (!content) return std::unexpected(content.error());
    right.push_back(content->has_value());
    if (!*content) continue;
    if (auto held = store_.Hold(place, **content, (*missing)->facts, true); !held) return std::unexpected(held.error());
    if (auto written = store_.Write(); !written) return std::unexpected(written.error());
  }
  return right;
}

// The content to keep; nothing if it is not what was committed.
Result<std::optional<std::string>> Gatherer::Check(CommittedChain& chain, const SetPlace& place, ByteView hash,
                                                   ByteView rwset) const {
  if (crypto::Sha256(rwset).view() == hash) return std::string(rwset);
  const auto block = ReadParsed(chain, place.block);
  if (!block) return std::unexpected(block.error());
  if (place.transaction >= block->transactions.size()) return std::nullopt;
  const auto sets = FindCommittedSets(block->transactions[place.transaction]);
  const auto committed = std::ranges::find_if(sets, [&](const CommittedSet& set) {
    return set.chaincode == place.chaincode && set.collection == place.collection;
  });
  if (committed == sets.end()) return std::nullopt;
  Result<void> looked_up;
  const bool is_right = IsCommittedSet(rwset, *committed, store_.PurgedKeysOf(place, looked_up));
  if (!looked_up) return std::unexpected(looked_up.error());
  if (!is_right) return std::nullopt;
  return WithoutKeys(rwset, [&](ByteView key_hash) { return !committed->Names(key_hash); });
}

Result<std::optional<std::string>> Gatherer::CheckBySnapshot(CommittedChain& chain, const SetPlace& place,
                                                             MissingRecord& record, ByteView rwset) {
  auto verified = VerifySnapshotSet(store_, chain, place, record, rwset);
  if (!verified) return std::unexpected(verified.error());
  if (!*verified) return std::nullopt;
  record.facts.key_hashes = std::move((*verified)->key_hashes);
  store_.Note(place, record);  // so that each key is found when it is purged
  return std::move((*verified)->rwset);
}

Result<std::vector<MissingSet>> ListMissingSets(const CommittedReader& store, CommittedChain& chain,
                                                const std::optional<SetPlace>& after, std::size_t max) {
  const auto records = store.ListMissing(after, max);
  if (!records) return std::unexpected(records.error());
  RightsFinder finder(chain);
  std::vector<MissingSet> sets;
  for (const auto& [place, record] : *records) {
    const auto rights = finder.Find({place.chaincode, place.collection}, place.block);
    if (!rights) return std::unexpected(rights.error());
    sets.push_back(Describe(place, record, *rights));
  }
  return sets;
}

}  // namespace grapevine::privatedata
