// Tells who has signed an update, who must still sign, and whether a policy has possible signers at all. Pure
// functions.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "client/policy_signers.h"
#include "msp/config_update.h"
#include "ordering/channel_rules.h"

namespace grapevine::app::reconfig {

// Returns the members whose signatures are right, each once.
std::vector<msp::IdentityPtr> ListSigners(const msp::ChannelConfig& config,
                                          const ::common::ConfigUpdateEnvelope& envelope);
// Returns "Admin@org1.example.com of Org1MSP".
std::string NameOf(const msp::Identity& signer);
// Returns null unless the serialised identity is a valid member of the channel.
msp::IdentityPtr FindMember(const msp::ChannelConfig& config, const std::string& identity);
bool IsAdministrator(const msp::ChannelConfig& config, const msp::Identity& member);
// Tells whether the member has a role that one of the policies asks for.
bool CountsFor(const ordering::ChannelRules& rules, const msp::Identity& member,
               const std::vector<msp::MissingSignatures>& missing);

// Both hold MSP ids.
struct FurtherSigners {
  std::set<std::string> sufficient;    // A signature of each completes the update.
  std::set<std::string> alternatives;  // Each can take the place of another one.
};
FurtherSigners FindFurtherSigners(const ordering::ChannelRules& rules, const std::vector<msp::IdentityPtr>& signers,
                                  const std::vector<msp::MissingSignatures>& missing);

// Accepts the principals for which an MSP of the channel has or can issue a certificate. `rules` must outlive the
// result.
HasSigner PossibleSigners(const ordering::ChannelRules& rules);

}  // namespace grapevine::app::reconfig
