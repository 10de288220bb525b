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
// A peer serves only a few pull requests of another one at a time, so blocks beyond this rate are pushed.
constexpr std::size_t kMaxOffers = 6;
constexpr base::Duration kOfferPeriod = std::chrono::seconds(2);
}  // namespace

std::optional<std::vector<std::size_t>> MixedPush::Choose(std::uint64_t number, const spreading::Emission& block,
                                                          const spreading::Candidates& members) {
  const auto follows = [this](const spreading::Peer* peer) { return FollowsTrees(state_infos_.Find(peer->pki_id)); };
  const std::optional<wire::PkiId>& sender = block.received_from;
  if (std::ranges::all_of(members.peers(), follows)) return std::nullopt;
  spreading::Candidates sponsors;
  std::vector<std::size_t> inside;
  std::vector<std::size_t> outside;
  for (std::size_t i = 0; i < members.size(); ++i) {
    const bool is_sponsor = HasRole(state_infos_.Find(members[i].pki_id), kSponsorRole);
    (is_sponsor ? inside : outside).push_back(i);
    if (is_sponsor) sponsors.Add(members[i]);
  }
  const wire::PkiId& self = parts_.peers.Self().pki_id;
  std::vector<std::size_t> targets = ChooseSponsors(number, block, sponsors);
  for (std::size_t& target : targets) target = inside[target];

  // Where Fabric's peers are too few to make up for a failed sponsor, each has a second one.
  const std::size_t bytes = block.envelope.encoded().size();
  const std::size_t count = outside.size() <= inside.size() + 1 && bytes < comm::kLargeMessageBytes ? 2 : 1;
  std::erase_if(outside, [&](std::size_t i) {
    return members[i].pki_id == sender || state_infos_.HeightOf(members[i].pki_id).value_or(0) > number;
  });
  environment_.random.Shuffle(outside);
  // Other sponsors may have fetched a block that the leader has held back, and then do not forward it.
  const bool was_held_back = !sender && number + 1 < window_.height();
  const auto rest = std::ranges::partition(outside, [&](std::size_t i) {
    return was_held_back || spreading::IsSponsor(self, sponsors, block.key, members[i].pki_id, count);
  });
  // The source of a block starts Fabric's own push, whatever the other sponsors do.
  outside.resize(std::max(outside.size() - rest.size(), sender ? 0 : std::min(kFabricCopies, outside.size())));
  FitToLink(members, bytes, outside);
  targets.insert(targets.end(), outside.begin(), outside.end());
  return targets;
}

// Returns the sponsors that get the block itself, and announces it to the other targets.
std::vector<std::size_t> MixedPush::ChooseSponsors(std::uint64_t number, const spreading::Emission& block,
                                                   const spreading::Candidates& sponsors) {
  const wire::PkiId& self = parts_.peers.Self().pki_id;
  const std::optional<wire::PkiId>& sender = block.received_from;
  // A block from outside may enter at many sponsors. So each pushes a small one only to the two roots, and lets the
  // tops of the trees fetch a large one.
  const bool is_from_outside = sender && !HasRole(state_infos_.Find(*sender), kSponsorRole);
  if (is_from_outside && !block.announce) {
    return spreading::MakeRingPush({.entries = 1})->Targets(self, sponsors, block.key, {});
  }
  auto targets = spreading::MakeRingPush()->Targets(self, sponsors, block.key, is_from_outside ? std::nullopt : sender);
  if (!block.announce) return targets;
  const bool pushes_to_tops = !sender || (is_from_outside && !TakeOffer());
  const auto essential = spreading::EssentialTargets(self, sponsors, block.key, sender.value_or(self));
  std::erase_if(targets, [&](std::size_t i) {
    const spreading::Peer& target = sponsors[i];
    const bool is_top = spreading::IsTop(self, sponsors, block.key, i);
    if (is_top ? pushes_to_tops : std::ranges::find(essential, i) != essential.end()) {
      return block.replace_push(target.pki_id);
    }
    block.announce(target.pki_id);
    if (is_from_outside && is_top) {
      const wire::PullDigest offer{
          .nonce = kOfferNonce, .digests = {EncodeBlockId(number)}, .type = wire::PullType::kBlock};
      parts_.comm.Send(wire::UnsignedEnvelope(wire::NewMessage(offer, channel_)), target.pki_id, target.endpoint);
    }
    return true;
  });
  return targets;
}

bool MixedPush::TakeOffer() {
  const base::SteadyTime now = environment_.executor.Now();
  while (!offers_.empty() && now - offers_.front() >= kOfferPeriod) offers_.pop_front();
  if (offers_.size() == kMaxOffers) return false;
  offers_.push_back(now);
  return true;
}

void MixedPush::FitToLink(const spreading::Candidates& members, std::size_t block_bytes,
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
