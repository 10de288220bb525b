// One authenticated gossip stream to or from another peer. Internal to the library.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/handle.h"
#include "base/ring_queue.h"
#include "base/transport.h"
#include "comm/arrival.h"
#include "comm/context.h"
#include "comm/demultiplexer.h"
#include "comm/depth_token.h"
#include "comm/owned_stream.h"
#include "comm/received_message.h"
#include "comm/send_queue.h"

namespace grapevine::comm {

class PeerStream;

// Receives the events of a PeerStream. PeerLink, which owns all streams of one peer, implements it. Every method except
// the first four may destroy the stream.
class PeerStreamOwner {
 public:
  virtual ~PeerStreamOwner() = default;
  // Reports that a message of any kind has arrived.
  virtual void OnStreamHeard(PeerStream& stream) = 0;
  // Reports that a message above CommConfig::max_receive_bytes has been discarded.
  virtual void OnStreamSkipped(const ConnectionInfo& sender, std::size_t bytes) = 0;
  virtual void OnStreamAcknowledgement(const wire::Message& message) = 0;
  // Writes a message to the stream that the remote peer must answer. Returns false if there is none.
  virtual bool Ask(PeerStream& stream) = 0;
  // Reports that the answer has not come, about once a second. `is_lost` says that it cannot come any more.
  virtual void OnStreamSilent(PeerStream& stream, bool is_lost) = 0;
  // Reports that the remote peer has sent a message that cannot be decoded.
  virtual void OnStreamBroken(PeerStream& stream, const std::string& text) = 0;
  // Reports that messages were sent, so that HasRoom may be true again.
  virtual void OnStreamRoom() = 0;
  virtual void OnStreamHalfClose(PeerStream& stream) = 0;
  virtual void OnStreamEnd(PeerStream& stream, const base::Status& status) = 0;
};

// The owner constructs it after the handshake, calls Start, calls Write while HasRoom is true, and finally calls End.
// Use it on one executor. `context` and `owner` must outlive it. Failures are reported to the owner.
//
// Received messages are decoded and published to the subscribers one at a time. Liveness messages and all others form
// two lanes, each of which keeps its order. While a subscriber is full, the lane waits and the stream gets no new
// credit (permission to deliver one more message), which limits how many messages wait. After a message has waited for
// CommConfig::publish_patience, it and the following ones are dropped for the full subscribers, until one of them is
// accepted again. Otherwise the liveness messages behind them would not arrive before the sender is presumed dead.
//
// Written messages are kept until the transport has sent them, so that they can be queued again if the stream breaks.
// The transport's queue is kept short, so that liveness messages can overtake bulk data.
class PeerStream final : public base::StreamHandler {
 public:
  PeerStream(const Context& context, PeerStreamOwner& owner, std::uint64_t id, std::unique_ptr<OwnedStream> stream,
             std::shared_ptr<const ConnectionInfo> info);
  ~PeerStream() override;
  PeerStream(const PeerStream&) = delete;
  PeerStream& operator=(const PeerStream&) = delete;

  // Lifts the size limit of the handshake and starts reading. Messages are published to `subscribers`, which is
  // borrowed, and replies to them go through `responder`. Events that occurred during the handshake are not replayed,
  // so check half_closed().
  void Start(Demultiplexer<ReceivedMessagePtr>& subscribers,
             std::shared_ptr<const ReceivedMessage::Responder> responder);
  // Releases the transport's stream; the owner gets no more events. Messages that have already arrived are still
  // published. `done` runs when none is left, possibly inside this call.
  void End(base::Task done);

  bool HasRoom() const;
  void Write(OutgoingMessage&& message);
  // Removes and returns the messages that have not been sent yet, oldest first.
  std::vector<OutgoingMessage> TakeUnsent();
  // Checks the stream unless a byte arrives within `delay` (docs/protocol/connections.md#silent-streams).
  void CheckAfter(base::Duration delay);
  // Returns whether acknowledgements are missing, and forgets them. Such messages are not put back after this.
  bool TakeMissingAcks();
  // Discards all messages that are received from now on.
  void Mute() { muted_ = true; }
  // Half-closes an outgoing stream, or finishes an incoming one with `status`.
  void EndSending(base::Status status);

  std::uint64_t id() const { return id_; }
  bool outgoing() const { return stream_->outgoing(); }
  bool half_closed() const { return stream_->half_closed(); }
  // Returns when the last message arrived, or when the stream was established if none has.
  base::SteadyTime last_heard() const { return last_heard_; }
  // Returns whether a message has arrived since the handshake.
  bool has_delivered() const { return has_delivered_; }
  // Returns whether the remote peer has been asked on this stream, and nothing has arrived for a second since.
  bool is_silent() const { return check_ && check_->is_silent; }
  base::Duration age() const { return context_.executor().Now() - established_; }
  base::Duration round_trip() const { return info_->round_trip; }
  // Returns the message that is currently arriving, if it arrives fast enough to be worth waiting for.
  std::optional<Arrival> arrival() const;
  // Returns whether a message is arriving, or a large one has only just arrived.
  bool IsArriving() const;
  std::uint64_t sent_bytes() const { return (*stream_)->progress().sent; }
  // Returns the time until which the message being sent counts as making progress, or a past time if there is none.
  base::SteadyTime SendingUntil() const;
  // Returns whether the stream has proved usable for sending: it has delivered a message, or has stayed open long
  // enough.
  bool settled() const { return has_delivered_ || age() >= context_.config.settle_after; }
  std::uint64_t received_bytes() const { return (*stream_)->progress().received; }

  void OnMessage(base::Bytes encoded) override;
  void OnSent(std::size_t count) override;
  void OnHalfClose() override;
  void OnEnd(const base::Status& status) override;

 private:
  struct Waiting {
    ReceivedMessagePtr message;
    DepthToken depth;
  };
  struct LaneState {
    base::RingQueue<Waiting, 0> messages;  // While `waiting` is set, the first one is being published.
    bool waiting = false;
    bool is_dropping = false;  // The last message timed out waiting for a subscriber.
    base::Handle publication;
    base::Handle timeout;
  };
  enum class Offered : std::uint8_t {
    kConsumed,
    kWaiting,    // a subscriber is full
    kDestroyed,  // a predicate destroyed the stream
  };

  struct Check {
    std::uint64_t received = 0;               // received_bytes() when it began
    std::uint64_t sent = 0;                   // sent_bytes() at the last look
    std::optional<base::SteadyTime> limit{};  // when the answer must be here; empty until the peer is asked
    bool is_silent = false;
    base::Handle timer{};
  };

  void LookAfter(base::Duration delay);
  void Look(bool is_late);
  bool HasWaitingMessages() const;
  void BeginSending();
  void GrantOne();
  void OnSkipped(std::size_t bytes);
  void Refuse(wire::DecodeError error);
  void Publish(ReceivedMessagePtr message, Lane lane);
  Offered Offer(const ReceivedMessagePtr& message, Lane lane);
  void PublishWaiting(Lane lane);
  void Next(Lane lane);
  void Consumed();
  LaneState& StateOf(Lane lane) { return lanes_[static_cast<std::size_t>(lane)]; }

  const Context& context_;
  PeerStreamOwner& owner_;
  const std::uint64_t id_;
  std::unique_ptr<OwnedStream> stream_;  // null after End
  std::shared_ptr<const ConnectionInfo> info_;
  const base::SteadyTime established_;
  base::SteadyTime last_heard_;
  // Messages that were queued behind the last large message should have arrived by this time.
  base::SteadyTime arriving_until_{};
  bool has_delivered_ = false;
  bool muted_ = false;
  Demultiplexer<ReceivedMessagePtr>* subscribers_ = nullptr;
  std::shared_ptr<const ReceivedMessage::Responder> responder_;
  bool publishing_ = false;  // A message that is not in `lanes_` is being published.
  std::array<LaneState, 2> lanes_;
  base::Task done_;  // the callback of End
  // This counts this peer's handshake message until the transport reports it as sent.
  std::size_t handshake_unsent_;
  base::RingQueue<OutgoingMessage, 0> unsent_;
  std::size_t unsent_bytes_ = 0;
  base::SteadyTime sending_since_{};  // when the oldest message of unsent_ reached the front
  std::uint64_t sent_before_ = 0;     // sent_bytes() at that time
  base::SteadyTime delivered_at_{};   // when all that has been sent has arrived, even at base::kLowestRate
  std::size_t missing_acks_ = 0;
  std::uint64_t bytes_after_push_ = 0;  // written since the last message that needs an acknowledgement
  std::optional<Check> check_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::comm
