// Decides which steps of the chaincode lifecycle one organisation still has to take. Pure functions.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/lifecycle_client.h"
#include "common/configtx.pb.h"
#include "deploy/approval_search.h"

namespace grapevine::tools {

// What the chaincode's entry in grapevine-dev.yaml says, other than its collections.
struct ProjectTerms {
  std::string place{};                  // "FILE:LINE"
  std::optional<std::string> policy{};  // a serialised common.ApplicationPolicy
  bool is_init_required = false;
};

// What the administrator asks for. A field without a value keeps that of the organisation's pending approval, unless
// `sequence` is named; else the committed one; else it takes the project's, or Fabric's default.
struct DeploymentWish {
  std::string name{};
  std::string package_id{};
  std::optional<std::string> version{};
  std::optional<std::string> policy{};       // a serialised common.ApplicationPolicy
  std::optional<std::string> collections{};  // a serialised protos.CollectionConfigPackage
  std::optional<bool> is_init_required{};
  std::optional<std::int64_t> sequence{};  // nothing: the plan chooses it
  bool ignores_other_approvals = false;
  std::string collections_file{};             // where `collections` come from, for messages
  std::set<std::string> without_read_rule{};  // These collections do not state memberOnlyRead.
  std::optional<ProjectTerms> project{};
  std::string digest{};  // It names another organisation's definition, which is to be adopted.
  bool is_service = false;
  bool has_own_package = false;  // The package is meant to differ from those of other organisations.

  std::optional<ChaincodeTerms> terms{};  // These replace all fields of the definition above.
  bool is_offered = false;                // `terms` are another organisation's, and nobody has asked for them.
};

// What the organisation's peers tell about the chaincode.
struct LifecycleFacts {
  std::string msp_id{};
  common::ConfigGroup channel{};  // the root of the channel's configuration
  std::optional<LifecycleClient::Committed> committed{};
  std::optional<LifecycleClient::Approved> own_committed{};  // the organisation's approval of the committed sequence
  std::optional<LifecycleClient::Approved> own_next{};       // its approval of the next one
  LifecycleClient::Readiness next{};                         // the approvals of NextTerms, with every organisation
  std::vector<std::string> peers_without_package{};
  // These are the approvals of other organisations that were found in the blocks. Those of the committed sequence are
  // needed only if ComparesCommitted is true.
  ApprovalsById others_committed{};
  ApprovalsById others_next{};
  std::string gap{};  // why some may not have been found
};

struct DeploymentPlan {
  ChaincodeTerms terms{};
  bool is_committed = false;  // The channel has these terms already.

  // The missing steps are taken in this order.
  std::vector<std::string> installs_at{};
  bool approves = false;
  bool commits = false;
  std::string hold_reason{};  // why it does not commit although the channel would accept that

  // These hold MSP ids, as they will be after the own approval.
  std::set<std::string> approvers{};
  std::set<std::string> missing{};
  std::map<std::string, std::string> differing{};  // the part of `missing` that has approved other terms, and in what

  std::vector<std::string> changes{};     // what the approval changes that needs the administrator's confirmation
  std::vector<std::string> beyond_yes{};  // --yes confirms too little; each text names the option that is needed
  std::vector<std::string> notes{};
};

// Returns the wished definition with the sequence after the committed one. It reads `committed` and `own_next`.
ChaincodeTerms NextTerms(const DeploymentWish& wish, const LifecycleFacts& facts);

// Tells whether the organisation has approved the committed definition with a package.
bool RunsCommitted(const LifecycleFacts& facts);

// Tells whether an approval of the committed sequence must have the package of the other organisations. That holds for
// the first approval, and for a command with a digest that is repeated after the sources have changed.
bool ComparesCommitted(const DeploymentWish& wish, const LifecycleFacts& facts);

// Returns the wish for another organisation's definition if its digest names one, or if only one is pending and differs
// in nothing that the wish states. Otherwise the wish stays as it is. kNotFound if no definition has the digest.
base::Result<DeploymentWish> AdoptDefinition(DeploymentWish wish, const LifecycleFacts& facts);

// Fails with kInvalid, and names the remedy, if the wish cannot or should not be carried out.
base::Result<DeploymentPlan> PlanDeployment(const DeploymentWish& wish, const LifecycleFacts& facts);

// Returns the wish that asks for exactly these terms, so that later plans cannot choose others.
DeploymentWish PinWish(DeploymentWish wish, const ChaincodeTerms& terms);

// Returns the approvers without those that have failed in earlier attempts, as far as the rest is enough.
std::vector<std::string> ChooseCommitEndorsers(std::set<std::string> approvers, const LifecycleFacts& facts,
                                               const std::set<std::string>& failed);

// Tells whether these organisations can commit a definition.
bool CanCommit(const std::set<std::string>& msp_ids, const LifecycleFacts& facts);
// Tells whether they can satisfy the endorsement policy of the terms.
bool CanEndorse(const std::set<std::string>& msp_ids, const ChaincodeTerms& terms, const LifecycleFacts& facts);

}  // namespace grapevine::tools
