// Queries that follow from the world state: those of `_lifecycle` and `lscc`, and those by which applications read the
// state itself.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/result.h"
#include "services/judged_state.h"

namespace grapevine::services {

// The name by which this peer answers for the state of all chaincodes. No chaincode can have it.
inline constexpr char kStateChaincode[] = "_state";

struct StateQuestion {
  const StateView& state;
  const std::vector<std::string>& arguments;      // behind the function
  const std::vector<std::string>& organizations;  // MSP ids of the channel's application group
  const std::string& own_organization;            // of them
  std::string channel{};                          // for messages
};

struct StateQuery {
  const char* chaincode;
  const char* function;
  const char* resource;  // of the channel's ACLs; null: for administrators of the peer's own organisation
  const char* policy;    // of the application group: in force if the ACLs do not name the resource
  std::size_t min_arguments;
  std::size_t max_arguments;
  // The payload of the response. kNotFound: what is asked about does not exist. On a worker.
  base::Result<std::string> (*answer)(const StateQuestion& question);
};

// Null if it is not served.
const StateQuery* FindStateQuery(const std::string& chaincode, const std::string& function);

}  // namespace grapevine::services
