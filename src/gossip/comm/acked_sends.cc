#include "comm/acked_sends.h"

#include <algorithm>
#include <utility>

#include "base/inspection.h"
#include "base/progress.h"

namespace grapevine::comm {

void AckedSends::Start(std::uint64_t nonce, base::Duration timeout, std::size_t min_ack,
                       const std::vector<RemotePeer>& peers, Moved moved, Resend resend, Done done,
                       base::Handle* handle) {
  Operation& operation = operations_[nonce];
  operation.peers = peers;
  operation.outcomes.resize(peers.size());
  operation.min_ack = min_ack;
  operation.done = std::move(done);
  for (std::size_t i = 0; i < peers.size(); ++i) {
    if (peers[i].pki_id.has_value()) continue;
    Set(operation, i,
        base::Fail(base::ErrorCode::kInvalid, "'{}': an acknowledged send needs the PKI-ID", peers[i].endpoint));
  }
  operation.moved = std::move(moved);
  operation.timeout = timeout;
  operation.resend = std::move(resend);
  operation.timer = base::ProgressDeadline(executor_, timeout, operation.moved, [this, nonce] { Expire(nonce); });
  *handle = base::Handle(lifetime_.Guard([this, nonce] { operations_.erase(nonce); }));
  CompleteIfEnough(nonce);
}

void AckedSends::Defer(std::uint64_t nonce, base::Duration timeout, base::Task send_others) {
  Operation& operation = operations_.at(nonce);
  operation.others = base::Handle(
      lifetime_.Guard([this, send = std::move(send_others)]() mutable { executor_.Post(std::move(send)); }));
  // The slow line may be the receiver's, so progress extends the head start only once.
  const base::Duration third = timeout / 3;
  operation.head_start = executor_.After(third, [this, &operation, third] {
    if (operation.moved() == 0) return operation.others.Reset();
    operation.head_start = executor_.After(third, [&operation] { operation.others.Reset(); });
  });
}

const RemotePeer* AckedSends::Operation::FindAwaited(const wire::PkiId& peer) const {
  for (std::size_t i = 0; !complete && i < peers.size(); ++i) {
    if (peers[i].pki_id == peer && !outcomes[i].has_value()) return &peers[i];
  }
  return nullptr;
}

bool AckedSends::IsAwaiting(const wire::PkiId& peer) const {
  return std::ranges::any_of(operations_, [&](const auto& entry) { return entry.second.FindAwaited(peer) != nullptr; });
}

void AckedSends::Repeat(const wire::PkiId& peer, base::Duration extra) {
  for (auto& [nonce, operation] : operations_) {
    const RemotePeer* const awaited = operation.FindAwaited(peer);
    if (awaited == nullptr) continue;
    const base::Duration timeout = operation.timeout + extra;
    operation.resend(*awaited, timeout);
    if (extra == base::Duration::zero() || std::exchange(operation.is_repeated, true)) continue;
    operation.timer = base::ProgressDeadline(executor_, timeout, operation.moved, [this, id = nonce] { Expire(id); });
  }
}

void AckedSends::Expire(std::uint64_t nonce) {
  const Operation& operation = operations_.at(nonce);
  if (!operation.is_repeated) {
    for (std::size_t i = 0; i < operation.peers.size(); ++i) {
      if (!operation.outcomes[i].has_value()) overdue_(*operation.peers[i].pki_id);
    }
    if (operation.is_repeated) return;
  }
  FailRest(nonce, {base::ErrorCode::kTimeout, "no acknowledgement came in time"});
}

void AckedSends::Set(Operation& operation, std::size_t peer, base::Result<void> outcome) {
  if (operation.complete || operation.outcomes[peer].has_value()) return;
  if (outcome.has_value()) {
    ++operation.successes;
  } else {
    operation.others.Reset();
  }
  operation.outcomes[peer] = outcome;
  operation.results.push_back({operation.peers[peer], std::move(outcome)});
}

bool AckedSends::Report(std::uint64_t nonce, const wire::PkiId& from, base::Result<void> outcome) {
  const auto found = operations_.find(nonce);
  if (found == operations_.end()) return false;
  Operation& operation = found->second;
  bool awaited = false;
  for (std::size_t i = 0; i < operation.peers.size(); ++i) {
    if (operation.peers[i].pki_id != from) continue;
    awaited = awaited || !operation.outcomes[i].has_value();
    Set(operation, i, outcome);
  }
  CompleteIfEnough(nonce);
  return awaited;
}

void AckedSends::FailRest(std::uint64_t nonce, const base::Error& error) {
  Operation& operation = operations_.at(nonce);
  for (std::size_t i = 0; i < operation.peers.size(); ++i) Set(operation, i, std::unexpected(error));
  CompleteIfEnough(nonce);
}

void AckedSends::FailAll(const base::Error& error) {
  for (auto& [nonce, operation] : operations_) FailRest(nonce, error);
}

// Enough have acknowledged, or all have an outcome; 0 means all.
void AckedSends::CompleteIfEnough(std::uint64_t nonce) {
  Operation& operation = operations_.at(nonce);
  const bool enough = operation.min_ack > 0 && operation.successes >= operation.min_ack;
  if (operation.complete || (!enough && operation.results.size() < operation.peers.size())) return;
  GRAPEVINE_INVARIANT(operation.results.size() <= operation.peers.size());
  GRAPEVINE_INVARIANT(std::cmp_equal(
      operation.successes, std::ranges::count_if(operation.outcomes, [](const auto& one) { return one && *one; })));
  operation.complete = true;
  operation.timer.Reset();
  executor_.Post(lifetime_.Guard([this, nonce] {
    auto finished = operations_.extract(nonce);
    if (!finished.empty()) finished.mapped().done(std::move(finished.mapped().results));
  }));
}

}  // namespace grapevine::comm
