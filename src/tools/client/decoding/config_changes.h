// Describes how two configurations of a channel differ, for `tx`, the web UI and the signers of an update. Pure
// functions.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "common/configtx.pb.h"

namespace grapevine::tools {

// Returns an object for each setting that differs, with the printable texts "path", "removed" and "added". The last two
// are lists. What does not decode is shown as bytes.
std::vector<nlohmann::json> DescribeConfigChanges(const common::ConfigGroup& before, const common::ConfigGroup& after);
// Returns "MAJORITY Admins" or "OR('Org1MSP.admin')".
std::string ChannelPolicyText(const common::Policy& policy);
// Returns the beginning of the SHA-256 hash in hexadecimal.
std::string ShortHashOf(base::ByteView bytes);

}  // namespace grapevine::tools
