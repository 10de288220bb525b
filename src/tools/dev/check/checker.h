// `grapevine dev --check`: looks for mistakes in each call, executes submitted transactions and some queries again in a
// new process, and reports what differs (docs/develop/checking.md). Clients do not wait for those executions.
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
#include <vector>

#include "dev/check/conflict_risks.h"
#include "dev/check/reporter.h"
#include "dev/check/summary.h"
#include "dev/check/transaction_check.h"
#include "dev/dev_nodes.h"

namespace grapevine::tools::check {

// The newest transactions are kept, for their commit and for the executions of further peers.
inline constexpr std::size_t kMaxRecentTransactions = 100'000;
inline constexpr std::size_t kMaxRecentBytes = std::size_t{256} << 20;
// A transaction is not checked if those that wait for their check have recorded more than this.
inline constexpr std::size_t kMaxWaitingBytes = std::size_t{1} << 30;
// The last call of so many functions is kept for each peer, to find out whether it has left something in the process.
inline constexpr std::size_t kMaxEarlierCalls = 32;
inline constexpr std::size_t kMaxEarlierCallBytes = std::size_t{256} << 10;
// A function's queries are executed again until they have given so many different responses.
inline constexpr std::size_t kCheckedResponses = 3;

// One executor, the waiter's loop. Destroying it ends its processes.
class Checker {
 public:
  // `processes`, `nodes` and `reporter` must outlive it.
  Checker(const DevWorld& world, base::Processes& processes, DevNodes& nodes, Reporter& reporter);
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
  // Runs the loop until all checks have ended or the waiter is interrupted.
  void AwaitChecks();
  // Writes the summary, and returns the exit status. Warnings of `failing_kinds` fail the run, and all fail a strict
  // one.
  int Summarize(bool is_strict, const std::vector<std::string>& failing_kinds);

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
    std::size_t peer = 0;  // its index in the plan
  };
  struct Transaction {
    CallName call;
    std::string package_id;
    base::WallTime time;
    base::SteadyTime began;
    std::size_t bytes = 0;
    Recording recording;  // of the first execution that succeeded; empty once it is no longer recent
    bool is_submitted = false;
    bool has_late_request = false;
    bool writes = false;
    bool do_endorsers_differ = false;  // Two peers that read the same have endorsed it differently.
    std::size_t reproduced = 0;        // executions of peers that a new process has repeated
    std::optional<Verdict> verdict{};
  };
  struct Job {
    std::shared_ptr<Transaction> transaction;
    Recording recording;
    bool is_query = false;
    std::optional<Finding> leak{};  // It is reported when the job ends, because the new process finds its line.
    std::vector<Recording> earlier{};
    base::Handle logged{};  // keeps the call in the log
    std::unique_ptr<TransactionCheck> check{};
  };

  void Endorsed(const LoggedCall& call, const std::string& peer, const ExecutionPtr& execution);
  void Remember(const std::shared_ptr<Transaction>& transaction);
  void RememberAsEarlier(const std::string& title, const Recording& recording);
  void CompareEndorsers(const std::shared_ptr<Transaction>& transaction, const Recording& other);
  void Submit(const std::shared_ptr<Transaction>& transaction);
  void CheckQuery(const std::shared_ptr<Transaction>& query);
  void Enqueue(Job job);
  void StartChecks();
  base::Result<TransactionCheck::Task> Prepare(const Job& job);
  bool IsEditedSince(const std::string& name, base::SteadyTime time) const;
  void Report(const Job& job, const base::Result<CheckResult>& result);
  void ReportUses(const Transaction& transaction, const CheckResult& result);
  void ReportQuery(const Transaction& query, const CheckResult& result);
  void ReportDifference(Transaction& transaction, const std::string& what, Differences differences);
  bool SettleAsDiffering(Transaction& transaction);
  bool IsAccepted(FindingKind kind, const CallName& call) const;
  std::string temporary_folder() const { return world_.layout.own() + "/check"; }
  void Skip(Transaction& transaction, const std::string& reason);

  const DevWorld world_;
  base::Processes& processes_;
  DevNodes& nodes_;
  Reporter& reporter_;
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
  std::size_t started_ = 0;  // checks
  // An edit empties these four. All but the last one know a call by its title.
  std::map<std::size_t, std::deque<std::pair<std::string, Recording>>> earlier_;  // by peer, the oldest first
  std::map<std::string, std::set<std::size_t>> responses_;  // hashes, of the queries that were checked
  std::map<std::string, std::string> causes_;
  std::set<std::string> told_reasons_;
  Summary summary_;
  ConflictRisks risks_;
  base::Handle observing_;
};

}  // namespace grapevine::tools::check
