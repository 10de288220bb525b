// Says what a file is that people take for a channel's block, and what makes the block of it. Pure functions.
#pragma once

#include <string>

#include "base/bytes.h"

namespace grapevine::msp {

// Describes bytes that are not a configuration block: "it is JSON, ...", "block 7 is not a configuration block".
std::string DescribeNonConfigBlock(base::ByteView bytes);

}  // namespace grapevine::msp
