// The levels of grapevine.compatibility, and all that depends on them (docs/reference/levels.md). A level names the
// release that the settings were written for. A released level never changes, and a new one changes only defaults.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/result.h"
#include "config/configuration.h"

namespace grapevine::config {

inline constexpr const char* kLevelKey = "grapevine.compatibility";
inline constexpr const char* kLevelVariable = "CORE_GRAPEVINE_COMPATIBILITY";
inline constexpr const char* kQueryLimitKey = "ledger.state.totalQueryLimit";
inline constexpr const char* kRelayKey = "grapevine.relay.enabled";
inline constexpr const char* kBucketsKey = "grapevine.metrics.ledgerBuckets";
inline constexpr const char* kLoggerNamesKey = "grapevine.logging.formerNames";

enum class Level { kV0_2, kV0_3, kV0_4, kV0_5, kV0_6, kV0_7 };
inline constexpr Level kUnsetLevel = Level::kV0_5;
inline constexpr Level kNewestLevel = Level::kV0_7;

std::string_view NameOf(Level level);
// Returns the names of all levels as an enumeration.
std::string ListLevels();
// An empty text is kUnsetLevel. The error is kInvalid, and reads on from the text.
base::Result<Level> ParseLevel(std::string_view text);
// Returns kUnsetLevel for a text that ParseLevel refuses.
Level LevelOf(std::string_view text);

struct LevelRange {
  Level first;
  Level last = kNewestLevel;

  bool Contains(Level level) const { return first <= level && level <= last; }
};

// These two defaults follow peer.gossip.useLeaderElection.
inline constexpr std::string_view kOnlyWithElections = "true only with elections";
inline constexpr std::string_view kOnlyWithoutElections = "true only without elections";

// The key has the default of ConfigKeys() at all other levels.
struct LevelDefault {
  std::string_view key;
  LevelRange levels;
  std::string_view value;
};
std::span<const LevelDefault> LevelDefaults();
// Returns an empty text if the level has no default of its own for the key.
std::string_view FindLevelDefault(Level level, std::string_view key);

// Names a behaviour of earlier releases that has no key.
enum class FormerRule {
  kLeaderVariablesPush,
  kOneRoundForPrivateData,
  kReadyWithoutChainEnd,
  kFewerTroubles,
  kOldCodeDuringBuild,
  kOpenLogSpec,
  kEscapedDefinitions,
  kNoRecoveryCoverage,
  kOrdererIgnoresOrigin,
  kMissingBoundsCutPeers,
  kSlowHeartbeats,
  kSmallerRequests,
  kVariablesDisableOthers,
  kEvaluationsWaitBriefly,
  kEvaluationsWait,
  kPlainStartLine,
  kOwnVersion,
  kOneRootFile,
  kFewerStrictKinds,
  kRelayNeedsNoRole,
};

struct LevelRule {
  FormerRule rule;
  LevelRange levels;
  std::string_view behaviour;
  std::string_view hazard = {};  // It is empty unless `node check` warns of the rule.
};
std::span<const LevelRule> LevelRules();
// `level` is the text of grapevine.compatibility.
bool Keeps(std::string_view level, FormerRule rule);

// Returns kUnset for a text that names no buckets.
LedgerBuckets ParseLedgerBuckets(std::string_view text);
// Returns the buckets of the key, or else those of the level.
LedgerBuckets LedgerBucketsOf(const Configuration& configuration);

}  // namespace grapevine::config
