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

namespace grapevine::app {

// What the administrator asks for. A field without a value keeps that of the organisation's pending approval, unless
// `sequence` is named; else the committed one; else it takes Fabric's default.
struct DeploymentWish {
  std::string name{};
  std::string package_id{};
  std::optional<std::string> version{};
  std::optional<std::string> policy{};       // a serialised common.ApplicationPolicy
  std::optional<std::string> collections{};  // a serialised protos.CollectionConfigPackage
  std::optional<bool> is_init_required{};
  std::optional<std::int64_t> sequence{};  // nothing: the plan chooses it
  bool ignores_other_approvals = false;
  std::string collections_file{};  // where `collections` come from, for messages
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
};

struct DeploymentPlan {
  ChaincodeTerms terms{};
  bool is_committed = false;  // The channel has these terms already.
  ChaincodeTerms defaults{};  // what omitted options mean in the command of another organisation

  // The missing steps are taken in this order.
  std::vector<std::string> installs_at{};
  bool approves = false;
  bool commits = false;
  std::string hold_reason{};  // why it does not commit although the channel would accept that

  // These hold MSP ids, as they will be after the own approval.
  std::set<std::string> approvers{};
  std::set<std::string> missing{};
  std::map<std::string, std::string> differing{};  // the part of `missing` that has approved other terms, and in what

  std::vector<std::string> changes{};  // what the approval changes that needs the administrator's confirmation
  std::vector<std::string> notes{};
};

// Returns the wished definition with the sequence after the committed one. It reads `committed` and `own_next`.
ChaincodeTerms NextTerms(const DeploymentWish& wish, const LifecycleFacts& facts);

// Fails with kInvalid, and names the remedy, if the wish cannot or should not be carried out.
base::Result<DeploymentPlan> PlanDeployment(const DeploymentWish& wish, const LifecycleFacts& facts);

// Returns the wish that asks for exactly these terms, so that later plans cannot choose others.
DeploymentWish PinWish(DeploymentWish wish, const ChaincodeTerms& terms);

// Tells whether these organisations can commit a definition.
bool CanCommit(const std::set<std::string>& msp_ids, const LifecycleFacts& facts);
// Tells whether they can satisfy the endorsement policy of the terms.
bool CanEndorse(const std::set<std::string>& msp_ids, const ChaincodeTerms& terms, const LifecycleFacts& facts);

}  // namespace grapevine::app
