// Finds where characters begin. Internal to the library.
#pragma once

#include "base/bytes.h"

namespace grapevine::query {

// Whether what a reader takes for a character may begin here: it does not with an accent for the one before.
bool BeginsCharacter(base::ByteView text);

}  // namespace grapevine::query
