#include "membership/hints.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "membership/roster.h"

namespace grapevine::membership {

Hints::Hints(const base::Environment& environment, comm::Comm& comm, const MembershipConfig& config,
             const gossip::Peer& self, const MemberTable& table, Connector::Introduce introduce)
    : environment_(environment),
      comm_(comm),
      config_(config),
      self_(self),
      table_(table),
      introduce_(std::move(introduce)) {
  auto stored = DecodeStoredMembers(config_.stored_members);
  if (!stored) {
    environment_.log.Warn("the stored members are damaged, and are ignored: {}", stored.error().message);
    return;
  }
  stored_ = std::move(*stored);
  for (const auto& [endpoint, is_own] : stored_) {
    hints_[endpoint] = {.is_own = is_own, .attempts_left = kAttemptsAtStored};
  }
}

void Hints::Add(const wire::PkiId& sender, const wire::PkiId& author, const base::Endpoint& endpoint, bool is_own) {
  if (hints_.size() >= kMaxHints || hints_.contains(endpoint) || !IsUsableHint(endpoint)) return;
  std::size_t& count = of_sender_[sender];
  if (count == kMaxOfSender) return;
  ++count;
  hints_[endpoint] = {.is_own = is_own, .origin = Origin{.sender = sender, .author = author}, .attempts_left = 1};
}

void Hints::AddLost(const MemberRecord& member) {
  const auto stored = std::ranges::count_if(hints_, [](const auto& entry) { return !entry.second.origin; });
  if (std::cmp_greater_equal(stored, kMaxStoredMembers) || !IsUsableHint(member.peer.endpoint)) return;
  hints_.try_emplace(member.peer.endpoint, Hint{.is_own = member.is_own,
                                                .attempts_left = kAttemptsAtStored,
                                                .kept_until = environment_.executor.Now() + kLostMemberTimeout});
}

void Hints::Look(const Connector& connector) {
  RemoveObsolete(connector);
  for (auto& [endpoint, hint] : hints_) {
    if (hint.is_busy || hint.attempts_left == 0 || hint.due > environment_.executor.Now()) continue;
    if (!hint.is_own && !self_.has_external_endpoint()) continue;  // Other organisations must not learn of this peer.
    hint.is_busy = true;
    waiting_.push_back(endpoint);
  }
  StartAttempts();
  Store();
}

void Hints::RemoveObsolete(const Connector& connector) {
  if (hints_.empty()) return;
  std::set<std::string_view> known;
  for (const auto& [pki_id, member] : table_.members()) known.insert(member.peer.endpoint);
  for (auto at = hints_.begin(); at != hints_.end();) {
    const auto& [endpoint, hint] = *at;
    const bool is_member = hint.origin ? table_.Find(hint.origin->author) != nullptr : known.contains(endpoint);
    const bool is_spent = hint.attempts_left == 0 && hint.due <= environment_.executor.Now();
    if (hint.is_busy || !(is_member || is_spent || connector.IsWanted(endpoint))) {
      ++at;
      continue;
    }
    if (hint.origin && --of_sender_.at(hint.origin->sender) == 0) of_sender_.erase(hint.origin->sender);
    at = hints_.erase(at);
    stored_at_.reset();
  }
}

void Hints::StartAttempts() {
  for (; !waiting_.empty() && attempts_.size() < kMaxAttempts; waiting_.pop_front()) {
    const base::Endpoint endpoint = waiting_.front();
    attempts_[endpoint] = comm_.Handshake({.endpoint = endpoint, .pki_id = std::nullopt},
                                          [this, endpoint](const base::Result<comm::ConnectionInfo>& remote) {
                                            Identified(base::Endpoint(endpoint), remote);
                                          });
  }
}

void Hints::Identified(const base::Endpoint& endpoint, const base::Result<comm::ConnectionInfo>& remote) {
  if (!remote || (remote->organization != self_.organization && !self_.has_external_endpoint())) {
    return Finish(endpoint, false);
  }
  attempts_[endpoint] =
      introduce_(*remote, endpoint, [this, endpoint](bool answered) { Finish(base::Endpoint(endpoint), answered); });
}

void Hints::Finish(const base::Endpoint& endpoint, bool answered) {
  const auto finished = attempts_.extract(endpoint);
  environment_.metrics
      .GetCounter("gossip_membership_hints", "Attempts at stored endpoints and at those of unknown peers, by result.",
                  {{"result", answered ? "answered" : "failed"}})
      .Add();
  Hint& hint = hints_.at(endpoint);
  hint.is_busy = false;
  const bool is_kept = table_.alive() == 0 || environment_.executor.Now() < hint.kept_until;
  if (answered || hint.origin || !is_kept) --hint.attempts_left;
  hint.due = environment_.executor.Now() + (hint.origin ? ForgettingTime(config_) : config_.reconnect_interval);
  StartAttempts();
}

// A peer that is cut off keeps what it has stored, although it forgets its members.
void Hints::Store() {
  if (!config_.store_members || table_.alive() == 0) return;
  const std::pair state(table_.version(), table_.members().size());
  if (std::exchange(stored_at_, state) == state) return;
  StoredMembers members;
  const auto add = [&](const base::Endpoint& endpoint, bool is_own) {
    if (members.size() < kMaxStoredMembers && IsUsableHint(endpoint)) members.emplace(endpoint, is_own);
  };
  for (const bool alive : {true, false}) {
    for (const auto& [pki_id, member] : table_.members()) {
      if (member.alive == alive) add(member.peer.endpoint, member.is_own);
    }
  }
  for (const auto& [endpoint, hint] : hints_) {
    if (!hint.origin) add(endpoint, hint.is_own);
  }
  if (members == stored_) return;
  stored_ = std::move(members);
  config_.store_members(EncodeStoredMembers(stored_));
}

}  // namespace grapevine::membership
