// How a peer probes and repairs each of its stores.
#include <utility>

#include "runtime/peer.h"
#include "runtime/peer_channels.h"
#include "runtime/store_supervisor.h"

namespace grapevine::runtime {

void Peer::SuperviseStores() {
  stores_ = std::make_unique<StoreSupervisor>(MakeEnvironment());
  data_->ReportErrorsTo(stores_->reporter());
  stores_->SetTreatment(StoreKind::kBlockIndex,
                        {.probe = [data = data_.get()] { return data->block_index({}).Write({}, true); },
                         .repair = [this](const StoreError& report) { RebuildIndex(report.error); }});
  stores_->SetTreatment(StoreKind::kWorldState, {.repair = [this](const StoreError& report) { RebuildState(report); }});
  stores_->SetTreatment(StoreKind::kPrivateData,
                        {.probe = [data = data_.get()] { return data->private_data().Write({}, true); },
                         .repair = [this](const StoreError&) { RecoverPrivateData(); }});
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

// The next call repairs the store. All channels share it, so each must find out what it has lost.
void Peer::RecoverPrivateData() {
  if (!running()) return;
  for (const std::string& name : node()->Channels()) node()->FindChannel(name)->PrivateDataWasRepaired();
}

// All channels share the index, so all are opened again as at a start. No job may see the empty index, because
// validation would miss a duplicate transaction id. A peer that does not run discards the index when it closes it.
void Peer::RebuildIndex(const base::Error& damage) {
  if (!running() || is_draining() || !data_->is_index_damaged()) return;
  log_.Warn("the index of blocks is rebuilt: {}", damage.message);
  Suspend();
  CloseChannels();
  base::Result<void> done = data_->DiscardIndex();
  OpenPrivateData();  // Its search for damage was cancelled.
  if (auto opened = OpenChannels(); done) done = std::move(opened);
  if (done) done = StartNode();
  if (!done) log_.Error("the peer has stopped, and must be restarted: {}", done.error().message);
}

}  // namespace grapevine::runtime
