#include "client/decoding/transaction_report.h"

#include <algorithm>
#include <cstdint>
#include <nlohmann/json.hpp>

#include "base/base64.h"
#include "base/utc_time.h"
#include "client/decoding/conflict_explainer.h"
#include "client/decoding/feed_position.h"
#include "client/decoding/policy_explainer.h"
#include "client/decoding/transaction_decoder.h"
#include "client/printable.h"
#include "common/common.pb.h"
#include "ledger/transaction_codes.h"
#include "ledger/transaction_id.h"
#include "msp/certificate.h"
#include "msp/idemix/claims.h"
#include "msp/serialized_identity.h"
#include "peer/proposal.pb.h"
#include "services/nested_fields.h"
#include "validation/transaction.h"

namespace grapevine::tools {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;
using nlohmann::json;

namespace {

void AddInvocation(const validation::Transaction& transaction, json& description) {
  description["endorsers"] = json::array();
  for (const validation::Endorsement& endorsement : transaction.endorsements) {
    description["endorsers"].push_back(DescribeIdentity(endorsement.endorser));
  }
  if (!transaction.chaincode) return;
  description["chaincode"] = transaction.chaincode->name;
  description["chaincodeVersion"] = transaction.chaincode->version;
  description["function"] = FunctionOf(transaction);
}

// Describes a namespace or, with hashes for keys and values, a collection.
json DescribeWholeSet(const auto& set, bool is_hashed) {
  json whole = {{"name", set.name}, {"reads", json::array()}, {"writes", json::array()}};
  const auto add = [&](const char* list, ByteView key) -> json& {
    return whole[list].emplace_back(is_hashed ? json{{"keyHash", base::ToHex(key)}} : json{{"key", key}});
  };
  for (const state::KeyRead& read : set.reads) {
    json& entry = add("reads", read.key);
    if (read.version) entry.update({{"block", read.version->block}, {"transaction", read.version->transaction}});
  }
  for (const state::KeyWrite& write : set.writes) {
    json& entry = add("writes", write.key);
    entry["deleted"] = write.is_delete;
    if (is_hashed) entry.update({{"valueHash", base::ToHex(write.value)}, {"purged", write.is_purge}});
    if (!is_hashed && !write.is_delete) AddBytes(write.value, "value", entry);
  }
  for (const state::MetadataWrite& write : set.metadata_writes) {
    json& entries = add("metadataWrites", write.key)["entries"] = json::object();
    for (const state::MetadataEntry& entry : write.entries) AddBytes(entry.value, std::string(entry.name), entries);
  }
  return whole;
}

void AddWholeContent(ByteView envelope, const validation::Transaction& transaction, json& whole) {
  whole["envelopeBase64"] = base::EncodePaddedBase64(envelope);
  whole["arguments"] = whole["namespaces"] = json::array();
  const std::vector<std::string> arguments = ArgumentsOf(transaction);
  for (std::size_t i = 1; i < arguments.size(); ++i) AddBytes(arguments[i], "value", whole["arguments"].emplace_back());
  AddBytes(ResponseOf(transaction), "response", whole);
  if (const auto event = validation::ParseEvent(transaction.event); event && !event->name.empty())
    AddBytes(event->payload, "payload", whole["event"] = {{"name", event->name}});
  if (!transaction.results) return;
  for (const state::NamespaceSet& set : transaction.results->namespaces) {
    json& entry = whole["namespaces"].emplace_back(DescribeWholeSet(set, false));
    for (const auto& range : set.range_queries)
      entry["ranges"].push_back({{"start", range.start_key}, {"end", range.end_key}, {"exhausted", range.exhausted}});
    for (const auto& collection : set.collections) entry["collections"].push_back(DescribeWholeSet(collection, true));
  }
}

// Returns the only id that begins with the text, else the text. A development network's terminal shows eight
// characters.
std::string CompleteTransactionId(const committer::ValidatedBlocks& blocks, const std::string& text) {
  constexpr std::size_t kMinCharacters = 8;
  if (text.size() < kMinCharacters || blocks.FindTransaction(text)) return text;
  std::vector<std::string> ids;
  const auto scanned = blocks.FindTransactionIds(text, [&](ByteView id) {
    ids.emplace_back(id);
    return ids.size() < 2;
  });
  return scanned && ids.size() == 1 ? ids.front() : text;
}

}  // namespace

Result<BrowsedBlock> BrowsedBlock::Read(const committer::StateView& blocks, std::uint64_t number) {
  if (number >= blocks.height()) {
    return Fail(ErrorCode::kNotFound, "there is no block {}: the ledger's height is {}", number, blocks.height());
  }
  if (number < blocks.first_block()) {
    return Fail(ErrorCode::kNotFound, "block {} is not here: the ledger begins with block {}, after a snapshot", number,
                blocks.first_block());
  }
  GRAPEVINE_ASSIGN(auto&& bytes, blocks.Read(number));
  BrowsedBlock block{.bytes = std::move(bytes), .view = {}, .codes = {}};
  GRAPEVINE_ASSIGN(auto&& view, ledger::ParseBlock(block.bytes));
  GRAPEVINE_ASSIGN(const auto& codes, ledger::TransactionCodes(view));
  block.view = std::move(view);
  block.codes = codes;
  return block;
}

Result<BrowsedBlock> BrowsedBlock::ReadAt(const committer::StateView& blocks, state::Version place) {
  auto block = Read(blocks, place.block);
  if (!block || place.transaction < block->codes.size()) return block;
  return Fail(ErrorCode::kNotFound, "block {} has {} transactions, which count from 0", place.block,
              block->codes.size());
}

std::vector<std::string> ArgumentsOf(const validation::Transaction& transaction) {
  protos::ChaincodeProposalPayload payload;
  protos::ChaincodeInvocationSpec invocation;
  if (!payload.ParseFromString(std::string(transaction.proposal)) || !invocation.ParseFromString(payload.input()))
    return {};
  const auto& arguments = invocation.chaincode_spec().input().args();
  return {arguments.begin(), arguments.end()};
}

std::string FunctionOf(const validation::Transaction& transaction) {
  const std::vector<std::string> arguments = ArgumentsOf(transaction);
  return arguments.empty() ? std::string() : arguments.front();
}

// The path leads through ProposalResponsePayload, ChaincodeAction and Response.
std::string ResponseOf(const validation::Transaction& transaction) {
  return services::Follow(transaction.response, {{2}, {3, true}, {3}}).value_or("");
}

json DescribeIdentity(ByteView serialized) {
  const auto identity = msp::ParseSerializedIdentity(serialized);
  if (!identity) return {{"mspId", ""}, {"subject", ""}};
  const auto certificate = msp::Certificate::FromPem(identity->id_bytes);
  if (certificate) return {{"mspId", identity->msp_id}, {"subject", (*certificate)->subject_text()}};
  const auto claims = msp::idemix::Claims::Read(identity->id_bytes);
  if (!claims) return {{"mspId", identity->msp_id}, {"subject", ""}};
  return {{"mspId", identity->msp_id},
          {"subject", fmt::format("anonymous {} of unit {}", claims->role_name(), claims->unit)},
          {"unit", claims->unit},
          {"role", claims->role_name()}};
}

std::string ShortSubject(const json& identity) {
  std::string subject = identity.value("subject", "");
  const std::size_t common_name = subject.find("CN=");
  if (common_name == std::string::npos || identity.contains("unit")) return subject;
  return subject.substr(common_name + 3, subject.find_first_of(",/", common_name) - common_name - 3);
}

std::string TimeOf(const validation::Transaction& transaction) {
  ::common::ChannelHeader header;
  if (!header.ParseFromString(std::string(transaction.channel_header)) || !header.has_timestamp()) return {};
  return base::FormatRfc3339(header.timestamp().seconds());
}

Result<json> DescribeTransaction(const committer::StateView& blocks, const std::string& channel,
                                 const std::string& typed_id, bool is_whole, const ConflictSources& sources) {
  std::string position = typed_id;
  std::ranges::replace(position, '.', ':');
  if (const auto place = ParseFeedPosition(position); place && position.contains(':'))
    return DescribeTransactionAt(blocks, channel, {place->block, place->transaction}, is_whole, sources);
  const auto* const local = dynamic_cast<const committer::ValidatedBlocks*>(&blocks);
  const std::string id = local != nullptr ? CompleteTransactionId(*local, typed_id) : typed_id;
  const auto location = id.empty() ? Fail(ErrorCode::kNotFound, "no id") : blocks.FindTransaction(id);
  if (!location && location.error().code == ErrorCode::kNotFound) {
    return Fail(ErrorCode::kNotFound, "no transaction '{}' in channel '{}' up to height {}", id, channel,
                blocks.height());
  }
  if (!location) return std::unexpected(location.error());
  return DescribeTransactionAt(blocks, channel, {location->block, location->index}, is_whole, sources);
}

Result<json> DescribeTransactionAt(const committer::StateView& blocks, const std::string& channel, state::Version place,
                                   bool is_whole, const ConflictSources& sources) {
  GRAPEVINE_ASSIGN(const auto& block, BrowsedBlock::ReadAt(blocks, place));
  const ByteView envelope = block.view.transactions[place.transaction];
  const validation::Transaction transaction = validation::ParseTransaction(envelope);
  const std::uint8_t code = block.code(place.transaction);
  json description = {{"id", ledger::TransactionId(envelope)},
                      {"channel", channel},
                      {"block", place.block},
                      {"transaction", place.transaction},
                      {"valid", code == 0},
                      {"code", code},
                      {"codeName", validation::CodeName(code)},
                      {"reason", validation::DescribeOutcome(code)},
                      {"time", TimeOf(transaction)},
                      {"creator", DescribeIdentity(transaction.creator)},
                      {"configuration", transaction.type == ::common::CONFIG}};
  if (transaction.type != ::common::CONFIG) AddInvocation(transaction, description);
  AddDecoded(blocks, place.block, transaction, description);
  if (IsPolicyFailure(code)) description["policyFailure"] = PolicyExplainer(blocks).Explain(place);
  if (IsConflict(code) && transaction.results)
    ConflictExplainer(blocks, sources).Explain(*transaction.results, place, code).AddTo(description);
  if (is_whole) AddWholeContent(envelope, transaction, description);
  return description;
}

}  // namespace grapevine::tools
