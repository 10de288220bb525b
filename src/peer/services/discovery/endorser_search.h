// Finds the peers that can endorse a transaction.
#pragma once

#include <string>
#include <vector>

#include "base/random.h"
#include "base/result.h"
#include "msp/channel_config.h"
#include "services/discovery/endorsement_layouts.h"
#include "services/discovery/endorsement_terms.h"
#include "services/members.h"

namespace discovery {
class EndorsementDescriptor;
class Peer;
}  // namespace discovery

namespace grapevine::services {

// Describes a peer in the form that applications get.
discovery::Peer DescribePeer(const Member& member);

// A member of the channel, and who it is under the configuration in force.
struct Candidate {
  Member member;
  // Null if it is not known yet: the code that needs it fills it in, which takes longer than all else here.
  msp::IdentityPtr identity{};
};

// Returns the candidates that have all chaincodes and may read the private data. Any thread.
std::vector<const Candidate*> FindQualified(const EndorsementTerms& terms, const msp::ChannelConfig& config,
                                            std::vector<Candidate>& candidates);

// The ways in which they can satisfy the policies.
struct Combinations {
  std::vector<const Candidate*> endorsers;
  std::vector<EndorserGroups::Endorsers> groups;  // groups of indices into `endorsers`
  std::vector<Layout> layouts;                    // the smallest first; at least one
};
// kNotFound with the reason if there is none. Any thread.
base::Result<Combinations> FindCombinations(const EndorsementTerms& terms, const msp::ChannelConfig& config,
                                            std::vector<Candidate>& candidates, const LayoutLimits& limits,
                                            base::Random random);

// Returns the result of FindCombinations in the form that applications get.
base::Result<discovery::EndorsementDescriptor> FindEndorsers(const EndorsementTerms& terms,
                                                             const msp::ChannelConfig& config,
                                                             std::vector<Candidate>& candidates,
                                                             const LayoutLimits& limits, base::Random random);

}  // namespace grapevine::services
