// How a peer probes and repairs each of its stores.
#include <chrono>
#include <utility>

#include "runtime/peer.h"
#include "runtime/peer_channels.h"
#include "runtime/private_store_upkeep.h"
#include "runtime/store_supervisor.h"

namespace grapevine::runtime {

namespace {

// A rebuild checks this often whether the damaged index is still in use.
constexpr base::Duration kIndexUsersInterval = std::chrono::milliseconds(10);

// Adds what the channels say about their parts of a store.
std::vector<std::string> ChannelTroublesOf(Peer& peer, StoreKind store, std::vector<std::string> troubles = {}) {
  if (!peer.running()) return troubles;
  for (const std::string& name : peer.node()->Channels()) {
    const node::ChannelStatus status = peer.node()->FindChannel(name)->status();
    const auto add = [&](const std::string& text) {
      if (!text.empty()) troubles.push_back("channel " + name + ": " + text);
    };
    if (store == StoreKind::kBlockFiles && status.trouble) add(status.trouble->message);
    add(store == StoreKind::kBlockFiles ? status.block_damage : status.private_data_trouble);
  }
  return troubles;
}

std::vector<std::string> RelayedChannelsOf(Peer& peer) {
  std::vector<std::string> names = peer.running() ? peer.node()->Channels() : std::vector<std::string>();
  std::erase_if(names, [&](const std::string& name) {
    const follower::Follower* const follower = peer.node()->FindChannel(name)->follower();
    return follower != nullptr && follower->work_state() != follower::FollowerState::kNotJudged;
  });
  return names;
}

}  // namespace

void Peer::SuperviseStores() {
  stores_ = std::make_unique<StoreSupervisor>(MakeEnvironment());
  data_->ReportErrorsTo(stores_->reporter());
  stores_->SetTreatment(StoreKind::kBlockIndex,
                        {.probe = [data = data_.get()] { return data->block_index({}).Write({}, true); },
                         .repair = [this](const StoreError& report) { RebuildIndex(report.error); }});
  stores_->SetTreatment(StoreKind::kWorldState, {.repair = [this](const StoreError& report) { RebuildState(report); }});
  stores_->SetTreatment(
      StoreKind::kPrivateData,
      {.probe = [data = data_.get()] { return data->private_data().Write({}, true); },
       .repair =
           [this](const StoreError&) {
             private_upkeep_->Check();
             RecoverPrivateData();
           },
       .troubles = [this] { return ChannelTroublesOf(*this, StoreKind::kPrivateData, private_upkeep_->troubles()); },
       .check_reads = [this] { private_upkeep_->Check(); }});
  // Each channel retries its own writes, and fetches its damaged blocks (node/blocks/block_repair.h).
  stores_->SetTreatment(StoreKind::kBlockFiles,
                        {.troubles = [this] { return ChannelTroublesOf(*this, StoreKind::kBlockFiles); }});
  if (hooks_.fabric_stores) {
    stores_->SetTreatment(StoreKind::kFabricPeer, {.probe = hooks_.fabric_stores(stores_->reporter())});
  }
}

std::vector<node::FailedCheck> Peer::StoreTroubles() const {
  return stores_ ? stores_->troubles() : std::vector<node::FailedCheck>();
}

// A report about a closed state is outdated, or the follower gets the same error while it opens the state.
void Peer::RebuildState(const StoreError& report) {
  node::ChannelPeer* const channel = running() ? node()->FindChannel(report.channel) : nullptr;
  follower::Follower* const follower = channel != nullptr ? channel->follower() : nullptr;
  if (follower != nullptr && follower->blocks().is_open()) follower->Rebuild(report.error.message);
}

void Peer::OpenPrivateData() {
  PrivateStoreUpkeep::Parts parts{.data = *data_,
                                  .stop = stop_.get_token(),
                                  .scrub_interval = configuration_.blocks.scrub_interval,
                                  .on_recovered = [this] { RecoverPrivateData(); },
                                  .relayed_channels = [this] { return RelayedChannelsOf(*this); }};
  private_upkeep_ = std::make_unique<PrivateStoreUpkeep>(MakeEnvironment(), std::move(parts));
  private_upkeep_->Start(opens_in_background_);
}

// The next call repairs the store. All channels share it, so each must find out what it has lost.
void Peer::RecoverPrivateData() {
  if (!running()) return;
  for (const std::string& name : node()->Channels()) node()->FindChannel(name)->PrivateDataWasRepaired();
}

// All channels share the index, so all are opened again as at a start. No job may see the empty index, because
// validation would miss a duplicate transaction id. A peer that does not run discards the index when it closes it.
void Peer::RebuildIndex(const base::Error& damage) {
  if (!running() || is_draining() || channels_->is_closed() || !data_->is_index_damaged()) return;
  log_.Warn("the index of blocks is rebuilt: {}", damage.message);
  channels_->Close();
  workers_.MarkJobs();
  DiscardIndex();
}

// The index reports a failure to the supervisor, which shows it.
void Peer::DiscardIndex() {
  const auto retry = [this](base::Duration pause) {
    index_rebuild_ = host_.loop.After(pause, [this] { DiscardIndex(); });
  };
  if (workers_.has_marked_jobs() || channels_->UsesLedgers()) return retry(kIndexUsersInterval);
  index_rebuild_ = workers_.Run(
      base::WorkKind::kDisk, [data = data_.get()] { return data->DiscardIndex(); },
      [this, retry](const base::Result<void>& discarded) {
        discarded ? channels_->Reopen() : retry(StoreSupervisor::kProbeInterval);
      });
}

}  // namespace grapevine::runtime
