// A simulated world: a virtual clock, a network and hosts, all driven by one seed. Every test on virtual time starts
// here.
//
//   World world(seed);
//   Host& alice = world.AddHost("alice");
//   ... build a node from alice.environment(), alice.transport(), alice.server() ...
//   EXPECT_TRUE(world.scheduler().RunUntil([&] { return connected; }, 10s));
//
// The same seed and the same calls give the same run, and scheduler().trace_hash() is its fingerprint. The test owns
// the world. Everything runs on the test's thread, and time advances only while the scheduler runs.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/random.h"
#include "simulation/host.h"
#include "simulation/network.h"
#include "simulation/scheduler.h"

namespace grapevine::simulation {

class World {
 public:
  explicit World(std::uint64_t seed, NetworkConfig config = {});
  ~World();
  World(const World&) = delete;
  World& operator=(const World&) = delete;

  // Adds a host that others reach at `name` and port 7051 (Host::endpoint). The world owns it. Objects that run on a
  // host must be destroyed before the world is.
  Host& AddHost(std::string name, HostOptions options = {});

  Scheduler& scheduler() { return scheduler_; }
  const Scheduler& scheduler() const { return scheduler_; }
  Network& network() { return network_; }
  const Network& network() const { return network_; }
  // Returns the source of randomness for the test's own decisions.
  base::Random& random() { return random_; }
  std::uint64_t seed() const { return seed_; }

  // Runs `task` after `delay`, on no particular host. Use it for faults and for the actions of users.
  void After(base::Duration delay, base::Task task);

 private:
  std::uint64_t seed_;
  base::Random random_;
  Scheduler scheduler_;
  Network network_;
  std::vector<std::unique_ptr<Host>> hosts_;
};

}  // namespace grapevine::simulation
