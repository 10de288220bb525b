#include "channel/mixed_push.h"

#include <algorithm>
#include <chrono>

#include "channel/block_announcer.h"
#include "channel/marks.h"

namespace grapevine::channel {

namespace {
// A Fabric peer in this place would send so many copies, so no link is too thin for them.
constexpr std::size_t kFabricCopies = 3;
constexpr std::size_t kMinAllowance = comm::kLargeMessageBytes;
constexpr std::size_t kFirstFarAllowance = std::size_t{256} << 10;
constexpr std::size_t kFirstNearAllowance = std::size_t{2} << 20;
// A peer with an empty window sends no digest, so the probe leaves it time to verify the block.
constexpr base::Duration kLinkProbeDelay = std::chrono::milliseconds(100);
constexpr base::Duration kLinkProbeTimeout = std::chrono::milliseconds(400);
// A peer can delay its handshake, so a longer round trip does not extend the timeout further.
constexpr base::Duration kMaxProbeRoundTrip = std::chrono::seconds(2);
}  // namespace

std::optional<std::vector<std::size_t>> MixedPush::Choose(std::uint64_t number, const gossip::Emission& block,
                                                          const gossip::Candidates& members) {
  const auto follows = [this](const gossip::Peer* peer) { return FollowsTrees(state_infos_.Find(peer->pki_id)); };
  const std::optional<wire::PkiId>& sender = block.received_from;
  if (std::ranges::all_of(members.peers(), follows)) return std::nullopt;
  gossip::Candidates sponsors;
  std::vector<std::size_t> inside;
  std::vector<std::size_t> outside;
  for (std::size_t i = 0; i < members.size(); ++i) {
    const bool is_sponsor = HasRole(state_infos_.Find(members[i].pki_id), kSponsorRole);
    (is_sponsor ? inside : outside).push_back(i);
    if (is_sponsor) sponsors.Add(members[i]);
  }
  const wire::PkiId& self = parts_.peers.Self().pki_id;
  // A block from outside may enter at many sponsors, so each passes it only to the two roots.
  const bool is_from_outside = sender && !HasRole(state_infos_.Find(*sender), kSponsorRole);
  std::vector<std::size_t> targets = is_from_outside
                                         ? gossip::MakeRingPush({.entries = 1})->Targets(self, sponsors, block.key, {})
                                         : gossip::MakeRingPush()->Targets(self, sponsors, block.key, sender);
  for (std::size_t& target : targets) target = inside[target];

  // Where Fabric's peers are too few to make up for a failed sponsor, each has a second one.
  const std::size_t bytes = block.envelope.encoded().size();
  const std::size_t count = outside.size() <= inside.size() + 1 && bytes < comm::kLargeMessageBytes ? 2 : 1;
  std::erase_if(outside, [&](std::size_t i) {
    return members[i].pki_id == sender || state_infos_.HeightOf(members[i].pki_id).value_or(0) > number;
  });
  environment_.random.Shuffle(outside);
  const auto rest = std::ranges::partition(
      outside, [&](std::size_t i) { return gossip::IsSponsor(self, sponsors, block.key, members[i].pki_id, count); });
  // The source of a block starts Fabric's own push, whatever the other sponsors do.
  outside.resize(std::max(outside.size() - rest.size(), sender ? 0 : std::min(kFabricCopies, outside.size())));
  FitToLink(members, bytes, outside);
  targets.insert(targets.end(), outside.begin(), outside.end());
  return targets;
}

void MixedPush::FitToLink(const gossip::Candidates& members, std::size_t block_bytes,
                          std::vector<std::size_t>& direct) {
  if (direct.size() <= kFabricCopies || direct.size() * block_bytes <= kMinAllowance) return;
  const auto far = std::ranges::partition(
      direct, [&](std::size_t i) { return parts_.comm.RoundTrip(members[i].pki_id) < kFarRoundTrip; });
  if (!allowance_) allowance_ = 2 * far.size() > direct.size() ? kFirstFarAllowance : kFirstNearAllowance;
  direct.resize(std::clamp(*allowance_ / block_bytes, kFabricCopies, direct.size()));
  if (std::exchange(is_probing_, true)) return;
  probe_nonce_ = environment_.random.Next();
  unanswered_.clear();
  for (std::size_t i = direct.size() - kFabricCopies; i < direct.size(); ++i) {
    unanswered_.push_back(members[direct[i]].remote());
  }
  probe_timer_ =
      environment_.executor.After(kLinkProbeDelay, [this, sent = direct.size() * block_bytes] { Probe(sent); });
}

// The hello waits behind the blocks, so its answer shows that they have crossed the link. One silent peer proves
// nothing.
void MixedPush::Probe(std::size_t sent_bytes) {
  const wire::PullHello hello{.nonce = *probe_nonce_, .type = wire::PullType::kBlock};
  parts_.comm.Send(wire::UnsignedEnvelope(wire::NewMessage(hello, channel_)), unanswered_);
  base::Duration round_trip{};
  for (const comm::RemotePeer& peer : unanswered_)
    round_trip = std::max(round_trip, parts_.comm.RoundTrip(*peer.pki_id));
  probe_timer_ =
      environment_.executor.After(kLinkProbeTimeout + std::min(round_trip, kMaxProbeRoundTrip), [this, sent_bytes] {
        is_probing_ = false;
        allowance_ =
            unanswered_.size() > 1 ? std::max(kMinAllowance, sent_bytes / 2) : std::max(*allowance_, 2 * sent_bytes);
      });
}

bool MixedPush::HandleDigest(std::uint64_t nonce, const wire::PkiId& sender) {
  if (nonce != probe_nonce_) return false;
  std::erase_if(unanswered_, [&](const comm::RemotePeer& peer) { return peer.pki_id == sender; });
  return true;
}

}  // namespace grapevine::channel
