// Examines a network that has healed: it must be as good as new (scenario/README.md#after-healing).
#pragma once

#include <functional>

#include "scenario/inspection_meter.h"
#include "scenario/wire_check.h"

namespace grapevine::scenario {

// Runs the world for some more time, orders further blocks, and reports to `meter`. Does nothing while a fault lasts,
// other than that whole organisations have gone. `advance` runs the world for a moment, and returns false to interrupt.
void RunCheckup(Stage& stage, const WireCheck& wire, InspectionMeter& meter, const std::function<bool()>& advance);

}  // namespace grapevine::scenario
