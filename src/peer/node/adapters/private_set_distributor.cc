// Only released programs call these functions.
#include "node/applications/private_set_distributor.h"

#include <utility>

namespace grapevine::node {

std::optional<base::Handle> PrivateSetDistributor::AwaitCommitted(const std::string& channel, std::uint64_t height,
                                                                  std::function<void()> done) {
  const auto found = channels_.find(channel);
  if (found == channels_.end() || found->second->IsSettled(height)) return std::nullopt;
  return found->second->AwaitSettled(height, std::move(done));
}

base::Result<void> PrivateSetDistributor::CheckComplete(const std::string& channel, std::uint64_t height,
                                                        base::ByteView chaincode, base::ByteView collection) const {
  const auto found = channels_.find(channel);
  return found == channels_.end() ? base::Result<void>() : found->second->CheckComplete(height, chaincode, collection);
}

}  // namespace grapevine::node
