// Runs the steps that erase purged and expired values from the Fabric peer's stores in a shared folder, and tells how
// far they are (docs/operate/migration.md#purges-and-expiry-in-fabrics-files).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/environment.h"
#include "datafolder/takeover/fabric_eraser.h"

namespace grapevine::node {
class Channel;
}  // namespace grapevine::node

namespace grapevine::runtime {

// Use it on one executor. It runs one worker job at a time. Errors are logged, and listed as troubles.
class FabricErasureWatch {
 public:
  struct Parts {
    base::KeyValueIndex& store;  // The node's private store must outlive the jobs of the environment's workers.
    std::string organization;
    base::Duration erase_expired_within{};
    // Returns the running channels, which are valid until the end of the event.
    std::function<std::map<std::string, node::Channel*>()> channels;
    // Does one step on a worker.
    std::function<base::Result<datafolder::ErasureOutcome>(datafolder::ErasureSource&)> step;
  };

  FabricErasureWatch(base::Environment environment, Parts parts);

  // Returns whether the Fabric peer's files may still have a purged or expired value of this running channel.
  bool IsPending(const std::string& name, const node::Channel& channel) const;
  // Says where removed values of the channel stay until the operator acts.
  std::vector<std::string> TroublesOf(const std::string& name) const;

 private:
  struct Channel {
    datafolder::ErasureOutcome outcome{.state = datafolder::ErasureOutcome::State::kWaiting};
    bool is_new = true;
    std::uint64_t purges = 0;  // The last finished round has covered so many purges.
    std::uint64_t height = 0;  // The last step had this height.
    base::SteadyTime next_round{};
    base::SteadyTime next_expiry{};
    std::uint64_t failures = 0;
  };

  void Tick();
  bool IsDue(const Channel& own, const node::Channel& channel) const;
  void Work(const std::string& name, node::Channel& channel);
  void Worked(const std::string& name, std::uint64_t purges, base::Result<datafolder::ErasureOutcome> outcome);

  base::Environment environment_;
  const Parts parts_;
  std::map<std::string, Channel> channels_;
  std::string last_channel_;  // The channels take turns.
  bool is_working_ = false;
  base::Handle job_;
  base::Handle tick_;
};

}  // namespace grapevine::runtime
