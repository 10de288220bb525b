// Plays the peer's side of a recorded execution to another process of the chaincode. That process gets the answers that
// the first one got, so it sees the same state, whatever has been committed or restored since.
//
// Pure logic, any thread.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "chaincode/chaincode_stream.h"
#include "dev/calls/differences.h"
#include "endorsement/execution.h"
#include "endorsement/proposal.h"

namespace grapevine::tools::check {

// What one chaincode did in a transaction, without what the chaincodes that it called did.
struct Part {
  std::string chaincode;
  chaincode::Invocation invocation;
  endorsement::Execution execution;
  bool is_called = false;  // by another chaincode
};

// Returns the part of the invoked chaincode, followed by those of the application chaincodes that were called. The
// error says why the execution cannot be played again.
base::Result<std::vector<Part>> SplitIntoParts(const endorsement::Proposal& proposal,
                                               const endorsement::Execution& execution);

// Tells whether two peers gave the same answer to each request that both of them got.
bool SawSameState(const endorsement::Execution& one, const endorsement::Execution& other);

class Replay {
 public:
  // `part` must outlive it.
  explicit Replay(const Part& part);

  // Returns nothing if the request gets no answer: the first execution ended before it had one, or has_diverged.
  std::optional<base::Result<std::string>> Answer(const chaincode::Message& request);
  // Whether the chaincode has asked for something that it did not ask for the first time. The replay ends there.
  bool has_diverged() const { return has_diverged_; }
  // Takes the message with which the chaincode has ended.
  void End(const chaincode::Message& message);

  // Says how it differs from the recorded execution, which took place at `time`.
  Differences Compare(base::WallTime time) const;
  // Tells whether it differs in public reads or writes, the event or the response, and not by failing.
  bool DiffersInPublic() const;
  // Tells whether two replays of one part did the same.
  bool Equals(const Replay& other) const;
  // Tells whether they differ, but the values look like the same parts in another order.
  bool IsReorderingOf(const Replay& other) const;

 private:
  using Request = std::pair<int, std::string>;  // type and payload
  using Recorded = std::optional<base::Result<std::string>>;

  void AddSingleReads(const endorsement::Exchange& multiple);
  std::optional<std::string> AnswerMultiple(const std::string& payload) const;
  Differences DescribeDivergence(base::WallTime time) const;

  const Part& part_;
  std::map<Request, std::deque<Recorded>> answers_;  // the last answer to a request stays, for repetitions
  endorsement::Execution second_;
  bool has_diverged_ = false;
};

}  // namespace grapevine::tools::check
