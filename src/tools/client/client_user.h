// The user in whose name a command acts, and the messages that this user signs.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "client/transaction_time.h"
#include "common/common.pb.h"
#include "msp/msp_folder.h"
#include "peer/endorser.pb.h"

namespace grapevine::tools {

struct ChaincodeRequest {
  std::string channel;  // empty: the request is about the peer itself
  std::string chaincode;
  std::vector<std::string> arguments;  // the function first
  std::map<std::string, std::string> transient{};
  std::vector<std::string> organizations{};  // MSP ids of the endorsers; empty: the gateway chooses
  bool is_init = false;
  std::int32_t type = 0;  // ChaincodeSpec.type, which peers keep in the transaction without looking at it
  std::optional<TransactionTime> time{};  // nothing: now
};

// `certificate_hash` binds a message to the TLS client certificate of its connection, and may be empty. Errors are
// those of the key.
class ClientUser {
 public:
  explicit ClientUser(msp::LocalMsp local)
      : identity_(local.serialized_identity.ToString()), key_(std::move(local.key)), hash_(local.identity->hash()) {}
  // `identity` is serialised.
  ClientUser(std::string identity, crypto::PrivateKey key) : identity_(std::move(identity)), key_(std::move(key)) {}

  // Returns the serialised identity.
  std::string identity() const { return identity_; }
  base::Result<std::string> Sign(const std::string& message) const;
  // Returns the identity with a new nonce.
  common::SignatureHeader MakeSignatureHeader() const;
  // Fills `signed_proposal` in, and returns the id of its transaction.
  base::Result<std::string> MakeProposal(const ChaincodeRequest& request, const std::string& certificate_hash,
                                         protos::SignedProposal& signed_proposal) const;
  // Both return a serialised common.Envelope.
  base::Result<std::string> SignEnvelope(common::Envelope envelope) const;
  base::Result<std::string> MakeEnvelope(common::HeaderType type, const std::string& channel, std::string data,
                                         const std::string& certificate_hash) const;

 private:
  std::string identity_;
  crypto::PrivateKey key_;
  crypto::HashAlgorithm hash_ = crypto::HashAlgorithm::kSha256;
};

}  // namespace grapevine::tools
