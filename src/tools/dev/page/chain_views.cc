// The views of blocks and transactions.
#include <algorithm>
#include <limits>
#include <nlohmann/json.hpp>
#include <utility>

#include "client/printable.h"
#include "dev/page/ledger_views.h"
#include "dev/page/transaction_describer.h"
#include "host/transaction_report.h"

namespace grapevine::app {

using base::ErrorCode;
using base::Fail;
using base::Result;
using nlohmann::json;

namespace {

constexpr std::uint64_t kLastInBlock = std::numeric_limits<std::uint64_t>::max();

// Returns the number behind the newest block that a list has.
std::uint64_t EndOfList(const BrowsedLedger& ledger, const LedgerQuestion& question) {
  const std::uint64_t height = ledger.blocks.height();
  return question.from && question.from->block < height ? question.from->block + 1 : height;
}

bool PassesFilter(const validation::Transaction& transaction, const LedgerQuestion& question) {
  if (!question.chaincode.empty() && (!transaction.chaincode || transaction.chaincode->name != question.chaincode))
    return false;
  if (!question.only_events) return true;
  const auto event = validation::ParseEvent(transaction.event);
  return event && !event->name.empty();
}

using DescribeFunction = json (TransactionDescriber::*)(const validation::Transaction&, state::Version, std::uint8_t);

Result<json> WalkTransactions(const BrowsedLedger& ledger, const LedgerQuestion& question, DescribeFunction describe) {
  const LedgerViewBounds& bounds = ledger.bounds;
  TransactionDescriber describer(ledger);
  json answer = {{"rows", json::array()}, {"height", ledger.blocks.height()}};
  json& rows = answer["rows"];
  std::size_t examined = 0;
  std::size_t read_blocks = 0;
  std::size_t read_bytes = 0;
  const auto is_full = [&] { return rows.size() >= bounds.rows || examined >= bounds.examined_transactions; };
  const std::uint64_t oldest = std::max(question.since, ledger.blocks.first_block());
  for (std::uint64_t number = EndOfList(ledger, question); number-- > oldest;) {
    if (is_full() || read_bytes >= bounds.read_bytes || read_blocks++ == bounds.read_blocks) {
      answer["next"] = std::to_string(number);
      break;
    }
    const auto block = BrowsedBlock::Read(ledger.blocks, number);
    if (!block) return std::unexpected(block.error());
    read_bytes += block->bytes.size();
    const std::uint64_t last =
        question.from && question.from->block == number ? question.from->transaction : kLastInBlock;
    for (std::size_t i = last < block->codes.size() ? last + 1 : block->codes.size(); i-- > 0; ++examined) {
      if (is_full()) {
        answer["next"] = PlaceText({number, i});
        return answer;
      }
      // The events of invalid transactions are never delivered.
      if (block->code(i) == 0 ? question.only_invalid : question.only_events) continue;
      const validation::Transaction transaction = validation::ParseTransaction(block->view.transactions[i]);
      if (PassesFilter(transaction, question))
        rows.push_back((describer.*describe)(transaction, {number, i}, block->code(i)));
    }
  }
  return answer;
}

json DescribeBrowsedBlock(const BrowsedBlock& block) {
  const auto& transactions = block.view.transactions;
  return {{"number", block.view.header.number},
          {"transactions", transactions.size()},
          {"invalid", std::ranges::count_if(block.codes, [](char code) { return code != 0; })},
          {"time", transactions.empty() ? std::string() : TimeOf(validation::ParseTransaction(transactions.back()))},
          {"bytes", block.bytes.size()},
          {"configuration", ledger::IsConfigBlock(block.view)},
          {"hash", base::ToHex(block.view.header.Hash().view())},
          {"previousHash", base::ToHex(block.view.header.previous_hash)},
          {"dataHash", base::ToHex(block.view.header.data_hash)}};
}

}  // namespace

Result<json> ViewBlocks(const BrowsedLedger& ledger, const LedgerQuestion& question) {
  json answer = {{"rows", json::array()}, {"height", ledger.blocks.height()}, {"first", ledger.blocks.first_block()}};
  std::size_t read_bytes = 0;
  const std::uint64_t oldest = std::max(question.since, ledger.blocks.first_block());
  for (std::uint64_t number = EndOfList(ledger, question); number-- > oldest;) {
    if (answer["rows"].size() >= std::min(ledger.bounds.rows, ledger.bounds.read_blocks) ||
        read_bytes >= ledger.bounds.read_bytes) {
      answer["next"] = std::to_string(number);
      break;
    }
    const auto block = BrowsedBlock::Read(ledger.blocks, number);
    if (!block) return std::unexpected(block.error());
    read_bytes += block->bytes.size();
    answer["rows"].push_back(DescribeBrowsedBlock(*block));
  }
  return answer;
}

Result<json> ViewTransactions(const BrowsedLedger& ledger, const LedgerQuestion& question) {
  return WalkTransactions(ledger, question, &TransactionDescriber::Summarize);
}

Result<json> ViewNewestTransactions(const BrowsedLedger& ledger) {
  // This route has never shown private data, and its bounds are older than those of the views.
  const BrowsedLedger newest{.blocks = ledger.blocks,
                             .bounds = {.rows = 200, .detail_rows = 100, .read_bytes = 64UL << 20}};
  auto answer = WalkTransactions(newest, {}, &TransactionDescriber::Describe);
  if (!answer) return answer;
  return std::move((*answer)["rows"]);
}

Result<json> ViewTransaction(const BrowsedLedger& ledger, const LedgerQuestion& question) {
  std::optional<state::Version> place = question.from;
  if (!question.id.empty()) {
    const auto location = ledger.local() != nullptr ? ledger.blocks.FindTransaction(question.id)
                                                    : ledger.blocks.FindValidated(question.id);
    if (!location && location.error().code != ErrorCode::kNotFound) return std::unexpected(location.error());
    if (!location) return Fail(ErrorCode::kNotFound, "this ledger has no transaction '{}'", Printable(question.id));
    place = {.block = location->block, .transaction = location->index};
  }
  if (!place) return Fail(ErrorCode::kInvalid, "name the transaction with 'id' or 'from'");
  const auto block = BrowsedBlock::Read(ledger.blocks, place->block);
  if (!block) return std::unexpected(block.error());
  if (place->transaction >= block->codes.size()) {
    return Fail(ErrorCode::kNotFound, "block {} has {} transactions, which count from 0", place->block,
                block->codes.size());
  }
  const validation::Transaction transaction =
      validation::ParseTransaction(block->view.transactions[place->transaction]);
  return TransactionDescriber(ledger).Describe(transaction, *place, block->code(place->transaction));
}

}  // namespace grapevine::app
