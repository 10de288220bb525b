// The one bounded send queue of a peer. Internal to the library.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "base/bytes.h"
#include "base/executor.h"
#include "base/handle.h"
#include "base/result.h"
#include "base/ring_queue.h"
#include "comm/context.h"
#include "comm/demultiplexer.h"
#include "comm/depth_token.h"
#include "comm/message_kind.h"

namespace grapevine::comm {

// How replies and acknowledged sends are treated; other messages have none.
struct SendOptions {
  base::SteadyTime deadline{};  // they wait for room until then
  std::uint64_t stream = 0;     // a reply: the stream of the request, while it is open
  // Acknowledged sends: told, once, why the message will not be sent. May be empty.
  std::move_only_function<void(const base::Error&)> dropped{};
  base::Handle on_its_way{};  // held until the message is sent or dropped, so that the sender can count
};

struct OutgoingMessage {
  base::Bytes bytes;  // encoded envelope
  MessageKind kind = 0;
  Lane lane = Lane::kBulk;
  bool returned = false;                 // was already put back once from a stream that broke
  DepthToken depth;                      // until it has left for the operating system or is dropped
  std::unique_ptr<SendOptions> options;  // null: dropped when the queue is full

  std::uint64_t stream() const { return options == nullptr ? 0 : options->stream; }
  bool needs_ack() const { return options != nullptr && options->dropped != nullptr; }
};

// Counts a message that will not be sent, and tells its sender in a later event if that waits for an acknowledgement.
void Drop(const Context& context, OutgoingMessage message, const char* reason, const base::Error& error);

// Liveness messages leave first, then other control messages, then transfers, each in the order of Push. When
// `capacity` messages or `max_bytes` are queued, a liveness message takes the place of the newest other message that
// has no deadline, and others are refused. Messages with a deadline (SendOptions) may fill the queue to twice its
// capacity.
class SendQueue {
 public:
  SendQueue(std::size_t capacity, std::size_t max_bytes) : capacity_(capacity), max_bytes_(max_bytes) {}

  // What did not fit: `message` itself or the one that it displaced.
  std::optional<OutgoingMessage> Push(OutgoingMessage message);
  // Back to the head: messages of a stream that broke, oldest first. May exceed the bound by what was taken out.
  void PutBack(std::vector<OutgoingMessage> messages);
  // Removes and returns what has waited beyond its deadline.
  std::vector<OutgoingMessage> Expire(base::SteadyTime now);
  // Lets the messages that outlast transfers wait at least until `deadline`.
  void Postpone(base::SteadyTime deadline);
  // Removes and returns everything.
  std::vector<OutgoingMessage> TakeAll();
  std::optional<base::SteadyTime> NextDeadline() const;

  enum class Step { kTaken, kSkip, kStop };
  // Offers the messages in order; `offer` moves the ones that it takes out.
  void ForEach(const std::function<Step(OutgoingMessage&)>& offer);

  std::size_t size() const { return lanes_[kLiveness].size() + lanes_[kControl].size() + lanes_[kTransfers].size(); }
  bool empty() const { return size() == 0; }

 private:
  enum Priority : std::uint8_t { kLiveness, kControl, kTransfers };

  base::RingQueue<OutgoingMessage>& LaneOf(const OutgoingMessage& message) {
    if (message.lane == Lane::kLiveness) return lanes_[kLiveness];
    return lanes_[IsTransfer(message.kind) ? kTransfers : kControl];
  }
  bool Fits(const OutgoingMessage& message) const;

  std::size_t capacity_;
  std::size_t max_bytes_;
  std::size_t bytes_ = 0;
  std::array<base::RingQueue<OutgoingMessage>, 3> lanes_;  // by Priority
};

}  // namespace grapevine::comm
