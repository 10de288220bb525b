// How a peer lets go of its data folder for a moment, while its clients and chaincodes stay.
#include <chrono>
#include <utility>

#include "node/peer_core.h"
#include "runtime/fabric_erasure_watch.h"
#include "runtime/private_store_upkeep.h"
#include "runtime/real_peer.h"

namespace grapevine::runtime {

namespace {

// A call in work may wait for another peer that holds its calls, too.
constexpr base::Duration kHoldPatience = std::chrono::seconds(1);

}  // namespace

void RealPeer::HoldCalls(base::Task idle) {
  EndRenewal();
  held_chaincodes_ = chaincodes_->Retain();
  core_->gate().Close(kHoldPatience, std::move(idle));
}

void RealPeer::ReleaseCalls() {
  held_chaincodes_.Reset();
  core_->gate().Open();
}

void RealPeer::Suspend() {
  core_->EndDeclarations();
  core_->StopServices();
  StopNode();
}

void RealPeer::CloseDataFolder() {
  store_reports_.Reset();
  private_upkeep_.reset();
  fabric_erasure_.reset();
  std::exchange(stop_, {}).request_stop();
  core_->CloseStores();
  workers_.Wait();
  data_.reset();
}

base::Result<void> RealPeer::Resume() {
  base::Result<void> opened = OpenDataFolder();
  if (opened) opened = OpenChannels();
  return opened ? StartNode() : opened;
}

}  // namespace grapevine::runtime
