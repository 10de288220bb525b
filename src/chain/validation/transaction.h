// A transaction of a block, taken apart once for all who need it: validation, the world state, events, queries, private
// data.
//
// Pure functions, any thread. Everything borrows from the serialised envelope.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "state/read_write_set.h"
#include "validation/validation_code.h"

namespace grapevine::validation {

struct Endorsement {
  base::ByteView endorser;  // a msp.SerializedIdentity
  base::ByteView signature;
};

struct ChaincodeId {
  base::ByteView name;
  base::ByteView version;
};

struct ChaincodeEvent {
  base::ByteView chaincode;
  base::ByteView transaction_id;
  base::ByteView name;
  base::ByteView payload;
};

struct Transaction {
  // The envelope: `signature` of `creator` covers `payload`.
  base::ByteView payload;
  base::ByteView signature;
  // The channel header, as far as it decodes.
  base::ByteView channel_header;
  std::int32_t type = 0;  // common.HeaderType
  base::ByteView channel_id;
  base::ByteView id;  // the id that the header claims
  std::uint64_t epoch = 0;
  base::ByteView extension;
  // The signature header, likewise.
  base::ByteView creator;
  base::ByteView nonce;

  base::ByteView data;  // a common.ConfigEnvelope in a configuration transaction

  // The action, as far as it can be followed.
  base::ByteView proposal;  // peer.ChaincodeProposalPayload
  base::ByteView response;  // peer.ProposalResponsePayload, what endorsers sign
  std::vector<Endorsement> endorsements;
  std::optional<ChaincodeId> chaincode;
  base::ByteView event;                        // peer.ChaincodeEvent; empty if there is none
  std::optional<state::ReadWriteSet> results;  // nothing if they do not decode

  // The first rule about its form that the transaction breaks, and where that rule stands among the others.
  Code form = Code::kValid;
  enum class Stage : std::uint8_t {
    kHeaders,  // before its creator is looked at
    kId,       // before its id is looked up in the ledger
    kContent,  // after that
  } stage = Stage::kContent;
};

// The rules that hold for transactions, by the capabilities of a channel's application group. Each implies those
// before.
enum class Rules : std::uint8_t { kV1_0, kV1_1, kV1_2, kV1_3, kV2_0 };

Transaction ParseTransaction(base::ByteView envelope, Rules rules = Rules::kV2_0);

// Nothing if it does not decode.
std::optional<ChaincodeEvent> ParseEvent(base::ByteView event);

// Lower-case hexadecimal SHA-256 of both.
std::string ComputeTransactionId(base::ByteView nonce, base::ByteView creator);

}  // namespace grapevine::validation
