// How much memory the control groups of this process allow it.
#pragma once

#include <cstdint>
#include <optional>

#include "os/control_groups.h"

namespace grapevine::runtime {

// Returns the smallest memory limit, in bytes, of the process's control groups (version 1 or 2) and of their parents;
// nothing if they have none. Reads files; any thread.
std::optional<std::uint64_t> ReadMemoryLimit(const ControlGroupFiles& files = {});

}  // namespace grapevine::runtime
