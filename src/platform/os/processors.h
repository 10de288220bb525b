// How many processors this process can keep busy.
#pragma once

#include <optional>

#include "os/control_groups.h"

namespace grapevine::runtime {

// Returns the processors of the affinity mask, which the kernel keeps within the cpuset, or the CPU quota if that is
// less; at least 1. Reads files; any thread.
unsigned UsableProcessors();

// Returns the smallest CPU quota of the process's control groups, rounded up; nothing if they have none.
std::optional<unsigned> ReadProcessorQuota(const ControlGroupFiles& files = {});

}  // namespace grapevine::runtime
