// Keeps the name under which node::CallGate was released.
#pragma once

#include "node/applications/call_gate.h"

namespace grapevine::runtime {

using CallGate = node::CallGate;

}  // namespace grapevine::runtime
