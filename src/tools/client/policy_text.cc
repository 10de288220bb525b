#include "client/policy_text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <optional>
#include <utility>
#include <vector>

#include "base/ascii.h"
#include "base/bytes.h"
#include "msp/msp_principal.pb.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Result;

namespace {

class PolicyParser {
 public:
  explicit PolicyParser(std::string_view text) : text_(text) {}

  Result<common::SignaturePolicyEnvelope> Parse() {
    const std::size_t parentheses = TakeOpening();
    GRAPEVINE_TRY(ReadGate(*policy_.mutable_rule(), 0));
    if (!TakeClosing(parentheses)) return Expected(")");
    Take(';');
    SkipSpace();
    if (next_ < text_.size()) return Expected("the end");
    return std::move(policy_);
  }

 private:
  using Principals = std::vector<std::pair<common::SignaturePolicy*, std::string>>;

  Result<void> ReadGate(common::SignaturePolicy& rule, std::size_t depth) {
    if (depth == kMaxPolicyDepth) return Expected(fmt::format("a principal (gates nest {} deep)", kMaxPolicyDepth));
    SkipSpace();
    const std::size_t begin = next_;
    const std::string gate = base::ToLower(ReadWord());
    if (gate != "and" && gate != "or" && gate != "outof") {
      next_ = begin;
      return Expected("AND, OR or OutOf");
    }
    if (!Take('(')) return Expected("(");
    const std::optional<int> needed = gate == "outof" ? ReadThreshold() : 1;
    if (!needed) return Expected("a decimal number and a comma");
    common::SignaturePolicy::NOutOf& rules = *rule.mutable_n_out_of();
    Principals principals;
    do {
      const std::size_t parentheses = TakeOpening();
      GRAPEVINE_TRY(TakeQuote() ? ReadPrincipal(*rules.add_rules(), principals)
                                : ReadGate(*rules.add_rules(), depth + 1));
      if (!TakeClosing(parentheses)) return Expected(")");
    } while (Take(',') && !IsNext(')'));
    // Approvals are compared byte for byte, and Fabric numbers the principals of inner gates first.
    for (auto& [signed_by, principal] : principals) {
      signed_by->set_signed_by(policy_.identities_size());
      policy_.add_identities()->set_principal(std::move(principal));
    }
    if (!IsNext(')')) return Expected("a comma or )");
    // Fabric allows one more than there are choices, which makes a policy that nothing satisfies.
    if (*needed > rules.rules_size() + 1) return Expected(fmt::format("a comma (OutOf needs {} choices)", *needed));
    Take(')');
    rules.set_n(gate == "and" ? rules.rules_size() : *needed);
    return {};
  }

  // Reads the first argument of OutOf with its comma. The number may be quoted, and a fraction is cut off.
  std::optional<int> ReadThreshold() {
    constexpr double kMaxThreshold = 1e9;
    const std::size_t parentheses = TakeOpening();
    const char quote = TakeQuote() ? text_[next_ - 1] : '\0';
    Take('+');
    double number = 0;
    const auto [end, error] = std::from_chars(text_.data() + next_, text_.data() + text_.size(), number);
    const bool is_in_range = error == std::errc() && number >= 0 && number <= kMaxThreshold;
    if (!is_in_range) return std::nullopt;
    next_ = static_cast<std::size_t>(end - text_.data());
    if ((quote != '\0' && !Take(quote)) || !TakeClosing(parentheses) || !Take(',')) return std::nullopt;
    return static_cast<int>(number);
  }

  // The opening quote has been taken.
  Result<void> ReadPrincipal(common::SignaturePolicy& rule, Principals& principals) {
    const std::size_t end = text_.find(text_[next_ - 1], next_);
    const std::string_view name = text_.substr(next_, end == std::string_view::npos ? 0 : end - next_);
    const std::size_t dot = name.rfind('.');
    const auto is_plain = [](unsigned char letter) {
      return std::isalnum(letter) || letter == '.' || letter == '-' || letter == '_';
    };
    std::string word(name.substr(dot + 1));
    for (char& letter : word) letter = static_cast<char>(std::toupper(static_cast<unsigned char>(letter)));
    common::MSPRole::MSPRoleType type{};
    if (dot == 0 || dot == std::string_view::npos || !std::ranges::all_of(name, is_plain) ||
        !common::MSPRole::MSPRoleType_Parse(word, &type)) {
      return Expected("MSPID.ROLE and a quote (roles: member, admin, client, peer, orderer)");
    }
    next_ = end + 1;
    common::MSPRole role;
    role.set_msp_identifier(std::string(name.substr(0, dot)));
    role.set_role(type);
    principals.emplace_back(&rule, role.SerializeAsString());
    return {};
  }

  std::string_view ReadWord() {
    const std::size_t begin = next_;
    while (next_ < text_.size() && std::isalnum(static_cast<unsigned char>(text_[next_]))) ++next_;
    return text_.substr(begin, next_ - begin);
  }

  bool IsNext(char sign) {
    SkipSpace();
    return next_ < text_.size() && text_[next_] == sign;
  }

  bool Take(char sign) {
    if (!IsNext(sign)) return false;
    ++next_;
    return true;
  }

  bool TakeQuote() { return Take('\'') || Take('"') || Take('`'); }

  // Any value may stand in parentheses. Returns how many open here.
  std::size_t TakeOpening() {
    std::size_t count = 0;
    while (Take('(')) ++count;
    return count;
  }

  bool TakeClosing(std::size_t count) {
    while (count > 0 && Take(')')) --count;
    return count == 0;
  }

  // Comments and no-break spaces count as space, too.
  void SkipSpace() {
    constexpr std::string_view kNoBreakSpace = "\xc2\xa0";
    while (next_ < text_.size()) {
      const std::string_view rest = text_.substr(next_);
      if (std::isspace(static_cast<unsigned char>(rest.front())) != 0) {
        ++next_;
      } else if (rest.starts_with(kNoBreakSpace)) {
        next_ += kNoBreakSpace.size();
      } else if (rest.starts_with("//")) {
        next_ += std::min(rest.find('\n'), rest.size());
      } else if (rest.starts_with("/*") && rest.substr(2).contains("*/")) {
        next_ += rest.find("*/", 2) + 2;
      } else {
        return;
      }
    }
  }

  std::unexpected<base::Error> Expected(std::string_view what) const {
    constexpr std::size_t kShownPolicyBytes = 500;
    const std::string shown =
        std::string(text_.substr(0, kShownPolicyBytes)) + (text_.size() > kShownPolicyBytes ? "..." : "");
    const bool has_operator = text_.find_first_of("+|&?=<>![\\", next_) != std::string_view::npos;
    return base::Fail(
        ErrorCode::kInvalid,
        "the policy \"{}\" needs {} at character {}{}; write it like \"OR('Org1MSP.peer','Org2MSP.peer')\"", shown,
        what, next_ + 1, has_operator ? " (operators and escapes are not supported)" : "");
  }

  const std::string_view text_;
  std::size_t next_ = 0;
  common::SignaturePolicyEnvelope policy_;
};

std::string PrincipalText(const common::MSPPrincipal& principal) {
  constexpr std::size_t kShownCertifierBytes = 8;
  const auto kind = principal.principal_classification();
  common::MSPRole role;
  if (kind == common::MSPPrincipal::ROLE && role.ParseFromString(principal.principal()))
    return fmt::format("'{}.{}'", role.msp_identifier(), base::ToLower(common::MSPRole::MSPRoleType_Name(role.role())));
  common::OrganizationUnit unit;
  if (kind != common::MSPPrincipal::ORGANIZATION_UNIT || !unit.ParseFromString(principal.principal()))
    return kUnknownPrincipal;
  return fmt::format("OU '{}' of {} (CA chain {}...)", unit.organizational_unit_identifier(), unit.msp_identifier(),
                     base::ToHex(unit.certifiers_identifier().substr(0, kShownCertifierBytes)));
}

std::string RuleText(const common::SignaturePolicy& rule, const common::SignaturePolicyEnvelope& policy) {
  if (!rule.has_n_out_of()) {
    const int index = rule.signed_by();
    return index < 0 || index >= policy.identities_size() ? kUnknownPrincipal : PrincipalText(policy.identities(index));
  }
  std::vector<std::string> parts;
  for (const common::SignaturePolicy& part : rule.n_out_of().rules()) parts.push_back(RuleText(part, policy));
  const int needed = rule.n_out_of().n();
  if (needed == 1) return fmt::format("OR({})", fmt::join(parts, ","));
  if (needed == rule.n_out_of().rules_size()) return fmt::format("AND({})", fmt::join(parts, ","));
  return fmt::format("OutOf({},{})", needed, fmt::join(parts, ","));
}

}  // namespace

Result<common::SignaturePolicyEnvelope> ParsePolicyText(std::string_view text) { return PolicyParser(text).Parse(); }

std::string PolicyText(const common::SignaturePolicyEnvelope& policy) { return RuleText(policy.rule(), policy); }

}  // namespace grapevine::tools
