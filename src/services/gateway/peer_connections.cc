#include "services/gateway/peer_connections.h"

#include <algorithm>
#include <utility>

namespace grapevine::services {

base::Handle PeerConnections::Call(const PeerAddress& address, Request request,
                                   std::move_only_function<void(Answer)> done) {
  const std::uint64_t id = next_id_++;
  Peer& asked = peers_[address];
  asked.idle.Reset();
  asked.calls.emplace(id, Pending{.request = std::move(request), .done = std::move(done)});
  if (asked.connection != nullptr) {
    if (IsTrusted(address, asked)) Start(address, id);
  } else if (asked.calls.size() == 1 && !asked.is_dialling) {
    asked.is_dialling = true;
    asked.dial = transport_.Dial(address.endpoint, config_.dial_timeout,
                                 [this, address](base::Result<std::unique_ptr<base::Connection>> connection) {
                                   Dialled(address, std::move(connection));
                                 });
  }
  return base::Handle([this, address, id] { Forget(address, id); });
}

// If not, its calls hear of it soon.
bool PeerConnections::IsTrusted(const PeerAddress& address, Peer& peer) {
  const base::SteadyTime now = environment_.executor.Now();
  if (now < peer.checked_at + config_.avoid_time) return true;
  const auto trusted = check_(address.organization, peer.connection->peer());
  if (trusted) {
    peer.checked_at = now;
    return true;
  }
  peer.dial =
      environment_.executor.After({}, [this, address, reason = trusted.error().message] { Lose(address, reason); });
  return false;
}

void PeerConnections::Dialled(const PeerAddress& address, base::Result<std::unique_ptr<base::Connection>> connection) {
  if (!connection && connection.error().code == base::ErrorCode::kTimeout) DialLonger(address);
  if (!connection) return Lose(address, connection.error().message);
  if (const auto trusted = check_(address.organization, (*connection)->peer()); !trusted)
    return Lose(address, trusted.error().message);
  Peer& peer = peers_.at(address);
  peer.is_dialling = false;
  peer.connection = std::move(*connection);
  peer.checked_at = environment_.executor.Now();
  // The connection's calls hear of its end by themselves, and may do so later.
  peer.connection->OnClosed([this, address](const base::Status& status) {
    peers_.at(address).is_lost = true;
    peers_.at(address).dial =
        environment_.executor.After({}, [this, address, reason = status.message] { Lose(address, reason); });
  });
  avoided_until_.erase(address);
  long_dials_.erase(address);
  for (const auto& [id, call] : peer.calls) Start(address, id);
}

// No call waits for this dial, because the peer may be down.
void PeerConnections::DialLonger(const PeerAddress& address) {
  if (config_.long_dial_timeout <= config_.dial_timeout || long_dials_.contains(address)) return;
  long_dials_[address] = transport_.Dial(address.endpoint, config_.long_dial_timeout,
                                         [this, address](base::Result<std::unique_ptr<base::Connection>> connection) {
                                           const auto ended = long_dials_.extract(address);
                                           if (!connection) return;
                                           Peer& peer = peers_[address];
                                           peer.dial.Reset();
                                           if (peer.calls.empty()) CloseWhenIdle(address, peer);
                                           Dialled(address, std::move(connection));
                                         });
}

void PeerConnections::Start(const PeerAddress& address, std::uint64_t id) {
  Peer& peer = peers_.at(address);
  Pending& call = peer.calls.at(id);
  base::CallOptions options;
  if (call.request.deadline) {
    options.timeout = std::max(*call.request.deadline - environment_.executor.Now(), base::Duration(1));
  }
  call.running = peer.connection->Unary(
      call.request.method, std::move(call.request.message), std::move(options),
      [this, address, id](base::UnaryResult result) { Answered(address, id, std::move(result)); });
}

// A connection that breaks ends its calls with the same status, and is known to be broken when this event is over.
void PeerConnections::Answered(const PeerAddress& address, std::uint64_t id, base::UnaryResult result) {
  if (result.status.code != base::StatusCode::kUnavailable) return Complete(address, id, std::move(result));
  peers_.at(address).calls.at(id).running =
      environment_.executor.After({}, [this, address, id, result = std::move(result)]() mutable {
        if (!peers_.at(address).is_lost) return Complete(address, id, std::move(result));
        Complete(address, id, base::Fail(base::ErrorCode::kUnavailable, "{}", result.status.message));
      });
}

void PeerConnections::Complete(const PeerAddress& address, std::uint64_t id, Answer answer) {
  auto done = std::move(peers_.at(address).calls.at(id).done);
  Forget(address, id);
  done(std::move(answer));
}

// Forgets a call. After the last one the connection is kept for later calls, even one that is still being made:
// connecting to a far peer may take longer than any client waits.
void PeerConnections::Forget(const PeerAddress& address, std::uint64_t id) {
  const auto peer = peers_.find(address);
  if (peer == peers_.end() || peer->second.calls.erase(id) == 0 || !peer->second.calls.empty()) return;
  if (peer->second.connection == nullptr && !peer->second.is_dialling) {
    peers_.erase(peer);
    return;
  }
  CloseWhenIdle(address, peer->second);
}

void PeerConnections::CloseWhenIdle(const PeerAddress& address, Peer& peer) {
  peer.idle =
      environment_.executor.After(config_.idle_timeout, [this, address] { const auto idle = peers_.extract(address); });
}

// Copies: what they were taken from goes with the peer.
void PeerConnections::Lose(PeerAddress address, std::string reason) {  // NOLINT
  const base::SteadyTime now = environment_.executor.Now();
  std::erase_if(avoided_until_, [&](const auto& entry) { return entry.second <= now; });
  avoided_until_[address] = now + config_.avoid_time;
  Peer& peer = peers_.at(address);
  for (auto& [id, call] : peer.calls) call.running.Reset();
  peer.connection.reset();
  peer.is_dialling = false;
  if (peer.calls.empty()) {
    peers_.erase(address);
    return;
  }
  environment_.log.Warn("calls of applications do not reach {}: {}", address.endpoint, reason);
  // A callback may cancel other calls.
  for (auto left = peers_.find(address); left != peers_.end(); left = peers_.find(address)) {
    Complete(address, left->second.calls.begin()->first, base::Fail(base::ErrorCode::kUnavailable, "{}", reason));
  }
}

bool PeerConnections::IsAvoided(const PeerAddress& address) const {
  const auto found = avoided_until_.find(address);
  return found != avoided_until_.end() && environment_.executor.Now() < found->second;
}

}  // namespace grapevine::services
