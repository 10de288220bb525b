// What peers that keep their state in CouchDB refuse to write: their document format needs some names for itself
// (docs/protocol/validation.md#couchdb).
//
// Pure functions, any thread.
#pragma once

#include "base/bytes.h"
#include "base/result.h"
#include "state/read_write_set.h"

namespace grapevine::state {

// One write; an empty value deletes the key. kInvalid with the words of Fabric's peers.
base::Result<void> CheckCouchDb(base::ByteView key, base::ByteView value);

// False: INVALID_WRITESET (24).
bool SuitsCouchDb(const ReadWriteSet& set);

}  // namespace grapevine::state
