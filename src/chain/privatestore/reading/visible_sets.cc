#include "privatestore/reading/visible_sets.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "ledger/transaction_codes.h"
#include "privatestore/reading/completeness.h"
#include "privatestore/sets/collection_policy.h"
#include "privatestore/sets/collection_rights.h"
#include "privatestore/sets/committed_sets.h"
#include "privatestore/store/query_guard.h"
#include "validation/parsed_block.h"
#include "validation/validation_code.h"

namespace grapevine::privatestore {

using base::Result;

namespace {

using HeldSets = std::map<SetPlace, std::string>;

// Remembers the verdict on each collection of a block.
class Visibility {
 public:
  Visibility(const CommittedReader& reader, committer::StateView& chain, const IsMemberBy& is_member)
      : reader_(reader), chain_(chain), is_member_(is_member) {}

  // Returns the visible ones of a block's sets, by their transactions.
  Result<TransactionSets> Select(HeldSets sets) {
    std::map<std::uint64_t, ::rwset::TxPvtReadWriteSet> transactions;
    for (auto& [place, rwset] : sets) {
      GRAPEVINE_ASSIGN(const auto& visible, IsVisible(place));
      if (visible) AddSet(place, std::move(rwset), transactions[place.transaction]);
    }
    TransactionSets selected;
    for (const auto& [index, transaction] : transactions) selected[index] = transaction.SerializeAsString();
    return selected;
  }

  // Fails with kUnavailable if the block lacks a valid transaction's set that the listener could still get. Call it
  // before the sets are read, because a missing set may arrive at any time.
  Result<void> CheckNothingMissing(std::uint64_t block) {
    if (reader_.guard() == nullptr) return {};
    const auto progress = reader_.ReadProgress();
    GRAPEVINE_ASSIGN(const auto& missing, progress ? reader_.MissingIn(block) : std::unexpected(progress.error()));
    // The store has no records of the sets that it lacks of a block that it has yet to look at.
    const bool is_unseen = block >= progress->older && block < progress->older_end;
    if (missing.empty() && (!is_unseen || chain_.IsPublic(block))) return {};
    auto bytes = chain_.Read(block);
    GRAPEVINE_ASSIGN(const auto& parsed,
                     bytes ? validation::ParsedBlock::Parse(std::move(*bytes)) : std::unexpected(bytes.error()));
    const base::ByteView codes = ledger::TransactionCodes(parsed.view).value_or("");
    for (std::size_t i = 0; i < codes.size(); ++i) {
      if (static_cast<validation::Code>(codes[i]) != validation::Code::kValid) continue;
      for (const CommittedSet& set : FindCommittedSets(parsed.transactions[i])) {
        const SetPlace place{block, i, std::string(set.chaincode), std::string(set.collection)};
        const bool is_missing = std::ranges::find(missing, place) != missing.end();
        GRAPEVINE_ASSIGN(const auto& is_due,
                         is_missing || (is_unseen && !set.key_hashes.empty()) ? IsDue(place, is_missing) : false);
        if (!is_due) continue;
        return base::Fail(base::ErrorCode::kUnavailable,
                          "this peer lacks private data of collection '{}' from block {}, transaction {}: start a peer "
                          "that has it, or run `grapevine privatedata accept-loss`",
                          place.collection, block, parsed.transactions[i].id);
      }
    }
    return {};
  }

 private:
  struct Known {
    std::optional<std::uint64_t> block;
    bool is_visible = false;
  };

  Result<bool> IsVisible(const SetPlace& place) {
    Known& known = known_[CollectionOf(place)];
    if (known.block == place.block) return known.is_visible;
    GRAPEVINE_ASSIGN(const auto& found, FindCollection(chain_, CollectionOf(place), place.block));
    const std::optional<CollectionTerms>& terms = found;
    known.block = place.block;
    known.is_visible =
        terms && (reader_.IsInOutage(place.block) || !HasExpired(place.block, terms->block_to_live, chain_.height())) &&
        (!terms->member_only_read || is_member_(terms->member_policy));
    return known.is_visible;
  }

  // Returns whether the set is absent, the listener may see it and this peer may fetch it, and it has neither expired
  // nor been accepted as lost.
  Result<bool> IsDue(const SetPlace& place, bool is_missing) {
    if (auto is_visible = IsVisible(place); !is_visible || !*is_visible) return is_visible;
    const auto rights = RightsFinder(chain_).Find(CollectionOf(place), place.block);
    GRAPEVINE_ASSIGN(const auto& accepted_end,
                     rights ? FindAcceptedEnd(reader_, CollectionOf(place)) : std::unexpected(rights.error()));
    if (place.block < accepted_end || !rights->IsMember(reader_.guard()->organization) ||
        HasExpired(place.block, rights->block_to_live, chain_.height())) {
      return false;
    }
    if (is_missing) return true;
    GRAPEVINE_ASSIGN(const auto& held, reader_.Read(place));
    return !held.has_value();
  }

  const CommittedReader& reader_;
  committer::StateView& chain_;
  const IsMemberBy& is_member_;
  std::map<CollectionName, Known> known_;
};

// Reads the sets of a run's blocks in one scan. Returns none if that fails, or if the first block needs more than the
// scan: during an outage, and if it may lack sets.
std::vector<HeldSets> ScanRun(const CommittedReader& reader, std::uint64_t first, std::uint64_t end,
                              std::size_t max_bytes) {
  const auto is_whole = [&] {
    const auto progress = reader.ReadProgress();
    return progress && progress->lost_to <= first && reader.CheckNothingLost(first);
  };
  while (end > first && reader.IsInOutage(end - 1)) --end;
  const auto seen = reader.ReadProgress();
  const auto missing = reader.ListLaterMissing({std::max<std::uint64_t>(first, 1) - 1, 0, {}, {}}, 1);
  if (!seen || !missing) return {};
  if (seen->older < seen->older_end && first < seen->older_end) end = std::clamp(seen->older, first, end);
  if (!missing->empty()) end = std::clamp(missing->front().first.block, first, end);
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

Result<TransactionSets> ReadVisibleSets(const CommittedReader& reader, committer::StateView& chain, std::uint64_t block,
                                        const IsMemberBy& is_member) {
  GRAPEVINE_TRY(reader.CheckNothingLost(block));
  Visibility visibility(reader, chain, is_member);
  GRAPEVINE_TRY(visibility.CheckNothingMissing(block));
  HeldSets held;
  const auto visited = reader.ForEachHeld(
      block, block + 1, [&](const SetPlace& place, base::ByteView rwset) { return held.emplace(place, rwset).second; });
  // The store is read first, so that a set is found although it is just expiring.
  GRAPEVINE_ASSIGN(auto&& all, visited ? reader.ReadExpiredInOutage(block) : std::unexpected(visited.error()));
  all.merge(held);
  auto transactions = visibility.Select(std::move(all));
  if (!transactions) return std::unexpected(transactions.error());
  // Another thread may have recovered the store since the first check.
  GRAPEVINE_TRY(reader.CheckNothingLost(block));
  return transactions;
}

Result<std::vector<TransactionSets>> ReadVisibleRun(const CommittedReader& reader, committer::StateView& chain,
                                                    std::uint64_t first, std::uint64_t end, std::size_t max_bytes,
                                                    const IsMemberBy& is_member) {
  std::vector<HeldSets> scanned = ScanRun(reader, first, end, max_bytes);
  if (!scanned.empty()) end = first + scanned.size();
  Visibility visibility(reader, chain, is_member);
  const auto sets_of = [&](std::uint64_t block) -> Result<TransactionSets> {
    if (!scanned.empty()) return visibility.Select(std::move(scanned[block - first]));
    return ReadVisibleSets(reader, chain, block, is_member);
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

}  // namespace grapevine::privatestore
