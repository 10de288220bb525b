// The channels of a peer, as a test gives them.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "services/queries/channel_control.h"

namespace grapevine::services {

// A peer that joins when the test says so.
class GivenControl final : public ChannelControl {
 public:
  std::vector<std::string> Channels() const override { return channels; }
  void Join(base::Bytes block, Done done) override {
    joined_by = std::move(block);
    answer = std::move(done);
  }
  void JoinBySnapshot(std::string folder, Done done) override {
    snapshot = std::move(folder);
    answer = std::move(done);
  }
  std::string joining_snapshot() const override { return snapshot; }
  bool is_incomplete() const override { return incomplete; }

  std::vector<std::string> channels;
  base::Bytes joined_by;
  std::string snapshot;
  bool incomplete = false;
  Done answer;
};

}  // namespace grapevine::services
