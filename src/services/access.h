// Checks access to the resources of a channel. Pure functions over immutable configurations: run them on workers.
#pragma once

#include <string>

#include "base/executor.h"
#include "base/result.h"
#include "msp/channel_config.h"
#include "msp/policy.h"

namespace grapevine::services {

// Path of the policy that the channel's ACLs name for `resource` ("event/Block"); `policy` of the application group if
// they name none.
std::string PolicyOf(const msp::ChannelConfig& config, const std::string& resource,
                     const std::string& policy = "Readers");

// When the identity expires that signed `request`: it satisfies the policy at this path. kDenied or kNotFound with the
// reason if not.
base::Result<base::WallTime> CheckPolicy(const msp::ChannelConfig& config, const std::string& policy,
                                         const msp::SignedData& request);

// When the identity expires that signed `request`: it satisfies the policy of `resource`. kDenied or kNotFound with the
// reason if not.
base::Result<base::WallTime> CheckAccess(const msp::ChannelConfig& config, const std::string& resource,
                                         const msp::SignedData& request, const std::string& policy = "Readers");

}  // namespace grapevine::services
