#include "delivery/outage_log.h"

#include <chrono>
#include <utility>

namespace grapevine::delivery {

namespace {

using namespace std::chrono_literals;

// Orderers that come and go all the time get no more than this many outages into the log.
constexpr std::uint32_t kLoggedOutages = 10;
constexpr base::Duration kLogPeriod = 1min;

// An orderer that refuses a request says so at once.
constexpr base::Duration kSettlesWithin = 5s;

}  // namespace

OutageLog::OutageLog(const base::Environment& environment, std::string channel)
    : executor_(environment.executor),
      log_(environment.log),
      channel_(std::move(channel)),
      limit_(environment.executor, kLoggedOutages, kLogPeriod) {}

void OutageLog::Opened(const base::Endpoint& orderer) {
  orderer_ = orderer;
  opened_ = executor_.Now();
  if (outage_) {
    if (!outage_->awaits_block) settled_ = executor_.After(kSettlesWithin, [this] { Over(); });
  } else if (limit_.Allow()) {
    log_.Info("channel '{}': receiving blocks from {}", channel_, orderer_);
  }
}

void OutageLog::Delivered() {
  if (outage_) Over();
}

void OutageLog::Failed(const std::string& failure) {
  settled_.Reset();
  if (!outage_) {
    outage_ = Outage{.since = executor_.Now(), .failures = 0, .told = limit_.Allow()};
    if (outage_->told) log_.Warn("channel '{}': no blocks from the ordering service: {}", channel_, failure);
  }
  ++outage_->failures;
  log_.Debug("channel '{}': {} (failures in a row: {})", channel_, failure, outage_->failures);
}

void OutageLog::AwaitBlock() {
  if (outage_) outage_->awaits_block = true;
}

void OutageLog::Over() {
  settled_.Reset();
  if (outage_->told) {
    const std::chrono::duration<double> lasted = opened_ - outage_->since;
    log_.Info("channel '{}': receiving blocks again, from {}, after {:.1f} s (failures: {})", channel_, orderer_,
              lasted.count(), outage_->failures);
  }
  outage_.reset();
}

}  // namespace grapevine::delivery
