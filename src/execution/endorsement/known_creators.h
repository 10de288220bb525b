// Clients whose requests were in order, so that the certificate of each is read and verified once. Internal to the
// library and to services.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "msp/channel_config.h"
#include "msp/identity.h"
#include "msp/serialized_identity.h"

namespace grapevine::endorsement {

struct KnownCreator {
  std::string serialized;
  msp::IdentityPtr identity;  // deserialised by the configuration; null: not known
  bool asks_much = false;     // its key is worth being precomputed now
  bool may_propose = false;   // it is known to satisfy the policy for proposals
};

// Returns the known identity, with a precomputed key if it asks much and there is room for one. Run it on a worker.
msp::IdentityPtr IdentityOf(const KnownCreator& known);

// Holds the clients of one channel. Use it on one executor.
class KnownCreators {
 public:
  // Looks up the creator of another proposal. `config` is the one in force in its channel.
  KnownCreator Find(const msp::ChannelConfigPtr& config, base::ByteView serialized) {
    if (config_ != config) return {};
    const auto found = creators_.find(serialized);
    if (found == creators_.end()) return {};
    return {.serialized = found->first,
            .identity = found->second.identity,
            .asks_much = ++found->second.proposals % kManyProposals == 0,
            .may_propose = found->second.may_propose};
  }
  void Remember(const msp::ChannelConfigPtr& config, base::ByteView serialized, const msp::IdentityPtr& identity,
                bool may_propose = false) {
    if (serialized.size() > msp::kMaxIdentitySize) return;  // with text around the certificate it may be any
    if (std::exchange(config_, config) != config) creators_.clear();
    if (creators_.size() >= kMaxKnown) MakeRoom();
    Creator& creator = creators_[std::string(serialized)];
    creator.identity = identity;
    creator.may_propose = may_propose;
  }

 private:
  // Rare creators are forgotten here when there are more than this. The process still knows their identities.
  static constexpr std::size_t kMaxKnown = 1024;
  // A creator gets a precomputed key after this many proposals, or tries again if there was no room for it.
  static constexpr std::size_t kManyProposals = 400;

  struct Creator {
    msp::IdentityPtr identity;
    std::size_t proposals = 0;
    bool may_propose = false;
  };

  void MakeRoom();

  msp::ChannelConfigPtr config_;
  std::map<std::string, Creator, std::less<>> creators_;
};

}  // namespace grapevine::endorsement
