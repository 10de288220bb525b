// The definition of a chaincode, as Fabric's lifecycle chaincode commits it.
#pragma once

#include <string>
#include <vector>

#include "testnet/transactions.h"

namespace grapevine::testnet {

// Version 1, sequence 1, under the channel's endorsement policy: what `peer lifecycle chaincode commit` gives without
// further options. `organizations` are the MSP ids of the channel. None of them has approved it, since nobody could
// give the private data of an approval; each may do so afterwards. `collections`: serialised
// protos.CollectionConfigPackage.
Invocation CommitDefinition(const std::string& chaincode, const std::vector<std::string>& organizations,
                            const std::string& collections = {});

// The key in which every transaction of the chaincode reads that its definition is still the same.
std::string SequenceKey(const std::string& chaincode);

}  // namespace grapevine::testnet
