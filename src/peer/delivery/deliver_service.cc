#include "delivery/deliver_service.h"

#include <utility>

#include "base/access_table.h"
#include "delivery/seek_request.h"

namespace grapevine::delivery {

base::Handle BlockChain::ReadResponse(std::uint64_t number, bool headers_only,
                                      std::move_only_function<void(base::Result<base::Bytes>)> done) {
  return Read(number, [headers_only, done = std::move(done)](base::Result<base::Bytes> block) mutable {
    if (!block) return done(std::move(block));
    done(BlockResponse(headers_only ? WithoutData(*block) : *block));
  });
}

DeliverService::DeliverService(const base::Environment& environment, base::Server& server, DeliverServiceConfig config)
    : streams_(environment, server, config) {
  streams_.Serve({.path = ServedTo(base::Audience::kChannelPolicy, methods::kOrdererDeliver)},
                 [this](const std::string& channel) {
                   const auto found = chains_.find(channel);
                   return found == chains_.end() ? nullptr : found->second;
                 });
}

void DeliverService::AddChannel(std::string channel, BlockChain& chain) { chains_[std::move(channel)] = &chain; }

void DeliverService::RemoveChannel(const std::string& channel) {
  chains_.erase(channel);
  streams_.EndStreams(channel);
}

}  // namespace grapevine::delivery
