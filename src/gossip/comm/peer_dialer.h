// Outgoing attempts: dial, Ping, stream, handshake, a bounded number at a time. An attempt does not count while its
// name is looked up or its address does not answer. Internal to the library.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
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
  // Attempts get places in this order.
  enum class Rank : std::uint8_t { kConnected, kWithMessages, kProbe };

  struct Attempt {
    base::Endpoint endpoint;
    bool probe_flag = false;
    OnConnected connected;  // one of the two
    OnProbed probed;
    std::unique_ptr<base::Connection> connection;
    base::Handle pending;  // look-up, dial or Ping
    base::Handle patience;
    std::unique_ptr<Handshake> handshake;
  };

  base::Handle Add(Attempt attempt);
  void LookedUp(std::uint64_t id, const base::Result<void>& found);
  void Enqueue(std::uint64_t id);
  void StartNext();
  void Dial(std::uint64_t id);
  void Dialled(std::uint64_t id, base::Result<std::unique_ptr<base::Connection>> connection);
  void Release(std::uint64_t id);
  void Ping(std::uint64_t id);
  void OpenStream(std::uint64_t id);
  void Finish(std::uint64_t id, base::Result<void> result);

  const Context& context_;
  base::Transport& transport_;
  std::uint64_t next_id_ = 1;
  std::map<std::uint64_t, Attempt> attempts_;
  std::set<std::pair<Rank, std::uint64_t>> waiting_;  // for a place
  std::set<std::uint64_t> placed_;
  std::set<std::uint64_t> unanswered_;  // attempts that have dialled, and have no place
  std::set<base::Endpoint> silent_;     // endpoints whose last dial got no connection
  base::Lifetime lifetime_;
};

}  // namespace grapevine::comm
