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

using HeldSets = std::map<SetPlace, std::string>;

// Remembers the verdict on each collection of a block, and its terms for as long as later blocks have the same ones.
class Visibility {
 public:
  Visibility(const CommittedReader& reader, follower::JudgedState& chain, const IsMemberBy& is_member)
      : reader_(reader), chain_(chain), is_member_(is_member) {}

  // Returns the visible ones of a block's sets, by their transactions.
  Result<TransactionSets> Select(HeldSets sets) {
    std::map<std::uint64_t, ::rwset::TxPvtReadWriteSet> transactions;
    for (auto& [place, rwset] : sets) {
      const auto visible = IsVisible(place);
      if (!visible) return std::unexpected(visible.error());
      if (*visible) AddSet(place, std::move(rwset), transactions[place.transaction]);
    }
    TransactionSets selected;
    for (const auto& [index, transaction] : transactions) selected[index] = transaction.SerializeAsString();
    return selected;
  }

 private:
  struct Known {
    std::optional<std::uint64_t> block;
    std::string package;
    std::optional<CollectionTerms> terms;
    bool is_visible = false;
  };

  Result<bool> IsVisible(const SetPlace& place) {
    Known& known = known_[CollectionOf(place)];
    if (known.block == place.block) return known.is_visible;
    auto package = chain_.CollectionsFor(place.chaincode, place.block);
    if (!package) return std::unexpected(package.error());
    if (!known.block || known.package != *package) {
      known.package = std::move(*package);
      known.terms = FindCollection(known.package, place.collection);
    }
    const auto& terms = known.terms;
    known.block = place.block;
    known.is_visible =
        terms && (reader_.IsInOutage(place.block) || !HasExpired(place.block, terms->block_to_live, chain_.height())) &&
        (!terms->member_only_read || is_member_(terms->member_policy));
    return known.is_visible;
  }

  const CommittedReader& reader_;
  follower::JudgedState& chain_;
  const IsMemberBy& is_member_;
  std::map<CollectionName, Known> known_;
};

// Reads the sets of a run's blocks in one scan. Returns none if that fails, or if the first block needs more than the
// scan: during an outage, and while sets are lost.
std::vector<HeldSets> ScanRun(const CommittedReader& reader, std::uint64_t first, std::uint64_t end,
                              std::size_t max_bytes) {
  const auto is_whole = [&] {
    const auto progress = reader.ReadProgress();
    return progress && progress->lost_to <= first && reader.CheckNothingLost(first);
  };
  while (end > first && reader.IsInOutage(end - 1)) --end;
  if (end == first || !is_whole()) return {};
  std::vector<HeldSets> blocks;
  std::size_t bytes = 0;
  const auto scanned = reader.ForEachHeld(first, end, [&](const SetPlace& place, base::ByteView rwset) {
    if (bytes >= max_bytes && place.block >= first + blocks.size()) {
      end = place.block;
      return false;
    }
    blocks.resize(place.block - first + 1);
    blocks.back().emplace(place, rwset);
    bytes += rwset.size();
    return true;
  });
  // Another thread may have recovered the store since the first check.
  blocks.resize(scanned && is_whole() ? end - first : 0);
  return blocks;
}

}  // namespace

void AddSet(const SetPlace& place, std::string rwset, ::rwset::TxPvtReadWriteSet& transaction) {
  auto& parts = *transaction.mutable_ns_pvt_rwset();
  if (parts.empty() || parts.rbegin()->namespace_() != place.chaincode) parts.Add()->set_namespace_(place.chaincode);
  auto* collection = parts.rbegin()->add_collection_pvt_rwset();
  collection->set_collection_name(place.collection);
  collection->set_rwset(std::move(rwset));
}

Result<VisibleSets> ReadVisibleSets(const CommittedReader& reader, follower::JudgedState& chain, std::uint64_t block,
                                    const IsMemberBy& is_member) {
  if (auto whole = reader.CheckNothingLost(block); !whole) return std::unexpected(whole.error());
  HeldSets held;
  const auto visited = reader.ForEachHeld(
      block, block + 1, [&](const SetPlace& place, base::ByteView rwset) { return held.emplace(place, rwset).second; });
  // The store is read first, so that a set is found although it is just expiring.
  auto all = visited ? reader.ReadExpiredInOutage(block) : std::unexpected(visited.error());
  if (!all) return std::unexpected(all.error());
  all->merge(held);
  auto transactions = Visibility(reader, chain, is_member).Select(std::move(*all));
  if (!transactions) return std::unexpected(transactions.error());
  // Another thread may have recovered the store since the first check.
  if (auto whole = reader.CheckNothingLost(block); !whole) return std::unexpected(whole.error());
  VisibleSets sets{.transactions = std::move(*transactions)};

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

Result<std::vector<TransactionSets>> ReadVisibleRun(const CommittedReader& reader, follower::JudgedState& chain,
                                                    std::uint64_t first, std::uint64_t end, std::size_t max_bytes,
                                                    const IsMemberBy& is_member) {
  std::vector<HeldSets> scanned = ScanRun(reader, first, end, max_bytes);
  if (!scanned.empty()) end = first + scanned.size();
  Visibility visibility(reader, chain, is_member);
  const auto sets_of = [&](std::uint64_t block) -> Result<TransactionSets> {
    if (!scanned.empty()) return visibility.Select(std::move(scanned[block - first]));
    auto sets = ReadVisibleSets(reader, chain, block, is_member);
    if (!sets) return std::unexpected(sets.error());
    return std::move(sets->transactions);
  };
  std::vector<TransactionSets> run;
  for (std::size_t bytes = 0; first + run.size() < end && (run.empty() || bytes < max_bytes);) {
    auto sets = sets_of(first + run.size());
    if (!sets && !run.empty()) break;  // A later run that begins with this block gets the error.
    if (!sets) return std::unexpected(sets.error());
    for (const auto& [index, set] : run.emplace_back(std::move(*sets))) bytes += set.size();
  }
  return run;
}

}  // namespace grapevine::privatedata
