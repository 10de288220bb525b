#include "services/gateway/payload_difference.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "endorsement/proposal_log.h"
#include "peer/endorser.pb.h"
#include "peer/transaction.pb.h"
#include "state/read_write_set.h"
#include "wire/decode.h"

namespace grapevine::services {

using base::ByteView;

namespace {

constexpr std::size_t kMaxNamedDifferences = 10;
constexpr std::size_t kMaxShownName = 300;
constexpr std::size_t kMaxShownValue = 120;
constexpr std::size_t kShownBeforeDifference = 40;

// Everything that a payload says, by a name for people.
using PayloadFacts = std::map<std::string, std::string>;

std::string VersionText(const std::optional<state::Version>& version) {
  return version ? fmt::format("version {}:{}", version->block, version->transaction) : "no such key";
}

// `Set` is a namespace, or a collection with hashes for keys and values.
template <typename Set>
void AddKeyFacts(const Set& set, const std::string& place, bool is_hashed, PayloadFacts& facts) {
  const auto name = [&](const char* access, ByteView key) {
    return is_hashed ? fmt::format("{} of key hash {} in {}", access, base::ToHex(key), place)
                     : fmt::format("{} of key '{}' in {}", access, key, place);
  };
  for (const state::KeyRead& read : set.reads) facts[name("read", read.key)] = VersionText(read.version);
  for (const state::KeyWrite& write : set.writes) {
    const char* const access = write.is_purge ? "purge" : write.is_delete ? "deletion" : "write";
    facts[name(access, write.key)] = is_hashed ? base::ToHex(write.value) : std::string(write.value);
  }
  for (const state::MetadataWrite& write : set.metadata_writes) facts[name("policy", write.key)] = write.Stored();
}

void AddRangeFacts(const state::RangeQuery& range, const std::string& place, PayloadFacts& facts) {
  std::string& rows = facts[fmt::format("range from '{}' to '{}' in {}", range.start_key, range.end_key, place)];
  for (const state::KeyRead& row : range.rows) rows += fmt::format("{} ({}) ", row.key, VersionText(row.version));
  if (range.summary) {
    for (const ByteView hash : range.summary->hashes) rows += base::ToHex(hash) + " ";
  }
  rows += range.exhausted ? "end" : "not read to its end";
}

std::optional<PayloadFacts> FactsOf(ByteView bytes) {
  const auto payload = wire::Decode<protos::ProposalResponsePayload>(bytes);
  if (!payload) return std::nullopt;
  const auto action = wire::Decode<protos::ChaincodeAction>(payload->extension());
  if (!action) return std::nullopt;
  const auto results = state::ParseReadWriteSet(action->results());
  const auto event = wire::Decode<protos::ChaincodeEvent>(action->events());
  if (!results || !event) return std::nullopt;
  PayloadFacts facts = {{"proposal hash", base::ToHex(payload->proposal_hash())},
                        {"chaincode version", action->chaincode_id().version()},
                        {"response status", std::to_string(action->response().status())},
                        {"response message", action->response().message()},
                        {"response payload", action->response().payload()},
                        {"event name", event->event_name()},
                        {"event payload", event->payload()}};
  for (const state::NamespaceSet& name_space : results->namespaces) {
    const std::string place(name_space.name);
    AddKeyFacts(name_space, place, false, facts);
    for (const state::RangeQuery& range : name_space.range_queries) AddRangeFacts(range, place, facts);
    for (const state::CollectionSet& collection : name_space.collections) {
      AddKeyFacts(collection, fmt::format("collection {} of {}", collection.name, place), true, facts);
    }
  }
  return facts;
}

// Shows the part of `value` where it begins to differ from `other`.
std::string Excerpt(ByteView value, ByteView other) {
  const auto equal = static_cast<std::size_t>(std::ranges::mismatch(value, other).in1 - value.begin());
  const bool is_short = std::max(value.size(), other.size()) <= kMaxShownValue;
  const std::size_t begin = is_short ? 0 : equal - std::min(equal, kShownBeforeDifference);
  return fmt::format("'{}{}{}'", begin > 0 ? "..." : "", value.substr(begin, kMaxShownValue),
                     value.size() - begin > kMaxShownValue ? "..." : "");
}

// Chaincodes put private data into these, and a read of it need not show in the payload.
bool MayBePrivate(const std::string& name) {
  return name == "response message" || name == "response payload" || name == "event payload";
}

std::optional<state::Version> NewestVersionRead(ByteView bytes) {
  const auto payload = wire::Decode<protos::ProposalResponsePayload>(bytes);
  if (!payload) return std::nullopt;
  const auto action = wire::Decode<protos::ChaincodeAction>(payload->extension());
  if (!action) return std::nullopt;
  const auto results = state::ParseReadWriteSet(action->results());
  if (!results) return std::nullopt;
  std::optional<state::Version> newest;
  const auto note = [&](const std::vector<state::KeyRead>& reads) {
    for (const state::KeyRead& read : reads) newest = std::max(newest, read.version);
  };
  for (const state::NamespaceSet& name_space : results->namespaces) {
    note(name_space.reads);
    for (const state::RangeQuery& range : name_space.range_queries) note(range.rows);
    for (const state::CollectionSet& collection : name_space.collections) note(collection.reads);
  }
  return newest;
}

}  // namespace

bool HasReadOlderState(ByteView first, ByteView second) { return NewestVersionRead(second) < NewestVersionRead(first); }

std::string DescribeDifference(ByteView first, ByteView second) {
  const auto ones = FactsOf(first);
  const auto others = FactsOf(second);
  if (!ones || !others) return fmt::format("the {} payload does not decode", ones ? "second" : "first");
  std::vector<std::string> named;
  std::size_t count = 0;
  const auto add = [&](const std::string& name, const std::string& one, const std::string& other) {
    if (++count > kMaxNamedDifferences) return;
    named.push_back(fmt::format("{}: {} against {}", endorsement::ShortenForLog(name, kMaxShownName), one, other));
  };
  for (const auto& [name, value] : *ones) {
    const auto other = others->find(name);
    if (other == others->end()) {
      add(name, Excerpt(value, {}), "none");
    } else if (other->second != value && MayBePrivate(name)) {
      add(name, fmt::format("{} bytes", value.size()), fmt::format("{} other bytes", other->second.size()));
    } else if (other->second != value) {
      add(name, Excerpt(value, other->second), Excerpt(other->second, value));
    }
  }
  for (const auto& [name, value] : *others) {
    if (!ones->contains(name)) add(name, "none", Excerpt(value, {}));
  }
  if (count == 0) return "keys, response and event are the same, but their order or encoding is not";
  if (count > named.size()) named.push_back(fmt::format("and {} more", count - named.size()));
  return fmt::format("{}", fmt::join(named, "; "));
}

}  // namespace grapevine::services
