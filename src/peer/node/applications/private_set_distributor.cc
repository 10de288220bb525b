#include "node/applications/private_set_distributor.h"

#include <utility>

namespace grapevine::node {

base::Handle PrivateSetDistributor::Distribute(const std::string& channel, const std::string& transaction_id,
                                               std::uint64_t height, std::vector<endorsement::DistributedSet> sets,
                                               std::move_only_function<void(base::Result<void>)> done) {
  privatedata::PrivateData* const private_data = find_(channel);
  if (private_data == nullptr) {
    return executor_.After({}, [channel, done = std::move(done)]() mutable {
      done(base::Fail(
          base::ErrorCode::kNotFound,
          "this peer keeps no private data of channel {}: it has not joined the channel, or has no store for it",
          channel));
    });
  }
  std::vector<privatedata::EndorsedSet> endorsed;
  for (endorsement::DistributedSet& set : sets) {
    endorsed.push_back({.chaincode = std::move(set.chaincode),
                        .collection = std::move(set.collection),
                        .rwset = base::Bytes(std::move(set.rwset)),
                        .collection_config = base::Bytes(std::move(set.collection_config)),
                        .client = std::move(set.client),
                        .client_organization = std::move(set.client_organization)});
  }
  return private_data->Distribute(transaction_id, height, std::move(endorsed), std::move(done));
}

base::Result<std::optional<base::Handle>> PrivateSetDistributor::AwaitSets(const std::string& channel,
                                                                           const endorsement::NeededSets& sets,
                                                                           Awaited done) {
  privatedata::PrivateData* const private_data = find_(channel);
  if (private_data == nullptr) return std::nullopt;
  return private_data->AwaitSets({sets.chaincode, sets.collection}, sets.first, sets.last, std::move(done));
}

}  // namespace grapevine::node
