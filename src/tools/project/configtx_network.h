// The organisations and nodes of a project that has a configtx.yaml, completed from its Compose and cryptogen files.
// The rules are in docs/develop/your-network.md. Pure functions.
#pragma once

#include <string>
#include <vector>

#include "project/compose_choice.h"
#include "project/configtx.h"
#include "project/found_network.h"
#include "project/project_files.h"

namespace grapevine::tools::project {

// `profiles` are those of the channels, and `later` are organisations that other files define for adding to a channel,
// with the file of each. The result has no channels yet. A Compose or cryptogen file that is wrong becomes a note.
FoundNetwork NetworkOfConfigtx(const ProjectFiles& files, const Configtx& configtx,
                               const std::vector<Profile>& profiles, const std::vector<Configtx>& later,
                               const ComposeChoice& compose);

}  // namespace grapevine::tools::project
