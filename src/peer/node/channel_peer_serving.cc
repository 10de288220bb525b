// How a channel finds its serving state, and what it tells other peers about itself.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>

#include "channel/marks.h"
#include "channel/withdrawal.h"
#include "delivery/height_query.h"
#include "node/channel_peer.h"
#include "node/serving/chain_heights.h"
#include "node/serving/new_ledger_note.h"
#include "node/serving/serving_rule.h"

namespace grapevine::node {

namespace {

std::string FindUnknownOrganizations(channel::GossipService& gossip, const ChannelSetup& setup) {
  const auto& all = setup.configuration.join.organizations;
  std::set<std::string> missing(all.begin(), all.end());
  missing.erase(gossip.Self().organization);
  for (const auto& member : gossip.PeersOfChannel(setup.name)) missing.erase(member.peer.organization);
  return fmt::format("{}", fmt::join(missing, ", "));
}

}  // namespace

void ChannelPeer::PrepareServing() {
  heights_ = std::make_unique<ChainHeights>(environment_.executor, [this](delivery::HeightQuery::Done done) {
    return base::Handle(
        [query = std::make_shared<delivery::HeightQuery>(MakeOrdererContext("peer"), FindBlockSources(),
                                                         FindOrderers().is_byzantine, std::move(done))] {});
  });
  serving_rule_ = std::make_unique<ServingRule>(config_.listing, *heights_, environment_.executor.Now());
  if (setup_.state == nullptr || (config_.listing.endpoint.empty() && parts_.services == nullptr)) return;
  if (auto* joined = parts_.gossip.FindChannel(setup_.name))
    joined->state_infos().SetRole(channel::kStartingRole, true);
  const bool has_just_joined = setup_.ledger.height() <= std::max<std::uint64_t>(setup_.ledger.first_block(), 1);
  ledger_note_ = setup_.ledger.Maintain<bool>(
      [has_just_joined](ledger::BlockStore& store) -> base::Result<bool> {
        return ReadOrWriteNewLedgerNote(store.reader(), has_just_joined);
      },
      [this, has_just_joined](const base::Result<bool>& is_new) { is_new_ledger_ = is_new.value_or(has_just_joined); });
}

// Applies the check that other peers apply to this one, after each configuration and for as long as it fails.
void ChannelPeer::CheckAdmission() {
  const channel::JoinMessage& join = setup_.configuration.join;
  if (std::exchange(admission_sequence_, join.sequence) == join.sequence) return;
  const auto exclude = [this, sequence = join.sequence](const std::string& reason) {
    exclusion_ = fmt::format("configuration {} does not admit this peer: {}", sequence, reason);
    admission_sequence_.reset();
  };
  if (std::ranges::count(join.organizations, parts_.gossip.Self().organization) == 0) {
    admission_check_.Reset();
    return exclude("its organisation is no member");
  }
  const auto verified = [this, exclude](const base::Result<void>& verdict) {
    const bool is_refused = !verdict && (verdict.error().code == base::ErrorCode::kDenied ||
                                         verdict.error().code == base::ErrorCode::kInvalid);
    is_refused ? exclude(verdict.error().message) : exclusion_.clear();
  };
  admission_check_ = parts_.crypto.Sign(parts_.identity, [this, verified](base::Result<base::Bytes> signature) {
    if (!signature) return admission_sequence_.reset();
    admission_check_ =
        parts_.crypto.VerifyByChannel(setup_.name, parts_.identity, std::move(*signature), parts_.identity, verified);
  });
}

void ChannelPeer::UpdateServing(const std::string& peer_fault) {
  const PeerHeights peers = follower_ ? FindPeerHeights(parts_.gossip, setup_.name) : PeerHeights();
  if (follower_) {
    CheckAdmission();
    // A wait for private data is no lag: a sibling that is ahead without giving the data has an incomplete state.
    const std::uint64_t validated = std::max(follower_->shown_height(), follower_->height());
    heights_->Update(setup_.ledger.height(), validated, peers);
    heights_->UpdateRefusal(deliver_ && deliver_->is_refused(), setup_.ledger.height(), peers);
    if (deliver_) deliver_->SetPeersHeight(peers.greatest);
  }
  const ChaincodeSupport* const support = parts_.services != nullptr ? parts_.services->chaincodes() : nullptr;
  ServingFacts facts{.refusal = follower_ ? FindRefusingState(*follower_) : ServingState::kStopped,
                     .peer_fault = peer_fault,
                     .exclusion = exclusion_,
                     .progress = FindProgress(peers),
                     .stored = setup_.ledger.height(),
                     // A program that offers the blocks itself has no orderer to ask.
                     .is_new_ledger = is_new_ledger_.value_or(true) && !FindBlockSources().empty(),
                     .awaits_private_data = is_held_for_private_data(),
                     .knows_chaincodes = support == nullptr || support->Find(setup_.name) != nullptr};
  // Blocks after the chain's end do not count, because under load some set is always being fetched.
  facts.fetches_private_data = facts.is_new_ledger && follower_ && private_data_ &&
                               private_data_->HasUnasked(std::min(follower_->shown().height, heights_->end()));
  if (facts.awaits_private_data && !serving_rule_->has_served()) {
    // After a restart, data that no sibling has either must not keep the organisation's peers unready.
    const std::uint64_t shown = follower_->shown().height;
    if (facts.is_new_ledger || shown < std::min(peers.serving_sibling, heights_->end())) facts.progress.judged = shown;
  }
  // A peer without an external endpoint never meets other organisations.
  if (!serving_rule_->has_served() && !config_.listing.endpoint.empty()) {
    facts.unknown_organizations = FindUnknownOrganizations(parts_.gossip, setup_);
  }
  const ServingStatus before = std::exchange(serving_, serving_rule_->Update(environment_.executor.Now(), facts));
  if (auto* joined = parts_.gossip.FindChannel(setup_.name); joined != nullptr && serving_rule_->has_served()) {
    joined->state_infos().SetRole(channel::kStartingRole, false);
  }
  if (serving_rule_->has_served() && is_new_ledger_.value_or(false)) {
    is_new_ledger_ = false;
    ledger_note_ =
        setup_.ledger.Maintain<void>([](ledger::BlockStore& store) { return ClearNewLedgerNote(store.reader()); },
                                     [this](const base::Result<void>& written) { is_new_ledger_ = !written; });
  }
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

ChannelProgress ChannelPeer::progress() const { return FindProgress(FindPeerHeights(parts_.gossip, setup_.name)); }

ChannelProgress ChannelPeer::FindProgress(const PeerHeights& peers) const {
  ChannelProgress progress{.known = setup_.ledger.height()};
  if (follower_ == nullptr) {
    progress.trouble = "this peer only passes blocks on";
    return progress;
  }
  progress.known = std::max({progress.known, peers.sibling, heights_->orderers()});
  progress.is_compared =
      peers.has_all_siblings || (heights_->orderers() > 0 && setup_.ledger.height() >= heights_->orderers());
  const follower::FollowerStatus status = follower_->status();
  progress.judged = status.height;
  if (status.state == follower::FollowerState::kNotJudged || status.is_trouble()) progress.trouble = status.reason;
  return progress;
}

}  // namespace grapevine::node
