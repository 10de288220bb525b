#include "node/arrivals/arrival_log.h"

#include <algorithm>
#include <utility>

namespace grapevine::node {

ArrivalLog::News ArrivalLog::Read(std::uint64_t next) {
  end_ = executor_.After(config_.patience, [this] { Forget(); });
  if (!std::exchange(is_read_, true)) Subscribe();
  const std::uint64_t end = first_ + arrivals_.size();
  const auto begin = arrivals_.begin() + static_cast<std::ptrdiff_t>(std::clamp(next, first_, end) - first_);
  return {.arrivals = {begin, arrivals_.end()}, .next = end};
}

// Whether they were pushed or pulled.
void ArrivalLog::Subscribe() {
  blocks_ = gossip_.Accept(
      "way of blocks",
      [](const comm::ReceivedMessage& message) { return message.message().As<wire::DataMessage>() != nullptr; },
      config_.max_arrivals);
  blocks_.ReceiveAll([this](const comm::ReceivedMessagePtr& message) {
    Append({.time = executor_.Now(),
            .channel = message->message().channel,
            .number = message->message().As<wire::DataMessage>()->payload.number,
            .way = ArrivalWay::kGossip,
            .peer = message->connection().pki_id});
  });
}

void ArrivalLog::Add(const std::string& channel, std::uint64_t number, ledger::BlockOrigin origin,
                     const base::Endpoint& orderer) {
  const bool is_ordered = origin == ledger::BlockOrigin::kOrderer;
  Append({.time = executor_.Now(),
          .channel = channel,
          .number = number,
          .way = is_ordered ? ArrivalWay::kOrderer : ArrivalWay::kStateTransfer,
          .orderer = is_ordered ? orderer : base::Endpoint()});
}

void ArrivalLog::Append(BlockArrival arrival) {
  arrivals_.push_back(std::move(arrival));
  if (arrivals_.size() <= config_.max_arrivals) return;
  arrivals_.pop_front();
  ++first_;
}

void ArrivalLog::Forget() {
  blocks_.Cancel();
  is_read_ = false;
  first_ += arrivals_.size();
  arrivals_.clear();
}

}  // namespace grapevine::node
