// Finds the harm that a legal configuration would do to a running channel
// (docs/operate/changing-a-channel.md#what-is-refused). Pure functions.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/lifecycle_client.h"
#include "ordering/channel_rules.h"

namespace grapevine::tools::reconfig {

// What the configuration does not tell.
struct Surroundings {
  std::vector<msp::IdentityPtr> signers;  // of the update, with the user who is about to sign
  std::set<std::string> block_signers{};  // the serialised identities that have signed a recent block
  // The committed definitions are needed only if an organisation leaves. Not set: they could not be read.
  std::optional<std::vector<ChaincodeTerms>> chaincodes{};
};

// Each entry is a sentence without its full stop. Faults that the channel has already are left out.
struct Harm {
  std::vector<std::string> lasting;  // No later update could undo these.
  std::vector<std::string> passing;  // Each also says what ends it.
};

Harm FindHarm(const ordering::ChannelRules& current, const ordering::ChannelRules& next, const Surroundings& known);
// Tells whether an application organisation leaves.
bool LosesOrganization(const ordering::ChannelRules& current, const ordering::ChannelRules& next);

}  // namespace grapevine::tools::reconfig
