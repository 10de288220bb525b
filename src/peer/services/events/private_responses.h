// Responses of DeliverWithPrivateData: a block, and what the reader may see of its private data. Internal to the
// library.
#pragma once

#include <cstdint>
#include <vector>

#include "committer/channel_view.h"
#include "services/done.h"
#include "services/events/private_blocks.h"

namespace grapevine::services {

// One channel. One executor. It must outlive the handles of its reads.
class PrivateResponses {
 public:
  // All borrowed.
  PrivateResponses(committer::ChannelView& channel, PrivateBlocks& blocks) : channel_(channel), blocks_(blocks) {}

  // Reads the serialised protos.DeliverResponse with block `first`, and those of following blocks up to `last` whose
  // private data needs no wait. `done` runs as an event of its own; destroying the handle suppresses it.
  base::Handle Read(std::uint64_t first, std::uint64_t last, msp::SignedData request,
                    Done<std::vector<base::Bytes>> done);

 private:
  base::Handle Encode(std::uint64_t first, std::uint64_t last, PrivateBlocks::ReadRun read_sets,
                      Done<std::vector<base::Bytes>> done);

  committer::ChannelView& channel_;
  PrivateBlocks& blocks_;
};

}  // namespace grapevine::services
