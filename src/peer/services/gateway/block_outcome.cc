#include "services/gateway/block_outcome.h"

#include <algorithm>
#include <utility>

#include "common/common.pb.h"
#include "ledger/transaction_codes.h"
#include "ledger/transaction_id.h"
#include "ledger/varint.h"
#include "services/nested_fields.h"
#include "wire/field_reader.h"
#include "wire/field_writer.h"

namespace grapevine::services {

namespace {

// Responses with events as they grow, by chaincode.
struct GrowingEvents {
  std::string response;
  std::vector<BlockOutcome::Events::Start> starts;
};
using GrowingResponses = std::map<std::string, GrowingEvents>;

// `event` is a serialised protos.ChaincodeEvent.
void AppendEvent(std::size_t position, base::ByteView event, GrowingResponses& responses) {
  std::string chaincode;
  bool has_name = false;
  wire::FieldReader reader(event);
  while (reader.Next()) {
    const wire::Field& field = reader.field();
    if (field.IsBytes(1)) chaincode = field.bytes;
    if (field.IsBytes(3)) has_name = !field.bytes.empty();
  }
  if (reader.malformed() || !has_name || chaincode.empty()) return;
  GrowingEvents& events = responses[chaincode];
  events.starts.push_back({.position = position, .offset = events.response.size()});
  events.response += wire::FieldWriter().Element(1, event).Take();
}

// Returns whether a serialised protos.TransactionAction has the hash of a private read-write set.
bool ActionWritesPrivateData(base::ByteView action) {
  // The path is payload, action, proposal response payload, extension, results.
  for (const std::uint32_t field : {2U, 2U, 1U, 2U, 1U}) action = ledger::BytesField(action, field);
  for (wire::FieldReader namespaces(action); namespaces.Next();) {
    if (!namespaces.field().IsBytes(2)) continue;
    for (wire::FieldReader collections(namespaces.field().bytes); collections.Next();) {
      if (collections.field().IsBytes(3) && !ledger::BytesField(collections.field().bytes, 3).empty()) return true;
    }
  }
  return false;
}

// Appends the events of a valid transaction, a serialised common.Envelope. Returns whether it writes private data.
bool ReadActions(std::size_t position, base::ByteView transaction, GrowingResponses& responses) {
  const auto info = msp::InspectTransaction(transaction);
  if (!info || info->type != ::common::ENDORSER_TRANSACTION) return false;
  const auto data = msp::TransactionData(transaction);
  if (!data) return false;
  bool writes_private_data = false;
  for (wire::FieldReader actions(*data); actions.Next();) {
    if (!actions.field().IsBytes(1)) continue;
    const auto event = EventOfAction(actions.field().bytes);
    if (event && !event->empty()) AppendEvent(position, *event, responses);
    writes_private_data = writes_private_data || ActionWritesPrivateData(actions.field().bytes);
  }
  return writes_private_data;
}

}  // namespace

base::Result<BlockOutcomePtr> OutcomeOfView(const ledger::BlockView& view) {
  GRAPEVINE_ASSIGN(const auto& codes, ledger::TransactionCodes(view));
  auto outcome = std::make_shared<BlockOutcome>();
  outcome->number = view.header.number;
  GrowingResponses responses;
  for (std::size_t i = 0; i < codes.size(); ++i) {
    const auto code = static_cast<std::uint8_t>(codes[i]);
    const std::string id = ledger::TransactionId(view.transactions[i]);
    const bool writes_private_data = code == 0 && ReadActions(i, view.transactions[i], responses);
    if (!id.empty()) outcome->transactions.try_emplace(id, i, code, writes_private_data);
  }
  for (auto& [chaincode, events] : responses) {
    events.response += wire::FieldWriter().Integer(2, outcome->number).Take();
    outcome->events.try_emplace(chaincode, base::Bytes(std::move(events.response)), std::move(events.starts));
  }
  return outcome;
}

base::Result<BlockOutcomePtr> ReadOutcome(base::ByteView block) {
  const auto view = ledger::ParseBlock(block);
  return view ? OutcomeOfView(*view) : std::unexpected(view.error());
}

base::Result<BlockOutcomePtr> ReadOutcomeWithCodes(base::ByteView block, base::ByteView codes) {
  GRAPEVINE_ASSIGN(auto&& view, ledger::ParseBlock(block));
  view.metadata.resize(ledger::kTransactionsFilterSlot + 1);
  view.metadata.back() = codes;
  return OutcomeOfView(view);
}

base::Bytes EventsFrom(const BlockOutcome& outcome, const std::string& chaincode, std::size_t position) {
  const auto found = outcome.events.find(chaincode);
  if (found == outcome.events.end()) return {};
  const auto& [response, starts] = found->second;
  const auto first = std::ranges::lower_bound(starts, position, {}, &BlockOutcome::Events::Start::position);
  if (first == starts.end()) return {};
  return response.Slice(first->offset, response.size() - first->offset);
}

}  // namespace grapevine::services
