// The steps of Fabric's chaincode lifecycle, as an administrator takes them at a peer.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "client/peer_client.h"
#include "peer/lifecycle/lifecycle.pb.h"

namespace grapevine::tools {

// What organisations agree upon: name, sequence, version, policy and collections.
using ChaincodeTerms = ::lifecycle::CheckCommitReadinessArgs;

inline constexpr char kDefaultEndorsementPolicy[] = "/Channel/Application/Endorsement";

// Returns version 1.0 with Fabric's defaults, and with the sequence 0.
ChaincodeTerms DefaultTerms(const std::string& name);

// Returns a serialised common.ApplicationPolicy as its signature policy's text, or as the path that it refers to.
std::string ApplicationPolicyText(const std::string& bytes);

// Returns the argument of ApproveChaincodeDefinitionForMyOrg. An empty package id means that the organisation agrees,
// but runs nothing itself.
std::string ApprovalArgument(const ChaincodeTerms& terms, const std::string& package_id);

inline ChaincodeRequest LifecycleRequest(std::string channel, const char* function, std::string argument) {
  return {.channel = std::move(channel), .chaincode = "_lifecycle", .arguments = {function, std::move(argument)}};
}

// Decodes what the lifecycle's `function` has returned.
template <typename Answer>
base::Result<Answer> ReadLifecycleAnswer(const char* function, const std::string& payload) {
  Answer answer;
  if (answer.ParseFromString(payload)) return answer;
  return base::Fail(base::ErrorCode::kInvalid, "the answer to {} cannot be read", function);
}

// Calls block, and fail, as those of PeerClient.
class LifecycleClient {
 public:
  struct Committed {
    ChaincodeTerms terms;
    std::map<std::string, bool> approvals;  // by MSP id
  };
  struct Approved {
    ChaincodeTerms terms;
    std::string package_id;  // empty: the approval names none
  };
  // The keys are MSP ids.
  struct Readiness {
    std::map<std::string, bool> approvals;
    // These are the parts in which an organisation's approval differs: EndorsementInfo, ValidationInfo or Collections.
    std::map<std::string, std::vector<std::string>> mismatches;
    // Fabric's peers before 3.0 report none, so that another approval looks like a missing one.
    bool reports_mismatches = false;
  };

  // `peer` must outlive it.
  LifecycleClient(PeerClient& peer, std::string channel) : peer_(peer), channel_(std::move(channel)) {}

  // Returns the ids of the installed packages.
  base::Result<std::vector<std::string>> Installed();
  // Returns the names of the chaincodes that the channel defines.
  base::Result<std::vector<std::string>> Defined();
  // Returns nothing if the channel has not defined the chaincode.
  base::Result<std::optional<Committed>> FindCommitted(const std::string& name);
  // Returns the approval of the peer's organisation for a sequence (0: the newest), or nothing.
  base::Result<std::optional<Approved>> FindApproved(const std::string& name, std::int64_t sequence = 0);
  // Returns whether the organisations have approved these terms, which must have the next sequence.
  base::Result<Readiness> CheckReadiness(const ChaincodeTerms& terms);

  // Returns the bytes of an installed package.
  base::Result<std::string> Download(const std::string& package_id);

  base::Result<void> Install(std::string package);
  base::Result<void> Approve(const ChaincodeTerms& terms, const std::string& package_id);
  base::Result<void> Commit(const ChaincodeTerms& terms, std::vector<std::string> endorsers);

 private:
  template <typename Answer>
  base::Result<Answer> Ask(const std::string& channel, const char* function, std::string argument);
  base::Result<void> Submit(const char* function, std::string argument, std::vector<std::string> endorsers);

  PeerClient& peer_;
  const std::string channel_;
};

}  // namespace grapevine::tools
