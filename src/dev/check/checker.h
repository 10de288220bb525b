// `grapevine dev --check`: executes each submitted transaction once more, in a new process and under another clock, and
// reports what differs (docs/checking.md). Clients do not wait for it.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "dev/check/conflict_risks.h"
#include "dev/check/summary.h"
#include "dev/check/transaction_check.h"
#include "dev/dev_nodes.h"

namespace grapevine::app::check {

// The newest transactions are kept, for their commit and for the executions of further peers.
inline constexpr std::size_t kMaxRecentTransactions = 100'000;
inline constexpr std::size_t kMaxRecentBytes = std::size_t{256} << 20;
// A transaction is not checked if those that wait for their check have recorded more than this.
inline constexpr std::size_t kMaxWaitingBytes = std::size_t{1} << 30;

// One executor, the waiter's loop. Destroying it ends its processes.
class Checker {
 public:
  // `processes` and `nodes` must outlive it.
  Checker(const DevWorld& world, base::Processes& processes, DevNodes& nodes);
  Checker(const Checker&) = delete;
  Checker& operator=(const Checker&) = delete;

  // Says that the peers execute this build of a chaincode from now on. `has_changed` tells whether its source has
  // changed since.
  void Use(const std::string& name, BuiltChaincode built, std::function<bool()> has_changed);
  // Lets all checks wait while the handle lives, because a build may be replacing their files.
  base::Handle Pause();
  // Says that the chaincode's files are not what the peers run, until Use is called.
  void NoteEdit(const std::string& name);
  // Says that the ledgers have gone back to a saved state.
  void NoteRestore() { risks_.Restart(); }
  // Runs the loop until all checks have ended or the waiter is interrupted, and writes the summary. Returns the exit
  // status.
  int Finish();

 private:
  struct Code {
    BuiltChaincode built;
    std::function<bool()> has_changed;
    base::SteadyTime since;  // the end of time while the files are not what the peers run
  };
  using ExecutionPtr = std::shared_ptr<const endorsement::Execution>;
  struct Recording {
    std::shared_ptr<const endorsement::Proposal> proposal;
    ExecutionPtr execution;
  };
  struct Transaction {
    std::string id;
    std::string chaincode;
    std::string package_id;
    std::string call;  // chaincode and function, printable
    std::string msp_id;
    base::WallTime time;
    base::SteadyTime began;
    std::size_t bytes = 0;
    Recording recording;  // of the first execution that succeeded; empty once it is no longer recent
    bool is_submitted = false;
    std::optional<Verdict> verdict{};
  };
  struct Job {
    std::shared_ptr<Transaction> transaction;
    Recording recording;
    std::unique_ptr<TransactionCheck> check{};
  };

  void Endorsed(const LoggedCall& call, const std::string& peer, const ExecutionPtr& execution);
  void Remember(const std::shared_ptr<Transaction>& transaction);
  void CompareEndorsers(Transaction& transaction, const endorsement::Execution& other);
  void Submit(const std::shared_ptr<Transaction>& transaction);
  void StartChecks();
  base::Result<TransactionCheck::Task> Prepare(const Job& job) const;
  bool IsEditedSince(const std::string& name, base::SteadyTime time) const;
  void Report(const Job& job, const base::Result<CheckResult>& result);
  void Skip(Transaction& transaction, const std::string& reason);

  const DevWorld world_;
  base::Processes& processes_;
  DevNodes& nodes_;
  const std::size_t max_running_;
  std::map<std::string, Code> codes_;                           // by name
  std::map<std::string, std::shared_ptr<Transaction>> recent_;  // by id
  std::deque<std::shared_ptr<Transaction>> by_age_;             // the same ones, the oldest first
  std::size_t without_recording_ = 0;                           // so many of the oldest have lost their recording
  std::size_t recent_bytes_ = 0;
  std::size_t waiting_bytes_ = 0;
  std::list<Job> waiting_;
  std::list<Job> running_;
  std::size_t pauses_ = 0;
  std::set<std::string> told_;  // calls and reasons that the terminal has shown since the last edit
  Summary summary_;
  ConflictRisks risks_;
  base::Handle observing_;
};

}  // namespace grapevine::app::check
