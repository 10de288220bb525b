// What `_lifecycle` tells of the chaincodes of a channel.
//
// Functions of what they read: a simulation that records it, or just the state. Results are serialised; errors have the
// words of Fabric's peers.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "chaincode/definition.h"
#include "peer/lifecycle/lifecycle.pb.h"

namespace grapevine::endorsement {

// The policy in the channel's configuration that applies to chaincodes without one of their own.
inline constexpr char kDefaultEndorsementPolicy[] = "/Channel/Application/Endorsement";

struct DefinitionReaders {
  chaincode::ReadKey definitions;  // the public state
  // What an organisation has approved: hashes of values.
  std::function<chaincode::ReadKey(const std::string& organization)> approved_hashes;
  chaincode::ReadKey approvals;            // by the peer's own organisation
  std::vector<std::string> organizations;  // MSP ids of the channel's application group
  std::string channel;
};

// Returns the definition that the arguments propose, with default plugins and policy for what they leave out. kInvalid
// if the collections do not decode.
base::Result<chaincode::Definition> ProposedDefinition(const ::lifecycle::CheckCommitReadinessArgs& arguments);

// The parts in which each organisation's approval differs. An empty list means that it has approved exactly this
// definition.
using Mismatches = std::map<std::string, std::vector<std::string>>;
base::Result<Mismatches> FindMismatches(const DefinitionReaders& readers, const std::string& name,
                                        const chaincode::Definition& definition);
// Finds the mismatches of the next definition. Fails if `definition` cannot be the next one.
base::Result<Mismatches> CheckNextDefinition(const DefinitionReaders& readers, const std::string& name,
                                             const chaincode::Definition& definition);
// lifecycle.CheckCommitReadinessResult.
std::string DescribeReadiness(const Mismatches& mismatches);

// lifecycle.QueryChaincodeDefinitionResult. kNotFound if the chaincode is not defined.
base::Result<std::string> DescribeDefinition(const DefinitionReaders& readers, const std::string& name);
// lifecycle.QueryChaincodeDefinitionsResult.
base::Result<std::string> DescribeDefinitions(const DefinitionReaders& readers, const std::vector<std::string>& names);

// lifecycle.QueryApprovedChaincodeDefinitionResult of a sequence; 0: the newest one.
base::Result<std::string> DescribeApproved(const DefinitionReaders& readers, const std::string& name,
                                           std::int64_t sequence);
// lifecycle.QueryApprovedChaincodeDefinitionsResult.
base::Result<std::string> DescribeAllApproved(const DefinitionReaders& readers,
                                              const std::vector<std::pair<std::string, std::int64_t>>& names);

}  // namespace grapevine::endorsement
