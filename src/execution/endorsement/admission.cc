#include "endorsement/admission.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <limits>
#include <utility>

namespace grapevine::endorsement {

namespace {

// The message that invokes a chaincode has the arguments, and the proposal with them.
constexpr std::size_t kInvocationCopies = 2;
// The pool of the answers to one chaincode is so many times smaller than that of the calls.
constexpr std::size_t kAnswerPoolDivisor = 8;

base::FairQueue::Limits TurnLimits(std::size_t processors) {
  constexpr std::size_t kNoLimit = std::numeric_limits<std::size_t>::max();
  const std::size_t cost = StepCost::kTurnsPerProcessor * std::max<std::size_t>(processors, 2);
  return {.new_work = cost, .continuing_work = cost, .idle_client = kNoLimit, .idle_host = kNoLimit};
}

base::Gauge& WaitingGauge(base::Metrics& metrics, const char* resource) {
  return metrics.GetGauge("grapevine_admission_waiting_calls",
                          "Calls of applications that wait for memory or for a turn", {{"resource", resource}});
}

// Endorsements for others get four times the turns of a gateway's client. They have no absolute priority, because the
// applications of older SDKs call that service too.
std::uint32_t TurnWeight(AdmittedCall::Kind kind) { return kind == AdmittedCall::Kind::kEndorsement ? 1 : 4; }

// A connection's large requests and its small evaluations each count as those of a further connection, with their own
// order, share and guess.
base::ClientPath MemoryPath(base::ClientPath client, AdmittedCall::Kind kind, std::size_t request_bytes) {
  if (request_bytes > AdmittedCall::kSmallRequest) {
    client.back() = ~client.back();
  } else if (kind == AdmittedCall::Kind::kEvaluation) {
    client.back() = std::rotl(~client.back(), 1);
  }
  return client;
}

}  // namespace

Admission::Admission(base::Executor& executor, base::Metrics& metrics, const AdmissionConfig& config)
    : executor_(executor),
      memory_bytes_(config.memory_bytes),
      largest_call_bytes_(config.largest_call_bytes),
      memory_(executor, {.pool_bytes = config.memory_bytes, .total_bytes = config.largest_call_bytes},
              [this] { UpdateMetrics(); }),
      turns_(executor, TurnLimits(config.processors)),
      proofs_(executor, std::max<std::size_t>(config.processors / 2, 1)),
      memory_held_(
          metrics.GetGauge("grapevine_admission_memory_bytes", "Memory that is set aside for the calls in progress")),
      waiting_for_memory_(WaitingGauge(metrics, "memory")),
      waiting_for_turn_(WaitingGauge(metrics, "turn")),
      repeated_(metrics.GetCounter("grapevine_admission_repeated_executions",
                                   "Executions that were discarded for lack of memory, to be repeated")),
      delayed_reads_(metrics.GetCounter("grapevine_admission_delayed_reads",
                                        "Times that a chaincode's read or query has waited for memory")) {}

void Admission::UpdateMetrics() {
  memory_held_.Set(static_cast<std::int64_t>(memory_.held()));
  waiting_for_memory_.Set(static_cast<std::int64_t>(memory_.waiting()));
  waiting_for_turn_.Set(static_cast<std::int64_t>(turns_.waiting()));
}

AdmittedCall::AdmittedCall(Admission& admission, const base::ClientPath& client, Kind kind, std::size_t request_bytes)
    : admission_(admission),
      client_(client),
      kind_(kind),
      request_bytes_(request_bytes),
      grant_(admission.memory_, kind == Kind::kEndorsement ? CallMemory::Lane::kEndorser : CallMemory::Lane::kGateway,
             MemoryPath(client, kind, request_bytes)),
      fixed_(request_bytes * (kind == Kind::kSubmit ? kEnvelopeCopies : kProposalCopies - kInvocationCopies)),
      invocation_(kind == Kind::kSubmit ? 0 : request_bytes * kInvocationCopies),
      most_needed_(Needed()) {
  if (kind != Kind::kSubmit) turn_.emplace(admission.turns_, client, base::FairQueue::Kind::kNew, TurnWeight(kind));
  ++admission_.calls_;
  admission_.in_use_until_ = admission.executor_.Now() + base::FairQueue::kClientMemory;
}

AdmittedCall::~AdmittedCall() {
  turn_.reset();
  --admission_.calls_;
  admission_.UpdateMetrics();
}

std::size_t AdmittedCall::Needed() const { return fixed_ + std::max(invocation_, kept_ + passing_); }

base::Result<void> AdmittedCall::CheckLimit() const {
  if (kind_ == Kind::kSubmit || Needed() <= admission_.largest_call_bytes_) return {};
  return base::Fail(
      base::ErrorCode::kExhausted,
      "the call needs {} MB of memory or more, and this peer's limit for one call is {} MB: send or read "
      "less at a time, or raise the peer's memory limit, or grapevine.memoryMegabytes, to twice that need",
      (Needed() >> 20) + 1, admission_.largest_call_bytes_ >> 20);
}

bool AdmittedCall::TakeMemory() {
  if (kind_ == Kind::kSubmit) {
    grant_.Park(Needed());
    return true;
  }
  if (!grant_.TryBegin(Needed())) return false;
  Begin();
  return true;
}

void AdmittedCall::AwaitMemory(base::Task begin) {
  grant_.AwaitBegin(Needed(), [this, begin = std::move(begin)]() mutable {
    Begin();
    begin();
  });
}

void AdmittedCall::Begin() {
  has_begun_ = true;
  guessed_ = grant_.bytes();
  if (guessed_ <= kLeastGuess) return;
  guess_timeout_ = admission_.executor_.After(kLongestGuess, [this] {
    guessed_ = 0;
    grant_.Shrink(Needed());
  });
}

// The guess follows a larger call at once. Nothing changes for a guess beyond the pool, except that it takes longer to
// fall.
void AdmittedCall::NoteGrowth() {
  most_needed_ = std::max(most_needed_, Needed());
  grant_.guess() = std::max(grant_.guess(), std::min(most_needed_, admission_.memory_bytes_ + 1));
}

bool AdmittedCall::Grow() {
  if (!has_begun_) return true;
  NoteGrowth();
  return Needed() <= admission_.largest_call_bytes_ && grant_.TryHold(std::max({Needed(), guessed_, repeated_}));
}

bool AdmittedCall::TakeForKept(std::size_t bytes) {
  kept_ += bytes;
  return Grow();
}

bool AdmittedCall::TakeForPassing(std::size_t bytes) {
  if (bytes <= passing_) return true;
  passing_ = bytes;
  return Grow();
}

base::Handle AdmittedCall::AwaitMemoryAgain(base::Task begin) {
  // The margin leaves an eighth of the total to the other calls, because some of them hold memory while they wait.
  const std::size_t wanted =
      std::max(Needed(), std::min(Needed() + Needed() / 4, admission_.largest_call_bytes_ / 8 * 7));
  ForgetExecution();
  guess_timeout_.Reset();
  guessed_ = 0;
  repeated_ = wanted;
  grant_.Hold(fixed_);
  grant_.Await(wanted, std::move(begin));
  admission_.repeated_.Add();
  if (!lifetime_) lifetime_.emplace();
  return base::Handle(lifetime_->Guard([this] { grant_.CancelWait(); }));
}

// A result exists only twice until it is counted. So one that is somewhat larger than the guess is built only once.
std::size_t AdmittedCall::RoomForResult() const {
  if (!has_begun_) return std::numeric_limits<std::size_t>::max();
  return std::max(kSmallRequest, (grant_.bytes() - std::min(grant_.bytes(), fixed_)) / 2);
}

CallMemory& AdmittedCall::AnswersTo(const std::string& package_id) {
  const CallMemory::Limits limits{.pool_bytes = admission_.memory_bytes_ / kAnswerPoolDivisor};
  return admission_.answers_.try_emplace(package_id, admission_.executor_, limits).first->second;
}

base::Result<void> AdmittedCall::CheckAnswer(std::size_t bytes) {
  if (bytes * kResultCopies <= admission_.largest_call_bytes_) return {};
  passing_ = bytes * kResultCopies;
  return CheckLimit();
}

void AdmittedCall::DelayRead() {
  EndTurn();
  admission_.delayed_reads_.Add();
}

void AdmittedCall::AddMemory(std::size_t bytes) {
  if (!has_begun_) return;
  fixed_ += bytes;
  NoteGrowth();
  grant_.Hold(std::max(grant_.bytes(), std::min(Needed(), grant_.bytes() + bytes)));
}

// A guess beyond the pool is given up at once, because the next large call waits for that right. So is the least
// guess, because no timer would end it.
void AdmittedCall::KeepMemory(std::size_t bytes) {
  fixed_ = bytes;
  invocation_ = kept_ = passing_ = repeated_ = 0;
  if (grant_.place() == MemoryGrant::Place::kBeyond || guessed_ <= kLeastGuess) guessed_ = 0;
  grant_.Park(std::max(bytes, guessed_));
}

// The guess follows smaller calls by a quarter of the difference.
void AdmittedCall::Answered(std::size_t response_bytes) {
  if (is_prolonged_) return;
  place_.Reset();
  if (std::exchange(has_begun_, false)) {
    NoteGrowth();
    std::size_t& guess = grant_.guess();
    guess = std::max(kLeastGuess, guess - (guess - std::min(most_needed_, guess)) / 4);
  }
  guess_timeout_.Reset();
  grant_.HoldAnswer(response_bytes);
  EndTurn();
  admission_.UpdateMetrics();
}

// The turn also pays for what the chaincode is likely to send, because that delays others in its stream. Until a client
// has had an answer, nothing is known of that.
bool AdmittedCall::TakeFirstTurn() {
  if (turn_number_ > 0) return true;
  const std::size_t guess = grant_.guess() == CallMemory::kSmallCall ? 0 : grant_.guess();
  const std::size_t beyond = guess - std::min(guess, std::max(kLeastGuess, Needed()));
  return TakeTurn(StepCost::Of(StepCost::kProposal,
                               request_bytes_ + std::min(beyond, admission_.memory_bytes_ / 4) / kResultCopies));
}

bool AdmittedCall::TakeTurn(std::size_t cost) {
  EndTurn();
  if (!turn_ || !turn_->has_rivals()) return true;
  if (!turn_->Request(cost)) return false;
  BeginTurn();
  return true;
}

base::Handle AdmittedCall::AwaitTurn(base::Task step) {
  turn_->OnGranted([this, step = std::move(step)]() mutable {
    BeginTurn();
    step();
  });
  admission_.UpdateMetrics();
  if (!lifetime_) lifetime_.emplace();
  return base::Handle(lifetime_->Guard([this, number = turn_number_] {
    if (number == turn_number_ && turn_->is_waiting()) EndTurn();
  }));
}

void AdmittedCall::BeginTurn() {
  const base::Duration time = std::chrono::microseconds(turn_->held()) * kTurnTimePerCost;
  turn_timeout_ = admission_.executor_.After(std::clamp(time, kShortestTurn, kLongestTurn), [this] { turn_->Hold(0); });
  admission_.UpdateMetrics();
}

void AdmittedCall::EndTurn() {
  if (!turn_) return;
  ++turn_number_;
  turn_timeout_.Reset();
  turn_->CancelRequest();
  turn_->Hold(0);
}

void AdmittedCall::Charge(std::size_t cost) {
  if (turn_ && turn_->has_rivals()) turn_->Charge(cost);
}

}  // namespace grapevine::endorsement
