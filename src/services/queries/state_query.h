// Queries that the world state answers: those of `_state`, by which applications read it, and the one of `lscc`.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/result.h"
#include "services/judged_state.h"
#include "validation/system_chaincodes.h"

namespace grapevine::services {

using validation::kStateChaincode;

struct StateQuestion {
  const follower::JudgedState& state;
  const std::vector<std::string>& arguments;  // behind the function
  // Released programs set these three; no query reads them.
  std::vector<std::string> organizations{};
  std::string own_organization{};
  std::string channel{};
};

struct StateQuery {
  const char* chaincode;
  const char* function;
  const char* resource;  // in the channel's ACLs
  std::size_t min_arguments;
  std::size_t max_arguments;
  // Returns the payload of the response. It runs on a worker.
  base::Result<std::string> (*answer)(const StateQuestion& question);
  const char* policy = "Readers";  // Released programs read it: readers may ask unless the ACLs name the resource.
};

// Returns null if there is no such query.
const StateQuery* FindStateQuery(const std::string& chaincode, const std::string& function);

}  // namespace grapevine::services
