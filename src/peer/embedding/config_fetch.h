// Fetches a configuration block that gossip no longer holds, from the ledger of another peer.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "channel/gossip_service.h"

namespace grapevine::embedding {

// Asks one peer after another until it is destroyed. `gossip` must outlive it. Use it on one executor.
class ConfigFetch {
 public:
  // `answered` gets at most one unverified block for each request, and may destroy this object.
  ConfigFetch(base::Environment environment, channel::GossipService& gossip, std::string channel, std::uint64_t number,
              std::function<void(const msp::Block&)> answered);

  std::uint64_t number() const { return number_; }

 private:
  void Ask();

  base::Environment environment_;
  channel::GossipService& gossip_;
  std::string channel_;
  std::uint64_t number_;
  std::set<wire::PkiId> asked_;  // These peers have not answered yet.
  base::Handle answers_;
  base::Handle timer_;
};

}  // namespace grapevine::embedding
