#include "membership/connector.h"

#include <algorithm>
#include <utility>

namespace grapevine::membership {

Connector::Connector(base::Environment environment, comm::Comm& comm, const MembershipConfig& config,
                     std::string own_organization, Introduce introduce)
    : environment_(std::move(environment)),
      comm_(comm),
      pause_min_(std::max(config.connect_pause_min, kLeastPause)),
      pause_max_(std::max(config.connect_pause_max, pause_min_)),
      own_organization_(std::move(own_organization)),
      introduce_(std::move(introduce)) {}

std::size_t Connector::under_way() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(targets_, [](const auto& entry) { return !entry.second.AllMade(); }));
}

std::string Connector::FindFailure(const base::Endpoint& endpoint, const std::string& organization) const {
  const auto found = targets_.find(endpoint);
  if (found == targets_.end()) return {};
  const Target& target = found->second;
  if (target.answered_by.empty() || target.answered_by == organization) return target.last_failure;
  return fmt::format("a peer of {} answers there", target.answered_by);
}

void Connector::Count(const char* result) {
  environment_.metrics
      .GetCounter("gossip_membership_connects", "Attempts at bootstrap and anchor peers, by result.",
                  {{"result", result}})
      .Add();
}

void Connector::Want(const std::string& owner, const std::vector<Contact>& contacts) {
  std::map<base::Endpoint, Interest> wanted;
  for (const Contact& contact : contacts) {
    const auto [found, added] =
        wanted.try_emplace(contact.endpoint, Interest{contact.organization, contact.must_be_own});
    if (!added && !contact.must_be_own) found->second = {contact.organization, false};
  }
  GiveUp(owner, wanted);
  for (const Contact& contact : contacts) {  // in the order of the caller
    auto interest = wanted.extract(contact.endpoint);
    if (interest.empty()) continue;  // handled at its first mention
    Target& target = targets_[contact.endpoint];
    const auto known = target.owners.find(owner);
    if (known != target.owners.end() && known->second.must_be_own == interest.mapped().must_be_own &&
        known->second.organization == interest.mapped().organization) {
      continue;
    }
    target.owners[owner] = std::move(interest.mapped());
    target.pause = pause_min_;
    if (target.phase == Phase::kIdle) target.failures.clear();
    if (target.phase == Phase::kIdle || target.phase == Phase::kPause) Queue(contact.endpoint, target);
  }
  StartAttempts();
}

// Forgets the owner's interest in everything but `wanted`.
void Connector::GiveUp(const std::string& owner, const std::map<base::Endpoint, Interest>& wanted) {
  for (auto it = targets_.begin(); it != targets_.end();) {
    auto& [endpoint, target] = *it;
    const bool given_up = !wanted.contains(endpoint) && target.owners.erase(owner) > 0;
    if (given_up && target.AllMade()) Leave(endpoint, target);
    it = target.owners.empty() ? targets_.erase(it) : std::next(it);
  }
}

// Ends what is under way.
void Connector::Leave(const base::Endpoint& endpoint, Target& target) {
  target.operation.Reset();
  if (target.phase == Phase::kAttempt) --attempts_;
  if (target.phase == Phase::kQueued) std::erase(queue_, endpoint);
  target.phase = Phase::kIdle;
}

void Connector::Queue(const base::Endpoint& endpoint, Target& target) {
  target.operation.Reset();
  target.phase = Phase::kQueued;
  queue_.push_back(endpoint);
}

// The one after it will be longer.
base::Duration Connector::NextPause(Target& target) {
  const base::Duration pause = environment_.random.Between(target.pause * 4 / 5, target.pause * 6 / 5);
  target.pause = std::min(target.pause + target.pause / 2, pause_max_);
  return pause;
}

// Pauses until the next attempt.
void Connector::Pause(const base::Endpoint& endpoint, Target& target, base::Duration pause) {
  Leave(endpoint, target);
  target.phase = Phase::kPause;
  target.operation = environment_.executor.After(pause, [this, endpoint] {
    // The timer's handle goes, and what it holds.
    const base::Endpoint due = endpoint;  // NOLINT(performance-unnecessary-copy-initialization)
    Queue(due, targets_.at(due));
    StartAttempts();
  });
}

void Connector::Forgotten(const wire::PkiId& member) {
  for (auto& [endpoint, target] : targets_) {
    for (auto& [owner, interest] : target.owners) {
      if (interest.met == member) interest.met.reset();
    }
    if (target.phase != Phase::kIdle || target.AllMade()) continue;
    target.failures.clear();
    target.pause = pause_min_;
    Pause(endpoint, target, NextPause(target));
  }
}

void Connector::StartAttempts() {
  while (attempts_ < kMaxAttempts && !queue_.empty()) {
    const base::Endpoint endpoint = std::move(queue_.front());
    queue_.pop_front();
    Target& target = targets_.at(endpoint);
    target.phase = Phase::kAttempt;
    ++attempts_;
    target.operation = comm_.Handshake({.endpoint = endpoint, .pki_id = std::nullopt},
                                       [this, endpoint](const base::Result<comm::ConnectionInfo>& remote) {
                                         Identified(base::Endpoint(endpoint), remote);
                                       });
  }
}

void Connector::Identified(const base::Endpoint& endpoint, const base::Result<comm::ConnectionInfo>& remote) {
  Target& target = targets_.at(endpoint);
  target.answered_by = remote ? remote->organization : std::string();
  if (!remote) return Fail(endpoint, target, "unreachable", remote.error().message);
  const bool own = !own_organization_.empty() && remote->organization == own_organization_;
  const bool acceptable = std::ranges::any_of(
      target.owners, [own](const auto& owner) { return !owner.second.met && (own || !owner.second.must_be_own); });
  if (!acceptable) {
    return Fail(endpoint, target, "wrong_organization",
                fmt::format("{} answered, but is of '{}' and not of the own organisation '{}' as was declared",
                            remote->pki_id.Short(), remote->organization, own_organization_));
  }
  target.operation = introduce_(*remote, endpoint, [this, endpoint, peer = remote->pki_id, own](bool answered) {
    Introduced(base::Endpoint(endpoint), wire::PkiId(peer), own, answered);
  });
}

void Connector::Introduced(const base::Endpoint& endpoint, const wire::PkiId& peer, bool own_organization,
                           bool answered) {
  Target& target = targets_.at(endpoint);
  if (!answered) {
    return Fail(endpoint, target, "no_response",
                std::string("it did not answer the membership request") +
                    (own_organization ? "" : ", perhaps because it has no external endpoint"));
  }
  for (auto& [owner, interest] : target.owners) {
    if (interest.met || (interest.must_be_own && !own_organization)) continue;
    interest.met = peer;
    environment_.log.Info("contact with {} made for {}", endpoint, owner);
  }
  if (!target.AllMade()) {
    return Fail(endpoint, target, "wrong_organization",
                "others want it to be of the own organisation, which it is not");
  }
  Count("ok");
  target.last_failure.clear();
  Leave(endpoint, target);
  StartAttempts();
}

// Every failure pauses, of whatever kind. A peer that is gone for good is told of once, not at each attempt.
void Connector::Fail(const base::Endpoint& endpoint, Target& target, const char* result, const std::string& reason) {
  Count(result);
  target.last_failure = reason;
  const base::Duration pause = NextPause(target);
  const std::string& organization = target.owners.begin()->second.organization;
  const std::string of_whom = organization.empty() ? std::string() : " of " + organization;
  if (target.failures.insert(result).second) {
    environment_.log.Warn("no contact with {}{} ({}), trying again until there is: {}", endpoint, of_whom, result,
                          reason);
  } else {
    environment_.log.Debug("no contact with {}{} ({}), trying again in {} ms: {}", endpoint, of_whom, result,
                           std::chrono::duration_cast<std::chrono::milliseconds>(pause).count(), reason);
  }
  Pause(endpoint, target, pause);
  StartAttempts();
}

}  // namespace grapevine::membership
