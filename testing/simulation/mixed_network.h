// A simulated organisation with peers of both programs, and the measurements that tests and mixed_study share.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "simulation/peer_network.h"

namespace grapevine::simulation {

struct MixedOptions {
  enum class Leaders { kElected, kStatic, kAll };  // kAll has the settings of Fabric 3's sample file.

  // Each letter is a peer: f for Fabric, g for Grapevine, and u for a Grapevine peer that follows no trees.
  // The first one leads.
  std::string programs;
  Leaders leaders = Leaders::kElected;
  bool rescue = false;
  std::size_t foreign_peers = 0;  // These are Grapevine peers of a second organisation.
  std::function<void(std::size_t index, NodePeerOptions& peer)> adjust{};
};

struct MixedFigures {
  std::size_t missed = 0;    // the blocks that were not pushed to a peer without a stream from an orderer
  double copies = 0;         // pushed for each block and peer
  base::Duration p99{};      // from ordering to commit
  base::Duration longest{};  // A block that never came counts until the end of the measurement.
  base::Duration gap{};      // the longest time until any peer that still runs had a block
};

class MixedNetwork : public PeerNetwork {
 public:
  MixedNetwork(std::uint64_t seed, const MixedOptions& options);
  ~MixedNetwork();

  // Starts the peers. Returns whether they have come to know each other, and the first one leads.
  bool Settle();
  // Orders blocks, and waits up to 30 s for all running peers to commit them.
  MixedFigures Measure(std::size_t blocks, std::size_t bytes = 20'000,
                       base::Duration every = std::chrono::milliseconds(500));
  void SetOrdererReachable(std::size_t index, bool reachable);
  bool Pulls(std::size_t index);
  // These count the blocks that were pushed during the last measurement.
  std::size_t PushedTo(std::size_t index) { return received_[peer(index).host().id()]; }
  std::size_t PushedBy(std::size_t index) { return sent_[peer(index).host().id()]; }

 private:
  using Delivery = std::pair<std::uint32_t, std::uint64_t>;  // a host and a block

  std::set<Delivery> pushed_;
  std::map<Delivery, base::SteadyTime> committed_;
  std::map<std::uint32_t, std::size_t> received_;
  std::map<std::uint32_t, std::size_t> sent_;
};

}  // namespace grapevine::simulation
