#include "node/hand_over.h"

#include <chrono>
#include <utility>

namespace grapevine::node {

namespace {
// Limits the changes of leader when no peer does better.
constexpr base::Duration kPauseBetweenOffers = std::chrono::minutes(2);
}  // namespace

HandOver::HandOver(base::Environment environment, std::string channel, SupplyConfig config,
                   election::LeaderElection& election)
    : environment_(std::move(environment)), channel_(std::move(channel)), config_(config), election_(election) {}

void HandOver::Look(const Supply& supply, const delivery::DeliverClient* deliver) {
  const base::SteadyTime now = environment_.executor.Now();
  if (deliver == nullptr) {
    orderers_.reset();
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
  const delivery::DeliverState state = deliver->state();
  if ((has_orderers && !state.is_falling_behind) || !election_.OfferLeadership()) return;
  next_offer_ = now + kPauseBetweenOffers;
  if (!has_orderers) cut_off_at_ = supply.height;
  environment_.log.Warn("channel {}: offering the leadership to other peers: {}", channel_,
                        has_orderers ? fmt::format("blocks are ordered faster than they arrive from {} ({} kB/s)",
                                                   state.endpoint, state.bytes_per_second / 1000)
                                     : "this peer gets no blocks from the ordering service, or cannot store them");
}

}  // namespace grapevine::node
