// Measures blocks: how long they take to reach all peers, which peers stand still, and how long it takes to catch up.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "scenario/meter.h"

namespace grapevine::scenario {

class BlockMeter final : public Meter {
 public:
  explicit BlockMeter(const Stage& stage);

  // Every peer that runs and reaches the others has every block.
  bool AllHaveAll() const;
  // Catching up is measured from here, until this is called again.
  void Mark();

  void Begin() override;
  void Look() override;
  void LostVolume(MachineIndex peer) override;
  void AddTo(Figures& figures) const override;
  void Ordered(const std::string& channel, std::uint64_t number, std::size_t bytes) override;
  void Committed(MachineIndex peer, const std::string& channel, std::uint64_t number) override;
  void Reachable(MachineIndex machine, bool reachable) override;
  void ChangedChannels(MachineIndex peer, const std::string& channel) override;

 private:
  struct Block {
    base::SteadyTime ordered;
    std::optional<base::Duration> slowest{};  // among the peers that had everything before it
  };
  // A peer in a channel.
  struct Follower {
    bool reachable = false;
    std::uint64_t height = 0;
    std::uint64_t unopened = 0;                       // the height that its ledger must have once it is open
    base::SteadyTime came{};                          // since then it is reachable
    base::SteadyTime moved{};                         // when it last got a block, or came
    std::uint64_t wanted = 0;                         // the blocks that there were when it came
    std::optional<base::SteadyTime> current_since{};  // when it had got these
  };
  using Followers = std::map<std::pair<std::string, MachineIndex>, Follower>;

  void SetReachable(const std::string& channel, MachineIndex peer, bool reachable);
  void Come(const std::string& channel, MachineIndex peer, Follower& follower);
  // Null before the beginning.
  const Block* Find(const std::string& channel, std::uint64_t number) const;
  // How long it has got no block although there was one.
  base::Duration StoodStill(const std::string& channel, const Follower& follower) const;
  void LookWhetherComplete();
  void CheckChain(const std::string& channel, MachineIndex peer);
  void AddDelays(Figures& figures) const;

  bool has_begun_ = false;
  std::map<std::string, std::uint64_t> first_;  // number of the first of blocks_
  std::map<std::string, std::vector<Block>> blocks_;
  Followers followers_;
  Longest stand_still_;
  Longest come_back_;
  std::set<MachineIndex> wrong_chains_;
  Figure lost_;
  base::SteadyTime marked_{};
  std::optional<base::SteadyTime> complete_since_;
};

}  // namespace grapevine::scenario
