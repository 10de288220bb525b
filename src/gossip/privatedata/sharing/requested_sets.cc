#include "privatedata/sharing/requested_sets.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "crypto/hash.h"
#include "msp/block.h"
#include "privatestore/reading/value_finder.h"
#include "privatestore/sets/collection_policy.h"
#include "privatestore/sets/collection_rights.h"
#include "privatestore/sets/committed_sets.h"
#include "privatestore/sets/set_proof.h"

namespace grapevine::privatedata {

using base::Result;
using wire::PrivateDataDigest;

namespace {

// A set as a request's digest names it. There is none if the committed transaction at that place says something else.
struct NamedSet {
  privatestore::SetName name;
  std::optional<std::string> hash;
};

class CommittedNames {
 public:
  // `block` is empty if it is not here.
  explicit CommittedNames(const base::Bytes& block)
      : block_(block), view_(block.empty() ? msp::BlockView() : msp::ParseBlock(block_).value_or(msp::BlockView())) {}

  std::optional<NamedSet> Find(const PrivateDataDigest& digest) {
    NamedSet named{{digest.tx_id, digest.chaincode, digest.collection}, std::nullopt};
    if (digest.tx_in_block < view_.transactions.size()) {
      auto known = transactions_.find(digest.tx_in_block);
      if (known == transactions_.end()) {
        const base::ByteView envelope = view_.transactions[digest.tx_in_block];
        known = transactions_.emplace(digest.tx_in_block, validation::ParseTransaction(envelope)).first;
      }
      const auto sets = privatestore::FindCommittedSets(known->second);
      const auto expected = std::ranges::find_if(sets, [&](const privatestore::CommittedSet& set) {
        return set.chaincode == digest.chaincode && set.collection == digest.collection;
      });
      if (expected == sets.end() || (!digest.tx_id.empty() && digest.tx_id != known->second.id)) return std::nullopt;
      named.name.tx_id = known->second.id;
      named.hash = std::string(expected->hash);
    }
    if (named.name.tx_id.empty()) return std::nullopt;
    return named;
  }

 private:
  base::Bytes block_;
  msp::BlockView view_;
  std::map<std::uint64_t, validation::Transaction> transactions_;  // each is taken apart once
};

bool IsAnswerFinal(const SetReaders& readers, std::uint64_t block) {
  return readers.chain != nullptr && readers.chain->height() >= readers.collections_height &&
         block < readers.waiting_from;
}

// A transaction that sets only a key's policy gives the key its version, but an older set has the value. A requester
// cannot ask for that set if it has expired, or if the requester knows only a snapshot, which has no transaction ids.
// So the older set is added unasked, with its own rights. Fabric's peers ignore it.
Result<void> AddSetsOfValues(const SetReaders& readers, privatestore::RightsFinder& rights,
                             const PrivateDataDigest& digest, base::ByteView rwset, std::vector<FoundSet>& sets) {
  const privatestore::CollectionName collection(digest.chaincode, digest.collection);
  const state::Version own{digest.block, digest.tx_in_block};
  privatestore::ValueFinder values(readers.committed, collection);
  std::set<state::Version> versions = {own};
  for (const std::string& name : privatestore::KeysWithMetadata(rwset)) {
    GRAPEVINE_ASSIGN(const auto& key,
                     readers.chain->KeyOf(digest.chaincode, digest.collection, crypto::Sha256(name).view()));
    GRAPEVINE_ASSIGN(const auto& version, key ? values.Find(*key, own) : std::nullopt);
    if (!version || !versions.insert(*version).second) continue;
    GRAPEVINE_ASSIGN(auto&& admitted, rights.Find(collection, version->block));
    if (!digest.tx_id.empty() &&
        !privatestore::HasExpired(version->block, admitted.block_to_live, readers.chain->height())) {
      continue;
    }
    const PrivateDataDigest older{.tx_id = {},
                                  .chaincode = digest.chaincode,
                                  .collection = digest.collection,
                                  .block = version->block,
                                  .tx_in_block = version->transaction};
    sets.push_back({older, std::nullopt, std::move(admitted.policies)});
  }
  return {};
}

Result<void> AddUnlessExpired(const SetReaders& readers, privatestore::RightsFinder& rights,
                              const PrivateDataDigest& digest, base::ByteView rwset, std::vector<FoundSet>& sets) {
  GRAPEVINE_ASSIGN(auto&& admitted, rights.Find({digest.chaincode, digest.collection}, digest.block));
  if (privatestore::HasExpired(digest.block, admitted.block_to_live, readers.chain->height())) return {};
  if (digest.tx_id.empty() || admitted.block_to_live > 0) {
    GRAPEVINE_TRY(AddSetsOfValues(readers, rights, digest, rwset, sets));
  }
  sets.push_back({digest, std::nullopt, std::move(admitted.policies)});
  return {};
}

// The policy of a push is the one of its endorsement, and a member may have left since. So the requester must also be
// a member in the chain: now, or in the block that has the transaction. A chain that has not reached the endorsement,
// or lacks the collection, may not know a new member yet, and has no say.
Result<void> AddPushedSets(const SetReaders& readers, const PrivateDataDigest& digest, const NamedSet& named,
                           std::vector<FoundSet>& sets) {
  GRAPEVINE_ASSIGN(auto&& pushed, readers.pushed.Find(named.name, named.hash));
  privatestore::CollectionRights rights;
  if (readers.chain != nullptr && !pushed.empty()) {
    GRAPEVINE_ASSIGN(rights, privatestore::RightsFinder(*readers.chain)
                                 .Find({digest.chaincode, digest.collection}, named.hash ? digest.block : UINT64_MAX));
  }
  for (privatestore::StoredSet& set : pushed) {
    auto terms = privatestore::ReadCollection(set.collection_configs, digest.collection);
    if (!terms) continue;
    const bool is_chain_newer = readers.chain != nullptr && readers.chain->height() >= set.height;
    sets.push_back({.digest = digest,
                    .pushed = std::move(set),
                    .policies = {std::move(terms->member_policy)},
                    .chain_policies = is_chain_newer ? rights.policies : std::vector<std::string>()});
  }
  return {};
}

// Returns whether only the block can tell what a digest with a transaction id names.
Result<bool> DigestNeedsBlock(const SetReaders& readers, const PrivateDataDigest& digest, bool is_held) {
  if (digest.tx_id.empty() || (is_held && digest.block < readers.chain->first_block())) return false;
  if (is_held) {
    const auto location = readers.chain->FindTransaction(digest.tx_id);
    return !location || location->block != digest.block || location->index != digest.tx_in_block;
  }
  GRAPEVINE_ASSIGN(const auto& pushed,
                   readers.pushed.Find({digest.tx_id, digest.chaincode, digest.collection}, std::nullopt));
  return !pushed.empty();
}

}  // namespace

Result<FoundSets> FindSettledSets(const SetReaders& readers, std::span<const WantedSets> blocks,
                                  std::size_t max_bytes) {
  FoundSets found;
  if (readers.chain == nullptr) return found;
  const auto checked = readers.committed.CheckPurgesHold(0);
  if (!checked && checked.error().code == base::ErrorCode::kUnavailable) return found;
  if (!checked) return std::unexpected(checked.error());
  GRAPEVINE_ASSIGN(const auto& progress, readers.committed.ReadProgress());
  privatestore::RightsFinder rights(*readers.chain, readers.collections_height);
  for (std::size_t bytes = 0; found.blocks < blocks.size() && bytes < max_bytes; ++found.blocks) {
    const std::uint64_t block = blocks[found.blocks].front().block;
    if (!progress.HasSettled(block) || block >= readers.chain->height()) break;
    std::vector<FoundSet> sets;
    for (const PrivateDataDigest& digest : blocks[found.blocks]) {
      GRAPEVINE_ASSIGN(const auto& held, readers.committed.Read(privatestore::PlaceOf(digest)));
      GRAPEVINE_ASSIGN(const auto& needs_block, DigestNeedsBlock(readers, digest, held.has_value()));
      if (needs_block) return found;
      if (!held) continue;
      bytes += held->size();
      GRAPEVINE_TRY(AddUnlessExpired(readers, rights, digest, *held, sets));
    }
    std::ranges::move(sets, std::back_inserter(found.sets));
    if (IsAnswerFinal(readers, block)) found.final_blocks.insert(block);
  }
  return found;
}

Result<FoundSets> FindSets(const SetReaders& readers, const WantedSets& wanted, const base::Bytes& block) {
  const std::uint64_t number = wanted.front().block;
  CommittedNames names(block);
  FoundSets found{.blocks = 1};
  std::optional<privatestore::RightsFinder> rights;
  if (readers.chain != nullptr) {
    rights.emplace(*readers.chain, readers.collections_height);
    const auto checked = readers.committed.CheckPurgesHold(number);
    if (!checked && checked.error().code == base::ErrorCode::kUnavailable) return found;
    if (!checked) return std::unexpected(checked.error());
  }
  if (IsAnswerFinal(readers, number)) found.final_blocks.insert(number);
  const bool is_before_ledger = rights && number < readers.chain->first_block();
  for (const PrivateDataDigest& digest : wanted) {
    const auto named = names.Find(digest);
    if (!named && !is_before_ledger) continue;
    const bool is_committed = is_before_ledger || (rights && named->hash);
    GRAPEVINE_ASSIGN(const auto& held,
                     is_committed ? readers.committed.Read(privatestore::PlaceOf(digest)) : std::nullopt);
    if (held) {
      GRAPEVINE_TRY(AddUnlessExpired(readers, *rights, digest, *held, found.sets));
      continue;
    }
    if (!named) continue;
    GRAPEVINE_TRY(AddPushedSets(readers, digest, *named, found.sets));
  }
  return found;
}

Result<ReadSets> ReadFoundSets(const SetReaders& readers, const std::vector<FoundSet>& found, std::size_t used_bytes,
                               std::size_t max_bytes) {
  ReadSets read;
  const auto fits = [&](std::size_t bytes) {
    const std::size_t used = used_bytes + read.bytes;
    return used == 0 || used + bytes <= max_bytes;
  };
  for (const FoundSet& wanted : found) {
    read.is_cut = wanted.pushed && !fits(wanted.pushed->bytes);
    if (read.is_cut) break;
    GRAPEVINE_ASSIGN(auto&& content, wanted.pushed ? readers.pushed.Read(wanted.pushed->id)
                                                   : readers.committed.Read(privatestore::PlaceOf(wanted.digest)));
    if (!content) continue;
    read.is_cut = !fits(content->size());
    if (read.is_cut) break;
    if (read.elements.empty() || read.elements.back().digest != wanted.digest) {
      read.elements.push_back({.digest = wanted.digest, .rwsets = {}});
    }
    auto& rwsets = read.elements.back().rwsets;
    base::Bytes rwset(std::move(*content));
    if (std::ranges::find(rwsets, rwset) != rwsets.end()) continue;
    read.bytes += rwset.size();
    rwsets.push_back(std::move(rwset));
  }
  // The store may have been recovered since the sets were found.
  std::uint64_t oldest = UINT64_MAX;
  for (const wire::PrivateDataElement& element : read.elements) oldest = std::min(oldest, element.digest.block);
  GRAPEVINE_TRY(readers.chain && !read.elements.empty() ? readers.committed.CheckPurgesHold(oldest) : Result<void>());
  return read;
}

}  // namespace grapevine::privatedata
