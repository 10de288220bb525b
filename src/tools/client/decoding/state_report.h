// Keys of the world state, as a running peer or a remote ledger has them.
#pragma once

#include <cstddef>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "base/result.h"
#include "committer/validated_blocks.h"

namespace grapevine::tools {

struct StateQuestion {
  std::string channel;
  std::string chaincode;
  std::string key;
  bool with_history = false;
};

// Returns the JSON that admin_protocol.h describes. kNotFound if the key does not exist, unless its history is asked
// for and there is one. Blocks on the disk.
base::Result<nlohmann::json> DescribeKey(const committer::StateView& blocks, const StateQuestion& question);

struct KeysQuestion {
  std::string channel;
  std::string chaincode;
  std::string prefix{};
  std::string start{};
  // An answer ends when it has reached one of these bounds.
  std::size_t max_keys = 1000;
  std::size_t max_bytes = 4UL << 20;
};

// Returns the JSON of kAdminKeys. kNotFound if the chaincode is not defined. Blocks on the disk.
base::Result<nlohmann::json> DescribeKeys(const committer::StateView& blocks, const KeysQuestion& question);

}  // namespace grapevine::tools
