// Serves /protos.Endorser/ProcessProposal: hands the proposals of clients and of the gateway to the endorser.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/environment.h"
#include "base/settings.h"
#include "base/transport.h"
#include "committer/channel_view.h"
#include "endorsement/endorser.h"
#include "endorsement/endorser_metrics.h"
#include "msp/message_crypto.h"
#include "msp/msp.h"
#include "msp/signer.h"
#include "services/gateway/local_queries.h"
#include "services/queries/channel_control.h"
#include "services/queries/system_chaincodes.h"
#include "services/shared_limit.h"

namespace grapevine::endorsement {
class Admission;
}  // namespace grapevine::endorsement

namespace grapevine::services {

struct ProposalServiceConfig {
  // More are answered with gRPC's RESOURCE_EXHAUSTED, and no client uses up what all share.
  std::size_t max_calls = base::ServiceLimits().endorser;
  bool mutual_tls = true;                       // clients are told apart by their certificates, else by their hosts
  endorsement::Admission* admission = nullptr;  // borrowed; null: proposals begin at once
  // A client that does not take its answer is cut off after this time, for a large one later.
  base::Duration finish_timeout = std::chrono::seconds(30);
  std::size_t max_reads = 0;  // reads of `qscc` and `_state` that run at a time; 0: as many as the workers take
};

// The peer that answers.
struct EndorserIdentity {
  msp::MspPtr msp;             // its members may ask what concerns no channel
  base::Bytes identity;        // serialised
  msp::MessageCrypto& crypto;  // signs; borrowed
  msp::Signer sign = {};       // the same, for endorsements; needed only where chaincodes are executed
  // Signatures that take long, as a token's do, are made by these workers; null: by the job that ends the simulation.
  base::Workers* signing_workers = nullptr;
};

// Serves the method from construction to destruction, and adds qscc, cscc, lscc and _state to the endorser. One
// executor.
class ProposalService final : public LocalQueries {
 public:
  // `server` and `channels` are borrowed and must outlive it, as must `chaincodes`, which has the same channels.
  // Without `chaincodes` only queries of system chaincodes are answered, all else with UNIMPLEMENTED, so that clients
  // turn to another peer. `control` lets administrators join channels; it is borrowed too.
  ProposalService(const base::Environment& environment, base::Server& server, committer::ChannelViews& channels,
                  EndorserIdentity identity, ProposalServiceConfig config = {},
                  endorsement::Endorser* chaincodes = nullptr, ChannelControl* control = nullptr);
  ProposalService(const ProposalService&) = delete;
  ProposalService& operator=(const ProposalService&) = delete;

  // The caller has its own limit for its clients.
  base::Handle Ask(base::Bytes signed_proposal, bool is_evaluation,
                   const std::weak_ptr<endorsement::AdmittedCall>& call,
                   std::move_only_function<void(base::UnaryResult)> done) override;

 private:
  struct Running {
    base::Handle place;
    std::unique_ptr<base::UnaryCall> call;
    std::shared_ptr<endorsement::AdmittedCall> admitted;  // null without admission control
    base::Handle answer;                                  // After the answer, it is the timer that cuts the client off.
  };

  void Serve(std::unique_ptr<base::UnaryCall> call);
  void Begin(std::uint64_t id);
  void Respond(std::uint64_t id, base::UnaryResult result);
  base::Handle Start(base::Bytes signed_proposal, endorsement::Purpose purpose,
                     const std::weak_ptr<endorsement::AdmittedCall>& call,
                     std::move_only_function<void(base::UnaryResult)> done, std::function<bool()> is_cancelled);

  base::Executor& executor_;
  const base::Logger log_;
  const ProposalServiceConfig config_;
  ChannelControl* const control_;
  const endorsement::EndorserMetrics metrics_;
  std::unique_ptr<endorsement::Endorser> own_endorser_;  // null if one was given
  endorsement::Endorser& endorser_;
  SystemChaincodes system_;
  SharedLimit places_;
  std::uint64_t next_id_ = 0;
  std::map<std::uint64_t, Running> calls_;
  base::Handle method_;
};

}  // namespace grapevine::services
