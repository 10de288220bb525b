#include "node/leading/hand_over.h"

#include <chrono>
#include <utility>

#include "base/backoff.h"
#include "delivery/backlog_watch.h"

namespace grapevine::node {

namespace {
// Limits the changes of leader when no peer does better.
constexpr base::Duration kPauseBetweenOffers = std::chrono::minutes(2);
constexpr base::Duration kLongestPauseBetweenOffers = std::chrono::minutes(16);
// A slow leader may hear of its followers' heights very late.
constexpr base::Duration kLongestWaitForFollowers = std::chrono::minutes(1);
}  // namespace

HandOver::HandOver(base::Environment environment, std::string channel, SupplyConfig config,
                   election::LeaderElection& election)
    : environment_(std::move(environment)), channel_(std::move(channel)), config_(config), election_(election) {}

void HandOver::Look(const Supply& supply, const delivery::DeliverClient* deliver) {
  const base::SteadyTime now = environment_.executor.Now();
  if (deliver == nullptr) {
    orderers_.reset();
    late_at_.reset();
  } else if (!orderers_) {
    orderers_.emplace(config_, now);
  }
  // Heights are left out: blocks that come by way of other organisations do not make a good leader.
  const bool has_orderers =
      orderers_ && orderers_->Look(now, {.has_source = supply.has_source, .failures = supply.failures});
  if (cut_off_at_ && (deliver == nullptr ? supply.height > *cut_off_at_ : has_orderers && supply.has_source)) {
    cut_off_at_.reset();
    election_.WithdrawOffer();
  }
  if (deliver == nullptr || now < next_offer_) return;
  if (!has_orderers) {
    if (!election_.OfferLeadership()) return;
    cut_off_at_ = supply.height;
    return Offered("this peer gets no blocks from the ordering service, or cannot store them");
  }
  const delivery::DeliverState state = deliver->state();
  if (state.is_falling_behind && !late_at_ && now >= next_late_offer_) {
    late_at_ = supply.height;
    late_since_ = now;
  }
  // A follower that took over sooner would fetch again what is on its way to it.
  if (!late_at_ || (supply.known < *late_at_ && now - late_since_ < kLongestWaitForFollowers)) return;
  late_at_.reset();
  if (!election_.Resign()) return;
  next_late_offer_ = now + base::DoublingPause(late_offers_++, kPauseBetweenOffers, kLongestPauseBetweenOffers);
  Offered(fmt::format("blocks take more than {} s to arrive from {}; this peer's line or processor is too slow",
                      delivery::kLateAfter / std::chrono::seconds(1), state.endpoint));
}

void HandOver::Offered(std::string_view reason) {
  next_offer_ = environment_.executor.Now() + kPauseBetweenOffers;
  environment_.log.Warn("channel {}: offering the leadership to other peers: {}", channel_, reason);
}

}  // namespace grapevine::node
