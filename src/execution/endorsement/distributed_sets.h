// Private sets with what says who may have them. Internal to the library.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "endorsement/collections.h"
#include "endorsement/private_set_sink.h"
#include "endorsement/read_write_set_builder.h"
#include "state/state_reader.h"

namespace grapevine::endorsement {

// `state` is the one on which they were simulated; `organization` is the peer's. On a worker.
base::Result<std::vector<DistributedSet>> DescribeSets(const state::StateReader& state, std::vector<PrivateSet> sets,
                                                       const std::string& organization,
                                                       const ImplicitCollections& implicit);

}  // namespace grapevine::endorsement
