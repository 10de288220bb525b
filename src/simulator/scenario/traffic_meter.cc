#include "scenario/traffic_meter.h"

#include "scenario/machines.h"

namespace grapevine::scenario {

TrafficMeter::TrafficMeter(const Stage& stage)
    : Meter(stage), regions_(stage.machines().size()), sent_(stage.machines().size()) {
  const auto& regions = stage_.scenario().regions;
  for (std::size_t region = 0; region < regions.size(); ++region) {
    const std::vector<std::string> names = Named(stage_.scenario(), regions[region].members);
    for (MachineIndex i = 0; i < regions_.size(); ++i) {
      if (Has(names, stage_.machines()[i].name)) regions_[i] = region + 1;
    }
  }
}

void TrafficMeter::Begin() {
  has_begun_ = true;
  line_bytes_before_ = stage_.line_bytes();
}

void TrafficMeter::Ordered(const std::string&, std::uint64_t, std::size_t bytes) {
  if (has_begun_) ordered_ += bytes;
}

void TrafficMeter::Sent(MachineIndex from, MachineIndex to, const base::Bytes& message) {
  if (!has_begun_) return;
  ++messages_;
  bytes_ += message.size();
  if (from == kStranger) return;
  sent_[from] += message.size();
  if (to != kStranger && regions_[from] != regions_[to]) between_regions_ += message.size();
}

void TrafficMeter::AddTo(Figures& figures) const {
  const auto set = [&](const char* name, std::uint64_t value) {
    figures[name].value = static_cast<std::int64_t>(value);
  };
  std::uint64_t orderers = 0;
  MachineIndex busiest = 0;
  for (MachineIndex i = 0; i < sent_.size(); ++i) {
    const bool is_peer = stage_.machines()[i].peer != nullptr;
    if (!is_peer) orderers += sent_[i];
    if (is_peer && (stage_.machines()[busiest].peer == nullptr || sent_[i] > sent_[busiest])) busiest = i;
  }
  set("ordererBytes", orderers);
  if (ordered_ > 0) set("ordererCopies", (orderers + ordered_ / 2) / ordered_);
  set("peerBytes", sent_[busiest]);
  figures["peerBytes"].where = stage_.machines()[busiest].name;
  if (!stage_.scenario().regions.empty()) set("regionBytes", between_regions_);
  if (!stage_.scenario().lines.empty()) set("lineBytes", stage_.line_bytes() - line_bytes_before_);
  set("bytes", bytes_);
  set("messages", messages_);
}

}  // namespace grapevine::scenario
