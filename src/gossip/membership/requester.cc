#include "membership/requester.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "membership/disclosure.h"
#include "spreading/transfer_watch.h"

namespace grapevine::membership {
namespace {

wire::Envelope Request(const wire::Envelope& self_information, std::uint64_t nonce) {
  return wire::UnsignedEnvelope(wire::NewMessage(wire::MembershipRequest{self_information}, {}, nonce));
}

}  // namespace

Requester::Requester(const base::Environment& environment, comm::Comm& comm, const MembershipConfig& config,
                     const spreading::Peer& self, OwnAlive& own)
    : environment_(environment),
      comm_(comm),
      config_(config),
      self_(self),
      own_(own),
      signing_failed_(environment.metrics.GetCounter(
          "gossip_membership_requests_not_signed", "Membership requests abandoned because they could not be signed.")) {
}

void Requester::Ask(const std::vector<spreading::Peer>& peers, News news, std::uint64_t nonce) {
  std::vector<comm::RemotePeer> own_organization;
  std::vector<comm::RemotePeer> others;
  for (const spreading::Peer& peer : peers) {
    const Disclosure disclosure = Disclose(self_.organization, self_, peer);
    if (disclosure == Disclosure::kEverything) own_organization.push_back(peer.remote());
    if (disclosure == Disclosure::kWithoutSecret) others.push_back(peer.remote());
  }
  if (own_organization.empty() && others.empty()) return;
  auto send = lifetime_.Guard([this, nonce, own_organization = std::move(own_organization),
                               others = std::move(others)](const base::Result<wire::Envelope>& self) {
    if (!self) return signing_failed_.Add();
    if (!own_organization.empty()) comm_.Send(Request(*self, nonce), own_organization);
    if (!others.empty()) comm_.Send(Request(self->WithoutSecret(), nonce), others);
  });
  news == News::kFresh ? own_.Sign(std::move(send)) : own_.Current(std::move(send));
}

std::optional<wire::Envelope> Requester::RequestFor(const spreading::Peer& peer) const {
  const Disclosure disclosure = Disclose(self_.organization, self_, peer);
  if (disclosure == Disclosure::kNothing || !own_.latest().is_signed()) return std::nullopt;
  return Request(disclosure == Disclosure::kEverything ? own_.latest() : own_.latest().WithoutSecret(), kRoutineNonce);
}

base::Handle Requester::Introduce(const comm::ConnectionInfo& remote, const base::Endpoint& endpoint,
                                  std::move_only_function<void(bool answered)> done) {
  const std::uint64_t nonce = environment_.random.Next();
  // The request needs a stream of its own: TCP, TLS, HTTP/2, Ping and the handshake come first, on a line that may be
  // busy.
  constexpr int kIntroductionRoundTrips = 12;
  const base::Duration wait = std::max(config_.response_wait, kIntroductionRoundTrips * remote.round_trip);
  // The response may wait behind blocks that the peer has queued for this node while it was down.
  auto watch = std::make_unique<spreading::TransferWatch>(environment_.executor, comm_,
                                                          [](const comm::Arrival&) { return false; });
  base::Handle timer = watch->AwaitAnswer(remote.pki_id, wait, [this, nonce] { Finish(nonce, false); });
  introductions_[nonce] = {
      remote.pki_id, base::Handle([watch = std::move(watch), timer = std::move(timer)]() mutable { timer.Reset(); }),
      std::move(done)};
  const bool own_organization = !self_.organization.empty() && remote.organization == self_.organization;
  own_.Sign(lifetime_.Guard([this, nonce, own_organization, peer = comm::RemotePeer{endpoint, remote.pki_id}](
                                const base::Result<wire::Envelope>& self) {
    if (!introductions_.contains(nonce)) return;  // withdrawn
    if (!self) return signing_failed_.Add();
    comm_.Send(Request(own_organization ? *self : self->WithoutSecret(), nonce), {peer});
  }));
  return base::Handle([this, alive = lifetime_.Watch(), nonce] {
    if (!alive.expired()) introductions_.erase(nonce);
  });
}

void Requester::Answered(std::uint64_t nonce, const wire::PkiId& from) {
  const auto found = introductions_.find(nonce);
  if (found != introductions_.end() && found->second.remote == from) Finish(nonce, true);
}

void Requester::Finish(std::uint64_t nonce, bool answered) {
  auto introduction = introductions_.extract(nonce);
  introduction.mapped().done(answered);
}

}  // namespace grapevine::membership
