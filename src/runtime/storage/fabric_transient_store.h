// The transient store of a Fabric peer, in which it looks for the private data of a block before it asks other peers
// (docs/data-folder.md#beside-a-fabric-peer). Internal to the room.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include "base/files.h"
#include "base/result.h"
#include "privatedata/transient_store.h"

namespace grapevine::runtime {

using VisitPushedSet = std::function<base::Result<void>(const privatedata::PushedSet&)>;

// Visits a channel's sets that the Fabric peer has put there itself. An error of `visit` ends it.
base::Result<void> ForEachTransientSet(const base::KeyValueIndex& store, const std::string& channel,
                                       const VisitPushedSet& visit);

// Removes the sets of all channels that a TransientSetWriter has added.
base::Result<void> RemoveOwnTransientSets(base::KeyValueIndex& store);

// Adds sets of one channel. All calls block on the disk; `store` must outlive it.
class TransientSetWriter {
 public:
  TransientSetWriter(base::KeyValueIndex& store, const std::string& channel) : store_(store), prefix_(channel + '\0') {}

  // The Fabric peer keeps the set until it commits the transaction, or has gone far beyond the set's height.
  base::Result<void> Add(const privatedata::PushedSet& set);
  // Makes all sets durable.
  base::Result<void> Flush();
  std::uint64_t count() const { return count_; }

 private:
  base::KeyValueIndex& store_;
  const std::string prefix_;
  base::IndexBatch batch_;
  std::size_t batch_bytes_ = 0;
  std::uint64_t count_ = 0;
};

}  // namespace grapevine::runtime
