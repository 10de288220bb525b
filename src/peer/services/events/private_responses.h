// Responses of DeliverWithPrivateData: a block, and what the reader may see of its private data. Internal to the
// library.
#pragma once

#include <cstdint>
#include <vector>

#include "committer/channel_view.h"
#include "services/done.h"
#include "services/events/private_blocks.h"
#include "services/turns.h"

namespace grapevine::services {

// One channel. One executor. It must outlive the handles of its reads.
class PrivateResponses {
 public:
  // All arguments are borrowed. A response is made in one of `turns`, which all channels share.
  PrivateResponses(Turns& turns, committer::ChannelView& channel, PrivateBlocks& blocks)
      : channel_(channel), blocks_(blocks), turns_(turns) {}

  // Reads the serialised protos.DeliverResponse with block `first`, and those of following blocks up to `last` whose
  // private data needs no wait. `done` runs as an event of its own; destroying the handle suppresses it.
  base::Handle Read(std::uint64_t first, std::uint64_t last, msp::SignedData request,
                    Done<std::vector<base::Bytes>> done);

 private:
  struct Reading;

  void Begin(Reading& reading);
  void Encode(Reading& reading, PrivateBlocks::ReadRun read_sets);

  committer::ChannelView& channel_;
  PrivateBlocks& blocks_;
  Turns& turns_;
};

}  // namespace grapevine::services
