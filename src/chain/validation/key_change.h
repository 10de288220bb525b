// What transactions did to a key.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "state/state_reader.h"

namespace grapevine::validation {

struct KeyChange {
  state::Version version;
  std::string transaction_id;
  // The transaction's timestamp in seconds since 1970, which its client may set to anything; nothing if it has none.
  std::optional<std::int64_t> seconds;
  std::optional<std::string> value;  // nothing: the key was deleted
  std::int32_t nanoseconds = 0;      // beyond `seconds`
};

struct KeyHistory {
  std::vector<KeyChange> changes;  // newest first
  // Nothing is left out. A ledger that begins with a snapshot does not know what came before.
  bool is_complete = true;
};

// Finds the change in a valid transaction, a serialised common.Envelope, that wrote the key. If it wrote the key
// several times, the first write counts, as in Fabric's history.
KeyChange FindKeyChange(base::ByteView transaction, base::ByteView chaincode, base::ByteView key,
                        const state::Version& version);

}  // namespace grapevine::validation
