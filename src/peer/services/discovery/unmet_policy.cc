#include "services/discovery/unmet_policy.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <ranges>
#include <set>

#include "base/ascii.h"
#include "msp/msp_principal.pb.h"
#include "msp/signature_rules.h"

namespace grapevine::services {

namespace {

constexpr std::size_t kMaxNamedPrincipals = 10;

// The principals that no endorser satisfies.
struct UnmetPrincipals {
  void Add(const std::string& serialized, const msp::MspManager& manager) {
    if (strangers.size() + absent.size() >= kMaxNamedPrincipals) return;
    common::MSPPrincipal principal;
    common::MSPRole role;
    if (!principal.ParseFromString(serialized) || principal.principal_classification() != common::MSPPrincipal::ROLE ||
        !role.ParseFromString(principal.principal())) {
      absent.insert("a certain identity or organisational unit");
    } else if (manager.Find(role.msp_identifier()) == nullptr) {
      strangers.insert("'" + role.msp_identifier() + "'");
    } else {
      const std::string name = base::ToLower(common::MSPRole::MSPRoleType_Name(role.role()));
      absent.insert(fmt::format("'{}.{}'", role.msp_identifier(), name));
    }
  }

  std::set<std::string> strangers;  // organisations that are not in the channel
  std::set<std::string> absent;
};

}  // namespace

std::string ExplainUnmetPolicies(const std::vector<msp::PolicyPtr>& policies, const msp::MspManager& manager,
                                 EndorserGroups& groups) {
  UnmetPrincipals unmet;
  for (const msp::PolicyPtr& policy : policies) {
    const msp::SignatureRules rules = msp::RulesOf(*policy);
    if (rules.principals.empty()) {
      if (const auto verdict = policy->EvaluateSigners({}); !verdict) return verdict.error().message;
    }
    for (const std::string& principal : rules.principals) {
      if (!groups.Find(principal)) unmet.Add(principal, manager);
    }
  }
  if (!unmet.strangers.empty()) {
    return fmt::format("the policy names {}, but the MSP ids of the channel are {}", fmt::join(unmet.strangers, ", "),
                       fmt::join(manager.msps() | std::views::keys, ", "));
  }
  if (unmet.absent.empty()) return "the policy asks for more endorsements than these can give";
  return fmt::format("the policy names {}, which none of these is", fmt::join(unmet.absent, ", "));
}

}  // namespace grapevine::services
