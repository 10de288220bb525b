// How many processors a peer uses (docs/operate/sizing.md). Any thread.
#pragma once

#include <cstddef>

#include "config/configuration.h"
#include "os/processors.h"

namespace grapevine::runtime {

// Returns `grapevine.processors` if that is set, and otherwise UsableProcessors.
inline std::size_t ProcessorsToUse(const config::Configuration& configuration) {
  return configuration.processors > 0 ? configuration.processors : UsableProcessors();
}

}  // namespace grapevine::runtime
