#include "election/standby.h"

#include "channel/marks.h"

namespace grapevine::election {

StandbyView FindStandbyView(const channel::GossipService& gossip, const channel::StateInfoExchange& state_infos,
                            const LeaderElection& election, std::uint64_t height) {
  constexpr std::uint64_t kMaxStandbyLag = ElectionConfig().max_blocks_behind;
  const wire::PkiId leader = election.leader();
  StandbyView view;
  for (const gossip::Peer& peer : gossip.Peers()) {
    const auto claimed = gossip.IsInMyOrg(peer) ? state_infos.HeightOf(peer.pki_id) : std::nullopt;
    if (!claimed) continue;
    const channel::ChannelMember* member = state_infos.Find(peer.pki_id);
    view.has_fabric_peer |= !channel::FollowsTrees(member);
    if (!channel::HasRole(member, channel::kStandbyRole) || *claimed + kMaxStandbyLag < height) continue;
    view.has_other_standby = true;
    view.has_preferred_standby |= peer.pki_id < gossip.Self().pki_id && peer.pki_id != leader;
  }
  // The push of Grapevine 0.3 is complete only without Fabric's peers.
  const channel::ChannelMember* leading = election.has_steady_leader() ? state_infos.Find(leader) : nullptr;
  view.has_grapevine_leader =
      view.has_fabric_peer ? channel::HasRole(leading, channel::kSponsorRole) : channel::FollowsTrees(leading);
  return view;
}

}  // namespace grapevine::election
