// Sets and reads the state of a development network without calling a chaincode. The functions block on the disk, and
// the first two also run the waiter's loop.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "dev/control/state_file.h"
#include "dev/dev_nodes.h"
#include "host/state_report.h"
#include "peer/collection.pb.h"

namespace grapevine::app {

// Commits the entries in one transaction, which is signed with the keys of all peers of the channel, and returns
// {"written", "deleted", "id", "block"}. Without entries there is no transaction. An error names the faulty entry.
base::Result<nlohmann::json> LoadDevState(const DevWorld& world, DevNodes& nodes, const std::string& channel,
                                          const std::string& chaincode, const std::vector<StateFileEntry>& entries);

// Answers as DescribeKeys, with the values of a collection that a member's peer holds. `organization` may be empty.
base::Result<nlohmann::json> DescribePrivateKeys(const DevWorld& world, const DevNodes& nodes,
                                                 const KeysQuestion& question, const std::string& collection,
                                                 const std::string& organization);

// Returns the collections of a chaincode's committed definition. kNotFound if there is no such definition.
base::Result<protos::CollectionConfigPackage> ReadCommittedCollections(const DevWorld& world, const DevNodes& nodes,
                                                                       const std::string& channel,
                                                                       const std::string& chaincode);

}  // namespace grapevine::app
