// A client's request to endorse a transaction, taken apart and checked
// (docs/protocol/endorsement.md#checks).
//
// Pure functions of remote input and immutable configurations: run them on workers.
#pragma once

#include <cstdint>
#include <expected>
#include <string>

#include "base/bytes.h"
#include "base/executor.h"
#include "base/result.h"
#include "crypto/hash.h"
#include "endorsement/known_creators.h"
#include "msp/channel_config.h"
#include "msp/msp.h"
#include "msp/policy.h"
#include "peer/proposal.pb.h"

namespace grapevine::endorsement {

struct Proposal {
  base::Bytes bytes;    // the serialised protos.SignedProposal
  std::string channel;  // empty: the peer itself is asked
  std::string transaction_id;
  std::string chaincode;          // the invoked chaincode
  std::string invoked_chaincode;  // the name inside the invocation; only qscc and cscc look at it
  protos::ChaincodeInput input;
  msp::SignedData request;    // by its creator
  msp::IdentityPtr creator;   // the signer, which is valid
  base::Result<void> access;  // whether the creator may invoke application chaincodes
  crypto::Digest hash;        // what an endorsement refers to
  std::int64_t seconds = 0;   // its timestamp
};

// What a client gets instead.
struct Refusal {
  bool is_status = true;  // gRPC's UNKNOWN; else a response with status 500
  std::string message;
  std::string cause{};  // for the log only: why the creator is not accepted
};

struct ProposalTerms {
  msp::MspPtr own;               // its members may ask what concerns no channel
  msp::ChannelConfigPtr config;  // the named channel's; null if the peer has not joined it
  base::WallTime now;            // by the peer's clock
  base::Duration time_window{};  // around now, for the timestamps of proposals; zero: any
  KnownCreator known{};          // under this configuration, by chance that of the proposal
  bool refuses_expired = true;   // whether the creator's certificate must still be valid
  bool needs_hash = true;        // whether Proposal::hash is computed
};

// Where a proposal goes; empty: it does not say, or is malformed.
struct ProposalTarget {
  std::string channel;
  std::string chaincode;
  std::string creator;  // serialised identity
};

// Finds the target of a serialised protos.SignedProposal, which may be malformed. Cheap.
ProposalTarget TargetOf(base::ByteView signed_proposal);
// Returns only the channel, as a part of the proposal.
base::ByteView ChannelOf(base::ByteView signed_proposal);
// Returns the serialised identity that the proposal claims, as a part of it; empty if there is none.
base::ByteView CreatorOf(base::ByteView signed_proposal);
// Returns the transaction id that the proposal claims, as a part of it; empty if there is none.
base::ByteView TransactionIdOf(base::ByteView signed_proposal);

// Takes a proposal apart and checks its form, but neither its time nor its creator, which stays null. kInvalid with the
// reason.
base::Result<Proposal> ParseProposal(const base::Bytes& signed_proposal);

// All that can be said about a proposal without the state of its channel.
std::expected<Proposal, Refusal> CheckProposal(const base::Bytes& signed_proposal, const ProposalTerms& terms);

}  // namespace grapevine::endorsement
