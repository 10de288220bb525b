#include "privatedata/reading/previous_values.h"

#include <algorithm>

#include "crypto/hash.h"
#include "privatedata/sets/collection_rights.h"
#include "privatedata/sets/committed_sets.h"
#include "privatedata/sets/set_proof.h"
#include "validation/chaincode_definitions.h"
#include "validation/validation_code.h"

namespace grapevine::privatedata {

using base::ByteView;
using base::Result;
using follower::PrivateValue;

namespace {

// Neighbouring keys often have the same transactions, so a query remembers about this much of them.
constexpr std::size_t kMaxCachedChangeBytes = std::size_t{16} << 20;
constexpr std::size_t kVersionsAtOnce = 32;

}  // namespace

std::unexpected<base::Error> PreviousValues::Refuse(std::uint64_t block) const {
  return base::Fail(base::ErrorCode::kUnavailable,
                    "private data matching public hash version is not available: this peer lacks a value of "
                    "collection '{}' from block {}; try again, or ask another peer",
                    collection_.second, block);
}

Result<std::optional<std::string>> PreviousValues::FindRow(ByteView key, const state::Version& current,
                                                           const RemovedValues& removed, query::Effort& effort) {
  // Chaincodes could not be launched if one missing approval made the list of approvals fail.
  if (collection_.first == validation::kLifecycleNamespace) return std::nullopt;
  const OutdatedRows* const rules = sets_.heights_ == nullptr ? nullptr : &sets_.heights_->outdated_rows();
  if (rules != nullptr && rules->are_refused) return Refuse(current.block);
  auto previous = Find(key, current, effort);
  if (!previous) return std::unexpected(previous.error());
  if (!*previous) {
    if (removed.HasExpiredInOutage(key)) return Refuse(current.block);
    return std::nullopt;
  }
  if (rules != nullptr && rules->report && !std::exchange(is_reported_, true)) {
    rules->report({current.block, current.transaction, collection_.first, collection_.second});
  }
  return std::move((*previous)->value);
}

// Lists the transactions before `end` that name the key, newest first.
Result<std::vector<state::Version>> PreviousValues::ListVersions(const std::string& key_hash,
                                                                 const state::Version& end) const {
  const std::string prefix = sets_.Key(kKeyKind, CollectionKey(collection_) + key_hash);
  std::vector<state::Version> versions;
  const auto scanned = sets_.index_->ScanBackward(prefix, prefix + VersionKey(end.block, end.transaction),
                                                  [&](ByteView record, ByteView) {
                                                    record.remove_prefix(prefix.size());
                                                    if (const auto version = TakeVersion(record))
                                                      versions.push_back({version->first, version->second});
                                                    return versions.size() < kVersionsAtOnce;
                                                  });
  if (!scanned) return std::unexpected(scanned.error());
  return versions;
}

// Purges and expiry remove older sets first, so a value that is still listed has no later deletion that was not.
Result<std::optional<PrivateValue>> PreviousValues::Find(ByteView key, const state::Version& current,
                                                         query::Effort& effort) {
  if (current.block < state_.first_block()) return std::nullopt;
  Search search{.key_hash = crypto::Sha256(key).ToString(), .effort = effort};
  auto versions = ListVersions(search.key_hash, {current.block, current.transaction + 1});
  // A former member has no records of the later transactions, which may have deleted the key.
  if (versions && (versions->empty() || versions->front() != current)) return std::nullopt;
  Result<bool> goes_on = true;
  for (std::size_t i = 1; goes_on.value_or(false); ++i) {
    if (i > kMaxVersions) return Refuse(current.block);
    if (i % kVersionsAtOnce == 0) versions = ListVersions(search.key_hash, versions->back());
    if (!versions) return std::unexpected(versions.error());
    if (i % kVersionsAtOnce == versions->size()) break;
    const state::Version& at = (*versions)[i % kVersionsAtOnce];
    goes_on = at.block < state_.first_block() ? LookAtSnapshot(at, search) : LookAt(at, search);
  }
  if (!goes_on) return std::unexpected(goes_on.error());
  const auto is_usable = search.found ? IsUsable(search.found->version.block, search.renewed, current.block) : false;
  if (!is_usable) return std::unexpected(is_usable.error());
  if (!*is_usable) return std::nullopt;
  return std::move(search.found);
}

Result<bool> PreviousValues::LookAt(const state::Version& version, Search& search) {
  const auto changes = ChangesAt(version, search.effort);
  if (!changes) return std::unexpected(changes.error());
  if (!(*changes)->is_valid) return true;
  if ((*changes)->deletions.contains(search.key_hash)) return false;
  if (const auto value = (*changes)->values.find(search.key_hash); value != (*changes)->values.end()) {
    search.found = PrivateValue{.value = value->second, .version = version};
    return false;
  }
  search.renewed = (*changes)->policies.contains(search.key_hash) ? std::max(search.renewed, version.block) : 0;
  return true;
}

// Only the value that the snapshot had counts, because the ledger cannot tell what became of the others.
Result<bool> PreviousValues::LookAtSnapshot(const state::Version& version, Search& search) {
  const auto record = sets_.index_->Get(sets_.Key(kSnapshotKeyKind, CollectionKey(collection_) + search.key_hash));
  if (!record) return std::unexpected(record.error());
  ByteView value_hash = *record ? ByteView(**record) : ByteView();
  const auto last = TakeVersion(value_hash);
  if (!last) return false;
  const auto changes = ChangesAt(version, search.effort);
  if (!changes) return std::unexpected(changes.error());
  const auto value = (*changes)->values.find(search.key_hash);
  if (value == (*changes)->values.end() || crypto::Sha256(value->second).view() != value_hash) return true;
  search.found = PrivateValue{.value = value->second, .version = {last->first, last->second}};
  return false;
}

// The result is valid until the next call.
Result<const PreviousValues::Changes*> PreviousValues::ChangesAt(const state::Version& version, query::Effort& effort) {
  effort.Spend(kBytesOfValueRecord);
  if (const auto known = cache_.find(version); known != cache_.end()) return &known->second;
  Changes changes;
  const auto bytes = ReadChanges(version, changes);
  if (!bytes) return std::unexpected(bytes.error());
  effort.Spend(*bytes);
  if (beyond_bound_) cache_.erase(*beyond_bound_);
  if (cached_bytes_ > kMaxCachedChangeBytes) beyond_bound_ = version;
  cached_bytes_ += *bytes;
  return &cache_.emplace(version, std::move(changes)).first->second;
}

// Returns the size of the changes. A transaction from before the snapshot may be invalid.
Result<std::size_t> PreviousValues::ReadChanges(const state::Version& version, Changes& changes) const {
  const bool has_block = version.block >= state_.first_block();
  if (has_block) {
    const auto verdict = state_.state()->VerdictOf(version.block);
    if (!verdict) return std::unexpected(verdict.error());
    changes.is_valid = *verdict && version.transaction < (*verdict)->codes.size() &&
                       (*verdict)->codes[version.transaction] == static_cast<char>(validation::Code::kValid);
    if (!changes.is_valid) return kBytesOfValueRecord;
  }
  const SetPlace place{version.block, version.transaction, collection_.first, collection_.second};
  const auto missing = sets_.FindMissing(place);
  const auto held = missing ? sets_.Read(place) : std::unexpected(missing.error());
  if (!held) return std::unexpected(held.error());
  const ByteView rwset = *held ? ByteView(**held) : ByteView();
  for (const std::string& key : KeysWithMetadata(rwset)) changes.policies.insert(crypto::Sha256(key).ToString());
  for (const WrittenValue& write : WrittenValuesOf(rwset)) {
    const std::string hash = crypto::Sha256(write.key).ToString();
    if (write.value.empty()) changes.deletions.insert(hash);
    changes.values[hash] = write.value;
  }
  if (has_block && (*missing || !*held)) {
    if (auto read = ReadHashes(version, changes); !read) return std::unexpected(read.error());
  }
  return rwset.size() +
         kBytesOfValueRecord * (1 + changes.values.size() + changes.deletions.size() + changes.policies.size());
}

// Only its block tells which keys a missing set deletes.
Result<void> PreviousValues::ReadHashes(const state::Version& version, Changes& changes) const {
  const auto envelope = state_.ReadEnvelope({.block = version.block, .index = version.transaction});
  if (!envelope) return std::unexpected(envelope.error());
  const validation::Transaction transaction = validation::ParseTransaction(*envelope);
  for (const CommittedSet& set : FindCommittedSets(transaction)) {
    if (set.chaincode != collection_.first || set.collection != collection_.second) continue;
    for (const ByteView hash : SplitHashes(set.key_hashes)) changes.policies.emplace(hash);
    for (const state::KeyWrite* write : set.writes) {
      changes.policies.erase(std::string(write->key));
      if (write->is_delete || write->is_purge) changes.deletions.emplace(write->key);
    }
  }
  return {};
}

// Returns whether a value has not expired. Fails while the store may not know all transactions since. The arguments are
// blocks.
Result<bool> PreviousValues::IsUsable(std::uint64_t written, std::uint64_t renewed, std::uint64_t replaced) {
  if (!block_to_live_) {
    const auto package = state_.CollectionsFor(collection_.first, replaced);
    if (!package) return std::unexpected(package.error());
    const auto terms = FindCollection(*package, collection_.second);
    block_to_live_ = terms ? terms->block_to_live : 0;
  }
  if (HasExpired(std::max(written, renewed), *block_to_live_, state_.height())) return false;
  const auto progress = sets_.ReadProgress();
  if (!progress) return std::unexpected(progress.error());
  const bool is_known = std::max(progress->older, written) >= std::min(progress->older_end, replaced);
  if (!is_known && !progress->is_comparing) return Refuse(replaced);
  return true;
}

}  // namespace grapevine::privatedata
