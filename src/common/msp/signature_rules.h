// The rules of policies as data, for code that searches for signers.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "msp/policy.h"

namespace grapevine::msp {

// Rules refer to each other by their place in one list, so that nothing recurses while they are read: any writer of a
// channel can store some. A rule stands before those that it refers to, and only one refers to it.
struct SignatureRule {
  enum class Kind : std::uint8_t { kMissing, kSignedBy, kOutOf };
  Kind kind = Kind::kMissing;
  std::int32_t number = 0;  // kSignedBy: index of a principal; kOutOf: how many of `rules`
  std::vector<std::uint32_t> rules{};
};

struct SignatureRules {
  std::vector<SignatureRule> rules{};     // the first one is the root
  std::vector<std::string> principals{};  // serialised common.MSPPrincipal
};

// A policy that can say what it asks for: all that this library makes can, but for those that deny everything.
class RuledPolicy : public Policy {
 public:
  virtual SignatureRules rules() const = 0;
};

// Returns the rules of a policy. A policy without rules gets rules that cannot be satisfied.
SignatureRules RulesOf(const Policy& policy);
// Adds `rules` as one more choice to the root of `all`, which is of kind kOutOf.
void AddChoice(const SignatureRules& rules, SignatureRules& all);

}  // namespace grapevine::msp
