#include "client/decoding/transaction_lines.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <utility>

#include "client/decoding/transaction_report.h"
#include "client/printable.h"
#include "common/common.pb.h"
#include "ledger/block_run.h"
#include "ledger/transaction_codes.h"
#include "state/transaction_writes.h"
#include "validation/transaction.h"

namespace grapevine::tools {

using base::ByteView;
using base::Result;
using nlohmann::json;

namespace {

bool Concerns(const validation::Transaction& transaction, const std::string& chaincode) {
  if (chaincode.empty()) return true;
  if (transaction.chaincode && transaction.chaincode->name == chaincode) return true;
  return transaction.results &&
         std::ranges::any_of(transaction.results->namespaces, [&](const auto& set) { return set.name == chaincode; });
}

json DescribeType(std::int32_t type) {
  const std::string& name = ::common::HeaderType_Name(type);
  return name.empty() ? std::to_string(type) : name;
}

void AddWrite(const state::ValueChange& change, json& line) {
  json entry = {{"chaincode", Printable(change.name_space)}, {"deleted", !change.value}};
  if (change.collection.empty()) {
    entry["key"] = TypedKey(change.key);
    if (change.value) AddBytes(*change.value, "value", entry);
    line["writes"].push_back(std::move(entry));
    return;
  }
  entry["collection"] = Printable(change.collection);
  entry["keyHash"] = base::ToHex(change.key);
  if (change.value) entry["valueHash"] = base::ToHex(*change.value);
  line["privateWrites"].push_back(std::move(entry));
}

// What a valid transaction did; others did nothing.
void AddEffects(const validation::Transaction& transaction, json& line) {
  if (transaction.results) {
    for (const auto& change : state::ValueChanges(*transaction.results)) AddWrite(change, line);
  }
  const auto event = transaction.event.empty() ? std::nullopt : validation::ParseEvent(transaction.event);
  if (!event || event->name.empty()) return;
  json entry = {{"chaincode", Printable(event->chaincode)}, {"name", Printable(event->name)}};
  AddBytes(event->payload, "payload", entry);
  line["events"].push_back(std::move(entry));
}

class LinesReader {
 public:
  LinesReader(const FeedQuestion& question, const FeedBounds& bounds) : question_(question), bounds_(bounds) {
    lines_.next = question.from;
  }

  Result<FeedLines> Read(const committer::ValidatedBlocks& blocks) {
    while (lines_.next.block < blocks.height() && !is_full()) {
      GRAPEVINE_TRY(ReadRun(blocks));
    }
    return std::move(lines_);
  }

  Result<FeedLines> Read(const ledger::BlockView& block) {
    GRAPEVINE_TRY(AddBlock(block));
    return std::move(lines_);
  }

 private:
  bool is_full() const { return lines_.text.size() >= bounds_.answer_bytes || read_bytes_ >= bounds_.read_bytes; }

  Result<void> ReadRun(const committer::ValidatedBlocks& blocks) {
    const std::uint64_t first = lines_.next.block;
    // BrowsedBlock explains why the ledger lacks a block.
    if (first < blocks.first_block()) return std::unexpected(BrowsedBlock::Read(blocks, first).error());
    GRAPEVINE_ASSIGN(const auto& run,
                     blocks.ReadRun(first, UINT64_MAX, std::min(ledger::kRunBytes, bounds_.read_bytes - read_bytes_)));
    read_bytes_ += run.bytes;
    for (const ledger::BlockView& block : run.blocks) {
      if (lines_.text.size() >= bounds_.answer_bytes) break;
      GRAPEVINE_TRY(AddBlock(block));
    }
    return {};
  }

  // Adds what is left of the next block, or as much as fits.
  Result<void> AddBlock(const ledger::BlockView& block) {
    FeedPosition& next = lines_.next;
    GRAPEVINE_ASSIGN(const auto& codes, ledger::TransactionCodes(block));
    for (; next.transaction < codes.size(); ++next.transaction) {
      if (lines_.text.size() >= bounds_.answer_bytes) return {};
      Add(block.transactions[next.transaction], static_cast<std::uint8_t>(codes[next.transaction]));
    }
    next = {.block = next.block + 1, .transaction = 0};
    return {};
  }

  void Add(ByteView envelope, std::uint8_t code) {
    const validation::Transaction transaction = validation::ParseTransaction(envelope);
    if (!Concerns(transaction, question_.chaincode)) return;
    json line = {{"block", lines_.next.block},
                 {"transaction", lines_.next.transaction},
                 {"id", Printable(transaction.id)},
                 {"time", TimeOf(transaction)},
                 {"type", DescribeType(transaction.type)},
                 {"valid", code == 0},
                 {"code", code},
                 {"codeName", validation::CodeName(code)},
                 {"creator", CreatorOf(transaction)},
                 {"writes", json::array()},
                 {"privateWrites", json::array()},
                 {"events", json::array()}};
    if (transaction.chaincode) line["chaincode"] = Printable(transaction.chaincode->name);
    if (code == 0) AddEffects(transaction, line);
    lines_.text += line.dump(-1, ' ', true, json::error_handler_t::replace);
    lines_.text += '\n';
  }

  // Few create many.
  const json& CreatorOf(const validation::Transaction& transaction) {
    const auto [creator, is_new] = creators_.try_emplace(std::string(transaction.creator));
    if (is_new) {
      creator->second = DescribeIdentity(transaction.creator);
      for (json& text : creator->second) text = Printable(text.get<std::string>());
    }
    return creator->second;
  }

  const FeedQuestion& question_;
  const FeedBounds& bounds_;
  std::map<std::string, json> creators_;
  std::size_t read_bytes_ = 0;
  FeedLines lines_;
};

}  // namespace

Result<FeedLines> ReadTransactionLines(const committer::ValidatedBlocks& blocks, const FeedQuestion& question,
                                       const FeedBounds& bounds) {
  return LinesReader(question, bounds).Read(blocks);
}

Result<FeedLines> TransactionLinesOf(const ledger::BlockView& block, const FeedQuestion& question) {
  return LinesReader(question, {.answer_bytes = SIZE_MAX}).Read(block);
}

}  // namespace grapevine::tools
