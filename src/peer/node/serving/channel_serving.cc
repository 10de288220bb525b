#include "node/serving/channel_serving.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "channel/marks.h"
#include "channel/withdrawal.h"
#include "committer/new_ledger_note.h"
#include "delivery/height_query.h"
#include "node/serving/unseen_organizations.h"

namespace grapevine::node {

ChannelServing::ChannelServing(ChannelContext context, std::function<void()> learnt)
    : context_(context),
      learnt_(std::move(learnt)),
      heights_(context_.environment.executor,
               [this](std::function<void(base::Result<std::uint64_t>)> done) {
                 return AskOrderers([this, done = std::move(done)](base::Result<std::uint64_t> height) {
                   done(std::move(height));
                   learnt_();
                 });
               }),
      rule_(context_.config.listing, heights_, context_.environment.executor.Now()) {
  if (context_.setup.state == nullptr ||
      (context_.config.listing.endpoint.empty() && context_.parts.applications == nullptr))
    return;
  if (auto* joined = context_.FindChannel()) joined->state_infos().SetRole(channel::kStartingRole, true);
  has_just_joined_ = context_.setup.ledger.height() <= std::max<std::uint64_t>(context_.setup.ledger.first_block(), 1);
  ledger_note_ = context_.setup.ledger.Maintain<bool>(
      [has_just_joined = has_just_joined_](ledger::BlockStore& store) -> base::Result<bool> {
        return committer::ReadOrWriteNewLedgerNote(store.reader(), has_just_joined);
      },
      [this](const base::Result<bool>& is_new) {
        is_new_ledger_ = is_new.value_or(has_just_joined_);
        learnt_();
      });
}

void ChannelServing::Resume() {
  if (!is_new_ledger_.value_or(has_just_joined_)) rule_.SetHasServed();
}

void ChannelServing::SetComponents(committer::Committer* committer, privatedata::PrivateData* private_data) {
  committer_ = committer;
  private_data_ = private_data;
}

base::Handle ChannelServing::AskOrderers(std::function<void(base::Result<std::uint64_t>)> done) const {
  return base::Handle(
      [query = std::make_shared<delivery::HeightQuery>(context_.MakeOrdererContext("peer"), context_.FindBlockSources(),
                                                       context_.FindOrderers().is_byzantine, std::move(done))] {});
}

// A peer that is catching up may not have met the holders yet, so it cannot tell whether they are unreachable.
base::Handle ChannelServing::AskChainEnd(std::function<void(std::optional<std::uint64_t> height)> done) const {
  if (!IsListed(status_.state)) {
    return context_.environment.executor.After(context_.config.listing.interval,
                                               [done = std::move(done)] { done(std::nullopt); });
  }
  return AskOrderers([this, done = std::move(done)](const base::Result<std::uint64_t>& height) {
    const std::uint64_t by_peers = FindPeerHeights(context_.parts.gossip, context_.setup.name).second_greatest;
    done(std::max(context_.setup.ledger.height(), height.value_or(by_peers)));
  });
}

// Applies the check that other peers apply to this one, after each configuration and for as long as it fails.
void ChannelServing::CheckAdmission() {
  const channel::JoinMessage& join = context_.setup.configuration.join;
  if (std::exchange(admission_sequence_, join.sequence) == join.sequence) return;
  const auto exclude = [this, sequence = join.sequence](const std::string& reason) {
    exclusion_ = fmt::format("configuration {} does not admit this peer: {}", sequence, reason);
    admission_sequence_.reset();
  };
  if (std::ranges::count(join.organizations, context_.parts.gossip.Self().organization) == 0) {
    admission_check_.Reset();
    return exclude("its organisation is no member");
  }
  const auto verified = [this, exclude](const base::Result<void>& verdict) {
    const bool is_refused = !verdict && (verdict.error().code == base::ErrorCode::kDenied ||
                                         verdict.error().code == base::ErrorCode::kInvalid);
    is_refused ? exclude(verdict.error().message) : exclusion_.clear();
  };
  admission_check_ =
      context_.parts.crypto.Sign(context_.parts.identity, [this, verified](base::Result<base::Bytes> signature) {
        if (!signature) return admission_sequence_.reset();
        admission_check_ = context_.parts.crypto.VerifyByChannel(
            context_.setup.name, context_.parts.identity, std::move(*signature), context_.parts.identity, verified);
      });
}

// A program that offers the blocks itself has no orderer to ask.
bool ChannelServing::ShowsChainsEnd() const {
  return context_.FindBlockSources().empty() ||
         (heights_.has_stored_end() && committer_->shown().height >= heights_.end());
}

// A program that offers the blocks itself has no orderer to ask.
bool ChannelServing::IsNewLedger() const {
  return is_new_ledger_.value_or(true) && !context_.FindBlockSources().empty();
}

// A wait for private data is no lag: a sibling that is ahead without giving the data has an incomplete state.
void ChannelServing::UpdateHeights(const PeerHeights& peers) {
  heights_.Update(context_.setup.ledger.height(), std::max(committer_->shown_height(), committer_->height()), peers);
}

std::optional<committer::FirstCatchUp> ChannelServing::UpdateFirstCatchUp() {
  // Each call waits for all blocks of an orderer in this process anyway.
  if (has_reached_first_end_ || rule_.has_served() || committer_ == nullptr || context_.parts.applications == nullptr ||
      context_.config.committer.ordered_height || !IsNewLedger())
    return std::nullopt;
  if (!heights_.is_first_end_certain()) {
    const PeerHeights peers = FindPeerHeights(context_.parts.gossip, context_.setup.name);
    UpdateHeights(peers);
    // The peers that gossip knows get the time to tell their heights if no orderer answers. If none does, the channel
    // answers once it shows the blocks that it had at its start, and until it learns of an end.
    const ListingConfig& listing = context_.config.listing;
    const bool has_heard_all = peers.has_all_siblings || context_.parts.gossip.Peers().empty();
    const base::Duration patience = has_heard_all ? listing.settling_compared : listing.settling;
    if (heights_.first_end() == 0 && !heights_.failure().empty() &&
        context_.environment.executor.Now() - started_ >= patience) {
      if (committer_->shown().height >= height_at_start_) return std::nullopt;
      return committer::FirstCatchUp{.end = height_at_start_};
    }
  }
  has_reached_first_end_ = heights_.is_first_end_certain() && committer_->shown().height >= heights_.first_end();
  if (has_reached_first_end_) return std::nullopt;
  return committer::FirstCatchUp{.end = heights_.first_end()};
}

ServingFacts ChannelServing::FindFacts(const std::string& peer_fault, const PeerHeights& peers) const {
  const bool has_found_chaincodes = context_.chaincodes && context_.chaincodes->invocable() != nullptr;
  ServingFacts facts{.refusal = committer_ ? FindRefusingState(*committer_) : ServingState::kStopped,
                     .peer_fault = peer_fault,
                     .exclusion = exclusion_,
                     .progress = FindProgress(peers),
                     .stored = context_.setup.ledger.height(),
                     .is_new_ledger = IsNewLedger(),
                     .awaits_private_data = committer_ && committer_->shown().height < committer_->height(),
                     .knows_chaincodes = context_.parts.applications == nullptr || has_found_chaincodes};
  facts.is_restored = committer_ && committer_->is_restored();
  // Blocks after the chain's end do not count, because under load some set is always being fetched.
  facts.fetches_private_data = facts.is_new_ledger && committer_ && private_data_ &&
                               private_data_->HasUnasked(std::min(committer_->shown().height, heights_.end()));
  if (facts.awaits_private_data && !rule_.has_served()) {
    // After a restart, data that no sibling has either must not keep the organisation's peers unready.
    const std::uint64_t shown = committer_->shown().height;
    if (facts.is_new_ledger || shown < std::min(peers.serving_sibling, heights_.end()))
      facts.progress.validated = shown;
  }
  // A peer without an external endpoint never meets other organisations.
  if (!rule_.has_served() && !context_.config.listing.endpoint.empty()) {
    facts.unknown_organizations = fmt::format("{}", fmt::join(FindUnseenMspIds(context_), ", "));
  }
  return facts;
}

void ChannelServing::Update(const std::string& peer_fault, const PeerHeights& peers, bool is_refused) {
  if (committer_) {
    CheckAdmission();
    UpdateHeights(peers);
    heights_.UpdateRefusal(is_refused, context_.setup.ledger.height(), peers);
    if (committer_->is_restored() && ShowsChainsEnd()) committer_->EndRestore();
  }
  ServingFacts facts = FindFacts(peer_fault, peers);
  facts.first_catch_up = UpdateFirstCatchUp();
  const ServingStatus before = std::exchange(status_, rule_.Update(context_.environment.executor.Now(), facts));
  if (auto* joined = context_.FindChannel(); joined != nullptr && rule_.has_served()) {
    joined->state_infos().SetRole(channel::kStartingRole, false);
  }
  if (rule_.has_served() && is_new_ledger_.value_or(false)) {
    is_new_ledger_ = false;
    ledger_note_ = context_.setup.ledger.Maintain<void>(
        [](ledger::BlockStore& store) { return committer::ClearNewLedgerNote(store.reader()); },
        [this](const base::Result<void>& written) { is_new_ledger_ = !written; });
  }
  const bool is_first = before.state != ServingState::kServing && before.reason.empty();
  if (committer_ == nullptr || (before.state == status_.state && !is_first)) return;
  AdvertiseHeight();
  base::Gauge& gauge =
      context_.environment.metrics.GetGauge("grapevine_serving_state", "1 for the channel's serving state, else 0",
                                            {{"channel", context_.setup.name}, {"state", NameOf(status_.state)}});
  gauge_ = base::Handle([&gauge] { gauge.Set(0); });
  gauge.Set(1);
}

// A peer that has not published its endpoint is in no answer of discovery, and needs no withdrawal.
void ChannelServing::UpdateWithdrawal() {
  const bool is_withdrawn = !IsListed(status_.state) && !context_.config.listing.always &&
                            !context_.config.listing.endpoint.empty() &&
                            context_.parts.gossip.Self().has_external_endpoint();
  if (std::exchange(is_withdrawn_, is_withdrawn) == is_withdrawn) return;
  AdvertiseChaincodes(chaincodes_);
  if (!is_withdrawn) {
    context_.environment.log.Info("channel {}: discovery lists this peer", context_.setup.name);
  } else if (rule_.has_served()) {
    context_.environment.log.Warn("channel {}: this peer is withdrawn from discovery: {}", context_.setup.name,
                                  status_.reason);
  }
}

void ChannelServing::AdvertiseChaincodes(std::vector<wire::Chaincode> chaincodes) {
  chaincodes_ = chaincodes;
  if (is_withdrawn_) chaincodes.push_back({.name = channel::kWithdrawalMark, .version = {}, .metadata = {}});
  context_.parts.gossip.UpdateChaincodes(context_.setup.name, std::move(chaincodes));
}

// Where validation has ended for good, no call is answered, and the stored height lets other peers fetch the blocks.
void ChannelServing::AdvertiseHeight() {
  const std::uint64_t stored = context_.setup.ledger.height();
  const bool validates = committer_ && committer_->work_state() != committer::CommitterState::kStopped &&
                         committer_->work_state() != committer::CommitterState::kNotValidated;
  context_.parts.gossip.UpdateLedgerHeight(context_.setup.name, stored,
                                           validates ? committer_->shown_height() : stored);
}

ChannelProgress ChannelServing::FindProgress(const PeerHeights& peers) const {
  ChannelProgress progress{.known = context_.setup.ledger.height()};
  if (committer_ == nullptr) {
    progress.trouble = "this peer only passes blocks on";
    return progress;
  }
  progress.known = std::max({progress.known, peers.sibling, heights_.orderers()});
  progress.is_compared =
      peers.has_all_siblings || (heights_.orderers() > 0 && context_.setup.ledger.height() >= heights_.orderers());
  const committer::CommitterStatus status = committer_->status();
  progress.validated = status.height;
  if (status.state == committer::CommitterState::kNotValidated || status.is_trouble()) progress.trouble = status.reason;
  return progress;
}

}  // namespace grapevine::node
