// Finds one write in a serialised read-write set without taking the whole set apart. Pure function, any thread.
#pragma once

#include "base/bytes.h"

namespace grapevine::state {

// Returns the value of the first write of a public key, which borrows from the set. It is empty if that write is a
// deletion or if there is none. The set is not checked: the result is meaningful if ParseReadWriteSet accepts it.
base::ByteView FindWrittenValue(base::ByteView serialized, base::ByteView name_space, base::ByteView key);

}  // namespace grapevine::state
