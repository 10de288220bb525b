#include "host/transaction_report.h"

#include <cstdint>
#include <nlohmann/json.hpp>

#include "base/utc_time.h"
#include "common/common.pb.h"
#include "ledger/block.h"
#include "msp/certificate.h"
#include "msp/serialized_identity.h"
#include "peer/proposal.pb.h"
#include "validation/transaction.h"

namespace grapevine::app {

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

// Returns the only id that begins with the text, else the text. A development network's terminal shows eight
// characters.
std::string CompleteTransactionId(const follower::JudgedBlocks& blocks, const std::string& text) {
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

json DescribeIdentity(ByteView serialized) {
  const auto identity = msp::ParseSerializedIdentity(serialized);
  if (!identity) return {{"mspId", ""}, {"subject", ""}};
  const auto certificate = msp::Certificate::FromPem(identity->id_bytes);
  return {{"mspId", identity->msp_id}, {"subject", certificate ? (*certificate)->subject_text() : ""}};
}

std::string TimeOf(const validation::Transaction& transaction) {
  ::common::ChannelHeader header;
  if (!header.ParseFromString(std::string(transaction.channel_header)) || !header.has_timestamp()) return {};
  return base::FormatRfc3339(header.timestamp().seconds());
}

Result<json> DescribeTransaction(const follower::JudgedBlocks& blocks, const std::string& channel,
                                 const std::string& typed_id) {
  const std::string id = CompleteTransactionId(blocks, typed_id);
  const auto location = id.empty() ? Fail(ErrorCode::kNotFound, "no id") : blocks.FindTransaction(id);
  if (!location && location.error().code == ErrorCode::kNotFound) {
    return Fail(ErrorCode::kNotFound, "no transaction '{}' in channel '{}' up to height {}", id, channel,
                blocks.height());
  }
  if (!location) return std::unexpected(location.error());
  const auto block = blocks.Read(location->block);
  if (!block) return std::unexpected(block.error());
  const auto view = ledger::ParseBlock(*block);
  if (!view) return std::unexpected(view.error());
  const ByteView codes = view->metadata.at(ledger::kTransactionsFilterSlot);
  if (location->index >= std::min(view->transactions.size(), codes.size())) {
    return Fail(ErrorCode::kCorrupt, "block {} does not have transaction {}", location->block, location->index);
  }
  const validation::Transaction transaction = validation::ParseTransaction(view->transactions[location->index]);
  const auto code = static_cast<std::uint8_t>(codes[location->index]);
  json description = {{"id", id},
                      {"channel", channel},
                      {"block", location->block},
                      {"transaction", location->index},
                      {"valid", code == 0},
                      {"code", code},
                      {"codeName", validation::CodeName(code)},
                      {"reason", validation::DescribeOutcome(code)},
                      {"time", TimeOf(transaction)},
                      {"creator", DescribeIdentity(transaction.creator)},
                      {"configuration", transaction.type == ::common::CONFIG}};
  if (transaction.type != ::common::CONFIG) AddInvocation(transaction, description);
  return description;
}

}  // namespace grapevine::app
