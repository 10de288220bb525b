#include "membership/address_table.h"

#include <algorithm>
#include <utility>

#include "membership/roster.h"

namespace grapevine::membership {
namespace {

// Most outages are short, so attempts are this part of the outage apart.
constexpr int kOutageDivisor = 5;
// Pauses vary by this part, so that peers that lost each other together do not all dial together.
constexpr int kPauseJitterDivisor = 8;
// The pauses at bootstrap and anchor peers lie between these. The longest is Fabric's default.
constexpr base::Duration kShortestContactPause = 1s;
constexpr base::Duration kLongestContactPause = 25s;

}  // namespace

bool AddressTable::Address::AllMet() const {
  return std::ranges::all_of(owners, [](const auto& owner) { return owner.second.met.has_value(); });
}

// ---- Reasons

void AddressTable::Want(const std::string& owner, const std::vector<Contact>& contacts) {
  std::map<base::Endpoint, Interest> wanted;
  for (const Contact& contact : contacts) {
    const auto [found, added] =
        wanted.try_emplace(contact.endpoint, Interest{contact.organization, contact.must_be_own});
    if (!added && !contact.must_be_own) found->second = {contact.organization, false};
  }
  for (const base::Endpoint& endpoint : std::set(wanted_)) {
    auto& owners = addresses_.at(endpoint).owners;
    if (wanted.contains(endpoint) || owners.erase(owner) == 0) continue;
    if (owners.empty()) wanted_.erase(endpoint);
    Settle(endpoint);
  }
  for (const Contact& contact : contacts) {  // Attempts begin in the caller's order.
    const Interest& interest = wanted.at(contact.endpoint);
    Address& address = addresses_[contact.endpoint];
    const auto known = address.owners.find(owner);
    if (known != address.owners.end() && known->second.must_be_own == interest.must_be_own &&
        known->second.organization == interest.organization) {
      continue;
    }
    if (address.AllMet()) address.warned.clear();
    address.owners[owner] = interest;
    address.since = environment_.executor.Now();
    wanted_.insert(contact.endpoint);
    Queue(contact.endpoint, address, Reason::kWanted);
  }
  StartAttempts();
}

bool AddressTable::IsWanted(const base::Endpoint& endpoint) const { return wanted_.contains(endpoint); }

void AddressTable::Update(const wire::PkiId& pki_id) {
  const MemberRecord* const member = table_.Find(pki_id);
  const base::Endpoint dead_at = member != nullptr && !member->alive ? member->peer.endpoint : base::Endpoint();
  if (const auto known = dead_.find(pki_id); known != dead_.end() && known->second != dead_at) {
    addresses_.at(known->second).dead.erase(pki_id);
    Settle(dead_.extract(known).mapped());
  }
  if (!dead_at.empty() && dead_.emplace(pki_id, dead_at).second) {
    Address& address = addresses_[dead_at];
    address.dead.insert(pki_id);
    address.since = std::max(address.since, member->last_seen);
    Settle(dead_at);
  }
  for (auto at = wanted_.begin(); member == nullptr && at != wanted_.end(); ++at) {
    Address& address = addresses_.at(*at);
    for (auto& [owner, interest] : address.owners) {
      if (interest.met != pki_id) continue;
      if (address.AllMet()) address.warned.clear();
      interest.met.reset();
      address.since = environment_.executor.Now();
      Settle(*at);
    }
  }
  StartAttempts();
}

void AddressTable::ContactNow(const wire::PkiId& pki_id) {
  const auto found = dead_.find(pki_id);
  if (found == dead_.end()) return;
  Address& address = addresses_.at(found->second);
  if (address.phase != Phase::kPause) return;
  Queue(found->second, address, address.reason);
  auto& queue = LaneOf(address.reason).queue;
  std::ranges::rotate(queue, std::prev(queue.end()));
  StartAttempts();
}

std::optional<AddressTable::Reason> AddressTable::ReasonFor(const base::Endpoint& endpoint,
                                                            const Address& address) const {
  if (!address.AllMet()) return Reason::kWanted;
  const auto hint = address.owners.empty() ? hints_.find(endpoint) : hints_.end();
  if (hint != hints_.end() && hint->second.has_begun && hint->second.attempts_left > 0) return Reason::kHint;
  return address.dead.empty() ? std::nullopt : std::optional(Reason::kDead);
}

// ---- The backoff

// Makes the address's phase agree with its reasons, and removes an address that has none. `spent` is the time that the
// attempt took which has just ended.
void AddressTable::Settle(const base::Endpoint& endpoint, base::Duration spent) {
  Address& address = addresses_.at(endpoint);
  const std::optional<Reason> reason = ReasonFor(endpoint, address);
  if (address.phase != Phase::kIdle && reason == address.reason) return;
  Leave(endpoint, address);
  if (!reason) {
    address.failure.clear();
    if (address.owners.empty()) addresses_.erase(endpoint);
    return;
  }
  address.phase = Phase::kPause;
  address.reason = *reason;
  address.operation =
      environment_.executor.After(Backoff(address, spent), [this, at = endpoint] { Resume(base::Endpoint(at)); });
}

// An address that has led to this peer may be that of a load balancer, behind which the siblings are too.
void AddressTable::Resume(const base::Endpoint& endpoint) {
  Address& address = addresses_.at(endpoint);
  Leave(endpoint, address);
  const auto is_sibling = [this](const spreading::Peer& peer) { return peer.organization == self_.organization; };
  if (address.leads_to_self && address.dead.empty() && std::ranges::any_of(table_.Alive(), is_sibling)) {
    return Settle(endpoint);
  }
  Queue(endpoint, address, address.reason);
  StartAttempts();
}

base::Duration AddressTable::Backoff(const Address& address, base::Duration spent) const {
  const bool is_wanted = address.reason == Reason::kWanted;
  const base::Duration longest = is_wanted ? kLongestContactPause : config_.reconnect_interval;
  base::Duration shortest = is_wanted ? kShortestContactPause : longest;
  if (address.reason == Reason::kDead) shortest /= kOutageDivisor;
  const base::Duration interval =
      std::clamp((environment_.executor.Now() - address.since) / kOutageDivisor, shortest, longest);
  const base::Duration pause = std::max(interval - spent, std::min(interval, kShortestContactPause));
  return environment_.random.Between(pause - pause / kPauseJitterDivisor, pause + pause / kPauseJitterDivisor);
}

// ---- Attempts

void AddressTable::Leave(const base::Endpoint& endpoint, Address& address) {
  address.operation.Reset();
  if (address.phase == Phase::kAttempt) --LaneOf(address.reason).attempts;
  if (address.phase == Phase::kQueued) std::erase(LaneOf(address.reason).queue, endpoint);
  address.phase = Phase::kIdle;
}

void AddressTable::Queue(const base::Endpoint& endpoint, Address& address, Reason reason) {
  if (address.reason == reason && (address.phase == Phase::kQueued || address.phase == Phase::kAttempt)) return;
  Leave(endpoint, address);
  address.phase = Phase::kQueued;
  address.reason = reason;
  LaneOf(reason).queue.push_back(endpoint);
}

void AddressTable::StartAttempts() {
  const base::SteadyTime now = environment_.executor.Now();
  for (const Reason reason : {Reason::kWanted, Reason::kHint, Reason::kDead}) {
    Lane& lane = LaneOf(reason);
    const std::size_t limit = reason == Reason::kWanted ? kMaxAttempts : kMaxAttempts / 2;
    for (; lane.attempts < limit && !lane.queue.empty(); lane.queue.pop_front()) {
      const base::Endpoint& endpoint = lane.queue.front();
      Address& address = addresses_.at(endpoint);
      address.phase = Phase::kAttempt;
      ++lane.attempts;
      const auto done = [this, at = endpoint, now](const base::Result<comm::ConnectionInfo>& remote) {
        Identified(base::Endpoint(at), now, remote);
      };
      if (reason != Reason::kDead) {
        address.operation = comm_.Handshake(endpoint, done);
        continue;
      }
      address.operation = comm_.Probe(endpoint, [done](const base::Result<void>& answer) {
        if (answer) return done(comm::ConnectionInfo());
        done(std::unexpected(answer.error()));
      });
    }
  }
}

// `remote` has no identity if the address was only pinged.
void AddressTable::Identified(const base::Endpoint& endpoint, base::SteadyTime begun,
                              const base::Result<comm::ConnectionInfo>& remote) {
  Address& address = addresses_.at(endpoint);
  if (address.reason == Reason::kWanted) {
    address.answered_by = remote ? remote->organization : std::string();
    address.leads_to_self = remote && remote->pki_id == self_.pki_id;
  }
  if (!remote) return Finish(endpoint, begun, "unreachable", remote.error().message);
  for (const wire::PkiId& dead : address.dead) ask_(table_.Find(dead)->peer);
  if (address.reason == Reason::kDead) return Finish(endpoint, begun, "ok", {});
  if (remote->pki_id == self_.pki_id) return Finish(endpoint, begun, "own_address", {});
  const bool is_own = !self_.organization.empty() && remote->organization == self_.organization;
  const auto accepts = [&](const auto& owner) { return !owner.second.met && (is_own || !owner.second.must_be_own); };
  // Other organisations must not learn of a peer without an external endpoint.
  if (address.reason == Reason::kHint ? !is_own && !self_.has_external_endpoint()
                                      : std::ranges::none_of(address.owners, accepts)) {
    return Finish(endpoint, begun, "wrong_organization",
                  fmt::format("{} answered, but is of '{}' and not of the own organisation '{}' as was declared",
                              remote->pki_id.Short(), remote->organization, self_.organization));
  }
  address.operation = introduce_(*remote, endpoint, [this, at = endpoint, begun, peer = *remote](bool answered) {
    Introduced(base::Endpoint(at), begun, comm::ConnectionInfo(peer), answered);
  });
}

void AddressTable::Introduced(const base::Endpoint& endpoint, base::SteadyTime begun,
                              const comm::ConnectionInfo& remote, bool answered) {
  const bool is_own = remote.organization == self_.organization;
  if (!answered) {
    return Finish(endpoint, begun, "no_response",
                  std::string("it did not answer the membership request") +
                      (is_own ? "" : ", perhaps because it has no external endpoint"));
  }
  Address& address = addresses_.at(endpoint);
  for (auto& [owner, interest] : address.owners) {
    if (interest.met || (interest.must_be_own && !is_own)) continue;
    interest.met = remote.pki_id;
    environment_.log.Info("contact with {} made for {}", endpoint, owner);
  }
  if (address.AllMet()) return Finish(endpoint, begun, "ok", {});
  Finish(endpoint, begun, "wrong_organization", "others want it to be of the own organisation, which it is not");
}

// An empty `failure` means success. A peer that is gone for good is warned of once, not at each attempt.
void AddressTable::Finish(const base::Endpoint& endpoint, base::SteadyTime begun, const char* result,
                          const std::string& failure) {
  const base::SteadyTime now = environment_.executor.Now();
  Address& address = addresses_.at(endpoint);
  address.failure = failure;
  Count(address.reason, result, !failure.empty());
  if (address.reason == Reason::kHint) {
    Hint& hint = hints_.at(endpoint);
    const bool is_kept = table_.alive() == 0 || now < hint.kept_until;
    if (failure.empty() || hint.origin || !is_kept) --hint.attempts_left;
    if (hint.attempts_left == 0) hint.kept_until = hint.origin ? now + ForgettingTime(config_) : now;
  } else if (address.reason == Reason::kWanted && !failure.empty()) {
    const std::string& organization = address.owners.begin()->second.organization;
    const std::string name = organization.empty() ? endpoint : endpoint + " of " + organization;
    if (address.warned.insert(result).second) {
      environment_.log.Warn("no contact with {} ({}), trying again until there is: {}", name, result, failure);
    } else {
      environment_.log.Debug("no contact with {} ({}): {}", name, result, failure);
    }
  }
  Leave(endpoint, address);
  Settle(endpoint, now - begun);
  StartAttempts();
}

// ---- Reports

void AddressTable::Count(Reason reason, const char* result, bool has_failed) {
  const base::Labels labels = {{"result", reason == Reason::kWanted ? result : has_failed ? "failed" : "answered"}};
  base::Metrics& metrics = environment_.metrics;
  if (reason == Reason::kWanted) {
    metrics.GetCounter("gossip_membership_connects", "Attempts at bootstrap and anchor peers, by result.", labels)
        .Add();
  } else if (reason == Reason::kHint) {
    metrics.GetCounter("gossip_membership_hints", "Attempts at stored and unverified endpoints.", labels).Add();
  } else {
    metrics.GetCounter("gossip_membership_probes", "Probes of dead members.", labels).Add();
  }
}

std::string AddressTable::FindFailure(const base::Endpoint& endpoint, const std::string& organization) const {
  if (!IsWanted(endpoint)) return {};
  const Address& address = addresses_.at(endpoint);
  if (address.leads_to_self) return "this peer itself answers there";
  if (!address.answered_by.empty() && address.answered_by != organization) {
    return fmt::format("a peer of {} answers there", address.answered_by);
  }
  return address.AllMet() ? std::string() : address.failure;
}

std::string AddressTable::FindFailure(const wire::PkiId& pki_id) const {
  const auto found = dead_.find(pki_id);
  return found == dead_.end() ? std::string() : addresses_.at(found->second).failure;
}

std::size_t AddressTable::under_way() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(wanted_, [this](const base::Endpoint& at) { return !addresses_.at(at).AllMet(); }));
}

}  // namespace grapevine::membership
