// Endorser transactions of a test network, in the form of Fabric's.
#pragma once

#include <string>
#include <vector>

#include "base/bytes.h"
#include "testnet/network.h"

namespace common {
class ChannelHeader;
class SignatureHeader;
}  // namespace common

namespace grapevine::testnet {

// What a client asks of a chaincode, and what its endorsers say comes of it.
struct Invocation {
  std::string chaincode;
  std::string version = "1";
  std::vector<std::string> arguments;  // the function first
  std::string results;                 // serialised rwset.TxReadWriteSet
  std::string event = {};              // its name; empty: there is none
  std::string event_payload = {};
};

struct TransactionRequest {
  std::string channel;
  base::WallTime time{};
  const Member* client = nullptr;
  std::vector<const Member*> endorsers;
  std::string nonce_label;  // the nonce follows from it and the network's seed
  Invocation invocation;
};

// A serialised common.Envelope: ENDORSER_TRANSACTION.
std::string MakeTransaction(const Network& network, const TransactionRequest& request);
// Does the same with the caller's own nonce, in place of `nonce_label`.
std::string MakeTransaction(const common::SignatureHeader& creator, const TransactionRequest& request);

// 24 bytes that follow from the network's seed and the label.
std::string MakeNonce(const Network& network, std::string_view label);
// Transaction id: hex of SHA-256(nonce || creator).
std::string MakeTransactionId(base::ByteView nonce, base::ByteView creator);
common::ChannelHeader MakeChannelHeader(int type, const std::string& channel, base::WallTime time);
common::SignatureHeader MakeSignatureHeader(const Network& network, const Member& creator, std::string_view label);
// A serialised common.Envelope around the payload; unsigned without a signer.
std::string MakeEnvelope(const common::ChannelHeader& channel_header, const common::SignatureHeader& signature_header,
                         std::string data, const Member* signer);

}  // namespace grapevine::testnet
