// One endorser and its answer to a proposal. Internal to the library.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "base/bytes.h"
#include "base/handle.h"
#include "services/gateway/endorser_answer.h"
#include "services/gateway/gateway_context.h"
#include "services/gateway/peer_question.h"

namespace grapevine::services {

// Asks this peer itself within the process, others by /protos.Endorser/ProcessProposal. One executor.
class EndorserQuestion {
 public:
  using Done = std::move_only_function<void(EndorserAnswer)>;
  enum class Need : std::uint8_t { kEndorsement, kResponse };

  // `done` runs once, as an event of its own, and may destroy this object, which gives up otherwise. Another peer
  // that has not answered in GatewayConfig::endorsement_timeout has failed.
  EndorserQuestion(GatewayContext& context, GatewayChannel& channel, const Member& endorser,
                   const base::Bytes& signed_proposal, Need need, Done done,
                   std::weak_ptr<endorsement::AdmittedCall> call = {},
                   PeerQuestion::Lag lag = PeerQuestion::Lag::kRefuse,
                   PeerQuestion::History history = PeerQuestion::History::kAny);
  EndorserQuestion(const EndorserQuestion&) = delete;
  EndorserQuestion& operator=(const EndorserQuestion&) = delete;

 private:
  // Runs `ask` when this peer has the commits that it has told clients of, or fails after GatewayConfig::state_wait.
  void CatchUp(GatewayContext& context, GatewayChannel& channel, std::function<void()> ask);
  void End(const base::Result<base::UnaryResult>& answer);

  bool is_own_;
  Done done_;
  std::weak_ptr<endorsement::AdmittedCall> call_;
  std::optional<PeerQuestion> other_;
  base::Handle own_;
  base::Handle growth_;
  base::Handle timeout_;
};

}  // namespace grapevine::services
