// How a channel finds its serving state, and what it tells other peers about itself.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>

#include "channel/withdrawal.h"
#include "node/channel_peer.h"
#include "node/serving_rule.h"

namespace grapevine::node {

namespace {

// A sibling without chaincodes may only store blocks, so its height says nothing about validation.
std::uint64_t FindSiblingHeight(channel::GossipService& gossip, const std::string& name) {
  std::uint64_t height = 0;
  channel::Channel* const joined = gossip.FindChannel(name);
  for (const gossip::Peer& peer : gossip.Peers()) {
    if (joined == nullptr || !gossip.IsInMyOrg(peer) || !joined->IsEligible(peer.pki_id)) continue;
    const wire::Properties& properties = joined->state_infos().Find(peer.pki_id)->properties;
    if (properties.chaincodes.empty() || channel::IsWithdrawn(properties)) continue;
    height = std::max(height, properties.ledger_height);
  }
  return height;
}

std::string FindUnknownOrganizations(channel::GossipService& gossip, const ChannelSetup& setup) {
  const auto& all = setup.configuration.join.organizations;
  std::set<std::string> missing(all.begin(), all.end());
  missing.erase(gossip.Self().organization);
  for (const auto& member : gossip.PeersOfChannel(setup.name)) missing.erase(member.peer.organization);
  return fmt::format("{}", fmt::join(missing, ", "));
}

}  // namespace

void ChannelPeer::UpdateServing(const std::string& peer_fault) {
  const ChaincodeSupport* const support = parts_.services != nullptr ? parts_.services->chaincodes() : nullptr;
  ServingFacts facts{.refusal = follower_ ? FindRefusingState(*follower_) : ServingState::kStopped,
                     .peer_fault = peer_fault,
                     .progress = progress(),
                     .sibling_height = FindSiblingHeight(parts_.gossip, setup_.name),
                     .knows_chaincodes = support == nullptr || support->Find(setup_.name) != nullptr};
  // A sibling's claim of blocks that the ordering service does not have must not stop this peer.
  if (deliver_ && deliver_->state().has_all) {
    facts.progress.known = setup_.ledger.height();
    facts.sibling_height = std::min(facts.sibling_height, facts.progress.known);
  }
  // A peer without an external endpoint never meets other organisations.
  if (!serving_rule_->has_served() && !config_.listing.endpoint.empty()) {
    facts.unknown_organizations = FindUnknownOrganizations(parts_.gossip, setup_);
  }
  const ServingStatus before = std::exchange(serving_, serving_rule_->Update(environment_.executor.Now(), facts));
  const bool is_first = before.state != ServingState::kServing && before.reason.empty();
  if (follower_ == nullptr || (before.state == serving_.state && !is_first)) return;
  Advertise();
  base::Gauge& gauge =
      environment_.metrics.GetGauge("grapevine_serving_state", "1 for the channel's serving state, else 0",
                                    {{"channel", setup_.name}, {"state", NameOf(serving_.state)}});
  serving_gauge_ = base::Handle([&gauge] { gauge.Set(0); });
  gauge.Set(1);
}

void ChannelPeer::ResumeServing() { serving_rule_->SetHasServed(); }

// A peer that has not published its endpoint is in no answer of discovery, and needs no withdrawal.
void ChannelPeer::UpdateWithdrawal() {
  const bool is_withdrawn = !IsListed(serving_.state) && !config_.listing.always && !config_.listing.endpoint.empty() &&
                            parts_.gossip.Self().has_external_endpoint();
  if (std::exchange(is_withdrawn_, is_withdrawn) == is_withdrawn) return;
  AdvertiseChaincodes(chaincodes_);
  if (!is_withdrawn) {
    environment_.log.Info("channel {}: discovery lists this peer", setup_.name);
  } else if (serving_rule_->has_served()) {
    environment_.log.Warn("channel {}: this peer is withdrawn from discovery: {}", setup_.name, serving_.reason);
  }
}

void ChannelPeer::AdvertiseChaincodes(std::vector<wire::Chaincode> chaincodes) {
  chaincodes_ = chaincodes;
  if (is_withdrawn_) chaincodes.push_back({.name = channel::kWithdrawalMark, .version = {}, .metadata = {}});
  parts_.gossip.UpdateChaincodes(setup_.name, std::move(chaincodes));
}

// Where validation has ended for good, no call is answered, and the stored height lets other peers fetch the blocks.
void ChannelPeer::Advertise() {
  const std::uint64_t stored = setup_.ledger.height();
  const bool validates = follower_ && follower_->work_state() != follower::FollowerState::kStopped &&
                         follower_->work_state() != follower::FollowerState::kNotJudged;
  parts_.gossip.UpdateLedgerHeight(setup_.name, stored,
                                   validates && advertises_judged_ ? follower_->shown_height() : stored);
}

void ChannelPeer::AdvertiseJudged(bool judged) {
  if (std::exchange(advertises_judged_, judged) != judged) Advertise();
}

ChannelProgress ChannelPeer::progress() const {
  ChannelProgress progress{.known = setup_.ledger.height()};
  if (follower_ == nullptr) {
    progress.trouble = "this peer only passes blocks on";
    return progress;
  }
  const channel::Channel* channel = parts_.gossip.FindChannel(setup_.name);
  std::size_t known = 0;
  std::size_t silent = 0;
  for (const gossip::Peer& peer : parts_.gossip.Peers()) {
    if (channel == nullptr || !parts_.gossip.IsInMyOrg(peer)) continue;
    const auto height = channel->HeightOf(peer.pki_id);
    ++(height ? known : silent);
    progress.known = std::max(progress.known, height.value_or(0));
  }
  progress.is_compared = (known > 0 && silent == 0) || (deliver_ && deliver_->state().has_all);
  const follower::FollowerStatus status = follower_->status();
  progress.judged = status.height;
  if (status.state == follower::FollowerState::kNotJudged || status.is_trouble()) progress.trouble = status.reason;
  return progress;
}

}  // namespace grapevine::node
