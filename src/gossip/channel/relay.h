// State infos of channels that the node is not in (docs/protocol/dissemination.md#foreign-channels).
#pragma once

#include <cstddef>
#include <utility>

#include "base/environment.h"
#include "comm/comm.h"
#include "spreading/emitter.h"
#include "spreading/envelope_verifier.h"
#include "spreading/intake.h"
#include "spreading/latest_store.h"

namespace grapevine::channel {

struct StateInfoRelayConfig {
  base::Duration time_to_live;
  std::size_t capacity;                 // state infos remembered
  std::size_t max_channels_of_subject;  // per peer, which can make up any number of channel MACs
};

// Keyed by subject and channel MAC, so that a peer in several foreign channels is relayed in each. Duplicates
// are recognised before their signature is checked, refusals counted as those of channels are. One executor.
class StateInfoRelay {
 public:
  StateInfoRelay(base::Environment environment, spreading::Emitter& emitter, spreading::EnvelopeVerifier& verifier,
                 StateInfoRelayConfig config);
  StateInfoRelay(const StateInfoRelay&) = delete;
  StateInfoRelay& operator=(const StateInfoRelay&) = delete;

  // Whether this state info, or a newer one of its subject and channel, is remembered: cheap.
  bool Knows(const wire::StateInfo& state_info) const;
  void CountDuplicate() { duplicates_.Add(); }
  // A state info from a peer of the own organisation, about a channel that the node is not in.
  void Handle(const comm::ReceivedMessagePtr& message, const spreading::Ticket& ticket);
  // The node has joined or left channels: what is remembered may be about one of them.
  void Clear() { seen_.Clear(); }
  std::size_t size() const { return seen_.size(); }

 private:
  using Key = std::pair<wire::PkiId, base::Bytes>;  // subject, channel MAC
  struct Nothing {};

  // Returns why a state info is not passed on, apart from its signature; null if it may be.
  const char* Objection(const wire::StateInfo& state_info) const;
  void Refuse(const char* reason);
  void Accept(const comm::ReceivedMessagePtr& message);

  base::Environment environment_;
  spreading::Emitter& emitter_;
  spreading::EnvelopeVerifier& verifier_;
  StateInfoRelayConfig config_;
  base::Counter& duplicates_;
  spreading::LatestStore<Key, Nothing> seen_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::channel
