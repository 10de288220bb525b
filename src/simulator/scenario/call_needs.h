// Decides from the injected faults which calls must succeed, and how soon, in a run that is not strict. Users'
// scenarios rely on these rules (scenario/README.md#runs-that-are-not-strict), so stricter ones belong in excuses.h.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "scenario/history.h"
#include "scenario/ledger_model.h"

namespace grapevine::scenario {

// A machine counts as faulty until this long after its fault has ended.
inline constexpr base::Duration kRecoveryTime = std::chrono::seconds(60);
// Each faulty machine that a peer may try first can cost a call this much: Fabric's endorsementTimeout, and a dial.
inline constexpr base::Duration kFailoverTime = std::chrono::seconds(35);

class CallNeeds {
 public:
  // Both must outlive it.
  CallNeeds(const ClientHistory& history, const LedgerModel& model) : history_(history), model_(model) {}

  // Returns the time within which a call must succeed, or nothing if it needs a faulty machine. `shown` is the height
  // that its peer has shown before.
  std::optional<base::Duration> TimeLimit(const ClientCall& call, std::uint64_t shown) const;
  // Returns whether the endorsers of a call can be at heights at which its keys differ.
  bool IsContended(const ClientCall& call) const;
  // Returns whether a peer has had a way to get a private value by the time of a call.
  bool MustHold(const std::string& peer, const std::string& key, const LedgerModel::Change& change, Period call) const;
  // Returns whether a machine has no fault, except perhaps a lag.
  bool Serves(const std::string& machine, Period period) const { return !HasFault(machine, period, false); }
  // Returns whether a peer does not lag, and every machine through which its blocks may come serves.
  bool IsCurrent(const std::string& peer, Period period) const;

 private:
  bool HasFault(const std::string& machine, Period period, bool is_lag) const;
  bool HasEndorsers(const ClientCall& call, bool (CallNeeds::*qualifies)(const std::string&, Period) const) const;
  bool HasPrivateValues(const ClientCall& call, std::uint64_t shown) const;
  bool MayInvolve(const ClientCall& call, const std::string& organization) const;

  const ClientHistory& history_;
  const LedgerModel& model_;
};

}  // namespace grapevine::scenario
