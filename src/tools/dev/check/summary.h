// Counts what `grapevine dev --check` has found, for the lines and the status with which it ends. Pure logic.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "dev/check/findings.h"

namespace grapevine::tools::check {

inline constexpr int kNotDeterministicStatus = 3;
inline constexpr int kNotCheckedStatus = 4;
inline constexpr int kRefusedStatus = 5;
inline constexpr int kStrictStatus = 6;

struct Verdict {
  // A verdict replaces one of an earlier kind only.
  enum class Kind : std::uint8_t { kDeterministic, kNotChecked, kAccepted, kNotDeterministic };

  Kind kind = Kind::kDeterministic;
  // Printable text. By the kind: why the date stayed the same, if it did; why it was not checked; else chaincode
  // and function.
  std::string detail{};

  friend auto operator<=>(const Verdict&, const Verdict&) = default;
};

class Summary {
 public:
  // Gives a transaction a verdict, and counts it. `current` is the one that it has so far.
  void Settle(std::optional<Verdict>& current, Verdict verdict);
  // Names the cause for a chaincode's function.
  void Explain(const std::string& call, const std::string& cause) { causes_[call] = cause; }

  std::string Lines() const;
  // A run fails with a warning of one of `failing_kinds`, and a strict one also without a transaction.
  int Status(const Findings& findings, bool is_strict, const std::vector<std::string>& failing_kinds) const;

 private:
  std::size_t Count(Verdict::Kind kind) const;

  std::map<Verdict, std::size_t> counts_;
  std::map<std::string, std::string> causes_;
};

}  // namespace grapevine::tools::check
