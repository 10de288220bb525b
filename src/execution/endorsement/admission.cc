#include "endorsement/admission.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace grapevine::endorsement {

namespace {

using QueueKind = base::FairQueue::Kind;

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
      memory_(executor, CallMemoryLimits(config.memory_bytes)),
      turns_(executor, TurnLimits(config.processors)),
      proofs_(executor, std::max<std::size_t>(config.processors / 2, 1)),
      memory_held_(
          metrics.GetGauge("grapevine_admission_memory_bytes", "Memory that is set aside for the calls in progress")),
      waiting_for_memory_(WaitingGauge(metrics, "memory")),
      waiting_for_turn_(WaitingGauge(metrics, "turn")) {}

void Admission::UpdateMetrics() {
  memory_held_.Set(static_cast<std::int64_t>(memory_.held()));
  waiting_for_memory_.Set(static_cast<std::int64_t>(memory_.waiting()));
  waiting_for_turn_.Set(static_cast<std::int64_t>(turns_.waiting()));
}

AdmittedCall::AdmittedCall(Admission& admission, const base::ClientPath& client, Kind kind, std::size_t request_bytes)
    : admission_(admission),
      client_(client),
      kind_(kind),
      memory_(admission.memory_, MemoryPath(client, request_bytes), MemoryKind(kind, request_bytes)),
      request_bytes_(request_bytes),
      needed_(request_bytes * (kind == Kind::kSubmit ? kEnvelopeCopies : kProposalCopies)),
      most_needed_(needed_),
      runs_alone_(kind != Kind::kSubmit && request_bytes > admission.memory_bytes_ / 2) {
  if (kind != Kind::kSubmit) turn_.emplace(admission.turns_, client, QueueKind::kNew, TurnWeight(kind));
  ++admission_.calls_;
  admission_.in_use_until_ = admission.executor_.Now() + base::FairQueue::kClientMemory;
}

AdmittedCall::~AdmittedCall() {
  memory_.CancelRequest();
  memory_.Hold(0);
  turn_.reset();
  --admission_.calls_;
  admission_.UpdateMetrics();
}

std::size_t AdmittedCall::Guess() {
  const std::size_t usual = memory_.note() == 0 ? kFirstGuess : memory_.note();
  return Counted(std::max(most_needed_, usual));
}

// A call that can share the memory counts as at most a part of it, so that it does not stop all others.
std::size_t AdmittedCall::Counted(std::size_t bytes) const {
  return runs_alone_ ? bytes : std::min(bytes, admission_.memory_bytes_ / 4);
}

void AdmittedCall::HoldMemory(std::size_t bytes) {
  memory_.Hold(Counted(bytes));
  admission_.UpdateMetrics();
}

bool AdmittedCall::TakeMemory() {
  if (kind_ == Kind::kSubmit) {
    HoldMemory(needed_);
    return true;
  }
  if (!memory_.Request([this] { return Guess(); })) return false;
  Begin();
  return true;
}

void AdmittedCall::AwaitMemory(base::Task begin) {
  memory_.OnGranted([this, begin = std::move(begin)]() mutable {
    Begin();
    begin();
  });
  admission_.UpdateMetrics();
}

void AdmittedCall::Begin() {
  has_begun_ = true;
  holds_guess_ = kind_ != Kind::kEvaluation || memory_.held() > kLeastGuess;  // A small read is not worth a timer.
  if (holds_guess_) {
    guess_timeout_ = admission_.executor_.After(kLongestGuess, [this] {
      holds_guess_ = false;
      HoldMemory(needed_);
    });
  }
  admission_.UpdateMetrics();
}

void AdmittedCall::AddMemory(std::size_t bytes) {
  if (!has_begun_) return;
  needed_ += bytes;
  most_needed_ = std::max(most_needed_, needed_);
  if (needed_ <= memory_.held()) return;
  HoldMemory(needed_);
  memory_.note() = Guess();
}

void AdmittedCall::KeepMemory(std::size_t bytes) {
  runs_alone_ = false;
  needed_ = bytes;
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
  EndTurn();
  HoldMemory(response_bytes);
}

// The turn also pays for what the chaincode is likely to send, because that delays others in its stream.
bool AdmittedCall::TakeFirstTurn() {
  if (turn_number_ > 0) return true;
  const std::size_t beyond = memory_.note() - std::min(memory_.note(), std::max(kLeastGuess, needed_));
  return TakeTurn(StepCost::Of(StepCost::kProposal, request_bytes_ + beyond / kResultCopies));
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
