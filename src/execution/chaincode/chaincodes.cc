#include "chaincode/chaincodes.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "base/error_texts.h"
#include "chaincode/chaincode_monitor.h"

namespace grapevine::chaincode {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// Fabric's peers take no shorter timeouts.
ChaincodeSettings WithMinimalTimeouts(ChaincodeSettings config) {
  constexpr base::Duration kMinExecution = std::chrono::seconds(1);
  constexpr base::Duration kMinStartup = std::chrono::seconds(5);
  if (config.keys.execute_timeout < kMinExecution) config.keys.execute_timeout = ChaincodeConfig().execute_timeout;
  config.keys.startup_timeout = std::max(config.keys.startup_timeout, kMinStartup);
  return config;
}

}  // namespace

Chaincodes::Chaincodes(const base::Environment& environment, Launcher& launcher, ChaincodeSettings config)
    : environment_(environment),
      launcher_(launcher),
      config_(WithMinimalTimeouts(std::move(config))),
      metrics_(environment.metrics) {
  launcher_.OnArrival([this](const std::string& id) {
    if (kept_ && kept_->contains(id) && !packages_.contains(id)) Launch(id);
  });
}

Chaincodes::~Chaincodes() { launcher_.OnArrival(nullptr); }

base::Handle Chaincodes::Execute(const std::string& package_id, Invocation invocation, ServeRequest answer,
                                 Ended ended) {
  auto call = std::make_shared<Call>(std::move(invocation), std::move(answer), std::move(ended), base::Handle());
  if (IsRunning(package_id)) {
    Start(package_id, call);
  } else {
    if (!packages_.contains(package_id)) Launch(package_id);
    packages_[package_id].is_redial = false;
    packages_[package_id].waiting.push_back(call);
  }
  return base::Handle([call = std::move(call), given_up = lifetime_.Guard([this, package_id] {
    if (kept_ && !kept_->contains(package_id)) EndIfUnusedSoon(package_id);
  })]() mutable {
    call.reset();
    given_up();
  });
}

void Chaincodes::Keep(std::set<std::string> package_ids) {
  const auto earlier = std::exchange(kept_, std::move(package_ids));
  for (const std::string& id : *kept_) {
    if (!packages_.contains(id) && !(earlier && earlier->contains(id))) queued_.insert(id);
  }
  std::erase_if(queued_, [this](const std::string& id) { return !kept_->contains(id); });
  std::erase_if(redials_, [this](const auto& redial) { return !kept_->contains(redial.first); });
  std::erase_if(failures_, [this](const auto& failure) { return !kept_->contains(failure.first); });
  EndUnused();
  LaunchNext();
}

base::Handle Chaincodes::Retain() {
  ++retainers_;
  return base::Handle(lifetime_.Guard([this] {
    --retainers_;
    EndUnused();
  }));
}

void Chaincodes::Relaunch(const std::string& package_id) {
  auto waiting = std::move(packages_[package_id].waiting);
  packages_.erase(package_id);
  failures_.erase(package_id);
  Launch(package_id);
  packages_[package_id].waiting = std::move(waiting);
}

bool Chaincodes::IsBusy(const std::string& package_id) const {
  return IsRunning(package_id) && packages_.at(package_id).stream->running() > 0;
}

bool Chaincodes::IsRunning(const std::string& package_id) const {
  const auto found = packages_.find(package_id);
  return found != packages_.end() && found->second.stream != nullptr && found->second.stream->is_ready();
}

std::string Chaincodes::FailureOf(const std::string& package_id) const {
  const auto found = failures_.find(package_id);
  return found == failures_.end() ? "" : found->second;
}

void Chaincodes::EndUnused() {
  std::vector<std::string> running;
  for (const auto& [id, package] : packages_) running.push_back(id);
  for (const std::string& id : running) EndIfUnused(id);
}

void Chaincodes::EndIfUnused(const std::string& id) {
  if (retainers_ > 0 || !kept_ || kept_->contains(id) || !IsRunning(id) || packages_[id].stream->running() > 0) return;
  environment_.log.Info("chaincode {} is not used any more: its stream ends", id);
  packages_.erase(id);
}

// Defers the check to a later event, because a caller that abandons an invocation does not expect anything else to end
// during that call.
void Chaincodes::EndIfUnusedSoon(const std::string& id) {
  environment_.executor.Post(lifetime_.Guard([this, id] { EndIfUnused(id); }));
}

// ---- Launching

// Launches the next queued package, unless another launch began recently. Launches for invocations count too, so that
// they do not have to share the machine.
void Chaincodes::LaunchNext() {
  turn_.Reset();
  if (queued_.empty()) return;
  base::Duration wait{};
  for (const auto& [id, package] : packages_) {
    if (package.was_ready || package.is_redial) continue;
    wait = std::max(wait, package.since + config_.launch_turn - environment_.executor.Now());
  }
  if (wait == base::Duration::zero()) {
    Launch(std::string(*queued_.begin()));
    wait = config_.launch_turn;
  }
  if (!queued_.empty()) turn_ = environment_.executor.After(wait, [this] { LaunchNext(); });
}

void Chaincodes::RedialLater(const std::string& id) {
  if (!kept_ || !kept_->contains(id) || !launcher_.IsService(id)) return;
  Redial& redial = redials_[id];
  redial.pause = std::min(std::max(2 * redial.pause, config_.first_redial), config_.longest_redial);
  redial.timer = environment_.executor.After(redial.pause, [this, id = id] {
    if (packages_.contains(id)) return;
    Launch(id);
    packages_[id].is_redial = true;
  });
}

void Chaincodes::Launch(const std::string& id) {
  queued_.erase(id);
  Package& package = packages_[id];
  package.since = environment_.executor.Now();
  package.timer = environment_.executor.After(config_.keys.startup_timeout, [this, id = id] {
    if (!packages_[id].is_redial) metrics_.LaunchTimedOut(id);
    Failed(id, fmt::format("timeout expired while starting chaincode {} for transaction", id));
  });
  package.launch = launcher_.Launch(
      id, [this, id = id](Result<std::unique_ptr<base::Stream>> stream) { Launched(id, std::move(stream)); });
}

void Chaincodes::Launched(const std::string& id, Result<std::unique_ptr<base::Stream>> stream) {
  if (!stream) {
    if (!packages_[id].is_redial) metrics_.LaunchFailed(id);
    return Failed(id, stream.error().message);
  }
  packages_[id].stream = std::make_unique<ChaincodeStream>(
      environment_, std::move(*stream), config_.keys, config_.stream,
      ChaincodeStream::Observer{.registers = [this, id](const std::string& registered) -> Result<void> {
                                  if (registered == id) return {};
                                  // A service may be deployed before the peer has derived its package's id.
                                  if (launcher_.IsService(id) && registered == id.substr(0, id.rfind(':'))) return {};
                                  return Fail(ErrorCode::kInvalid, "it is '{}', and '{}' is wanted there", registered,
                                              id);
                                },
                                .ready = [this, id] { Ready(id); },
                                .over = [this, id](const std::string& reason) { Over(id, reason); },
                                .stuck = [this, id](const std::string& transaction_id) { Stuck(id, transaction_id); }});
}

void Chaincodes::Ready(const std::string& id) {
  Package& package = packages_[id];
  package.timer.Reset();
  package.was_ready = true;
  failures_.erase(id);
  metrics_.Launched(id, environment_.executor.Now() - package.since, true);
  environment_.log.Info("chaincode {} is ready", id);
  for (const std::weak_ptr<Call>& waiting : std::exchange(package.waiting, {})) {
    if (const auto call = waiting.lock()) Start(id, call);
  }
  LaunchNext();
  EndIfUnused(id);
}

// Fails the waiting invocations. The next invocation launches the package again.
void Chaincodes::Failed(const std::string& id, const std::string& reason) {
  const auto package = packages_.extract(id);
  if (!package.mapped().is_redial) metrics_.Launched(id, environment_.executor.Now() - package.mapped().since, false);
  if (std::exchange(failures_[id], reason) != reason) {
    environment_.log.Warn("chaincode {} could not be launched: {}", id, reason);
  }
  RedialLater(id);
  LaunchNext();
  for (const std::weak_ptr<Call>& waiting : package.mapped().waiting) {
    if (const auto call = waiting.lock()) {
      call->ended(Fail(ErrorCode::kUnavailable, "could not launch chaincode {}: {}", id, reason));
    }
  }
}

void Chaincodes::Over(const std::string& id, const std::string& reason) {
  if (!packages_[id].was_ready) return Failed(id, "chaincode registration failed: " + reason);
  environment_.log.Warn("chaincode {} has gone: {}", id, reason);
  failures_[id] = reason;
  // The pauses keep growing for a service that fails soon after each connection.
  if (environment_.executor.Now() - packages_[id].since > config_.longest_redial) redials_.erase(id);
  RedialLater(id);
  packages_.erase(id);
}

// Replaces a stuck process if the monitor asks for that. A service is never replaced, because the peer does not control
// its process.
void Chaincodes::Stuck(const std::string& id, const std::string& transaction_id) {
  if (launcher_.IsService(id) || !config_.stream.monitor->ShouldReplace(id, transaction_id)) return;
  const auto running = packages_[id].stream->TakeRunning();
  Relaunch(id);
  for (const std::shared_ptr<Ended>& slot : running) {
    if (auto ended = std::exchange(*slot, nullptr)) {
      ended(Fail(ErrorCode::kCancelled, "the chaincode was stuck in another transaction, and its process is replaced"));
    }
  }
}

// ---- Running

void Chaincodes::Start(const std::string& id, const std::shared_ptr<Call>& call) {
  ChaincodeMetrics::Requests* const requests = &metrics_.RequestsOf(id, call->invocation.channel);
  call->running = packages_[id].stream->Execute(
      std::move(call->invocation), config_.keys.execute_timeout,
      [this, requests, answer = std::move(call->answer)](const Request& request, Responder respond) {
        const Message::Type type = request.type;
        requests->Asked(type);
        return answer(request, [this, requests, type, since = environment_.executor.Now(),
                                respond = std::move(respond)](Result<std::string> payload) mutable {
          requests->Answered(type, environment_.executor.Now() - since, payload.has_value());
          respond(std::move(payload));
        });
      },
      [this, id, call = call.get()](Result<Message> outcome) {
        if (!outcome && outcome.error().code == ErrorCode::kTimeout) metrics_.ExecutionTimedOut(id);
        auto ended = std::move(call->ended);
        EndIfUnused(id);
        if (!outcome) return ended(base::Wrap(outcome.error(), "{}", texts::kSendingFailed));
        ended(std::move(outcome));
      });
}

}  // namespace grapevine::chaincode
