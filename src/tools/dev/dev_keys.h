// The keys and certificates of a development network. They follow from a seed in its folder, so they are the same at
// each start there, and different in every other folder. MakeKeys and WriteKeys block on the disk.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "dev/dev_layout.h"
#include "testnet/network.h"

namespace grapevine::tools {

// This text ends each line about a certificate whose root the network does not know.
inline constexpr char kOtherKeysRemedy[] =
    "; if it is from the wallet of an earlier start, empty the wallet and enrol again: a network has new keys at each "
    "start, unless it is kept in a --folder";

struct DevKeys {
  testnet::NetworkConfig config;                               // has the seed and the certificates' validity
  std::map<std::string, testnet::Organization> organizations;  // by MSP id; `ca` is an organisation's root

  // Precondition: the node is one of the plan.
  const testnet::Member& Of(const DevNode& node) const;
  // Returns the TLS key and certificate of an organisation's certificate authority. Precondition: it has one.
  testnet::Member AuthorityServer(const DevOrganization& organization) const;
};

base::Result<DevKeys> MakeKeys(const DevLayout& layout, const DevPlan& plan);

// Writes the organisations' folders and the homes of their certificate authorities, and returns warnings. If an
// organisation's folder has keys or certificates that the network did not make, it writes nothing: kInvalid.
base::Result<std::vector<std::string>> WriteKeys(const DevLayout& layout, const DevPlan& plan, const DevKeys& keys);

}  // namespace grapevine::tools
