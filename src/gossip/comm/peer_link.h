// The connection record of one PKI-ID: its streams, its send queue, its dial. R1 to R7:
// docs/protocol/connections.md#crossing-dials. Internal to the library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "comm/context.h"
#include "comm/handshake.h"
#include "comm/peer_stream.h"
#include "comm/remote_peer.h"
#include "comm/send_queue.h"

namespace grapevine::comm {

class PeerLink;

// What a record needs from its surroundings. Nothing here destroys the record within the call.
class PeerLinkHost {
 public:
  virtual ~PeerLinkHost() = default;
  // Dials `endpoint` for the record: PeerLink::OfferOutgoing or DialFailed follows as an event.
  virtual base::Handle DialFor(const wire::PkiId& pki_id, const base::Endpoint& endpoint) = 0;
  // Starts a stream of this peer.
  virtual void Start(const wire::PkiId& pki_id, PeerStream& stream) = 0;
  // The stream is over; what has come on it is still delivered.
  virtual void LeaveToDrain(std::unique_ptr<PeerStream> stream) = 0;
  virtual void Acknowledged(const wire::PkiId& pki_id, const wire::Message& acknowledgement) = 0;
  virtual void PresumeDead(const wire::PkiId& pki_id) = 0;
  // The record has nothing left and may be forgotten, in a later event.
  virtual void Retire(const wire::PkiId& pki_id) = 0;
  virtual std::uint64_t NextStreamId() = 0;
  // Returns where the peer is dialled after a reset. If that is empty, it is dialled only for a message.
  virtual base::Endpoint EndpointAfterReset(const wire::PkiId& pki_id) = 0;
  // Returns a message that the peer must answer, if there is one.
  virtual std::optional<OutgoingMessage> QuestionFor(const wire::PkiId& pki_id) = 0;
  // Sends the peer the messages again that it has not acknowledged, in a later event.
  virtual void RepeatUnacknowledged(const wire::PkiId& pki_id) = 0;
};

// One per PKI-ID, from the first message or stream until nothing is left. One fact, one owner: all rules about which
// stream is opened, used, trimmed or closed are here.
class PeerLink final : public PeerStreamOwner {
 public:
  PeerLink(const Context& context, PeerLinkHost& host, const wire::PkiId& pki_id);
  PeerLink(const PeerLink&) = delete;
  PeerLink& operator=(const PeerLink&) = delete;

  // Queues; dials `endpoint` if no stream is open.
  void Send(OutgoingMessage&& message, const base::Endpoint& endpoint);
  // Queues an answer; without an open stream or a dial in progress it is dropped.
  void Answer(OutgoingMessage&& message);

  // An own handshake with `endpoint` has authenticated this peer: commits it, or drops it if a stream is open (R3, R6).
  // `held` waited for it under another name.
  void OfferOutgoing(std::unique_ptr<Handshake> handshake, const base::Endpoint& endpoint,
                     std::vector<OutgoingMessage> held);
  void DialFailed(const base::Error& error);
  // An incoming stream has authenticated (R1).
  void Accept(std::unique_ptr<OwnedStream> stream, std::shared_ptr<const ConnectionInfo> info);

  // CloseConn, purge, Stop: everything ends; what is queued is dropped.
  void Close(const char* reason);
  // Ends the open streams, and keeps what is queued for new ones.
  void ReplaceStreams();
  // Removes the channel's pushed blocks below `height` from the queue, and returns their count.
  std::size_t DropQueuedBlocks(const std::string& channel, std::uint64_t height);
  // The dial found the peer under another PKI-ID: gives up the dial and the queue.
  std::vector<OutgoingMessage> Abandon();

  PeerState state() const;
  bool idle() const;
  bool has_exceeded_limit() const { return context_.executor().Now() < exceeds_limit_until_; }
  template <typename Visit>
  void ForEachOpenStream(Visit visit) const {
    if (out_ != nullptr) visit(*out_);
    for (const StreamPtr& stream : ins_) visit(*stream);
  }

  void OnStreamHeard(PeerStream& stream) override;
  void OnStreamSkipped(const ConnectionInfo& sender, std::size_t bytes) override;
  void OnStreamAcknowledgement(const wire::Message& message) override { host_.Acknowledged(pki_id_, message); }
  bool Ask(PeerStream& stream) override;
  void OnStreamSilent(PeerStream& stream, bool is_lost) override;
  void OnStreamBroken(PeerStream& stream, const std::string& text) override { EndStream(stream, "undecodable", text); }
  void OnStreamRoom() override { Pump(); }
  void OnStreamHalfClose(PeerStream& stream) override;
  void OnStreamEnd(PeerStream& stream, const base::Status& status) override;

 private:
  using StreamPtr = std::unique_ptr<PeerStream>;
  // A stream that is closing: half-closed or finished, and kept until its final event or the end of the timer.
  struct Leaving {
    StreamPtr stream;
    base::Handle timer;
  };
  enum class Loss : std::uint8_t { kOutgoingReset, kIncomingReset, kSilence };
  // The dials that follow the loss of the last stream (docs/protocol/connections.md#after-a-reset).
  struct Redial {
    Loss loss = Loss::kOutgoingReset;
    base::SteadyTime until;  // A dial that fails earlier is repeated.
    base::Handle pause{};
  };

  // Ends a stream, and sends `text` to the remote as its status unless it is empty.
  void EndStream(PeerStream& stream, const char* reason, const std::string& text);
  bool open() const { return out_ != nullptr || !ins_.empty(); }
  bool OwnStreamLeaving() const;
  void DropLarge(OutgoingMessage message);
  bool WriteAtOnce(OutgoingMessage& message);
  void Enqueue(OutgoingMessage message);
  void DropQueue(const char* reason, const base::Error& error);
  void Pump();
  PeerStream* ChooseStream() const;
  PeerStream* Find(std::uint64_t stream_id);
  void Expire();
  void ExpireLater();
  void EnsureStream();
  void StartDial();
  void DialAfter(base::Duration pause);
  void CancelDial();
  void Unreachable(const char* reason, const base::Error& error);
  void PutBack(PeerStream& stream);
  bool RedialSoon();
  void AfterOutgoingEnded(bool cut_short, const base::Status& status);
  void AfterLoss(Loss loss, base::Duration pause, base::Duration patience);
  void AfterReset(const PeerStream& stream);
  void BeginRedial();
  StreamPtr Extract(PeerStream& stream);
  void Leave(StreamPtr stream, base::Duration linger, base::Status status);
  void RemoveLeaving(std::uint64_t stream_id);
  void TrimIfBeaten();
  void LeaveSilentStreams();
  void MaybeRetire();

  const Context& context_;
  PeerLinkHost& host_;
  const wire::PkiId pki_id_;
  base::Endpoint endpoint_;
  std::string failure_;
  SendQueue queue_;
  std::size_t quick_redials_ = 0;
  StreamPtr out_;
  std::vector<StreamPtr> ins_;  // in order of authentication
  std::vector<Leaving> leaving_;
  bool dialling_ = false;  // until the result is here; also while waiting for the moment to dial
  base::Handle dial_;      // the dial or the pause before it; empty while an own stream is leaving (R6)
  base::SteadyTime dial_begun_;
  std::optional<Redial> redial_;
  base::Handle expiry_;
  base::SteadyTime exceeds_limit_until_{};
};

}  // namespace grapevine::comm
