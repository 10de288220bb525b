#include "membership/roster.h"

#include <utility>

namespace grapevine::membership {
namespace {

// Nobody dies before the expiration time, but up to this part of it later, so that few timers serve many members and a
// heartbeat that comes in the very moment still counts.
constexpr int kSlackDivisor = 20;
// A member that only others can reach dies and returns again and again. The log says so at this death, and is then
// silent.
constexpr std::uint64_t kLastLoggedFailure = 3;
// A new foreign member may be behind a firewall, where only its own dials succeed. Over a far link it needs many
// seconds to learn of this peer and to connect. Until it has, and for at most this long, only its silence makes it
// dead.
constexpr base::Duration kFirstConnectionTimeout = 1min;

bool MayBeConnecting(const MemberRecord& member, base::SteadyTime now) {
  return !member.is_own && !member.last_direct && now - member.first_seen < kFirstConnectionTimeout;
}

}  // namespace

Roster::Roster(const base::Environment& environment, comm::Comm& comm, const MembershipConfig& config,
               std::string own_organization, std::function<bool(const MemberRecord&)> is_wanted,
               std::function<void(const wire::PkiId&)> changed)
    : environment_(environment),
      comm_(comm),
      config_(config),
      is_wanted_(std::move(is_wanted)),
      changed_(std::move(changed)),
      alive_(environment.metrics.GetGauge("gossip_membership_alive", "Members believed alive.")),
      dead_(environment.metrics.GetGauge("gossip_membership_dead", "Members believed dead and not yet forgotten.")),
      tombstones_(environment.metrics.GetGauge("gossip_membership_tombstones",
                                               "Forgotten peers whose old messages are "
                                               "kept out.")),
      resurrections_(environment.metrics.GetCounter("gossip_membership_resurrections", "Dead members that came back.")),
      deaths_(environment.metrics.GetCounter("gossip_membership_deaths", "Members that became dead.")),
      table_(config.max_members, config.max_tombstones, std::move(own_organization)),
      unchanged_since_(environment.executor.Now()) {}

MemberTable::Change Roster::See(const Sighting& sighting) {
  // A member that has restarted on another machine has reset no stream, and a firewall may keep it from opening one.
  if (const MemberRecord* const known = table_.Find(sighting.alive.membership.pki_id);
      known != nullptr && known->timestamp.incarnation != sighting.alive.timestamp.incarnation) {
    comm_.CheckStreams(known->peer.pki_id, base::Duration::zero());
  }
  const MemberTable::Change change = table_.See(sighting, environment_.executor.Now());
  if (change == MemberTable::Change::kRefreshed) return change;
  const MemberRecord& member = *table_.Find(sighting.alive.membership.pki_id);
  const spreading::Peer& peer = member.peer;
  switch (change) {
    case MemberTable::Change::kRefreshed:
      break;
    case MemberTable::Change::kMoved:
      environment_.log.Info("{} moved: it is at '{}' for its organisation, at '{}' for others", peer.pki_id.Short(),
                            member.internal_endpoint, peer.external_endpoint);
      break;
    case MemberTable::Change::kLearned:
      environment_.log.Info("Membership view has changed. peers went online: {} of {} at {}", peer.pki_id.Short(),
                            peer.organization, peer.endpoint);
      break;
    case MemberTable::Change::kResurrected:
      resurrections_.Add();
      if (member.failed_dials >= kLastLoggedFailure) break;
      environment_.log.Info("Membership view has changed. peers went online: {} of {} at {}, which was dead",
                            peer.pki_id.Short(), peer.organization, peer.endpoint);
      break;
    case MemberTable::Change::kDoubted:
      environment_.log.Debug("{} at {} has to answer before it counts as alive", peer.pki_id.Short(), peer.endpoint);
      break;
  }
  changed_(peer.pki_id);
  Changed();
  Arm(environment_.executor.Now() + config_.alive_expiration);
  return change;
}

void Roster::AdoptDead(const Sighting& sighting) {
  table_.AdoptDead(sighting, environment_.executor.Now());
  changed_(sighting.alive.membership.pki_id);
  Changed();
  Arm(environment_.executor.Now() + ForgettingTime(config_));
}

void Roster::PresumeDead(const wire::PkiId& pki_id) {
  const MemberRecord* const known = table_.Find(pki_id);
  if (known == nullptr || MayBeConnecting(*known, environment_.executor.Now()) || !table_.Kill(pki_id)) return;
  table_.NoteFailedDial(pki_id, environment_.executor.Now());
  const MemberRecord& member = *known;
  const std::string reason = comm_.Peer(pki_id).value_or(comm::PeerState()).failure;
  if (member.failed_dials < kLastLoggedFailure) {
    environment_.log.Info("{} cannot be reached: dead ({})", pki_id.Short(), reason);
  } else if (member.failed_dials == kLastLoggedFailure) {
    environment_.log.Warn(
        "{} of {} is alive according to other peers, but cannot be reached at {} ({}); check that endpoint and the "
        "firewalls between the two peers",
        pki_id.Short(), member.peer.organization, member.peer.endpoint, reason);
  }
  deaths_.Add();
  comm_.CloseConn(pki_id);
  changed_(pki_id);
  Changed();
}

void Roster::Purge(const wire::PkiId& pki_id, const char* reason) {
  if (!table_.Forget(pki_id)) return;
  environment_.log.Info("forgot {}: {}", pki_id.Short(), reason);
  comm_.CloseConn(pki_id);
  changed_(pki_id);
  Changed();
}

// The first deadline is enough: Expire looks at all.
void Roster::Arm(base::SteadyTime deadline) {
  deadline += config_.alive_expiration / kSlackDivisor;
  if (armed_ && *armed_ <= deadline) return;
  armed_ = deadline;
  timer_ = environment_.executor.After(deadline - environment_.executor.Now(), [this] { Expire(); });
}

// Alive messages wait behind a large message. Returns whether a member lives by such a message only.
bool Roster::NoticeArrivals() {
  const base::SteadyTime now = environment_.executor.Now();
  bool any = false;
  for (const auto& [pki_id, member] : table_.members()) {
    if (!member.alive || now - member.last_seen < config_.alive_expiration) continue;
    if (comm_.IsArriving(pki_id)) table_.SeeArriving(pki_id, now);
    any = any || member.last_arriving > member.last_seen;
  }
  return any;
}

void Roster::Expire() {
  const base::SteadyTime now = environment_.executor.Now();
  const bool is_late =
      now - std::exchange(armed_, std::nullopt).value_or(now) > config_.alive_expiration / kSlackDivisor;
  // This process has stood still, so the members' messages may be waiting in its sockets.
  is_postponed_ = is_late && !is_postponed_;
  if (is_postponed_) return Arm(now);
  if (NoticeArrivals()) Arm(now);
  const auto is_kept = [&](const MemberRecord& member) {
    if (!is_wanted_(member)) {
      environment_.log.Info("Removing member: Endpoint: {}, {} of {}", member.peer.endpoint, member.peer.pki_id.Short(),
                            member.peer.organization);
      return false;
    }
    // Asked again each time that as long has passed: told once.
    if (now - member.last_seen < ForgettingTime(config_) + config_.alive_expiration) {
      environment_.log.Info("Do not remove bootstrap or anchor peer endpoint {} from membership", member.peer.endpoint);
    }
    return true;
  };
  const MemberTable::Expired expired = table_.Expire(now, config_.alive_expiration, ForgettingTime(config_), is_kept);
  for (const wire::PkiId& pki_id : expired.died) {
    environment_.log.Info("{} has been silent for too long: dead", pki_id.Short());
    deaths_.Add();
    comm_.CloseConn(pki_id);
    changed_(pki_id);
  }
  for (const wire::PkiId& pki_id : expired.forgotten) changed_(pki_id);
  if (!expired.died.empty() || !expired.forgotten.empty()) Changed();
  if (expired.next) Arm(*expired.next);
}

void Roster::Changed() {
  if (version_ != table_.version()) unchanged_since_ = environment_.executor.Now();
  version_ = table_.version();
  alive_.Set(static_cast<std::int64_t>(table_.alive()));
  dead_.Set(static_cast<std::int64_t>(table_.dead()));
  tombstones_.Set(static_cast<std::int64_t>(table_.tombstones()));
  if (!std::exchange(notifying_, true))
    environment_.executor.Post(lifetime_.Guard([this] {
      notifying_ = false;
      observers_.Tell();
    }));
}

}  // namespace grapevine::membership
