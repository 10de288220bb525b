#include "services/queries/channel_functions.h"

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include "base/ascii.h"
#include "base/error_texts.h"
#include "ledger/block.h"
#include "wire/field_reader.h"
#include "wire/field_writer.h"

namespace grapevine::services {

namespace {

using base::ErrorCode;
using base::Fail;
using base::Result;

// Returns the block, or says in Fabric's words that `what` could not be got by an argument, which is such a `key`.
Result<std::string> BlockOrReason(const Result<base::Bytes>& block, const std::string& argument, const char* what,
                                  const char* key) {
  if (block) return block->ToString();
  const bool is_text = std::ranges::all_of(argument, [](char c) { return c >= ' ' && c <= '~'; });
  const std::string text = is_text ? argument : base::ToHex(argument);
  if (block.error().code != ErrorCode::kNotFound) {
    return Fail(block.error().code, "Failed to get {} {}, error {}", what, text, block.error().message);
  }
  return Fail(ErrorCode::kNotFound, "Failed to get {0} {1}, error {2}{3} [{1}] in index", what, text,
              texts::kNotInIndex, key);
}

Result<base::Bytes> ReadByNumber(const committer::StateView& state, const std::string& argument) {
  const auto parsed = base::ParseNumber<std::uint64_t>(argument);
  if (!parsed) return Fail(ErrorCode::kInvalid, "Failed to parse the block number");
  const std::uint64_t number = *parsed == std::numeric_limits<std::uint64_t>::max() ? state.height() - 1 : *parsed;
  if (number >= state.first_block()) return state.Read(number);
  return Fail(ErrorCode::kInvalid, "cannot serve block [{}]. The ledger is bootstrapped from a snapshot. {}{}]", number,
              texts::kFirstBlock, state.first_block());
}

Result<std::string> GetBlockByNumber(const ChannelQuestion& question) {
  return BlockOrReason(ReadByNumber(question.state, question.argument), question.argument, "block number",
                       "block number");
}

Result<std::string> GetBlockByHash(const ChannelQuestion& question) {
  return BlockOrReason(question.state.ReadByHash(question.argument), question.argument, "block hash",
                       texts::kBlockHash);
}

Result<std::string> GetBlockByTransactionId(const ChannelQuestion& question) {
  return BlockOrReason(question.state.ReadByTransactionId(question.argument), question.argument, "block for txID",
                       texts::kTransactionId);
}

// Returns the protos.ProcessedTransaction of the first transaction with this id.
Result<std::string> GetTransaction(const ChannelQuestion& question) {
  const std::string& id = question.argument;
  const auto found = question.state.FindValidated(id);
  auto envelope = BlockOrReason(found ? question.state.ReadEnvelope(*found) : std::unexpected(found.error()), id,
                                "transaction with id", texts::kTransactionId);
  if (!envelope) return envelope;
  return wire::FieldWriter().Element(1, *envelope).Integer(2, static_cast<std::uint8_t>(found->validation_code)).Take();
}

// Returns a common.BlockchainInfo. Until a block follows the snapshot, the snapshot tells the hashes.
Result<std::string> GetChainInfo(const ChannelQuestion& question) {
  const committer::StateView& state = question.state;
  wire::FieldWriter info;
  info.Integer(1, state.height());
  if (const committer::SnapshotInfo* last = state.beginning();
      last != nullptr && state.height() == state.first_block()) {
    info.Bytes(2, last->last_block_hash).Bytes(3, last->previous_block_hash);
  } else {
    GRAPEVINE_ASSIGN(const auto& newest, state.ReadHashes(state.height() - 1));
    info.Bytes(2, newest.own).Bytes(3, newest.previous);
  }
  // common.BootstrappingSnapshotInfo: the last block that the snapshot stands for.
  if (state.first_block() > 0) info.Element(4, wire::FieldWriter().Integer(1, state.first_block() - 1).Take());
  return info.Take();
}

Result<std::string> GetConfigBlock(const ChannelQuestion& question) {
  GRAPEVINE_ASSIGN(const auto& block, question.state.Read(question.config_number));
  return block.ToString();
}

// Returns the common.Config of the world state: its block may precede the ledger.
Result<std::string> GetChannelConfig(const ChannelQuestion& question) {
  GRAPEVINE_ASSIGN(const auto& envelope, question.state.Get({}, state::kConfigurationKey));
  for (wire::FieldReader reader(envelope ? base::ByteView(envelope->value) : base::ByteView()); reader.Next();) {
    if (reader.field().IsBytes(1)) return std::string(reader.field().bytes);
  }
  return Fail(ErrorCode::kCorrupt, "the channel has no configuration");
}

using NamedQuery = std::pair<const char*, ChannelFunction>;
constexpr std::array kQueries = {
    NamedQuery{"qscc/GetChainInfo", GetChainInfo},         NamedQuery{"qscc/GetBlockByNumber", GetBlockByNumber},
    NamedQuery{"qscc/GetBlockByHash", GetBlockByHash},     NamedQuery{"qscc/GetBlockByTxID", GetBlockByTransactionId},
    NamedQuery{"qscc/GetTransactionByID", GetTransaction}, NamedQuery{"cscc/GetConfigBlock", GetConfigBlock},
    NamedQuery{"cscc/GetChannelConfig", GetChannelConfig},
};

}  // namespace

ChannelFunction FindChannelFunction(const std::string& resource) {
  const auto* const found = std::ranges::find(kQueries, resource, &NamedQuery::first);
  return found == kQueries.end() ? nullptr : found->second;
}

}  // namespace grapevine::services
