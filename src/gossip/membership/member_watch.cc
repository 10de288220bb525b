#include "membership/member_watch.h"

#include <algorithm>
#include <utility>

namespace grapevine::membership {

std::vector<spreading::Peer> MemberWatch::Due(base::SteadyTime now) {
  std::map<std::string_view, std::vector<const MemberRecord*>> organizations;
  std::size_t foreign = 0;
  for (const auto& [pki_id, member] : table_.members()) {
    if (!member.alive) continue;
    organizations[member.peer.organization].push_back(&member);
    if (!member.is_own) ++foreign;
  }
  is_consortium_ = foreign > config_.sync_peers;
  std::erase_if(turns_, [&](const auto& turn) { return !organizations.contains(turn.first); });
  std::erase_if(heartbeats_, [&](const auto& entry) { return now - entry.second.last > config_.alive_expiration; });
  std::vector<spreading::Peer> due;
  for (auto& [organization, members] : organizations) AddDue(organization, members, now, due);
  return due;
}

bool MemberWatch::IsOverdue(const MemberRecord& member, base::SteadyTime now) const {
  return now - member.last_seen >= std::max(config_.alive_expiration / 2, OverdueAfter(config_));
}

bool MemberWatch::NoteHeartbeat(const wire::PkiId& member, base::SteadyTime now) {
  Heartbeats& heartbeats = heartbeats_[member];
  const bool is_in_time = now - std::exchange(heartbeats.last, now) < config_.alive_expiration / 2;
  heartbeats.in_a_row = is_in_time ? heartbeats.in_a_row + 1 : 1;
  return heartbeats.in_a_row >= kRegularHeartbeats;
}

void MemberWatch::AddDue(std::string_view organization, std::vector<const MemberRecord*>& members, base::SteadyTime now,
                         std::vector<spreading::Peer>& due) {
  auto found = turns_.find(organization);
  if (found == turns_.end()) {
    found =
        turns_.emplace(organization, Turn{.due = now + config_.alive_interval, .pause = config_.alive_interval}).first;
  }
  Turn& turn = found->second;
  const MemberRecord* const next = members[turn.count % members.size()];
  std::erase_if(members, [&](const MemberRecord* member) { return !IsOverdue(*member, now); });
  std::ranges::sort(members, [](const MemberRecord* one, const MemberRecord* other) {
    return one->last_seen != other->last_seen ? one->last_seen < other->last_seen
                                              : one->peer.pki_id < other->peer.pki_id;
  });
  if (!needs_fresh_answers()) members.resize(std::min(members.size(), kMaxOverdueOfOrganization));
  if (is_consortium_ && now >= turn.due) {
    if (members.empty()) members.push_back(next);
    ++turn.count;
    turn.pause = std::min(2 * turn.pause, kLongestPause * config_.alive_expiration);
    turn.due = now + turn.pause;
  }
  for (const MemberRecord* member : members) due.push_back(member->peer);
}

}  // namespace grapevine::membership
