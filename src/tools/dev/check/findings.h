// The mistakes that a development network finds in chaincodes, counted for each function (docs/develop/checking.md).
// Pure logic.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "base/result.h"
#include "dev/dev_plan.h"

namespace grapevine::tools::check {

// Beyond this number, the findings of further functions are counted together.
inline constexpr std::size_t kMaxFindings = 1000;
inline constexpr std::size_t kShownFindingBytes = 120;  // of a key or a query

enum class FindingKind : std::uint8_t {
  kPackage,
  kSortWithoutIndex,
  kReadAfterWrite,
  kPrivateDataInBlock,
  kDroppedWrite,
  kDroppedEvent,
  kDroppedPolicy,
  kLateRequest,
  kIgnoredLimit,
  kCutQuery,
  kQueryWithoutIndex,
  kQueryFromMemory,
  kReadsClock,
  kReadsRandom,
  kOpensConnection,
  kMissingFile,
  kIgnoredError,
  kFailsAtOnePeer,
  kReturnedError,
  kSharedField,
  kStuck,
  kHotKey,
  kPhantomRead,
  kUnrepeatedQuery,
  kOutdatedLock,
  kJarName,
  kStaleOutput,
  kNotDeterministic,
};
// The builder finds these problems of a package. They fail a run only on request, because releases did not find them.
inline constexpr FindingKind kBuildKinds[] = {FindingKind::kOutdatedLock, FindingKind::kJarName,
                                              FindingKind::kStaleOutput};
inline constexpr char kAllKinds[] = "all";  // a value of --fail-on

// The texts are printable.
struct Finding {
  FindingKind kind;
  std::string brief;  // follows a number of calls: "read 'a' after changing it"
  std::string text;   // has the consequence and the remedy, too
  std::size_t transactions =
      0;                 // Unless it is 0, the summary has the highest such number instead of that of the calls.
  std::string access{};  // It leads to the line, as Conditions::traced_access, and is never shown.
};

// Tells whether a problem of a package makes Fabric refuse it.
inline bool IsRefusedByFabric(FindingKind kind) { return kind != FindingKind::kStaleOutput; }
// Returns the name under which a kind is shown and accepted.
const char* NameOfFinding(FindingKind kind);
// Checks an entry of `accept`, which is KIND, KIND:FUNCTION or KIND:FILE:LINE. The error lists the kinds.
base::Result<void> CheckAcceptance(const std::string& entry);
// Returns the names of the kinds that are warnings.
std::vector<std::string> WarningKinds();

class Findings {
 public:
  // `chaincodes` says what is accepted, and must outlive this object.
  explicit Findings(const std::vector<DevDefinition>& chaincodes) : chaincodes_(chaincodes) {}

  bool IsAccepted(FindingKind kind, const std::string& chaincode, const std::string& function) const;
  // Counts a finding. Returns whether it is the first of its kind in this function since the chaincode's last edit.
  bool Add(const std::string& chaincode, const std::string& function, const Finding& finding);
  void NoteEdit(const std::string& chaincode);
  // Replaces what is known about a chaincode's package. Returns the problems that are new and not accepted.
  std::vector<std::string> SetPackageProblems(const std::string& chaincode, std::vector<std::string> problems,
                                              FindingKind kind = FindingKind::kPackage);
  // Returns a line for each problem of a package that is not accepted: for those that Fabric refuses, or the others.
  std::vector<std::string> PackageLines(bool are_refused = true) const;

  // Accepted findings do not count in these two.
  bool has_refusals() const;
  bool HasAnyOf(const std::vector<std::string>& kinds) const;
  // Returns the lines for the summary.
  std::string Lines() const;

 private:
  struct Entry {
    std::string brief;
    std::size_t count = 0;
    bool is_told = false;
  };

  std::string LinesOf(FindingKind first, FindingKind last) const;

  const std::vector<DevDefinition>& chaincodes_;
  std::map<std::tuple<FindingKind, std::string, std::string>, Entry> entries_;  // by kind, chaincode and function
  std::map<std::pair<std::string, FindingKind>, std::vector<std::string>> package_problems_;  // by chaincode and kind
};

}  // namespace grapevine::tools::check
