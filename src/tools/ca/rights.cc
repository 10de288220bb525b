#include "ca/rights.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <set>

#include "base/ascii.h"
#include "config/value.h"

namespace grapevine::ca {
namespace {

constexpr char kDelegateRoles[] = "hf.Registrar.DelegateRoles";
constexpr char kRegistrarAttributes[] = "hf.Registrar.Attributes";

std::string ValueOf(const Attributes& attributes, const std::string& name) {
  const auto found = attributes.find(name);
  return found == attributes.end() ? std::string() : found->second.value;
}

std::set<std::string> SplitList(std::string_view list) {
  std::set<std::string> items;
  for (const auto part : std::views::split(list, ',')) items.emplace(part.begin(), part.end());
  return items;
}

// Fabric ignores blanks in a list of attributes, but not in a list of types.
std::set<std::string> SplitNames(std::string list) {
  std::erase(list, ' ');
  return SplitList(list);
}

bool HasAllRoles(const std::set<std::string>& roles) { return roles.contains("*") || roles.contains(" *"); }

// Both are lists of types.
bool CoversRoles(std::string_view own, std::string_view wanted) {
  std::set<std::string> roles = SplitList(base::ToLower(own));
  roles.emplace();
  return HasAllRoles(roles) || std::ranges::includes(roles, SplitList(base::ToLower(wanted)));
}

bool MatchesAny(const std::set<std::string>& patterns, std::string_view name) {
  return std::ranges::any_of(patterns, [&](std::string_view pattern) {
    return pattern.ends_with('*') ? name.starts_with(pattern.substr(0, pattern.size() - 1)) : name == pattern;
  });
}

// Checks an attribute whose name begins with "hf.".
std::string CheckReserved(const Identity& caller, const std::string& name, const std::string& value,
                          const Attributes& resulting) {
  const std::string own = ValueOf(caller.attributes, name);
  if (name == "hf.Revoker" || name == "hf.GenCRL" || name == "hf.AffiliationMgr" || name == "hf.IntermediateCA") {
    if (!value.empty() && !config::ParseBoolean(value))
      return fmt::format("{} is true or false, not '{}'", name, value);
    return CheckRight(caller, name);
  }
  const auto too_much = [&] {
    return fmt::format("{} '{}' is more than the '{}' of '{}'", name, value, own, caller.id);
  };
  if (name == kRegistrarRoles || name == kDelegateRoles) {
    if (own.empty() || !CoversRoles(own, value)) return too_much();
    if (name == kRegistrarRoles || CoversRoles(ValueOf(resulting, kRegistrarRoles), value)) return {};
    return fmt::format("{} '{}' is more than the identity's {}", name, value, kRegistrarRoles);
  }
  if (name != kRegistrarAttributes) return fmt::format("the attribute {} is reserved, and cannot be given", name);
  const std::set<std::string> allowed = SplitNames(own);
  for (const std::string& item : SplitNames(value)) {
    if (!MatchesAny(allowed, item)) return too_much();
    if (item.starts_with("hf.") && !resulting.contains(item)) {
      return fmt::format("{} names {}, which the identity does not have itself", name, item);
    }
  }
  return {};
}

}  // namespace

bool IsWithin(std::string_view inner, std::string_view outer) {
  return outer.empty() || inner == outer || (inner.starts_with(outer) && inner[outer.size()] == '.');
}

std::string CheckRight(const Identity& caller, const std::string& right) {
  if (config::ParseBoolean(ValueOf(caller.attributes, right)).value_or(false)) return {};
  return fmt::format("'{}' lacks the attribute {}=true", caller.id, right);
}

std::string CheckRegistrar(const Identity& caller) {
  if (!ValueOf(caller.attributes, kRegistrarRoles).empty()) return {};
  return fmt::format("'{}' is no registrar: it lacks the attribute {}", caller.id, kRegistrarRoles);
}

std::string CheckAffiliation(const Identity& caller, const std::string& affiliation) {
  if (IsWithin(affiliation, caller.affiliation)) return {};
  return fmt::format("the affiliation '{}' is outside of '{}', to which '{}' belongs", affiliation, caller.affiliation,
                     caller.id);
}

std::string CheckManages(const Identity& caller, const Identity& other) {
  if (std::string problem = CheckRegistrar(caller); !problem.empty()) return problem;
  const std::string list = ValueOf(caller.attributes, kRegistrarRoles);
  const std::set<std::string> roles = SplitList(base::ToLower(list));
  if (!HasAllRoles(roles) && !roles.contains(base::ToLower(other.type))) {
    return fmt::format("the type '{}' is not among the {} of '{}', which are '{}'{}", other.type, kRegistrarRoles,
                       caller.id, list, list.contains(' ') ? "; a blank counts as part of a type" : "");
  }
  return CheckAffiliation(caller, other.affiliation);
}

std::string CheckAttributes(const Identity& caller, const Attributes& given, const Attributes& resulting) {
  const std::string list = ValueOf(caller.attributes, kRegistrarAttributes);
  const std::set<std::string> allowed = SplitNames(list);
  for (const auto& [name, attribute] : given) {
    if (!MatchesAny(allowed, name)) {
      return fmt::format("the attribute '{}' is not among the {} of '{}', which are '{}'", name, kRegistrarAttributes,
                         caller.id, list);
    }
    if (!name.starts_with("hf.")) continue;
    if (std::string problem = CheckReserved(caller, name, attribute.value, resulting); !problem.empty()) return problem;
  }
  return {};
}

}  // namespace grapevine::ca
