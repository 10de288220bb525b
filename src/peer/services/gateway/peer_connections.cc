#include "services/gateway/peer_connections.h"

#include <algorithm>
#include <utility>

#include "base/client_channel.h"

namespace grapevine::services {

// The channel to one peer. Each of its connections is checked when it is made, and again while it is in use.
class PeerConnections::Peer {
 public:
  Peer(PeerConnections& owner, PeerAddress address)
      : owner_(owner),
        address_(std::move(address)),
        channel_(executor(),
                 [this](base::Duration timeout, base::ClientChannel::Dialled done) {
                   return Dial(timeout, std::move(done));
                 },
                 {.dial_timeout = owner.config_.dial_timeout,
                  .long_dial_timeout = owner.config_.long_dial_timeout,
                  .idle_timeout = owner.config_.idle_timeout,
                  .on_unreachable = [this] { has_warned_ = false; },
                  .on_idle = [this] { const auto idle = owner_.peers_.extract(address_); },
                  .probes = true}) {
    channel_.ProbeBetweenCalls();
  }

  base::Handle Call(Request request, std::move_only_function<void(Answer)> done) {
    if (may_lead_nowhere_ && channel_.is_connected() && channel_.IsSilent()) {
      channel_.Close({base::ErrorCode::kUnavailable, "the peer has restarted"});
    }
    CheckAgain();
    base::CallOptions options;
    options.metadata = std::move(request.headers);
    if (request.deadline) options.timeout = std::max(*request.deadline - executor().Now(), base::Duration(1));
    return channel_.Ask(request.method, std::move(request.message), std::move(options),
                        [this, done = std::move(done)](Answer answer) mutable {
                          if (answer && answer->status.ok()) may_lead_nowhere_ = false;
                          if (!answer && !std::exchange(has_warned_, true)) {
                            owner_.environment_.log.Warn("calls of applications do not reach {}: {}", address_.endpoint,
                                                         answer.error().message);
                          }
                          done(std::move(answer));
                        });
  }

  bool IsAvoided() const { return channel_.IsSilent(); }
  void NoteRestart() { may_lead_nowhere_ = true; }

 private:
  base::Executor& executor() const { return owner_.environment_.executor; }

  base::Handle Dial(base::Duration timeout, base::ClientChannel::Dialled done) {
    return owner_.transport_.Dial(
        address_.endpoint, timeout,
        [this, done = std::move(done)](base::Result<std::unique_ptr<base::Connection>> connection) mutable {
          if (!connection) return done(std::move(connection));
          if (auto trusted = owner_.check_(address_.organization, (*connection)->peer()); !trusted) {
            return done(std::unexpected(std::move(trusted.error())));
          }
          checked_at_ = executor().Now();
          has_warned_ = false;
          may_lead_nowhere_ = false;
          done(std::move(connection));
        });
  }

  void CheckAgain() {
    if (!channel_.is_connected() || executor().Now() < checked_at_ + owner_.config_.check_interval) return;
    checked_at_ = executor().Now();
    if (const auto trusted = owner_.check_(address_.organization, channel_.peer()); !trusted) {
      channel_.Close(trusted.error());
    }
  }

  PeerConnections& owner_;
  const PeerAddress address_;
  base::SteadyTime checked_at_{};
  bool has_warned_ = false;        // of the last failure, which may concern many calls
  bool may_lead_nowhere_ = false;  // The connection may be one to the peer's previous process.
  base::ClientChannel channel_;
};

PeerConnections::PeerConnections(const base::Environment& environment, base::Transport& transport,
                                 const PeerConnectionsConfig& config, Check check)
    : environment_(environment), transport_(transport), config_(config), check_(std::move(check)) {}
PeerConnections::~PeerConnections() = default;

base::Handle PeerConnections::Call(const PeerAddress& address, Request request,
                                   std::move_only_function<void(Answer)> done) {
  std::unique_ptr<Peer>& peer = peers_[address];
  if (peer == nullptr) peer = std::make_unique<Peer>(*this, address);
  return peer->Call(std::move(request), std::move(done));
}

bool PeerConnections::IsAvoided(const PeerAddress& address) const {
  const auto found = peers_.find(address);
  return found != peers_.end() && found->second->IsAvoided();
}

void PeerConnections::NoteRestart(const PeerAddress& address) {
  if (const auto found = peers_.find(address); found != peers_.end()) found->second->NoteRestart();
}

}  // namespace grapevine::services
