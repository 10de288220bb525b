// The functions that the world state answers: those of `_state`, and the one of `lscc`. Internal to the library.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/result.h"
#include "follower/judged_state.h"

namespace grapevine::services {

struct StateCall {
  const follower::JudgedState& state;
  const std::vector<std::string>& arguments;  // behind the function
};

struct StateFunction {
  const char* chaincode;
  const char* function;
  const char* resource;  // in the channel's ACLs
  std::size_t min_arguments;
  std::size_t max_arguments;
  // Returns the payload of the response. It runs on a worker.
  base::Result<std::string> (*answer)(const StateCall& question);
};

// Returns null if there is no such function.
const StateFunction* FindStateFunction(const std::string& chaincode, const std::string& function);

}  // namespace grapevine::services
