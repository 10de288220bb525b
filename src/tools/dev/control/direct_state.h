// Sets and reads the state of a development network without calling a chaincode. The functions block on the disk, and
// the first two also run the waiter's loop.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "client/decoding/state_report.h"
#include "dev/control/state_file.h"
#include "dev/dev_nodes.h"
#include "peer/collection.pb.h"

namespace grapevine::tools {

// Commits the entries in transactions of at most 100,000, which are signed with the keys of all peers of the channel.
// All are checked before a peer or the orderer gets anything, and an error names the faulty entry. Returns {"written",
// "deleted", "id", "block"}, with the last transaction and its block. Without entries there is no transaction.
base::Result<nlohmann::json> LoadDevState(const DevWorld& world, DevNodes& nodes, const std::string& channel,
                                          const std::string& chaincode, StateFileEntries entries);

// Answers as DescribeKeys, with the values of a collection that a member's peer holds. `organization` may be empty.
base::Result<nlohmann::json> DescribePrivateKeys(const DevWorld& world, const DevNodes& nodes,
                                                 const KeysQuestion& question, const std::string& collection,
                                                 const std::string& organization);

// Returns the collections of a chaincode's committed definition. kNotFound if there is no such definition.
base::Result<protos::CollectionConfigPackage> ReadCommittedCollections(const DevWorld& world, const DevNodes& nodes,
                                                                       const std::string& channel,
                                                                       const std::string& chaincode);

}  // namespace grapevine::tools
