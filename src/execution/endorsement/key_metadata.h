// Metadata of keys: names with values, of which one is the key's own endorsement policy. Internal to the library.
//
// Pure functions, any thread.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"

namespace grapevine::endorsement {

inline constexpr base::ByteView kPolicyEntry = "VALIDATION_PARAMETER";

// Splits state::StoredValue::metadata into its entries, sorted by name.
std::vector<std::pair<std::string, std::string>> MetadataEntries(base::ByteView metadata);
// A serialised common.SignaturePolicyEnvelope, empty if the key's policy was removed. Nothing if it never had one.
std::optional<std::string> FindPolicy(base::ByteView metadata);

}  // namespace grapevine::endorsement
