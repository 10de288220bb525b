// Checks one execution: runs each of its parts again in a new process, and searches for the cause of a difference.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "dev/check/cause_search.h"
#include "dev/check/rerun.h"

namespace grapevine::tools::check {

struct CheckResult {
  std::string chaincode;         // the one that differs
  Differences differences;       // The list is empty if it is deterministic, and the cause if none was searched for.
  bool is_repetition = false;    // The first execution in the new process has agreed.
  std::string same_date_reason;  // why a chaincode ran without another date, or nothing
  std::string replaced_event;    // of the invoked chaincode, or nothing
  std::vector<Use> uses;
  std::optional<Finding> shared_field;  // The result changes only beside a call of another function.
  std::string access_lines;             // DescribeHints has written it for the task's traced_access.
};

// One executor, the waiter's loop. Destroying it gives the check up.
class TransactionCheck {
 public:
  struct Task {
    std::vector<Part> parts;
    std::vector<BuiltChaincode> chaincodes;  // one for each part
    std::vector<Part> earlier;               // of other calls at the same peer, the oldest first
    std::string msp_id;
    base::WallTime time;
    std::string empty_folder;
    bool is_repeated = true;            // A query is executed only once, and with its peer's MSP id.
    std::function<bool()> wants_cause;  // It is asked when a difference has been found.
    std::string traced_access{};
  };
  // An error says why the transaction could not be checked.
  using Done = std::move_only_function<void(base::Result<CheckResult>)>;

  // `done` runs once, as an event of its own, and may destroy this object. `processes` must outlive it.
  TransactionCheck(const DevWorld& world, base::Processes& processes, Task task, Done done);
  TransactionCheck(const TransactionCheck&) = delete;
  TransactionCheck& operator=(const TransactionCheck&) = delete;

 private:
  const Part& part() const { return task_.parts[left_ - 1]; }
  std::vector<const Part*> EarlierParts() const;
  void Run(Trial trial, TrialDone done);
  void BeginPart(bool has_other_peer);
  void RanFirst(base::Result<TrialResult> result);
  void Searched(base::Result<TrialResult> result);
  void Finish(base::Result<CheckResult> result);

  const DevWorld world_;
  base::Processes& processes_;
  const Task task_;
  Done done_;
  std::size_t left_;             // parts; the last of them is running
  bool has_other_peer_ = false;  // The processes of this part may have another MSP id.
  bool overlaps_other_function_ = false;
  TrialEffort effort_;
  CheckResult result_;
  std::vector<TrialResult> results_;  // of the part that is running
  std::optional<Rerun> rerun_;
};

}  // namespace grapevine::tools::check
