// Connects the databases of the data folder to the supervisor of the assembled peer.
#include <map>
#include <mutex>
#include <utility>

#include "node/peer_core.h"
#include "runtime/fabric_erasure_watch.h"
#include "runtime/private_store_upkeep.h"
#include "runtime/real_peer.h"

namespace grapevine::runtime {

namespace {

// Any thread may report an error, also after the peer is gone. Only the executor changes `is_open`, so it reads it
// without the mutex.
struct StoreInbox {
  std::mutex mutex;
  bool is_open = true;
};

bool IsValidated(node::Channel& channel) {
  return channel.committer() != nullptr &&
         channel.committer()->work_state() != committer::CommitterState::kNotValidated;
}

std::vector<std::string> RelayedChannelsOf(RealPeer& peer) {
  std::vector<std::string> names;
  for (node::Channel* const channel : peer.ActiveChannels()) {
    if (!IsValidated(*channel)) names.push_back(channel->name());
  }
  return names;
}

std::map<std::string, node::Channel*> ChannelsWithPrivateDataOf(RealPeer& peer) {
  std::map<std::string, node::Channel*> channels;
  for (node::Channel* const channel : peer.ActiveChannels()) {
    if (IsValidated(*channel) && channel->keeps_private_data()) channels[channel->name()] = channel;
  }
  return channels;
}

}  // namespace

void RealPeer::SuperviseStores() {
  const auto inbox = std::make_shared<StoreInbox>();
  store_reports_ = base::Handle([inbox] {
    const std::scoped_lock lock(inbox->mutex);
    inbox->is_open = false;
  });
  const datafolder::ReportStoreError report = [this, inbox](const datafolder::StoreError& error) {
    const std::scoped_lock lock(inbox->mutex);
    if (!inbox->is_open) return;
    host_.loop.Post([this, inbox, error] {
      if (inbox->is_open) core_->stores()->Handle(error);
    });
  };
  datafolder::DataFolder* const data = data_.get();
  data->ReportErrorsTo(report);
  core_->SuperviseStores({.probe_index = [data] { return data->block_index({}).Write({}, true); },
                          .probe_private_data = [data] { return data->private_data().Write({}, true); },
                          .probe_fabric_stores = hooks_.fabric_stores ? hooks_.fabric_stores(report) : nullptr,
                          .check_private_data = [this] { private_upkeep_->Check(); },
                          .private_data_troubles = [this] { return private_upkeep_->troubles(); },
                          .is_index_damaged = [data] { return data->is_index_damaged(); },
                          .mark_jobs = [this] { workers_.MarkJobs(); },
                          .has_marked_jobs = [this] { return workers_.has_marked_jobs(); },
                          .discard_index = [data] { return data->DiscardIndex(); }});
}

std::vector<node::FailedCheck> RealPeer::StoreTroubles() const {
  auto failed = core_->stores() != nullptr ? core_->stores()->troubles() : std::vector<node::FailedCheck>();
  if (fabric_erasure_ == nullptr) return failed;
  for (const std::string& name : Channels()) {
    for (const std::string& trouble : fabric_erasure_->TroublesOf(name)) {
      failed.push_back({.component = "privatedata", .reason = "channel " + name + ": " + trouble});
    }
  }
  return failed;
}

void RealPeer::OpenPrivateData() {
  PrivateStoreUpkeep::Parts parts{.data = *data_,
                                  .stop = stop_.get_token(),
                                  .scrub_interval = configuration_.blocks.scrub_interval,
                                  .on_recovered = [this] { core_->stores()->RecoverPrivateData(); },
                                  .relayed_channels = [this] { return RelayedChannelsOf(*this); }};
  private_upkeep_ = std::make_unique<PrivateStoreUpkeep>(MakeEnvironment(), std::move(parts));
  private_upkeep_->Start(opens_in_background_);
  if (!hooks_.erase_fabric_values) return;
  fabric_erasure_ = std::make_unique<FabricErasureWatch>(
      MakeEnvironment(),
      FabricErasureWatch::Parts{.store = data_->private_data(),
                                .organization = configuration_.organization,
                                .erase_expired_within = configuration_.private_data.erase_expired_within,
                                .channels = [this] { return ChannelsWithPrivateDataOf(*this); },
                                .step = hooks_.erase_fabric_values});
}

}  // namespace grapevine::runtime
