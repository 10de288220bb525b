#include "state/block_step.h"

#include <limits>
#include <optional>

#include "state/commit_hash.h"
#include "state/couch_rules.h"
#include "state/transaction_writes.h"

namespace grapevine::state {
namespace {

using base::ByteView;
using base::Result;

// A configuration is one write.
ReadWriteSet ConfigurationSet(ByteView configuration) {
  ReadWriteSet set;
  set.namespaces.emplace_back().writes.push_back({.key = kConfigurationKey, .value = configuration});
  return set;
}

Result<std::uint8_t> CheckAgainstState(const ReadWriteSet& set, const StateReader& state, StateDatabase database,
                                       const UpdateBatch& updates) {
  if (database == StateDatabase::kCouchDb && !SuitsCouchDb(set)) return kInvalidWriteSet;
  return CheckReads(set, state, updates);
}

Result<void> ValidateTransaction(const CheckedBlock& block, const Version& version, const StateReader& state,
                                 StateDatabase database, BlockChanges& changes) {
  const CheckedTransaction& transaction = block.transactions[version.transaction];
  auto& code = changes.codes[version.transaction];
  const bool is_configuration = transaction.results == nullptr;
  const ReadWriteSet configuration = is_configuration ? ConfigurationSet(transaction.configuration) : ReadWriteSet();
  const ReadWriteSet& set = is_configuration ? configuration : *transaction.results;
  GRAPEVINE_ASSIGN(const auto& checked,
                   block.has_final_codes ? kValid : CheckAgainstState(set, state, database, changes.updates));
  code = static_cast<char>(checked);
  if (checked != kValid) return {};
  if (!is_configuration) AddHistory(set, version.transaction, changes.history);
  return AddWrites(set, version, state, changes.updates);
}

// Keys whose time is over, unless this block has written them again.
Result<void> AddExpired(const StateReader& state, BlockChanges& changes) {
  GRAPEVINE_ASSIGN(auto&& expiring, state.ExpiringAt(changes.number));
  for (ExpiringKey& key : expiring) {
    if (FindChange(changes.updates, key.chaincode, key.collection, key.key_hash)) continue;
    GRAPEVINE_ASSIGN(const auto& value, state.Get(HashedNamespace(key.chaincode, key.collection), key.key_hash));
    if (value && value->version.block == key.written_in) changes.expired.push_back(std::move(key));
  }
  return {};
}

Result<void> ScheduleExpiry(const BlockToLive& block_to_live, BlockChanges& changes) {
  for (const auto& [chaincode, of_chaincode] : changes.updates) {
    for (const auto& [collection, keys] : of_chaincode.collections) {
      GRAPEVINE_ASSIGN(const auto& lives, block_to_live(chaincode, collection));
      if (lives == 0 || lives >= std::numeric_limits<std::uint64_t>::max() - changes.number) continue;
      for (const ChangedKey& change : keys.All()) {
        if (change.is_deletion()) continue;
        changes.expiring.emplace_back(changes.number + lives + 1,
                                      ExpiringKey{chaincode, collection, std::string(change.key), changes.number});
      }
    }
  }
  return {};
}

}  // namespace

Result<BlockChanges> ApplyBlock(const CheckedBlock& block, const StateReader& state, StateDatabase database,
                                const BlockToLive& block_to_live) {
  BlockChanges changes;
  changes.number = block.number;
  changes.block_hash = block.hash;
  for (const CheckedTransaction& transaction : block.transactions) {
    changes.codes.push_back(static_cast<char>(transaction.code));
  }
  for (std::size_t i = 0; i < block.transactions.size(); ++i) {
    if (block.transactions[i].code != kValid) continue;
    const auto validated = ValidateTransaction(block, {block.number, i}, state, database, changes);
    if (!validated) return base::Wrap(validated.error(), "block {}, transaction {}", block.number, i);
  }
  // Block 1 begins the chain of hashes.
  if (block.number == 1 || (block.number > 1 && !block.previous_commit_hash.empty())) {
    changes.commit_hash = CommitHash(changes.codes, changes.updates, block.previous_commit_hash);
  }
  const auto expired = AddExpired(state, changes);
  if (!expired) return base::Wrap(expired.error(), "block {}", block.number);
  const auto scheduled = ScheduleExpiry(block_to_live, changes);
  if (!scheduled) return base::Wrap(scheduled.error(), "block {}", block.number);
  return changes;
}

}  // namespace grapevine::state
