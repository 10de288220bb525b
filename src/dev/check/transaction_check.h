// Checks one execution: runs each of its parts again, and finds the likely cause of a difference by further runs.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "dev/check/rerun.h"

namespace grapevine::app::check {

struct CheckResult {
  std::string chaincode;         // the one that differs
  Differences differences;       // the list is empty if the transaction is deterministic
  std::string same_date_reason;  // why a chaincode ran without another date, or nothing
};

// One executor, the waiter's loop. Destroying it gives the check up.
class TransactionCheck {
 public:
  struct Task {
    std::vector<Part> parts;
    std::vector<BuiltChaincode> chaincodes;  // one for each part
    std::string msp_id;
    base::WallTime time;
    bool wants_cause = true;
  };
  // An error says why the transaction could not be checked.
  using Done = std::move_only_function<void(base::Result<CheckResult>)>;

  // `done` runs once, as an event of its own, and may destroy this object. `processes` must outlive it.
  TransactionCheck(const DevWorld& world, base::Processes& processes, Task task, Done done);
  TransactionCheck(const TransactionCheck&) = delete;
  TransactionCheck& operator=(const TransactionCheck&) = delete;

 private:
  using Step = void (TransactionCheck::*)(base::Result<Replay>);

  void Run(Clock clock, Step next);
  void RanUnderOtherClock(base::Result<Replay> replay);
  void RanUnderOwnClock(base::Result<Replay> replay);
  void RanOnOtherDate(base::Result<Replay> replay);
  void Finish(base::Result<CheckResult> result);

  const DevWorld world_;
  base::Processes& processes_;
  const Task task_;
  Done done_;
  std::size_t left_;  // parts; the last of them is running
  CheckResult result_;
  std::optional<Replay> differing_;
  std::unique_ptr<Rerun> rerun_;
};

}  // namespace grapevine::app::check
