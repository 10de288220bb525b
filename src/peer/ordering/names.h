// The rules for the names of channels and of the elements of a configuration. The functions are pure.
#pragma once

#include <string_view>

#include "base/result.h"

namespace grapevine::ordering {

// A channel's name matches [a-z][a-z0-9.-]* and has at most 249 characters. The error is kInvalid.
base::Result<void> CheckChannelName(std::string_view name);
// The name of a group, value or policy matches [a-zA-Z0-9.-]+, has at most 249 characters and is neither . nor ..
base::Result<void> CheckElementName(std::string_view name);

}  // namespace grapevine::ordering
