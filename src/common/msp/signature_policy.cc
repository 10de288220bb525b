// Signature policies.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "msp/msp_principal.pb.h"
#include "msp/signature_rules.h"
#include "wire/field_reader.h"

namespace grapevine::msp {
namespace {

using base::ErrorCode;
using base::Fail;
using base::Result;
using wire::Field;
using wire::FieldReader;
using Rule = SignatureRule;

// A common.SignaturePolicyEnvelope.
struct Envelope {
  std::int32_t version = 0;
  std::vector<Rule> rules{Rule{}};  // the first one is the root
  std::vector<::common::MSPPrincipal> principals;
};

// Reads one rule with all below it, merging it into what is there as protocol buffers do.
class RuleReader {
 public:
  explicit RuleReader(std::vector<Rule>& rules) : rules_(rules) {}

  bool Read(base::ByteView encoded) {
    open_.push_back({FieldReader(encoded), 0, false});
    while (!open_.empty()) {
      if (open_.back().reader.Next()) {
        if (!ReadField()) return false;
      } else if (open_.back().reader.malformed()) {
        return false;
      } else {
        open_.pop_back();
      }
    }
    return true;
  }

 private:
  // Go's library refuses messages that nest deeper.
  static constexpr std::size_t kMaxNesting = 10'000;

  struct Open {
    FieldReader reader;
    std::uint32_t rule;
    bool inside_out_of;  // reads the common.SignaturePolicy.NOutOf of the rule
  };

  bool ReadField() {
    const Field field = open_.back().reader.field();
    const std::uint32_t index = open_.back().rule;
    Rule& rule = rules_[index];
    if (open_.back().inside_out_of) {
      if (field.IsVarint(1)) rule.number = static_cast<std::int32_t>(field.integer);
      if (!field.IsBytes(2)) return true;
      const auto added = static_cast<std::uint32_t>(rules_.size());
      rule.rules.push_back(added);
      rules_.emplace_back();
      return Enter(field.bytes, added, false);
    }
    if (field.IsVarint(1)) rule = {Rule::Kind::kSignedBy, static_cast<std::int32_t>(field.integer), {}};
    if (!field.IsBytes(2)) return true;
    if (rule.kind != Rule::Kind::kOutOf) rule = {Rule::Kind::kOutOf, 0, {}};
    return Enter(field.bytes, index, true);
  }

  bool Enter(base::ByteView encoded, std::uint32_t rule, bool inside_out_of) {
    if (open_.size() + 1 >= kMaxNesting) return false;  // the envelope is one more
    open_.push_back({FieldReader(encoded), rule, inside_out_of});
    return true;
  }

  std::vector<Rule>& rules_;
  std::vector<Open> open_;
};

bool ReadPrincipal(base::ByteView encoded, ::common::MSPPrincipal& principal) {
  FieldReader reader(encoded);
  while (reader.Next()) {
    const Field& field = reader.field();
    if (field.IsVarint(1)) {
      principal.set_principal_classification(
          static_cast<::common::MSPPrincipal::Classification>(static_cast<std::int32_t>(field.integer)));
    }
    if (field.IsBytes(2)) principal.set_principal(std::string(field.bytes));
  }
  return !reader.malformed();
}

bool ReadEnvelope(base::ByteView encoded, Envelope& envelope) {
  FieldReader reader(encoded);
  while (reader.Next()) {
    const Field& field = reader.field();
    if (field.IsVarint(1)) envelope.version = static_cast<std::int32_t>(field.integer);
    if (field.IsBytes(2) && !RuleReader(envelope.rules).Read(field.bytes)) return false;
    if (field.IsBytes(3) && !ReadPrincipal(field.bytes, envelope.principals.emplace_back())) return false;
  }
  return !reader.malformed();
}

// Rules refer to existing principals, and every rule says something.
Result<void> CheckRules(const Envelope& envelope) {
  for (const Rule& rule : envelope.rules) {
    if (rule.kind == Rule::Kind::kMissing) {
      return Fail(ErrorCode::kInvalid, "a rule is missing; expected signed_by or n_out_of");
    }
    if (rule.kind == Rule::Kind::kSignedBy &&
        (rule.number < 0 || static_cast<std::size_t>(rule.number) >= envelope.principals.size())) {
      return Fail(ErrorCode::kInvalid, "signed_by {}: expected an index below {}, the number of identities",
                  rule.number, envelope.principals.size());
    }
  }
  return {};
}

class SignaturePolicy : public RuledPolicy {
 public:
  SignaturePolicy(Envelope envelope, MspManagerPtr manager)
      : envelope_(std::move(envelope)), manager_(std::move(manager)) {}

  Result<void> Evaluate(std::span<const SignedData> signatures) const override {
    return EvaluateSigners(AcceptedSigners(*manager_, signatures));
  }

  Result<void> EvaluateSigners(std::span<const IdentityPtr> signers) const override {
    Used used(signers.size(), false);
    if (IsSatisfied(envelope_.rules.front(), signers, used)) return {};
    return Fail(ErrorCode::kDenied, "signature set did not satisfy policy");
  }

  SignatureRules rules() const override {
    SignatureRules all{.rules = envelope_.rules};
    for (const ::common::MSPPrincipal& principal : envelope_.principals) {
      all.principals.push_back(principal.SerializeAsString());
    }
    return all;
  }

 private:
  // The signers that a rule has taken already: each counts once.
  using Used = std::vector<bool>;

  // Greedy, in order, without going back. On success `used` has what the rule took, otherwise it is unchanged.
  bool IsSatisfied(const Rule& rule, std::span<const IdentityPtr> signers, Used& used) const {
    if (rule.kind == Rule::Kind::kOutOf) {
      Used after = used;
      std::int32_t satisfied = 0;
      for (const std::uint32_t sub_rule : rule.rules) {
        if (IsSatisfied(envelope_.rules[sub_rule], signers, after)) ++satisfied;
      }
      if (satisfied < rule.number) return false;
      used = std::move(after);
      return true;
    }
    const ::common::MSPPrincipal& principal = envelope_.principals[static_cast<std::size_t>(rule.number)];
    for (std::size_t i = 0; i < signers.size(); ++i) {
      if (used[i] || !manager_->CheckPrincipal(*signers[i], principal)) continue;
      used[i] = true;
      return true;
    }
    return false;
  }

  Envelope envelope_;
  MspManagerPtr manager_;
};

Result<Envelope> ReadCheckedEnvelope(base::ByteView encoded, PolicyVersions versions) {
  Envelope envelope;
  if (!ReadEnvelope(encoded, envelope)) {
    return Fail(ErrorCode::kInvalid, "the policy is not a common.SignaturePolicyEnvelope");
  }
  if (versions == PolicyVersions::kZero && envelope.version != 0) {
    return Fail(ErrorCode::kInvalid, "signature policy of version {}; expected 0", envelope.version);
  }
  GRAPEVINE_TRY(CheckRules(envelope));
  return envelope;
}

bool IsNegativeThreshold(const Rule& rule) { return rule.kind == Rule::Kind::kOutOf && rule.number < 0; }

}  // namespace

bool IsSignaturePolicy(base::ByteView encoded) {
  Envelope envelope;
  return ReadEnvelope(encoded, envelope);
}

bool HasNegativeThreshold(base::ByteView encoded) {
  Envelope envelope;
  return ReadEnvelope(encoded, envelope) && std::ranges::any_of(envelope.rules, IsNegativeThreshold);
}

Result<PolicyPtr> MakeSignaturePolicy(base::ByteView encoded, MspManagerPtr manager, PolicyVersions versions) {
  GRAPEVINE_ASSIGN(auto&& envelope, ReadCheckedEnvelope(encoded, versions));
  if (const auto rule = std::ranges::find_if(envelope.rules, IsNegativeThreshold); rule != envelope.rules.end()) {
    return Fail(ErrorCode::kInvalid, "n_out_of {}: expected a threshold of 0 or more", rule->number);
  }
  return std::make_shared<const SignaturePolicy>(std::move(envelope), std::move(manager));
}

Result<PolicyPtr> MakeConfiguredPolicy(base::ByteView encoded, MspManagerPtr manager) {
  GRAPEVINE_ASSIGN(auto&& envelope, ReadCheckedEnvelope(encoded, PolicyVersions::kZero));
  return std::make_shared<const SignaturePolicy>(std::move(envelope), std::move(manager));
}

}  // namespace grapevine::msp
