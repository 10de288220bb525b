// Proposals of clients: /protos.Endorser/ProcessProposal for the chaincodes that run here, for the system chaincodes
// qscc, cscc and _lifecycle, and for the world state itself.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "base/environment.h"
#include "base/transport.h"
#include "endorsement/endorser.h"
#include "msp/message_crypto.h"
#include "msp/msp.h"
#include "msp/signer.h"
#include "services/gateway/local_queries.h"
#include "services/judged_channel.h"
#include "services/judged_state.h"
#include "services/queries/channel_control.h"

namespace grapevine::services {

struct EndorserConfig {
  base::Duration time_window = std::chrono::minutes(15);  // of a proposal's timestamp around now; zero: any
  // More are answered with gRPC's RESOURCE_EXHAUSTED, and no client uses up what all share.
  std::size_t max_calls = 2500;
  bool mutual_tls = true;  // clients are told apart by their certificates, else by their hosts
};

// The peer that answers.
struct EndorserIdentity {
  msp::MspPtr msp;             // whose members may ask what concerns no channel
  base::Bytes identity;        // serialised
  msp::MessageCrypto& crypto;  // signs; borrowed
  msp::Signer sign = {};       // the same, for endorsements; needed only where chaincodes are executed
};

// Serves the method from construction to destruction. One executor.
class Endorser final : public LocalQueries {
 public:
  // `server` is borrowed and must outlive it, as must `chaincodes`, which executes chaincodes and changes definitions.
  // Without it nothing is executed: other functions and chaincodes are answered with UNIMPLEMENTED, so that clients
  // turn to another peer, and what is endorsed writes nothing. `control` lets administrators join channels; borrowed
  // likewise.
  Endorser(const base::Environment& environment, base::Server& server, EndorserIdentity identity,
           EndorserConfig config = {}, endorsement::Endorser* chaincodes = nullptr, ChannelControl* control = nullptr);
  ~Endorser() override;
  Endorser(const Endorser&) = delete;
  Endorser& operator=(const Endorser&) = delete;

  // Starts serving a channel. `channel` and `state` are borrowed until RemoveChannel or destruction. Without `state`
  // only queries about blocks are answered.
  void AddChannel(const std::string& name, JudgedChannel& channel, JudgedState* state = nullptr);
  // Calls that ask it are answered with UNAVAILABLE.
  void RemoveChannel(const std::string& name);

  base::Handle Answer(base::Bytes signed_proposal, std::move_only_function<void(base::UnaryResult)> done) override;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace grapevine::services
