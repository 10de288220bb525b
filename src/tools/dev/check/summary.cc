#include "dev/check/summary.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace grapevine::tools::check {

void Summary::Settle(std::optional<Verdict>& current, Verdict verdict) {
  if (current && current->kind >= verdict.kind) return;
  if (current && --counts_[*current] == 0) counts_.erase(*current);
  ++counts_[verdict];
  current = std::move(verdict);
}

std::size_t Summary::Count(Verdict::Kind kind) const {
  std::size_t sum = 0;
  for (const auto& [verdict, count] : counts_) sum += verdict.kind == kind ? count : 0;
  return sum;
}

std::string Summary::Lines() const {
  using enum Verdict::Kind;
  if (counts_.empty()) return "Check: no transaction was submitted\n";
  std::string lines = fmt::format("Check: {} deterministic, {} not deterministic, {} not checked\n",
                                  Count(kDeterministic), Count(kNotDeterministic), Count(kNotChecked));
  for (const auto& [verdict, count] : counts_) {
    if (verdict.detail.empty()) continue;
    const char* const label = verdict.kind == kDeterministic ? "under the same date"
                              : verdict.kind == kNotChecked  ? "not checked"
                              : verdict.kind == kAccepted    ? "accepted, though not deterministic"
                                                             : "not deterministic";
    const auto cause = causes_.find(verdict.detail);
    lines += fmt::format("  {} {}: {}{}\n", count, label, verdict.detail,
                         cause == causes_.end() ? "" : "; likely cause: " + cause->second);
  }
  return lines;
}

int Summary::Status(const Findings& findings, bool is_strict, const std::vector<std::string>& failing_kinds) const {
  const auto fails_on = [&](FindingKind kind) {
    const std::string name = NameOfFinding(kind);
    return std::ranges::count(failing_kinds, name) > 0 && findings.HasAnyOf({name});
  };
  if (Count(Verdict::Kind::kNotDeterministic) > 0 || fails_on(FindingKind::kSharedField))
    return kNotDeterministicStatus;
  if (Count(Verdict::Kind::kNotChecked) > 0) return kNotCheckedStatus;
  if (findings.has_refusals() || std::ranges::any_of(kBuildKinds, fails_on)) return kRefusedStatus;
  return (is_strict && counts_.empty()) || findings.HasAnyOf(failing_kinds) ? kStrictStatus : 0;
}

}  // namespace grapevine::tools::check
