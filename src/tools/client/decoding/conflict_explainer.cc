#include "client/decoding/conflict_explainer.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <ranges>
#include <set>

#include "client/printable.h"
#include "client/remote_ledger.h"
#include "validation/validation_code.h"

namespace grapevine::tools {

using base::ByteView;
using nlohmann::json;

namespace {

constexpr std::size_t kMaxConflictNameBytes = 2000;
constexpr std::size_t kConflictHashBytes = 8;
constexpr std::uint64_t kAnnouncedConflictBlocks = 25;  // A remote peer is asked for at most so many at once.

std::string ConflictName(ByteView name) {
  return Printable(TypedKey(name.substr(0, kMaxConflictNameBytes))) +
         (name.size() > kMaxConflictNameBytes ? "..." : "");
}

// A read that is not yet known to be current or outdated.
struct OpenRead {
  ReadConflict conflict;
  std::string name_space;
  std::set<ByteView> settled{};  // These keys of a range have had their last change compared.
  bool is_decided = false;
};

std::vector<OpenRead> ListOpenReads(const state::ReadWriteSet& results, std::uint8_t code) {
  std::vector<OpenRead> open;
  for (const state::NamespaceSet& set : results.namespaces) {
    if (code == state::kPhantomReadConflict) {
      for (const state::RangeQuery& range : set.range_queries)
        open.push_back({{.chaincode = set.name, .range = &range}, std::string(set.name)});
      continue;
    }
    for (const state::KeyRead& read : set.reads)
      open.push_back({{.chaincode = set.name, .read = &read}, std::string(set.name)});
    for (const state::CollectionSet& collection : set.collections) {
      for (const state::KeyRead& read : collection.reads) {
        open.push_back({{.chaincode = set.name, .collection = collection.name, .read = &read},
                        state::HashedNamespace(set.name, collection.name)});
      }
    }
  }
  return open;
}

// Returns the last change before `place`, or null. A write of only metadata does nothing to a key that is absent.
const BlockChanges::Change* LastChangeBefore(const std::vector<BlockChanges::Change>& changes, state::Version place,
                                             bool was_absent) {
  for (const BlockChanges::Change& change : changes | std::views::reverse) {
    if (change.version < place && (change.value || !was_absent)) return &change;
  }
  return nullptr;
}

// Returns the change in this block that has outdated a read of one key, or null.
const BlockChanges::Change* CompareKeyRead(const BlockChanges::Block& block, state::Version place, OpenRead& open) {
  const state::KeyRead& read = *open.conflict.read;
  const auto of_key = block.changes.find(BlockChanges::Key(open.name_space, read.key));
  const auto* const last =
      of_key == block.changes.end() ? nullptr : LastChangeBefore(of_key->second, place, !read.version);
  if (last == nullptr) return nullptr;
  open.is_decided = true;
  if (open.conflict.collection.empty()) open.conflict.key = read.key;
  // Within one block, even the deletion of an absent key is a conflict.
  const bool is_outdated = read.version ? *read.version < last->version : !last->deletes;
  return is_outdated || last->version.block == place.block ? last : nullptr;
}

// Returns a change in this block that the range does not show, or null. `compared` counts the keys.
const BlockChanges::Change* CompareRangeRead(const BlockChanges::Block& block, state::Version place, OpenRead& open,
                                             std::size_t& compared) {
  const state::RangeQuery& range = *open.conflict.range;
  for (auto next = block.changes.lower_bound(BlockChanges::Key(open.name_space, range.start_key));
       next != block.changes.end() && next->first.first == open.name_space; ++next, ++compared) {
    const ByteView key = next->first.second;
    if (range.exhausted ? !range.end_key.empty() && key >= range.end_key : key > range.end_key) break;
    const auto row = std::ranges::lower_bound(range.rows, key, {}, &state::KeyRead::key);
    const bool has_row = row != range.rows.end() && row->key == key;
    const auto* const last = LastChangeBefore(next->second, place, !has_row && !range.summary);
    if (last == nullptr || !open.settled.insert(key).second) continue;
    if (!range.summary && (has_row ? row->version >= last->version : last->deletes)) continue;
    open.is_decided = true;
    open.conflict.key = key;
    // A change in the transaction's own block came after every read.
    open.conflict.is_certain = !range.summary || (last->version.block == place.block && last->value && !last->deletes);
    return last;
  }
  return nullptr;
}

}  // namespace

std::vector<ReadConflict::Part> ReadConflict::Parts() const {
  const auto text_of = [](const std::optional<state::Version>& version) {
    return version ? fmt::format("block {}, transaction {}", version->block, version->transaction) : "not there";
  };
  const Part changer{text_of(changed_by), "changer"};
  const Part name = key ? Part{"'" + ConflictName(*key) + "'", "key"}
                        : Part{"the key with the hash " + base::ToHex(read->key.substr(0, kConflictHashBytes)) + "..."};
  if (range != nullptr) {
    const Part doubt{is_certain ? "" : "; the range is too long to tell whether that change was the cause"};
    return {{"it has read a range in which "}, changer, {" changed "}, name, doubt};
  }
  const std::string place = collection.empty() ? "" : " of collection " + ConflictName(collection);
  const Part version{fmt::format("{} ({}), but ", place, text_of(read->version))};
  return {{"it has read "}, name, version, changer, {" changed that key"}};
}

std::string ReadConflict::Text() const {
  std::string text;
  for (const Part& part : Parts()) text += part.text;
  return text;
}

std::string ConflictExplanation::Text(std::uint8_t code) const {
  return fmt::format("{}; {}", validation::DescribeOutcome(code), conflicts.empty() ? note : conflicts.front().Text());
}

void ConflictExplanation::AddTo(json& description) const {
  json& entries = description["conflicts"] = json::array();
  for (const ReadConflict& one : conflicts) {
    json entry = {{"text", one.Text()},
                  {"chaincode", ConflictName(one.chaincode)},
                  {"changedBy",
                   {{"block", one.changed_by.block},
                    {"transaction", one.changed_by.transaction},
                    {"id", ConflictName(one.changed_by_id)}}}};
    if (one.key) entry["key"] = ConflictName(*one.key);
    if (!one.collection.empty()) {
      entry["collection"] = ConflictName(one.collection);
      entry["keyHash"] = base::ToHex(one.read->key.substr(0, kMaxConflictNameBytes));
    }
    entries.push_back(std::move(entry));
  }
  if (!note.empty()) description["conflictNote"] = note;
}

ConflictExplanation ConflictExplainer::Explain(const state::ReadWriteSet& results, state::Version place,
                                               std::uint8_t code) {
  ConflictExplanation found;
  std::vector<OpenRead> open = ListOpenReads(results, code);
  const bool reads_private =
      std::ranges::any_of(open, [](const OpenRead& one) { return !one.conflict.collection.empty(); });
  std::size_t compared = 0;
  std::uint64_t oldest = 0;
  std::string obstacle;
  for (std::uint64_t number = place.block + 1; number-- > oldest && !open.empty();) {
    if (sources_.remote != nullptr)
      sources_.remote->Approach(number, std::max(oldest, number - std::min(number, kAnnouncedConflictBlocks)));
    const auto block = changes_.Read(number);
    if (!block || compared >= bounds_.compared_keys) {
      obstacle = block ? fmt::format("the search has ended at block {}", number) : Printable(block.error().message);
      break;
    }
    for (OpenRead& one : open) {
      if (++compared > bounds_.compared_keys || found.conflicts.size() == bounds_.conflicts) break;
      const state::KeyRead* const read = one.conflict.read;
      const auto* const change =
          read != nullptr ? CompareKeyRead(**block, place, one) : CompareRangeRead(**block, place, one, compared);
      if (read != nullptr && read->version && read->version->block >= number) one.is_decided = true;
      if (change == nullptr) continue;
      if (found.conflicts.empty()) oldest = number - std::min<std::uint64_t>(number, bounds_.further_blocks);
      one.conflict.changed_by = change->version;
      one.conflict.changed_by_id = (*block)->ids[change->version.transaction];
      found.conflicts.push_back(std::move(one.conflict));
    }
    std::erase_if(open, [](const OpenRead& one) { return one.is_decided; });
  }
  for (ReadConflict& conflict : found.conflicts) NamePrivateKey(conflict);
  if (!found.conflicts.empty()) return found;
  found.note = obstacle.empty() ? "no transaction has changed what it read"
                                : "the earlier transaction was not found: " + obstacle;
  if (reads_private) found.note += "; a private key that it has read may have expired";
  return found;
}

// The name of a private key is in the sets that have written it.
void ConflictExplainer::NamePrivateKey(ReadConflict& conflict) {
  if (conflict.key || !sources_.private_sets) return;
  const std::string chaincode(conflict.chaincode);
  const std::string collection(conflict.collection);
  for (const state::Version& place : {conflict.changed_by, conflict.read->version.value_or(conflict.changed_by)}) {
    const auto [set, is_new] = private_sets_.try_emplace({chaincode, collection, place});
    if (is_new && private_sets_.size() <= bounds_.private_sets) {
      set->second = ParseNamedWrites(sources_.private_sets(
          {.block = place.block, .transaction = place.transaction, .chaincode = chaincode, .collection = collection}));
    }
    if (const auto write = set->second.find(conflict.read->key); write != set->second.end()) {
      conflict.key = write->second.key;
      return;
    }
  }
}

}  // namespace grapevine::tools
