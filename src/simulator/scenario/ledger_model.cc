#include "scenario/ledger_model.h"

#include <algorithm>

#include "crypto/hash.h"

namespace grapevine::scenario {

std::string DescribeWrites(const std::vector<BankWrite>& writes) {
  constexpr std::size_t kShown = 12;
  std::set<std::string> rows;
  for (const auto& [key, value, is_policy] : writes) {
    rows.insert(RowText(is_policy ? key + " policy" : key,
                        value.size() <= kShown ? value : crypto::Sha256(value).ToHex().substr(0, kShown)));
  }
  std::string text;
  for (const std::string& row : rows) text += row;
  return text;
}

LedgerModel::LedgerModel(const ClientHistory& history) : history_(history) {
  std::map<std::string, const ClientCall*> endorsed;
  for (const ClientCall& call : history.calls) {
    if (call.method == ClientCall::Method::kEndorse && call.status.ok()) endorsed[call.transaction] = &call;
  }
  for (std::uint64_t block = 0; block < history.blocks.size(); ++block) {
    const std::vector<std::string>& ids = history.blocks[block].transactions;
    std::set<std::string> new_policies;
    for (std::uint64_t i = 0; i < ids.size(); ++i) {
      if (const auto first = endorsed.extract(ids[i])) Commit(*first.mapped(), {block, i}, new_policies);
    }
    if (history.block_to_live == 0) continue;
    for (auto entry = changes_.lower_bound("p"); entry != changes_.end() && IsPrivateKey(entry->first); ++entry) {
      const Change& last = entry->second.back();
      if (last.value.empty() || last.version.block + history.block_to_live >= block) continue;
      entry->second.push_back({.version = {block, 0}});
    }
  }
}

void LedgerModel::Commit(const ClientCall& endorsement, state::Version version, std::set<std::string>& new_policies) {
  const std::uint64_t height = version.block + 1;
  const Operation& operation = endorsement.operation;
  const std::vector<BankWrite> writes = WritesAfter(operation, Read(operation, height, {}));
  bool is_valid = std::ranges::none_of(
      history_.upgrades, [&](std::uint64_t block) { return block > endorsement.definition && block < version.block; });
  for (const BankWrite& write : writes) {
    if (new_policies.contains(write.key)) is_valid = false;
    if (write.is_policy) new_policies.insert(write.key);
  }
  for (const auto& [key, read] : endorsement.versions) {
    const Change* current = Find(key, height);
    if (current == nullptr ? read.has_value() : read != current->version) is_valid = false;
    // A change earlier in the block is a conflict, even the purge of a key that did not exist.
    if (!ChangesOf(key).empty() && ChangesOf(key).back().version.block == version.block) is_valid = false;
  }
  transactions_.push_back({&endorsement, version.block, is_valid, Execute(operation, height)});
  if (!is_valid) return;
  for (const auto& [key, value, is_policy] : writes) {
    if (!is_policy) {
      changes_[key].push_back({version, value, &endorsement, version.block});
    } else if (const Change* current = Find(key, height)) {
      changes_[key].push_back({version, current->value, current->origin, current->origin_block});
    }
  }
}

const std::vector<LedgerModel::Change>& LedgerModel::ChangesOf(const std::string& key) const {
  static const std::vector<Change> none;
  const auto found = changes_.find(key);
  return found == changes_.end() ? none : found->second;
}

bool LedgerModel::HasChanged(const Operation& operation, std::uint64_t lowest, std::uint64_t highest) const {
  const auto is_between = [&](const Change& change) {
    return change.version.block >= lowest && change.version.block < highest;
  };
  return std::ranges::any_of(KeysRead(operation),
                             [&](const std::string& key) { return std::ranges::any_of(ChangesOf(key), is_between); });
}

bool LedgerModel::IsRemoved(const std::string& key, const Change& change, std::uint64_t height) const {
  if (history_.block_to_live > 0 && change.origin_block + history_.block_to_live + 1 < height) return true;
  return std::ranges::any_of(ChangesOf(key), [&](const Change& later) {
    return later.value.empty() && later.version.block > change.origin_block && later.version.block < height;
  });
}

bool LedgerModel::RemovesPrivateData(std::uint64_t first, std::uint64_t end) const {
  const auto is_between = [&](std::uint64_t block) { return block >= first && block < end; };
  return std::ranges::any_of(transactions_, [&](const Transaction& transaction) {
    const Operation& operation = transaction.endorsement->operation;
    if (!transaction.is_valid || !operation.is_private()) return false;
    return (operation.function == Operation::Function::kPurge && is_between(transaction.block)) ||
           (history_.block_to_live > 0 && is_between(transaction.block + history_.block_to_live + 1));
  });
}

const LedgerModel::Change* LedgerModel::Find(const std::string& key, std::uint64_t height) const {
  const std::vector<Change>& changes = ChangesOf(key);
  const auto later = std::ranges::partition_point(changes, [&](const Change& c) { return c.version.block < height; });
  return later == changes.begin() || later[-1].value.empty() ? nullptr : &later[-1];
}

std::vector<std::string> LedgerModel::Read(const Operation& operation, std::uint64_t height, const Filter& sees) const {
  std::vector<std::string> values;
  for (const std::string& first : KeysRead(operation)) {
    std::string& value = values.emplace_back();
    const auto end = changes_.upper_bound(operation.is_range() ? first + "~" : first);
    for (auto entry = changes_.lower_bound(first); entry != end; ++entry) {
      const Change* change = Find(entry->first, height);
      if (change == nullptr || (sees && !sees(entry->first, *change))) continue;
      value += operation.is_range() ? RowText(entry->first, change->value) : change->value;
    }
  }
  return values;
}

std::string LedgerModel::Execute(const Operation& operation, std::uint64_t height, const Filter& sees) const {
  const std::vector<std::string> values = Read(operation, height, sees);
  if (operation.is_query()) return AnswerAfter(values);
  std::vector<BankWrite> writes = WritesAfter(operation, values);
  for (auto& [key, value, is_policy] : writes) {
    if (IsPrivateKey(key) && !is_policy && !value.empty()) value = crypto::Sha256(value).ToString();
  }
  return DescribeWrites(writes);
}

std::uint64_t LedgerModel::HeightAt(base::Duration time) const {
  const auto later = std::ranges::upper_bound(history_.blocks, time, {}, &ClientHistory::Block::time);
  return static_cast<std::uint64_t>(later - history_.blocks.begin());
}

}  // namespace grapevine::scenario
