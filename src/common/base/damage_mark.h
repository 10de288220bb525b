// What an ordered index says of its own damage.
#pragma once

#include "base/bytes.h"

namespace grapevine::base {

// The key at which an index that has lost some of its content, and goes on with the rest, has another value after each
// time. Until then there is none. Users of an index keep nothing there.
inline constexpr ByteView kDamageMark("\0damaged", 8);

}  // namespace grapevine::base
