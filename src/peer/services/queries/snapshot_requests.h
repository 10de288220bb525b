// The snapshots of a channel that are asked for: of the newest block, or of one to come.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "base/result.h"

namespace grapevine::services {

// Implemented by the node; tests have given ones. One executor. Errors are for the client, in Fabric's words.
class SnapshotRequests {
 public:
  // Runs once, at once or as an event of its own.
  using Done = std::move_only_function<void(base::Result<void>)>;

  virtual ~SnapshotRequests() = default;
  // Durable when `done` runs; the snapshot is made when the block is there. Block 0: the newest one.
  virtual void Submit(std::uint64_t block, Done done) = 0;
  virtual void Cancel(std::uint64_t block, Done done) = 0;
  // Returns the requested block numbers in order, including that of the snapshot being made.
  virtual std::vector<std::uint64_t> Pending() const = 0;
};

}  // namespace grapevine::services
