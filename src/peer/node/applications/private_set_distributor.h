// The private data of endorsed transactions on its way to the channels of a node, which give it to other peers.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/executor.h"
#include "endorsement/private_set_sink.h"
#include "privatedata/private_data.h"

namespace grapevine::node {

// One executor.
class PrivateSetDistributor final : public endorsement::PrivateSetSink {
 public:
  explicit PrivateSetDistributor(base::Executor& executor) : executor_(executor) {}

  // Starts distributing for a channel. `private_data` is borrowed until RemoveChannel or destruction.
  void AddChannel(const std::string& name, privatedata::PrivateData& private_data);
  // What is under way there ends with an error. A channel that was not added is none.
  void RemoveChannel(const std::string& name);

  // See privatedata::SetDistributor. kNotFound: the channel was not added.
  base::Handle Distribute(const std::string& channel, const std::string& transaction_id, std::uint64_t height,
                          std::vector<endorsement::DistributedSet> sets,
                          std::move_only_function<void(base::Result<void>)> done) override;
  // See privatedata::PrivateData::AwaitSets.
  base::Result<std::optional<base::Handle>> AwaitSets(const std::string& channel, const endorsement::NeededSets& sets,
                                                      Awaited done) override;

 private:
  struct Distribution {
    std::string channel;
    std::move_only_function<void(base::Result<void>)> done;
    base::Handle step;
  };

  void FailSoon(std::uint64_t id, base::Error error);
  void End(std::uint64_t id, base::Result<void> outcome);

  base::Executor& executor_;
  std::map<std::string, privatedata::PrivateData*> channels_;
  std::map<std::uint64_t, Distribution> distributions_;
  std::uint64_t next_ = 1;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::node
