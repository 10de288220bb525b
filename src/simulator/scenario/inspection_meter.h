// Collects what a strict run finds inside its peers (scenario/README.md#checks-inside-the-peers).
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/inspection.h"
#include "scenario/run.h"
#include "scenario/stage.h"

namespace grapevine::scenario {

inline constexpr std::array kInspectedFigures = {"brokenInvariants", "wrongMessages", "wrongAccess", "leftovers",
                                                 "missedPushes"};

// Each element has a machine's name, and what is wrong there.
using Complaints = std::set<std::pair<std::string, std::string>>;

// It is its thread's inspector while it lives. `stage` must outlive it.
class InspectionMeter final : public base::Inspector {
 public:
  explicit InspectionMeter(Stage& stage);
  ~InspectionMeter() override;

  // Counts a finding for one of kInspectedFigures. Equal findings count once.
  void Report(const char* figure, const std::string& machine, const std::string& text);
  // Returns the bounds of which something is held now.
  Complaints FindHeld() const;
  // Adds the figures, the findings with their times since `begun`, and the recovery paths.
  void AddTo(Outcome& outcome, base::SteadyTime begun) const;

  void OnViolation(const char* condition, const char* file, int line) override;
  void OnRecovery(const char* name) override { ++recoveries_[name]; }
  void OnHeld(const void* owner, const char* what, std::size_t amount) override;

 private:
  std::string NameOfHost(std::uint32_t host) const;

  Stage& stage_;
  std::uint32_t host_ = 0;  // This host's event is running, or has run last.
  Figures figures_;
  Complaints reported_;
  std::vector<Remark> findings_;
  std::map<std::string, std::uint64_t> recoveries_;
  std::map<const void*, std::pair<std::uint32_t, const char*>> held_;  // has each owner's host, and what it holds
};

}  // namespace grapevine::scenario
