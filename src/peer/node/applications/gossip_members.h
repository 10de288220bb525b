// The peers that gossip knows, as services see them.
#pragma once

#include <string>
#include <vector>

#include "channel/gossip_service.h"
#include "services/members.h"

namespace grapevine::node {

// Borrows the service. One executor.
class GossipMembers final : public services::Members {
 public:
  explicit GossipMembers(channel::GossipService& gossip) : gossip_(gossip) {}

  std::vector<services::Member> OfChannel(const std::string& channel) const override;
  std::vector<services::Member> Known() const override;

 private:
  services::Member Describe(const membership::Member& member) const;
  services::Member DescribeSelf() const;

  channel::GossipService& gossip_;
};

}  // namespace grapevine::node
