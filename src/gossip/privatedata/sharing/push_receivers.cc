#include "privatedata/sharing/push_receivers.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

namespace grapevine::privatedata {

namespace {
// A node that has just joined a channel may need this long to meet its members.
constexpr base::Duration kMeetingOthers = std::chrono::seconds(15);
// A peer that is still a member so long after a push is alive, even if it has sent nothing to this one.
constexpr base::Duration kMemoryOfPushes = std::chrono::minutes(2);
}  // namespace

PushReceivers::Members PushReceivers::Choose(Members candidates, std::size_t count) const {
  random_.Shuffle(candidates);
  std::set<base::ByteView> organizations;
  Members chosen;
  Members others;
  Members silent;
  for (const channel::ChannelMember* member : candidates) {
    if (chosen.size() == count) break;
    if (IsSilent(member->peer.pki_id)) {
      silent.push_back(member);
    } else {
      (organizations.insert(member->peer.organization).second ? chosen : others).push_back(member);
    }
  }
  chosen.insert(chosen.end(), others.begin(), others.end());
  chosen.insert(chosen.end(), silent.begin(), silent.end());
  chosen.resize(std::min(chosen.size(), count));
  return chosen;
}

void PushReceivers::Pushed(const wire::PkiId& peer) {
  const base::SteadyTime now = executor_.Now();
  std::erase_if(receivers_, [&](const auto& entry) { return now - entry.second.silence.since() >= kMemoryOfPushes; });
  Receiver& receiver = receivers_[peer];
  const std::uint64_t bytes = BytesFrom(peer);
  if (std::exchange(receiver.received_bytes, bytes) != bytes && bytes > 0) receiver.silence.Heard();
  receiver.silence.Asked(now);
}

bool PushReceivers::MayMeetOthers(base::Duration delay) const {
  return executor_.Now() + delay < since_ + kMeetingOthers;
}

// The count is 0 without an open stream.
std::uint64_t PushReceivers::BytesFrom(const wire::PkiId& peer) const {
  return comm_.Peer(peer).value_or(comm::PeerState()).received_bytes;
}

bool PushReceivers::IsSilent(const wire::PkiId& peer) const {
  const comm::PeerState link = comm_.Peer(peer).value_or(comm::PeerState());
  if (link.is_suspect) return true;
  const auto found = receivers_.find(peer);
  if (found == receivers_.end() || !found->second.silence.IsSilent(executor_.Now())) return false;
  return link.received_bytes == 0 || link.received_bytes == found->second.received_bytes;
}

}  // namespace grapevine::privatedata
