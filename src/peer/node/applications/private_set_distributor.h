// The private data of endorsed transactions on its way to the channels of a node, which give it to other peers.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/executor.h"
#include "endorsement/private_set_sink.h"
#include "privatedata/private_data.h"

namespace grapevine::node {

// The caller destroys the handle of a distribution before its channel closes. Use it on one executor.
class PrivateSetDistributor final : public endorsement::PrivateSetSink {
 public:
  // Returns null if the channel is not open, or has no store for private data.
  using FindPrivateData = std::function<privatedata::PrivateData*(const std::string& channel)>;

  PrivateSetDistributor(base::Executor& executor, FindPrivateData find) : executor_(executor), find_(std::move(find)) {}

  // See privatedata::SetDistributor. It fails with kNotFound if the channel's private data is not found.
  base::Handle Distribute(const std::string& channel, const std::string& transaction_id, std::uint64_t height,
                          std::vector<endorsement::DistributedSet> sets,
                          std::move_only_function<void(base::Result<void>)> done) override;
  // See privatedata::PrivateData::AwaitSets.
  base::Result<std::optional<base::Handle>> AwaitSets(const std::string& channel, const endorsement::NeededSets& sets,
                                                      Awaited done) override;

 private:
  base::Executor& executor_;
  const FindPrivateData find_;
};

}  // namespace grapevine::node
