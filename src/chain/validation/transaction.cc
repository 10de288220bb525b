#include "validation/transaction.h"

#include <algorithm>

#include "common/common.pb.h"
#include "crypto/hash.h"
#include "validation/read_fields.h"
#include "validation/transaction_outline.h"

namespace grapevine::validation {
namespace {

using base::ByteView;
using wire::Field;

// Each Read function takes one message apart; false if it does not decode.

bool ReadTimestamp(ByteView message) {
  return ReadFields(message, [](const Field&) { return true; });
}

bool ReadEnvelope(ByteView message, Transaction& transaction) {
  return ReadFields(message, [&](const Field& field) {
    if (field.IsBytes(1)) transaction.payload = field.bytes;
    if (field.IsBytes(2)) transaction.signature = field.bytes;
    return true;
  });
}

struct Headers {
  bool present = false;
  ByteView channel;
  ByteView signature;
};

bool ReadPayload(ByteView message, Transaction& transaction, Headers& headers) {
  return ReadFields(message, [&](const Field& field) {
    if (field.IsBytes(2)) transaction.data = field.bytes;
    if (!field.IsBytes(1)) return true;
    headers.present = true;
    return ReadFields(field.bytes, [&](const Field& header) {
      if (header.IsBytes(1)) headers.channel = header.bytes;
      if (header.IsBytes(2)) headers.signature = header.bytes;
      return true;
    });
  });
}

bool ReadChannelHeader(ByteView message, Transaction& transaction) {
  transaction.channel_header = message;
  return ReadFields(message, [&](const Field& field) {
    if (field.IsVarint(1)) transaction.type = static_cast<std::int32_t>(field.integer);
    if (field.IsBytes(3)) return ReadTimestamp(field.bytes);
    if (field.IsBytes(4)) return ReadText(field, transaction.channel_id);
    if (field.IsBytes(5)) return ReadText(field, transaction.id);
    if (field.IsVarint(6)) transaction.epoch = field.integer;
    if (field.IsBytes(7)) transaction.extension = field.bytes;
    return true;
  });
}

struct SignatureHeader {
  ByteView creator;
  ByteView nonce;
};

bool ReadSignatureHeader(ByteView message, SignatureHeader& header) {
  return ReadFields(message, [&](const Field& field) {
    if (field.IsBytes(1)) header.creator = field.bytes;
    if (field.IsBytes(2)) header.nonce = field.bytes;
    return true;
  });
}

// The first of a transaction's actions, and how many there are.
struct Actions {
  std::size_t count = 0;
  ByteView header;
  ByteView payload;
};

bool ReadActions(ByteView message, Actions& actions) {
  return ReadFields(message, [&](const Field& field) {
    if (!field.IsBytes(1)) return true;
    const bool first = actions.count++ == 0;
    return ReadFields(field.bytes, [&](const Field& part) {
      if (first && part.IsBytes(1)) actions.header = part.bytes;
      if (first && part.IsBytes(2)) actions.payload = part.bytes;
      return true;
    });
  });
}

bool ReadEndorsement(ByteView message, Endorsement& endorsement) {
  return ReadFields(message, [&](const Field& field) {
    if (field.IsBytes(1)) endorsement.endorser = field.bytes;
    if (field.IsBytes(2)) endorsement.signature = field.bytes;
    return true;
  });
}

// peer.ChaincodeActionPayload
bool ReadActionPayload(ByteView message, Transaction& transaction) {
  return ReadFields(message, [&](const Field& field) {
    if (field.IsBytes(1)) transaction.proposal = field.bytes;
    if (!field.IsBytes(2)) return true;
    return ReadFields(field.bytes, [&](const Field& part) {
      if (part.IsBytes(1)) transaction.response = part.bytes;
      if (part.IsBytes(2)) return ReadEndorsement(part.bytes, transaction.endorsements.emplace_back());
      return true;
    });
  });
}

struct ProposalResponse {
  ByteView proposal_hash;
  ByteView extension;
};

bool ReadProposalResponse(ByteView message, ProposalResponse& response) {
  return ReadFields(message, [&](const Field& field) {
    if (field.IsBytes(1)) response.proposal_hash = field.bytes;
    if (field.IsBytes(2)) response.extension = field.bytes;
    return true;
  });
}

bool ReadChaincodeId(ByteView message, std::optional<ChaincodeId>& id) {
  if (!id) id.emplace();
  return ReadFields(message, [&](const Field& field) {
    ByteView path;
    if (field.IsBytes(1)) return ReadText(field, path);
    if (field.IsBytes(2)) return ReadText(field, id->name);
    if (field.IsBytes(3)) return ReadText(field, id->version);
    return true;
  });
}

bool ReadResponse(ByteView message) {
  return ReadFields(message, [](const Field& field) { return !field.IsBytes(2) || wire::IsUtf8(field.bytes); });
}

bool ReadChaincodeAction(ByteView message, Transaction& transaction, ByteView& results) {
  return ReadFields(message, [&](const Field& field) {
    if (field.IsBytes(1)) results = field.bytes;
    if (field.IsBytes(2)) transaction.event = field.bytes;
    if (field.IsBytes(3)) return ReadResponse(field.bytes);
    if (field.IsBytes(4)) return ReadChaincodeId(field.bytes, transaction.chaincode);
    return true;
  });
}

// Fills a Transaction and finds the first rule that it breaks.
class TransactionParser {
 public:
  explicit TransactionParser(Rules rules) : rules_(rules) {}

  Transaction ParseUnchecked(ByteView envelope) {
    Decode(envelope);
    return std::move(parsed_);
  }

  Transaction Parse(ByteView envelope) {
    using Stage = Transaction::Stage;
    Decode(envelope);
    if (parsed_.form != Code::kValid) return std::move(parsed_);
    if (parsed_.type == ::common::CONFIG) {
      if (parsed_.data.empty()) Break(Code::kInvalidConfigTransaction, Stage::kId);
    } else if (parsed_.type == ::common::CONFIG_UPDATE) {
      Break(Code::kUnsupportedPayload, Stage::kId);
    } else if (const Code code = CheckProposal(); code != Code::kValid) {
      Break(code, Stage::kId);
    } else {
      Break(CheckContent(), Stage::kContent);
    }
    return std::move(parsed_);
  }

  TransactionOutline Outline(ByteView envelope) {
    ReadHeaders(envelope);
    const bool has_results = parsed_.type != ::common::CONFIG && ReadAction();
    return {.channel_header = parsed_.channel_header, .id = parsed_.id, .results = has_results ? results_ : ByteView()};
  }

 private:
  void Decode(ByteView envelope) {
    if (const Code code = ReadHeaders(envelope); code != Code::kValid) Break(code, Transaction::Stage::kHeaders);
    // Its private data is handled whatever else is wrong with it.
    action_decodes_ = parsed_.type != ::common::CONFIG && ReadAction();
    if (action_decodes_) {
      if (auto set = state::ParseReadWriteSet(results_)) parsed_.results = std::move(*set);
    }
  }

  void Break(Code code, Transaction::Stage stage) {
    parsed_.form = code;
    parsed_.stage = stage;
  }

  Code ReadHeaders(ByteView envelope) {
    if (!ReadEnvelope(envelope, parsed_)) return Code::kInvalidOtherReason;
    Headers headers;
    if (!ReadPayload(parsed_.payload, parsed_, headers)) return Code::kBadPayload;
    payload_is_known_ = true;
    if (!headers.present) return Code::kBadCommonHeader;
    const bool has_channel_header = ReadChannelHeader(headers.channel, parsed_);
    SignatureHeader signature_header;
    const bool has_signature_header = ReadSignatureHeader(headers.signature, signature_header);
    parsed_.creator = signature_header.creator;
    parsed_.nonce = signature_header.nonce;
    const bool known_type = parsed_.type == ::common::CONFIG || parsed_.type == ::common::CONFIG_UPDATE ||
                            parsed_.type == ::common::ENDORSER_TRANSACTION;
    const bool good = has_channel_header && has_signature_header && known_type && parsed_.epoch == 0 &&
                      !parsed_.nonce.empty() && !parsed_.creator.empty();
    return good ? Code::kValid : Code::kBadCommonHeader;
  }

  // Returns whether there is an action that decodes down to the chaincode's.
  bool ReadAction() {
    response_decodes_ = payload_is_known_ && ReadActions(parsed_.data, actions_) &&
                        ReadActionPayload(actions_.payload, parsed_) && !parsed_.response.empty() &&
                        ReadProposalResponse(parsed_.response, response_);
    return response_decodes_ && ReadChaincodeAction(response_.extension, parsed_, results_);
  }

  Code CheckProposal() {
    if (parsed_.id != ComputeTransactionId(parsed_.nonce, parsed_.creator)) return Code::kBadProposalId;
    SignatureHeader header;
    if (actions_.count != 1 || !ReadSignatureHeader(actions_.header, header) || header.nonce.empty() ||
        header.creator.empty() || !response_decodes_ || parsed_.proposal.empty()) {
      return Code::kInvalidEndorserTransaction;
    }
    const crypto::Digest hash = crypto::Sha256({parsed_.channel_header, actions_.header, parsed_.proposal});
    return hash.view() == response_.proposal_hash ? Code::kValid : Code::kInvalidEndorserTransaction;
  }

  Code CheckContent() {
    std::optional<ChaincodeId> invoked;
    const bool extension = ReadFields(parsed_.extension, [&](const Field& field) {
      return !field.IsBytes(2) || ReadChaincodeId(field.bytes, invoked);
    });
    if (!extension) return Code::kBadHeaderExtension;
    if (response_.extension.empty() || !action_decodes_) return Code::kBadResponsePayload;
    if (!parsed_.results) return Code::kBadReadWriteSet;
    if (!invoked || !parsed_.chaincode) return Code::kInvalidOtherReason;
    if (invoked->name.empty() || invoked->name != parsed_.chaincode->name || parsed_.chaincode->version.empty()) {
      return rules_ >= Rules::kV2_0 ? Code::kInvalidChaincode : Code::kInvalidOtherReason;
    }
    if (rules_ >= Rules::kV1_2 && !parsed_.event.empty()) {
      const auto event = ParseEvent(parsed_.event);
      if (!event || event->chaincode != invoked->name) return Code::kInvalidOtherReason;
    }
    return HasNamespaceTwice() ? Code::kIllegalWriteSet : Code::kValid;
  }

  bool HasNamespaceTwice() const {
    std::vector<ByteView> names;
    for (const state::NamespaceSet& set : parsed_.results->namespaces) names.push_back(set.name);
    std::ranges::sort(names);
    return std::ranges::adjacent_find(names) != names.end();
  }

  Rules rules_;
  Transaction parsed_;
  Actions actions_;
  ProposalResponse response_;
  ByteView results_;
  bool payload_is_known_ = false;
  bool response_decodes_ = false;
  bool action_decodes_ = false;
};

}  // namespace

std::string ComputeTransactionId(ByteView nonce, ByteView creator) { return crypto::Sha256({nonce, creator}).ToHex(); }

std::optional<ChaincodeEvent> ParseEvent(ByteView message) {
  ChaincodeEvent event;
  const bool read = ReadFields(message, [&](const Field& field) {
    if (field.IsBytes(1)) return ReadText(field, event.chaincode);
    if (field.IsBytes(2)) return ReadText(field, event.transaction_id);
    if (field.IsBytes(3)) return ReadText(field, event.name);
    if (field.IsBytes(4)) event.payload = field.bytes;
    return true;
  });
  if (!read) return std::nullopt;
  return event;
}

Transaction ParseTransaction(ByteView envelope, Rules rules) { return TransactionParser(rules).Parse(envelope); }

Transaction ParseValidatedTransaction(ByteView envelope) {
  return TransactionParser(Rules::kV2_0).ParseUnchecked(envelope);
}

TransactionOutline ReadOutline(ByteView envelope) { return TransactionParser(Rules::kV2_0).Outline(envelope); }

}  // namespace grapevine::validation
