// Distributes messages from one source to many subscribers. Each subscriber has a bounded queue of its own, so a full
// one does not keep a published message from the others (docs/protocol/connections.md#slow-subscribers).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "base/handle.h"
#include "base/ring_queue.h"

namespace grapevine::comm {

// A lane is a priority class. Liveness messages (alive messages, membership requests and responses) never wait behind
// other messages, because each subscription has one queue per lane, each with the full capacity.
enum class Lane : std::uint8_t { kLiveness, kBulk };

// A subscriber that can take a message immediately, inside the call of Publish. See Subscription::DeliverTo.
template <typename T>
class Recipient {
 public:
  virtual bool HasRoom() const = 0;
  // Takes a message. It is called only while HasRoom is true, and may destroy the subscription and the demultiplexer.
  virtual void Take(const T& message) = 0;

 protected:
  ~Recipient() = default;
};

// These hold the state of the two classes below, and are defined in demultiplexer_impl.h.
template <typename T>
struct SubscriberQueue;
template <typename T>
struct DemultiplexerState;

// A subscriber's queue, which Demultiplexer::Subscribe returns and the subscriber owns. Read it with Receive,
// ReceiveAll, TryReceive or DeliverTo. Destroying or cancelling it unsubscribes, and releases publishers that wait for
// it.
//
// Use it on the demultiplexer's executor. It may outlive the demultiplexer. A default-constructed one has already
// ended.
template <typename T>
class Subscription {
 public:
  Subscription() = default;
  Subscription(Subscription&&) noexcept = default;
  Subscription& operator=(Subscription&& other) noexcept;
  ~Subscription();

  // Calls `done` once, in a later event, with the next message; liveness messages come first. `done` gets nullopt if
  // the subscription has ended: it was cancelled, or the demultiplexer was closed and the queue is empty. A second
  // Receive replaces a pending one. `done` does not run after the subscription is destroyed.
  void Receive(std::move_only_function<void(std::optional<T>)> done);
  // Calls `handler` with each message until the subscription ends. One event handles only a few messages.
  void ReceiveAll(std::function<void(T)> handler);
  // Passes each message to `recipient` immediately while it has room, as an alternative to Receive. Further messages
  // are queued; call Resume when the recipient has room again. `recipient` is borrowed until the subscription ends.
  void DeliverTo(Recipient<T>& recipient);
  void Resume();
  // Removes and returns the next message, or returns nullopt if none is queued.
  std::optional<T> TryReceive();
  // Unsubscribes and drops the queued messages. It may be called repeatedly.
  void Cancel();

  // Returns whether the subscription was closed or cancelled and has no messages left.
  bool at_end() const;
  std::size_t queued() const;

 private:
  template <typename>
  friend class Demultiplexer;
  explicit Subscription(std::shared_ptr<SubscriberQueue<T>> queue) : queue_(std::move(queue)) {}
  std::shared_ptr<SubscriberQueue<T>> queue_;
};

enum class Published : std::uint8_t {
  kDone,     // Every matching subscriber has the message.
  kPending,  // A matching subscriber is full, and `resumed` will run later.
  kClosed,   // The demultiplexer is closed.
};

// Subscribers call Subscribe, and the source calls Publish. Use it on one executor. Every method may be called at any
// time, also from predicates and from subscribers' callbacks. Destroying it closes it.
template <typename T>
class Demultiplexer {
 public:
  using Predicate = std::function<bool(const T&)>;

  explicit Demultiplexer(base::Environment environment);
  ~Demultiplexer() { Close(); }
  Demultiplexer(const Demultiplexer&) = delete;
  Demultiplexer& operator=(const Demultiplexer&) = delete;

  // Subscribes to the messages that match `predicate`. `name` identifies the subscriber in logs. An exception from the
  // predicate is logged and counts as no match. After Close, the returned subscription has already ended.
  Subscription<T> Subscribe(std::string name, Predicate predicate, std::size_t capacity = 10);

  // Passes `message` to every current subscriber that it matches.
  //
  // If one of them is full, it returns kPending and sets `*withdraw`. `resumed` then runs in a later event: with true
  // once every such subscriber has taken the message or unsubscribed, or with false if the demultiplexer was closed
  // first. Destroying `*withdraw` takes the message back from the subscribers that are still full, and `resumed` does
  // not run. Messages keep their order if the publisher waits for `resumed` before it publishes the next one. A wait of
  // more than a second is logged with the subscriber's name.
  //
  // `message` is taken by value, because a predicate may destroy the caller's copy.
  // NOLINTNEXTLINE(performance-unnecessary-value-param)
  Published Publish(T message, Lane lane, std::move_only_function<void(bool open)> resumed, base::Handle* withdraw);

  // Accepts no more messages; those already queued can still be read. It may be called repeatedly.
  void Close();
  bool closed() const;

 private:
  std::shared_ptr<DemultiplexerState<T>> state_;
};

}  // namespace grapevine::comm

#include "comm/demultiplexer_impl.h"  // IWYU pragma: export
