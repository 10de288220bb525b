#include "app/deploy/deployment_plan.h"

#include <fmt/ranges.h>

#include <utility>

#include "client/policy_signers.h"
#include "client/policy_text.h"
#include "peer/collection.pb.h"

namespace grapevine::app {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

bool HaveEqualFields(ChaincodeTerms one, const ChaincodeTerms& other) {
  one.set_sequence(other.sequence());
  return one.SerializeAsString() == other.SerializeAsString();
}

std::map<std::string, protos::StaticCollectionConfig> CollectionsByName(const ChaincodeTerms& terms) {
  protos::CollectionConfigPackage package;
  package.ParseFromString(terms.collections());
  std::map<std::string, protos::StaticCollectionConfig> collections;
  for (const auto& one : package.config())
    collections[one.static_collection_config().name()] = one.static_collection_config();
  return collections;
}

// Returns a line for each difference, except those of version and sequence.
std::vector<std::string> DescribeTermChanges(const ChaincodeTerms& from, const ChaincodeTerms& to) {
  std::vector<std::string> changes;
  if (from.collections() != to.collections()) {
    auto before = CollectionsByName(from);
    for (const auto& [name, collection] : CollectionsByName(to)) {
      const std::string members = PolicyText(collection.member_orgs_policy().signature_policy());
      const auto old = before.extract(name);
      if (old.empty()) {
        changes.push_back(fmt::format("the collection {} is added, for {}; it can never be removed", name, members));
      } else if (const std::string earlier = PolicyText(old.mapped().member_orgs_policy().signature_policy());
                 earlier != members) {
        changes.push_back(fmt::format("the members of the collection {} change from {} to {}", name, earlier, members));
      } else if (old.mapped().SerializeAsString() != collection.SerializeAsString()) {
        changes.push_back(fmt::format("the settings of the collection {} change", name));
      }
    }
    for (const auto& [name, unused] : before) changes.push_back(fmt::format("the collection {} is dropped", name));
    if (changes.empty()) changes.emplace_back("the order of the collections changes");
  }
  if (from.validation_parameter() != to.validation_parameter()) {
    changes.push_back(fmt::format("the policy changes from {} to {}",
                                  ApplicationPolicyText(from.validation_parameter()),
                                  ApplicationPolicyText(to.validation_parameter())));
  }
  if (from.init_required() != to.init_required())
    changes.push_back(fmt::format("Init is {} required", to.init_required() ? "now" : "no longer"));
  return changes;
}

// Returns the parts of a definition that a peer has reported, in the words of the command's options.
std::string NameMismatches(const std::vector<std::string>& parts) {
  const std::map<std::string, std::string> names = {{"EndorsementInfo", "version, --init-required or plugin"},
                                                    {"ValidationInfo", "policy or plugin"},
                                                    {"Collections", "collections"}};
  std::vector<std::string> named;
  for (const std::string& part : parts) named.push_back(names.contains(part) ? names.at(part) : part);
  return fmt::format("{}", fmt::join(named, "; "));
}

// Tells whether the wish is about the committed sequence, and not about the next one.
Result<bool> StaysAtCommitted(const DeploymentWish& wish, const LifecycleFacts& facts, const ChaincodeTerms& next) {
  const std::int64_t current = next.sequence() - 1;
  const bool is_equal = facts.committed && HaveEqualFields(next, facts.committed->terms);
  if (!wish.sequence) {
    if (!is_equal) return false;
    const auto& own = facts.own_committed;
    if (own && own->package_id == wish.package_id && HaveEqualFields(own->terms, next)) return true;
    // An organisation that has proposed this package for the next sequence stays with that.
    if (facts.own_next && facts.own_next->package_id == wish.package_id && HaveEqualFields(facts.own_next->terms, next))
      return false;
    // New code gets a new sequence, so that all organisations change to it in one block.
    return !own || own->package_id.empty() || !HaveEqualFields(own->terms, next);
  }
  if (*wish.sequence == next.sequence()) return false;
  if (*wish.sequence != current || !facts.committed) {
    return Fail(ErrorCode::kInvalid, "sequence {} cannot be approved, because the next one is {}; {}", *wish.sequence,
                next.sequence(),
                *wish.sequence > current ? "is the peer behind?" : "look at `grapevine chaincode status` first");
  }
  if (is_equal) return true;
  std::vector<std::string> changes = DescribeTermChanges(facts.committed->terms, next);
  if (next.version() != facts.committed->terms.version())
    changes.push_back(
        fmt::format("the version changes from {} to {}", facts.committed->terms.version(), next.version()));
  return Fail(ErrorCode::kInvalid,
              "sequence {} is committed with another definition. Run the command without --sequence to propose this "
              "one, in which {}",
              current, fmt::join(changes, ", and "));
}

void SortApprovals(const std::map<std::string, bool>& approvals, const std::string& own, DeploymentPlan& plan) {
  for (const auto& [msp_id, has_approved] : approvals) {
    (has_approved || msp_id == own ? plan.approvers : plan.missing).insert(msp_id);
  }
}

void PlanCommittedSequence(const LifecycleFacts& facts, DeploymentPlan& plan) {
  SortApprovals(facts.committed->approvals, facts.msp_id, plan);
  std::set<std::string> proposers;
  for (const auto& [msp_id, has_approved] : facts.next.approvals) {
    if (has_approved || facts.next.mismatches.contains(msp_id)) proposers.insert(msp_id);
  }
  if (facts.own_next) proposers.insert(facts.msp_id);
  if (proposers.empty()) return;
  plan.notes.push_back(
      fmt::format("sequence {0} is pending, approved by {1}; `--sequence {0}` approves it with this package",
                  plan.terms.sequence() + 1, fmt::join(proposers, ", ")));
}

Result<void> PlanNextSequence(const DeploymentWish& wish, const LifecycleFacts& facts, DeploymentPlan& plan) {
  SortApprovals(facts.next.approvals, facts.msp_id, plan);
  std::vector<std::string> differences;
  for (const auto& [msp_id, parts] : facts.next.mismatches) {
    if (msp_id == facts.msp_id) continue;
    plan.differing[msp_id] = NameMismatches(parts);
    differences.push_back(fmt::format("{} ({})", msp_id, plan.differing[msp_id]));
  }
  plan.commits = CanCommit(plan.approvers, facts);
  if (!plan.approves) return {};
  const bool has_own_terms = facts.own_next && HaveEqualFields(facts.own_next->terms, plan.terms);
  if (has_own_terms) return {};  // Only the package changes.
  if (!differences.empty() && !wish.ignores_other_approvals) {
    return Fail(ErrorCode::kInvalid,
                "sequence {} is approved with another definition by {}. Ask for their options, and use the same. If "
                "that approval is abandoned, add --ignore-other-approvals",
                plan.terms.sequence(), fmt::join(differences, ", "));
  }
  if (facts.committed) plan.changes = DescribeTermChanges(facts.committed->terms, plan.terms);
  if (!facts.own_next) return {};
  for (const std::string& change : DescribeTermChanges(facts.own_next->terms, plan.terms)) {
    plan.changes.push_back(fmt::format("compared with the pending approval of {}, {}", facts.msp_id, change));
  }
  return {};
}

}  // namespace

ChaincodeTerms NextTerms(const DeploymentWish& wish, const std::optional<LifecycleClient::Committed>& committed) {
  ChaincodeTerms terms = committed ? committed->terms : DefaultTerms(wish.name);
  terms.set_sequence(terms.sequence() + 1);
  if (wish.version) terms.set_version(*wish.version);
  // Other tools encode the same policy with other bytes, which is no change.
  if (wish.policy && ApplicationPolicyText(*wish.policy) != ApplicationPolicyText(terms.validation_parameter()))
    terms.set_validation_parameter(*wish.policy);
  if (wish.collections) terms.set_collections(*wish.collections);
  if (wish.is_init_required) terms.set_init_required(*wish.is_init_required);
  return terms;
}

Result<DeploymentPlan> PlanDeployment(const DeploymentWish& wish, const LifecycleFacts& facts) {
  const ChaincodeTerms next = NextTerms(wish, facts.committed);
  const auto stays = StaysAtCommitted(wish, facts, next);
  if (!stays) return std::unexpected(stays.error());
  DeploymentPlan plan{.terms = *stays ? facts.committed->terms : next,
                      .is_committed = *stays,
                      .installs_at = facts.peers_without_package};
  const auto& own = *stays ? facts.own_committed : facts.own_next;
  plan.approves = !own || own->package_id != wish.package_id || !HaveEqualFields(own->terms, plan.terms);
  if (*stays) {
    PlanCommittedSequence(facts, plan);
  } else if (auto planned = PlanNextSequence(wish, facts, plan); !planned) {
    return std::unexpected(planned.error());
  }
  return plan;
}

DeploymentWish PinWish(DeploymentWish wish, const ChaincodeTerms& terms) {
  wish.version = terms.version();
  wish.policy = terms.validation_parameter();
  wish.collections = terms.collections();
  wish.is_init_required = terms.init_required();
  wish.sequence = terms.sequence();
  return wish;
}

bool CanCommit(const std::set<std::string>& msp_ids, const LifecycleFacts& facts) {
  const auto application = facts.channel.groups().find("Application");
  if (application == facts.channel.groups().end()) return false;
  // Fabric asks for a majority in a channel without this policy.
  if (!application->second.policies().contains("LifecycleEndorsement"))
    return 2 * msp_ids.size() > application->second.groups().size();
  return CanSatisfy(msp_ids, facts.channel, "/Channel/Application/LifecycleEndorsement");
}

bool CanEndorse(const std::set<std::string>& msp_ids, const ChaincodeTerms& terms, const LifecycleFacts& facts) {
  common::ApplicationPolicy policy;
  policy.ParseFromString(terms.validation_parameter());
  const std::string& path = policy.channel_config_policy_reference();
  if (policy.has_signature_policy()) return CanSatisfy(msp_ids, policy.signature_policy());
  return CanSatisfy(msp_ids, facts.channel, path.starts_with('/') ? path : "/Channel/" + path);
}

}  // namespace grapevine::app
