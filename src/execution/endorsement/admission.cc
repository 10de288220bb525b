#include "endorsement/admission.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

namespace grapevine::endorsement {

namespace {

using QueueKind = base::FairQueue::Kind;

// The message that invokes a chaincode has the arguments, and the proposal with them.
constexpr std::size_t kInvocationCopies = 2;
// The pool of the answers to one chaincode is so many times smaller than that of the calls.
constexpr std::size_t kAnswerPoolDivisor = 8;

// A gateway's calls wait for other peers' endorsements. They leave memory free for those, or two peers could wait for
// each other.
base::FairQueue::Limits CallMemoryLimits(std::size_t bytes) {
  return {.new_work = bytes / 2,
          .continuing_work = bytes / 4 * 3,
          .idle_client = bytes / 8 * 7,
          .idle_host = bytes,
          .read_reserve = bytes / 8};
}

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

QueueKind MemoryKind(AdmittedCall::Kind kind, std::size_t request_bytes) {
  using Kind = AdmittedCall::Kind;
  if (kind == Kind::kEndorsement || kind == Kind::kSubmit) return QueueKind::kContinuing;
  return kind == Kind::kEvaluation && request_bytes <= AdmittedCall::kSmallRequest ? QueueKind::kRead : QueueKind::kNew;
}

// A connection's large requests count as those of a second connection, with their own order and their own guess.
base::ClientPath MemoryPath(base::ClientPath client, std::size_t request_bytes) {
  if (request_bytes > AdmittedCall::kSmallRequest) client.back() = ~client.back();
  return client;
}

}  // namespace

Admission::Admission(base::Executor& executor, base::Metrics& metrics, const AdmissionConfig& config)
    : executor_(executor),
      memory_bytes_(config.memory_bytes),
      largest_call_bytes_(config.largest_call_bytes),
      memory_(executor, CallMemoryLimits(config.memory_bytes)),
      granted_(executor, config.memory_bytes),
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
  waiting_for_memory_.Set(static_cast<std::int64_t>(memory_.waiting() + granted_.waiting()));
  waiting_for_turn_.Set(static_cast<std::int64_t>(turns_.waiting()));
}

AdmittedCall::AdmittedCall(Admission& admission, const base::ClientPath& client, Kind kind, std::size_t request_bytes)
    : admission_(admission),
      client_(client),
      kind_(kind),
      memory_(admission.memory_, MemoryPath(client, request_bytes), MemoryKind(kind, request_bytes)),
      request_bytes_(request_bytes),
      grant_(admission.granted_, kind == Kind::kEndorsement ? CallMemory::Lane::kEndorser : CallMemory::Lane::kGateway),
      fixed_(request_bytes * (kind == Kind::kSubmit ? kEnvelopeCopies : kProposalCopies - kInvocationCopies)),
      invocation_(kind == Kind::kSubmit ? 0 : request_bytes * kInvocationCopies),
      most_needed_(Needed()),
      runs_alone_(kind != Kind::kSubmit && request_bytes > admission.memory_bytes_ / 2) {
  if (kind != Kind::kSubmit) turn_.emplace(admission.turns_, client, QueueKind::kNew, TurnWeight(kind));
  ++admission_.calls_;
  admission_.in_use_until_ = admission.executor_.Now() + base::FairQueue::kClientMemory;
}

AdmittedCall::~AdmittedCall() {
  memory_.CancelRequest();
  memory_.Hold(0);
  grant_.CancelWait();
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

// Nothing changes for a guess beyond the pool, except that it takes longer to fall.
std::size_t AdmittedCall::Guess() {
  const std::size_t usual = memory_.note() == 0 ? kFirstGuess : memory_.note();
  return std::max(std::min(most_needed_, admission_.memory_bytes_ + 1), usual);
}

// The order of clients counts a call that can share the memory as at most a part of it, so that it does not stop all
// others.
std::size_t AdmittedCall::Counted(std::size_t bytes) const {
  return runs_alone_ ? bytes : std::min(bytes, admission_.memory_bytes_ / 4);
}

void AdmittedCall::HoldMemory(std::size_t bytes) {
  memory_.Hold(Counted(bytes));
  admission_.UpdateMetrics();
}

bool AdmittedCall::TakeMemory() {
  if (kind_ == Kind::kSubmit) {
    HoldMemory(Needed());
    return true;
  }
  return memory_.Request([this] { return Counted(runs_alone_ ? Needed() : Guess()); }) && TakeGrant();
}

// A client whose calls grow large gets their memory at once, so that they are not executed twice.
bool AdmittedCall::TakeGrant() {
  reserved_ = std::max(Needed(), memory_.note() > kFirstGuess ? memory_.note() : 0);
  if (!grant_.TryHold(reserved_)) return false;
  Begin();
  return true;
}

void AdmittedCall::AwaitMemory(base::Task begin) {
  if (memory_.is_waiting()) {
    memory_.OnGranted(
        [this, begin = std::move(begin)]() mutable { TakeGrant() ? begin() : AwaitMemory(std::move(begin)); });
  } else {
    grant_.Await(reserved_, [this, begin = std::move(begin)]() mutable {
      Begin();
      begin();
    });
  }
  admission_.UpdateMetrics();
}

void AdmittedCall::Begin() {
  has_begun_ = true;
  holds_guess_ = kind_ != Kind::kEvaluation || memory_.held() > kLeastGuess;  // A small read is not worth a timer.
  if (holds_guess_) {
    guess_timeout_ = admission_.executor_.After(kLongestGuess, [this] {
      holds_guess_ = false;
      HoldMemory(Needed());
      reserved_ = 0;
      grant_.Hold(std::min(grant_.bytes(), Needed()));
    });
  }
  admission_.UpdateMetrics();
}

void AdmittedCall::NoteGrowth() {
  most_needed_ = std::max(most_needed_, Needed());
  if (Needed() <= memory_.held()) return;
  HoldMemory(Needed());
  memory_.note() = Guess();
}

bool AdmittedCall::Grow() {
  if (!has_begun_) return true;
  NoteGrowth();
  return Needed() <= admission_.largest_call_bytes_ && grant_.TryHold(std::max(Needed(), reserved_));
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
  const std::size_t wanted = Needed() + Needed() / 4;
  ForgetExecution();
  // Its share holds new calls back for a while, because they are likely to be discarded too.
  guess_timeout_ = admission_.executor_.After(kLongestGuess, [this] { HoldMemory(fixed_); });
  holds_guess_ = false;
  reserved_ = 0;
  grant_.Hold(fixed_);
  grant_.Await(wanted, [this, wanted, begin = std::move(begin)]() mutable {
    guess_timeout_.Reset();
    reserved_ = wanted;
    HoldMemory(most_needed_);
    begin();
  });
  admission_.UpdateMetrics();
  admission_.repeated_.Add();
  if (!lifetime_) lifetime_.emplace();
  return base::Handle(lifetime_->Guard([this] { grant_.CancelWait(); }));
}

CallMemory& AdmittedCall::AnswersTo(const std::string& package_id) {
  const std::size_t pool_bytes = admission_.memory_bytes_ / kAnswerPoolDivisor;
  return admission_.answers_.try_emplace(package_id, admission_.executor_, pool_bytes).first->second;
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

void AdmittedCall::KeepMemory(std::size_t bytes) {
  runs_alone_ = false;
  fixed_ = bytes;
  invocation_ = kept_ = passing_ = reserved_ = 0;
  grant_.Park(bytes);
  if (!holds_guess_) HoldMemory(bytes);
}

// The guess follows a larger call at once, and smaller ones by a quarter of the difference.
void AdmittedCall::Answered(std::size_t response_bytes) {
  if (is_prolonged_) return;
  place_.Reset();
  runs_alone_ = false;
  if (std::exchange(has_begun_, false)) {
    const std::size_t guess = Guess();
    memory_.note() = std::max(kLeastGuess, guess - (guess - std::min(most_needed_, guess)) / 4);
  }
  guess_timeout_.Reset();
  memory_.CancelRequest();
  grant_.CancelWait();
  grant_.Park(response_bytes);
  EndTurn();
  HoldMemory(response_bytes);
}

// The turn also pays for what the chaincode is likely to send, because that delays others in its stream.
bool AdmittedCall::TakeFirstTurn() {
  if (turn_number_ > 0) return true;
  const std::size_t beyond = memory_.note() - std::min(memory_.note(), std::max(kLeastGuess, Needed()));
  return TakeTurn(StepCost::Of(StepCost::kProposal, request_bytes_ + Counted(beyond) / kResultCopies));
}

bool AdmittedCall::TakeTurn(std::size_t cost) {
  EndTurn();
  if (!turn_ || !turn_->has_rivals()) return true;
  if (!turn_->Request([cost] { return cost; })) return false;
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
