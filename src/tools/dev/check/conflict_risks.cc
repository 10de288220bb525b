#include "dev/check/conflict_risks.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "dev/calls/shown_text.h"

namespace grapevine::tools::check {

namespace {

// The first answer to a range query has this many rows, however far the chaincode reads.
constexpr std::size_t kComparedRows = 100;
constexpr std::size_t kMaxRangesOfTransaction = 1000;

std::optional<Finding> FindUnrepeatedQuery(const Effects& effects) {
  for (const LedgerAccess& read : effects.reads) {
    const bool is_rich = read.kind == LedgerAccess::Kind::kRichQuery;
    if ((!is_rich && read.kind != LedgerAccess::Kind::kHistory) || !read.error.empty()) continue;
    const char* const name = is_rich ? "a rich query" : "a history query";
    return Finding{FindingKind::kUnrepeatedQuery, fmt::format("with {} and writes", name),
                   fmt::format("it writes after {} ({}). Peers do not repeat that query when they validate, so the "
                               "transaction is valid even if the result has changed. Read by key or by range instead",
                               name, ShownValue(read.key, kShownFindingBytes))};
  }
  return {};
}

}  // namespace

std::vector<Finding> ConflictRisks::Add(const std::string& channel, const Effects& effects) {
  std::vector<Finding> findings;
  if (effects.writes.empty()) return findings;
  for (const auto& finding : {AddKeys(channel, effects), AddRanges(channel, effects), FindUnrepeatedQuery(effects)}) {
    if (finding) findings.push_back(*finding);
  }
  return findings;
}

std::optional<Finding> ConflictRisks::AddKeys(const std::string& channel, const Effects& effects) {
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
  const LedgerAccess* hottest = nullptr;
  std::size_t most = kHotKeyTransactions - 1;
  for (const LedgerAccess& write : effects.writes) {
    const Key key = key_of(write);
    const std::size_t count = read.erase(key) == 0 ? 0 : ++counts_[key];
    if (count <= most) continue;
    most = count;
    hottest = &write;
  }
  if (hottest == nullptr) return {};
  const std::string key = fmt::format("key '{}' of {}{} in channel {}", ShownKey(hottest->key, kShownFindingBytes),
                                      DescribePlace(*hottest), hottest->collection.empty() ? "" : ",", channel);
  return Finding{FindingKind::kHotKey, "read and wrote " + key,
                 fmt::format("{} transactions have read and written {}. Of those that share a block, all but the first "
                             "fail with MVCC_READ_CONFLICT; --block-time 2s shows it",
                             most, key),
                 most};
}

// A range that is read only once, such as that of a new name, is as harmless as a key that is used only once.
std::optional<Finding> ConflictRisks::AddRanges(const std::string& channel, const Effects& effects) {
  if (ranges_.size() >= kMaxCountedKeys) ranges_.clear();
  std::optional<Finding> finding;
  std::set<Key> own;
  for (const LedgerAccess& range : effects.reads) {
    if (range.kind != LedgerAccess::Kind::kRange || !range.collection.empty() || !range.has_succeeded()) continue;
    const Key key(channel, std::string(range.chaincode), std::string(range.key), std::string(range.value));
    if (own.size() == kMaxRangesOfTransaction || !own.insert(key).second) continue;
    std::string keys;
    for (std::size_t i = 0; i < std::min(range.keys.size(), kComparedRows); ++i) keys += range.keys[i];
    if (!range.has_more) keys += std::to_string(range.keys.size());
    const auto extends = [&](const LedgerAccess& write) {
      return IsInRange(write, range) && !write.value.empty() && !HasRow(range, write.key);
    };
    const SeenRange seen{std::hash<std::string>()(keys), std::ranges::any_of(effects.writes, extends)};
    const auto [entry, is_new] = ranges_.try_emplace(key, seen);
    const SeenRange before = std::exchange(entry->second, seen);
    if (finding || is_new || (!before.is_extended && before.keys_hash == seen.keys_hash)) continue;
    const std::string brief = fmt::format("read {} of {}, where other transactions add or remove keys",
                                          DescribeTarget(range, kShownFindingBytes), DescribePlace(range));
    finding = {
        FindingKind::kPhantomRead, brief,
        "it " + brief +
            ". Behind such a transaction in one block it fails with PHANTOM_READ_CONFLICT; --block-time 2s shows it"};
  }
  return finding;
}

void ConflictRisks::Restart() {
  counts_.clear();
  ranges_.clear();
}

}  // namespace grapevine::tools::check
