#include "privatedata/reading/visible_sets.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "privatedata/sets/collection_policy.h"
#include "privatedata/sets/collection_rights.h"

namespace grapevine::privatedata {

using base::Result;

namespace {

// Remembers the verdict on each collection of the block.
class Visibility {
 public:
  Visibility(CommittedChain& chain, std::uint64_t block, const IsMemberBy& is_member, bool is_in_outage)
      : chain_(chain), block_(block), is_member_(is_member), is_in_outage_(is_in_outage) {}

  Result<bool> IsVisible(const SetPlace& place) {
    const CollectionName name(place.chaincode, place.collection);
    if (const auto known = known_.find(name); known != known_.end()) return known->second;
    const auto package = chain_.CollectionsFor(place.chaincode, block_);
    if (!package) return std::unexpected(package.error());
    const auto terms = FindCollection(*package, place.collection);
    const bool visible = terms && (is_in_outage_ || !HasExpired(block_, terms->block_to_live, chain_.height())) &&
                         (!terms->member_only_read || is_member_(terms->member_policy));
    return known_.emplace(name, visible).first->second;
  }

 private:
  CommittedChain& chain_;
  std::uint64_t block_;
  const IsMemberBy& is_member_;
  bool is_in_outage_;
  std::map<CollectionName, bool> known_;
};

}  // namespace

void AddSet(const SetPlace& place, std::string rwset, ::rwset::TxPvtReadWriteSet& transaction) {
  auto& parts = *transaction.mutable_ns_pvt_rwset();
  if (parts.empty() || parts.rbegin()->namespace_() != place.chaincode) parts.Add()->set_namespace_(place.chaincode);
  auto* collection = parts.rbegin()->add_collection_pvt_rwset();
  collection->set_collection_name(place.collection);
  collection->set_rwset(std::move(rwset));
}

Result<VisibleSets> ReadVisibleSets(const CommittedReader& reader, CommittedChain& chain, std::uint64_t block,
                                    const IsMemberBy& is_member) {
  if (auto whole = reader.CheckNothingLost(block); !whole) return std::unexpected(whole.error());
  std::map<SetPlace, std::string> held;
  const auto visited = reader.ForEachHeld(
      block, block + 1, [&](const SetPlace& place, base::ByteView rwset) { return held.emplace(place, rwset).second; });
  // The store is read first, so that a set is found although it is just expiring.
  auto all = visited ? reader.ReadExpiredInOutage(block) : std::unexpected(visited.error());
  if (!all) return std::unexpected(all.error());
  all->merge(held);
  std::map<std::uint64_t, ::rwset::TxPvtReadWriteSet> transactions;
  Visibility visibility(chain, block, is_member, reader.IsInOutage(block));
  for (auto& [place, rwset] : *all) {
    const auto visible = visibility.IsVisible(place);
    if (!visible) return std::unexpected(visible.error());
    if (*visible) AddSet(place, std::move(rwset), transactions[place.transaction]);
  }
  // Another thread may have recovered the store since the first check.
  if (auto whole = reader.CheckNothingLost(block); !whole) return std::unexpected(whole.error());
  VisibleSets sets;
  for (const auto& [index, transaction] : transactions) sets.transactions[index] = transaction.SerializeAsString();

  std::optional<SetPlace> last = SetPlace{
      .block = block + 1, .transaction = std::numeric_limits<std::uint64_t>::max(), .chaincode = {}, .collection = {}};
  constexpr std::size_t kPart = 100;
  for (bool more = true; more;) {
    const auto missing = reader.ListMissing(last, kPart);
    if (!missing) return std::unexpected(missing.error());
    more = missing->size() == kPart;
    for (const auto& [place, record] : *missing) {
      more = more && place.block == block;
      if (place.block == block) sets.missing_since = std::max(sets.missing_since, record.since);
      last = place;
    }
  }
  return sets;
}

}  // namespace grapevine::privatedata
