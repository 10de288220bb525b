// Where a peer keeps snapshots of its channels, and the requests for those to come.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "base/result.h"
#include "committer/validated_blocks.h"

namespace grapevine::node {

// Implemented by the real peer; tests have given ones. All calls block on the disk: from worker jobs only, for each
// channel one at a time but for Make.
class SnapshotFolder {
 public:
  virtual ~SnapshotFolder() = default;

  virtual base::Result<std::set<std::uint64_t>> ReadRequests(const std::string& channel) = 0;
  // Durable.
  virtual base::Result<void> WriteRequests(const std::string& channel, const std::set<std::uint64_t>& blocks) = 0;
  // Whether there is a snapshot that ends with this block.
  virtual bool Has(const std::string& channel, std::uint64_t block) = 0;
  // Makes a snapshot of `blocks`, which do not change any more. It is there completely or not at all. Takes long;
  // kCancelled if the peer ends.
  virtual base::Result<void> Make(const std::string& channel, const committer::ValidatedBlocks& blocks) = 0;
};

}  // namespace grapevine::node
