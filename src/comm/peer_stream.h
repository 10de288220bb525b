// One authenticated stream of a peer. Internal to the library.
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

// The record that the stream belongs to. All but the first two may destroy the stream.
class PeerStreamOwner {
 public:
  virtual ~PeerStreamOwner() = default;
  // A message has come, whatever it is.
  virtual void OnStreamHeard(PeerStream& stream) = 0;
  virtual void OnStreamAcknowledgement(const wire::Message& message) = 0;
  // The remote has sent what nobody can read.
  virtual void OnStreamBroken(PeerStream& stream, const std::string& text) = 0;
  // Messages have left: there may be room for others.
  virtual void OnStreamRoom() = 0;
  virtual void OnStreamHalfClose(PeerStream& stream) = 0;
  virtual void OnStreamEnd(PeerStream& stream, const base::Status& status) = 0;
};

// Receiving: decodes what comes and publishes it, in order per lane, one message at a time. While a subscriber is full
// the lane waits and so does the stream's credit, which bounds what waits. When a message has waited for
// `publish_patience`, it and those behind it are dropped for the subscribers that have no room, until one finds room:
// the liveness messages behind them must come through before anybody takes the peer for dead.
// Sending: keeps the messages that were handed to the transport until they have left, so that they can be put back when
// the stream breaks; keeps the transport's queue short, so that liveness messages overtake bulk.
class PeerStream final : public base::StreamHandler {
 public:
  PeerStream(const Context& context, PeerStreamOwner& owner, std::uint64_t id, std::unique_ptr<OwnedStream> stream,
             std::shared_ptr<const ConnectionInfo> info);
  ~PeerStream() override;
  PeerStream(const PeerStream&) = delete;
  PeerStream& operator=(const PeerStream&) = delete;

  // Ends the limits of the handshake and grants the first credit. What comes goes to `subscribers`, which are borrowed,
  // and is answered by `responder`. Events that came during the handshake are not repeated: ask half_closed().
  void Start(Demultiplexer<ReceivedMessagePtr>& subscribers,
             std::shared_ptr<const ReceivedMessage::Responder> responder);
  // The transport's stream is given back, and the owner hears no more. What has come is still published; `done` runs
  // when nothing is left, maybe within this call.
  void End(base::Task done);

  bool HasRoom() const;
  void Write(OutgoingMessage&& message);
  // What has not left yet, oldest first.
  std::vector<OutgoingMessage> TakeUnsent();
  // Discards all messages that are received from now on.
  void Mute() { muted_ = true; }
  // Outgoing: half-close. Incoming: final status.
  void EndSending(base::Status status);

  std::uint64_t id() const { return id_; }
  bool outgoing() const { return stream_->outgoing(); }
  bool half_closed() const { return stream_->half_closed(); }
  base::SteadyTime last_heard() const { return last_heard_; }  // established, or the last message
  bool has_delivered() const { return has_delivered_; }        // a message after the handshake
  base::Duration age() const { return context_.executor().Now() - established_; }
  base::Duration round_trip() const { return info_->round_trip; }
  std::optional<Arrival> arrival() const;
  // Whether a message is arriving, or a large one has only just arrived.
  bool IsArriving() const;
  std::uint64_t sent_bytes() const { return (*stream_)->progress().sent; }
  // Returns until when the message that is leaving counts as advancing; a time in the past if there is none.
  base::SteadyTime SendingUntil() const;
  // Fit to be sent on.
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
    base::RingQueue<Waiting, 0> messages;  // the first one is being published while `waiting`
    bool waiting = false;
    bool impatient = false;  // the last message waited in vain
    base::Handle publication;
    base::Handle patience;
  };
  enum class Offered : std::uint8_t {
    kConsumed,
    kWaiting,  // a subscriber is full
    kOver,     // a predicate destroyed the stream
  };

  void BeginSending();
  void GrantOne();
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
  std::unique_ptr<OwnedStream> stream_;  // null: over
  std::shared_ptr<const ConnectionInfo> info_;
  const base::SteadyTime established_;
  base::SteadyTime last_heard_;
  base::SteadyTime arriving_until_{};  // what waited behind the last large message comes by then
  bool has_delivered_ = false;
  bool muted_ = false;
  Demultiplexer<ReceivedMessagePtr>* subscribers_ = nullptr;
  std::shared_ptr<const ReceivedMessage::Responder> responder_;
  bool publishing_ = false;  // a message that is not in `lanes_`
  std::array<LaneState, 2> lanes_;
  base::Task done_;               // the callback of End
  std::size_t handshake_unsent_;  // the own handshake message, until the transport reports it
  base::RingQueue<OutgoingMessage, 0> unsent_;
  std::size_t unsent_bytes_ = 0;
  base::SteadyTime sending_since_{};  // when the first of unsent_ became the first
  std::uint64_t sent_before_ = 0;     // sent_bytes() at that time
  base::Lifetime lifetime_;
};

}  // namespace grapevine::comm
