// Makes a node's services for applications. This is the one place where a new service is wired: it gets the table's
// views, in which it finds its channels and keeps its state (committer/channel_directory.h).
#include <algorithm>
#include <set>
#include <utility>

#include "node/applications/private_set_distributor.h"
#include "node/channels/channel_table.h"
#include "node/incarnation.h"
#include "services/events/block_events.h"
#include "services/queries/snapshot_service.h"

namespace grapevine::node {

// Makes the services that exist before any channel is validated.
void Incarnation::PrepareServices() {
  ServiceSetup& given = *setup_.services;
  if (given.adjust) given.adjust(given.settings);
  chaincode::InstalledPackages& packages = given.chaincodes.packages;
  if (given.snapshots != nullptr) {
    snapshots_ = std::make_unique<services::SnapshotService>(
        environment_, *given.settings.server, given.identity.msp, [this](const std::string& name) {
          Channel* const channel = channels_.Find(name);
          return channel == nullptr ? nullptr : channel->snapshots();
        });
  }
  if (given.chaincodes.chaincodes == nullptr) {
    own_chaincodes_ = std::make_unique<chaincode::Chaincodes>(base::WithLogger(environment_, "chaincode"),
                                                              given.chaincodes.launcher, given.settings.chaincodes);
    given.chaincodes.chaincodes = own_chaincodes_.get();
  }
  private_sets_ = std::make_unique<PrivateSetDistributor>(environment_.executor, [this](const std::string& name) {
    return channels_.views().Find(name) == nullptr ? nullptr : channels_.Find(name)->private_data();
  });
  const auto find_indexes = [this](const std::string& name, const std::string& chaincode) {
    const Channel* const channel = channels_.Find(name);
    return channel == nullptr || channel->chaincodes() == nullptr ? nullptr
                                                                  : channel->chaincodes()->FindIndexes(chaincode);
  };
  endorser_ = std::make_unique<endorsement::Endorser>(
      base::WithLogger(environment_, "endorser"),
      endorsement::EndorserParts{.msp = given.identity.msp,
                                 .identity = given.identity.identity,
                                 .sign = given.identity.sign,
                                 .chaincodes = *given.chaincodes.chaincodes,
                                 .packages = packages,
                                 .private_sets = *private_sets_,
                                 .channels = channels_.views(),
                                 .signing_workers = given.identity.signing_workers,
                                 .find_indexes = find_indexes},
      given.settings.endorsing);
  applications_ =
      std::make_unique<ApplicationParts>(ApplicationParts{.environment = environment_,
                                                          .views = channels_.views(),
                                                          .chaincodes = {.organization = given.identity.msp->id(),
                                                                         .packages = packages,
                                                                         .changed = [this] { KeepPackages(); }},
                                                          .snapshots = given.snapshots});
  views_ = channels_.views().opened.Add([this](const auto&, const auto&) { OfferQueries(); });
  packages.OnInstall([this] {
    for (const Channel* const channel : channels_.All()) {
      if (channel->chaincodes() != nullptr) channel->chaincodes()->Look();
    }
  });
  installations_ = base::Handle([&packages] { packages.OnInstall(nullptr); });
}

// Even a peer without channels answers which peers it knows.
void Incarnation::OfferDiscovery() {
  if (!setup_.services || !setup_.services->settings.discovery.enabled) return;
  const ServiceSetup& given = *setup_.services;
  discovery_ = std::make_unique<services::Discovery>(
      environment_, *given.settings.server, given.identity.msp,
      services::DiscoverySources{.channels = channels_.views(),
                                 .members = gossip_->members,
                                 .opens_channels = [this] { return opens_channels(); }},
      given.settings.discovery);
}

void Incarnation::OfferQueries() {
  if (!setup_.services || proposals_ || has_stopped_services_) return;
  const ServiceSetup& given = *setup_.services;
  const ServiceSettings& settings = given.settings;
  proposals_ =
      std::make_unique<services::ProposalService>(environment_, *settings.server, channels_.views(), given.identity,
                                                  settings.proposals, endorser_.get(), given.control);
  events_ = std::make_unique<services::BlockEvents>(
      environment_, *settings.server, channels_.views(),
      [this](const std::string& name) { return channels_.Find(name)->private_blocks(); }, settings.events);
  if (settings.transport == nullptr) return;
  gateway_ = std::make_unique<services::Gateway>(
      environment_,
      services::GatewayParts{
          .server = *settings.server,
          .transport = *settings.transport,
          .channels = channels_.views(),
          .members = gossip_->members,
          .queries = proposals_.get(),
          .opens_channels = [this] { return opens_channels(); },
          .orderers = &setup_.orderers,
          .find_orderers = [this](const std::string& name) { return channels_.Find(name)->FindOrderers(); }},
      given.identity, settings.gateway);
}

void Incarnation::StopServices() {
  has_stopped_services_ = true;
  if (gateway_) gateway_->Stop();
  proposals_.reset();
  snapshots_.reset();
  discovery_.reset();
  if (events_) events_->Stop();
  if (relay_) relay_->Stop();
}

bool Incarnation::is_starting() const {
  return setup_.services && events_ == nullptr && !has_stopped_services_ && awaits_view();
}

// Returns whether a channel has no view yet and soon will.
bool Incarnation::awaits_view() const {
  return std::ranges::any_of(channels_.All(), [](Channel* channel) {
    if (channel->committer() == nullptr || channel->view() != nullptr) return false;
    const committer::CommitterState state = channel->committer()->status().state;
    return state != committer::CommitterState::kStopped && state != committer::CommitterState::kNotValidated;
  });
}

bool Incarnation::opens_channels() const { return awaits_view() || !channels_.Opening().empty(); }

// Lets the chaincodes stop whose packages no channel uses.
void Incarnation::KeepPackages() {
  std::set<std::string> used;
  for (const Channel* const channel : channels_.All()) {
    if (channel->chaincodes() == nullptr) continue;
    const InvocableChaincodes* const invocable = channel->chaincodes()->invocable();
    if (invocable == nullptr) return;  // It may use any of them.
    for (const auto& [name, chaincode] : *invocable) used.insert(chaincode.package_id);
  }
  setup_.services->chaincodes.chaincodes->Keep(std::move(used));
}

}  // namespace grapevine::node
