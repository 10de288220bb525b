#include "comm/peer_dialer.h"

#include <utility>

#include "base/error_cause.h"
#include "base/grpc_methods.h"

namespace grapevine::comm {
namespace {

// These bound the memory for endpoints that did not answer. One that is not remembered holds a place for a moment.
constexpr std::size_t kMaxSilentEndpoints = 4096;
constexpr std::size_t kMaxSilentEndpointBytes = 260;

base::ErrorCause CauseOfEnd(bool is_broken) {
  return is_broken ? base::ErrorCause::kBrokenConnection : base::ErrorCause::kNone;
}

}  // namespace

base::Handle PeerDialer::Connect(base::Endpoint endpoint, bool probe, OnConnected done) {
  Attempt attempt;
  attempt.endpoint = std::move(endpoint);
  attempt.probe_flag = probe;
  attempt.connected = std::move(done);
  return Add(std::move(attempt));
}

base::Handle PeerDialer::Probe(base::Endpoint endpoint, OnProbed done) {
  Attempt attempt;
  attempt.endpoint = std::move(endpoint);
  attempt.probed = std::move(done);
  return Add(std::move(attempt));
}

base::Handle PeerDialer::Add(Attempt attempt) {
  const std::uint64_t id = next_id_++;
  Attempt& added = attempts_.emplace(id, std::move(attempt)).first->second;
  auto look_up = transport_.LookUp(added.endpoint, context_.config.dial_timeout,
                                   [this, id](const base::Result<void>& found) { LookedUp(id, found); });
  if (look_up) {
    added.pending = std::move(*look_up);
  } else {
    Enqueue(id);
  }
  return base::Handle(lifetime_.Guard([this, id] {
    const auto cancelled = attempts_.extract(id);
    if (cancelled.empty()) return;
    Release(id);
    StartNext();
  }));
}

void PeerDialer::LookedUp(std::uint64_t id, const base::Result<void>& found) {
  if (found) return Enqueue(id);
  context_.metrics.Dial("failed");
  Finish(id, found);
}

void PeerDialer::Enqueue(std::uint64_t id) {
  const Attempt& attempt = attempts_.at(id);
  if (silent_.contains(attempt.endpoint) && unanswered_.size() < context_.config.max_unanswered_dials) {
    unanswered_.insert(id);
    return Dial(id);
  }
  waiting_.emplace(attempt.probe_flag || attempt.probed != nullptr ? Rank::kProbe : Rank::kWithMessages, id);
  StartNext();
}

void PeerDialer::Release(std::uint64_t id) {
  for (const Rank rank : {Rank::kConnected, Rank::kWithMessages, Rank::kProbe}) waiting_.erase({rank, id});
  placed_.erase(id);
  unanswered_.erase(id);
}

void PeerDialer::StartNext() {
  while (!waiting_.empty() && placed_.size() < context_.config.max_concurrent_dials) {
    const auto [rank, id] = *waiting_.begin();
    Release(id);
    placed_.insert(id);
    if (rank == Rank::kConnected) {
      OpenStream(id);
    } else {
      Dial(id);
    }
  }
}

void PeerDialer::Dial(std::uint64_t id) {
  Attempt& attempt = attempts_.at(id);
  attempt.pending = transport_.Dial(
      attempt.endpoint, context_.config.dial_timeout,
      [this, id](base::Result<std::unique_ptr<base::Connection>> connection) { Dialled(id, std::move(connection)); });
  if (!placed_.contains(id)) return;
  attempt.patience = context_.executor().After(context_.config.dial_patience, [this, id] {
    if (unanswered_.size() >= context_.config.max_unanswered_dials) return;
    placed_.erase(id);
    unanswered_.insert(id);
    StartNext();
  });
}

void PeerDialer::Dialled(std::uint64_t id, base::Result<std::unique_ptr<base::Connection>> connection) {
  Attempt& attempt = attempts_.at(id);
  attempt.patience.Reset();
  if (!connection.has_value()) {
    if (silent_.size() == kMaxSilentEndpoints) silent_.clear();
    if (attempt.endpoint.size() <= kMaxSilentEndpointBytes) silent_.insert(attempt.endpoint);
    context_.metrics.Dial("failed");
    return Finish(id, std::unexpected(connection.error()));
  }
  silent_.erase(attempt.endpoint);
  attempt.connection = std::move(*connection);
  Ping(id);
}

// A Ping costs no signature, so it does not wait for a place.
void PeerDialer::Ping(std::uint64_t id) {
  Attempt& attempt = attempts_.at(id);
  attempt.pending = attempt.connection->Unary(
      methods::kPing, base::Bytes(), {.metadata = {}, .timeout = context_.config.conn_timeout},
      [this, id](base::UnaryResult answer) {
        if (!answer.status.ok()) {
          context_.metrics.Dial("ping_failed");
          return Finish(id, base::WithCause(CauseOfEnd(answer.status.code == base::StatusCode::kUnavailable),
                                            base::Fail(base::ErrorCode::kUnavailable, "{} does not answer Ping: {} {}",
                                                       attempts_.at(id).endpoint, base::ToString(answer.status.code),
                                                       answer.status.message)));
        }
        if (attempts_.at(id).probed != nullptr) return Finish(id, {});
        if (placed_.contains(id)) return OpenStream(id);
        waiting_.emplace(Rank::kConnected, id);
        StartNext();
      });
}

void PeerDialer::OpenStream(std::uint64_t id) {
  Attempt& attempt = attempts_.at(id);
  const auto limit = attempt.probe_flag ? context_.config.handshake_timeout : base::Duration::zero();
  auto stream = attempt.connection->Open(methods::kGossipStream, {.metadata = {}, .timeout = limit});
  attempt.handshake = std::make_unique<Handshake>(
      context_, HandshakeRole::kInitiator, attempt.probe_flag,
      std::make_unique<OwnedStream>(std::move(attempt.connection), std::move(stream)),
      [this, id](std::expected<void, HandshakeError> outcome) {
        if (outcome.has_value()) {
          context_.metrics.Dial("authenticated");
          return Finish(id, {});
        }
        const HandshakeError& error = outcome.error();
        context_.metrics.Dial("not_authenticated");
        context_.metrics.Handshake("initiator", ToString(error.failure));
        // Own slowness says nothing about the peer: the code by which PeerLink tells it from a refusal.
        const bool own_fault =
            error.failure == HandshakeFailure::kTooLate || error.failure == HandshakeFailure::kOverloaded;
        const auto code = own_fault ? base::ErrorCode::kExhausted : base::ErrorCode::kDenied;
        Finish(id, base::WithCause(CauseOfEnd(error.is_broken),
                                   base::Fail(code, "handshake with {}: {}: {}", attempts_.at(id).endpoint,
                                              ToString(error.failure), error.text)));
      });
}

void PeerDialer::Finish(std::uint64_t id, base::Result<void> result) {
  const auto finished = attempts_.extract(id);
  Release(id);
  Attempt& attempt = finished.mapped();
  const auto alive = lifetime_.Watch();
  if (attempt.probed != nullptr) {
    context_.metrics.Dial(result.has_value() ? "probed" : "probe_failed");
    attempt.probed(std::move(result));
  } else if (result.has_value()) {
    attempt.connected(std::move(attempt.handshake));
  } else {
    attempt.connected(std::unexpected(result.error()));
  }
  if (!alive.expired()) StartNext();
}

}  // namespace grapevine::comm
