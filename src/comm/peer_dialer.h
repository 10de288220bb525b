// Outgoing attempts: dial, Ping, stream, handshake, a bounded number at a time, not counted while a name is looked up.
// Internal to the room.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "base/transport.h"
#include "comm/context.h"
#include "comm/handshake.h"

namespace grapevine::comm {

// Every `done` runs once, as an event of its own; destroying the handle cancels the attempt. Destroying the dialer
// cancels all.
class PeerDialer {
 public:
  // A handshake that has authenticated the remote and waits for Commit; destroying it gives the stream up.
  using OnConnected = std::move_only_function<void(base::Result<std::unique_ptr<Handshake>>)>;
  using OnProbed = std::move_only_function<void(base::Result<void>)>;

  PeerDialer(const Context& context, base::Transport& transport) : context_(context), transport_(transport) {}
  PeerDialer(const PeerDialer&) = delete;
  PeerDialer& operator=(const PeerDialer&) = delete;

  base::Handle Connect(base::Endpoint endpoint, bool probe, OnConnected done);
  // Dial and Ping only.
  base::Handle Probe(base::Endpoint endpoint, OnProbed done);

 private:
  struct Attempt {
    base::Endpoint endpoint;
    bool probe_flag = false;
    OnConnected connected;  // one of the two
    OnProbed probed;
    std::unique_ptr<base::Connection> connection;
    base::Handle pending;  // look-up, dial or Ping
    std::unique_ptr<Handshake> handshake;
  };

  using Attempts = std::map<std::uint64_t, Attempt>;

  base::Handle Add(Attempt attempt);
  void LookedUp(std::uint64_t id, const base::Result<void>& found);
  void StartNext();
  void Start(std::uint64_t id);
  void Ping(std::uint64_t id);
  void OpenStream(std::uint64_t id);
  void Finish(std::uint64_t id, base::Result<void> result) { End(active_.extract(id), std::move(result)); }
  void End(Attempts::node_type finished, base::Result<void> result);

  const Context& context_;
  base::Transport& transport_;
  std::uint64_t next_id_ = 1;
  Attempts nameless_;  // attempts whose address is being looked up
  Attempts waiting_;   // in order of Connect
  Attempts active_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::comm
