#include "channel/block_announcer.h"

#include <algorithm>
#include <iterator>

namespace grapevine::channel {

namespace {
constexpr base::Duration kPauseOfPushes = std::chrono::minutes(2);
// Under a Fabric leader some peers must fetch an announced block, which pays only from this size on.
constexpr std::size_t kMinMixedAnnouncedBytes = std::size_t{1} << 20;
}  // namespace

bool BlockAnnouncer::MayAnnounce(const wire::Envelope& block) const {
  const std::size_t bytes = block.encoded().size();
  if (!config_.announces_blocks || bytes < comm::kLargeMessageBytes) return false;
  return bytes >= kMinMixedAnnouncedBytes || !IsMixed();
}

bool BlockAnnouncer::IsMixed() const {
  return !std::ranges::all_of(parts_.peers.Alive(), [this](const spreading::Peer& peer) {
    if (peer.organization != parts_.peers.Self().organization || !state_infos_.IsEligible(peer.pki_id)) return true;
    return FollowsTrees(state_infos_.Find(peer.pki_id));
  });
}

void BlockAnnouncer::Send(const wire::Envelope& message, const wire::PkiId& peer) {
  const auto& alive = parts_.peers.Alive();
  const auto found = std::ranges::lower_bound(alive, peer, {}, &spreading::Peer::pki_id);
  if (found != alive.end() && found->pki_id == peer) parts_.comm.Send(message, peer, found->endpoint);
}

void BlockAnnouncer::Announce(std::uint64_t number, const wire::Envelope& block, const wire::PkiId& peer) {
  const wire::PullDigest digest{
      .nonce = kAnnouncementNonce, .digests = {EncodeBlockId(number)}, .type = wire::PullType::kBlock};
  Send(wire::UnsignedEnvelope(wire::NewMessage(digest, channel_)), peer);
  Owe(number, block, peer);
}

void BlockAnnouncer::Owe(std::uint64_t number, const wire::Envelope& block, const wire::PkiId& peer) {
  if ((NonceOf(peer) & kMarkBits) == kStateTransferNonce) return;
  Owed& owed = owed_[number];
  owed.block = block;
  owed.peers.insert(peer);
  WindowChanged();
}

void BlockAnnouncer::PausePushes(const wire::PkiId& peer) { paused_[peer] = executor_.Now() + kPauseOfPushes; }

bool BlockAnnouncer::ReplacePush(std::uint64_t number, const wire::Envelope& block, const wire::PkiId& peer) {
  std::erase_if(paused_, [this](const auto& entry) { return entry.second <= executor_.Now(); });
  if (!paused_.contains(peer) && state_infos_.HeightOf(peer).value_or(0) <= number) return false;
  Announce(number, block, peer);
  return true;
}

void BlockAnnouncer::Heard(std::uint64_t number) {
  heard_.erase(heard_.begin(), heard_.lower_bound(window_.height()));
  heard_.insert(number);
  if (heard_.size() > config_.max_verifying_blocks) heard_.erase(std::prev(heard_.end()));
}

void BlockAnnouncer::WindowChanged() {
  while (!owed_.empty()) {
    const auto& [number, owed] = *owed_.begin();
    if (window_.Holds(number) && window_.end() - 1 - number <= config_.block_window) return;
    for (const wire::PkiId& peer : owed.peers) {
      const auto height = state_infos_.HeightOf(peer);
      if (height && *height <= number) Send(owed.block, peer);
    }
    owed_.erase(owed_.begin());
  }
}

}  // namespace grapevine::channel
