// The newest calls of chaincodes in a development network, with those that never reach a block
// (docs/develop/development.md#calls).
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <ostream>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/executor.h"
#include "base/status.h"
#include "dev/calls/call.h"
#include "dev/check/findings.h"

namespace grapevine::tools {

struct CallLogOptions {
  bool shows_successes = true;
  bool shows_channels = false;
  // Optional: returns a remedy that replaces the general one, or an empty text.
  std::function<std::string(const LoggedCall&, std::string_view error)> find_correction = {};
  std::size_t max_calls = 1000;
  std::size_t max_bytes = std::size_t{64} << 20;  // of proposals and executions; the oldest ones are dropped first
  // An endorsed call gets a line of its own if it is neither submitted nor in a block after this time.
  base::Duration submit_time = std::chrono::milliseconds(500);
  // So many older calls stay, without their details, if the terminal has shown a failure or a warning for them.
  std::size_t max_notable_calls = 10'000;
};

// Joins what the peers and gateways report about a transaction, compares its executions, writes the lines for the
// terminal, and answers the page. One executor.
class CallLog {
 public:
  using GatewayEnded = std::move_only_function<void(const base::Status&)>;

  // `executor` and `terminal` must outlive the log, and the log must outlive the functions that it returns.
  CallLog(base::Executor& executor, std::ostream& terminal, CallLogOptions options);
  CallLog(const CallLog&) = delete;
  CallLog& operator=(const CallLog&) = delete;

  struct Observer {
    // A peer is about to answer with an endorsement.
    std::function<void(const LoggedCall&, const std::string& peer,
                       const std::shared_ptr<const endorsement::Execution>&)>
        endorsed{};
    std::function<void(std::string_view id)> committed{};
    // The first peer has executed the call, with or without success.
    std::function<void(const LoggedCall&, const endorsement::Execution&)> first_executed{};
    std::function<void(const LoggedCall&)> asked_late{};
    std::function<void(const LoggedCall&, const check::Finding&)> found{};  // It decides whether to warn.
    bool finds_causes = false;  // The log then does not guess why endorsements differ.
  };
  // The handles of these two must not outlive the log.
  base::Handle Observe(Observer observer) {
    return base::Handle(
        [this, added = observers_.insert(observers_.end(), std::move(observer))] { observers_.erase(added); });
  }
  // Keeps a call however many follow it, and marks it as being checked.
  base::Handle Retain(std::string_view id);

  // These report the steps of a call. Proposals and ids may be anything. Each returns the function to call when the
  // step ends, which for the gateway's steps may be null.
  GatewayEnded BeginAtGateway(CallKind kind, const base::Bytes& signed_proposal);
  endorsement::ExecutionObserver::Ended BeginAtPeer(const std::string& peer, const base::Bytes& signed_proposal);
  GatewayEnded BeginSubmit(std::string_view id);
  // Reports a request that a peer's chaincode has made after the end of its transaction.
  void AskedLate(const std::string& peer, const chaincode::Message& request);
  // Gives a line of the process of a package to the calls that it executes, or to the one that has just ended.
  void AddOutput(const std::string& peer, std::string_view label, std::string_view line);
  // Passes a finding about a transaction to the observers.
  void Report(std::string_view id, const check::Finding& finding);
  // Reports a transaction in a block. Returns what its line in the terminal adds about it, which may be empty.
  // `reason` replaces the code's general one.
  std::string Committed(std::string_view id, std::uint64_t block, std::uint8_t code, bool is_shown,
                        std::string_view reason = {});
  // Reports that a valid transaction has purged the keys with these PrivateKeyDigests. The channel's calls that may
  // show their values keep only who called which function, and the outcome.
  void Purged(const std::string& channel, const std::set<std::size_t>& keys);
  // Reports that a channel has only `height` blocks, as after a restore.
  void SetHeight(const std::string& channel, std::uint64_t height);
  // Writes a warning about a transaction into its row and, if `is_shown`, to the terminal. `text` is printable.
  void Warn(std::string_view id, const std::string& text, bool is_shown = true);
  // Adds to the row of a transaction what a check has found first.
  void Explain(std::string_view id, const Differences& differences);
  // Replaces the lines that say why Fabric would refuse chaincodes.
  void SetRefusals(std::vector<std::string> lines);

  // Returns {"next": the cursor of the next question, "reset": whether `cursor` is none of this log, "first": the
  // number from which on it has all calls, "firstNotable": that of the oldest one, "refusals",
  // "calls": the CallSummary of each call that has changed since, the newest first}.
  std::string List(std::string_view cursor) const;
  // Returns the CallDetails of a call, or "null" if the log does not have it.
  std::string Describe(std::uint64_t number) const;
  // Does the same for the newest call of the only id that begins with `start`.
  std::string DescribeById(std::string_view start) const;
  // Returns null if the log no longer has the proposal of that call.
  std::shared_ptr<const endorsement::Proposal> FindProposal(std::uint64_t number) const;

 private:
  using CallPtr = std::shared_ptr<LoggedCall>;

  CallPtr Find(std::string_view id) const;
  // Returns each call that the log has, once.
  std::set<CallPtr> AllCalls() const;
  CallPtr Add(CallKind kind, const base::Bytes& signed_proposal);
  const std::string& NameOfCreator(base::ByteView identity);
  void Keep(LoggedCall& call, const std::string& peer, std::shared_ptr<const endorsement::Execution> execution);
  void Recount(LoggedCall& call);
  void Executed(const CallPtr& call, std::size_t attempt, std::shared_ptr<const endorsement::Execution> execution);
  void Succeeded(LoggedCall& call, const std::string& peer, std::shared_ptr<const endorsement::Execution> execution);
  void LeftGateway(const CallPtr& call, const base::Status& status);
  void Enter(LoggedCall& call, CallState state);
  void Fail(LoggedCall& call, std::string_view error, const std::string& peer = {});
  void Warn(LoggedCall& call, const std::string& text, bool is_shown = true);
  void Retire(const CallPtr& call);
  void Forget(const CallPtr& call);
  void WarnOfLateRequest(LoggedCall& call, const std::string& request);
  void AwaitSubmit(const CallPtr& call);
  void TellUnsubmitted();
  void Tell(const LoggedCall& call, const std::string& outcome, const std::string& more_lines = {});
  void Touch(LoggedCall& call) { call.revision = ++revision_; }

  base::Executor& executor_;
  std::ostream& terminal_;
  const CallLogOptions options_;
  const std::string generation_;  // tells this log's cursors from those of an earlier network at the same address
  std::deque<CallPtr> calls_;     // by number, without gaps
  std::map<std::string, CallPtr, std::less<>> by_id_;  // the newest call with each id, also an old retained one
  std::uint64_t next_number_ = 0;
  std::uint64_t revision_ = 0;
  std::size_t bytes_ = 0;
  std::map<std::string, std::string, std::less<>> creators_;  // names, by serialised identity
  std::deque<std::pair<base::SteadyTime, std::weak_ptr<LoggedCall>>> unsubmitted_;
  base::Handle timer_;
  std::list<Observer> observers_;
  std::map<std::uint64_t, CallPtr> notable_;  // by number; they are older than `calls_`
  std::vector<std::string> refusals_;
};

}  // namespace grapevine::tools
