#include "dev/check/mistakes.h"

#include <fmt/ranges.h>

#include <map>
#include <nlohmann/json.hpp>
#include <tuple>

#include "crypto/hash.h"
#include "dev/calls/shown_text.h"
#include "wire/decode.h"

namespace grapevine::tools::check {

using base::ByteView;
using chaincode::Message;
using endorsement::Exchange;
using endorsement::Execution;

namespace {

// The key has: whether it is a key's policy, chaincode, collection, and key.
using OwnWrites = std::map<std::tuple<bool, ByteView, ByteView, ByteView>, const LedgerAccess*>;

OwnWrites::key_type PlaceOfAccess(const LedgerAccess& access) {
  return {access.kind == LedgerAccess::Kind::kPolicy, access.chaincode, access.collection, access.key};
}

std::string NameOfAccess(const LedgerAccess& access) {
  return fmt::format("{} of {}", DescribeTarget(access, kShownFindingBytes), DescribePlace(access));
}

// Returns the write that a read does not show, or null. The rows of a range are reads of their own,
// so only the keys that it lacks count for the range itself.
const LedgerAccess* FindUnseenWrite(const LedgerAccess& read, const OwnWrites& written) {
  using enum LedgerAccess::Kind;
  auto write = written.lower_bound(PlaceOfAccess(read));
  if (read.kind == kRange) {
    for (; write != written.end() && IsInRange(*write->second, read); ++write) {
      if (!write->second->value.empty() && !HasRow(read, write->second->key)) return write->second;
    }
    return nullptr;
  }
  if (write == written.end() || write->first != PlaceOfAccess(read)) return nullptr;
  const ByteView value = write->second->value;
  const bool is_stale =
      read.kind == kHash && !value.empty() ? crypto::Sha256(value).view() != read.value : value != read.value;
  return is_stale && (read.kind == kKey || read.kind == kHash || read.kind == kPolicy) ? write->second : nullptr;
}

}  // namespace

std::optional<Finding> FindReadAfterWrite(const Effects& effects) {
  OwnWrites written;
  auto next = effects.writes.begin();
  for (const LedgerAccess& read : effects.reads) {
    for (; next != effects.writes.end() && next->request < read.request; ++next) {
      if (next->has_succeeded()) written[PlaceOfAccess(*next)] = &*next;
    }
    const LedgerAccess* const write = read.has_succeeded() ? FindUnseenWrite(read, written) : nullptr;
    if (write == nullptr) continue;
    const std::string brief =
        fmt::format("read {} after changing {}", NameOfAccess(read),
                    read.kind == LedgerAccess::Kind::kRange ? DescribeTarget(*write, kShownFindingBytes) : "it");
    return Finding{
        FindingKind::kReadAfterWrite, brief,
        "it " + brief +
            ", and got the old state: a transaction does not see its own writes. Keep the new value in a variable"};
  }
  return {};
}

std::optional<Finding> FindWriteOfQuery(const Effects& effects) {
  if (effects.writes.empty()) return {};
  const std::string brief = fmt::format("wrote {} in a query", NameOfAccess(effects.writes.front()));
  return Finding{FindingKind::kDroppedWrite, brief,
                 "it " + brief + ", so that is not stored. Submit the call instead of evaluating it"};
}

std::optional<Finding> FindDroppedPolicy(const Effects& effects,
                                         const std::function<bool(const LedgerAccess&)>& exists) {
  OwnWrites written;
  for (const LedgerAccess& write : effects.writes) {
    if (write.has_succeeded()) written[PlaceOfAccess(write)] = &write;
  }
  for (const auto& [place, policy] : written) {
    if (policy->kind != LedgerAccess::Kind::kPolicy || policy->value.empty()) continue;
    const auto value = written.find({false, policy->chaincode, policy->collection, policy->key});
    if (value != written.end() ? !value->second->value.empty() : exists(*policy)) continue;
    const std::string brief = fmt::format("set the {}, which has no value", NameOfAccess(*policy));
    return Finding{FindingKind::kDroppedPolicy, brief,
                   "it " + brief + ": Fabric drops that policy, and the key stays unguarded. Write a value with it"};
  }
  return {};
}

std::optional<Finding> FindWriteInOtherChannel(const std::string& channel, const Execution& execution) {
  for (const LedgerAccess& write : EffectsOf(execution).writes) {
    const std::string& other = execution.exchanges[write.request].request.channel_id();
    if (other == channel || !write.has_succeeded()) continue;
    const std::string brief =
        fmt::format("wrote {} in channel {}", NameOfAccess(write), ShownValue(other, kShownFindingBytes));
    return Finding{
        FindingKind::kDroppedWrite, brief,
        "it " + brief +
            ", but Fabric drops what a called chaincode writes in another channel. Submit a transaction there"};
  }
  return {};
}

// Nothing is lost if the invoked chaincode passes the event on, under its name or with its payload.
std::optional<Finding> FindEventOfCalledChaincode(const Execution& execution) {
  const auto own = wire::Decode<protos::ChaincodeEvent>(execution.outcome.event);
  for (const LedgerAccess& call : EffectsOf(execution).reads) {
    if (call.kind != LedgerAccess::Kind::kCall || !call.has_succeeded()) continue;
    const auto end = wire::Decode<Message>(**execution.exchanges[call.request].answer);
    if (!end) continue;
    const auto event = wire::Decode<protos::ChaincodeEvent>(end->chaincode_event());
    if (!event || !own || event->event_name().empty() || event->event_name() == own->event_name()) continue;
    if (!event->payload().empty() && own->payload().contains(event->payload())) continue;
    const std::string brief =
        fmt::format("lost event '{}' of the called chaincode {}", ShownValue(event->event_name(), kShownFindingBytes),
                    ShownValue(call.key, kShownFindingBytes));
    return Finding{
        FindingKind::kDroppedEvent, brief,
        "it " + brief + ": Fabric keeps only the event of the chaincode that the client has invoked. Set it there"};
  }
  return {};
}

Finding DescribeReplacedEvent(const std::string& name) {
  const std::string brief = fmt::format("replaced event '{}' by a later one", ShownValue(name, kShownFindingBytes));
  return {FindingKind::kDroppedEvent, brief,
          "it " + brief + ": a transaction has only one event. Put all of them into one payload"};
}

std::optional<Finding> FindIgnoredLimit(const Execution& execution) {
  for (const Exchange& exchange : execution.exchanges) {
    if (exchange.request.type() != Message::GET_QUERY_RESULT || !exchange.answer || !*exchange.answer) continue;
    const auto request = wire::Decode<protos::GetQueryResult>(exchange.request.payload());
    if (!request || !request->query().contains("limit")) continue;
    const auto query = nlohmann::json::parse(request->query(), nullptr, false);
    if (!query.contains("limit") || !query["limit"].is_number()) continue;
    const auto page = wire::Decode<protos::QueryMetadata>(request->metadata());
    if (page && page->page_size() > 0 && page->page_size() <= query["limit"].get<double>()) continue;
    return Finding{
        FindingKind::kIgnoredLimit, "with \"limit\" in a rich query",
        fmt::format("Fabric ignores the \"limit\" of its rich query ({}). Ask for a page of that size, or stop reading",
                    ShownValue(request->query(), kShownFindingBytes))};
  }
  return {};
}

std::optional<Finding> FindSortWithoutIndex(const Execution& execution) {
  if (execution.missing_index.empty()) return {};
  const std::string brief =
      fmt::format("sorted by {} without an index",
                  ShownValue(fmt::format("{}", fmt::join(execution.missing_index, ", ")), kShownFindingBytes));
  return Finding{
      FindingKind::kSortWithoutIndex, brief,
      "it " + brief +
          ": this network answers, but a Fabric peer with CouchDB refuses. Add the index to META-INF/statedb/couchdb"};
}

std::optional<Finding> FindQueryWithoutIndex(const Execution& execution) {
  constexpr std::size_t kShownIndexBytes = 1000;
  for (const Exchange& exchange : execution.exchanges) {
    if (exchange.query == nullptr || !exchange.query->is_unindexed()) continue;
    const auto request = wire::Decode<protos::GetQueryResult>(exchange.request.payload());
    if (!request) continue;
    const std::string folder = request->collection().empty() ? "" : "collections/" + request->collection() + "/";
    const std::string& index = exchange.query->suggested_index;
    const std::string remedy =
        index.empty() ? "Compare an indexed field with $eq, $gt or $lt, outside $or"
                      : fmt::format("Add a file to META-INF/statedb/couchdb/{}indexes with {}", folder, index);
    return Finding{
        FindingKind::kQueryWithoutIndex, "with a rich query that no index serves",
        "no index serves its rich query, so it scans all documents. " + ShownValue(remedy, kShownIndexBytes)};
  }
  return {};
}

std::optional<Finding> FindCutQuery(const Execution& execution) {
  if (execution.reached_query_limit == 0) return {};
  const std::string brief = fmt::format("reached the limit of {} rows in a query", execution.reached_query_limit);
  return Finding{FindingKind::kCutQuery, brief,
                 "it " + brief +
                     ": Grapevine fails the call, and Fabric leaves out the further rows "
                     "(ledger.state.totalQueryLimit). Read in pages"};
}

}  // namespace grapevine::tools::check
