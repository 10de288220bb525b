// The route affiliations.
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>

#include "ca/call.h"
#include "ca/rights.h"

namespace grapevine::ca {
namespace {

constexpr std::size_t kMaxAffiliationBytes = 1024;  // as in the database of Fabric's CA
constexpr char kAffiliationManager[] = "hf.AffiliationMgr";

std::string ParentOf(const std::string& name) { return name.substr(0, name.contains('.') ? name.rfind('.') : 0); }

std::unexpected<Refusal> UnknownAffiliation(const Call& call, const std::string& name) {
  return Refuse(404, 63, "Failed to get affiliation: sql: no rows in result set",
                ExplainUnknownAffiliation(call.registry, name));
}

Refusable<void> CheckManager(const Call& call, const std::string& name) {
  std::string problem = CheckRight(call.caller, kAffiliationManager);
  if (problem.empty()) problem = CheckAffiliation(call.caller, name);
  if (problem.empty()) return {};
  return Forbid(problem);
}

Refusable<void> CheckNewName(const Call& call, const std::string& name) {
  GRAPEVINE_TRY(call.CheckBody());
  GRAPEVINE_TRY(CheckManager(call, name));
  if (name.size() > kMaxAffiliationBytes || ("." + name + ".").contains("..")) {
    return Refuse(400, 60, fmt::format("An affiliation has at most {} bytes, and no empty part", kMaxAffiliationBytes));
  }
  if (call.registry.HasAffiliation(name)) return Refuse(409, 60, "Affiliation already exists", name);
  return {};
}

// An affiliation with all below it.
struct Branch {
  std::set<std::string> names;
  std::vector<Identity> identities;
};

// Returns the branch that the target names.
Refusable<Branch> FindBranch(const Call& call) {
  const std::string& top = *call.target.name;
  GRAPEVINE_TRY(CheckManager(call, top));
  if (!call.registry.HasAffiliation(top)) return UnknownAffiliation(call, top);
  Branch branch;
  for (const std::string& name : call.registry.records().affiliations) {
    if (IsWithin(name, top)) branch.names.insert(name);
  }
  for (const auto& [id, identity] : call.registry.records().identities) {
    if (IsWithin(identity.affiliation, top)) branch.identities.push_back(identity);
  }
  return branch;
}

nlohmann::json DescribeBranch(const std::string& top, const Branch& branch) {
  nlohmann::json tree = {{"name", top}};
  const std::string prefix = top.empty() ? top : top + ".";
  for (auto name = branch.names.lower_bound(prefix); name != branch.names.end() && name->starts_with(prefix); ++name) {
    if (name->find('.', prefix.size()) == std::string::npos)
      tree["affiliations"].push_back(DescribeBranch(*name, branch));
  }
  for (const Identity& identity : branch.identities) {
    if (identity.affiliation == top) tree["identities"].push_back(DescribeIdentity(identity));
  }
  return tree;
}

}  // namespace

std::string ExplainUnknownAffiliation(const Registry& registry, const std::string& name) {
  constexpr std::size_t kShown = 12;
  const std::set<std::string>& all = registry.records().affiliations;
  if (all.empty()) return fmt::format("there is no affiliation '{}', nor any other", name);
  const auto end = std::next(all.begin(), static_cast<std::ptrdiff_t>(std::min(all.size(), kShown)));
  return fmt::format("there is no affiliation '{}', but {}{}", name, fmt::join(all.begin(), end, ", "),
                     all.size() > kShown ? ", ..." : "");
}

Outcome ListAffiliations(Call& call) {
  if (auto problem = CheckRight(call.caller, kAffiliationManager); !problem.empty()) return Forbid(problem);
  Branch visible;
  for (const std::string& name : call.registry.records().affiliations) {
    if (IsWithin(name, call.caller.affiliation)) AddWithParents(name, visible.names);
  }
  if (visible.names.empty()) return Refuse(404, 16, "No affiliations are configured on the CA");
  nlohmann::json tree = DescribeBranch("", visible);
  return call.Named(std::move(tree["affiliations"].size() == 1 ? tree["affiliations"][0] : tree));
}

Outcome GetAffiliation(Call& call) {
  GRAPEVINE_ASSIGN(auto&& branch, FindBranch(call));
  branch.identities.clear();
  return call.Named(DescribeBranch(*call.target.name, branch));
}

Outcome AddAffiliation(Call& call) {
  const std::string name = call.body.Text("name");
  GRAPEVINE_TRY(CheckNewName(call, name));
  if (!call.is_forced() && !call.registry.HasAffiliation(ParentOf(name)))
    return UnknownAffiliation(call, ParentOf(name));
  Change change;
  AddWithParents(name, change.written.affiliations);
  GRAPEVINE_TRY(call.Commit(change));
  return call.Named({{"name", name}});
}

Outcome RenameAffiliation(Call& call) {
  const std::string& old_top = *call.target.name;
  const std::string top = call.body.Text("name");
  GRAPEVINE_ASSIGN(auto&& branch, FindBranch(call));
  GRAPEVINE_TRY(CheckNewName(call, top));
  Change change{.removed_affiliations = {branch.names.begin(), branch.names.end()}};
  for (const std::string& name : change.removed_affiliations) {
    const std::string renamed = top + name.substr(old_top.size());
    if (renamed.size() > kMaxAffiliationBytes) return std::unexpected(CheckNewName(call, renamed).error());
    AddWithParents(renamed, change.written.affiliations);
  }
  branch.names = change.written.affiliations;
  for (Identity& identity : branch.identities) {
    if (auto problem = CheckManages(call.caller, identity); !problem.empty()) return Forbid(problem);
    identity.affiliation.replace(0, old_top.size(), top);
    SetAttribute(identity.attributes, "hf.Affiliation", identity.affiliation, false);
    change.written.identities[identity.id] = identity;
  }
  if (!branch.identities.empty() && !call.is_forced()) {
    return Refuse(400, 64,
                  fmt::format("The request to modify affiliation '{}' has the following identities associated: {}. "
                              "Use 'force' to move them, too",
                              old_top, fmt::join(std::views::keys(change.written.identities), ",")));
  }
  GRAPEVINE_TRY(call.Commit(change));
  return call.Named(DescribeBranch(top, branch));
}

Outcome RemoveAffiliation(Call& call) {
  const std::string& top = *call.target.name;
  if (!call.settings.allows_removal) return Forbid("the removal of affiliations is switched off");
  GRAPEVINE_ASSIGN(const auto& branch, FindBranch(call));
  if (top == call.caller.affiliation) return Forbid(fmt::format("'{}' is the caller's own affiliation", top));
  if (!call.is_forced() && (branch.names.size() > 1 || !branch.identities.empty())) {
    return Forbid(fmt::format("'{}' has identities or affiliations, which only 'force' removes", top));
  }
  Change change{.removed_affiliations = {branch.names.begin(), branch.names.end()}};
  for (const Identity& identity : branch.identities) {
    GRAPEVINE_TRY(PlanRemoval(call, identity, change));
  }
  GRAPEVINE_TRY(call.Commit(change));
  return call.Named(DescribeBranch(top, branch));
}

}  // namespace grapevine::ca
