#include "services/queries/channel_query.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <limits>
#include <utility>

#include "ledger/block.h"
#include "ledger/transaction_id.h"
#include "wire/field_reader.h"
#include "wire/field_writer.h"

namespace grapevine::services {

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
  std::uint64_t number = 0;
  const char* end = argument.data() + argument.size();
  const auto parsed = std::from_chars(argument.data(), end, number);
  if (parsed.ec != std::errc() || parsed.ptr != end) {
    return Fail(ErrorCode::kInvalid, "Failed to parse the block number");
  }
  if (number == std::numeric_limits<std::uint64_t>::max()) return NewestBlock(channel, argument);
  if (number < channel.first_block()) {
    return Fail(ErrorCode::kInvalid,
                "cannot serve block [{}]. The ledger is bootstrapped from a snapshot. First available block = [{}]",
                number, channel.first_block());
  }
  if (number >= channel.height()) return Fail(ErrorCode::kNotFound, "it is not judged yet");
  return BlockChoice{.key = Key::kNumber, .number = number, .id = {}};
}

Result<BlockChoice> ByHash(const JudgedChannel&, const std::string& argument) {
  return BlockChoice{.key = Key::kHash, .id = argument};
}

Result<BlockChoice> ByTransaction(const JudgedChannel&, const std::string& argument) {
  return BlockChoice{.key = Key::kTransaction, .id = argument};
}

Result<std::string> WholeBlock(const JudgedChannel&, const std::string&, const base::Bytes& block) {
  return block.ToString();
}

// common.BlockchainInfo.
Result<std::string> ChainInfo(const JudgedChannel& channel, const std::string&, const base::Bytes& newest) {
  const auto block = ledger::ParseBlock(newest);
  if (!block) return std::unexpected(block.error());
  wire::FieldWriter info;
  info.Integer(1, block->header.number + 1).Bytes(2, block->header.Hash().view()).Bytes(3, block->header.previous_hash);
  // common.BootstrappingSnapshotInfo: the last block that the snapshot stands for.
  if (channel.first_block() > 0) info.Element(4, wire::FieldWriter().Integer(1, channel.first_block() - 1).Take());
  return info.Take();
}

// Builds the chain info from the snapshot with which the ledger begins.
std::string ChainInfoOfSnapshot(const JudgedChannel& channel) {
  const SnapshotBlock last = channel.snapshot_block().value_or(SnapshotBlock());
  return wire::FieldWriter()
      .Integer(1, channel.height())
      .Bytes(2, last.hash)
      .Bytes(3, last.previous_hash)
      .Element(4, wire::FieldWriter().Integer(1, channel.first_block() - 1).Take())
      .Take();
}

// protos.ProcessedTransaction of the first transaction with this id.
Result<std::string> Transaction(const JudgedChannel&, const std::string& id, const base::Bytes& serialized) {
  const auto block = ledger::ParseBlock(serialized);
  if (!block) return std::unexpected(block.error());
  const auto found = std::ranges::find(block->transactions, id, ledger::TransactionId);
  const auto index = static_cast<std::size_t>(found - block->transactions.begin());
  if (found == block->transactions.end() || block->metadata.size() <= ledger::kTransactionsFilterSlot ||
      index >= block->metadata[ledger::kTransactionsFilterSlot].size()) {
    return Fail(ErrorCode::kCorrupt, "block {} does not have transaction [{}] with a code", block->header.number, id);
  }
  const auto code = static_cast<unsigned char>(block->metadata[ledger::kTransactionsFilterSlot][index]);
  return wire::FieldWriter().Element(1, *found).Integer(2, code).Take();
}

// The common.Config in a common.ConfigEnvelope.
Result<std::string> ConfigurationIn(base::ByteView envelope) {
  for (wire::FieldReader reader(envelope); reader.Next();) {
    if (reader.field().IsBytes(1)) return std::string(reader.field().bytes);
  }
  return Fail(ErrorCode::kCorrupt, "the channel has no configuration");
}

Result<std::string> Configuration(const JudgedChannel&, const std::string&, const base::Bytes& serialized) {
  const auto block = ledger::ParseBlock(serialized);
  if (!block) return std::unexpected(block.error());
  if (block->transactions.empty()) return Fail(ErrorCode::kCorrupt, "the configuration block is empty");
  const auto envelope = msp::TransactionData(block->transactions[0]);
  if (!envelope) return std::unexpected(envelope.error());
  return ConfigurationIn(*envelope);
}

Result<std::string> StoredConfiguration(const state::StateReader& state) {
  const auto envelope = state.Get({}, state::kConfigurationKey);
  if (!envelope) return std::unexpected(envelope.error());
  return ConfigurationIn(*envelope ? base::ByteView((*envelope)->value) : base::ByteView());
}

constexpr std::array kQueries = {
    ChannelQuery{"qscc/GetChainInfo", false, NewestBlock, "", "", ChainInfo, nullptr, ChainInfoOfSnapshot},
    ChannelQuery{"qscc/GetBlockByNumber", true, ByNumber, "Failed to get block number {}, error ",
                 "no such block number [{}] in index", WholeBlock},
    ChannelQuery{"qscc/GetBlockByHash", true, ByHash, "Failed to get block hash {}, error ",
                 "no such block hash [{}] in index", WholeBlock},
    ChannelQuery{"qscc/GetBlockByTxID", true, ByTransaction, "Failed to get block for txID {}, error ",
                 "no such transaction ID [{}] in index", WholeBlock},
    ChannelQuery{"qscc/GetTransactionByID", true, ByTransaction, "Failed to get transaction with id {}, error ",
                 "no such transaction ID [{}] in index", Transaction},
    ChannelQuery{"cscc/GetConfigBlock", false, ConfigurationBlock, "", "", WholeBlock},
    ChannelQuery{"cscc/GetChannelConfig", false, ConfigurationBlock, "", "", Configuration, StoredConfiguration},
};

}  // namespace

std::string DescribeFailure(const ChannelQuery& query, const std::string& argument, const base::Error& error) {
  if (*query.failure == '\0') return error.message;
  const bool is_text = std::ranges::all_of(argument, [](char c) { return c >= ' ' && c <= '~'; });
  const std::string text = is_text ? argument : base::ToHex(argument);
  return fmt::format(fmt::runtime(query.failure), text) +
         (error.code == ErrorCode::kNotFound ? fmt::format(fmt::runtime(query.not_found), text) : error.message);
}

const ChannelQuery* FindChannelQuery(const std::string& chaincode, const std::string& function) {
  const std::string resource = chaincode + "/" + function;
  const auto* const found =
      std::ranges::find_if(kQueries, [&](const ChannelQuery& query) { return query.resource == resource; });
  return found == kQueries.end() ? nullptr : found;
}

base::Handle ReadChosenBlock(JudgedChannel& channel, BlockChoice choice, Done<base::Bytes> done) {
  switch (choice.key) {
    case Key::kHash:
      return channel.ReadBlockByHash(std::move(choice.id), std::move(done));
    case Key::kTransaction:
      return channel.ReadBlockByTransactionId(std::move(choice.id), std::move(done));
    case Key::kNumber:
      break;
  }
  return channel.ReadBlock(choice.number, std::move(done));
}

}  // namespace grapevine::services
