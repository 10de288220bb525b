#include "validation/unverified_signers.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

#include "msp/msp_principal.pb.h"
#include "msp/signature_rules.h"
#include "validation/anonymous_signers.h"

namespace grapevine::validation {
namespace {

// A policy is evaluated for at most so many combinations of good and bad signatures, which ten endorsers have.
constexpr std::size_t kMaxUnverifiedCombinations = 1024;

// One place in the order of the endorsers, with all that may stand there. Null stands for no endorser.
struct EndorserPlace {
  std::vector<msp::IdentityPtr> forms;
  const base::Error* doubt = nullptr;  // says why there are several forms
};

// A form that satisfies none of the policy's principals changes nothing, and is left out.
std::vector<EndorserPlace> PlacesOfEndorsers(const msp::Policy& policy, const msp::MspManager& manager,
                                             const TransactionSigners& signers) {
  const std::vector<std::string> principals = msp::RulesOf(policy).principals;
  const auto matters = [&](const msp::IdentityPtr& form) {
    return std::ranges::any_of(principals, [&](const std::string& serialized) {
      ::common::MSPPrincipal principal;
      principal.ParseFromString(serialized);  // The policy has serialised it itself.
      return manager.CheckPrincipal(*form, principal).has_value();
    });
  };
  std::vector<EndorserPlace> places;
  auto unverified = signers.unverified_endorsements.begin();
  for (std::size_t i = 0; i <= signers.endorsers.size(); ++i) {
    for (; unverified != signers.unverified_endorsements.end() && unverified->position == i; ++unverified) {
      if (matters(unverified->endorser)) places.push_back({{nullptr, unverified->endorser}, &unverified->reason});
    }
    if (i == signers.endorsers.size()) break;
    const msp::IdentityPtr& endorser = signers.endorsers[i];
    places.push_back({.forms = {endorser}});
    for (const msp::IdentityPtr& form : endorser->possible_forms()) {
      if (!matters(form)) continue;
      places.back().forms.push_back(form);
      places.back().doubt = &endorser->validation().error();
    }
  }
  return places;
}

// The digits of `number` pick a form for each place.
std::vector<msp::IdentityPtr> CombinationOfEndorsers(const std::vector<EndorserPlace>& places, std::size_t number) {
  std::vector<msp::IdentityPtr> endorsers;
  for (const EndorserPlace& place : places) {
    const msp::IdentityPtr& form = place.forms[number % place.forms.size()];
    number /= place.forms.size();
    if (form != nullptr && !HasSigner(endorsers, *form)) endorsers.push_back(form);
  }
  return endorsers;
}

}  // namespace

base::Result<void> CheckCreatorIsVerified(const TransactionSigners& signers) {
  if (signers.unverified_creator == nullptr) return {};
  return base::Fail(base::ErrorCode::kInvalid, "its code depends on its creator of MSP '{}', but {}",
                    signers.unverified_creator->msp_id(), signers.unverified_creator->validation().error().message);
}

base::Result<void> CheckNeedsNoUnverified(const msp::Policy& policy, const msp::MspManager& manager,
                                          const TransactionSigners& signers) {
  const auto is_certain = [](const msp::IdentityPtr& endorser) { return endorser->possible_forms().empty(); };
  if (signers.unverified_endorsements.empty() && std::ranges::all_of(signers.endorsers, is_certain)) return {};
  const std::vector<EndorserPlace> places = PlacesOfEndorsers(policy, manager, signers);
  const auto doubtful = std::ranges::find_if(places, &EndorserPlace::doubt);
  if (doubtful == places.end()) return {};
  std::size_t combinations = 1;
  for (const EndorserPlace& place : places) {
    combinations = std::min(combinations * place.forms.size(), kMaxUnverifiedCombinations + 1);
  }
  // A further signer can also make a policy fail, so all combinations count and not only the two extremes.
  const bool is_satisfied = policy.EvaluateSigners(signers.endorsers).has_value();
  bool is_decided = combinations <= kMaxUnverifiedCombinations;
  for (std::size_t number = 1; is_decided && number < combinations; ++number) {
    is_decided = policy.EvaluateSigners(CombinationOfEndorsers(places, number)).has_value() == is_satisfied;
  }
  if (is_decided) return {};
  return base::Fail(base::ErrorCode::kInvalid, "its code depends on an endorser of MSP '{}', but {}",
                    doubtful->forms.back()->msp_id(), doubtful->doubt->message);
}

}  // namespace grapevine::validation
