// Whether a channel has agreed upon a private data collection.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/handle.h"
#include "committer/committer.h"

namespace grapevine::committer {

// `done` gets, as an event of its own, whether the collection is certainly not defined after `height` blocks or later:
// false if it is, or if it cannot be told. Destroying the handle suppresses it. Nothing, and no `done`, while fewer
// blocks are validated: the peer that names the collection may know more.
std::optional<base::Handle> LooksUndefined(const Committer& committer, state::StateDatabase database,
                                           std::string chaincode, std::string collection, std::uint64_t height,
                                           std::move_only_function<void(bool undefined)> done);

}  // namespace grapevine::committer
