// What a proposed chaincode definition must be, before organisations approve and commit it. Internal to the library.
//
// Pure functions; errors are those of Fabric's peers.
#pragma once

#include <string>

#include "base/result.h"
#include "msp/msp_manager.h"
#include "peer/collection.pb.h"

namespace grapevine::endorsement {

base::Result<void> CheckDefinition(const std::string& name, const std::string& version,
                                   const protos::CollectionConfigPackage& collections, const msp::MspManager& members);

// Collections stay as long as the chaincode, and keep their block-to-live.
base::Result<void> CheckCollectionsStay(const protos::CollectionConfigPackage& proposed,
                                        const protos::CollectionConfigPackage& committed);

}  // namespace grapevine::endorsement
