#include "comm/send_queue.h"

#include <algorithm>
#include <utility>

#include "base/inspection.h"

namespace grapevine::comm {

void Drop(const Context& context, OutgoingMessage message, const char* reason, const base::Error& error) {
  context.metrics.DroppedSend(reason);
  if (!message.needs_ack()) return;
  context.executor().Post([dropped = std::move(message.options->dropped), error]() mutable { dropped(error); });
}

bool SendQueue::Fits(const OutgoingMessage& message) const {
  if (empty()) return true;
  const std::size_t places = message.options != nullptr ? 2 * capacity_ : capacity_;
  return size() < places && bytes_ + message.bytes.size() <= max_bytes_;
}

std::optional<OutgoingMessage> SendQueue::Push(OutgoingMessage message) {
  GRAPEVINE_INVARIANT(!empty() || bytes_ == 0);
  std::optional<OutgoingMessage> displaced;
  // Control messages are repeated anyway, so they make room first.
  for (const Priority priority : {kControl, kTransfers}) {
    if (displaced || Fits(message) || message.lane != Lane::kLiveness) break;
    auto& bulk = lanes_[priority];
    std::size_t newest = bulk.size();
    while (newest > 0 && bulk[newest - 1].options != nullptr) --newest;
    if (newest > 0) {
      displaced = std::move(bulk[newest - 1]);
      bytes_ -= displaced->bytes.size();
      bulk.erase(newest - 1);
    }
  }
  if (!displaced.has_value() && !Fits(message)) return message;
  bytes_ += message.bytes.size();
  LaneOf(message).push_back(std::move(message));
  return displaced;
}

void SendQueue::PutBack(std::vector<OutgoingMessage> messages) {
  for (auto message = messages.rbegin(); message != messages.rend(); ++message) {
    bytes_ += message->bytes.size();
    LaneOf(*message).push_front(std::move(*message));
  }
}

std::vector<OutgoingMessage> SendQueue::Expire(base::SteadyTime now) {
  std::vector<OutgoingMessage> expired;
  for (auto& lane : lanes_) {
    for (std::size_t i = 0; i < lane.size();) {
      if (lane[i].options == nullptr || lane[i].options->deadline > now) {
        ++i;
        continue;
      }
      bytes_ -= lane[i].bytes.size();
      expired.push_back(std::move(lane[i]));
      lane.erase(i);
    }
  }
  return expired;
}

void SendQueue::Postpone(base::SteadyTime deadline) {
  for (auto& lane : lanes_) {
    for (std::size_t i = 0; i < lane.size(); ++i) {
      if (lane[i].options == nullptr || !OutlastsTransfers(lane[i].kind)) continue;
      lane[i].options->deadline = std::max(lane[i].options->deadline, deadline);
    }
  }
}

std::vector<OutgoingMessage> SendQueue::TakeAll() {
  std::vector<OutgoingMessage> all;
  for (auto& lane : lanes_) {
    for (; !lane.empty(); lane.pop_front()) all.push_back(std::move(lane.front()));
  }
  bytes_ = 0;
  return all;
}

std::optional<base::SteadyTime> SendQueue::NextDeadline() const {
  std::optional<base::SteadyTime> next;
  for (const auto& lane : lanes_) {
    for (std::size_t i = 0; i < lane.size(); ++i) {
      if (lane[i].options != nullptr)
        next = std::min(next.value_or(base::SteadyTime::max()), lane[i].options->deadline);
    }
  }
  return next;
}

void SendQueue::ForEach(const std::function<Step(OutgoingMessage&)>& offer) {
  for (auto& lane : lanes_) {
    for (std::size_t i = 0; i < lane.size();) {
      const std::size_t size = lane[i].bytes.size();
      const Step step = offer(lane[i]);
      if (step == Step::kStop) return;
      if (step == Step::kSkip) {
        ++i;
        continue;
      }
      bytes_ -= size;
      lane.erase(i);
    }
  }
  GRAPEVINE_INVARIANT(!empty() || bytes_ == 0);
}

}  // namespace grapevine::comm
