#include "comm/peer_link.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/error_cause.h"
#include "base/inspection.h"
#include "base/silence.h"

namespace grapevine::comm {
namespace {

// Streams of one peer that are on their way out; more are ended at once.
constexpr std::size_t kMaxLeaving = 8;
// The initiator of a stream that was reset has connected again after this many round trips. Waiting for that spares
// the responder its dial, but delays the notice of a death, so the pause has bounds.
constexpr int kReturnRoundTrips = 12;
constexpr base::Duration kShortestRedialPause = 100ms;
constexpr base::Duration kLongestRedialPause = 500ms;
// A dial that fails at once is repeated after this time, while the peer may still return.
constexpr base::Duration kRedialPause = 1s;

}  // namespace

PeerLink::PeerLink(const Context& context, PeerLinkHost& host, const wire::PkiId& pki_id)
    : context_(context),
      host_(host),
      pki_id_(pki_id),
      queue_(context.config.send_buffer, context.config.send_buffer_bytes) {}

bool PeerLink::idle() const { return !open() && leaving_.empty() && !dialling_ && !redial_ && queue_.empty(); }

PeerState PeerLink::state() const {
  const bool is_unanswered = dialling_ && context_.executor().Now() - dial_begun_ >= context_.config.dial_patience;
  PeerState state{.pki_id = pki_id_,
                  .endpoint = endpoint_,
                  .dialling = dialling_,
                  .outgoing = out_ != nullptr,
                  .incoming = ins_.size(),
                  .queued = queue_.size(),
                  .failure = failure_,
                  .is_reset = redial_ && redial_->loss != Loss::kSilence,
                  .is_suspect = open() ? ChooseStream()->is_silent() : redial_ || is_unanswered};
  ForEachOpenStream([&](const PeerStream& stream) { state.received_bytes += stream.received_bytes(); });
  return state;
}

void PeerLink::MaybeRetire() {
  if (idle()) host_.Retire(pki_id_);
}

// ---- Sending

void PeerLink::Send(OutgoingMessage&& message, const base::Endpoint& endpoint) {
  if (!endpoint.empty() && endpoint_ != endpoint) endpoint_ = endpoint;
  if (message.bytes.size() > context_.config.max_send_bytes) return DropLarge(std::move(message));
  if (WriteAtOnce(message)) return;
  Enqueue(std::move(message));
  EnsureStream();
  Pump();
}

void PeerLink::Answer(OutgoingMessage&& message) {
  if (message.bytes.size() > context_.config.max_send_bytes) return DropLarge(std::move(message));
  if (!open() && !dialling_) {
    Drop(context_, std::move(message), "no_stream", {base::ErrorCode::kUnavailable, "no stream of the peer is open"});
    return MaybeRetire();
  }
  if (WriteAtOnce(message)) return;
  Enqueue(std::move(message));
  Pump();
}

// The transport would end the stream for such a message, and lose the messages behind it.
void PeerLink::DropLarge(OutgoingMessage message) {
  const base::Error error{base::ErrorCode::kExhausted,
                          fmt::format("the message has {} bytes, more than the {} of peer.maxSendMsgSize",
                                      message.bytes.size(), context_.config.max_send_bytes)};
  if (context_.large_sent_log.Allow()) {
    context_.log().Warn("cannot send a {} to {}: {}; raise that limit, and peer.maxRecvMsgSize of the other peers",
                        TypeName(message.kind), pki_id_.Short(), error.message);
  }
  Drop(context_, std::move(message), "too_large", error);
  MaybeRetire();
}

// Nearly always nobody waits and there is room.
bool PeerLink::WriteAtOnce(OutgoingMessage& message) {
  if (!queue_.empty()) return false;
  PeerStream* stream = message.stream() != 0 ? Find(message.stream()) : nullptr;
  if (stream == nullptr) stream = ChooseStream();
  if (stream == nullptr || !stream->HasRoom()) return false;
  stream->Write(std::move(message));
  return true;
}

void PeerLink::Expire() {
  if (queue_.NextDeadline().value_or(base::SteadyTime::max()) > context_.executor().Now()) return;
  ForEachOpenStream([this](const PeerStream& stream) { queue_.Postpone(stream.SendingUntil()); });
  for (auto& expired : queue_.Expire(context_.executor().Now())) {
    Drop(context_, std::move(expired), "deadline", {base::ErrorCode::kExhausted, "the peer did not read in time"});
  }
}

void PeerLink::Enqueue(OutgoingMessage message) {
  Expire();
  auto displaced = queue_.Push(std::move(message));
  if (!displaced.has_value()) return;
  base::MarkRecovery("send-queue-overflow");
  if (displaced->options == nullptr) context_.metrics.overflow.Add();
  Drop(context_, std::move(*displaced), "queue_full", {base::ErrorCode::kExhausted, "the peer's send queue is full"});
}

void PeerLink::DropQueue(const char* reason, const base::Error& error) {
  for (auto& message : queue_.TakeAll()) Drop(context_, std::move(message), reason, error);
}

std::size_t PeerLink::DropQueuedBlocks(const std::string& channel, std::uint64_t height) {
  const std::size_t before = queue_.size();
  queue_.ForEach([&](OutgoingMessage& message) {
    if (message.options != nullptr || !IsTransfer(message.kind)) return SendQueue::Step::kSkip;
    const Arrival head = DescribeMessage(message.bytes.view());
    if (head.cargo != Cargo::kPushedBlock || head.channel != channel || head.block >= height) {
      return SendQueue::Step::kSkip;
    }
    context_.metrics.DroppedSend("known_block");
    return SendQueue::Step::kTaken;
  });
  return before - queue_.size();
}

PeerStream* PeerLink::Find(std::uint64_t stream_id) {
  if (out_ != nullptr && out_->id() == stream_id) return out_.get();
  const auto found = std::find_if(ins_.begin(), ins_.end(), [&](const auto& s) { return s->id() == stream_id; });
  return found == ins_.end() ? nullptr : found->get();
}

// Returns the own stream, else the newest settled one, else the newest. Silent streams come after all others.
PeerStream* PeerLink::ChooseStream() const {
  if (out_ != nullptr && !out_->is_silent()) return out_.get();
  const auto rank = [](const PeerStream& stream) { return std::pair(!stream.is_silent(), stream.settled()); };
  PeerStream* best = out_.get();
  for (const StreamPtr& stream : ins_) {
    if (best == nullptr || rank(*stream) >= rank(*best)) best = stream.get();
  }
  return best;
}

void PeerLink::Pump() {
  if (queue_.empty()) return;
  PeerStream* const usual = ChooseStream();
  if (usual == nullptr) return ExpireLater();
  const bool single = ins_.size() + (out_ != nullptr ? 1 : 0) == 1;
  queue_.ForEach([&](OutgoingMessage& message) {
    PeerStream* stream = message.stream() != 0 ? Find(message.stream()) : nullptr;
    if (stream == nullptr) stream = usual;
    if (!stream->HasRoom()) return single ? SendQueue::Step::kStop : SendQueue::Step::kSkip;
    stream->Write(std::move(message));
    return SendQueue::Step::kTaken;
  });
  ExpireLater();
}

void PeerLink::ExpireLater() {
  const auto next = queue_.NextDeadline();
  if (!next.has_value()) return expiry_.Reset();
  expiry_ = context_.executor().After(*next - context_.executor().Now(), [this] {
    Expire();
    ExpireLater();
    MaybeRetire();
  });
}

// ---- Dialling

bool PeerLink::OwnStreamLeaving() const {
  return std::any_of(leaving_.begin(), leaving_.end(), [](const Leaving& l) { return l.stream->outgoing(); });
}

// Nobody is dialled who can be reached.
void PeerLink::EnsureStream() {
  if (!open() && !dialling_ && !queue_.empty()) StartDial();
}

void PeerLink::StartDial() {
  if (!std::exchange(dialling_, true)) dial_begun_ = context_.executor().Now();
  dial_.Reset();
  if (OwnStreamLeaving()) return;  // R6: RemoveLeaving goes on
  if (endpoint_.empty()) {
    dial_ = context_.executor().After(base::Duration::zero(), [this] {
      DialFailed({base::ErrorCode::kUnavailable, "no endpoint of the peer is known"});
    });
    return;
  }
  GRAPEVINE_INVARIANT(!open());
  dial_ = host_.DialFor(pki_id_, endpoint_);
}

void PeerLink::DialAfter(base::Duration pause) {
  dialling_ = true;
  dial_ = context_.executor().After(pause, [this] { StartDial(); });
}

void PeerLink::CancelDial() {
  dialling_ = false;
  dial_.Reset();
  redial_.reset();
}

void PeerLink::DialFailed(const base::Error& error) {
  // The peer has answered: either this node was too slow, or the connection broke.
  const bool has_answered =
      error.code == base::ErrorCode::kExhausted || error.cause == base::ErrorCause::kBrokenConnection;
  if (has_answered && RedialSoon()) return;
  const base::Duration left = redial_ ? redial_->until - context_.executor().Now() : base::Duration::zero();
  const bool is_silent = error.cause == base::ErrorCause::kSilentServer;
  if (left > base::Duration::zero())
    return DialAfter(is_silent ? base::Duration::zero() : std::min(left, kRedialPause));
  const std::optional<Loss> loss = redial_ ? std::optional(redial_->loss) : std::nullopt;
  CancelDial();
  if (!is_silent || !loss || loss == Loss::kSilence) return Unreachable("unreachable", error);
  // A short silence proves nothing. A peer that had dialled this one may be behind a firewall.
  loss == Loss::kOutgoingReset ? StartDial() : EnsureStream();
  MaybeRetire();
}

// The error hook: no stream is left and no connection could be had.
void PeerLink::Unreachable(const char* reason, const base::Error& error) {
  quick_redials_ = 0;
  context_.log().Debug("{} at '{}' is presumed dead: {}", pki_id_.Short(), endpoint_, error.message);
  GRAPEVINE_INVARIANT(!open());
  base::MarkRecovery("peer-unreachable");
  failure_ = error.message;
  DropQueue(reason, error);
  host_.PresumeDead(pki_id_);
  MaybeRetire();
}

std::vector<OutgoingMessage> PeerLink::Abandon() {
  CancelDial();
  std::vector<OutgoingMessage> held;
  for (auto& message : queue_.TakeAll()) {
    if (message.needs_ack()) {  // The acknowledgement would come from the new PKI-ID, but is awaited from the old one.
      Drop(context_, std::move(message), "identity_switch",
           {base::ErrorCode::kUnavailable, "the peer's PKI-ID changed"});
    } else {
      held.push_back(std::move(message));
    }
  }
  MaybeRetire();
  return held;
}

void PeerLink::OfferOutgoing(std::unique_ptr<Handshake> handshake, const base::Endpoint& endpoint,
                             std::vector<OutgoingMessage> held) {
  CancelDial();
  endpoint_ = endpoint;
  for (auto& message : held) Enqueue(std::move(message));
  if (open() || OwnStreamLeaving()) {  // A dial to another PKI-ID has reached this peer (R3, R6).
    context_.metrics.Handshake("initiator", "superseded");
    EnsureStream();
    Pump();
    return MaybeRetire();
  }
  context_.metrics.Handshake("initiator", "ok");
  const auto info = handshake->remote();
  out_ = std::make_unique<PeerStream>(context_, *this, host_.NextStreamId(), handshake->Commit(), info);
  host_.Start(pki_id_, *out_);
  Pump();
}

// ---- Streams

void PeerLink::Accept(std::unique_ptr<OwnedStream> stream, std::shared_ptr<const ConnectionInfo> info) {
  CancelDial();  // R3: nothing of it is committed
  // A peer dials only when it has no stream, so the older ones may lead nowhere.
  ForEachOpenStream([now = context_.executor().Now()](PeerStream& older) {
    older.CheckAfter(std::max(older.last_heard() + base::Silence::kLimit - now, base::Duration::zero()));
  });
  ins_.push_back(
      std::make_unique<PeerStream>(context_, *this, host_.NextStreamId(), std::move(stream), std::move(info)));
  host_.Start(pki_id_, *ins_.back());
  if (ins_.size() > context_.config.max_incoming_per_peer) {
    const auto silent = std::min_element(
        ins_.begin(), ins_.end(), [](const auto& a, const auto& b) { return a->last_heard() < b->last_heard(); });
    EndStream(**silent, "too_many", "");
  }
  GRAPEVINE_INVARIANT(ins_.size() <= context_.config.max_incoming_per_peer);
  if (!ins_.empty() && ins_.back()->half_closed()) OnStreamHalfClose(*ins_.back());
  LeaveSilentStreams();
}

PeerLink::StreamPtr PeerLink::Extract(PeerStream& stream) {
  if (out_.get() == &stream) return std::move(out_);
  const auto in = std::find_if(ins_.begin(), ins_.end(), [&](const auto& s) { return s.get() == &stream; });
  if (in == ins_.end()) return nullptr;
  StreamPtr found = std::move(*in);
  ins_.erase(in);
  return found;
}

void PeerLink::Leave(StreamPtr stream, base::Duration linger, base::Status status) {
  if (leaving_.size() >= kMaxLeaving) {
    PutBack(*leaving_.front().stream);
    host_.LeaveToDrain(std::move(leaving_.front().stream));
    leaving_.erase(leaving_.begin());
  }
  stream->EndSending(std::move(status));
  const std::uint64_t id = stream->id();
  leaving_.push_back({std::move(stream), context_.executor().After(linger, [this, id] { RemoveLeaving(id); })});
}

void PeerLink::RemoveLeaving(std::uint64_t stream_id) {
  const auto found =
      std::find_if(leaving_.begin(), leaving_.end(), [&](const Leaving& l) { return l.stream->id() == stream_id; });
  if (found == leaving_.end()) return;
  StreamPtr gone = std::move(found->stream);
  leaving_.erase(found);
  PutBack(*gone);
  host_.LeaveToDrain(std::move(gone));
  if (dialling_ && !OwnStreamLeaving()) {
    StartDial();
  } else {
    EnsureStream();
  }
  Pump();
  MaybeRetire();
}

void PeerLink::EndStream(PeerStream& stream, const char* reason, const std::string& text) {
  context_.metrics.StreamEnd(stream.outgoing(), reason);
  stream.Mute();
  auto owned = Extract(stream);
  if (owned == nullptr) return;  // leaving already
  base::Status status;
  if (!text.empty()) status = {base::StatusCode::kUnknown, text, {}};
  Leave(std::move(owned), context_.config.close_linger, std::move(status));
}

void PeerLink::Close(const char* reason) {
  CancelDial();
  const base::Error closed{base::ErrorCode::kCancelled, "the connection to the peer was closed"};
  DropQueue(reason, closed);
  // What had been handed to a stream may still leave, and is not sent again.
  const auto silence = [&](PeerStream& stream) {
    for (auto& message : stream.TakeUnsent()) Drop(context_, std::move(message), reason, closed);
    stream.TakeMissingAcks();
    stream.Mute();
  };
  for (const Leaving& leaving : leaving_) silence(*leaving.stream);
  while (PeerStream* stream = out_ != nullptr ? out_.get() : ins_.empty() ? nullptr : ins_.front().get()) {
    silence(*stream);
    EndStream(*stream, reason, "");
  }
  MaybeRetire();
}

void PeerLink::ReplaceStreams() {
  while (open()) EndStream(out_ != nullptr ? *out_ : *ins_.front(), "closed", "");
  EnsureStream();
}

// What had not left yet goes back to the head of the queue, once.
void PeerLink::PutBack(PeerStream& stream) {
  std::vector<OutgoingMessage> again;
  for (auto& message : stream.TakeUnsent()) {
    if (std::exchange(message.returned, true)) {
      Drop(context_, std::move(message), "stream_broke_twice",
           {base::ErrorCode::kUnavailable, "two streams broke while sending"});
    } else if (message.stream() != 0 && message.bytes.size() >= kLargeMessageBytes) {
      // Closing the stream is the only way in which a peer can cancel a large answer.
      Drop(context_, std::move(message), "no_stream",
           {base::ErrorCode::kUnavailable, "the stream of the request has ended"});
    } else {
      base::MarkRecovery("message-requeued");
      again.push_back(std::move(message));
    }
  }
  queue_.PutBack(std::move(again));
  if (stream.TakeMissingAcks()) host_.RepeatUnacknowledged(pki_id_);
}

void PeerLink::OnStreamEnd(PeerStream& stream, const base::Status& status) {
  StreamPtr ended = Extract(stream);
  if (ended == nullptr) return RemoveLeaving(stream.id());
  context_.metrics.StreamEnd(ended->outgoing(), status.ok() ? "ended" : "broken");
  PutBack(*ended);
  const bool cut_short = ended->outgoing() && !ended->has_delivered() && ended->age() < context_.config.short_stream;
  if (!status.ok() && !cut_short) AfterReset(*ended);
  if (ended->outgoing()) {
    AfterOutgoingEnded(cut_short, status);
  } else if (!open() && !dialling_ && endpoint_.empty()) {
    DropQueue("no_stream", {base::ErrorCode::kUnavailable, "the peer's stream ended and its endpoint is not known"});
  }
  host_.LeaveToDrain(std::move(ended));
  EnsureStream();
  Pump();
  MaybeRetire();
}

// R7: a stream that died at once was probably caught in the other side's clean-up.
void PeerLink::AfterOutgoingEnded(bool cut_short, const base::Status& status) {
  if (!cut_short) quick_redials_ = 0;
  if (!cut_short || open() || dialling_) return;
  if (!RedialSoon()) {
    Unreachable("refused", {base::ErrorCode::kUnavailable, "the peer ended every stream at once: " + status.message});
  }
}

// The initiator dials again at once. The responder first gives it time for that, because it may be the only one of the
// two that can dial.
void PeerLink::AfterReset(const PeerStream& stream) {
  const base::Duration timeout = context_.config.dial_timeout;
  if (stream.outgoing()) return AfterLoss(Loss::kOutgoingReset, base::Duration::zero(), timeout);
  const base::Duration back = kReturnRoundTrips * stream.round_trip();
  const base::Duration pause = std::max(back - timeout, std::clamp(back, kShortestRedialPause, kLongestRedialPause));
  AfterLoss(Loss::kIncomingReset, pause, std::max(timeout, back));
}

// Dials a member that has no stream left after `pause`. For the time of `patience`, no failure makes it dead.
void PeerLink::AfterLoss(Loss loss, base::Duration pause, base::Duration patience) {
  if (open() || host_.EndpointAfterReset(pki_id_).empty()) return;
  redial_ = Redial{.loss = loss, .until = context_.executor().Now() + patience};
  if (pause == base::Duration::zero()) return BeginRedial();
  redial_->pause = context_.executor().After(pause, [this] { BeginRedial(); });
}

void PeerLink::BeginRedial() {
  base::Endpoint endpoint = host_.EndpointAfterReset(pki_id_);
  if (endpoint.empty()) {
    redial_.reset();
    return MaybeRetire();
  }
  base::MarkRecovery("redial-after-reset");
  endpoint_ = std::move(endpoint);
  if (!dialling_) StartDial();
}

// False: it has been tried often enough.
bool PeerLink::RedialSoon() {
  const auto& config = context_.config;
  if (quick_redials_ >= config.quick_redials) return false;
  base::MarkRecovery("quick-redial");
  ++quick_redials_;
  context_.metrics.quick_redials.Add();
  DialAfter(context_.environment.random.Between(config.quick_redial_min, config.quick_redial_max));
  return true;
}

void PeerLink::OnStreamHalfClose(PeerStream& stream) {
  if (stream.outgoing()) return;  // its status follows
  auto owned = Extract(stream);
  if (owned == nullptr) return;
  context_.metrics.StreamEnd(false, "half_closed");
  Leave(std::move(owned), context_.config.close_linger, {});
  EnsureStream();
  Pump();
}

void PeerLink::OnStreamHeard(PeerStream& stream) {
  if (out_.get() == &stream) {
    quick_redials_ = 0;
  } else if (out_ != nullptr && Find(stream.id()) != nullptr) {
    TrimIfBeaten();
  }
}

void PeerLink::OnStreamSkipped(const ConnectionInfo& sender, std::size_t bytes) {
  context_.metrics.DroppedReceive("too_large");
  exceeds_limit_until_ = context_.executor().Now() + context_.config.excess_memory;
  if (!context_.large_received_log.Allow()) return;
  context_.log().Warn(
      "dropped a message from {} at {}: it has {} bytes, more than the {} of peer.maxRecvMsgSize; raise that limit if "
      "this peer lacks blocks or private data",
      pki_id_.Short(), sender.remote_address, bytes, context_.config.max_receive_bytes);
}

// R5. Called when a message has come on an incoming stream beside the own one: the fresh evidence that the remote still
// uses its own one.
void PeerLink::TrimIfBeaten() {
  if (context_.mapper.own_pki_id() <= pki_id_) return;
  const auto& config = context_.config;
  const base::Duration wait = std::max(
      config.trim_after, config.dial_timeout + 2 * config.conn_timeout + base::Duration(std::chrono::seconds(3)));
  if (out_->age() < wait) return;
  if (out_->arrival() || out_->SendingUntil() > context_.executor().Now() + config.conn_timeout)
    return;  // a transfer would be cut
  GRAPEVINE_INVARIANT(!ins_.empty());
  base::MarkRecovery("crossed-stream-trimmed");
  context_.metrics.trims.Add();
  context_.metrics.StreamEnd(true, "trimmed");
  Leave(std::move(out_), config.trim_linger, {});
  Pump();
}

// ---- Silent streams

bool PeerLink::Ask(PeerStream& stream) {
  auto question = host_.QuestionFor(pki_id_);
  if (!question) return false;
  question->returned = true;  // It is of no use on another stream.
  stream.Write(std::move(*question));
  return true;
}

// The peer may only be frozen, or cut off for a while, so it keeps the time that it would have had on the stream. The
// stream ends with an error, after which a peer behind a firewall dials again.
void PeerLink::OnStreamSilent(PeerStream& stream, bool is_lost) {
  LeaveSilentStreams();
  if (!is_lost) return;
  base::MarkRecovery("silent-stream-closed");
  context_.log().Info("{} at '{}' does not answer on its stream, which is closed", pki_id_.Short(), endpoint_);
  EndStream(stream, "silent", "no answer came on this stream");
  AfterLoss(Loss::kSilence, base::Duration::zero(), context_.config.alive_expiration_timeout);
  EnsureStream();
}

void PeerLink::LeaveSilentStreams() {
  if (open() && !ChooseStream()->is_silent()) {
    ForEachOpenStream([this](PeerStream& stream) {
      if (stream.is_silent() && stream.TakeMissingAcks()) host_.RepeatUnacknowledged(pki_id_);
    });
  }
  Pump();
}

}  // namespace grapevine::comm
