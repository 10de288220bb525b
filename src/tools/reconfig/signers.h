// Tells who has signed an update, who must still sign, and whether a policy has possible signers at all. Pure
// functions.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "client/policy_signers.h"
#include "msp/config_update.h"
#include "msp/msp_config.pb.h"
#include "ordering/channel_rules.h"

namespace grapevine::tools::reconfig {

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

// The identities that the MSPs of a channel have or can issue. `rules` must outlive the object.
class PossibleSigners {
 public:
  explicit PossibleSigners(const ordering::ChannelRules& rules);

  bool Has(const ::common::MSPPrincipal& principal) const;
  // Tells whether they satisfy a policy together. An administrator whom an MSP lists counts once.
  bool CanSatisfy(const std::string& path) const;
  // Returns for each MSP id the roles in which one signature satisfies a policy, such as "administrators".
  std::map<std::string, std::set<std::string>> ListEntitled(const std::string& path) const;

 private:
  bool CanIssue(const ::common::MSPPrincipal& principal) const;
  bool IsListed(const ::common::MSPPrincipal& principal) const;

  const ordering::ChannelRules& rules_;
  std::map<std::string, ::msp::FabricMSPConfig> msps_;
  std::vector<HasSigner> listed_;  // one for each listed administrator
};

inline constexpr char kAdministrators[] = "administrators";
inline constexpr char kOrderers[] = "orderers";
inline constexpr char kReadersPath[] = "/Channel/Readers";
inline constexpr char kWritersPath[] = "/Channel/Writers";

}  // namespace grapevine::tools::reconfig
