#include "dev/check/findings.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <utility>

#include "client/printable.h"

namespace grapevine::tools::check {

namespace {

// clang-format off
constexpr std::array kFindingNames = {
    "package", "sort-without-index", "read-after-write", "private-data-in-block", "dropped-write", "dropped-event",
    "dropped-policy", "late-request", "ignored-limit", "cut-query", "query-without-index", "query-from-memory",
    "reads-clock", "reads-random", "opens-connection", "missing-file", "ignored-error", "fails-at-one-peer",
    "returned-error", "shared-field", "stuck", "hot-key", "phantom-read", "unrepeated-query", "outdated-lock",
    "jar-name", "stale-output", "not-deterministic"};
// clang-format on
static_assert(kFindingNames.size() == std::to_underlying(FindingKind::kNotDeterministic) + 1);

}  // namespace

const char* NameOfFinding(FindingKind kind) { return kFindingNames.at(std::to_underlying(kind)); }

base::Result<void> CheckAcceptance(const std::string& entry) {
  const std::string kind = entry.substr(0, entry.find(':'));
  if (kind != entry && (kind == "package" || std::ranges::count(kBuildKinds, kind, NameOfFinding) > 0)) {
    return base::Fail(base::ErrorCode::kInvalid, "a package belongs to no function: write only '{}'", kind);
  }
  if (std::ranges::count(kFindingNames, kind) > 0 && !entry.ends_with(':') && !entry.contains(": ")) return {};
  return base::Fail(base::ErrorCode::kInvalid, "'{}' is not KIND, KIND:FUNCTION or KIND:FILE:LINE; the kinds are {}",
                    Printable(entry), fmt::join(kFindingNames, ", "));
}

std::vector<std::string> WarningKinds() {
  return {kFindingNames.begin() + std::to_underlying(FindingKind::kReadAfterWrite),
          kFindingNames.begin() + std::to_underlying(FindingKind::kNotDeterministic)};
}

// A client may put the name of the contract before that of the function.
bool Findings::IsAccepted(FindingKind kind, const std::string& chaincode, const std::string& function) const {
  const std::string name = NameOfFinding(kind);
  const std::array entries = {name, name + ":" + function, name + ":" + function.substr(function.rfind(':') + 1)};
  return std::ranges::any_of(chaincodes_, [&](const DevDefinition& one) {
    return one.name == chaincode && std::ranges::find_first_of(one.accepted, entries) != one.accepted.end();
  });
}

bool Findings::Add(const std::string& chaincode, const std::string& function, const Finding& finding) {
  const bool has_room = entries_.size() < kMaxFindings || entries_.contains({finding.kind, chaincode, function});
  if (!has_room && IsAccepted(finding.kind, chaincode, function)) return false;
  Entry& entry = entries_[{finding.kind, chaincode, has_room ? function : "(other functions)"}];
  if (entry.count == 0 || finding.transactions > entry.count) entry.brief = finding.brief;
  entry.count = finding.transactions == 0 ? entry.count + 1 : std::max(entry.count, finding.transactions);
  return !std::exchange(entry.is_told, true);
}

void Findings::NoteEdit(const std::string& chaincode) {
  for (auto& [key, entry] : entries_) entry.is_told = entry.is_told && std::get<1>(key) != chaincode;
}

std::vector<std::string> Findings::SetPackageProblems(const std::string& chaincode, std::vector<std::string> problems,
                                                      FindingKind kind) {
  const std::vector<std::string> known = std::exchange(package_problems_[{chaincode, kind}], problems);
  if (IsAccepted(kind, chaincode, "")) return {};
  std::erase_if(problems, [&](const std::string& problem) { return std::ranges::count(known, problem) > 0; });
  return problems;
}

std::vector<std::string> Findings::PackageLines(bool are_refused) const {
  std::vector<std::string> lines;
  for (const auto& [key, problems] : package_problems_) {
    const auto& [chaincode, kind] = key;
    if (IsRefusedByFabric(kind) != are_refused || IsAccepted(kind, chaincode, "")) continue;
    for (const std::string& problem : problems)
      lines.push_back(fmt::format("chaincode {}: {} [{}]", chaincode, problem, NameOfFinding(kind)));
  }
  return lines;
}

std::string Findings::LinesOf(FindingKind first, FindingKind last) const {
  std::string lines;
  for (const auto& [key, entry] : entries_) {
    const auto& [kind, chaincode, function] = key;
    if (kind < first || kind > last || IsAccepted(kind, chaincode, function)) continue;
    lines += fmt::format("  {} {}: {} {} [{}]\n", entry.count, entry.brief, chaincode, function, NameOfFinding(kind));
  }
  return lines;
}

bool Findings::has_refusals() const { return HasAnyOf({"package", "sort-without-index"}); }

bool Findings::HasAnyOf(const std::vector<std::string>& kinds) const {
  const auto counts = [&](FindingKind kind, const std::string& chaincode, const std::string& function) {
    return std::ranges::count(kinds, std::string(NameOfFinding(kind))) > 0 && !IsAccepted(kind, chaincode, function);
  };
  for (const auto& [key, problems] : package_problems_) {
    if (!problems.empty() && counts(key.second, key.first, "")) return true;
  }
  return std::ranges::any_of(entries_, [&](const auto& entry) { return std::apply(counts, entry.first); });
}

std::string Findings::Lines() const {
  using enum FindingKind;
  const auto section = [](const char* title, const std::string& lines) {
    return lines.empty() ? lines : title + lines;
  };
  std::string packages;
  for (const std::string& line : PackageLines()) packages += "  " + line + "\n";
  std::string builds;
  for (const std::string& line : PackageLines(false)) builds += "  " + line + "\n";
  std::size_t accepted = 0;
  for (const auto& [key, problems] : package_problems_)
    accepted += IsAccepted(key.second, key.first, "") ? problems.size() : 0;
  for (const auto& [key, unused] : entries_)
    accepted += IsAccepted(std::get<0>(key), std::get<1>(key), std::get<2>(key)) ? 1 : 0;
  return section("Fabric would refuse:\n", packages + LinesOf(kPackage, kSortWithoutIndex)) +
         section("Builds with warnings:\n", builds) +
         section("Calls with warnings:\n", LinesOf(kReadAfterWrite, kStuck)) +
         section("Transactions that may conflict in production:\n", LinesOf(kHotKey, kUnrepeatedQuery)) +
         (accepted == 0 ? "" : fmt::format("Accepted findings: {}\n", accepted));
}

}  // namespace grapevine::tools::check
