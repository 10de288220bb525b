// How a ClientChannel finds out whether its server is silent (docs/internals/silent-servers.md#probes).
#include <algorithm>
#include <chrono>
#include <utility>

#include "base/client_channel.h"
#include "base/grpc_methods.h"
#include "base/unseen_call.h"

namespace grapevine::base {

namespace {
// A call that takes longer than this is followed by a probe, whose answer shows that the server is only slow.
constexpr Duration kProbeAfterCall = std::chrono::milliseconds(400);
// This pause and Silence::kLimit add up to the time in which a fault is noticed without any call.
constexpr Duration kProbeAfterAnswer = std::chrono::milliseconds(750);
// Probes are at least so many of their round trips apart, so that they leave a busy link to the calls.
constexpr int kRoundTripsBetweenProbes = 4;
// A congested link can delay an answer by many seconds, and further probes and dials would add to its load. After a
// shorter partition, TCP's own retransmission or the first dial comes within half of this time.
constexpr Duration kProbeOverdue = std::chrono::seconds(15);
constexpr Duration kBetweenProbingDials = std::chrono::seconds(2);
}  // namespace

void ClientChannel::NoteRequest() {
  if (!options_.probes) return;
  if (!probing_) probing_ = std::make_unique<Probing>();
  probing_->silence.Asked(executor_.Now());
  ScheduleProbe();
}

void ClientChannel::NoteAnswer() {
  if (!probing_) return;
  probing_->silence.Heard();
  probing_->heard = executor_.Now();
}

void ClientChannel::NoteUnreachable() {
  if (probing_) {
    probing_->silence.Lost(executor_.Now());
    ScheduleProbe();
  }
  if (options_.on_unreachable) options_.on_unreachable();
}

SteadyTime ClientChannel::NextProbeTime() const {
  const Probing& probing = *probing_;
  if (probing.silence.owes_answer()) return std::max(probing.silence.since() + kProbeAfterCall, probing.not_before);
  return probes_between_calls_ ? std::max(probing.heard + kProbeAfterAnswer, probing.not_before) : SteadyTime::max();
}

// An answer does not move the timer, so a busy channel sets it only a few times a second.
void ClientChannel::ScheduleProbe() {
  const SteadyTime due = NextProbeTime();
  if (due >= probing_->scheduled) return;
  probing_->scheduled = due;
  probing_->timer = executor_.After(std::max(due - executor_.Now(), Duration::zero()), [this] {
    probing_->scheduled = SteadyTime::max();
    if (executor_.Now() >= NextProbeTime()) Probe();
    ScheduleProbe();
  });
}

void ClientChannel::Probe() {
  const SteadyTime now = executor_.Now();
  probing_->silence.Asked(now);
  probing_->not_before = now + kProbeAfterCall;
  // After a partition, a new connection works long before TCP retransmits on the old one. While calls are open, the
  // probe may only be waiting behind their data.
  const bool is_overdue = calls_.empty() && now - probing_->silence.since() >= kProbeOverdue;
  if (current_ == nullptr || (current_->probe && is_overdue)) DialForProbe();
  if (current_ == nullptr || current_->probe) return;
  const auto answered = [this, link = current_.get(), now](const UnaryResult& result) {
    const std::shared_ptr<Link> current = current_;  // The connection must outlive the probe's handle.
    const auto ended = std::exchange(link->probe, std::nullopt);
    if (link != current.get()) return;
    if (IsUnseen(result.status, Unseen::kRetired)) return current_.reset();
    if (!IsServersAnswer(result.status)) return;
    NoteAnswer();
    probing_->not_before = now + std::min(kRoundTripsBetweenProbes * (executor_.Now() - now), kProbeTimeout);
  };
  current_->probe =
      current_->connection->Unary(methods::kProbe, {}, {.metadata = {}, .timeout = kProbeOverdue}, answered);
}

// No call waits for this dial, so each still gets its whole dial timeout.
void ClientChannel::DialForProbe() {
  if (dialling_ || probing_->dial || executor_.Now() < probing_->next_dial) return;
  probing_->dial = dial_(kProbeTimeout, [this](Result<std::unique_ptr<Connection>> connection) {
    const auto ended = std::exchange(probing_->dial, std::nullopt);
    probing_->next_dial = executor_.Now() + kBetweenProbingDials;
    if (!connection || (current_ != nullptr && !probing_->silence.owes_answer())) return;
    Adopt(std::move(*connection));
    Probe();
  });
}

}  // namespace grapevine::base
