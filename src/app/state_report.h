// A key of the world state, as a running node's follower has it: for the admin socket.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "base/result.h"
#include "follower/judged_blocks.h"

namespace grapevine::app {

struct StateQuestion {
  std::string channel;
  std::string chaincode;
  std::string key;
  bool with_history = false;
};

// Returns the JSON that admin_protocol.h describes. kNotFound if the key does not exist, unless its history is asked
// for and there is one. Blocks on the disk.
base::Result<nlohmann::json> DescribeKey(const follower::JudgedBlocks& blocks, const StateQuestion& question);

}  // namespace grapevine::app
