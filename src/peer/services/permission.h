// What a client may do for as long as it may. Internal to the library.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "base/environment.h"
#include "committer/channel_view.h"
#include "endorsement/known_creators.h"
#include "msp/policy.h"
#include "msp/proof_turns.h"
#include "services/turns.h"

namespace grapevine::services {

// The permission to use a resource of a channel, granted on a signed request. It ends with the identity, and is checked
// again under each new configuration. One executor.
class Permission {
 public:
  // An orderer checks the expiry of a submitter, unless its operator has switched that off to renew certificates.
  enum class Expiry : std::uint8_t { kChecked, kLeftToOrderer };

  // `turns`, `proofs`, `clients` and `channel` are borrowed and must outlive it. Thousands may ask at once, as after a
  // new configuration: the workers have others to serve besides.
  Permission(const base::Environment& environment, Turns& turns, msp::ProofTurns& proofs,
             const msp::ProofTurns::Client& connection, endorsement::KnownCreators& clients,
             const committer::ChannelView& channel, std::string resource, msp::SignedData request,
             Expiry expiry = Expiry::kChecked)
      : environment_(environment),
        turns_(turns),
        proofs_(proofs),
        connection_(connection),
        clients_(clients),
        channel_(channel),
        resource_(std::move(resource)),
        request_(std::move(request)),
        expiry_(expiry) {}

  // Nothing has changed since it was granted.
  bool holds() const {
    return granted_ && sequence_ == channel_.config()->sequence() && environment_.executor.WallNow() <= expires_;
  }
  // Asks for it, again if need be. `done` runs as an event of its own, not after this object is gone; kDenied with the
  // reason.
  void Ask(std::function<void(base::Result<void>)> done);

 private:
  void Check(std::function<void(base::Result<void>)> done);

  base::Environment environment_;
  Turns& turns_;
  msp::ProofTurns& proofs_;
  msp::ProofTurns::Client connection_;
  endorsement::KnownCreators& clients_;
  const committer::ChannelView& channel_;
  std::string resource_;
  msp::SignedData request_;
  Expiry expiry_;
  bool granted_ = false;
  std::uint64_t sequence_ = 0;  // the configuration that granted it
  base::WallTime expires_{};
  base::Handle turn_;
  base::Handle verdict_;
};

}  // namespace grapevine::services
