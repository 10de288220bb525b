#include "services/queries/state_functions.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/ascii.h"
#include "base/base64.h"
#include "committer/key_history.h"
#include "endorsement/invocable.h"
#include "services/queries/direct_query.h"
#include "validation/system_chaincodes.h"
#include "wire/field_reader.h"
#include "wire/field_writer.h"

namespace grapevine::services {

namespace {

using base::ErrorCode;
using base::Fail;
using base::Result;
using nlohmann::json;
using validation::kStateChaincode;

// The limits of one answer. A client that wants more goes on with `next`.
constexpr std::size_t kMaxEntries = 1000;
constexpr std::size_t kMaxEntryBytes = 16UL << 20;

json DescribeVersion(const state::Version& version) {
  return {{"block", version.block}, {"transaction", version.transaction}};
}

// Keys are text, or the world state would not have them.
std::string Serialize(const json& answer) { return answer.dump(-1, ' ', false, json::error_handler_t::replace); }

// Returns an empty payload in the place of the answer.
std::string AskForRoom(endorsement::AnswerRoom& room, std::size_t bytes) {
  room.needed_bytes = bytes;
  return {};
}

// The value itself, as the chaincode sees it; empty if there is no such key.
Result<std::string> GetValue(const StateCall& question) {
  GRAPEVINE_ASSIGN(auto&& value, question.state.Get(question.arguments[0], question.arguments[1]));
  return value ? std::move(value->value) : std::string();
}

Result<std::size_t> ParseLimit(const std::string& argument) {
  const std::size_t limit = base::ParseNumber<std::size_t>(argument).value_or(0);
  if (limit > 0) return std::min(limit, kMaxEntries);
  return Fail(ErrorCode::kInvalid, "the limit '{}' is not a number above 0", argument);
}

Result<std::string> GetRange(const StateCall& question) {
  const auto& arguments = question.arguments;
  GRAPEVINE_ASSIGN(const auto& limit,
                   arguments.size() > 3 ? ParseLimit(arguments[3]) : Result<std::size_t>(kMaxEntries));
  json entries = json::array();
  json next;
  std::size_t count = 0;
  std::size_t bytes = 0;
  const auto add = [&](base::ByteView key, const state::StoredValue& value) {
    if (count == limit || bytes > kMaxEntryBytes) {
      next = key;
      return false;
    }
    ++count;
    bytes += key.size() + value.value.size();
    if (bytes > question.room.bytes) return true;  // The rest is only measured.
    json entry = DescribeVersion(value.version);
    entry["key"] = key;
    AddStateValue(value.value, entry);
    if (!value.metadata.empty()) entry["metadataBase64"] = base::EncodePaddedBase64(value.metadata);
    entries.push_back(std::move(entry));
    return true;
  };
  GRAPEVINE_TRY(question.state.Scan(arguments[0], arguments[1], arguments[2], add));
  if (bytes > question.room.bytes) return AskForRoom(question.room, bytes);
  json answer = {{"entries", std::move(entries)}};
  if (!next.is_null()) answer["next"] = std::move(next);
  return Serialize(answer);
}

// Each value is freed as soon as it is in the answer, so that a large history is in memory only once.
Result<std::string> GetHistory(const StateCall& question) {
  const committer::KeyHistoryLimits usual;
  const committer::KeyHistoryLimits limits{.max_value_bytes = std::min(usual.max_value_bytes, question.room.bytes)};
  GRAPEVINE_ASSIGN(auto&& history,
                   committer::ReadKeyHistory(question.state, question.arguments[0], question.arguments[1], limits));
  std::size_t bytes = 0;
  for (const validation::KeyChange& change : history.changes) bytes += change.value ? change.value->size() : 0;
  if (bytes > question.room.bytes) return AskForRoom(question.room, bytes);
  std::string answer = R"({"history":[)";
  answer.reserve(bytes + bytes / 2);  // Base64 takes a third more.
  for (validation::KeyChange& change : history.changes) {
    json described = DescribeVersion(change.version);
    described["id"] = change.transaction_id;
    if (change.seconds) described["seconds"] = *change.seconds;
    described["deleted"] = !change.value;
    if (change.value) AddStateValue(*change.value, described);
    change.value.reset();
    if (&change != &history.changes.front()) answer += ',';
    answer += Serialize(described);
  }
  answer += history.is_complete ? R"(],"historyComplete":true})" : R"(],"historyComplete":false})";
  return answer;
}

Result<std::string> AnswerRichQuery(const StateCall& question) {
  const auto& arguments = question.arguments;
  GRAPEVINE_ASSIGN(const auto& limit,
                   arguments.size() > 3 ? ParseLimit(arguments[3]) : Result<std::size_t>(kMaxEntries));
  const auto answer = RunDirectQuery(question.state, {.chaincode = arguments[0],
                                                      .text = arguments[1],
                                                      .bookmark = arguments.size() > 2 ? arguments[2] : "",
                                                      .indexes = question.indexes,
                                                      .max_rows = limit});
  if (!answer) return std::unexpected(answer.error());
  return Serialize(*answer);
}

// Returns a protos.ChaincodeQueryResponse, for explorers that know no other way to list chaincodes.
Result<std::string> GetChaincodes(const StateCall& question) {
  GRAPEVINE_ASSIGN(const auto& definitions, endorsement::ListDefinitions(question.state));
  wire::FieldWriter response;
  for (const auto& [name, definition] : definitions) {
    const auto& [endorsement, validation, collections] = definition.parameters;
    response.Element(1, wire::FieldWriter()
                            .Bytes(1, name)
                            .Bytes(2, endorsement.version())
                            .Bytes(5, endorsement.endorsement_plugin())
                            .Bytes(6, validation.validation_plugin())
                            .Take());
  }
  return response.Take();
}

constexpr char kReadBlocks[] = "event/Block";
constexpr std::array kStateFunctions = {
    StateFunction{"lscc", "getchaincodes", "lscc/GetInstantiatedChaincodes", 0, 0, GetChaincodes},
    StateFunction{"lscc", "GetChaincodes", "lscc/GetInstantiatedChaincodes", 0, 0, GetChaincodes},
    StateFunction{kStateChaincode, "Get", kReadBlocks, 2, 2, GetValue},
    StateFunction{kStateChaincode, "GetRange", kReadBlocks, 3, 4, GetRange},
    StateFunction{kStateChaincode, "GetHistory", kReadBlocks, 2, 2, GetHistory},
    StateFunction{kStateChaincode, kRichQueryFunction, kReadBlocks, 2, 4, AnswerRichQuery},
};

}  // namespace

void AddStateValue(base::ByteView value, json& description) {
  if (wire::IsUtf8(value)) {
    description["value"] = value;
  } else {
    description["valueBase64"] = base::EncodePaddedBase64(value);
  }
}

const StateFunction* FindStateFunction(const std::string& chaincode, const std::string& function) {
  const auto* const found = std::ranges::find_if(kStateFunctions, [&](const StateFunction& query) {
    return query.chaincode == chaincode && query.function == function;
  });
  return found == kStateFunctions.end() ? nullptr : found;
}

}  // namespace grapevine::services
