#include "delivery/orderer_trial.h"

#include <chrono>
#include <utility>

namespace grapevine::delivery {

namespace {
constexpr base::Duration kShortestTrial = std::chrono::seconds(4);
}  // namespace

OrdererTrial::OrdererTrial(const OrdererStreamContext& context, ledger::BlockSink& blocks,
                           const OrdererAddress& address, std::uint64_t first)
    : executor_(context.environment.executor), blocks_(blocks), first_(first), began_(executor_.Now()) {
  stream_.emplace(context, address, OrdererStreamOptions{.start = first}, *this).Read();
}

// A far orderer gets as much longer as connecting took, because TCP starts slowly.
void OrdererTrial::OnOpened() {
  is_reached_ = true;
  const auto time = std::chrono::round<std::chrono::seconds>(kShortestTrial + (executor_.Now() - began_));
  end_ = executor_.After(time, [this, time] {
    const std::uint64_t bytes = stream_->progress().received;
    End({.bytes = bytes,
         .bytes_per_second = bytes / static_cast<std::uint64_t>(time.count()),
         .has_delivered = has_delivered_});
  });
}

// Later blocks are only counted, so a trial holds no more than two.
void OrdererTrial::OnBlock(std::uint64_t number, msp::Block block) {
  stream_->Read();
  if (number != first_ || number >= blocks_.limit()) return;
  verdict_ =
      blocks_.Offer(number, std::move(block), ledger::BlockOrigin::kOrderer, [this](const base::Result<void>& verdict) {
        has_delivered_ = verdict.has_value();
        if (!verdict) End({});
      });
}

void OrdererTrial::OnStreamFailed(DeliverFailure /*failure*/) {
  is_reached_ = false;
  End({});
}

void OrdererTrial::End(Result result) {
  result_ = result;
  end_.Reset();
  stream_.reset();
}

}  // namespace grapevine::delivery
