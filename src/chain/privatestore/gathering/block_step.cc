#include "privatestore/gathering/block_step.h"

#include <algorithm>
#include <utility>

#include "ledger/block.h"
#include "privatestore/reading/value_finder.h"
#include "privatestore/store/value_entries.h"
#include "validation/chaincode_definitions.h"
#include "validation/validation_code.h"

namespace grapevine::privatestore {

using base::ByteView;
using base::ErrorCode;
using base::Result;

namespace {

constexpr ByteView kFieldsPrefix = "namespaces/fields/";
constexpr ByteView kCollectionsSuffix = "/Collections";
constexpr ByteView kLegacySuffix = "~collection";
// The id of a valid transaction has this length. An invalid one may have any.
constexpr std::size_t kMaxSampledIdBytes = 64;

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
Result<bool> IsAdmittedBy(const validation::Transaction& transaction, std::uint64_t block, committer::StateView& chain,
                          const std::string& organization) {
  for (const state::NamespaceSet& part : transaction.results->namespaces) {
    for (const state::KeyWrite& write : part.writes) {
      const ByteView chaincode = DefinedBy(part.name, write.key);
      if (chaincode.empty()) continue;
      GRAPEVINE_ASSIGN(const auto& earlier, chain.CollectionsFor(chaincode, block));
      GRAPEVINE_ASSIGN(const auto& later, chain.CollectionsFor(chaincode, block + 1));
      const auto before = validation::ShareCollections(earlier);
      const auto after = validation::ShareCollections(later);
      if (before == nullptr || after == nullptr) continue;
      for (const auto& [name, terms] : *after) {
        if (terms.IsMember(organization) && before->contains(name) && !before->at(name).IsMember(organization))
          return true;
      }
    }
  }
  return false;
}

bool IsValid(const validation::ParsedBlock& block, std::size_t index) {
  const auto& metadata = block.view.metadata;
  return metadata.size() > ledger::kTransactionsFilterSlot &&
         metadata[ledger::kTransactionsFilterSlot].size() > index &&
         metadata[ledger::kTransactionsFilterSlot][index] == static_cast<char>(validation::Code::kValid);
}

// Returns the place from which a set's purges and expiry count. A duplicate has the values of the first transaction
// with its id, so they must go with those. If the snapshot has that transaction, its last block stands in.
Result<SetPlace> FindOrigin(committer::StateView& chain, const validation::ParsedBlock& block, const SetPlace& place) {
  if (IsValid(block, place.transaction)) return place;
  const ByteView id = block.transactions[place.transaction].id;
  auto first = chain.FindTransaction(id);
  if (first && chain.first_block() > 0 && first->block >= chain.first_block()) {
    first = chain.FindValidated(id);
    if (first && first->validation_code == static_cast<std::int32_t>(validation::Code::kDuplicateId))
      first = ledger::TransactionLocation{.block = chain.first_block() - 1};
  }
  if (!first)
    return first.error().code == ErrorCode::kNotFound ? Result<SetPlace>(place) : std::unexpected(first.error());
  return SetPlace{first->block, first->index, place.chaincode, place.collection};
}

// A duplicate in a later block gets no set if its values could outlive the first transaction's. That is so if they
// expire, because a rejoin forgets the origin, or if the store has not seen all purges since the origin.
bool MayGetSet(const SetPlace& origin, const SetPlace& place, const CollectionRights& rights, const GatherJob& job) {
  if (origin.block == place.block) return true;
  const GatherProgress& progress = *job.store.progress();
  return rights.block_to_live == 0 && origin.block >= job.chain.first_block() &&
         std::max(origin.block, progress.older) >= std::min(place.block, progress.older_end);
}

std::string HashValues(ByteView rwset) {
  std::string hashes;
  for (const WrittenValue& write : WrittenValuesOf(rwset)) {
    if (!write.value.empty()) hashes += crypto::Sha256(write.value).view();
  }
  return hashes;
}

// Describes a set from before the ledger's first block by the hashes of its record, which it borrows.
class SetOfSnapshot {
 public:
  explicit SetOfSnapshot(const MissingRecord& record) {
    const std::vector<ByteView> keys = SplitHashes(record.facts.key_hashes);
    const std::vector<ByteView> values = SplitHashes(record.value_hashes);
    if (keys.size() != values.size()) return;  // Releases up to 0.5 recorded no values.
    for (std::size_t i = 0; i < keys.size(); ++i) writes_.push_back({.key = keys[i], .value = values[i]});
    for (const state::KeyWrite& write : writes_) set_.writes.push_back(&write);
    set_.key_hashes = record.facts.key_hashes;
  }
  SetOfSnapshot(const SetOfSnapshot&) = delete;
  SetOfSnapshot& operator=(const SetOfSnapshot&) = delete;

  const CommittedSet& set() const { return set_; }

 private:
  std::vector<state::KeyWrite> writes_;
  CommittedSet set_;
};

}  // namespace

Result<validation::ParsedBlock> ReadParsed(committer::StateView& chain, std::uint64_t number) {
  GRAPEVINE_ASSIGN(auto&& block, chain.Read(number));
  return validation::ParsedBlock::Parse(std::move(block));
}

std::vector<KeyPurge> FindPurges(const validation::ParsedBlock& block) {
  std::vector<KeyPurge> purges;
  for (std::size_t i = 0; i < block.transactions.size(); ++i) {
    if (!IsValid(block, i)) continue;
    for (const CommittedSet& set : FindCommittedSets(block.transactions[i])) {
      for (const state::KeyWrite* write : set.writes) {
        if (!write->is_purge) continue;
        purges.push_back(
            {{block.number(), i, std::string(set.chaincode), std::string(set.collection)}, std::string(write->key)});
      }
    }
  }
  return purges;
}

MissingSet DescribeMissing(const SetPlace& place, const MissingRecord& record, const CollectionRights& rights) {
  return {.place = place,
          .tx_id = record.tx_id,
          .hash = record.hash,
          .organizations = rights.organizations,
          .endorsers = record.endorsers,
          .expires_with = record.facts.expires_with};
}

// ---- Blocks of the ledger

Result<void> BlockStep::Look(std::uint64_t number) {
  if (number < job_.chain.first_block()) return LookAtSnapshot(number);
  GRAPEVINE_TRY(LoadWaiting(number));
  if (job_.chain.IsPublic(number) && imported_.empty()) return RemoveStrays(number);
  GRAPEVINE_ASSIGN(const auto& block, ReadParsed(job_.chain, number));
  // An invalid transaction may repeat an earlier one, so its sets wait until the block's purges have reached that one.
  const std::vector<KeyPurge> purges = FindPurges(block);
  std::vector<std::pair<SetPlace, CommittedSet>> postponed;
  for (std::size_t i = 0; i < block.transactions.size(); ++i) {
    const validation::Transaction& transaction = block.transactions[i];
    for (const CommittedSet& set : FindCommittedSets(transaction)) {
      const SetPlace place{number, i, std::string(set.chaincode), std::string(set.collection)};
      if (set.key_hashes.empty() || !settled_.insert(place).second) continue;
      if (!IsValid(block, i) && !purges.empty()) {
        postponed.emplace_back(place, set);
      } else if (auto looked = LookAt(block, set, place); !looked) {
        return looked;
      }
    }
    if (!transaction.results || !IsValid(block, i)) continue;
    GRAPEVINE_ASSIGN(const auto& admitted, IsAdmittedBy(transaction, number, job_.chain, job_.organization));
    is_admitted_ = is_admitted_ || admitted;
  }
  Result<void> done = Write();
  if (done) done = RemoveStrays(number);
  if (done) done = store_.Purge(purges);
  for (const auto& [place, set] : postponed) {
    if (done) done = LookAt(block, set, place);
  }
  return done && !postponed.empty() ? store_.Write() : done;
}

Result<void> BlockStep::LookAt(const validation::ParsedBlock& block, const CommittedSet& set, const SetPlace& place) {
  const validation::Transaction& transaction = block.transactions[place.transaction];
  const bool is_valid = IsValid(block, place.transaction);
  const auto rights = job_.rights.Find({place.chaincode, place.collection}, place.block);
  GRAPEVINE_ASSIGN(const auto& origin, rights ? FindOrigin(job_.chain, block, place) : std::unexpected(rights.error()));
  const SetName name{std::string(transaction.id), place.chaincode, place.collection};
  if (!names_.insert(name).second) {  // A repeated transaction gets its set from the first one, which must be stored.
    GRAPEVINE_TRY(store_.Write());
  }
  base::IndexBatch removal;
  const bool may_get_set = MayGetSet(origin, place, *rights, job_);
  GRAPEVINE_ASSIGN(const auto& pushed,
                   may_get_set ? job_.pushed.Take(name, set.hash, removal) : TransientStore::Taken());
  job_.gathered.wrong += pushed.wrong;
  if (pushed.wrong > 0 || (!pushed.content && !removal.changes.empty()))
    store_.Erase(std::exchange(removal, {}), place.block);

  const GatherProgress& progress = *store_.progress();
  MissingRecord record{.tx_id = name.tx_id,
                       .hash = std::string(set.hash),
                       .endorsers = {},
                       .facts = {.key_hashes = set.key_hashes, .expires_with = rights->ExpiresWith(origin.block)},
                       .since = job_.now};
  const bool is_new = place.block >= std::max(progress.next, job_.trusted_height);
  const bool is_over = store_.IsOver(record.facts);
  const bool is_member = rights->IsMember(job_.organization);
  GRAPEVINE_TRY(is_member ? NoteIfRemovedSince(place, is_over) : Result<void>());
  if (!is_member && job_.chain.height() < progress.next) {
    const auto use = store_.uses().find(CollectionOf(place));
    if (use != store_.uses().end() && use->second.held > 0) needs_later_state_ = true;
  }
  const bool is_wanted = !is_over && is_member && may_get_set;
  const bool has_copy = pushed.content || imported_.contains(place) || earlier_.contains(place);
  if (!is_wanted && !has_copy && !progress.is_comparing) return {};
  if (!transaction.id.empty() && transaction.id.size() <= kMaxSampledIdBytes && !std::exchange(has_sampled_, true)) {
    store_.SampleTransaction(place, transaction.id);
  }
  SetUpdate update(store_, job_.chain, place, origin, set, record);
  GRAPEVINE_ASSIGN(const auto& was_committed, OfferWaiting(update, place, is_over));
  if (pushed.content) update.Discard(*pushed.content, std::move(removal));
  if (pushed.content && is_wanted) update.Offer(*pushed.content);
  if (is_wanted && !update.is_exact()) {
    GRAPEVINE_TRY(OfferRepeated(update, name, place));
    record.endorsers = EndorsersOf(transaction, rights->organizations);
    record.is_awaited = is_valid && is_new && !was_committed;
  }
  for (const state::KeyWrite* write : set.writes) record.value_hashes += write->is_delete ? "" : write->value;
  GRAPEVINE_ASSIGN(const auto& outcome, update.Finish(is_wanted));
  if (outcome != SetUpdate::Outcome::kNewlyMissing) return {};
  std::vector<MissingSet>& missing = job_.gathered.missing;
  missing.emplace_back(DescribeMissing(place, record, *rights)).is_valid = is_valid;
  if (is_new && !was_committed) std::swap(missing[job_.gathered.new_missing++], missing.back());
  return store_.IndexEarlierValues(place, set.writes);
}

// An older set does not become missing if it has expired or was purged since, but a shown state may still have its
// keys.
Result<void> BlockStep::NoteIfRemovedSince(const SetPlace& place, bool is_over) {
  const GatherProgress& progress = *store_.progress();
  const bool is_revisited = place.block >= progress.older && place.block < progress.older_end;
  if (!is_revisited || !(is_over || store_.HasPurges(place))) return {};
  return store_.NoteUnrecorded(place, progress.next);
}

// Offers the set of an earlier transaction with the same id.
Result<void> BlockStep::OfferRepeated(SetUpdate& update, const SetName& name, const SetPlace& place) {
  const auto first = job_.chain.FindTransaction(name.tx_id);
  if (!first) return first.error().code == ErrorCode::kNotFound ? Result<void>() : std::unexpected(first.error());
  if (std::pair(first->block, first->index) >= std::pair(place.block, place.transaction)) return {};
  GRAPEVINE_ASSIGN(const auto& rwset, store_.Read({first->block, first->index, place.chaincode, place.collection}));
  if (rwset) update.Offer(*rwset);
  return {};
}

// A store of a release up to 0.5 may have records of another chain, at places where this block has no set.
Result<void> BlockStep::RemoveStrays(std::uint64_t number) {
  if (!store_.progress()->is_comparing) return {};
  auto read = store_.ForEachHeld(number, number + 1, [&](const SetPlace& place, ByteView rwset) {
    if (settled_.contains(place)) return true;
    SetAside(place, std::string(rwset));
    store_.Replace(place, rwset, std::nullopt);
    return true;
  });
  if (!read) return read;
  GRAPEVINE_ASSIGN(const auto& missing, store_.MissingIn(number));
  for (const SetPlace& place : missing) {
    if (!settled_.contains(place)) store_.EndMissing(place);
  }
  return store_.Write();
}

// ---- Copies that wait in the store

Result<void> BlockStep::LoadWaiting(std::uint64_t number) {
  if (number >= job_.imported_from) {
    GRAPEVINE_ASSIGN(imported_, job_.imported.Read(number));
  }
  if (!job_.binding.has_earlier_sets()) return {};
  GRAPEVINE_ASSIGN(earlier_, job_.binding.earlier().Read(number));
  return {};
}

// Keeps values that may be another chain's only copies. During a recovery they are damaged values of this chain.
void BlockStep::SetAside(const SetPlace& place, const std::string& unproved) {
  if (unproved.empty() || place.block < store_.progress()->lost_to) return;
  job_.binding.earlier().Put(place, {crypto::Sha256(unproved).ToString(), unproved}, store_.batch());
}

// Loads the update, and offers it the imported and earlier copies. They count even if the organisation is no member,
// because a later definition may have admitted it. Returns whether one shows that this peer has committed the
// transaction before, so that applications need not wait for the set again.
Result<bool> BlockStep::OfferWaiting(SetUpdate& update, const SetPlace& place, bool is_over) {
  GRAPEVINE_ASSIGN(const auto& unproved, update.Load());
  SetAside(place, unproved);
  bool was_committed = false;
  // An expired set is taken too, because a policy may have renewed its values. The next expiry removes the others.
  if (const auto imported = imported_.find(place); imported != imported_.end()) {
    base::IndexBatch removal;
    job_.imported.Remove(place, removal);
    update.Discard(imported->second, std::move(removal));
    update.NotePolicies(imported->second);
    was_committed = !update.Offer(imported->second).is_wrong && !is_over;
  }
  const auto earlier = earlier_.find(place);
  if (earlier == earlier_.end()) return was_committed;
  const std::uint64_t first_block = job_.chain.first_block();
  for (const EarlierSet& set : earlier->second) {
    ComparedSet compared = update.Offer(set.rwset);
    const EarlierLedger* const own = job_.binding.FindOwnLedger(set.ledger);
    if (own != nullptr && place.block < first_block && !compared.is_wrong) {
      GRAPEVINE_ASSIGN(const auto& kept, own->purged_to < first_block
                                             ? WithoutPossiblyPurged(job_.chain, place, set.rwset, own->purged_to)
                                             : set.rwset);
      update.AddProved(kept);
      update.NotePolicies(set.rwset);
      compared.rest.clear();
    }
    base::IndexBatch removal;
    if (compared.rest.empty()) {
      job_.binding.earlier().Remove(place, set.ledger, removal);
      was_committed = true;
    } else if (!compared.proved.empty()) {
      job_.binding.earlier().Put(place, {set.ledger, compared.rest}, removal);
    } else {
      continue;
    }
    update.Discard(set.rwset, std::move(removal));
  }
  return was_committed;
}

// The imported sets go in any case, because the Fabric peer's store still has them.
Result<void> BlockStep::Write() {
  for (const auto& [place, rwset] : imported_) {
    if (settled_.contains(place)) continue;
    base::IndexBatch removal;
    job_.imported.Remove(place, removal);
    store_.Erase(std::move(removal), place.block);
  }
  return store_.Write();
}

// ---- Blocks before the snapshot

Result<void> BlockStep::LookAtSnapshot(std::uint64_t number) {
  GRAPEVINE_TRY(LoadWaiting(number));
  GRAPEVINE_ASSIGN(auto&& sets, job_.snapshot.Take(number, store_.batch()));
  for (const auto& [place, rwset] : imported_) sets.try_emplace(place);
  for (const auto& [place, copies] : earlier_) sets.try_emplace(place);
  for (auto& [place, keys] : sets) {
    snapshot_keys_ += std::max<std::size_t>(keys.key_hashes.size() / kSetHashBytes, 1);
    settled_.insert(place);
    GRAPEVINE_TRY(LookAtSnapshotSet(place, std::move(keys)));
  }
  return Write();
}

// `keys` is empty if the snapshot has none of this set, or if they were taken before.
Result<void> BlockStep::LookAtSnapshotSet(const SetPlace& place, SnapshotKeys keys, ByteView pushed) {
  const auto rights = job_.rights.Find({place.chaincode, place.collection}, place.block);
  GRAPEVINE_ASSIGN(const auto& known, rights ? store_.FindMissing(place) : std::unexpected(rights.error()));
  MissingRecord record{
      .tx_id = {},
      .hash = {},
      .endorsers = {},
      .facts = {.key_hashes = std::move(keys.key_hashes), .expires_with = rights->ExpiresWith(place.block)},
      .since = job_.now,
      .value_hashes = std::move(keys.value_hashes)};
  if (known && record.value_hashes.empty()) record = *known;
  const SetOfSnapshot committed(record);
  const bool is_over = store_.IsOver(record.facts);
  const bool is_member = rights->IsMember(job_.organization);
  GRAPEVINE_TRY(is_member ? NoteIfRemovedSince(place, is_over) : Result<void>());
  SetUpdate update(store_, job_.chain, place, place, committed.set(), record);
  GRAPEVINE_TRY(OfferWaiting(update, place, is_over));
  if (is_member && !pushed.empty()) update.Offer(pushed);
  GRAPEVINE_ASSIGN(const auto& outcome, update.Finish(is_member && !is_over));
  if (outcome == SetUpdate::Outcome::kNewlyMissing)
    job_.gathered.missing.push_back(DescribeMissing(place, record, *rights));
  return {};
}

// Returns false if the set must stay, because it has a current value but its place cannot be told. Only a current value
// without a policy has the version of its set. Any other set must go, because no purge would find it.
Result<bool> BlockStep::UsePushed(const PushedSet& set) {
  const std::string hashed = state::HashedNamespace(set.name.chaincode, set.name.collection);
  std::set<SetPlace> places;
  bool has_current_value = false;
  for (const WrittenValue& write : WrittenValuesOf(set.rwset)) {
    GRAPEVINE_ASSIGN(const auto& key, job_.chain.Get(hashed, crypto::Sha256(write.key).view()));
    if (!key || key->value != crypto::Sha256(write.value).view()) continue;
    has_current_value = true;
    const state::Version& version = key->version;
    if (!key->metadata.empty() || version.block >= job_.chain.first_block()) continue;
    places.insert({version.block, version.transaction, set.name.chaincode, set.name.collection});
  }
  if (places.empty()) return !has_current_value;
  Result<void> done = LookAtSnapshotSet(*places.begin(), {}, set.rwset);
  if (done) done = store_.Write();
  return done ? Result<bool>(true) : std::unexpected(done.error());
}

Result<void> BlockStep::UsePushedBeforeSnapshot() {
  std::set<SetName> used;
  auto read = job_.pushed.reader().ForEach([&](const PushedSet& set) -> Result<void> {
    GRAPEVINE_ASSIGN(const auto& is_committed, job_.chain.HasTransaction(set.name.tx_id));
    const auto location = job_.chain.FindTransaction(set.name.tx_id);
    if (!location && location.error().code != ErrorCode::kNotFound) return std::unexpected(location.error());
    if (!is_committed || (location && location->block >= job_.chain.first_block())) return {};
    GRAPEVINE_ASSIGN(const auto& is_used, UsePushed(set));
    if (is_used) used.insert(set.name);
    return {};
  });
  if (!read) return read;
  for (const SetName& name : used) {
    base::IndexBatch removal;
    GRAPEVINE_TRY(job_.pushed.Take(name, {}, removal));
    store_.Erase(std::move(removal), 0);
  }
  return store_.Write();
}

// ---- Copies from other peers

Result<BlockStep::Receipt> BlockStep::Receive(const SetPlace& place, ByteView rwset) {
  GRAPEVINE_ASSIGN(auto&& missing, store_.FindMissing(place));
  if (!missing) return Receipt::kWhole;
  MissingRecord& record = *missing;
  const auto take = [&](const CommittedSet& set, const SetPlace& origin) -> Result<Receipt> {
    GRAPEVINE_TRY(store_.Write());
    SetUpdate update(store_, job_.chain, place, origin, set, record);
    GRAPEVINE_TRY(OfferWaiting(update, place, false));
    const bool is_wrong = update.Offer(rwset).is_wrong;
    update.NoteClaimedPolicies(rwset);
    GRAPEVINE_ASSIGN(const auto& outcome, update.Finish(/*is_wanted=*/true));
    if (outcome == SetUpdate::Outcome::kWhole) return Receipt::kWhole;
    return is_wrong ? Receipt::kWrong : Receipt::kPartial;
  };
  if (place.block < job_.chain.first_block()) return take(SetOfSnapshot(record).set(), place);
  // The usual answer needs no block.
  if (crypto::Sha256(rwset).view() == record.hash && NamedKeyHashes(rwset) == record.facts.key_hashes &&
      HashValues(rwset) == record.value_hashes) {
    const Result<void> held = store_.Hold(place, rwset, record.facts, /*was_missing=*/true);
    return held ? Result<Receipt>(Receipt::kWhole) : std::unexpected(held.error());
  }
  if (place.block >= job_.chain.height()) return Receipt::kPartial;  // The world state is being rebuilt.
  GRAPEVINE_ASSIGN(const auto& set, FindInBlock(place));
  if (!set) return Receipt::kWrong;
  const auto origin = FindOrigin(job_.chain, *job_.received_block, place);
  return origin ? take(*set, *origin) : std::unexpected(origin.error());
}

Result<std::optional<CommittedSet>> BlockStep::FindInBlock(const SetPlace& place) {
  std::optional<validation::ParsedBlock>& block = job_.received_block;
  if (!block || block->number() != place.block) {
    GRAPEVINE_ASSIGN(block, ReadParsed(job_.chain, place.block));
  }
  if (place.transaction >= block->transactions.size()) return std::nullopt;
  for (CommittedSet& set : FindCommittedSets(block->transactions[place.transaction])) {
    if (set.chaincode == place.chaincode && set.collection == place.collection) return std::move(set);
  }
  return std::nullopt;
}

// A snapshot cannot prove the place, so a peer could claim many places for a value. Only the first one is stored.
Result<void> BlockStep::ReceiveValues(const SetPlace& asked, const SetPlace& place, ByteView rwset) {
  if (CollectionOf(place) != CollectionOf(asked) || place >= asked || place.block >= job_.chain.height()) return {};
  GRAPEVINE_TRY(store_.Write());
  ValueFinder values(store_, CollectionOf(place));
  std::set<std::string, std::less<>> lacking;
  for (std::string& hash : WrittenKeyHashes(rwset)) {
    GRAPEVINE_ASSIGN(const auto& key, job_.chain.KeyOf(place.chaincode, place.collection, hash));
    if (!key) continue;
    GRAPEVINE_ASSIGN(const auto& held, values.Find(*key, {key->block, key->transaction}));
    if (!held) lacking.insert(std::move(hash));
  }
  if (lacking.empty()) return {};
  const std::string part = WithoutKeys(rwset, [&](ByteView hash) { return !lacking.contains(hash); });
  const Result<void> taken =
      place.block < job_.chain.first_block() ? LookAtSnapshotSet(place, {}, part) : TakeRenewed(place, part);
  return taken ? store_.Write() : taken;
}

// Takes values from an expired set. The next expiry removes those that no policy has renewed.
Result<void> BlockStep::TakeRenewed(const SetPlace& place, ByteView rwset) {
  const auto rights = job_.rights.Find(CollectionOf(place), place.block);
  GRAPEVINE_ASSIGN(const auto& set, rights ? FindInBlock(place) : std::unexpected(rights.error()));
  if (!set) return {};
  GRAPEVINE_ASSIGN(const auto& origin, FindOrigin(job_.chain, *job_.received_block, place));
  MissingRecord record;
  record.facts = {.key_hashes = set->key_hashes, .expires_with = rights->ExpiresWith(origin.block)};
  if (!store_.IsOver(record.facts) || !rights->IsMember(job_.organization)) return {};
  SetUpdate update(store_, job_.chain, place, origin, *set, record);
  GRAPEVINE_TRY(update.Load());
  update.Offer(rwset);
  const auto outcome = update.Finish(/*is_wanted=*/false);
  return outcome ? Result<void>() : std::unexpected(outcome.error());
}

}  // namespace grapevine::privatestore
