#include "node/serving/chain_heights.h"

#include <algorithm>
#include <vector>

#include "base/backoff.h"
#include "base/inspection.h"
#include "channel/gossip_service.h"
#include "channel/marks.h"
#include "channel/withdrawal.h"

namespace grapevine::node {

namespace {

constexpr base::Duration kFirstHeightRetry = std::chrono::seconds(1);
// A claimed block normally arrives within this time, so that the orderers need not be asked.
constexpr base::Duration kClaimPatience = std::chrono::seconds(2);
// So many queries must fail before most peers count against one that claims more. That takes about half a minute.
constexpr std::uint64_t kFailuresBeforeMajority = 6;
// Older sightings are merged. Siblings announce their heights every few seconds, so these cover several minutes.
constexpr std::size_t kMaxSightings = 128;

// Returns the height with this rank, counted from the greatest, or 0.
std::uint64_t HeightAtRank(std::vector<std::uint64_t>& heights, std::size_t rank) {
  if (rank >= heights.size()) return 0;
  std::ranges::nth_element(heights, heights.begin() + static_cast<std::ptrdiff_t>(rank), std::greater());
  return heights[rank];
}

}  // namespace

PeerHeights FindPeerHeights(channel::GossipService& gossip, const std::string& name) {
  PeerHeights found;
  channel::Channel* const joined = gossip.FindChannel(name);
  if (joined == nullptr) return found;
  std::vector<std::uint64_t> others;
  std::vector<std::uint64_t> established;
  bool has_silent_sibling = false;
  for (const spreading::Peer& peer : gossip.Peers()) {
    const channel::ChannelMember* const member = joined->state_infos().Find(peer.pki_id);
    const bool is_sibling = gossip.IsInMyOrg(peer);
    if (member == nullptr || member->properties.left_channel) {
      has_silent_sibling |= is_sibling;
      continue;
    }
    const std::uint64_t height = member->properties.ledger_height;
    found.second_greatest = std::max(found.second_greatest, std::min(found.greatest, height));
    found.greatest = std::max(found.greatest, height);
    if (is_sibling) {
      found.sibling = std::max(found.sibling, height);
    } else {
      others.push_back(height);
    }
    if (channel::IsWithdrawn(member->properties) || channel::HasRole(member, channel::kStartingRole)) continue;
    established.push_back(height);
    // A sibling without chaincodes may only store blocks, so its height says nothing about validation.
    if (is_sibling && !member->properties.chaincodes.empty()) {
      found.serving_sibling = std::max(found.serving_sibling, height);
    }
  }
  if (!others.empty()) found.half_of_others = HeightAtRank(others, (others.size() - 1) / 2);
  found.most_established = HeightAtRank(established, established.size() / 2);
  found.has_all_siblings = found.sibling > 0 && !has_silent_sibling;
  return found;
}

void ChainHeights::Update(std::uint64_t stored, std::uint64_t validated, const PeerHeights& peers) {
  if (!has_stored_end_) UpdateEnd(stored, peers);
  UpdateSibling(stored, validated, peers);
  GRAPEVINE_INVARIANT(!has_stored_end_ || stored >= end_);
}

// Catching up can take hours, so the orderers are asked again when their last answer has been reached.
void ChainHeights::UpdateEnd(std::uint64_t stored, const PeerHeights& peers) {
  const bool relies_on_peers = !failure_.empty() && peers.most_established > 0;
  // An orderer may be behind itself, which two peers can show.
  end_ = std::max(orderers_, std::min(peers.most_established, relies_on_peers ? UINT64_MAX : peers.second_greatest));
  const bool is_level = peers.serving_sibling > 0 && stored >= peers.serving_sibling;
  const bool is_told_by_orderers = orderers_ > 0 && (is_level || executor_.Now() - answered_ <= kAnswerLifetime);
  const bool is_told_by_peers = relies_on_peers && (stored >= peers.greatest || failures_ >= kFailuresBeforeMajority);
  has_stored_end_ = (is_told_by_orderers || is_told_by_peers) && stored >= end_;
  UpdateFirstEnd(stored, peers);
  if (!has_stored_end_ && stored >= orderers_) AskIfDue(stored);
}

// An orderer usually answers before gossip does, so the first heights of two peers may still show that it is behind.
void ChainHeights::UpdateFirstEnd(std::uint64_t stored, const PeerHeights& peers) {
  const bool has_two_peers = std::min(peers.most_established, peers.second_greatest) > 0;
  const bool may_rise = !is_first_end_certain_ || (has_two_peers && !has_heard_two_peers_);
  const std::uint64_t known = std::max(end_, stored);
  if (end_ > 0) first_end_ = may_rise ? known : std::min(first_end_, known);
  has_heard_two_peers_ = has_heard_two_peers_ || has_two_peers;
  is_first_end_certain_ = orderers_ > 0 || has_stored_end_;
}

// A sibling's claim needs a second witness. While no orderer answers, it counts alone if there is no other peer.
// It also does if this peer has lost the orderers and sees only siblings, because those at its own height may have lost
// them too.
void ChainHeights::UpdateSibling(std::uint64_t stored, std::uint64_t validated, const PeerHeights& peers) {
  const base::SteadyTime now = executor_.Now();
  const std::uint64_t confirmed = std::max({stored, orderers_, peers.second_greatest});
  if (std::min(doubted_.height, peers.serving_sibling) <= confirmed) {
    doubted_ = {peers.serving_sibling, now};
    is_refuted_ = false;
  }
  if (now - doubted_.since >= kClaimPatience) AskIfDue(stored);
  const bool has_lost_source = orderers_ > 0 && !is_refuted_ && peers.half_of_others == 0;
  const bool is_only_witness = !failure_.empty() && (peers.second_greatest == 0 || has_lost_source);
  sibling_ = is_only_witness ? peers.serving_sibling : std::min(peers.serving_sibling, confirmed);

  // The sibling that was ahead may have gone, or been refuted.
  for (Sighting& sighting : lacked_) sighting.height = std::min(sighting.height, sibling_);
  while (!lacked_.empty() && lacked_.front().height <= validated) lacked_.pop_front();
  if (sibling_ > (lacked_.empty() ? validated : lacked_.back().height)) lacked_.push_back({sibling_, now});
  if (lacked_.size() > kMaxSightings) {
    lacked_[1].since = lacked_[0].since;
    lacked_.pop_front();
  }
}

// The sighting outlasts the sibling's membership, because a peer that knows of a revocation stops talking to this one.
void ChainHeights::UpdateRefusal(bool is_refused, std::uint64_t stored, const PeerHeights& peers) {
  if (refused_ && (!is_refused || stored >= refused_->height)) refused_.reset();
  if (!refused_ && is_refused && peers.serving_sibling > stored) refused_ = Sighting{stored + 1, executor_.Now()};
}

bool ChainHeights::is_left_behind() const { return refused_ && executor_.Now() - refused_->since >= kClaimPatience; }

void ChainHeights::AskIfDue(std::uint64_t stored) {
  if (executor_.Now() < next_query_) return;
  next_query_ = base::SteadyTime::max();
  query_ = ask_([this, stored](const base::Result<std::uint64_t>& height) {
    const base::SteadyTime now = executor_.Now();
    if (!height) {
      failure_ = height.error().message;
      next_query_ = now + base::DoublingPause(failures_++, kFirstHeightRetry, kAnswerLifetime);
      return;
    }
    if (stored >= round_end_) {
      const std::uint64_t growth = *height - std::min(*height, round_end_);
      is_gaining_ = round_end_ == 0 || growth < std::exchange(growth_, growth);
      round_end_ = *height;
    }
    orderers_ = *height;
    is_refuted_ = orderers_ < doubted_.height;
    answered_ = now;
    next_query_ = now + kAnswerLifetime;
    failure_.clear();
    failures_ = 0;
  });
}

}  // namespace grapevine::node
