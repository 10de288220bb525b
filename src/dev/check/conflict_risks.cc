#include "dev/check/conflict_risks.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "client/printable.h"
#include "dev/calls/shown_text.h"

namespace grapevine::app::check {

namespace {

constexpr std::size_t kShownRiskBytes = 120;

std::string DescribeKey(const std::tuple<std::string, std::string, std::string, std::string>& name) {
  const auto& [channel, chaincode, collection, key] = name;
  return fmt::format("key '{}' of {}{} in channel {}", ShownKey(key, kShownRiskBytes), Printable(chaincode),
                     collection.empty() ? "" : ", collection " + Printable(collection) + ",", channel);
}

}  // namespace

std::vector<std::string> ConflictRisks::Add(const std::string& channel, const std::string& call,
                                            const Effects& effects) {
  std::vector<std::string> warnings;
  if (effects.writes.empty()) return warnings;
  AddKeys(channel, effects, warnings);
  for (const auto& [kind, name] : {std::pair(LedgerAccess::Kind::kRichQuery, "a rich query"),
                                   std::pair(LedgerAccess::Kind::kHistory, "a history query")}) {
    const auto query = std::ranges::find_if(
        effects.reads, [wanted = kind](const LedgerAccess& read) { return read.kind == wanted && read.error.empty(); });
    if (query == effects.reads.end() || ++queries_[fmt::format("with {} and writes: {}", name, call)] > 1) continue;
    warnings.push_back(fmt::format(
        "it writes after {} ({}). Peers do not repeat that query when they validate, so the transaction is valid even "
        "if the result has changed. Read by key or by range instead",
        name, ShownValue(query->key, kShownRiskBytes)));
  }
  return warnings;
}

void ConflictRisks::AddKeys(const std::string& channel, const Effects& effects, std::vector<std::string>& warnings) {
  const auto key_of = [&](const LedgerAccess& access) {
    return Key(channel, std::string(access.chaincode), std::string(access.collection), std::string(access.key));
  };
  std::set<Key> read;
  for (const LedgerAccess& access : effects.reads) {
    const LedgerAccess::Kind kind = access.kind;
    if (kind == LedgerAccess::Kind::kKey || kind == LedgerAccess::Kind::kHash || kind == LedgerAccess::Kind::kPolicy) {
      read.insert(key_of(access));
    }
  }
  if (counts_.size() >= kMaxCountedKeys) {
    std::erase_if(counts_, [](const auto& entry) { return entry.second == 1; });
    if (counts_.size() >= kMaxCountedKeys / 2) counts_.clear();
  }
  for (const LedgerAccess& write : effects.writes) {
    const Key key = key_of(write);
    if (read.erase(key) == 0) continue;
    const std::size_t count = ++counts_[key];
    if (count < kHotKeyTransactions || (hot_keys_.size() >= kMaxCountedKeys && !hot_keys_.contains(key))) continue;
    if (!hot_keys_.contains(key) && hot_keys_.size() < kMaxListedHotKeys) {
      warnings.push_back(
          fmt::format("{} transactions have read and written {}. Of those that share a block, all but the first fail "
                      "with MVCC_READ_CONFLICT; --block-time 2s shows it",
                      count, DescribeKey(key)));
    }
    hot_keys_[key] = std::max(hot_keys_[key], count);
  }
}

void ConflictRisks::Restart() { counts_.clear(); }

std::string ConflictRisks::Lines() const {
  std::vector<std::pair<Key, std::size_t>> keys(hot_keys_.begin(), hot_keys_.end());
  std::ranges::sort(keys, [](const auto& one, const auto& other) {
    return std::tie(other.second, one.first) < std::tie(one.second, other.first);
  });
  std::string lines;
  for (std::size_t i = 0; i < std::min(keys.size(), kMaxListedHotKeys); ++i) {
    lines += fmt::format("  {} read and wrote {}\n", keys[i].second, DescribeKey(keys[i].first));
  }
  if (keys.size() > kMaxListedHotKeys) lines += fmt::format("  and {} more keys\n", keys.size() - kMaxListedHotKeys);
  for (const auto& [line, count] : queries_) lines += fmt::format("  {} {}\n", count, line);
  return lines.empty() ? lines : "Transactions that may conflict in production:\n" + lines;
}

}  // namespace grapevine::app::check
