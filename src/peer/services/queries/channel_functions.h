// What the system chaincodes qscc and cscc tell of a channel. Internal to the library.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "committer/state_view.h"

namespace grapevine::services {

struct ChannelQuestion {
  const committer::StateView& state;
  const std::string& argument;  // follows the name of the channel; empty if there is none
  std::uint64_t config_number;  // names the block that brought the configuration in force
};

// Returns the payload of the response, or an error in the words of Fabric's peers. It runs on a worker.
using ChannelFunction = base::Result<std::string> (*)(const ChannelQuestion& question);

// Finds a query by its resource in the channel's ACLs, such as "qscc/GetChainInfo". Null if there is none.
ChannelFunction FindChannelFunction(const std::string& resource);

}  // namespace grapevine::services
