// The rules for the names of channels. The function is pure.
#pragma once

#include <string_view>

#include "base/result.h"

namespace grapevine::ledger {

// A channel's name matches [a-z][a-z0-9.-]* and has at most 249 characters. The error is kInvalid.
base::Result<void> CheckChannelName(std::string_view name);

}  // namespace grapevine::ledger
