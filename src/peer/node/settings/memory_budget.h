// Divides a peer's memory limit among the things that grow with its load (docs/operate/sizing.md#memory).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "config/configuration.h"
#include "delivery/deliver_method.h"
#include "node/incarnation.h"

namespace grapevine::node {

// A value; any thread.
class MemoryBudget {
 public:
  // The budget of a peer that has at least so much, unless grapevine.memoryMegabytes says otherwise.
  static constexpr std::size_t kUsualBytes = std::size_t{1} << 30;

  explicit MemoryBudget(const config::Configuration& configuration);

  std::size_t total() const { return total_; }
  // Returns the memory for large requests.
  std::size_t requests() const { return total_ / 8; }
  // Returns the size of the largest request, which is received alone. An envelope exists twice, and a proposal is
  // also checked against largest_call().
  std::size_t largest_request() const { return total_ / 4; }
  // Returns the memory for the copies, results and responses of the calls in progress.
  std::size_t calls() const { return total_ / 4; }
  // Returns what one call may take, and all calls together: half of the peer's limit, or anything if it has none.
  std::size_t largest_call() const { return limit_ == SIZE_MAX ? limit_ : limit_ / 2; }
  // Returns how many reads of chaincodes may run at a time, because a value's size is known only when it has been
  // read. 0: as many as the workers take.
  std::size_t reads() const { return total_ < kUsualBytes ? std::max<std::size_t>(total_ / kBytesPerRead, 2) : 0; }
  // Returns the bound on a queue or cache that has `usual` bytes in a budget of kUsualBytes or more.
  std::size_t Fit(std::size_t usual) const { return total_ < kUsualBytes ? std::min(usual, total_ / 16) : usual; }
  // Returns the bound on the validated identities, or on the windows of blocks, which usually have `usual` bytes.
  std::size_t FitSmallCache(std::size_t usual) const { return std::min(usual, limit_ / 64); }
  // These set the bounds on the queues of blocks and private data.
  void Fit(NodeConfig& config) const;
  void Fit(delivery::DeliverServiceConfig& config) const;
  // Returns the memory for the databases. Only the default is reduced.
  std::uint64_t storage_megabytes() const { return storage_megabytes_; }

 private:
  static constexpr std::size_t kBytesPerRead = std::size_t{128} << 20;

  // Returns what the other parts leave of the limit.
  std::size_t LeftForListeners() const;

  std::size_t total_;
  std::size_t limit_;  // It is SIZE_MAX if the peer has none.
  bool has_value_cache_;
  std::uint64_t storage_megabytes_;
};

}  // namespace grapevine::node
