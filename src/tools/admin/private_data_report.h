// The private data that a running node has and lacks: for the admin socket.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <set>
#include <string>

#include "base/result.h"
#include "node/channel.h"

namespace grapevine::tools {

// A snapshot of a channel's private data status, which a worker job can own.
struct PrivateDataFacts {
  std::string channel;
  std::uint64_t height = 0;
  privatestore::StoreUse pushed;
  privatestore::CollectionUses collections;
  std::map<privatestore::CollectionName, std::set<std::string>> asked;  // endpoints or PKI-IDs
  std::optional<privatestore::StoreLoss> loss;
  std::optional<privatestore::CommittedReader> store;
  std::shared_ptr<const committer::ValidatedBlocks> shown{};  // Applications read this state.
  privatestore::Unerased unerased{};
  bool is_unerased_at_fabric = false;  // The Fabric peer's stores in a shared folder may have removed values.
  std::set<privatestore::CollectionName> prolonging{};  // The unreachable holders of these keep blocks waiting.
};

// The node keeps private data of the channel.
PrivateDataFacts FindPrivateDataFacts(node::Channel& peer, const channel::GossipService& gossip,
                                      const std::string& channel);

// Returns the JSON that admin_protocol.h describes. Blocks on the disk.
base::Result<nlohmann::json> DescribePrivateData(const PrivateDataFacts& facts);
// Does the same for one collection, whose keys it checks even in blocks that the store has yet to look at.
base::Result<nlohmann::json> DescribePrivateLoss(const PrivateDataFacts& facts,
                                                 const privatestore::CollectionName& collection);

}  // namespace grapevine::tools
