// The functions that the world state answers: those of `_state`, and the one of `lscc`. Internal to the library.
#pragma once

#include <cstddef>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "base/result.h"
#include "committer/state_view.h"
#include "endorsement/package_indexes.h"
#include "endorsement/system_chaincode.h"

namespace grapevine::services {

inline constexpr char kRichQueryFunction[] = "Query";

struct StateCall {
  const committer::StateView& state;
  const std::vector<std::string>& arguments;  // behind the function
  endorsement::AnswerRoom& room;  // A range or a history ends early, and sets what it needs, if it does not fit.
  std::shared_ptr<const endorsement::PackageIndexes> indexes{};  // for a rich query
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

// Adds "value" if the bytes are UTF-8, and else "valueBase64".
void AddStateValue(base::ByteView value, nlohmann::json& description);

// Returns null if there is no such function.
const StateFunction* FindStateFunction(const std::string& chaincode, const std::string& function);

}  // namespace grapevine::services
