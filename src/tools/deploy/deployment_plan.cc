#include "deploy/deployment_plan.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "client/policy_signers.h"
#include "client/policy_text.h"
#include "peer/collection.pb.h"

namespace grapevine::tools {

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

protos::CollectionConfigPackage ParseCollectionPackage(const std::string& bytes) {
  protos::CollectionConfigPackage package;
  package.ParseFromString(bytes);
  return package;
}

std::map<std::string, protos::StaticCollectionConfig> CollectionsByName(const std::string& bytes) {
  const protos::CollectionConfigPackage package = ParseCollectionPackage(bytes);
  std::map<std::string, protos::StaticCollectionConfig> collections;
  for (const auto& one : package.config())
    collections[one.static_collection_config().name()] = one.static_collection_config();
  return collections;
}

// Returns the names of the collections in `all` that are not in `some`.
std::vector<std::string> CollectionsBeyond(const std::string& all, const std::string& some) {
  const auto known = CollectionsByName(some);
  std::vector<std::string> names;
  for (const auto& [name, unused] : CollectionsByName(all)) {
    if (!known.contains(name)) names.push_back(name);
  }
  return names;
}

std::string CommittedCollections(const LifecycleFacts& facts) {
  return facts.committed ? facts.committed->terms.collections() : "";
}

// A channel never removes a collection. If `wished` lacks one, the committed order stays, and new collections follow.
std::string KeepCommittedCollections(const std::string& wished, const std::string& committed) {
  if (CollectionsBeyond(committed, wished).empty()) return wished;
  protos::CollectionConfigPackage kept = ParseCollectionPackage(committed);
  const protos::CollectionConfigPackage stated = ParseCollectionPackage(wished);
  const auto name_of = [](const protos::CollectionConfig& one) { return one.static_collection_config().name(); };
  std::map<std::string, int> places;
  for (int i = 0; i < kept.config_size(); ++i) places[name_of(kept.config(i))] = i;
  for (const protos::CollectionConfig& one : stated.config()) {
    const auto place = places.extract(name_of(one));
    *(place.empty() ? kept.add_config() : kept.mutable_config(place.mapped())) = one;
  }
  return kept.SerializeAsString();
}

ChaincodeTerms ApplyWish(const DeploymentWish& wish, const LifecycleFacts& facts, ChaincodeTerms terms) {
  if (wish.terms) {
    const std::int64_t sequence = terms.sequence();
    terms = *wish.terms;
    terms.set_sequence(sequence);
    return terms;
  }
  if (wish.version) terms.set_version(*wish.version);
  // Other tools encode the same policy with other bytes, which is no change.
  if (wish.policy && ApplicationPolicyText(*wish.policy) != ApplicationPolicyText(terms.validation_parameter()))
    terms.set_validation_parameter(*wish.policy);
  if (wish.collections) terms.set_collections(KeepCommittedCollections(*wish.collections, CommittedCollections(facts)));
  if (wish.is_init_required) terms.set_init_required(*wish.is_init_required);
  return terms;
}

// Returns the committed terms, or else the project's or Fabric's defaults, with the next sequence.
ChaincodeTerms UnchangedTerms(const DeploymentWish& wish, const LifecycleFacts& facts) {
  ChaincodeTerms terms = facts.committed ? facts.committed->terms : DefaultTerms(wish.name);
  terms.set_sequence(terms.sequence() + 1);
  if (facts.committed || !wish.project) return terms;
  if (wish.project->policy) terms.set_validation_parameter(*wish.project->policy);
  terms.set_init_required(wish.project->is_init_required);
  return terms;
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

std::string DescribeNewCollection(const protos::StaticCollectionConfig& collection) {
  const auto users = [](bool only_members) { return only_members ? "only their users" : "ALL users of the channel"; };
  const std::string policy = ApplicationPolicyText(collection.endorsement_policy().SerializeAsString());
  return fmt::format(
      "the collection {} is added, for {}: {} may read, {} may write{}, and values are kept for {}; it can never be "
      "removed",
      collection.name(), PolicyText(collection.member_orgs_policy().signature_policy()),
      users(collection.member_only_read()), users(collection.member_only_write()),
      policy.empty() ? "" : " with the endorsement policy " + policy,
      collection.block_to_live() == 0 ? "ever" : fmt::format("{} blocks", collection.block_to_live()));
}

std::vector<std::string> DescribeCollectionChanges(const ChaincodeTerms& from, const ChaincodeTerms& to) {
  std::vector<std::string> changes;
  if (from.collections() == to.collections()) return changes;
  auto before = CollectionsByName(from.collections());
  for (const auto& [name, collection] : CollectionsByName(to.collections())) {
    const std::string members = PolicyText(collection.member_orgs_policy().signature_policy());
    const auto old = before.extract(name);
    if (old.empty()) {
      changes.push_back(DescribeNewCollection(collection));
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
  if (from.endorsement_plugin() != to.endorsement_plugin() || from.validation_plugin() != to.validation_plugin())
    changes.push_back(fmt::format("the plugins change to {} and {}", to.endorsement_plugin(), to.validation_plugin()));
  return changes;
}

// Returns a line for each part of a first definition that is not as in `usual`. No earlier value exists to change.
std::vector<std::string> DescribeFirstTerms(const ChaincodeTerms& usual, const ChaincodeTerms& terms) {
  std::vector<std::string> lines = DescribeCollectionChanges(usual, terms);
  if (usual.version() != terms.version()) lines.push_back("the version is " + terms.version());
  if (usual.validation_parameter() != terms.validation_parameter())
    lines.push_back("the policy is " + ApplicationPolicyText(terms.validation_parameter()));
  if (usual.init_required() != terms.init_required())
    lines.emplace_back(terms.init_required() ? "Init is required" : "Init is not required");
  if (usual.endorsement_plugin() != terms.endorsement_plugin() ||
      usual.validation_plugin() != terms.validation_plugin())
    lines.push_back(fmt::format("the plugins are {} and {}", terms.endorsement_plugin(), terms.validation_plugin()));
  return lines;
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

// Returns how each other organisation's approval of the next sequence differs from `terms`, by MSP id.
std::map<std::string, std::string> FindDifferingApprovals(const ChaincodeTerms& terms, const LifecycleFacts& facts) {
  std::map<std::string, std::string> differing;
  for (const auto& [msp_id, parts] : facts.next.mismatches) {
    if (msp_id != facts.msp_id) differing[msp_id] = NameMismatches(parts);
  }
  for (const auto& [msp_id, approval] : facts.others_next) {
    if (HaveEqualFields(terms, approval.terms)) continue;
    differing[msp_id] =
        fmt::format("{}; --adopt {} takes it",
                    fmt::join(DescribeTermChanges(terms, approval.terms, "", /*names_version=*/true), ", and "),
                    DefinitionDigest(approval.terms));
  }
  return differing;
}

// Tells whether the wish is about the committed sequence, and not about the next one.
Result<bool> StaysAtCommitted(const DeploymentWish& wish, const LifecycleFacts& facts, const ChaincodeTerms& next) {
  const std::int64_t current = next.sequence() - 1;
  const bool is_equal = facts.committed && HaveEqualFields(next, facts.committed->terms);
  if (!wish.sequence) {
    if (!is_equal) return false;
    // A pending approval that is not wished any more is replaced, because another organisation could commit it.
    if (facts.own_next && !IsApprovalOf(facts.own_next, wish.package_id, next)) return false;
    if (IsApprovalOf(facts.own_committed, wish.package_id, next)) return true;
    // An organisation that has proposed this package for the next sequence stays with that.
    if (facts.own_next) return false;
    // New code gets a new sequence, so that all organisations change to it in one block.
    return !RunsCommitted(facts);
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

// Notes what the definition does not take from the project's files.
void NoteProjectDifferences(const DeploymentWish& wish, const LifecycleFacts& facts, DeploymentPlan& plan) {
  const ChaincodeTerms& terms = plan.terms;
  const std::string stated = wish.collections.value_or(terms.collections());
  if (KeepCommittedCollections(stated, CommittedCollections(facts)) != terms.collections()) {
    plan.notes.push_back(fmt::format("the adopted collections differ from those in {}", wish.collections_file));
  } else if (const auto kept = CollectionsBeyond(terms.collections(), stated); !kept.empty()) {
    plan.notes.push_back(
        fmt::format("{} lacks committed collections, which stay: {}", wish.collections_file, fmt::join(kept, ", ")));
  }
  if (!wish.project) return;
  const ProjectTerms& project = *wish.project;
  if (project.policy && !wish.policy &&
      ApplicationPolicyText(*project.policy) != ApplicationPolicyText(terms.validation_parameter())) {
    plan.notes.push_back(fmt::format("{} has another policy, {}; --policy proposes it", project.place,
                                     ApplicationPolicyText(*project.policy)));
  }
  if (!wish.is_init_required && project.is_init_required != terms.init_required()) {
    plan.notes.push_back(fmt::format("{0} has init_required: {1}; --init-required={1} proposes it", project.place,
                                     project.is_init_required));
  }
}

// Compares the package with those of the other approvers, and returns the organisations that have other code. Only a
// package with the same label is expected to be the same.
Result<std::set<std::string>> ComparePackages(const DeploymentWish& wish, const ApprovalsById& others,
                                              const LifecycleFacts& facts, DeploymentPlan& plan) {
  const auto label_of = [](const std::string& id) { return id.substr(0, id.rfind(':')); };
  std::map<std::string, std::string> differing;
  bool is_shared = false;
  for (const std::string& msp_id : plan.approvers) {
    if (msp_id == facts.msp_id) continue;
    const auto other = others.find(msp_id);
    if (other == others.end()) {
      plan.notes.push_back(fmt::format("the package of {} is not compared, because its approval was not found{}{}",
                                       msp_id, facts.gap.empty() ? "" : ": ", facts.gap));
      continue;
    }
    const std::string& package_id = other->second.package_id;
    is_shared = is_shared || package_id == wish.package_id;
    if (package_id == wish.package_id) continue;
    plan.notes.push_back(fmt::format("{} has approved {}", msp_id, NameApprovedPackage(other->second)));
    if (!wish.is_service && !wish.has_own_package && label_of(package_id) == label_of(wish.package_id))
      differing[msp_id] = plan.notes.back();
  }
  const auto msp_ids = std::views::keys(differing);
  if (differing.empty() || is_shared || !plan.approves) return std::set<std::string>(msp_ids.begin(), msp_ids.end());
  return Fail(ErrorCode::kInvalid,
              "this source gives the package {}, but {} for sequence {}. With different code, endorsements may never "
              "match. Check out the same sources, or add --own-package if the difference is meant{}",
              wish.package_id, fmt::join(std::views::values(differing), ", and "), plan.terms.sequence(),
              plan.is_committed ? fmt::format("; `--sequence {}` proposes this code as an upgrade{}",
                                              plan.terms.sequence() + 1, wish.digest.empty() ? "" : ", without --adopt")
                                : "");
}

void NotePendingSequence(const DeploymentWish& wish, const LifecycleFacts& facts, DeploymentPlan& plan) {
  if (facts.own_next && !IsApprovalOf(facts.own_next, wish.package_id, plan.terms)) {
    auto parts = DescribeTermChanges(plan.terms, facts.own_next->terms, "", /*names_version=*/true);
    parts.insert(parts.begin(), "it has " + NameApprovedPackage(*facts.own_next));
    plan.notes.push_back(fmt::format(
        "the approval of sequence {0} by {1} stays, and takes effect if another organisation commits it: {2}. "
        "`--sequence {0}` replaces it",
        plan.terms.sequence() + 1, facts.msp_id, fmt::join(parts, ", and ")));
    return;
  }
  const auto differing = FindDifferingApprovals(plan.terms, facts);
  std::set<std::string> proposers;
  for (const auto& [msp_id, has_approved] : facts.next.approvals) {
    if (has_approved) proposers.insert(msp_id);
  }
  if (facts.own_next) proposers.insert(facts.msp_id);
  if (!proposers.empty()) {
    plan.notes.push_back(
        fmt::format("sequence {0} is pending, approved by {1}; `--sequence {0}` approves it with this package",
                    plan.terms.sequence() + 1, fmt::join(proposers, ", ")));
  }
  for (const auto& [msp_id, parts] : differing) {
    plan.notes.push_back(fmt::format("sequence {} is pending, approved by {} with another definition: {}",
                                     plan.terms.sequence() + 1, msp_id, parts));
  }
}

Result<void> PlanCommittedSequence(const DeploymentWish& wish, const LifecycleFacts& facts, DeploymentPlan& plan) {
  SortApprovals(facts.committed->approvals, facts.msp_id, plan);
  NotePendingSequence(wish, facts, plan);
  if (!ComparesCommitted(wish, facts)) return {};
  const auto compared = ComparePackages(wish, facts.others_committed, facts, plan);
  return compared ? Result<void>() : std::unexpected(compared.error());
}

// Sets `commits`, or the reason against it. Only an organisation that has approved the committed sequence endorses.
void DecideCommit(const std::set<std::string>& with_other_code, const LifecycleFacts& facts, DeploymentPlan& plan) {
  if (!CanCommit(plan.approvers, facts)) return;
  std::set<std::string> agreeing = plan.approvers;
  for (const std::string& msp_id : with_other_code) agreeing.erase(msp_id);
  if (!CanEndorse(plan.approvers, plan.terms, facts)) {
    plan.hold_reason = fmt::format(
        "The commit is held back: with the approvals of {} alone, no transaction could satisfy the policy {}.",
        fmt::join(plan.approvers, ", "), ApplicationPolicyText(plan.terms.validation_parameter()));
  } else if (!CanCommit(agreeing, facts) || !CanEndorse(agreeing, plan.terms, facts)) {
    plan.hold_reason = fmt::format(
        "The commit is held back until {} approves the same package; --own-package commits with different ones.",
        fmt::join(with_other_code, ", "));
  }
  plan.commits = plan.hold_reason.empty();
}

// Fabric's default lets every user of the channel read through a member's peer, so the choice must be explicit.
Result<void> CheckReadRules(const DeploymentWish& wish, const LifecycleFacts& facts, const ChaincodeTerms& terms) {
  for (const std::string& name : CollectionsBeyond(terms.collections(), CommittedCollections(facts))) {
    if (wish.terms || !wish.without_read_rule.contains(name)) continue;
    return Fail(ErrorCode::kInvalid,
                "the new collection '{}' in {} must state memberOnlyRead: true lets only its members' users read it, "
                "and false all users of the channel",
                name, wish.collections_file);
  }
  return {};
}

void ListChanges(const DeploymentWish& wish, const LifecycleFacts& facts, DeploymentPlan& plan) {
  ChaincodeTerms before = UnchangedTerms(wish, facts);
  // The options of an own first definition need no confirmation, but its collections do.
  if (!facts.committed && !wish.terms) {
    before = plan.terms;
    before.clear_collections();
  }
  const std::string file = wish.terms ? "" : wish.collections_file;
  plan.changes = !facts.committed && wish.terms
                     ? DescribeFirstTerms(before, plan.terms)
                     : DescribeTermChanges(before, plan.terms, file, /*names_version=*/wish.terms.has_value());
  if (facts.own_next) {
    for (const std::string& change :
         DescribeTermChanges(facts.own_next->terms, plan.terms, file, /*names_version=*/!wish.version))
      plan.changes.push_back(fmt::format("compared with the pending approval of {}, {}", facts.msp_id, change));
  }
  if (!wish.is_offered) return;
  std::set<std::string> proposers = plan.approvers;
  proposers.erase(facts.msp_id);
  plan.changes.insert(plan.changes.begin(),
                      fmt::format("this adopts the pending definition of {}", fmt::join(proposers, ", ")));
  plan.beyond_yes.push_back(
      fmt::format("to adopt that definition, add --adopt {}; if it is abandoned, add --ignore-other-approvals",
                  DefinitionDigest(plan.terms)));
}

Result<void> PlanNextSequence(const DeploymentWish& wish, const LifecycleFacts& facts, DeploymentPlan& plan) {
  SortApprovals(facts.next.approvals, facts.msp_id, plan);
  plan.differing = FindDifferingApprovals(plan.terms, facts);
  GRAPEVINE_ASSIGN(const auto& with_other_code, ComparePackages(wish, facts.others_next, facts, plan));
  DecideCommit(with_other_code, facts, plan);
  if (!HaveEqualFields(plan.terms, ApplyWish(wish, facts, UnchangedTerms(wish, facts))))
    plan.notes.push_back(fmt::format("omitted options are as in the pending approval of {}", facts.msp_id));
  if (!plan.approves) return {};
  if (facts.own_next && facts.own_next->package_id != wish.package_id) {
    plan.notes.push_back(fmt::format("this replaces the pending approval of sequence {} by {}, which has {}",
                                     plan.terms.sequence(), facts.msp_id, NameApprovedPackage(*facts.own_next)));
  }
  const bool has_own_terms = facts.own_next && HaveEqualFields(facts.own_next->terms, plan.terms);
  if (has_own_terms) return {};  // Only the package changes.
  if (!plan.differing.empty() && !wish.ignores_other_approvals) {
    std::vector<std::string> differences;
    for (const auto& [msp_id, parts] : plan.differing) differences.push_back(fmt::format("{} ({})", msp_id, parts));
    return Fail(ErrorCode::kInvalid,
                "sequence {} is approved with another definition by {}. Agree on one; if that approval is abandoned, "
                "add --ignore-other-approvals{}{}",
                plan.terms.sequence(), fmt::join(differences, ", "),
                facts.gap.empty() ? "" : ". Some approvals are unread: ", facts.gap);
  }
  ListChanges(wish, facts, plan);
  return CheckReadRules(wish, facts, plan.terms);
}

Result<DeploymentWish> AdoptByDigest(DeploymentWish wish, const LifecycleFacts& facts) {
  std::vector<ChaincodeTerms> known;
  if (facts.committed) known.push_back(facts.committed->terms);
  if (facts.own_next) known.push_back(facts.own_next->terms);
  for (const auto& [unused, approval] : facts.others_next) known.push_back(approval.terms);
  const auto named = std::ranges::find(known, wish.digest, DefinitionDigest);
  if (named == known.end() || wish.sequence.value_or(named->sequence()) != named->sequence()) {
    return Fail(ErrorCode::kNotFound, "no pending or committed definition of {} has the digest {}{}: {}", wish.name,
                wish.digest, wish.sequence ? fmt::format(" and sequence {}", *wish.sequence) : "",
                facts.gap.empty()
                    ? "it may have been replaced; look at `grapevine chaincode status " + wish.name + "`"
                    : facts.gap + ". Raise --search-seconds, or give the definition's options instead of --adopt");
  }
  wish.ignores_other_approvals = true;
  return PinWish(std::move(wish), *named);
}

}  // namespace

ChaincodeTerms NextTerms(const DeploymentWish& wish, const LifecycleFacts& facts) {
  return ApplyWish(wish, facts, facts.own_next && !wish.sequence ? facts.own_next->terms : UnchangedTerms(wish, facts));
}

bool RunsCommitted(const LifecycleFacts& facts) {
  const auto& own = facts.own_committed;
  return facts.committed && own && !own->package_id.empty() && HaveEqualFields(own->terms, facts.committed->terms);
}

bool ComparesCommitted(const DeploymentWish& wish, const LifecycleFacts& facts) {
  return !RunsCommitted(facts) || (!wish.digest.empty() && facts.own_committed->package_id != wish.package_id);
}

Result<DeploymentWish> AdoptDefinition(DeploymentWish wish, const LifecycleFacts& facts) {
  if (!wish.digest.empty()) return AdoptByDigest(std::move(wish), facts);
  const ChaincodeTerms own = NextTerms(wish, facts);
  if (wish.ignores_other_approvals || facts.own_next || facts.others_next.empty() ||
      StaysAtCommitted(wish, facts, own).value_or(true))
    return wish;
  const ChaincodeTerms& pending = facts.others_next.begin()->second.terms;
  const auto is_pending = [&](const auto& other) { return HaveEqualFields(other.second.terms, pending); };
  if (HaveEqualFields(own, pending) || !HaveEqualFields(ApplyWish(wish, facts, pending), pending) ||
      !std::ranges::all_of(facts.others_next, is_pending))
    return wish;
  wish.is_offered = true;
  return PinWish(std::move(wish), pending);
}

Result<DeploymentPlan> PlanDeployment(const DeploymentWish& wish, const LifecycleFacts& facts) {
  const ChaincodeTerms next = NextTerms(wish, facts);
  GRAPEVINE_ASSIGN(const auto& stays, StaysAtCommitted(wish, facts, next));
  DeploymentPlan plan{.terms = stays ? facts.committed->terms : next,
                      .is_committed = stays,
                      .installs_at = facts.peers_without_package};
  const auto& own = stays ? facts.own_committed : facts.own_next;
  plan.approves = !IsApprovalOf(own, wish.package_id, plan.terms);
  NoteUnknownOrganizations(facts, plan);
  NoteProjectDifferences(wish, facts, plan);
  GRAPEVINE_TRY(stays ? PlanCommittedSequence(wish, facts, plan) : PlanNextSequence(wish, facts, plan));
  return plan;
}

DeploymentWish PinWish(DeploymentWish wish, const ChaincodeTerms& terms) {
  wish.terms = terms;
  wish.sequence = terms.sequence();
  return wish;
}

std::vector<std::string> ChooseCommitEndorsers(std::set<std::string> approvers, const LifecycleFacts& facts,
                                               const std::set<std::string>& failed) {
  for (const std::string& msp_id : std::set(approvers)) {
    if (msp_id == facts.msp_id || !failed.contains(msp_id)) continue;
    approvers.erase(msp_id);
    if (!CanCommit(approvers, facts)) approvers.insert(msp_id);
  }
  return {approvers.begin(), approvers.end()};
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

}  // namespace grapevine::tools
