#include "client/decoding/state_report.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>

#include "base/utc_time.h"
#include "client/decoding/transaction_decoder.h"
#include "client/decoding/transaction_report.h"
#include "client/printable.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;
using nlohmann::json;

namespace {

json DescribeChange(const validation::KeyChange& change) {
  json description = {{"block", change.version.block},
                      {"transaction", change.version.transaction},
                      {"id", change.transaction_id},
                      {"time", change.seconds ? base::FormatRfc3339(*change.seconds) : std::string()},
                      {"deleted", !change.value}};
  if (change.value) AddBytes(*change.value, "value", description);
  return description;
}

// Neither lifecycle knows the name, and it is not one of theirs.
bool IsUndefined(const state::StateReader& store, const std::string& chaincode) {
  if (chaincode == "_lifecycle" || chaincode == "lscc") return false;
  const auto definition = store.Get("_lifecycle", "namespaces/metadata/" + chaincode);
  const auto legacy = store.Get("lscc", chaincode);
  return definition && !*definition && legacy && !*legacy;
}

std::unexpected<base::Error> NoSuchChaincode(const committer::StateView& blocks, const std::string& channel,
                                             const std::string& chaincode) {
  return Fail(ErrorCode::kNotFound, "no chaincode '{}' is defined in channel '{}' (height {})", Printable(chaincode),
              channel, blocks.height());
}

}  // namespace

Result<json> DescribeKey(const committer::StateView& blocks, const StateQuestion& question) {
  if (!blocks.is_open()) {
    return Fail(ErrorCode::kUnavailable, "the world state of channel '{}' cannot be read at the moment",
                question.channel);
  }
  GRAPEVINE_ASSIGN(const auto& value, blocks.Get(question.chaincode, question.key));
  json description = {{"channel", question.channel},
                      {"chaincode", question.chaincode},
                      {"key", question.key},
                      {"height", blocks.height()},
                      {"exists", value.has_value()}};
  if (value) {
    AddBytes(value->value, "value", description);
    description["block"] = value->version.block;
    description["transaction"] = value->version.transaction;
    AddKeyPolicy(value->metadata, description);
  }
  if (question.with_history) {
    GRAPEVINE_ASSIGN(const auto& history, blocks.ReadHistory(question.chaincode, question.key));
    json& changes = description["history"] = json::array();
    for (const validation::KeyChange& change : history.changes) changes.push_back(DescribeChange(change));
    description["historyComplete"] = history.is_complete;
    if (blocks.beginning() != nullptr) description["snapshotBlock"] = blocks.beginning()->last_block;
  }
  if (value || !description.value("history", json::array()).empty()) return description;
  if (IsUndefined(blocks, question.chaincode)) return NoSuchChaincode(blocks, question.channel, question.chaincode);
  return Fail(ErrorCode::kNotFound, "chaincode '{}' has no key '{}' in channel '{}' (height {})", question.chaincode,
              Printable(question.key), question.channel, blocks.height());
}

Result<json> DescribeKeys(const committer::StateView& blocks, const KeysQuestion& question) {
  json answer = {{"keys", json::array()}};
  json& keys = answer["keys"];
  std::size_t bytes = 0;
  const auto add = [&](base::ByteView key, const state::StoredValue& stored) {
    if (!key.starts_with(question.prefix)) return false;
    if (keys.size() >= question.max_keys || bytes >= question.max_bytes) {
      answer["next"] = key;
      return false;
    }
    json entry = {{"key", key}, {"block", stored.version.block}, {"transaction", stored.version.transaction}};
    AddBytes(stored.value, "value", keys.emplace_back(std::move(entry)));
    bytes += key.size() + stored.value.size();
    return true;
  };
  GRAPEVINE_TRY(blocks.Scan(question.chaincode, std::max(question.prefix, question.start), {}, add));
  if (keys.empty() && IsUndefined(blocks, question.chaincode)) {
    return NoSuchChaincode(blocks, question.channel, question.chaincode);
  }
  return answer;
}

}  // namespace grapevine::tools
