// Responses of DeliverWithPrivateData: a block, and what the reader may see of its private data. Internal to the
// library.
#pragma once

#include <cstdint>
#include <map>

#include "base/environment.h"
#include "services/events/private_blocks.h"
#include "services/judged_channel.h"

namespace grapevine::services {

// One channel. One executor; destroying it suppresses what is pending.
class PrivateResponses {
 public:
  // All borrowed.
  PrivateResponses(const base::Environment& environment, JudgedChannel& channel, PrivateBlocks& blocks)
      : environment_(environment), channel_(channel), blocks_(blocks) {}

  // The serialised protos.DeliverResponse with block `number`, below the channel's height. `done` runs as an event of
  // its own; destroying the handle suppresses it.
  base::Handle Read(std::uint64_t number, msp::SignedData request, Done<base::Bytes> done);

 private:
  struct Pending {
    base::Handle step;
    Done<base::Bytes> done;
  };

  void ReadBlock(std::uint64_t id, std::uint64_t number, PrivateBlocks::Sets sets);
  void Encode(std::uint64_t id, const base::Bytes& block, PrivateBlocks::Sets sets);
  void End(std::uint64_t id, base::Result<base::Bytes> response);

  const base::Environment& environment_;
  JudgedChannel& channel_;
  PrivateBlocks& blocks_;
  std::map<std::uint64_t, Pending> pending_;
  std::uint64_t next_id_ = 0;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::services
