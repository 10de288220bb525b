#include "node/applications/private_set_distributor.h"

#include <fmt/format.h>

#include <utility>

namespace grapevine::node {

using base::ErrorCode;

void PrivateSetDistributor::AddChannel(const std::string& name, privatedata::PrivateData& private_data) {
  channels_.insert_or_assign(name, &private_data);
}

void PrivateSetDistributor::RemoveChannel(const std::string& name) {
  channels_.erase(name);
  for (auto& [id, distribution] : distributions_) {
    if (distribution.channel != name) continue;
    FailSoon(id, {ErrorCode::kCancelled, fmt::format("this peer has left channel {} meanwhile", name)});
  }
}

base::Handle PrivateSetDistributor::Distribute(const std::string& channel, const std::string& transaction_id,
                                               std::uint64_t height, std::vector<endorsement::DistributedSet> sets,
                                               std::move_only_function<void(base::Result<void>)> done) {
  const std::uint64_t id = next_++;
  Distribution& distribution = distributions_[id];
  distribution.channel = channel;
  distribution.done = std::move(done);
  if (const auto found = channels_.find(channel); found == channels_.end()) {
    FailSoon(id, {ErrorCode::kNotFound, fmt::format("this peer keeps no private data of channel {}: it has not joined "
                                                    "the channel, or has no store for it",
                                                    channel)});
  } else {
    std::vector<privatedata::EndorsedSet> endorsed;
    for (endorsement::DistributedSet& set : sets) {
      endorsed.push_back({.chaincode = std::move(set.chaincode),
                          .collection = std::move(set.collection),
                          .rwset = base::Bytes(std::move(set.rwset)),
                          .collection_config = base::Bytes(std::move(set.collection_config)),
                          .client = std::move(set.client),
                          .client_organization = std::move(set.client_organization)});
    }
    distribution.step =
        found->second->Distribute(transaction_id, height, std::move(endorsed),
                                  [this, id](base::Result<void> outcome) { End(id, std::move(outcome)); });
  }
  return base::Handle(lifetime_.Guard([this, id] { distributions_.erase(id); }));
}

base::Result<std::optional<base::Handle>> PrivateSetDistributor::AwaitSets(const std::string& channel,
                                                                           const endorsement::NeededSets& sets,
                                                                           Awaited done) {
  const auto found = channels_.find(channel);
  if (found == channels_.end()) return std::nullopt;
  return found->second->AwaitSets({sets.chaincode, sets.collection}, sets.first, sets.last, std::move(done));
}

// The error takes the place of what is under way.
void PrivateSetDistributor::FailSoon(std::uint64_t id, base::Error error) {
  distributions_.at(id).step = executor_.After(
      base::Duration::zero(), [this, id, error = std::move(error)] { End(id, std::unexpected(error)); });
}

void PrivateSetDistributor::End(std::uint64_t id, base::Result<void> outcome) {
  auto ended = distributions_.extract(id);
  ended.mapped().done(std::move(outcome));
}

}  // namespace grapevine::node
