// Rehearses an update as one user of a running network: whether that user's signature counts, whose signatures are
// still missing, and what harm the update would do. The calls block, and change nothing in the network.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "reconfig/channel_access.h"
#include "reconfig/harm.h"
#include "reconfig/signers.h"

namespace grapevine::tools::reconfig {

struct UserRehearsal {
  ordering::ChannelRulesPtr next;
  std::string user_name;
  std::vector<std::string> signed_by;     // These members have signed so far.
  std::vector<msp::IdentityPtr> signers;  // These members will have signed once the user has.
  std::size_t void_signatures = 0;        // These signatures are repeated, wrong or not a member's.
  bool signs = false;                     // The user's signature counts, and the update lacks it.
  bool is_writer = false;                 // Orderers take updates from the user.
  std::set<std::string> missing;          // These policies are not satisfied once the user has signed.
  FurtherSigners further;
};

// Returns the path of the policy that the sender of an update must satisfy.
std::string WritersPath(const ordering::ChannelRules& current);

// Fails if the update does not fit the channel, or if the user is no administrator. Any member may handle an update
// from a file that has all its signatures.
base::Result<UserRehearsal> RehearseAsUser(ChannelAccess& access, const ordering::ChannelRules& current,
                                           const SignedUpdate& update, bool is_from_file);

// Works like FindHarm, and asks the network for what the configuration does not tell.
Harm FindHarmInNetwork(ChannelAccess& access, const ordering::ChannelRules& current, const SignedUpdate& update,
                       const UserRehearsal& rehearsal);

}  // namespace grapevine::tools::reconfig
