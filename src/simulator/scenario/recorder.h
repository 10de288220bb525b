// Tells a record for the page (webui/record.h) what happens on the stage.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "scenario/meter.h"
#include "webui/record.h"

namespace grapevine::scenario {

// Times of the record count from Begin. `stage` and `record` must outlive it; the record has no peers before.
class Recorder final : public Meter {
 public:
  Recorder(const Stage& stage, webui::Record& record);

  void Happened(const Event& event);
  // Adds a line about a client's call to `peer`, which may be empty.
  void AddCall(const std::string& peer, const std::string& text, webui::Severity severity);

  void Begin() override;
  void Look() override;
  void AddTo(Figures& figures) const override;
  void Committed(MachineIndex peer, const std::string& channel, std::uint64_t number) override;
  void Reachable(MachineIndex machine, bool reachable) override;
  void Sent(MachineIndex from, MachineIndex to, const base::Bytes& message) override;
  void Said(MachineIndex machine, base::LogLevel level, const std::string& line) override;
  void Elected(MachineIndex peer, const std::string& line) override;

 private:
  struct Bringer {
    MachineIndex from;
    webui::Way way;
  };

  base::Duration Time() const { return stage_.Now() - begun_; }
  void SetState(MachineIndex machine);
  using Streams = std::set<std::pair<MachineIndex, MachineIndex>>;  // the smaller index first
  void LookAtChannel(MachineIndex peer, const std::string& channel, Streams& streams);
  void Brought(MachineIndex from, MachineIndex to, const std::string& channel, std::uint64_t number, webui::Way way);
  // Returns the orderer from which a peer with this status pulls the channel's blocks; nothing if it does not pull.
  std::optional<MachineIndex> OrdererOf(const node::ChannelStatus& status) const;

  webui::Record& record_;
  bool has_begun_ = false;
  base::SteadyTime begun_{};
  std::size_t looks_ = 0;
  std::map<std::string, MachineIndex> by_endpoint_;
  std::map<std::string, webui::Traffic> traffic_;  // by type
  Streams streams_;                                // open ones
  // The peer that first sent each block to each machine.
  std::map<std::tuple<MachineIndex, std::string, std::uint64_t>, Bringer> bringers_;
};

}  // namespace grapevine::scenario
