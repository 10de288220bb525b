#include "services/gateway/block_outcome.h"

#include <algorithm>
#include <utility>

#include "common/common.pb.h"
#include "ledger/block.h"
#include "ledger/transaction_codes.h"
#include "ledger/transaction_id.h"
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

// `transaction` is the serialised common.Envelope of a valid transaction.
void AppendEvents(std::size_t position, base::ByteView transaction, GrowingResponses& responses) {
  const auto info = msp::InspectTransaction(transaction);
  if (!info || info->type != ::common::ENDORSER_TRANSACTION) return;
  const auto data = msp::TransactionData(transaction);
  if (!data) return;
  for (wire::FieldReader actions(*data); actions.Next();) {
    if (!actions.field().IsBytes(1)) continue;
    const auto event = EventOfAction(actions.field().bytes);
    if (event && !event->empty()) AppendEvent(position, *event, responses);
  }
}

}  // namespace

base::Result<BlockOutcomePtr> ReadOutcome(base::ByteView block) {
  const auto view = ledger::ParseBlock(block);
  if (!view) return std::unexpected(view.error());
  const auto codes = ledger::TransactionCodes(*view);
  if (!codes) return std::unexpected(codes.error());
  auto outcome = std::make_shared<BlockOutcome>();
  outcome->number = view->header.number;
  GrowingResponses responses;
  for (std::size_t i = 0; i < codes->size(); ++i) {
    const auto code = static_cast<std::uint8_t>((*codes)[i]);
    const std::string id = ledger::TransactionId(view->transactions[i]);
    if (!id.empty()) outcome->transactions.try_emplace(id, i, code);
    if (code == 0) AppendEvents(i, view->transactions[i], responses);
  }
  for (auto& [chaincode, events] : responses) {
    events.response += wire::FieldWriter().Integer(2, outcome->number).Take();
    outcome->events.try_emplace(chaincode, base::Bytes(std::move(events.response)), std::move(events.starts));
  }
  return outcome;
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
