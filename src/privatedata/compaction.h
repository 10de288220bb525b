// Removed private data leaves the disk.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "base/environment.h"
#include "base/files.h"
#include "privatedata/committed_store.h"

namespace grapevine::privatedata {

// An index keeps deleted content on the disk until that part of it is rewritten. It is done for many removals at once,
// and takes at most half of the time. One executor; the index must outlive the workers' jobs.
class Compaction {
 public:
  Compaction(base::Environment environment, base::KeyValueIndex& index, std::string channel)
      : environment_(std::move(environment)), index_(index), channel_(std::move(channel)) {}

  // Content of sets of these blocks was removed.
  void Removed(const BlockRange& blocks);
  // Entries in these ranges of the indexes were deleted.
  void RemovedEntries(const IndexGarbage& entries);
  // Nothing that was removed is on the disk.
  bool is_done() const { return !pending_; }

 private:
  void Schedule();
  void Work();

  base::Environment environment_;
  base::KeyValueIndex& index_;
  std::string channel_;
  std::optional<BlockRange> garbage_;
  IndexGarbage entries_;
  bool pending_ = false;
  base::Duration pause_ = std::chrono::seconds(10);
  base::Handle step_;
};

}  // namespace grapevine::privatedata
