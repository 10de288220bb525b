// Decides what grapevine-dev.yaml says, from all that the readers have found (docs/develop/your-network.md). Only these
// functions weigh one source against another. They are pure, and are called in the order of their declarations.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "project/application_evidence.h"
#include "project/script_evidence.h"

namespace grapevine::tools::project {

struct Evidence {
  const ProjectFiles& files;
  std::set<std::string> chaincode_folders{};
  std::vector<ScriptCommand> commands{};
  ScriptEvidence scripts{};
  ApplicationEvidence application{};
};

// Replaces the network's channels, of which there is an unnamed one for each usable profile, and at least one.
// `other_profiles` are the remaining ones of configtx.yaml, such as that of the system channel.
void DecideChannels(const Evidence& evidence, const std::set<std::string>& other_profiles, FoundNetwork& network);
void DecideUsers(const Evidence& evidence, FoundNetwork& network);
void DecideChaincodes(const Evidence& evidence, FoundNetwork& network);
// Adds copies and names of key files, so that the application finds what it opens.
void DecidePaths(const Evidence& evidence, FoundNetwork& network);
// Adds a TODO for each name that the application asks for and that the network lacks.
void NoteUnmetNames(const Evidence& evidence, FoundNetwork& network);

// The following functions serve those above.

// Sets the policy, the collections and the first calls. `deployment` is null if no script deploys the chaincode.
void DecideDefinition(const Evidence& evidence, const Deployment* deployment, const FoundNetwork& network,
                      FoundChaincode& chaincode);
// Returns the names that the application clearly asks for, each once, and the most frequent first.
std::vector<Candidate> AskedNames(const std::vector<NameCandidate>& candidates);
bool IsMentioned(const std::vector<NameCandidate>& candidates, const std::string& name);
// Returns the comment on a name: without a mark if two sources agree, else a GUESS with the candidates that were not
// taken. `scripted` are the candidates of scripts and documents.
std::string ExplainName(const std::string& name, const std::vector<NameCandidate>& asked,
                        const std::vector<Candidate>& scripted, const std::set<std::string>& taken);
// Returns the length of the longest part that two names share, without words such as "channel".
std::size_t Resemblance(const std::string& a, const std::string& b);

}  // namespace grapevine::tools::project
