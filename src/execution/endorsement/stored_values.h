// Values without the version in which they stand. Internal to the library.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "base/result.h"
#include "state/state_reader.h"

namespace grapevine::endorsement {

inline base::Result<std::optional<std::string>> ValueOf(base::Result<std::optional<state::StoredValue>> stored) {
  if (!stored) return std::unexpected(stored.error());
  return *stored ? std::optional(std::move((*stored)->value)) : std::nullopt;
}

}  // namespace grapevine::endorsement
