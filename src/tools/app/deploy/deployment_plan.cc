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

bool IsApprovalOf(const std::optional<LifecycleClient::Approved>& approval, const std::string& package_id,
                  const ChaincodeTerms& terms) {
  return approval && approval->package_id == package_id && HaveEqualFields(approval->terms, terms);
}

std::string NameApprovedPackage(const LifecycleClient::Approved& approval) {
  return approval.package_id.empty() ? "no package" : "the package " + approval.package_id;
}

ChaincodeTerms ApplyWish(const DeploymentWish& wish, ChaincodeTerms terms) {
  if (wish.version) terms.set_version(*wish.version);
  // Other tools encode the same policy with other bytes, which is no change.
  if (wish.policy && ApplicationPolicyText(*wish.policy) != ApplicationPolicyText(terms.validation_parameter()))
    terms.set_validation_parameter(*wish.policy);
  if (wish.collections) terms.set_collections(*wish.collections);
  if (wish.is_init_required) terms.set_init_required(*wish.is_init_required);
  return terms;
}

// Returns the committed terms, or else Fabric's defaults, with the next sequence.
ChaincodeTerms UnchangedTerms(const std::string& name, const LifecycleFacts& facts) {
  ChaincodeTerms terms = facts.committed ? facts.committed->terms : DefaultTerms(name);
  terms.set_sequence(terms.sequence() + 1);
  return terms;
}

std::map<std::string, protos::StaticCollectionConfig> CollectionsByName(const ChaincodeTerms& terms) {
  protos::CollectionConfigPackage package;
  package.ParseFromString(terms.collections());
  std::map<std::string, protos::StaticCollectionConfig> collections;
  for (const auto& one : package.config())
    collections[one.static_collection_config().name()] = one.static_collection_config();
  return collections;
}

// Returns the settings other than the members, by their names in a collections file.
std::map<std::string, std::string> CollectionSettings(const protos::StaticCollectionConfig& collection) {
  const std::string policy = ApplicationPolicyText(collection.endorsement_policy().SerializeAsString());
  return {{"requiredPeerCount", std::to_string(collection.required_peer_count())},
          {"maxPeerCount", std::to_string(collection.maximum_peer_count())},
          {"blockToLive", std::to_string(collection.block_to_live())},
          {"memberOnlyRead", collection.member_only_read() ? "true" : "false"},
          {"memberOnlyWrite", collection.member_only_write() ? "true" : "false"},
          {"endorsementPolicy", policy.empty() ? "none" : policy}};
}

std::vector<std::string> DescribeCollectionChanges(const ChaincodeTerms& from, const ChaincodeTerms& to) {
  std::vector<std::string> changes;
  if (from.collections() == to.collections()) return changes;
  auto before = CollectionsByName(from);
  for (const auto& [name, collection] : CollectionsByName(to)) {
    const std::string members = PolicyText(collection.member_orgs_policy().signature_policy());
    const auto old = before.extract(name);
    if (old.empty()) {
      changes.push_back(fmt::format("the collection {} is added, for {}; it can never be removed", name, members));
      continue;
    }
    if (const std::string earlier = PolicyText(old.mapped().member_orgs_policy().signature_policy());
        earlier != members)
      changes.push_back(fmt::format("the members of the collection {} change from {} to {}", name, earlier, members));
    const auto settings = CollectionSettings(old.mapped());
    for (const auto& [field, value] : CollectionSettings(collection)) {
      if (settings.at(field) == value) continue;
      changes.push_back(
          fmt::format("{} of the collection {} changes from {} to {}", field, name, settings.at(field), value));
    }
  }
  for (const auto& [name, unused] : before) changes.push_back(fmt::format("the collection {} is dropped", name));
  if (changes.empty()) changes.emplace_back("the order or the encoding of the collections changes");
  return changes;
}

// Returns a line for each difference, except that of the sequence. `file` has the collections of `to`, if it is named.
std::vector<std::string> DescribeTermChanges(const ChaincodeTerms& from, const ChaincodeTerms& to,
                                             const std::string& file, bool names_version) {
  std::vector<std::string> changes = DescribeCollectionChanges(from, to);
  for (std::string& change : changes) change += file.empty() ? "" : fmt::format(" (by {})", file);
  if (names_version && from.version() != to.version())
    changes.push_back(fmt::format("the version changes from {} to {}", from.version(), to.version()));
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
    // A pending approval that is not wished any more is replaced, because another organisation could commit it.
    if (facts.own_next && !IsApprovalOf(facts.own_next, wish.package_id, next)) return false;
    const auto& own = facts.own_committed;
    if (IsApprovalOf(own, wish.package_id, next)) return true;
    // An organisation that has proposed this package for the next sequence stays with that.
    if (facts.own_next) return false;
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
  const auto changes = DescribeTermChanges(facts.committed->terms, next, wish.collections_file, /*names_version=*/true);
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

void NoteUnknownOrganizations(const LifecycleFacts& facts, DeploymentPlan& plan) {
  common::ApplicationPolicy policy;
  policy.ParseFromString(plan.terms.validation_parameter());
  std::vector<std::string> known;
  for (const auto& [msp_id, unused] : facts.next.approvals) known.push_back(msp_id);
  for (const std::string& msp_id : OrganizationsIn(policy.signature_policy())) {
    if (facts.next.approvals.contains(msp_id)) continue;
    plan.notes.push_back(fmt::format("the policy names {}, which is not among the channel's organisations: {}", msp_id,
                                     fmt::join(known, ", ")));
  }
}

void PlanCommittedSequence(const DeploymentWish& wish, const LifecycleFacts& facts, DeploymentPlan& plan) {
  SortApprovals(facts.committed->approvals, facts.msp_id, plan);
  if (facts.own_next && !IsApprovalOf(facts.own_next, wish.package_id, plan.terms)) {
    auto parts = DescribeTermChanges(plan.terms, facts.own_next->terms, "", /*names_version=*/true);
    parts.insert(parts.begin(), "it has " + NameApprovedPackage(*facts.own_next));
    plan.notes.push_back(fmt::format(
        "the approval of sequence {0} by {1} stays, and takes effect if another organisation commits it: {2}. "
        "`--sequence {0}` replaces it",
        plan.terms.sequence() + 1, facts.msp_id, fmt::join(parts, ", and ")));
    return;
  }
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
  // Only an organisation that has approved the committed sequence endorses.
  if (plan.commits && !CanEndorse(plan.approvers, plan.terms, facts)) {
    plan.commits = false;
    plan.hold_reason = fmt::format(
        "The commit is held back: with the approvals of {} alone, no transaction could satisfy the policy {}.",
        fmt::join(plan.approvers, ", "), ApplicationPolicyText(plan.terms.validation_parameter()));
  }
  if (!HaveEqualFields(plan.terms, ApplyWish(wish, plan.defaults)))
    plan.notes.push_back(fmt::format("omitted options are as in the pending approval of {}", facts.msp_id));
  if (!plan.approves) return {};
  if (facts.own_next && facts.own_next->package_id != wish.package_id) {
    plan.notes.push_back(fmt::format("this replaces the pending approval of sequence {} by {}, which has {}",
                                     plan.terms.sequence(), facts.msp_id, NameApprovedPackage(*facts.own_next)));
  }
  const bool has_own_terms = facts.own_next && HaveEqualFields(facts.own_next->terms, plan.terms);
  if (has_own_terms) return {};  // Only the package changes.
  if (!differences.empty() && !wish.ignores_other_approvals) {
    return Fail(ErrorCode::kInvalid,
                "sequence {} is approved with another definition by {}. Ask for their options, and use the same. If "
                "that approval is abandoned, add --ignore-other-approvals",
                plan.terms.sequence(), fmt::join(differences, ", "));
  }
  if (facts.committed)
    plan.changes =
        DescribeTermChanges(facts.committed->terms, plan.terms, wish.collections_file, /*names_version=*/false);
  if (!facts.own_next) return {};
  for (const std::string& change :
       DescribeTermChanges(facts.own_next->terms, plan.terms, wish.collections_file, /*names_version=*/!wish.version)) {
    plan.changes.push_back(fmt::format("compared with the pending approval of {}, {}", facts.msp_id, change));
  }
  return {};
}

}  // namespace

ChaincodeTerms NextTerms(const DeploymentWish& wish, const LifecycleFacts& facts) {
  // The command that is printed for others names its sequence, and must mean the same for all of them.
  return ApplyWish(wish, facts.own_next && !wish.sequence ? facts.own_next->terms : UnchangedTerms(wish.name, facts));
}

Result<DeploymentPlan> PlanDeployment(const DeploymentWish& wish, const LifecycleFacts& facts) {
  const ChaincodeTerms next = NextTerms(wish, facts);
  const auto stays = StaysAtCommitted(wish, facts, next);
  if (!stays) return std::unexpected(stays.error());
  DeploymentPlan plan{.terms = *stays ? facts.committed->terms : next,
                      .is_committed = *stays,
                      .defaults = UnchangedTerms(wish.name, facts),
                      .installs_at = facts.peers_without_package};
  const auto& own = *stays ? facts.own_committed : facts.own_next;
  plan.approves = !IsApprovalOf(own, wish.package_id, plan.terms);
  NoteUnknownOrganizations(facts, plan);
  if (*stays) {
    PlanCommittedSequence(wish, facts, plan);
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
