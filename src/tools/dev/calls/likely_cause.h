// Guesses why two executions of one transaction have made different values. Pure functions.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/bytes.h"
#include "base/executor.h"

namespace grapevine::tools {

enum class Cause : std::uint8_t { kUnknown, kClock, kRandom, kOrder, kCounter, kPeer };

// Looks at the words in which the values first differ. A number is taken for a time if it is near `now`.
Cause GuessCause(base::ByteView first, base::ByteView second, base::WallTime now);
// Names the cause and its remedy, for the chaincode's developer.
std::string_view DescribeCause(Cause cause);

}  // namespace grapevine::tools
