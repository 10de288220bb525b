#include "cli/peer/submission.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <list>
#include <optional>
#include <set>
#include <utility>

#include "base/base64.h"
#include "base/grpc_methods.h"
#include "cli/peer/client_stream.h"
#include "client/unknown_outcome.h"
#include "orderer/ab.pb.h"
#include "peer/events.pb.h"
#include "services/gateway/prepared_transaction.h"
#include "validation/validation_code.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

Result<std::string> AssembleTransaction(const ClientUser& user, const Endorsed& endorsed) {
  const std::string& payload = endorsed.responses.front().payload();
  std::vector<protos::Endorsement> endorsements;
  std::set<std::string> endorsers;
  for (const protos::ProposalResponse& response : endorsed.responses) {
    const int status = response.response().status();
    if (status < common::SUCCESS || status >= common::BAD_REQUEST) {
      return Fail(ErrorCode::kInvalid, "proposal response was not successful, error code {}, msg {}", status,
                  response.response().message());
    }
    if (response.payload() != payload) {
      return Fail(ErrorCode::kInvalid, "ProposalResponsePayloads do not match (base64): '{}' vs '{}'",
                  base::EncodePaddedBase64(response.payload()), base::EncodePaddedBase64(payload));
    }
    if (response.has_endorsement() && endorsers.insert(response.endorsement().endorser()).second) {
      endorsements.push_back(response.endorsement());
    }
  }
  if (endorsers.empty()) return Fail(ErrorCode::kInvalid, "no endorsements");
  return user.SignEnvelope(services::PrepareTransaction(endorsed.proposal.SerializeAsString(), payload, endorsements));
}

// Reads the filtered blocks of one peer from its newest on.
class CommitWatch {
 public:
  CommitWatch(PeerSession& session, ClientConnection& peer, std::string seek, base::SteadyTime deadline)
      : session_(session),
        address_(peer.address()),
        deadline_(deadline),
        stream_(peer, methods::kDeliverFiltered, std::move(seek)) {}

  Result<void> Begin() { return stream_.Flush(remaining()); }

  const std::string& address() const { return address_; }

  // Returns the validation code.
  Result<std::uint8_t> WaitFor(const std::string& id) {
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
        const auto code = static_cast<std::uint8_t>(transaction.tx_validation_code());
        session_.log().Info(
            "chaincodeCmd", "ClientWait",
            fmt::format("txid [{}] committed with status ({}) at {}", id, validation::CodeName(code), address_));
        return code;
      }
    }
  }

  // Leaves time to read what the peer has sent while the command waited for another one.
  void ExtendDeadline() {
    constexpr base::Duration kTimeToRead = std::chrono::seconds(1);
    deadline_ = std::max(deadline_, session_.waiter().loop().Now() + kTimeToRead);
  }

 private:
  base::Duration remaining() const {
    return std::max(deadline_ - session_.waiter().loop().Now(), base::Duration::zero());
  }

  PeerSession& session_;
  const std::string address_;
  base::SteadyTime deadline_;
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
    GRAPEVINE_ASSIGN(auto&& request, session.user().MakeEnvelope(common::DELIVER_SEEK_INFO, session.channel(),
                                                                 seek.SerializeAsString(), peer->certificate_hash()));
    if (!watches.emplace_back(session, *peer, std::move(request), deadline).Begin()) {
      return Fail(ErrorCode::kTimeout, "timed out waiting for connection to deliver on all peers");
    }
  }
  return watches;
}

// One peer's report settles the outcome, even if the wait for another one fails.
Result<void> WaitForCommits(std::list<CommitWatch>& watches, const std::string& id, std::string_view if_unknown) {
  std::optional<base::Error> failure;
  std::uint8_t invalid = 0;
  std::string valid_at;
  for (CommitWatch& watch : watches) {
    if (failure) watch.ExtendDeadline();
    const auto code = watch.WaitFor(id);
    if (!code && !failure) failure = code.error();
    if (code && *code == 0) valid_at = watch.address();
    if (code && *code != 0) invalid = *code;
  }
  if (invalid != 0) {
    return Fail(ErrorCode::kInvalid, "transaction invalidated with status ({})", validation::CodeName(invalid));
  }
  if (!failure) return {};
  if (valid_at.empty()) return WithAdvice(*failure, if_unknown);
  return WithAdvice(*failure,
                    fmt::format("Transaction {} is committed as valid at {}: do not repeat it", id, valid_at));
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
  GRAPEVINE_ASSIGN(auto&& watches,
                   session.flags().Bool("waitForEvent") ? WatchCommits(session, endorsers) : std::list<CommitWatch>());
  const std::string advice = UnknownTransactionAdvice(session.channel(), endorsed.transaction_id);
  const InterruptNotice notice(advice);
  if (auto sent = orderers.Broadcast(*transaction, advice); !sent) {
    const bool is_invoke = session.flags().command().name == "invoke";
    return base::Wrap(sent.error(), "{}",
                      is_invoke ? "error sending transaction for invoke" : "failed to send transaction");
  }
  return WaitForCommits(watches, endorsed.transaction_id, advice);
}

}  // namespace grapevine::tools
