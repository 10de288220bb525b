// Policy validation. The verdict depends only on whether the valid policy tree of RFC 5280 reaches the leaf, so only
// its lowest level is kept, as a set.
#include <algorithm>
#include <set>

#include "msp/chain_constraints.h"

namespace grapevine::msp {
namespace {

using base::ByteView;
using PolicySet = std::set<ByteView>;

constexpr ByteView kAnyPolicyOid("\x55\x1d\x20\x00", 4);

// Counts the certificates that may still follow before a restriction applies.
class Countdown {
 public:
  bool is_over() const { return left_ == 0; }
  void Pass() { left_ -= left_ > 0 ? 1 : 0; }
  void Limit(std::optional<std::int64_t> limit) { left_ = std::min(left_, limit.value_or(left_)); }

 private:
  std::int64_t left_ = INT64_MAX;
};

// Returns the policies that are valid for a certificate which asserts some, where its issuer expects some.
PolicySet ValidPolicies(const std::vector<ByteView>& asserted, const PolicySet& expected, bool any_counts) {
  PolicySet valid;
  for (const ByteView policy : asserted) {
    if (policy == kAnyPolicyOid) {
      if (any_counts) valid.insert(expected.begin(), expected.end());
    } else if (expected.contains(policy) || expected.contains(kAnyPolicyOid)) {
      valid.insert(policy);
    }
  }
  return valid;
}

// Returns the policies that an authority expects of the next certificate. An inhibited mapping only ends its policy.
PolicySet MapPolicies(const PolicySet& valid, const PolicyExtensions& authority, bool inhibited) {
  PolicySet expected = valid;
  for (const auto& [from, to] : authority.mappings) expected.erase(from);
  for (const auto& [from, to] : authority.mappings) {
    if (!inhibited && (valid.contains(from) || valid.contains(kAnyPolicyOid))) expected.insert(to);
  }
  return expected;
}

bool MapsAnyPolicy(const PolicyExtensions& authority) {
  return std::ranges::any_of(authority.mappings, [](const auto& mapping) {
    return mapping.first == kAnyPolicyOid || mapping.second == kAnyPolicyOid;
  });
}

}  // namespace

base::Result<void> CheckCertificatePolicies(std::span<const CertificateFields* const> chain) {
  if (chain.size() < 2) return {};
  Countdown explicit_policy;
  Countdown mapping;
  Countdown any_policy;
  PolicySet expected{kAnyPolicyOid};
  bool all_have_policies = true;
  for (std::size_t i = chain.size() - 2; i > 0; --i) {
    const PolicyExtensions& authority = chain[i]->extensions.policy;
    const bool self_issued = chain[i]->subject == chain[i]->issuer;
    all_have_policies = all_have_policies && !authority.policies.empty();
    // Go overlooks such a mapping where it has no effect.
    if (all_have_policies && !mapping.is_over() && MapsAnyPolicy(authority)) {
      return base::Fail(base::ErrorCode::kDenied, "an authority of the chain maps anyPolicy");
    }
    const PolicySet valid = ValidPolicies(authority.policies, expected, self_issued || !any_policy.is_over());
    expected = MapPolicies(valid, authority, mapping.is_over());
    if (!self_issued) {
      for (Countdown* countdown : {&explicit_policy, &mapping, &any_policy}) countdown->Pass();
    }
    explicit_policy.Limit(authority.require_explicit);
    mapping.Limit(authority.inhibit_mapping);
    any_policy.Limit(authority.inhibit_any);
  }
  const PolicyExtensions& leaf = chain.front()->extensions.policy;
  explicit_policy.Pass();
  explicit_policy.Limit(leaf.require_explicit);
  if (!explicit_policy.is_over() || !ValidPolicies(leaf.policies, expected, !any_policy.is_over()).empty()) return {};
  return base::Fail(base::ErrorCode::kDenied,
                    "the chain requires an explicit certificate policy, but none is valid for all its certificates");
}

}  // namespace grapevine::msp
