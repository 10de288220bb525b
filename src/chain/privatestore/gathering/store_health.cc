#include "privatestore/gathering/store_health.h"

#include <fmt/format.h>

namespace grapevine::privatestore {

StoreHealth::StoreHealth(const base::Environment& environment, const std::string& channel)
    : channel_(channel),
      log_(environment.log),
      log_limit_(environment.executor, 1, std::chrono::seconds(10)),
      missing_gauge_(environment.metrics.GetGauge("gossip_privdata_missing",
                                                  "Private data sets that this peer should have and does not have",
                                                  {{"channel", channel}})),
      trouble_gauge_(environment.metrics.GetGauge(
          "grapevine_private_data_trouble",
          "1 while private data that was lost is looked for, or the store of private data cannot be used",
          {{"channel", channel}})) {}

StoreHealth::~StoreHealth() {
  missing_gauge_.Set(0);
  trouble_gauge_.Set(0);
}

void StoreHealth::Update(const StoreOutcome& outcome) {
  if (outcome.was_foreign) {
    log_.Warn(
        "channel {0}: the store keeps private data of an earlier chain of this name, which is not used; only "
        "`grapevine node unjoin -c {0}` deletes it, together with the channel",
        channel_);
  }
  if (outcome.health) {
    failure_.clear();
  } else {
    failure_ = outcome.health.error().message;
    if (log_limit_.Allow()) log_.Error("the store of private data cannot be used: {}", failure_);
  }
  if (outcome.health && outcome.gathered_to > 0) {
    missing_ = 0;
    for (const auto& [collection, use] : outcome.uses) missing_ += use.missing;
    TellOfLoss(outcome.loss);
    loss_ = outcome.loss;
  }
  missing_gauge_.Set(static_cast<std::int64_t>(missing_));
  trouble_gauge_.Set(failure_.empty() && !loss_ ? 0 : 1);
}

void StoreHealth::TellOfLoss(const std::optional<StoreLoss>& now) const {
  if (now && !loss_) {
    log_.Warn(
        "channel {}: private data of blocks below {} was lost or damaged: what is missing is asked of the other "
        "members "
        "of its collections",
        channel_, now->end);
  } else if (!now && loss_ && missing_ == 0) {
    log_.Info("channel {}: the private data that was lost is here again", channel_);
  } else if (!now && loss_) {
    log_.Warn(
        "channel {}: of the private data that was lost, {} sets are held by no reachable peer; see `grapevine "
        "privatedata status`",
        channel_, missing_);
  }
}

std::string StoreHealth::trouble() const {
  if (!failure_.empty()) return fmt::format("the store of private data cannot be used: {}", failure_);
  if (!loss_) return {};
  return fmt::format(
      "private data of blocks below {} was lost, and the other members of its collections are asked for it",
      loss_->end);
}

}  // namespace grapevine::privatestore
