#include "membership/reconnector.h"

#include <algorithm>
#include <utility>

namespace grapevine::membership {
namespace {

constexpr std::size_t kProbesAtATime = 64;
// A round comes up to this part of the interval earlier or later, so that peers that lost each other together do not
// all dial together.
constexpr int kJitterDivisor = 8;
// Most outages are short, so the pause begins at this part of the interval, and is then this part of the silence.
constexpr int kEarlyRoundDivisor = 5;

base::Counter& Probes(const base::Environment& environment, const char* result) {
  return environment.metrics.GetCounter("gossip_membership_probes", "Probes of dead members.", {{"result", result}});
}

}  // namespace

Reconnector::Reconnector(const base::Environment& environment, comm::Comm& comm, const MembershipConfig& config,
                         const Roster& roster, Requester& requester)
    : environment_(environment),
      comm_(comm),
      config_(config),
      roster_(roster),
      requester_(requester),
      answered_(Probes(environment, "answered")),
      failed_(Probes(environment, "failed")) {}

const MemberRecord* Reconnector::FindDead(const wire::PkiId& pki_id) const {
  const MemberRecord* record = roster_.table().Find(pki_id);
  return record != nullptr && !record->alive ? record : nullptr;
}

std::string Reconnector::FindFailure(const wire::PkiId& pki_id) const {
  const auto found = failures_.find(pki_id);
  return found == failures_.end() ? std::string() : found->second;
}

void Reconnector::Update() {
  std::erase_if(failures_, [this](const auto& failure) { return FindDead(failure.first) == nullptr; });
  std::erase_if(probing_, [this](const auto& probe) { return FindDead(probe.first) == nullptr; });
  Pump();
  if (roster_.table().dead() > 0) {
    ArmRound();
  } else {
    timer_.Reset();
    armed_ = false;
  }
}

void Reconnector::ArmRound() {
  if (std::exchange(armed_, true)) return;
  base::Duration silence = config_.reconnect_interval;
  for (const auto& [pki_id, record] : roster_.table().members()) {
    if (!record.alive) silence = std::max(silence, environment_.executor.Now() - record.last_seen);
  }
  const base::Duration interval = std::min(silence / kEarlyRoundDivisor, config_.reconnect_interval);
  const base::Duration jitter = interval / kJitterDivisor;
  const base::Duration pause = environment_.random.Between(interval - jitter, interval + jitter);
  timer_ = environment_.executor.After(pause, [this] { Round(); });
}

void Reconnector::Round() {
  armed_ = false;
  if (roster_.table().dead() == 0) return;
  ArmRound();
  // Members that were not reached in the last round are still in line.
  if (waiting_.empty()) {
    for (const auto& [pki_id, record] : roster_.table().members()) {
      if (!record.alive && !record.peer.endpoint.empty() && !probing_.contains(pki_id)) waiting_.push_back(pki_id);
    }
  }
  Pump();
}

void Reconnector::Contact(const wire::PkiId& pki_id) {
  if (probing_.contains(pki_id) || std::ranges::find(waiting_, pki_id) != waiting_.end()) return;
  waiting_.push_front(pki_id);
  Pump();
}

void Reconnector::Pump() {
  while (!waiting_.empty() && probing_.size() < kProbesAtATime) {
    const wire::PkiId pki_id = waiting_.front();
    waiting_.pop_front();
    const MemberRecord* record = FindDead(pki_id);
    if (record == nullptr || record->peer.endpoint.empty()) continue;
    probing_[pki_id] = comm_.Probe(record->peer.endpoint,
                                   [this, pki_id](const base::Result<void>& outcome) { Probed(pki_id, outcome); });
  }
}

void Reconnector::Probed(const wire::PkiId& pki_id, const base::Result<void>& outcome) {
  const auto finished = probing_.extract(pki_id);
  const MemberRecord* record = FindDead(pki_id);
  if (outcome && record != nullptr) {
    answered_.Add();
    failures_.erase(pki_id);
    requester_.Ask({record->peer}, Requester::News::kFresh);
  } else if (!outcome) {
    failed_.Add();
    if (record != nullptr) failures_[pki_id] = outcome.error().message;
  }
  Pump();
}

}  // namespace grapevine::membership
