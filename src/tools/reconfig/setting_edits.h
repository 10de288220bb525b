// Edits a channel's anchor peers, batches, ACLs, policies and capabilities. Pure functions; their errors are kInvalid.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "reconfig/config_parts.h"

namespace grapevine::tools::reconfig {

base::Result<void> SetAnchorPeers(Draft& draft, const std::string& msp_id, const std::vector<std::string>& addresses);

// A limit that is not set stays as it is.
struct BatchLimits {
  std::optional<std::uint32_t> transactions{};
  std::optional<std::uint32_t> max_bytes{};
  std::optional<std::uint32_t> preferred_bytes{};
};
// Both also set the options of the consensus if that is BFT.
base::Result<void> SetBatchSize(Draft& draft, const BatchLimits& limits);
base::Result<void> SetBatchTimeout(Draft& draft, const std::string& timeout);

base::Result<void> SetAcl(Draft& draft, const std::string& resource, const std::string& policy);
// `path` is like /Channel/Application/Admins, and `rule` is a signature policy or like "MAJORITY Admins".
base::Result<void> SetPolicy(Draft& draft, const std::string& path, const std::string& rule);
// `section` is channel, orderer or application, in any case.
base::Result<void> AddCapability(Draft& draft, const std::string& section, const std::string& name);

}  // namespace grapevine::tools::reconfig
