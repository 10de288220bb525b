#include "msp/signature_rules.h"

#include <utility>

namespace grapevine::msp {

SignatureRules RulesOf(const Policy& policy) {
  if (const auto* ruled = dynamic_cast<const RuledPolicy*>(&policy)) return ruled->rules();
  return {.rules = {{.kind = SignatureRule::Kind::kOutOf, .number = 1}}};
}

void AddChoice(const SignatureRules& rules, SignatureRules& all) {
  const auto first_rule = static_cast<std::uint32_t>(all.rules.size());
  const auto first_principal = static_cast<std::int32_t>(all.principals.size());
  all.rules.front().rules.push_back(first_rule);
  for (SignatureRule rule : rules.rules) {
    if (rule.kind == SignatureRule::Kind::kSignedBy) rule.number += first_principal;
    for (std::uint32_t& below : rule.rules) below += first_rule;
    all.rules.push_back(std::move(rule));
  }
  all.principals.insert(all.principals.end(), rules.principals.begin(), rules.principals.end());
}

}  // namespace grapevine::msp
