#include "comm/probes.h"

#include <utility>

namespace grapevine::comm {

base::Handle Probes::Add(std::uint64_t id, Pending pending) {
  probes_.insert_or_assign(id, std::move(pending));
  return base::Handle(lifetime_.Guard([this, id] { probes_.erase(id); }));
}

base::Handle Probes::Probe(const base::Endpoint& endpoint, PeerDialer::OnProbed done) {
  const std::uint64_t id = next_id_++;
  Pending pending;
  pending.done = [done = std::move(done)](base::Result<ConnectionInfo> result) mutable {
    if (result.has_value()) return done({});
    done(std::unexpected(result.error()));
  };
  pending.dial = dialer_.Probe(endpoint, [this, id](base::Result<void> result) {
    if (result.has_value()) return Finish(id, ConnectionInfo{});
    Finish(id, std::unexpected(result.error()));
  });
  return Add(id, std::move(pending));
}

base::Handle Probes::Handshake(const base::Endpoint& endpoint, Done done) {
  const std::uint64_t id = next_id_++;
  Pending pending;
  pending.done = std::move(done);
  pending.dial = dialer_.Connect(
      endpoint, /*probe=*/true,
      [this, id](base::Result<std::unique_ptr<comm::Handshake>> handshake) { Connected(id, std::move(handshake)); });
  return Add(id, std::move(pending));
}

void Probes::Connected(std::uint64_t id, base::Result<std::unique_ptr<comm::Handshake>> handshake) {
  if (!handshake.has_value()) return Finish(id, std::unexpected(handshake.error()));
  Pending& pending = probes_.at(id);
  const auto info = (*handshake)->remote();
  context_.metrics.Handshake("initiator", "probed");
  pending.ending = std::make_unique<Ending>(*this, id, info);
  pending.ending->stream = (*handshake)->Commit();
  pending.ending->stream->SetListener(pending.ending.get());
  (*pending.ending->stream)->HalfClose();
}

void Probes::Ending::OnEnd(const base::Status& status) {
  if (status.ok()) return owner.Finish(id, *info);
  owner.Finish(id, base::Fail(base::ErrorCode::kDenied, "{} at {} refused the handshake: {} {}", info->pki_id.Short(),
                              info->remote_address, base::ToString(status.code), status.message));
}

void Probes::Finish(std::uint64_t id, base::Result<ConnectionInfo> result) {
  auto pending = probes_.extract(id);
  pending.mapped().done(std::move(result));
}

void Probes::FailAll(const base::Error& error) {
  for (auto& [number, pending] : probes_) {
    pending.ending.reset();
    pending.dial = context_.executor().After(base::Duration::zero(),
                                             [this, id = number, error] { Finish(id, std::unexpected(error)); });
  }
}

}  // namespace grapevine::comm
