#include "services/events/filtered_block.h"

#include <cstdint>
#include <optional>
#include <utility>

#include "ledger/transaction_codes.h"
#include "peer/events.pb.h"
#include "services/nested_fields.h"
#include "validation/read_fields.h"

namespace grapevine::services {

namespace {

using validation::ReadFields;

bool SetText(const wire::Field& field, std::uint32_t number, std::string& text) {
  if (!field.IsBytes(number)) return true;
  text = field.bytes;
  return wire::IsUtf8(field.bytes);
}

// Adds the event of one protos.TransactionAction, if it has any. False if the action is malformed.
bool AddEvent(base::ByteView action, protos::FilteredTransactionActions& events) {
  const auto serialized = EventOfAction(action);
  if (!serialized) return false;
  protos::ChaincodeEvent event;
  const bool is_read = ReadFields(*serialized, [&](const wire::Field& field) {
    return SetText(field, 1, *event.mutable_chaincode_id()) && SetText(field, 2, *event.mutable_tx_id()) &&
           SetText(field, 3, *event.mutable_event_name());
  });
  if (!is_read) return false;
  if (event.chaincode_id().empty()) return true;
  *events.add_chaincode_actions()->mutable_chaincode_event() = std::move(event);
  return true;
}

// Returns the events of a protos.Transaction; none if it is malformed.
protos::FilteredTransactionActions EventsOf(base::ByteView transaction) {
  protos::FilteredTransactionActions events;
  const auto add = [&](const wire::Field& field) { return !field.IsBytes(1) || AddEvent(field.bytes, events); };
  return ReadFields(transaction, add) ? events : protos::FilteredTransactionActions();
}

// False if the common.ChannelHeader is malformed.
bool ReadHeader(base::ByteView header, protos::FilteredTransaction& filtered) {
  protos::FilteredTransaction read;
  const bool is_read = ReadFields(header, [&](const wire::Field& field) {
    if (field.IsVarint(1)) read.set_type(static_cast<common::HeaderType>(static_cast<std::int32_t>(field.integer)));
    return SetText(field, 5, *read.mutable_txid());
  });
  if (is_read) filtered.MergeFrom(read);
  return is_read;
}

// A payload that is malformed counts, too.
bool HasHeader(base::ByteView payload) {
  return !ReadFields(payload, [](const wire::Field& field) { return !field.IsBytes(1); });
}

std::optional<protos::FilteredTransaction> FilterTransaction(base::ByteView envelope, char code) {
  const auto payload = Follow(envelope, {{1}});
  if (!payload || !HasHeader(*payload)) return std::nullopt;
  protos::FilteredTransaction filtered;
  filtered.set_tx_validation_code(static_cast<unsigned char>(code));
  const auto header = Follow(*payload, {{1, true}, {1}});
  if (!header || !ReadHeader(*header, filtered)) return filtered;
  if (filtered.type() == common::ENDORSER_TRANSACTION) {
    *filtered.mutable_transaction_actions() = EventsOf(Follow(*payload, {{2}}).value_or(""));
  }
  return filtered;
}

}  // namespace

base::Result<protos::FilteredBlock> FilterBlock(const std::string& channel, base::ByteView block) {
  const auto view = ledger::ParseBlock(block);
  return view ? FilterParsedBlock(channel, *view) : std::unexpected(view.error());
}

base::Result<protos::FilteredBlock> FilterParsedBlock(const std::string& channel, const ledger::BlockView& block) {
  GRAPEVINE_ASSIGN(const auto& codes, ledger::TransactionCodes(block));
  protos::FilteredBlock filtered;
  filtered.set_channel_id(channel);
  filtered.set_number(block.header.number);
  for (std::size_t i = 0; i < codes.size(); ++i) {
    if (auto transaction = FilterTransaction(block.transactions[i], codes[i])) {
      *filtered.add_filtered_transactions() = std::move(*transaction);
    }
  }
  return filtered;
}

}  // namespace grapevine::services
