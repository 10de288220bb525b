// Decides when the calls of applications may use the peer's memory and its chaincodes. It has these rules:
//
// 1. A call holds its memory in one account (call_memory.h), from its request until its client has taken the answer.
// 2. A call begins with what the last calls of its client have needed, because its own need is known only when its
//    chaincode has run. Without that guess, a burst of large calls would be executed and then discarded.
// 3. An execution that gets no more memory is discarded and repeated. It cannot wait, because all executions of a
//    chaincode share one stream, in which the oldest call's next message may be behind it.
// 4. While clients compete, each step at a chaincode takes a turn of a fair queue. So few steps queue in that stream,
//    where a cheap call could not pass them.
//
// See also docs/internals/design.md#how-do-clients-share-a-peer.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/executor.h"
#include "base/fair_queue.h"
#include "base/handle.h"
#include "base/metrics.h"
#include "base/result.h"
#include "endorsement/call_memory.h"
#include "msp/proof_turns.h"

namespace grapevine::endorsement {

struct DecodedProposal;

struct AdmissionConfig {
  std::size_t memory_bytes = std::size_t{256} << 20;  // the pool of the calls in progress
  std::size_t processors = 2;
  // A call that needs more is refused. It is also the total of all calls, apart from the reserve for small ones.
  std::size_t largest_call_bytes = std::numeric_limits<std::size_t>::max();
};

// Owns what all calls of a peer share: the account of memory, and the queues for chaincodes and for Idemix proofs. One
// executor. It must outlive its calls, and `executor` and `metrics` must outlive it.
class Admission {
 public:
  Admission(base::Executor& executor, base::Metrics& metrics, const AdmissionConfig& config);

  // Whether a call is in progress, or one began less than FairQueue::kClientMemory ago.
  bool is_in_use() const { return calls_ > 0 || executor_.Now() < in_use_until_; }

 private:
  friend class AdmittedCall;

  void UpdateMetrics();

  base::Executor& executor_;
  const std::size_t memory_bytes_;
  const std::size_t largest_call_bytes_;
  CallMemory memory_;
  std::map<std::string, CallMemory> answers_;  // These bound the answers to each chaincode, by its package id.
  base::FairQueue turns_;
  msp::ProofTurns proofs_;
  std::size_t calls_ = 0;
  base::SteadyTime in_use_until_ = base::SteadyTime::min();
  base::Gauge& memory_held_;
  base::Gauge& waiting_for_memory_;
  base::Gauge& waiting_for_turn_;
  base::Counter& repeated_;
  base::Counter& delayed_reads_;
};

// The estimated costs of a call's steps, in microseconds of the peer's and the chaincode's processors. They decide
// how many turns run at a time, and how long each may last.
struct StepCost {
  static constexpr std::size_t kProposal = 250;
  static constexpr std::size_t kRequest = 40;  // a chaincode reads or writes a key
  static constexpr std::size_t kQuery = 500;   // a chaincode asks for rows, or one more job looks for them
  static constexpr std::size_t kBytesPerMicrosecond = 100;
  // While clients compete, the turns in progress cost at most this for each processor.
  static constexpr std::size_t kTurnsPerProcessor = 1000;

  static std::size_t Of(std::size_t step, std::size_t bytes) { return step + bytes / kBytesPerMicrosecond; }
};

// One call, from its request until its response has left. Call TakeMemory first, and TakeTurn before each step.
// Destroying it gives everything back and cancels what it waits for. One executor.
class AdmittedCall {
 public:
  enum class Kind : std::uint8_t {
    kNew,          // an endorsement through this peer's gateway
    kEndorsement,  // a proposal to the Endorser service, which is how other peers collect endorsements
    kSubmit,       // never waits; its envelope takes room from new calls
    kEvaluation,   // an evaluation through this peer's gateway
  };

  // A turn ends by itself after a multiple of its cost, within these bounds, so that chaincodes which are far away or
  // wait for something else do not block others.
  static constexpr int kTurnTimePerCost = 10;
  static constexpr base::Duration kShortestTurn = std::chrono::milliseconds(2);
  static constexpr base::Duration kLongestTurn = std::chrono::milliseconds(100);
  // A guess is at least kLeastGuess. A call holds a larger one no longer than kLongestGuess.
  static constexpr std::size_t kLeastGuess = std::size_t{64} << 10;
  static constexpr base::Duration kLongestGuess = std::chrono::seconds(1);
  // A request up to this size does not queue for memory behind its connection's larger ones. If it is an evaluation,
  // it does not queue behind its connection's endorsements either.
  static constexpr std::size_t kSmallRequest = std::size_t{64} << 10;
  // The peer holds so many copies of a proposal, of what its chaincode sends, and of an envelope at the same time.
  static constexpr std::size_t kProposalCopies = 4;
  static constexpr std::size_t kResultCopies = 4;
  static constexpr std::size_t kEnvelopeCopies = 2;
  // An answer to a chaincode exists so often until it has left.
  static constexpr std::size_t kAnswerCopies = 2;

  AdmittedCall(Admission& admission, const base::ClientPath& client, Kind kind, std::size_t request_bytes);
  ~AdmittedCall();
  AdmittedCall(const AdmittedCall&) = delete;
  AdmittedCall& operator=(const AdmittedCall&) = delete;

  // Fails with kExhausted if the call is known to need more than the peer gives to one call.
  base::Result<void> CheckLimit() const;
  // Asks for the memory with which the call may begin. If that returns false, call AwaitMemory.
  bool TakeMemory();
  // `begin` runs in a later event, when the call has its memory, and may destroy this object.
  void AwaitMemory(base::Task begin);
  // These ask for memory for what a chaincode has sent: a request, which is kept to the end, and the result. Its stream
  // cannot wait for memory, because other executions share it. So if they return false, drop the writes and the result,
  // and call AwaitMemoryAgain when the execution has ended.
  bool TakeForKept(std::size_t bytes);
  bool TakeForPassing(std::size_t bytes);
  // Gives back the memory of the discarded execution, and waits for a quarter more than that has asked for. `begin`
  // runs in a later event. Destroying the handle cancels it.
  base::Handle AwaitMemoryAgain(base::Task begin);
  // Returns the size of the largest result that may be built with the memory that the call holds now.
  std::size_t RoomForResult() const;
  // These serve AnswerMemory. An answer has the limit of a result, and after a larger one CheckLimit fails too.
  CallMemory& AnswersTo(const std::string& package_id);
  base::Result<void> CheckAnswer(std::size_t bytes);
  void DelayRead();
  // Says that the last execution's bytes are gone.
  void ForgetExecution() { kept_ = passing_ = 0; }
  // Counts memory that nothing can hold back, such as another peer's answer.
  void AddMemory(std::size_t bytes);
  // Says that the call has made its copies, and needs only `bytes` while it waits for another peer or a build.
  // It keeps the rest until kLongestGuess is over, because a short wait is followed by more copies.
  void KeepMemory(std::size_t bytes);
  // Gives back all but the memory of the response, and improves the guess for the client's next call. Destroy this
  // object when the client has taken the response.
  void Answered(std::size_t response_bytes);
  // Keeps the call's place of a limit until Answered.
  void KeepPlace(base::Handle place) { place_ = std::move(place); }
  // Says that the call's execution goes on without it. Answered then does nothing.
  void Prolong() { is_prolonged_ = true; }

  // Ends the present turn, and asks for one that costs `cost`. If that returns false, call AwaitTurn.
  bool TakeTurn(std::size_t cost);
  // Does the same for the turn in which the proposal begins, unless the call has had that. A gateway takes it before it
  // asks any peer, so that the other endorsers get its calls at the same pace.
  bool TakeFirstTurn();
  // `step` runs in a later event, when the turn has come. Destroying the handle cancels it.
  base::Handle AwaitTurn(base::Task step);
  void EndTurn();
  // Charges the client for work that a turn has caused beyond its cost.
  void Charge(std::size_t cost);
  // Starts the check of a creator that is not known yet, as msp::ProofTurns::Run does.
  base::Handle CheckCreator(base::ByteView creator, msp::ProofTurns::Start start) {
    return admission_.proofs_.Run(creator, client_, std::move(start));
  }

  // The gateway leaves the proposal that it has decoded here, for this peer's endorser. It may be null.
  void SetProposal(std::shared_ptr<const DecodedProposal> proposal) { proposal_ = std::move(proposal); }
  const std::shared_ptr<const DecodedProposal>& proposal() const { return proposal_; }

 private:
  std::size_t Needed() const;
  bool Grow();
  void NoteGrowth();
  void Begin();
  void BeginTurn();

  Admission& admission_;
  const base::ClientPath client_;
  const Kind kind_;
  std::optional<base::FairQueue::Share> turn_;  // a submission has none
  const std::size_t request_bytes_;
  MemoryGrant grant_;
  std::size_t fixed_;         // what it needs beside an execution
  std::size_t invocation_;    // the message that invokes the chaincode, whose room the execution then uses
  std::size_t kept_ = 0;      // what the execution keeps
  std::size_t passing_ = 0;   // the execution's largest passing message
  std::size_t guessed_ = 0;   // what it holds at least, until kLongestGuess is over
  std::size_t repeated_ = 0;  // what it holds at least during a repeated execution
  std::size_t most_needed_;
  bool has_begun_ = false;
  bool is_prolonged_ = false;
  std::uint64_t turn_number_ = 0;
  base::Handle place_;
  base::Handle guess_timeout_;
  base::Handle turn_timeout_;
  std::optional<base::Lifetime> lifetime_;  // Only a call that waits needs it.
  std::shared_ptr<const DecodedProposal> proposal_;
};

}  // namespace grapevine::endorsement
