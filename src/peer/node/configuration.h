// The library `config` under the names that programs which embed a peer know it by: node::Configuration and all others.
#pragma once

#include "config/configuration.h"

namespace grapevine::node {

using namespace config;  // NOLINT: the purpose of this header

}  // namespace grapevine::node
