// How a peer probes and repairs each of its stores.
#include <chrono>
#include <utility>

#include "node/peer_core.h"
#include "node/stores/store_supervisor.h"

namespace grapevine::node {

namespace {

// A rebuild checks this often whether the damaged index is still in use.
constexpr base::Duration kIndexUsersInterval = std::chrono::milliseconds(10);

// Adds what the channels say about their parts of a store.
std::vector<std::string> ChannelTroublesOf(PeerCore& peer, StoreKind store, std::vector<std::string> troubles = {}) {
  if (peer.node() == nullptr) return troubles;
  for (const Channel* const channel : peer.channels().All()) {
    const ChannelStatus status = channel->status();
    const auto add = [&](const std::string& text) {
      if (!text.empty()) troubles.push_back("channel " + channel->name() + ": " + text);
    };
    if (store == StoreKind::kBlockFiles && status.trouble) add(status.trouble->message);
    add(store == StoreKind::kBlockFiles ? status.block_damage : status.private_data_trouble);
  }
  return troubles;
}

}  // namespace

void StoreSupervisor::SetTreatments() {
  using enum StoreKind;
  stores_[kBlockIndex].treatment = {.probe = host_.probe_index,
                                    .repair = [this](const StoreError& report) { RebuildIndex(report.error); }};
  stores_[kWorldState].treatment = {.repair = [this](const StoreError& report) { RebuildState(report); }};
  stores_[kPrivateData].treatment = {
      .probe = host_.probe_private_data,
      .repair =
          [this](const StoreError&) {
            host_.check_private_data();
            RecoverPrivateData();
          },
      .troubles = [this] { return ChannelTroublesOf(peer_, kPrivateData, host_.private_data_troubles()); },
      .check_reads = host_.check_private_data};
  // Each channel retries its own writes, and fetches its damaged blocks (node/blocks/block_repair.h).
  stores_[kBlockFiles].treatment = {.troubles = [this] { return ChannelTroublesOf(peer_, kBlockFiles); }};
  stores_[kFabricPeer].treatment = {.probe = host_.probe_fabric_stores};
}

// A report about a closed state is outdated, or the committer gets the same error while it opens the state.
void StoreSupervisor::RebuildState(const StoreError& report) {
  Channel* const channel = peer_.node() != nullptr ? peer_.channels().Find(report.channel) : nullptr;
  committer::Committer* const committer = channel != nullptr ? channel->committer() : nullptr;
  if (committer != nullptr && committer->blocks().is_open()) committer->Rebuild(report.error.message);
}

// The next call repairs the store. All channels share it, so each must find out what it has lost.
void StoreSupervisor::RecoverPrivateData() {
  if (peer_.node() == nullptr) return;
  for (Channel* const channel : peer_.channels().All()) channel->PrivateDataWasRepaired();
}

// All channels share the index, so all are opened again as at a start. No job may see the empty index, because
// validation would miss a duplicate transaction id. A peer that does not run discards the index when it closes it.
void StoreSupervisor::RebuildIndex(const base::Error& damage) {
  if (peer_.node() == nullptr || peer_.is_draining() || peer_.channels().is_closed() || !host_.is_index_damaged())
    return;
  environment_.log.Warn("the index of blocks is rebuilt: {}", damage.message);
  peer_.channels().Close();
  host_.mark_jobs();
  DiscardIndex();
}

// The index reports a failure to the supervisor, which shows it.
void StoreSupervisor::DiscardIndex() {
  const auto retry = [this](base::Duration pause) {
    index_rebuild_ = environment_.executor.After(pause, [this] { DiscardIndex(); });
  };
  if (host_.has_marked_jobs() || peer_.channels().UsesLedgers()) return retry(kIndexUsersInterval);
  index_rebuild_ = environment_.workers.Run(base::WorkKind::kDisk, host_.discard_index,
                                            [this, retry](const base::Result<void>& discarded) {
                                              discarded ? peer_.channels().Reopen() : retry(kProbeInterval);
                                            });
}

}  // namespace grapevine::node
