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
  const bool leads = deliver != nullptr;
  if (!leads) slow_.late_at.reset();
  const bool has_orderers = WatchOrderers(now, supply, leads);
  WithdrawIfSupplied(supply, leads, has_orderers);
  if (!leads || now < next_offer_) return;
  has_orderers ? ResignIfSlow(now, supply, deliver->state()) : OfferAsCutOff(supply);
}

bool HandOver::WatchOrderers(base::SteadyTime now, const Supply& supply, bool leads) {
  if (!leads) {
    cut_off_.orderers.reset();
    return false;
  }
  if (!cut_off_.orderers) cut_off_.orderers.emplace(config_, now);
  // Heights are left out: blocks that come by way of other organisations do not make a good leader.
  return cut_off_.orderers->Look(now, {.has_source = supply.has_source, .failures = supply.failures});
}

void HandOver::WithdrawIfSupplied(const Supply& supply, bool leads, bool has_orderers) {
  if (!cut_off_.offered_at) return;
  const bool is_supplied = leads ? has_orderers && supply.has_source : supply.height > *cut_off_.offered_at;
  if (!is_supplied) return;
  cut_off_.offered_at.reset();
  election_.WithdrawOffer();
}

void HandOver::OfferAsCutOff(const Supply& supply) {
  if (!election_.OfferLeadership()) return;
  cut_off_.offered_at = supply.height;
  Offered("this peer gets no blocks from the ordering service, or cannot store them");
}

void HandOver::ResignIfSlow(base::SteadyTime now, const Supply& supply, const delivery::DeliverState& state) {
  if (state.is_falling_behind && !slow_.late_at && now >= slow_.ignored_until) {
    slow_.late_at = supply.height;
    slow_.late_since = now;
  }
  if (!slow_.late_at) return;
  // A follower that took over sooner would fetch again what is on its way to it.
  if (supply.known < *slow_.late_at && now - slow_.late_since < kLongestWaitForFollowers) return;
  slow_.late_at.reset();
  if (!election_.Resign()) return;
  slow_.ignored_until = now + base::DoublingPause(slow_.offers++, kPauseBetweenOffers, kLongestPauseBetweenOffers);
  Offered(fmt::format("blocks take more than {} s to arrive from {}; this peer's line or processor is too slow",
                      delivery::kLateAfter / std::chrono::seconds(1), state.endpoint));
}

void HandOver::Offered(std::string_view reason) {
  next_offer_ = environment_.executor.Now() + kPauseBetweenOffers;
  environment_.log.Warn("channel {}: offering the leadership to other peers: {}", channel_, reason);
}

}  // namespace grapevine::node
