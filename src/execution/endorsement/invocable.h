// Whether a chaincode can be invoked here, and how: what the channel has defined, what the own organisation has
// approved, what is installed. On workers.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/result.h"
#include "chaincode/definition.h"
#include "chaincode/installed_packages.h"
#include "endorsement/simulation.h"
#include "msp/channel_config.h"

namespace grapevine::endorsement {

struct InvocableChaincode {
  std::string package_id;
  std::string version;
  std::string endorsement_plugin;
  bool init_required = false;
  std::int64_t sequence = 0;  // the definition's sequence

  friend bool operator==(const InvocableChaincode&, const InvocableChaincode&) = default;
};

// The channel's definition becomes part of what the transaction reads. Errors are the reasons that clients get.
base::Result<InvocableChaincode> FindInvocable(Simulation& simulation, const msp::ChannelConfig& config,
                                               const std::string& organization, const chaincode::PackageList& packages,
                                               const std::string& name);

// Records the same reads as FindInvocable, for a chaincode that is already known to be invocable.
base::Result<void> RecordDefinition(Simulation& simulation, const std::string& name);

// The installed package that runs here for a definition, by what the own organisation has approved; errors as above.
// Nothing is recorded.
base::Result<std::string> FindPackage(const state::StateReader& state, const msp::ChannelConfig& config,
                                      const std::string& organization, const chaincode::PackageList& packages,
                                      const std::string& name, const chaincode::Definition& definition);

// Returns the installed package that the organisation has approved for a sequence, which need not be committed. The id
// is empty if there is none.
base::Result<std::string> FindApprovedPackage(const state::StateReader& state, const std::string& organization,
                                              const chaincode::PackageList& packages, const std::string& name,
                                              std::int64_t sequence);

// Lists the chaincodes that a channel has defined, by name.
base::Result<std::map<std::string, chaincode::Definition>> ListDefinitions(const state::StateReader& state);

// All that are defined in a channel and run here, by name.
base::Result<std::map<std::string, InvocableChaincode>> ListInvocable(const state::StateReader& state,
                                                                      const msp::ChannelConfig& config,
                                                                      const std::string& organization,
                                                                      const chaincode::PackageList& packages);

// Whether the chaincode takes the invocation, which may be that of its Init: once for each version, if the definition
// asks for it.
base::Result<void> CheckInit(Simulation& simulation, const std::string& name, const InvocableChaincode& chaincode,
                             bool is_init);

}  // namespace grapevine::endorsement
