#include "app/peer/submission.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <list>
#include <set>
#include <utility>

#include "app/peer/client_stream.h"
#include "base/base64.h"
#include "orderer/ab.pb.h"
#include "peer/events.pb.h"
#include "peer/proposal.pb.h"
#include "validation/validation_code.h"

namespace grapevine::app {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

Result<protos::ChaincodeEndorsedAction> CombineEndorsements(const std::vector<protos::ProposalResponse>& responses) {
  protos::ChaincodeEndorsedAction action;
  action.set_proposal_response_payload(responses.front().payload());
  std::set<std::string> endorsers;
  for (const protos::ProposalResponse& response : responses) {
    const int status = response.response().status();
    if (status < common::SUCCESS || status >= common::BAD_REQUEST) {
      return Fail(ErrorCode::kInvalid, "proposal response was not successful, error code {}, msg {}", status,
                  response.response().message());
    }
    if (response.payload() != action.proposal_response_payload()) {
      return Fail(ErrorCode::kInvalid, "ProposalResponsePayloads do not match (base64): '{}' vs '{}'",
                  base::EncodePaddedBase64(response.payload()),
                  base::EncodePaddedBase64(action.proposal_response_payload()));
    }
    if (response.has_endorsement() && endorsers.insert(response.endorsement().endorser()).second) {
      *action.add_endorsements() = response.endorsement();
    }
  }
  if (endorsers.empty()) return Fail(ErrorCode::kInvalid, "no endorsements");
  return action;
}

Result<std::string> AssembleTransaction(const ClientUser& user, const Endorsed& endorsed) {
  auto action = CombineEndorsements(endorsed.responses);
  if (!action) return std::unexpected(action.error());
  protos::Proposal proposal;
  proposal.ParseFromString(endorsed.proposal.proposal_bytes());
  protos::ChaincodeProposalPayload input;
  input.ParseFromString(proposal.payload());
  input.clear_transientmap();
  protos::ChaincodeActionPayload action_payload;
  action_payload.set_chaincode_proposal_payload(input.SerializeAsString());
  *action_payload.mutable_action() = std::move(*action);

  common::Payload payload;
  payload.mutable_header()->ParseFromString(proposal.header());
  protos::Transaction transaction;
  protos::TransactionAction& only = *transaction.add_actions();
  only.set_header(payload.header().signature_header());
  only.set_payload(action_payload.SerializeAsString());
  payload.set_data(transaction.SerializeAsString());
  return user.SignPayload(payload);
}

// Reads the filtered blocks of one peer from its newest on.
class CommitWatch {
 public:
  CommitWatch(PeerSession& session, ClientConnection& peer, std::string seek, base::SteadyTime deadline)
      : session_(session),
        address_(peer.address()),
        deadline_(deadline),
        stream_(peer, "/protos.Deliver/DeliverFiltered", std::move(seek)) {}

  Result<void> Begin() { return stream_.Flush(remaining()); }

  Result<void> WaitFor(const std::string& id) {
    while (true) {
      const auto message = stream_.Next(remaining());
      if (!message && message.error().code == ErrorCode::kTimeout) {
        return Fail(ErrorCode::kTimeout, "timed out waiting for txid on all peers: {} has not committed {}", address_,
                    id);
      }
      if (!message) return base::Wrap(message.error(), "error receiving from deliver filtered at {}", address_);
      protos::DeliverResponse response;
      if (!response.ParseFromString(*message) || !response.has_filtered_block()) {
        return Fail(ErrorCode::kInvalid, "deliver completed with status ({}) before txid received",
                    common::Status_Name(response.status()));
      }
      for (const protos::FilteredTransaction& transaction : response.filtered_block().filtered_transactions()) {
        if (transaction.txid() != id) continue;
        const char* const code = validation::CodeName(static_cast<std::uint8_t>(transaction.tx_validation_code()));
        session_.log().Info("chaincodeCmd", "ClientWait",
                            fmt::format("txid [{}] committed with status ({}) at {}", id, code, address_));
        if (transaction.tx_validation_code() == 0) return {};
        return Fail(ErrorCode::kInvalid, "transaction invalidated with status ({})", code);
      }
    }
  }

 private:
  base::Duration remaining() const {
    return std::max(deadline_ - session_.waiter().loop().Now(), base::Duration::zero());
  }

  PeerSession& session_;
  const std::string address_;
  const base::SteadyTime deadline_;
  ClientStream stream_;
};

Result<std::list<CommitWatch>> WatchCommits(PeerSession& session, const Endorsers& endorsers) {
  orderer::SeekInfo seek;
  seek.mutable_start()->mutable_newest();
  seek.mutable_stop()->mutable_specified()->set_number(std::numeric_limits<std::uint64_t>::max());
  const base::SteadyTime deadline =
      session.waiter().loop().Now() + std::min(session.flags().Duration("waitForEventTimeout"), Waiter::kForever);
  std::list<CommitWatch> watches;
  for (const auto& peer : endorsers.peers()) {
    auto request = session.user().MakeEnvelope(common::DELIVER_SEEK_INFO, session.channel(), seek.SerializeAsString(),
                                               peer->certificate_hash());
    if (!request) return std::unexpected(request.error());
    if (!watches.emplace_back(session, *peer, std::move(*request), deadline).Begin()) {
      return Fail(ErrorCode::kTimeout, "timed out waiting for connection to deliver on all peers");
    }
  }
  return watches;
}

}  // namespace

std::vector<PeerFlag> WithWaitFlags(std::vector<PeerFlag> flags, bool waits_by_default) {
  flags.insert(flags.end(), {{"waitForEvent", 0, FlagKind::kBool, "Wait until the peers have committed the transaction",
                              waits_by_default ? "true" : ""},
                             {"waitForEventTimeout", 0, FlagKind::kDuration, "How long --waitForEvent waits", "30s"}});
  return flags;
}

Result<void> SubmitEndorsed(PeerSession& session, const Endorsed& endorsed, const Endorsers& endorsers,
                            const Orderers& orderers) {
  const auto transaction = AssembleTransaction(session.user(), endorsed);
  if (!transaction) return base::Wrap(transaction.error(), "could not assemble transaction");
  auto watches = session.flags().Bool("waitForEvent") ? WatchCommits(session, endorsers) : std::list<CommitWatch>();
  if (!watches) return std::unexpected(watches.error());
  if (auto sent = orderers.Broadcast(*transaction); !sent) {
    const bool is_invoke = session.flags().command().name == "invoke";
    return base::Wrap(sent.error(), "{}",
                      is_invoke ? "error sending transaction for invoke" : "failed to send transaction");
  }
  Result<void> outcome;
  for (CommitWatch& watch : *watches) {
    Result<void> committed = watch.WaitFor(endorsed.transaction_id);
    if (outcome) outcome = std::move(committed);
  }
  return outcome;
}

}  // namespace grapevine::app
