// How a running peer takes up renewed certificates and keys.
#include <algorithm>
#include <chrono>
#include <limits>
#include <utility>

#include "node/peer_core.h"
#include "runtime/real_peer.h"
#include "runtime/token/token.h"
#include "runtime/token/token_work.h"

namespace grapevine::runtime {

using base::Result;

namespace {

// The calls in work get this long to end before the node is replaced. New calls wait meanwhile.
constexpr base::Duration kRenewalPatience = std::chrono::seconds(10);
// They wait at most this much longer for the new node to know its chaincodes and a peer of each channel.
constexpr base::Duration kSuccessorPatience = std::chrono::seconds(3);
// The gateway's Endorse needs other organisations, which take seconds to meet the new node.
constexpr base::Duration kEndorsersPatience = std::chrono::seconds(10);
constexpr base::Duration kBetweenLooksAtSuccessor = std::chrono::milliseconds(10);

}  // namespace

void RealPeer::PrepareReload(Done done) {
  if (token_work_ == nullptr || !UsesToken(configuration_)) return ReserveIncarnation(std::move(done));
  token_work_->FindKeys(configuration_, [this, done = std::move(done)](std::vector<crypto::PrivateKey> keys) mutable {
    ReserveIncarnation([token = Token::Of(configuration_), in_use = std::move(keys),
                        prepared = std::move(done)](Result<void> written) mutable {
      const base::Handle no_waiting = token->ForbidWaiting();
      prepared(std::move(written));
    });
  });
}

void RealPeer::ReserveIncarnation(Done done) {
  // Somewhat ahead of the clock, to be still in the future when it is needed.
  constexpr base::Duration kAhead = std::chrono::seconds(10);
  const std::int64_t soon = (host_.loop.WallNow() + kAhead).time_since_epoch().count();
  const std::uint64_t reserved = std::max(durable_incarnation_ + 1, static_cast<std::uint64_t>(soon));
  Run([data = data_.get(), reserved] { return data->WriteIncarnation(reserved); },
      [this, reserved, done = std::move(done)](Result<void> written) mutable {
        reserved_incarnation_ = written ? reserved : 0;  // an earlier one is in the past
        done(std::move(written));
      });
}

Result<void> RealPeer::Reload(PeerFiles files) {
  GRAPEVINE_ASSIGN(auto&& identity, FindNewIdentity(files));
  return TakeUp(std::move(files), std::move(identity));
}

void RealPeer::Renew(PeerFiles files, Done done) {
  auto identity = FindNewIdentity(files);
  const bool is_other_node = identity && (identity->has_value() || files.overrides != files_.overrides);
  if (!is_other_node || !running()) {
    if (renewal_ && renewal_->is_draining) EndRenewal();  // these files are newer than the ones that wait
    Result<void> taken = identity ? TakeUp(std::move(files), std::move(*identity)) : std::unexpected(identity.error());
    return host_.loop.Post(
        lifetime_.Guard([done = std::move(done), taken = std::move(taken)]() mutable { done(std::move(taken)); }));
  }
  if (!renewal_) renewal_ = Renewal{.known = FindKnown(), .chaincodes = chaincodes_->Retain()};
  renewal_->is_draining = true;
  renewal_->is_serving = false;
  renewal_->look.Reset();
  core_->endorse_gate().Close({}, [] {});
  core_->gate().Close(kRenewalPatience, [this, files = std::move(files), next = std::move(*identity),
                                         done = std::move(done)]() mutable {
    renewal_->is_draining = false;
    Result<void> taken = TakeUp(std::move(files), std::move(next));
    AwaitSuccessor(host_.loop.Now());
    host_.loop.Post(
        lifetime_.Guard([told = std::move(done), result = std::move(taken)]() mutable { told(std::move(result)); }));
  });
}

Result<void> RealPeer::TakeUp(PeerFiles files, std::optional<msp::LocalMsp> identity) {
  const bool is_other_node = identity.has_value() || files.overrides != files_.overrides;
  if (is_other_node && running() && reserved_incarnation_ == 0) {
    // A full disk would keep the node from starting again: it must show before the node is stopped.
    GRAPEVINE_TRY(data_->WriteIncarnation(durable_incarnation_));
  }
  GRAPEVINE_TRY(TakeFiles(std::move(files), std::move(identity)));
  log_.Info("certificates and keys are read again{}", is_other_node ? ": the identity is taken up by a new start" : "");
  core_->channels().CheckOwnCertificates();
  if (!is_other_node || !running()) return {};
  core_->StopServices();
  StopNode();
  return StartNode();
}

std::map<std::string, std::size_t> RealPeer::FindKnown() const {
  std::map<std::string, std::size_t> known;
  for (const node::Channel* const channel : ActiveChannels()) {
    const std::string& name = channel->name();
    if (FindInvocable(name) != nullptr) known[name] = core_->node()->gossip().PeersOfChannel(name).size();
  }
  return known;
}

// The gateway needs other peers as endorsers, and private data needs them as receivers.
void RealPeer::AwaitSuccessor(base::SteadyTime since) {
  const auto known = FindKnown();
  const auto knows = [&](std::size_t enough_peers) {
    return std::ranges::all_of(renewal_->known, [&](const auto& earlier) {
      const auto found = known.find(earlier.first);
      return found != known.end() && found->second >= std::min(earlier.second, enough_peers);
    });
  };
  const base::Duration waited = host_.loop.Now() - since;
  if (!running() || waited >= kEndorsersPatience || knows(std::numeric_limits<std::size_t>::max())) return EndRenewal();
  if (!renewal_->is_serving && (waited >= kSuccessorPatience || knows(1))) {
    renewal_->is_serving = true;
    log_.Info("proposals are answered again after {} ms", waited / std::chrono::milliseconds(1));
    core_->gate().Open();
  }
  renewal_->look = host_.loop.After(kBetweenLooksAtSuccessor, [this, since] { AwaitSuccessor(since); });
}

void RealPeer::EndRenewal() {
  if (!renewal_) return;
  renewal_.reset();
  core_->gate().Open();
  core_->endorse_gate().Open();
}

}  // namespace grapevine::runtime
