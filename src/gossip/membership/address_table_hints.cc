// The hints of AddressTable: their sources, bounds and storage (docs/protocol/membership.md#hints).
#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "membership/address_table.h"

namespace grapevine::membership {

AddressTable::AddressTable(const base::Environment& environment, comm::Comm& comm, const MembershipConfig& config,
                           const spreading::Peer& self, const MemberTable& table, Introduce introduce, Ask ask)
    : environment_(environment),
      comm_(comm),
      config_(config),
      self_(self),
      table_(table),
      introduce_(std::move(introduce)),
      ask_(std::move(ask)) {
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

void AddressTable::AddAuthor(const wire::PkiId& sender, const wire::PkiId& author, const base::Endpoint& endpoint,
                             bool is_own) {
  if (hints_.size() >= kMaxHints || hints_.contains(endpoint) || !IsUsableHint(endpoint)) return;
  std::size_t& count = of_sender_[sender];
  if (count == kMaxOfSender) return;
  ++count;
  hints_[endpoint] = {.is_own = is_own, .origin = Origin{.sender = sender, .author = author}, .attempts_left = 1};
}

void AddressTable::AddLost(const MemberRecord& member) {
  const auto stored = std::ranges::count_if(hints_, [](const auto& entry) { return !entry.second.origin; });
  if (std::cmp_greater_equal(stored, kMaxStoredMembers) || !IsUsableHint(member.peer.endpoint)) return;
  hints_.try_emplace(member.peer.endpoint, Hint{.is_own = member.is_own,
                                                .attempts_left = kAttemptsAtStored,
                                                .kept_until = environment_.executor.Now() + kLostMemberTimeout});
}

void AddressTable::FollowHints() {
  std::set<std::string_view> known;
  if (!hints_.empty()) {
    for (const auto& [pki_id, member] : table_.members()) known.insert(member.peer.endpoint);
  }
  for (auto next = hints_.begin(); next != hints_.end();) {
    const auto at = next++;
    auto& [endpoint, hint] = *at;
    const auto address = addresses_.find(endpoint);
    const bool is_listed = address != addresses_.end();
    if (is_listed && address->second.reason == Reason::kHint && address->second.phase == Phase::kAttempt) continue;
    const bool is_member = hint.origin ? table_.Find(hint.origin->author) != nullptr : known.contains(endpoint);
    const bool is_spent = hint.attempts_left == 0 && hint.kept_until <= environment_.executor.Now();
    if (is_member || is_spent || IsWanted(endpoint)) {
      if (hint.origin && --of_sender_.at(hint.origin->sender) == 0) of_sender_.erase(hint.origin->sender);
      const auto removed = hints_.extract(at);
      if (is_listed) Settle(removed.key());
      stored_at_.reset();
    } else if (!hint.is_own && !self_.has_external_endpoint()) {  // Other organisations must not learn of this peer.
      if (std::exchange(hint.has_begun, false) && is_listed) Settle(endpoint);
    } else if (!std::exchange(hint.has_begun, true) && hint.attempts_left > 0) {
      Queue(endpoint, addresses_[endpoint], Reason::kHint);
    }
  }
  StartAttempts();
  Store();
}

// A peer that is cut off keeps what it has stored, although it forgets its members.
void AddressTable::Store() {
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
