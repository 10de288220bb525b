#include "node/serving/drain.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/grpc_methods.h"
#include "base/inspection.h"

namespace grapevine::node {

namespace {

constexpr base::Duration kBetweenDrainLooks = std::chrono::milliseconds(20);

bool HasFollowingCall(std::string_view method) { return method == methods::kEndorse || method == methods::kSubmit; }

// The other methods are streams that last until one side ends them.
bool EndsByItself(std::string_view method) {
  const std::string_view service = methods::ServiceOf(method);
  if (service == methods::kGatewayService) return method != methods::kChaincodeEvents;
  return service == methods::kEndorserService || service == methods::kDiscoveryService ||
         service == methods::kSnapshotService;
}

}  // namespace

Drain::Drain(base::Executor& executor, base::ServerControl& server, base::Logger log, Options options, base::Task done)
    : executor_(executor),
      server_(server),
      log_(std::move(log)),
      options_(std::move(options)),
      done_(std::move(done)),
      next_look_(executor.After({}, [this] { AwaitQuiet(); })) {
  server.WatchCalls(HasFollowingCall);
}

void Drain::AwaitQuiet() {
  options_.resign();
  const base::SteadyTime now = executor_.Now();
  last_busy_ = server_.HasStream(HasFollowingCall) ? now : std::max(last_busy_, server_.last_watched_call());
  const bool is_quiet = server_.connections() == 0 || now - last_busy_ >= kQuietTime;
  if (now - began_ < options_.delay || (!is_quiet && now - began_ < std::min(kQuietWait, options_.timeout))) {
    next_look_ = executor_.After(kBetweenDrainLooks, [this] { AwaitQuiet(); });
    return;
  }
  server_.Retire();
  retired_ = now;
  AwaitCalls();
}

void Drain::AwaitCalls() {
  options_.resign();
  const bool has_calls = server_.HasStream(EndsByItself);
  if ((has_calls || server_.takes_calls()) && executor_.Now() - retired_ < options_.timeout) {
    next_look_ = executor_.After(kBetweenDrainLooks, [this] { AwaitCalls(); });
    return;
  }
  if (has_calls) {
    log_.Warn("calls that still run after {} ms fail with UNAVAILABLE; grapevine.drain.timeout sets that time",
              options_.timeout / std::chrono::milliseconds(1));
  }
  GRAPEVINE_INVARIANT(done_ != nullptr && retired_ - began_ >= options_.delay);
  base::MarkRecovery("peer-drained");
  // A Fabric peer that stops closes its connections, so this is the code on which applications listen again.
  server_.FinishStreams([](std::string_view method) { return methods::ServiceOf(method) != methods::kGossipService; },
                        {.code = base::StatusCode::kUnavailable, .message = "the peer stops", .details = {}});
  std::exchange(done_, nullptr)();
}

}  // namespace grapevine::node
