#include "msp/policy.h"

#include <algorithm>
#include <set>
#include <utility>

#include "crypto/verify_batch.h"
#include "msp/implicit_policy.h"
#include "msp/signature_rules.h"

namespace grapevine::msp {
namespace {

class RejectingPolicy : public Policy {
 public:
  explicit RejectingPolicy(std::string path) : path_(std::move(path)) {}

  base::Result<void> Evaluate(std::span<const SignedData>) const override { return EvaluateSigners({}); }
  base::Result<void> EvaluateSigners(std::span<const IdentityPtr>) const override {
    return base::Fail(base::ErrorCode::kDenied, "there is no policy {}", path_);
  }

 private:
  std::string path_;
};

class ImplicitMetaPolicy : public RuledPolicy {
 public:
  ImplicitMetaPolicy(std::size_t threshold, std::string name, std::vector<PolicyPtr> sub_policies,
                     MspManagerPtr manager)
      : threshold_(threshold),
        name_(std::move(name)),
        sub_policies_(std::move(sub_policies)),
        manager_(std::move(manager)) {}

  base::Result<void> Evaluate(std::span<const SignedData> signatures) const override {
    return EvaluateSigners(AcceptedSigners(*manager_, signatures));
  }
  base::Result<void> EvaluateSigners(std::span<const IdentityPtr> signers) const override {
    const auto satisfied = static_cast<std::size_t>(std::ranges::count_if(
        sub_policies_, [&](const PolicyPtr& policy) { return policy->EvaluateSigners(signers).has_value(); }));
    if (satisfied >= threshold_) return {};
    return base::Fail(base::ErrorCode::kDenied,
                      "implicit policy evaluation failed - {} sub-policies were satisfied, but this policy requires {} "
                      "of the '{}' sub-policies to be satisfied",
                      satisfied, threshold_, name_);
  }
  SignatureRules rules() const override {
    const SignatureRule root{.kind = SignatureRule::Kind::kOutOf, .number = static_cast<std::int32_t>(threshold_)};
    SignatureRules all{.rules = {root}};
    for (const PolicyPtr& policy : sub_policies_) AddChoice(RulesOf(*policy), all);
    return all;
  }

 private:
  std::size_t threshold_;
  std::string name_;  // the sub-policies' name
  std::vector<PolicyPtr> sub_policies_;
  MspManagerPtr manager_;
};

class NoneOfPolicy : public RuledPolicy {
 public:
  NoneOfPolicy(PolicyPtr any, MspManagerPtr manager) : any_(std::move(any)), manager_(std::move(manager)) {}

  base::Result<void> Evaluate(std::span<const SignedData> signatures) const override {
    return EvaluateSigners(AcceptedSigners(*manager_, signatures));
  }
  base::Result<void> EvaluateSigners(std::span<const IdentityPtr> signers) const override {
    if (!any_->EvaluateSigners(signers)) return {};
    return base::Fail(base::ErrorCode::kDenied,
                      "an implicit policy with an unknown rule accepts only what none of its sub-policies accepts");
  }
  // Rules cannot express a negation, so they only say which principals are asked about.
  SignatureRules rules() const override {
    return {.rules = {{.kind = SignatureRule::Kind::kOutOf, .number = 1}}, .principals = RulesOf(*any_).principals};
  }

 private:
  PolicyPtr any_;
  MspManagerPtr manager_;
};

std::size_t Threshold(ImplicitMetaRule rule, std::size_t count) {
  if (count == 0) return 0;  // without child groups every rule is satisfied
  switch (rule) {
    case ImplicitMetaRule::kAny:
      return 1;
    case ImplicitMetaRule::kAll:
      return count;
    case ImplicitMetaRule::kMajority:
      break;
  }
  return count / 2 + 1;
}

}  // namespace

std::vector<IdentityPtr> AcceptedSigners(const MspManager& manager, std::span<const SignedData> signatures) {
  return AcceptedSigners([&](const base::Bytes& identity) { return manager.Deserialize(identity); }, signatures);
}

std::vector<IdentityPtr> AcceptedSigners(const DeserializeIdentity& deserialize,
                                         std::span<const SignedData> signatures) {
  std::vector<IdentityPtr> accepted;
  std::set<std::pair<std::string, std::string>> seen;
  while (!signatures.empty()) {
    const auto batch = signatures.first(std::min(signatures.size(), crypto::SignaturesAtOnce()));
    signatures = signatures.subspan(batch.size());
    std::vector<std::pair<IdentityPtr, const SignedData*>> claims;
    std::vector<crypto::SignatureCheck> checks;
    for (const SignedData& signed_data : batch) {
      const IdentityPtr signer = deserialize(signed_data.identity).value_or(nullptr);
      if (signer == nullptr || seen.contains({signer->msp_id(), signer->identifier()})) continue;
      claims.emplace_back(signer, &signed_data);
      if (signer->is_anonymous()) continue;
      checks.push_back({&signer->key(), signed_data.signature, {signed_data.data, {}}, signer->hash()});
    }
    crypto::VerifyBatch(checks);
    auto check = checks.begin();
    for (const auto& [signer, claim] : claims) {
      const bool is_good =
          signer->is_anonymous() ? signer->Verify(claim->data, claim->signature).has_value() : (check++)->valid;
      if (is_good && seen.emplace(signer->msp_id(), signer->identifier()).second) accepted.push_back(signer);
    }
  }
  return accepted;
}

PolicyPtr MakeRejectingPolicy(std::string path) { return std::make_shared<const RejectingPolicy>(std::move(path)); }

PolicyPtr MakeImplicitMetaPolicy(ImplicitMetaRule rule, std::string name, std::vector<PolicyPtr> sub_policies,
                                 MspManagerPtr manager) {
  const std::size_t threshold = Threshold(rule, sub_policies.size());
  return std::make_shared<const ImplicitMetaPolicy>(threshold, std::move(name), std::move(sub_policies),
                                                    std::move(manager));
}

PolicyPtr MakeNoneOfPolicy(std::string name, std::vector<PolicyPtr> sub_policies, MspManagerPtr manager) {
  auto any = std::make_shared<const ImplicitMetaPolicy>(1, std::move(name), std::move(sub_policies), manager);
  return std::make_shared<const NoneOfPolicy>(std::move(any), std::move(manager));
}

}  // namespace grapevine::msp
