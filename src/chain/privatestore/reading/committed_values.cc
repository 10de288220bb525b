#include "privatestore/reading/committed_values.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "base/error_texts.h"
#include "crypto/hash.h"
#include "privatestore/reading/completeness.h"
#include "privatestore/reading/value_cursor.h"
#include "privatestore/sets/collection_policy.h"
#include "privatestore/store/query_guard.h"
#include "privatestore/store/removed_sets.h"

namespace grapevine::privatestore {

using base::ByteView;
using base::Result;

namespace {

// Returns what a transaction wrote in a collection, or nothing if that is not here.
Result<std::optional<std::string>> ReadWrites(const CommittedReader& sets, ByteView chaincode, ByteView collection,
                                              const state::Version& version) {
  return sets.Read({version.block, version.transaction, std::string(chaincode), std::string(collection)});
}

std::unexpected<base::Error> StoreIsOpening() {
  return base::Fail(base::ErrorCode::kUnavailable, "{}", texts::kStoreIsOpening);
}

}  // namespace

Result<std::optional<KeyValue>> CommittedValues::Find(ByteView chaincode, ByteView collection, ByteView key) const {
  const std::string key_hash = crypto::Sha256(key).ToString();
  GRAPEVINE_ASSIGN(const auto& known, state_.Get(state::HashedNamespace(chaincode, collection), key_hash));
  if (!known) return std::nullopt;
  // Nothing: the transaction says nothing of the value, or its set is not here.
  const auto find = [&](const state::Version& version) -> Result<std::optional<KeyValue>> {
    auto copy =
        ReadCopiedValue(*sets_.index_, sets_.prefix_,
                        {version.block, version.transaction, std::string(chaincode), std::string(collection)}, key);
    if (!copy) return std::unexpected(copy.error());
    if (*copy && crypto::Sha256(**copy).view() == known->value) {
      return KeyValue{.value = std::move(**copy), .version = known->version};
    }
    GRAPEVINE_ASSIGN(const auto& set, ReadWrites(sets_, chaincode, collection, version));
    if (!set) return std::nullopt;
    const std::vector<WrittenValue> writes = WrittenValuesOf(*set);
    const auto write = std::ranges::find(writes, key, &WrittenValue::key);
    if (write == writes.end()) return std::nullopt;
    const bool is_current = crypto::Sha256(write->value).view() == known->value;
    if (!is_current && version == known->version) return std::nullopt;  // not that of this transaction
    return KeyValue{.value = std::string(write->value), .version = is_current ? known->version : version};
  };
  auto value = find(known->version);
  if (!value || *value) return value;
  // Only its metadata was written since, or the newest value never came. Those that invalid transactions would have
  // written are here, too.
  GRAPEVINE_ASSIGN(const auto& versions, sets_.CandidatesFor(CollectionName(chaincode, collection), key, height_));
  std::optional<KeyValue> outdated;
  for (const state::Version& version : versions) {
    if (version >= known->version) continue;
    value = find(version);
    if (!value || (*value && (*value)->version == known->version)) return value;
    if (*value && !outdated) outdated = std::move(*value);
  }
  auto removed = RemovedValues(sets_.removed(), CollectionName(chaincode, collection), height_).Find(key, known->value);
  if (!removed) return std::unexpected(removed.error());
  if (*removed) return KeyValue{.value = std::move(**removed), .version = known->version};
  return outdated;
}

// Keeps the values of the lowest keys of a range, as far as they fit.
class CommittedValues::FirstValues {
 public:
  FirstValues(std::string start, ByteView end, std::size_t max_bytes)
      : start_(std::move(start)), end_(end), max_bytes_(max_bytes) {}

  bool Wants(ByteView key) const { return key >= start_ && (end_.empty() || key < end_) && !values_.contains(key); }
  // The world state has this hash for the key. Returns whether the value is the current one.
  bool Add(const WrittenValue& write, ByteView value_hash) {
    if (crypto::Sha256(write.value).view() != value_hash) return false;
    if (Wants(write.key)) bytes_ += BytesOf(*values_.emplace(write.key, write.value).first);
    while (bytes_ > max_bytes_ && values_.size() > 1) {
      bytes_ -= BytesOf(*values_.rbegin());
      end_ = std::move(values_.extract(std::prev(values_.end())).key());
      is_cut_ = true;
    }
    return true;
  }

  const auto& values() const { return values_; }
  // Returns the first key that did not fit.
  std::optional<std::string> rest() const { return is_cut_ ? std::optional(end_) : std::nullopt; }

 private:
  using Values = std::map<std::string, std::string, std::less<>>;

  static std::size_t BytesOf(const Values::value_type& entry) {
    constexpr std::size_t kBytesOfNode = 128;
    return kBytesOfNode + entry.first.size() + entry.second.size();
  }

  const std::string start_;
  std::string end_;
  const std::size_t max_bytes_;
  Values values_;
  std::size_t bytes_ = 0;
  bool is_cut_ = false;
};

Result<void> CommittedValues::Scan(ByteView chaincode, ByteView name, ByteView start, ByteView end,
                                   const std::function<bool(ByteView, ByteView)>& visit,
                                   const ScanLimits& limits) const {
  const CollectionName collection(chaincode, name);
  RemovedValues removed(sets_.removed(), collection, height_);
  for (std::optional<std::string> next(start); next;) {
    FirstValues first(std::move(*next), end, limits.max_bytes);
    GRAPEVINE_ASSIGN(const auto& is_small, FindByState(collection, limits.max_keys, first));
    GRAPEVINE_TRY(is_small ? Result<void>() : FindInAllSets(collection, first));
    GRAPEVINE_TRY(removed.Update());
    GRAPEVINE_TRY(AddCurrent(collection, removed.values(), first));
    for (const auto& [key, value] : first.values()) {
      if (!visit(key, value)) return {};
    }
    next = first.rest();
  }
  return {};
}

Result<void> CommittedValues::AddCurrent(const CollectionName& collection, const std::vector<WrittenValue>& writes,
                                         FirstValues& values) const {
  const std::string hashed = state::HashedNamespace(collection.first, collection.second);
  for (const WrittenValue& write : writes) {
    if (!values.Wants(write.key)) continue;
    GRAPEVINE_ASSIGN(const auto& known, state_.Get(hashed, crypto::Sha256(write.key).view()));
    if (known) values.Add(write, known->value);
  }
  return {};
}

Result<void> CommittedValues::FindInAllSets(const CollectionName& collection, FirstValues& values) const {
  Result<void> looked_up;
  const auto walked = sets_.ForEachHeld(0, UINT64_MAX, [&](const SetPlace& place, ByteView rwset) {
    if (place.chaincode != collection.first || place.collection != collection.second) return true;
    looked_up = AddCurrent(collection, WrittenValuesOf(rwset), values);
    return looked_up.has_value();
  });
  return walked ? looked_up : walked;
}

Result<bool> CommittedValues::FindByState(const CollectionName& collection, std::size_t max_keys,
                                          FirstValues& values) const {
  // Groups the keys by the transaction that wrote them last, so that each transaction's set is read once.
  std::map<state::Version, std::map<std::string, std::string>> by_version;  // hash of the key, of the value
  std::size_t count = 0;
  const auto scanned = state_.Scan(state::HashedNamespace(collection.first, collection.second), {}, {},
                                   [&](ByteView key_hash, const state::StoredValue& value) {
                                     by_version[value.version].emplace(key_hash, value.value);
                                     return ++count <= max_keys;
                                   });
  if (!scanned) return std::unexpected(scanned.error());
  if (count > max_keys) return false;
  const auto take = [&](const state::Version& version, std::map<std::string, std::string>& wanted) -> Result<void> {
    GRAPEVINE_ASSIGN(const auto& set, ReadWrites(sets_, collection.first, collection.second, version));
    if (!set) return {};
    for (const WrittenValue& write : WrittenValuesOf(*set)) {
      const auto found = wanted.find(crypto::Sha256(write.key).ToString());
      if (found != wanted.end() && values.Add(write, found->second)) wanted.erase(found);
    }
    return {};
  };
  for (auto& [version, keys] : by_version) {
    GRAPEVINE_TRY(take(version, keys));
    // The remaining keys are those whose metadata was written last.
    for (auto key = keys.begin(); key != keys.end();) {
      std::map<std::string, std::string> wanted = {*key++};
      GRAPEVINE_ASSIGN(const auto& transactions, sets_.TransactionsWith(collection, wanted.begin()->first));
      for (auto one = transactions.rbegin(); one != transactions.rend() && !wanted.empty(); ++one) {
        GRAPEVINE_TRY(take({one->first, one->second}, wanted));
      }
    }
  }
  return true;
}

Result<std::shared_ptr<const committer::StateView>> HeldState::Freeze() const {
  GRAPEVINE_ASSIGN(auto&& moment, AtOneMoment());
  return std::make_shared<const HeldState>(std::move(moment), sets_);
}

Result<std::string> HeldState::CollectionsFor(ByteView chaincode, std::uint64_t block) const {
  if (!collections_) collections_.emplace(*this);
  return collections_->PackageBefore(chaincode, block);
}

Result<std::optional<KeyValue>> HeldState::ReadPrivate(ByteView chaincode, ByteView collection, ByteView key) const {
  if (!sets_) return std::nullopt;
  return sets_->IsOpen() ? CommittedValues(*sets_, *this, height()).Find(chaincode, collection, key) : StoreIsOpening();
}

// If neither organisation has ever been a member, no rows is the right answer. Chaincodes that loop over all
// collections rely on it.
Result<void> HeldState::CheckPrivateQuery(ByteView chaincode, ByteView collection, const std::string& caller) const {
  if (!sets_ || sets_->guard() == nullptr) return {};
  const std::string& own = sets_->guard()->organization;
  const CollectionName name(chaincode, collection);
  auto terms = FindCollection(*this, name, height());
  if (!terms) return std::unexpected(terms.error());
  if (!*terms || (*terms)->IsMember(own)) return {};
  GRAPEVINE_ASSIGN(const auto& keys, KeysOf(chaincode, collection, {}, 1));
  if (keys.empty()) return {};
  GRAPEVINE_ASSIGN(const auto& definitions, committer::CollectionHistory(*this).DefinedIn(chaincode));
  for (auto block = definitions.begin(); !*terms || !((*terms)->IsMember(own) || (*terms)->IsMember(caller)); ++block) {
    if (block == definitions.end()) return {};
    if (terms = FindCollection(*this, name, *block + 1); !terms) return std::unexpected(terms.error());
  }
  return base::Fail(base::ErrorCode::kUnavailable,
                    "this peer's organisation {} is no member of collection '{}', so the answer would lack rows: ask a "
                    "peer of a member",
                    own, collection);
}

Result<void> HeldState::ScanPrivate(ByteView chaincode, ByteView collection, ByteView start, ByteView end,
                                    const VisitPrivate& visit) const {
  if (!sets_) return {};
  const auto cursor =
      OpenPrivate(chaincode, collection, {.columns = {}, .first = std::string(start), .end = std::string(end)});
  if (!cursor) return std::unexpected(cursor.error());
  if (*cursor == nullptr) {
    auto scanned = CommittedValues(*sets_, *this, height()).Scan(chaincode, collection, start, end, visit);
    return scanned ? sets_->CheckNothingLost(CollectionName(chaincode, collection)) : scanned;
  }
  for (query::Effort unbounded;;) {
    GRAPEVINE_ASSIGN(const auto& row, (*cursor)->Next(unbounded));
    if (!row || !visit(row->key, row->value)) return {};
  }
}

Result<std::shared_ptr<committer::PrivateCursor>> HeldState::OpenPrivate(ByteView chaincode, ByteView collection,
                                                                         const query::IndexRange& range) const {
  if (!sets_) return nullptr;
  if (!sets_->IsOpen()) return StoreIsOpening();
  // An unknown value may have any place in an index of fields.
  const QueriedKeys keys = range.columns.empty() ? QueriedKeys{range.first, range.end} : QueriedKeys();
  GRAPEVINE_TRY(CheckQueryMayAnswer(*sets_, *this, CollectionName(chaincode, collection), keys));
  auto cursor = std::make_shared<ValueCursor>(*sets_, *this, CollectionName(chaincode, collection), range);
  GRAPEVINE_ASSIGN(const auto& is_usable, cursor->Open());
  GRAPEVINE_TRY(sets_->CheckNothingLost(CollectionName(chaincode, collection)));
  if (!is_usable) return nullptr;
  return cursor;
}

}  // namespace grapevine::privatestore
