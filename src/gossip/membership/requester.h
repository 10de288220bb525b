// Membership requests of this node (docs/protocol/membership.md#requests). Internal to the library.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "base/environment.h"
#include "comm/comm.h"
#include "membership/config.h"
#include "membership/own_alive.h"
#include "spreading/peer_view.h"

namespace grapevine::membership {

// Fabric's peers send this nonce. In a small network it is answered with a newly signed alive message.
inline constexpr std::uint64_t kFreshAnswerNonce = 0;
// This nonce says that the responder's last heartbeat will do, which saves a signature and its verification.
inline constexpr std::uint64_t kRoutineNonce = 1;

// Tells peers of this node and asks them for their members. One executor; references are borrowed.
class Requester {
 public:
  Requester(const base::Environment& environment, comm::Comm& comm, const MembershipConfig& config,
            const spreading::Peer& self, OwnAlive& own);

  // A message that nobody has seen yet makes the peer believe this node alive again; otherwise a young one will do.
  enum class News { kFresh, kYoung };
  // No answer is waited for. Peers to which not even this node may be disclosed are left out.
  void Ask(const std::vector<spreading::Peer>& peers, News news, std::uint64_t nonce = kRoutineNonce);

  // Returns a request with the last alive message, unless there is none or the peer may not be told of this one.
  std::optional<wire::Envelope> RequestFor(const spreading::Peer& peer) const;

  // Asks the peer that was found at `endpoint`, of which no more is known; `done` gets true when its response has come,
  // false after `response_wait`, or later for a peer that is far or is sending other data. The internal endpoint is
  // told to the own organisation only.
  base::Handle Introduce(const comm::ConnectionInfo& remote, const base::Endpoint& endpoint,
                         std::move_only_function<void(bool answered)> done);
  // A response has come.
  void Answered(std::uint64_t nonce, const wire::PkiId& from);

 private:
  struct Introduction {
    wire::PkiId remote;
    base::Handle timer;
    std::move_only_function<void(bool)> done;
  };
  void Finish(std::uint64_t nonce, bool answered);

  const base::Environment& environment_;
  comm::Comm& comm_;
  const MembershipConfig& config_;
  const spreading::Peer& self_;
  OwnAlive& own_;
  base::Counter& signing_failed_;
  std::map<std::uint64_t, Introduction> introductions_;  // by nonce
  base::Lifetime lifetime_;
};

}  // namespace grapevine::membership
