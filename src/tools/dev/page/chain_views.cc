// The views of blocks and transactions.
#include <algorithm>
#include <limits>
#include <nlohmann/json.hpp>
#include <utility>

#include "client/decoding/transaction_report.h"
#include "client/printable.h"
#include "client/remote_ledger.h"
#include "dev/page/ledger_views.h"
#include "dev/page/transaction_describer.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;
using nlohmann::json;

namespace {

constexpr std::uint64_t kLastInBlock = std::numeric_limits<std::uint64_t>::max();

// Makes one answer of a list that goes back through the chain. `add` adds the rows of a block to the answer, and
// returns whether it takes more. It sets "next" if it stops inside the block.
Result<json> WalkBlocks(const BrowsedLedger& ledger, const LedgerQuestion& question, std::uint64_t max_blocks,
                        RemoteLedger::Wanted wanted, const std::function<bool(const BrowsedBlock&, json&)>& add) {
  const std::uint64_t height = ledger.blocks.height();
  const std::uint64_t end = question.from && question.from->block < height ? question.from->block + 1 : height;
  const std::uint64_t limit = end - std::min(end, max_blocks);
  // A remote ledger learns its first block on the way.
  const auto oldest = [&] { return std::max(question.since, ledger.blocks.first_block()); };
  json answer = {{"rows", json::array()}, {"height", height}};
  std::size_t read_bytes = 0;
  bool takes_more = true;
  for (std::uint64_t number = end; number-- > oldest();) {
    if (!takes_more || number < limit || (number + 1 < end && ledger.PausesAt(number))) {
      answer.emplace("next", std::to_string(number));
      break;
    }
    if (ledger.remote != nullptr && !ledger.remote->Approach(number, std::max(limit, oldest()), wanted)) continue;
    const auto block = BrowsedBlock::Read(ledger.blocks, number);
    if (number < oldest()) break;
    if (!block) return std::unexpected(block.error());
    read_bytes += block->bytes.size();
    takes_more = add(*block, answer) && read_bytes < ledger.bounds.read_bytes;
  }
  answer["first"] = ledger.blocks.first_block();
  return answer;
}

bool PassesFilter(const validation::Transaction& transaction, const LedgerQuestion& question) {
  if (!question.chaincode.empty() && (!transaction.chaincode || transaction.chaincode->name != question.chaincode))
    return false;
  const auto writes_key = [&](const state::NamespaceSet& set) {
    return std::ranges::count(set.writes, question.key, &state::KeyWrite::key) > 0;
  };
  if (!question.key.empty() &&
      (!transaction.results || std::ranges::none_of(transaction.results->namespaces, writes_key)))
    return false;
  if (!question.only_events) return true;
  const auto event = validation::ParseEvent(transaction.event);
  return event && !event->name.empty();
}

using DescribeFunction = json (TransactionDescriber::*)(const validation::Transaction&, state::Version, std::uint8_t);

Result<json> WalkTransactions(const BrowsedLedger& ledger, const LedgerQuestion& question, DescribeFunction describe) {
  const LedgerViewBounds& bounds = ledger.bounds;
  TransactionDescriber describer(ledger);
  std::size_t examined = 0;
  auto wanted = question.only_events ? RemoteLedger::Wanted::kEvents : RemoteLedger::Wanted::kAll;
  if (question.only_invalid) wanted = RemoteLedger::Wanted::kInvalid;
  return WalkBlocks(ledger, question, bounds.read_blocks, wanted, [&](const BrowsedBlock& block, json& answer) {
    json& rows = answer["rows"];
    const auto is_full = [&] { return rows.size() >= bounds.rows || examined >= bounds.examined_transactions; };
    const std::uint64_t number = block.view.header.number;
    const std::uint64_t last =
        question.from && question.from->block == number ? question.from->transaction : kLastInBlock;
    for (std::size_t i = last < block.codes.size() ? last + 1 : block.codes.size(); i-- > 0; ++examined) {
      if (is_full()) {
        answer["next"] = PlaceText({number, i});
        return false;
      }
      // The events of invalid transactions are never delivered.
      if (block.code(i) == 0 ? question.only_invalid : question.only_events) continue;
      const validation::Transaction transaction = validation::ParseTransaction(block.view.transactions[i]);
      if (PassesFilter(transaction, question))
        rows.push_back((describer.*describe)(transaction, {number, i}, block.code(i)));
    }
    return !is_full();
  });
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

Result<state::Version> FindAskedPlace(const BrowsedLedger& ledger, const LedgerQuestion& question) {
  if (question.id.empty() && question.from) return *question.from;
  if (question.id.empty()) return Fail(ErrorCode::kInvalid, "name the transaction with 'id' or 'from'");
  const auto location = ledger.blocks.FindTransaction(question.id);
  if (!location && location.error().code != ErrorCode::kNotFound) return std::unexpected(location.error());
  if (!location) return Fail(ErrorCode::kNotFound, "this ledger has no transaction '{}'", Printable(question.id));
  return state::Version{.block = location->block, .transaction = location->index};
}

}  // namespace

bool BrowsedLedger::PausesAt(std::uint64_t block) const {
  return remote != nullptr && remote->is_overdue() && !remote->Knows(block);
}

Result<json> ViewBlocks(const BrowsedLedger& ledger, const LedgerQuestion& question) {
  const std::size_t count = std::min(ledger.bounds.rows, ledger.bounds.read_blocks);
  return WalkBlocks(ledger, question, count, RemoteLedger::Wanted::kAll, [](const BrowsedBlock& block, json& answer) {
    answer["rows"].push_back(DescribeBrowsedBlock(block));
    return true;
  });
}

Result<json> ViewActivity(const BrowsedLedger& ledger, const LedgerQuestion& question) {
  BrowsedLedger longer = ledger;
  longer.bounds.rows = ledger.bounds.examined_transactions;
  return WalkTransactions(longer, question, &TransactionDescriber::Outline);
}

Result<json> ViewTransactions(const BrowsedLedger& ledger, const LedgerQuestion& question) {
  return WalkTransactions(ledger, question, &TransactionDescriber::Summarize);
}

Result<json> ViewNewestTransactions(const BrowsedLedger& ledger) {
  // This route has never shown private data, and its bounds are older than those of the views.
  const BrowsedLedger newest{.blocks = ledger.blocks,
                             .bounds = {.rows = 200, .detail_rows = 100, .read_bytes = 64UL << 20}};
  GRAPEVINE_ASSIGN(auto&& answer, WalkTransactions(newest, {}, &TransactionDescriber::Describe));
  return std::move(answer["rows"]);
}

Result<json> ViewWhole(const BrowsedLedger& ledger, const LedgerQuestion& question) {
  GRAPEVINE_ASSIGN(const auto& place, FindAskedPlace(ledger, question));
  return DescribeTransactionAt(ledger.blocks, question.channel, place, true, ledger.conflict_sources());
}

Result<json> ViewTransaction(const BrowsedLedger& ledger, const LedgerQuestion& question) {
  GRAPEVINE_ASSIGN(const auto& place, FindAskedPlace(ledger, question));
  GRAPEVINE_ASSIGN(const auto& block, BrowsedBlock::ReadAt(ledger.blocks, place));
  const validation::Transaction transaction = validation::ParseTransaction(block.view.transactions[place.transaction]);
  return TransactionDescriber(ledger).Describe(transaction, place, block.code(place.transaction));
}

}  // namespace grapevine::tools
