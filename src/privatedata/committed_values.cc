#include "privatedata/committed_values.h"

#include <algorithm>
#include <map>
#include <utility>

#include "crypto/hash.h"
#include "privatedata/value_cursor.h"

namespace grapevine::privatedata {

using base::ByteView;
using base::Result;

namespace {

// Returns what a transaction wrote in a collection, or nothing if that is not here.
Result<std::optional<std::string>> ReadWrites(const CommittedReader& sets, ByteView chaincode, ByteView collection,
                                              const state::Version& version) {
  return sets.Read({version.block, version.transaction, std::string(chaincode), std::string(collection)});
}

std::unexpected<base::Error> StoreIsOpening() {
  return base::Fail(base::ErrorCode::kUnavailable, "the store of private data is being opened");
}

}  // namespace

Result<std::optional<KeyValue>> CommittedValues::Find(ByteView chaincode, ByteView collection, ByteView key) const {
  const std::string key_hash = crypto::Sha256(key).ToString();
  const auto known = state_.Get(state::HashedNamespace(chaincode, collection), key_hash);
  if (!known) return std::unexpected(known.error());
  if (!*known) return std::nullopt;
  // Nothing: the transaction says nothing of the value, or its set is not here.
  const auto find = [&](const state::Version& version) -> Result<std::optional<KeyValue>> {
    const auto set = ReadWrites(sets_, chaincode, collection, version);
    if (!set) return std::unexpected(set.error());
    if (!*set) return std::nullopt;
    const std::vector<WrittenValue> writes = WrittenValuesOf(**set);
    const auto write = std::ranges::find(writes, key, &WrittenValue::key);
    if (write == writes.end()) return std::nullopt;
    const bool is_current = crypto::Sha256(write->value).view() == (*known)->value;
    if (!is_current && version == (*known)->version) return std::nullopt;  // not that of this transaction
    return KeyValue{.value = std::string(write->value), .version = is_current ? (*known)->version : version};
  };
  auto value = find((*known)->version);
  if (!value || *value) return value;
  // Only its metadata was written since, or the newest value never came. Those that invalid transactions would have
  // written are here, too.
  const auto versions = sets_.CandidatesFor(CollectionName(chaincode, collection), key, height_);
  if (!versions) return std::unexpected(versions.error());
  std::optional<KeyValue> outdated;
  for (const state::Version& version : *versions) {
    if (version >= (*known)->version) continue;
    value = find(version);
    if (!value || (*value && (*value)->version == (*known)->version)) return value;
    if (*value && !outdated) outdated = std::move(*value);
  }
  return outdated;
}

Result<void> CommittedValues::Scan(ByteView chaincode, ByteView collection, ByteView start, ByteView end,
                                   const std::function<bool(ByteView, ByteView)>& visit) const {
  // Groups the keys by the transaction that wrote them last, so that each transaction's set is read once.
  std::map<state::Version, std::map<std::string, std::string>> by_version;  // hash of the key, of the value
  const auto scanned = state_.Scan(state::HashedNamespace(chaincode, collection), {}, {},
                                   [&](ByteView key_hash, const state::StoredValue& value) {
                                     by_version[value.version].emplace(key_hash, value.value);
                                     return true;
                                   });
  if (!scanned) return scanned;
  std::map<std::string, std::string> values;
  const auto take = [&](const state::Version& version, std::map<std::string, std::string>& wanted) -> Result<void> {
    const auto set = ReadWrites(sets_, chaincode, collection, version);
    if (!set) return std::unexpected(set.error());
    if (!*set) return {};
    for (const WrittenValue& write : WrittenValuesOf(**set)) {
      const auto found = wanted.find(crypto::Sha256(write.key).ToString());
      if (found == wanted.end() || found->second != crypto::Sha256(write.value).view()) continue;
      wanted.erase(found);
      if (write.key >= start && (end.empty() || write.key < end)) values[std::string(write.key)] = write.value;
    }
    return {};
  };
  for (auto& [version, keys] : by_version) {
    if (auto taken = take(version, keys); !taken) return taken;
    // The remaining keys are those whose metadata was written last.
    for (auto key = keys.begin(); key != keys.end();) {
      std::map<std::string, std::string> wanted = {*key++};
      const auto transactions =
          sets_.TransactionsWith({std::string(chaincode), std::string(collection)}, wanted.begin()->first);
      if (!transactions) return std::unexpected(transactions.error());
      for (auto one = transactions->rbegin(); one != transactions->rend() && !wanted.empty(); ++one) {
        if (auto taken = take({one->first, one->second}, wanted); !taken) return taken;
      }
    }
  }
  for (const auto& [key, value] : values) {
    if (!visit(key, value)) break;
  }
  return {};
}

Result<std::shared_ptr<const follower::JudgedState>> HeldState::Freeze() const {
  auto moment = AtOneMoment();
  if (!moment) return std::unexpected(moment.error());
  return std::make_shared<const HeldState>(std::move(*moment), sets_);
}

Result<std::string> HeldState::CollectionsFor(ByteView chaincode, std::uint64_t block) const {
  if (!collections_) collections_.emplace(*this);
  return collections_->PackageBefore(chaincode, block);
}

Result<std::optional<KeyValue>> HeldState::ReadPrivate(ByteView chaincode, ByteView collection, ByteView key) const {
  if (!sets_) return std::nullopt;
  return sets_->IsOpen() ? CommittedValues(*sets_, *this, height()).Find(chaincode, collection, key) : StoreIsOpening();
}

Result<void> HeldState::ScanPrivate(ByteView chaincode, ByteView collection, ByteView start, ByteView end,
                                    const VisitPrivate& visit) const {
  if (!sets_) return {};
  const auto cursor =
      OpenPrivate(chaincode, collection, {.columns = {}, .first = std::string(start), .end = std::string(end)});
  if (!cursor) return std::unexpected(cursor.error());
  if (*cursor == nullptr) return CommittedValues(*sets_, *this).Scan(chaincode, collection, start, end, visit);
  for (query::Effort unbounded;;) {
    const auto row = (*cursor)->Next(unbounded);
    if (!row) return std::unexpected(row.error());
    if (!*row || !visit((*row)->key, (*row)->value)) return {};
  }
}

Result<std::shared_ptr<follower::PrivateCursor>> HeldState::OpenPrivate(ByteView chaincode, ByteView collection,
                                                                        const query::IndexRange& range) const {
  if (!sets_) return nullptr;
  if (!sets_->IsOpen()) return StoreIsOpening();
  auto cursor = std::make_shared<ValueCursor>(*sets_, *this, CollectionName(chaincode, collection), range);
  const auto is_usable = cursor->Open();
  if (!is_usable) return std::unexpected(is_usable.error());
  if (!*is_usable) return nullptr;
  return cursor;
}

}  // namespace grapevine::privatedata
