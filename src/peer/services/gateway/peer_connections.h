// Connections to other peers, made when there is something to ask and shared by all who ask. Internal to the library.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/environment.h"
#include "base/transport.h"
#include "services/members.h"

namespace grapevine::services {

struct PeerConnectionsConfig {
  base::Duration dial_timeout;
  base::Duration idle_timeout;
  base::Duration check_interval;       // A connection that is in use is checked again after this time.
  base::Duration long_dial_timeout{};  // see GatewayConfig
};

// Where a peer is, and whose it should be.
struct PeerAddress {
  std::string organization;  // MSP id
  base::Endpoint endpoint;

  friend auto operator<=>(const PeerAddress&, const PeerAddress&) = default;
};
inline PeerAddress AddressOf(const Member& member) {
  return {.organization = member.organization, .endpoint = member.endpoint};
}

// One executor.
class PeerConnections {
 public:
  // Whether the other end is a peer of the organisation. Asked again while a connection is in use: whom an organisation
  // trusts changes with the channels' configurations.
  using Check = std::function<base::Result<void>(const std::string& organization, const base::PeerInfo&)>;

  // `transport` is borrowed and must outlive it.
  PeerConnections(const base::Environment& environment, base::Transport& transport, const PeerConnectionsConfig& config,
                  Check check);
  ~PeerConnections();
  PeerConnections(const PeerConnections&) = delete;
  PeerConnections& operator=(const PeerConnections&) = delete;

  struct Request {
    std::string method;
    base::Bytes message;
    std::optional<base::SteadyTime> deadline{};
    base::Metadata headers{};
  };
  // What the peer has answered; an error if it could not be reached or went away.
  using Answer = base::Result<base::UnaryResult>;
  // `done` runs once, as an event of its own. Destroying the handle gives up.
  base::Handle Call(const PeerAddress& address, Request request, std::move_only_function<void(Answer)> done);
  // Returns whether the peer is silent or unreachable, so that others are the better choice.
  bool IsAvoided(const PeerAddress& address) const;
  // A peer that has restarted on another machine has reset no connection. If this one is silent before it has given
  // another answer, the next call replaces it, and its open calls fail.
  void NoteRestart(const PeerAddress& address);

 private:
  class Peer;

  base::Environment environment_;
  base::Transport& transport_;
  PeerConnectionsConfig config_;
  Check check_;
  std::map<PeerAddress, std::unique_ptr<Peer>> peers_;  // each until it has been idle for long
};

}  // namespace grapevine::services
