#include "services/queries/channel_query.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include "base/ascii.h"
#include "ledger/block.h"
#include "services/adapted_state.h"
#include "services/queries/channel_functions.h"

namespace grapevine::services::compat {

namespace {

using base::ErrorCode;
using base::Fail;
using base::Result;
using Key = BlockChoice::Key;

Result<BlockChoice> NewestBlock(const JudgedChannel& channel, const std::string&) {
  return BlockChoice{.key = Key::kNumber, .number = channel.height() - 1, .id = {}};
}

Result<BlockChoice> ConfigurationBlock(const JudgedChannel& channel, const std::string&) {
  return BlockChoice{.key = Key::kNumber, .number = channel.config_number(), .id = {}};
}

Result<BlockChoice> ByNumber(const JudgedChannel& channel, const std::string& argument) {
  const auto parsed = base::ParseNumber<std::uint64_t>(argument);
  if (!parsed) return Fail(ErrorCode::kInvalid, "Failed to parse the block number");
  const std::uint64_t number = *parsed;
  if (number == std::numeric_limits<std::uint64_t>::max()) return NewestBlock(channel, argument);
  if (number < channel.first_block()) {
    return Fail(ErrorCode::kInvalid,
                "cannot serve block [{}]. The ledger is bootstrapped from a snapshot. First available block = [{}]",
                number, channel.first_block());
  }
  if (number >= channel.height()) return Fail(ErrorCode::kNotFound, "it is not validated yet");
  return BlockChoice{.key = Key::kNumber, .number = number, .id = {}};
}

Result<BlockChoice> ByHash(const JudgedChannel&, const std::string& argument) {
  return BlockChoice{.key = Key::kHash, .id = argument};
}

Result<BlockChoice> ByTransaction(const JudgedChannel&, const std::string& argument) {
  return BlockChoice{.key = Key::kTransaction, .id = argument};
}

Result<std::string> CallFunction(const char* resource, const AdaptedState& state, const std::string& argument = {}) {
  return FindChannelFunction(resource)({.state = state, .argument = argument, .config_number = 0});
}

// Calls the peer's own function on a chain that ends with `block`.
Result<std::string> AnswerFrom(const base::Bytes& block, const char* resource, const std::string& argument,
                               std::uint64_t first_block = 0) {
  const auto parsed = ledger::ParseBlock(block);
  if (!parsed) return std::unexpected(parsed.error());
  KnownBlocks blocks{.height = parsed->header.number + 1, .first_block = first_block, .block = block};
  return CallFunction(resource, AdaptedState(blocks), argument);
}

Result<std::string> WholeBlock(const std::string&, const base::Bytes& block) { return block.ToString(); }

Result<std::string> Transaction(const std::string& id, const base::Bytes& block) {
  return AnswerFrom(block, "qscc/GetTransactionByID", id);
}

Result<std::string> ConfigOfBlock(const std::string&, const base::Bytes& block) {
  return AnswerFrom(block, "cscc/GetChannelConfig", {});
}

Result<std::string> ConfigOfState(const state::StateReader& state) {
  return CallFunction("cscc/GetChannelConfig", AdaptedState(state));
}

Result<std::string> InfoOfBlock(const std::string&, const base::Bytes& newest) {
  return AnswerFrom(newest, "qscc/GetChainInfo", {});
}

Result<std::string> InfoOfChannel(const JudgedChannel& channel, const std::string&, const base::Bytes& newest) {
  return AnswerFrom(newest, "qscc/GetChainInfo", {}, channel.first_block());
}

std::string InfoOfSnapshot(const JudgedChannel& channel) {
  KnownBlocks blocks = BlocksOf(channel);
  return CallFunction("qscc/GetChainInfo", AdaptedState(blocks)).value_or("");
}

template <BlockAnswer::WithoutChannel kAnswer>
Result<std::string> IgnoreChannel(const JudgedChannel&, const std::string& argument, const base::Bytes& block) {
  return kAnswer(argument, block);
}

template <BlockAnswer::WithoutChannel kAnswer>
constexpr BlockAnswer kBothWays(IgnoreChannel<kAnswer>, kAnswer);

constexpr std::array kChannelQueries = {
    ChannelQuery{
        "qscc/GetChainInfo", false, NewestBlock, "", "", {InfoOfChannel, InfoOfBlock}, nullptr, InfoOfSnapshot},
    ChannelQuery{"qscc/GetBlockByNumber", true, ByNumber, "Failed to get block number {}, error ",
                 "no such block number [{}] in index", kBothWays<WholeBlock>},
    ChannelQuery{"qscc/GetBlockByHash", true, ByHash, "Failed to get block hash {}, error ",
                 "no such block hash [{}] in index", kBothWays<WholeBlock>},
    ChannelQuery{"qscc/GetBlockByTxID", true, ByTransaction, "Failed to get block for txID {}, error ",
                 "no such transaction ID [{}] in index", kBothWays<WholeBlock>},
    ChannelQuery{"qscc/GetTransactionByID", true, ByTransaction, "Failed to get transaction with id {}, error ",
                 "no such transaction ID [{}] in index", kBothWays<Transaction>},
    ChannelQuery{"cscc/GetConfigBlock", false, ConfigurationBlock, "", "", kBothWays<WholeBlock>},
    ChannelQuery{"cscc/GetChannelConfig", false, ConfigurationBlock, "", "", kBothWays<ConfigOfBlock>, ConfigOfState},
};

}  // namespace

}  // namespace grapevine::services::compat

namespace grapevine::services {

std::string DescribeFailure(const ChannelQuery& query, const std::string& argument, const base::Error& error) {
  if (*query.failure == '\0') return error.message;
  const bool is_text = std::ranges::all_of(argument, [](char c) { return c >= ' ' && c <= '~'; });
  const std::string text = is_text ? argument : base::ToHex(argument);
  return fmt::format(fmt::runtime(query.failure), text) +
         (error.code == base::ErrorCode::kNotFound ? fmt::format(fmt::runtime(query.not_found), text) : error.message);
}

const ChannelQuery* FindChannelQuery(const std::string& chaincode, const std::string& function) {
  const std::string resource = chaincode + "/" + function;
  const auto* const found = std::ranges::find_if(compat::kChannelQueries,
                                                 [&](const ChannelQuery& query) { return query.resource == resource; });
  return found == compat::kChannelQueries.end() ? nullptr : found;
}

base::Handle ReadChosenBlock(JudgedChannel& channel, BlockChoice choice, Done<base::Bytes> done) {
  switch (choice.key) {
    case BlockChoice::Key::kHash:
      return channel.ReadBlockByHash(std::move(choice.id), std::move(done));
    case BlockChoice::Key::kTransaction:
      return channel.ReadBlockByTransactionId(std::move(choice.id), std::move(done));
    case BlockChoice::Key::kNumber:
      break;
  }
  return channel.ReadBlock(choice.number, std::move(done));
}

}  // namespace grapevine::services
