// Implementation of comm/demultiplexer.h; include that.
#pragma once

#include <algorithm>
#include <chrono>

#include "comm/demultiplexer.h"

namespace grapevine::comm {

// A message on its way to subscribers that were full when it was published.
template <typename T>
struct PendingPublication : std::enable_shared_from_this<PendingPublication<T>> {
  PendingPublication(base::Executor& on, T what) : executor(on), message(std::move(what)) {}

  base::Executor& executor;
  T message;
  std::move_only_function<void(bool open)> resumed;       // null until Publish has seen all subscribers
  std::vector<std::weak_ptr<SubscriberQueue<T>>> queues;  // where it waits or has waited
  std::size_t waiting_for = 1;                            // waiting queues, plus Publish while it runs
  base::Handle complaint;

  // One subscriber has taken the message or has gone.
  void Release() {
    if (--waiting_for == 0) Settle(true);
  }
  void Settle(bool open) {
    complaint.Reset();
    executor.Post([self = this->shared_from_this(), open] {
      if (auto done = std::exchange(self->resumed, nullptr)) done(open);
    });
  }
};

// Few, so that nobody else waits long.
inline constexpr std::size_t kMessagesPerEvent = 8;

template <typename T>
struct SubscriberQueue : std::enable_shared_from_this<SubscriberQueue<T>> {
  struct LaneQueue {
    base::RingQueue<T, 64> messages;
    base::RingQueue<std::shared_ptr<PendingPublication<T>>> waiting;  // not empty only while `messages` is full

    // The place of `publication` among `waiting`, or their number.
    std::size_t PlaceOf(const std::shared_ptr<PendingPublication<T>>& publication) const {
      std::size_t place = 0;
      while (place < waiting.size() && waiting[place] != publication) ++place;
      return place;
    }
  };

  SubscriberQueue(base::Executor& on, std::string called, std::function<bool(const T&)> matching, std::size_t bound)
      : predicate(std::move(matching)),
        capacity(std::max<std::size_t>(bound, 1)),
        executor(on),
        name(std::move(called)) {}

  // What is looked at for every message that anybody may want comes first.
  std::function<bool(const T&)> predicate;
  bool open = true;     // false: nothing more is enqueued
  bool waking = false;  // an event that serves `receiver` is under way
  std::size_t capacity;
  std::array<LaneQueue, 2> lanes;  // by Lane
  std::move_only_function<void(std::optional<T>)> receiver;
  Recipient<T>* recipient = nullptr;  // instead of a receiver
  base::Executor& executor;
  std::string name;

  LaneQueue& lane(Lane which) { return lanes[static_cast<std::size_t>(which)]; }
  std::size_t queued() const { return lanes[0].messages.size() + lanes[1].messages.size(); }

  bool KeepsWaiting(const std::shared_ptr<PendingPublication<T>>& publication) const {
    return std::any_of(lanes.begin(), lanes.end(),
                       [&](const LaneQueue& queue) { return queue.PlaceOf(publication) < queue.waiting.size(); });
  }

  std::optional<T> Take() {
    for (LaneQueue& queue : lanes) {
      if (queue.messages.empty()) continue;
      std::optional<T> message(queue.messages.take_front());
      if (!queue.waiting.empty()) {
        auto publication = std::move(queue.waiting.front());
        queue.waiting.pop_front();
        queue.messages.push_back(publication->message);
        publication->Release();
      }
      return message;
    }
    return std::nullopt;
  }

  // Whether a consumer is ready for what is queued, or waits for the end.
  bool IsWanted() const {
    if (recipient != nullptr) return queued() > 0 && recipient->HasRoom();
    return receiver != nullptr && (!open || queued() > 0);
  }
  bool TakesAtOnce() const { return recipient != nullptr && queued() == 0 && recipient->HasRoom(); }

  void Wake() {
    if (waking || !IsWanted()) return;
    waking = true;
    executor.Post([weak = this->weak_from_this()] {
      const auto self = weak.lock();
      if (self == nullptr) return;
      for (std::size_t i = 0; i < kMessagesPerEvent && self->IsWanted(); ++i) {
        if (self->recipient != nullptr) {
          self->recipient->Take(*self->Take());
        } else {
          auto done = std::exchange(self->receiver, nullptr);
          done(self->Take());
        }
      }
      self->waking = false;
      self->Wake();
    });
  }

  void Cancel() {
    open = false;
    for (LaneQueue& queue : lanes) {
      queue.messages.clear();
      for (auto waiting = std::exchange(queue.waiting, {}); !waiting.empty(); waiting.pop_front()) {
        waiting.front()->Release();
      }
    }
    Wake();
  }

  void Close() {
    open = false;
    for (LaneQueue& queue : lanes) {
      for (auto waiting = std::exchange(queue.waiting, {}); !waiting.empty(); waiting.pop_front()) {
        if (std::exchange(waiting.front()->waiting_for, 0) > 0) waiting.front()->Settle(false);
      }
    }
    Wake();
  }
};

template <typename T>
struct DemultiplexerState {
  base::Environment environment;
  bool closed = false;
  // The subscribers in order of subscription. The list is immutable, so a publisher sees one state of it, whatever its
  // predicates do.
  using Subscribers = std::vector<std::weak_ptr<SubscriberQueue<T>>>;
  std::shared_ptr<const Subscribers> subscribers = std::make_shared<const Subscribers>();

  bool Matches(const SubscriberQueue<T>& queue, const T& message) const {
    try {
      return queue.predicate == nullptr || queue.predicate(message);
    } catch (const std::exception& error) {
      environment.log.Error("predicate of subscriber '{}' failed, taken as no match: {}", queue.name, error.what());
    } catch (...) {
      environment.log.Error("predicate of subscriber '{}' failed, taken as no match", queue.name);
    }
    return false;
  }

  void WatchForDelay(const std::shared_ptr<PendingPublication<T>>& publication) {
    publication->complaint =
        environment.executor.After(std::chrono::seconds(1), [log = environment.log, weak = std::weak_ptr(publication)] {
          const auto held = weak.lock();
          if (held == nullptr) return;
          for (const auto& waiting_in : held->queues) {
            const auto queue = waiting_in.lock();
            if (queue == nullptr || !queue->KeepsWaiting(held)) continue;
            log.Warn("a message has waited 1 s for subscriber '{}', whose {} places are full", queue->name,
                     queue->capacity);
          }
        });
  }
};

template <typename T>
Subscription<T>& Subscription<T>::operator=(Subscription&& other) noexcept {
  if (this != &other) {
    Subscription gone(std::move(queue_));
    queue_ = std::move(other.queue_);
  }
  return *this;
}

template <typename T>
Subscription<T>::~Subscription() {
  if (queue_ == nullptr) return;
  queue_->receiver = nullptr;
  queue_->recipient = nullptr;
  queue_->Cancel();
}

template <typename T>
void Subscription<T>::Receive(std::move_only_function<void(std::optional<T>)> done) {
  if (queue_ == nullptr) return;
  queue_->receiver = std::move(done);
  queue_->Wake();
}

template <typename T>
void Subscription<T>::ReceiveAll(std::function<void(T)> handler) {
  Receive([weak = std::weak_ptr(queue_), handler = std::move(handler)](std::optional<T> message) mutable {
    if (!message.has_value()) return;
    handler(std::move(*message));
    if (const auto queue = weak.lock()) {
      // Borrows the queue for the next round; the handler may have destroyed the subscription meanwhile.
      Subscription next(queue);
      next.ReceiveAll(std::move(handler));
      next.queue_ = nullptr;
    }
  });
}

template <typename T>
void Subscription<T>::DeliverTo(Recipient<T>& recipient) {
  if (queue_ == nullptr) return;
  queue_->recipient = &recipient;
  queue_->Wake();
}

template <typename T>
void Subscription<T>::Resume() {
  if (queue_ != nullptr) queue_->Wake();
}

template <typename T>
std::optional<T> Subscription<T>::TryReceive() {
  return queue_ == nullptr ? std::nullopt : queue_->Take();
}

template <typename T>
void Subscription<T>::Cancel() {
  if (queue_ != nullptr) queue_->Cancel();
}

template <typename T>
bool Subscription<T>::at_end() const {
  return queue_ == nullptr || (!queue_->open && queue_->queued() == 0);
}

template <typename T>
std::size_t Subscription<T>::queued() const {
  return queue_ == nullptr ? 0 : queue_->queued();
}

template <typename T>
Demultiplexer<T>::Demultiplexer(base::Environment environment)
    : state_(std::make_shared<DemultiplexerState<T>>(DemultiplexerState<T>{std::move(environment)})) {}

template <typename T>
Subscription<T> Demultiplexer<T>::Subscribe(std::string name, Predicate predicate, std::size_t capacity) {
  auto queue = std::make_shared<SubscriberQueue<T>>(state_->environment.executor, std::move(name), std::move(predicate),
                                                    capacity);
  queue->open = !state_->closed;
  auto subscribers = *state_->subscribers;
  std::erase_if(subscribers, [](const auto& weak) { return weak.expired(); });
  if (queue->open) subscribers.push_back(queue);
  state_->subscribers = std::make_shared<const typename DemultiplexerState<T>::Subscribers>(std::move(subscribers));
  return Subscription<T>(std::move(queue));
}

template <typename T>
Published Demultiplexer<T>::Publish(T message, Lane lane, std::move_only_function<void(bool open)> resumed,
                                    base::Handle* withdraw) {
  const auto state = state_;  // a predicate may destroy the demultiplexer
  if (state->closed) return Published::kClosed;
  std::shared_ptr<PendingPublication<T>> pending;
  const auto snapshot = state->subscribers;
  for (const auto& weak : *snapshot) {
    const auto queue = weak.lock();
    if (queue == nullptr || !queue->open || !state->Matches(*queue, message)) continue;
    if (!queue->open) continue;  // the predicate cancelled it or closed everything
    if (queue->TakesAtOnce()) {
      queue->recipient->Take(message);
      continue;
    }
    auto& places = queue->lane(lane);
    if (places.messages.size() < queue->capacity) {
      places.messages.push_back(message);
      queue->Wake();
      continue;
    }
    if (pending == nullptr) {
      pending = std::make_shared<PendingPublication<T>>(state->environment.executor, message);
    }
    pending->queues.push_back(queue);
    places.waiting.push_back(pending);
    ++pending->waiting_for;
  }
  if (state->closed) return Published::kClosed;
  if (pending == nullptr || --pending->waiting_for == 0) return Published::kDone;
  pending->resumed = std::move(resumed);
  state->WatchForDelay(pending);
  *withdraw = base::Handle([pending] {
    pending->resumed = nullptr;
    for (const auto& weak : pending->queues) {
      const auto queue = weak.lock();
      if (queue == nullptr) continue;
      for (auto& places : queue->lanes) {
        const std::size_t place = places.PlaceOf(pending);
        if (place < places.waiting.size()) places.waiting.erase(place);
      }
    }
    pending->complaint.Reset();
  });
  return Published::kPending;
}

template <typename T>
void Demultiplexer<T>::Close() {
  const auto state = state_;
  if (std::exchange(state->closed, true)) return;
  const auto subscribers =
      std::exchange(state->subscribers, std::make_shared<const typename DemultiplexerState<T>::Subscribers>());
  for (const auto& weak : *subscribers) {
    if (const auto queue = weak.lock()) queue->Close();
  }
}

template <typename T>
bool Demultiplexer<T>::closed() const {
  return state_->closed;
}

}  // namespace grapevine::comm
