#include "channel/site_relay.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "spreading/push_strategy.h"

namespace grapevine::channel {
namespace {

// The peers of a site take turns as its forwarder, so that a bad one does not stay the only source.
constexpr base::Duration kForwarderTurn = std::chrono::minutes(1);
// A forwarder is waited for as long as the block takes at this many bytes per second, plus the time to start.
constexpr std::uint64_t kLowestForwardingRate = 48'000;
constexpr base::Duration kForwardingStart = std::chrono::seconds(2);
constexpr int kForwardingRoundTrips = 6;
constexpr std::size_t kMaxNotices = 256;
// A notice has the block's number and the bytes, and then PKI-IDs.
constexpr std::size_t kNoticeNumbers = 2;
constexpr std::size_t kMaxNoticePeers = 16;

}  // namespace

std::uint64_t FindOwnSite(const ChannelParts& parts, const StateInfoExchange& state_infos) {
  wire::PkiId first = parts.peers.Self().pki_id;
  bool has_near = false;
  bool has_far = false;
  for (const spreading::Peer& peer : parts.peers.Alive()) {
    if (peer.organization != parts.peers.Self().organization) continue;
    const base::Duration round_trip = parts.comm.RoundTrip(peer.pki_id);
    if (round_trip >= kFarRoundTrip) {
      has_far = true;
    } else if (round_trip > base::Duration::zero() && (!has_near || peer.pki_id < first) &&
               state_infos.IsEligible(peer.pki_id)) {
      has_near = true;
      first = std::min(first, peer.pki_id);
    }
  }
  return has_near && has_far ? spreading::Candidates::WordOf(first) & ~kMarkBits : 0;
}

SiteRelay::SiteRelay(const base::Environment& environment, const ChannelParts& parts,
                     const StateInfoExchange& state_infos, const BlockWindow& window, BlockAnnouncer& announcer,
                     std::string channel)
    : executor_(environment.executor),
      pushes_(environment.metrics.GetCounter("gossip_pushes", "Messages pushed, one for each peer",
                                             {{"type", "data_msg"}})),
      parts_(parts),
      state_infos_(state_infos),
      window_(window),
      announcer_(announcer),
      channel_(std::move(channel)) {}

bool SiteRelay::IsMember(const spreading::Peer* peer) const {
  return peer != nullptr && peer->organization == parts_.peers.Self().organization &&
         state_infos_.IsEligible(peer->pki_id);
}

void SiteRelay::SendBlock(const HeldBlock& block, const wire::PkiId& peer) {
  pushes_.Add();
  announcer_.Send(block.envelope, peer);
}

// ---- The sender

bool SiteRelay::Push(std::uint64_t number, const HeldBlock& block) {
  if (!announcer_.MayAnnounce(block.envelope) || announcer_.IsMixed()) return false;
  spreading::Candidates members;
  for (const spreading::Peer& peer : parts_.peers.Alive()) {
    if (!IsMember(&peer)) continue;
    // A near peer would have the block at once, and the far ones would each fetch it there.
    const base::Duration round_trip = parts_.comm.RoundTrip(peer.pki_id);
    if (round_trip > base::Duration::zero() && round_trip < kFarRoundTrip) return false;
    members.Add(peer);
  }
  const auto targets = spreading::MakeRingPush()->Targets(parts_.peers.Self().pki_id, members, block.header_hash, {});
  Sites sites;
  for (const std::size_t index : targets) sites[SiteOf(members[index].pki_id)].push_back(members[index].pki_id);
  std::vector<wire::PkiId> direct = std::move(sites[0]);
  sites.erase(0);
  const std::size_t copies = direct.size() + sites.size();
  if (copies == targets.size() || targets.size() > kMaxNoticePeers) return false;
  for (auto& [site, peers] : sites) {
    std::ranges::rotate(peers, peers.begin() + executor_.Now().time_since_epoch() / kForwarderTurn % std::ssize(peers));
    wire::PullDigest digest{.nonce = kRelayNoticeNonce,
                            .digests = {EncodeBlockId(number), EncodeBlockId(copies * block.envelope.encoded().size())},
                            .type = wire::PullType::kBlock};
    for (const wire::PkiId& peer : peers) {
      digest.digests.push_back(base::Bytes::Copy(peer.view()));
      if (peer != peers.front()) announcer_.Owe(number, block.envelope, peer);
    }
    const wire::Envelope notice = wire::UnsignedEnvelope(wire::NewMessage(std::move(digest), channel_));
    for (const spreading::Peer* member : members.peers()) {
      if (SiteOf(member->pki_id) == site) announcer_.Send(notice, member->pki_id);
    }
    direct.push_back(peers.front());
  }
  for (const wire::PkiId& peer : direct) SendBlock(block, peer);
  return true;
}

// ---- The site

bool SiteRelay::HandleNotice(const wire::PullDigest& digest, const wire::PkiId& sender) {
  const auto& items = digest.digests;
  if (items.size() <= kNoticeNumbers || items.size() > kNoticeNumbers + kMaxNoticePeers) return false;
  const auto number = ParseBlockId(items[0]);
  const auto bytes = ParseBlockId(items[1]);
  if (!number || !bytes) return false;
  Notice notice{.sender = sender, .peers = {}, .bytes = *bytes, .received = executor_.Now()};
  for (std::size_t i = kNoticeNumbers; i < items.size(); ++i) {
    const auto peer = wire::PkiId::From(items[i].view());
    if (!peer || std::ranges::find(notice.peers, *peer) != notice.peers.end()) return false;
    notice.peers.push_back(*peer);
  }
  // Only the first notice of a block counts, so that small messages cannot cause any number of copies.
  notices_.erase(notices_.begin(), notices_.lower_bound(window_.begin()));
  if (!notices_.emplace(*number, std::move(notice)).second) return true;
  if (notices_.size() > kMaxNotices) notices_.erase(std::prev(notices_.end()));
  Forward(*number);
  return true;
}

void SiteRelay::Held(std::uint64_t number) {
  if (number < window_.next()) advanced_ = executor_.Now();
  Forward(number);
}

void SiteRelay::Forward(std::uint64_t number) {
  const auto notice = notices_.find(number);
  if (notice == notices_.end() || notice->second.peers.front() != parts_.peers.Self().pki_id) return;
  const HeldBlock* block = window_.Find(number);
  if (block == nullptr || !block->block.empty()) return;  // it is kept unpacked only if no peer lacks it
  for (const wire::PkiId& peer : notice->second.peers) {
    if (IsMember(parts_.peers.Find(peer))) SendBlock(*block, peer);
  }
}

bool SiteRelay::IsBusy(const wire::PkiId& peer) {
  const auto found = notices_.find(window_.next());
  const base::SteadyTime now = executor_.Now();
  if (found == notices_.end() || found->second.sender != peer || now < waits_from_) return false;
  const Notice& notice = found->second;
  if (!std::ranges::binary_search(parts_.peers.Alive(), notice.peers.front(), {}, &spreading::Peer::pki_id))
    return false;
  const base::Duration allowed = kForwardingStart + kForwardingRoundTrips * parts_.comm.RoundTrip(peer) +
                                 base::TransferTime(notice.bytes, kLowestForwardingRate);
  if (now - std::max(notice.received, advanced_) < allowed) return true;
  waits_from_ = now + kForwarderTurn;
  return false;
}

}  // namespace grapevine::channel
