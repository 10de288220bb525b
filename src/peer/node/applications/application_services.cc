#include "node/applications/application_services.h"

#include <algorithm>
#include <utility>

namespace grapevine::node {

ApplicationServices::ApplicationServices(base::Environment environment, base::Server& server,
                                         services::EndorserIdentity identity, delivery::DeliverServiceConfig events,
                                         services::EndorserConfig queries, MoreServices more)
    : environment_(std::move(environment)),
      server_(server),
      identity_(std::move(identity)),
      event_config_(events),
      query_config_(queries),
      more_(std::move(more)) {
  if (more_.snapshots != nullptr) {
    snapshots_ = std::make_unique<SnapshotQueue>(environment_, *more_.snapshots);
    snapshot_service_ = std::make_unique<services::SnapshotService>(environment_, server_, identity_.msp, *snapshots_);
  }
  if (!more_.chaincodes) return;
  chaincodes_ = std::make_unique<ChaincodeSupport>(environment_, identity_, *more_.chaincodes, more_.chaincode_support);
}

base::Handle ApplicationServices::Offer(const std::string& channel, follower::Follower& follower,
                                        const services::Members* members, HeldPrivateBlocks* private_blocks,
                                        ChannelSources more) {
  Offered& offered = channels_
                         .emplace(channel, Offered{.follower = follower,
                                                   .members = members,
                                                   .private_blocks = private_blocks,
                                                   .more = std::move(more)})
                         .first->second;
  // This observer comes before any listener, so that they see the height that has been reached.
  offered.growth = follower.OnGrowth([this, channel] { Grown(channel); });
  if (snapshots_) snapshots_->AddChannel(channel, follower);
  Grown(channel);
  return base::Handle([this, channel] {
    if (snapshots_) snapshots_->RemoveChannel(channel);
    Remove(channel, channels_.at(channel));
    channels_.erase(channel);
  });
}

void ApplicationServices::BlockStored(const std::string& channel, std::uint64_t number, const base::Bytes& block) {
  if (gateway_) gateway_->BlockStored(channel, number, block);
}

void ApplicationServices::ShowPeers(const services::Members& members) { OfferDiscovery(&members); }

void ApplicationServices::OfferDiscovery(const services::Members* everybody) {
  if (!more_.discovery.enabled || discovery_ || stopped_) return;
  discovery_ = std::make_unique<services::Discovery>(
      environment_, server_, identity_.msp, more_.discovery,
      services::DiscoverySources{.everybody = everybody, .opens_channels = [this] { return opens_channels(); }});
}

void ApplicationServices::Grown(const std::string& channel) {
  Offered& offered = channels_.at(channel);
  if (offered.judged && !offered.judged->Refresh()) Remove(channel, offered);
  if (!offered.judged && offered.follower.height() > 0 && !offered.follower.is_restored()) Add(channel, offered);
}

void ApplicationServices::Add(const std::string& channel, Offered& offered) {
  if (stopped_) return;
  OfferQueries();
  OfferDiscovery(nullptr);
  std::optional<privatedata::CommittedReader> private_data;
  if (offered.private_blocks != nullptr) private_data = offered.private_blocks->reader();
  offered.judged = std::make_unique<FollowedChannel>(offered.follower, std::move(private_data));
  events_->AddChannel(channel, *offered.judged, offered.private_blocks);
  queries_->AddChannel(channel, *offered.judged);
  if (chaincodes_ && offered.more.endorsed) {
    chaincodes_->AddChannel(channel, offered.follower, *offered.more.endorsed);
  }
  if (gateway_) {
    gateway_->AddChannel(channel, *offered.judged, offered.members,
                         {.state = offered.judged.get(), .orderers = offered.more.orderers});
  }
  if (discovery_ && offered.members != nullptr) {
    discovery_->AddChannel(channel, *offered.judged, *offered.members);
  }
  environment_.log.With("channel", channel)
      .Info("channel {}: applications get its blocks and queries, {} blocks are validated", channel,
            offered.judged->height());
}

void ApplicationServices::OfferQueries() {
  if (queries_ || stopped_) return;
  queries_ = std::make_unique<services::ProposalService>(
      environment_, server_, identity_, query_config_, chaincodes_ ? &chaincodes_->endorser() : nullptr, more_.control);
  events_ = std::make_unique<services::BlockEvents>(environment_, server_, event_config_);
  if (more_.transport == nullptr) return;
  gateway_ =
      std::make_unique<services::Gateway>(environment_,
                                          services::GatewayParts{.server = server_,
                                                                 .transport = *more_.transport,
                                                                 .queries = queries_.get(),
                                                                 .opens_channels = [this] { return opens_channels(); },
                                                                 .orderers = more_.orderers},
                                          identity_, more_.gateway);
}

void ApplicationServices::Remove(const std::string& channel, Offered& offered) {
  if (!offered.judged) return;
  events_->RemoveChannel(channel);
  if (queries_) queries_->RemoveChannel(channel);
  if (chaincodes_) chaincodes_->RemoveChannel(channel);
  if (gateway_) gateway_->RemoveChannel(channel);
  if (discovery_) discovery_->RemoveChannel(channel);
  offered.judged.reset();
}

bool ApplicationServices::is_starting() const { return events_ == nullptr && !stopped_ && is_judging_first(); }

bool ApplicationServices::is_judging_first() const {
  return std::ranges::any_of(channels_, [](const auto& entry) {
    const follower::FollowerState state = entry.second.follower.status().state;
    return !entry.second.judged && state != follower::FollowerState::kStopped &&
           state != follower::FollowerState::kNotJudged;
  });
}

void ApplicationServices::Stop() {
  stopped_ = true;
  if (gateway_) gateway_->Stop();
  queries_.reset();
  snapshot_service_.reset();
  discovery_.reset();
  if (events_) events_->Stop();
}

}  // namespace grapevine::node
