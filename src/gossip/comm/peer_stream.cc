#include "comm/peer_stream.h"

#include <algorithm>
#include <utility>

#include "base/inspection.h"
#include "base/silence.h"

namespace grapevine::comm {

PeerStream::PeerStream(const Context& context, PeerStreamOwner& owner, std::uint64_t id,
                       std::unique_ptr<OwnedStream> stream, std::shared_ptr<const ConnectionInfo> info)
    : context_(context),
      owner_(owner),
      id_(id),
      stream_(std::move(stream)),
      info_(std::move(info)),
      established_(context.executor().Now()),
      last_heard_(established_),
      handshake_unsent_((*stream_)->unsent()) {
  stream_->HandTo(*this);
  context_.metrics.streams.Add(1);
}

PeerStream::~PeerStream() {
  if (stream_ != nullptr) context_.metrics.streams.Add(-1);
}

void PeerStream::Start(Demultiplexer<ReceivedMessagePtr>& subscribers,
                       std::shared_ptr<const ReceivedMessage::Responder> responder) {
  subscribers_ = &subscribers;
  responder_ = std::move(responder);
  (*stream_)->SetReceiveLimit(context_.config.max_receive_bytes);
  (*stream_)->SkipLargeMessages([this](std::size_t bytes) { OnSkipped(bytes); });
  (*stream_)->AllowLargeWindow();
  (*stream_)->Read(std::max<std::size_t>(context_.config.receive_buffer, 1));
}

void PeerStream::End(base::Task done) {
  context_.metrics.streams.Add(-1);
  check_.reset();
  stream_.reset();
  done_ = std::move(done);
  Consumed();
}

// ---- Sending

bool PeerStream::HasRoom() const {
  return unsent_.size() < context_.config.stream_window_messages &&
         (unsent_.empty() || unsent_bytes_ < context_.config.stream_window_bytes);
}

void PeerStream::BeginSending() {
  sending_since_ = context_.executor().Now();
  sent_before_ = sent_bytes();
}

base::SteadyTime PeerStream::SendingUntil() const {
  if (unsent_.empty()) return {};
  const std::uint64_t sent = std::max(sent_bytes(), sent_before_) - sent_before_;
  return sending_since_ + context_.config.conn_timeout + base::TransferTime(sent);
}

void PeerStream::Write(OutgoingMessage&& message) {
  GRAPEVINE_INVARIANT(!unsent_.empty() || unsent_bytes_ == 0);
  bytes_after_push_ = message.needs_ack() ? 0 : bytes_after_push_ + message.bytes.size();
  if (message.needs_ack()) {
    ++missing_acks_;
    CheckAfter(base::Silence::kLimit + round_trip());
  }
  if (unsent_.empty()) BeginSending();
  unsent_bytes_ += message.bytes.size();
  (*stream_)->Send(message.bytes);
  unsent_.push_back(std::move(message));
}

std::vector<OutgoingMessage> PeerStream::TakeUnsent() {
  std::vector<OutgoingMessage> messages;
  for (; !unsent_.empty(); unsent_.pop_front()) messages.push_back(std::move(unsent_.front()));
  unsent_bytes_ = 0;
  return messages;
}

bool PeerStream::TakeMissingAcks() {
  for (std::size_t i = 0; i < unsent_.size(); ++i) {
    if (!unsent_[i].needs_ack()) continue;
    unsent_[i].options.reset();
    unsent_[i].returned = true;
  }
  return std::exchange(missing_acks_, 0) > 0;
}

void PeerStream::EndSending(base::Status status) {
  check_.reset();
  if (outgoing()) {
    (*stream_)->HalfClose();
  } else {
    (*stream_)->Finish(std::move(status));
  }
}

void PeerStream::OnSent(std::size_t count) {
  const std::size_t of_handshake = std::min(count, handshake_unsent_);
  handshake_unsent_ -= of_handshake;
  const base::SteadyTime now = context_.executor().Now();
  for (std::size_t i = of_handshake; i < count && !unsent_.empty(); ++i) {
    delivered_at_ = std::min(std::max(delivered_at_, now) + base::TransferTime(unsent_.front().bytes.size()),
                             now + context_.config.alive_expiration_timeout);
    unsent_bytes_ -= unsent_.front().bytes.size();
    context_.metrics.SentBytes(unsent_.front().kind, unsent_.front().bytes.size());
    unsent_.pop_front();
    context_.metrics.sent.Add();
  }
  if (!unsent_.empty()) BeginSending();
  owner_.OnStreamRoom();
}

// ---- Silence

void PeerStream::CheckAfter(base::Duration delay) {
  if (check_ && check_->received == received_bytes() && (check_->limit || delay > base::Duration::zero())) return;
  check_ = Check{.received = received_bytes(), .sent = sent_bytes()};
  LookAfter(delay);
}

// A late timer means that this process has stood still, so the answer may be waiting in the socket.
void PeerStream::LookAfter(base::Duration delay) {
  const base::SteadyTime late = context_.executor().Now() + delay + base::Duration(base::Silence::kLimit) / 2;
  check_->timer = context_.executor().After(delay, [this, late] { Look(context_.executor().Now() > late); });
}

void PeerStream::Look(bool is_late) {
  if (received_bytes() != check_->received || HasWaitingMessages()) return check_.reset();
  const base::SteadyTime now = context_.executor().Now();
  const base::Duration distance = 2 * round_trip();
  LookAfter(base::Silence::kLimit + distance);
  const bool has_sent = std::exchange(check_->sent, sent_bytes()) != sent_bytes();
  if (is_late || (has_sent && !unsent_.empty() && now - sending_since_ >= base::Silence::kLimit)) return;
  if (!check_->limit) {
    // The question waits behind all that was written before it, which a slow line may still be carrying.
    check_->limit =
        std::max(now, delivered_at_) + base::TransferTime(unsent_bytes_) + context_.config.dial_timeout + distance;
    if (!owner_.Ask(*this)) check_.reset();
    return;
  }
  check_->is_silent = true;
  if (now < *check_->limit) LookAfter(std::min(base::Silence::kLimit, *check_->limit - now));
  owner_.OnStreamSilent(*this, now >= *check_->limit && !IsArriving());
}

// ---- Receiving

std::optional<Arrival> PeerStream::arrival() const {
  auto found = ArrivalOf((*stream_)->progress(), context_.executor().Now());
  if (found) found->peer = info_->pki_id;
  return found;
}

bool PeerStream::IsArriving() const { return context_.executor().Now() < arriving_until_ || arrival().has_value(); }

void PeerStream::GrantOne() { (*stream_)->Read(1); }

void PeerStream::OnSkipped(std::size_t bytes) {
  if (muted_) return;
  last_heard_ = context_.executor().Now();
  has_delivered_ = true;
  check_.reset();
  owner_.OnStreamSkipped(*info_, bytes);
}

void PeerStream::OnMessage(base::Bytes encoded) {
  if (muted_) return GrantOne();
  context_.metrics.received.Add();
  last_heard_ = context_.executor().Now();
  has_delivered_ = true;
  check_.reset();
  owner_.OnStreamHeard(*this);
  const std::size_t size = encoded.size();
  constexpr base::Duration kGapAfterLargeMessage = 1s;
  if (size >= kLargeMessageBytes) arriving_until_ = last_heard_ + kGapAfterLargeMessage;
  auto message = std::make_shared<ReceivedMessage>(info_, responder_);
  if (const auto decoded = message->Decode(std::move(encoded)); !decoded) return Refuse(decoded.error());
  const wire::Message& content = message->message();
  const MessageKind kind = KindOf(content);
  context_.metrics.ReceivedBytes(kind, size);
  if (content.As<wire::Acknowledgement>() != nullptr) {
    if (missing_acks_ == 1) {
      delivered_at_ = std::min(delivered_at_, last_heard_ + base::TransferTime(bytes_after_push_));
    }
    if (missing_acks_ > 0) --missing_acks_;
    owner_.OnStreamAcknowledgement(content);
    return GrantOne();
  }
  if (content.As<wire::ConnEstablish>() != nullptr || content.As<wire::Empty>() != nullptr) {
    context_.metrics.DroppedReceive("ignored");
    return GrantOne();
  }
  Publish(std::move(message), LaneOf(kind));  // A subscriber may destroy this stream.
}

void PeerStream::Refuse(wire::DecodeError error) {
  context_.metrics.DroppedReceive(wire::ToString(error));
  if (!wire::EndsStream(error)) return GrantOne();
  owner_.OnStreamBroken(*this, std::string("undecodable message: ") + wire::ToString(error));
}

void PeerStream::Publish(ReceivedMessagePtr message, Lane lane) {
  auto& messages = StateOf(lane).messages;
  if (messages.empty()) {  // This is the usual case: no earlier message is waiting.
    publishing_ = true;
    const Offered offered = Offer(message, lane);
    if (offered == Offered::kDestroyed) return;
    publishing_ = false;
    if (offered == Offered::kConsumed) return Consumed();
  }
  messages.push_back({.message = std::move(message), .depth = DepthToken(context_.metrics.receive_queue)});
}

PeerStream::Offered PeerStream::Offer(const ReceivedMessagePtr& message, Lane lane) {
  LaneState& state = StateOf(lane);
  const auto alive = lifetime_.Watch();
  const Published published =
      subscribers_->Publish(message, lane, [this, lane](bool) { Next(lane); }, &state.publication);
  if (alive.expired()) return Offered::kDestroyed;
  if (published == Published::kPending && !state.is_dropping) {
    state.waiting = true;
    if (context_.config.publish_patience > base::Duration::zero()) {
      state.timeout = context_.executor().After(context_.config.publish_patience, [this, lane] {
        context_.metrics.DroppedReceive("subscriber_full");
        StateOf(lane).is_dropping = true;
        Next(lane);
      });
    }
    return Offered::kWaiting;
  }
  if (published == Published::kPending) {
    context_.metrics.DroppedReceive("subscriber_full");
    state.publication.Reset();
  } else {
    state.is_dropping = false;
  }
  if (published == Published::kClosed) context_.metrics.DroppedReceive("closed");
  return Offered::kConsumed;
}

void PeerStream::PublishWaiting(Lane lane) {
  LaneState& state = StateOf(lane);
  while (!state.messages.empty() && !state.waiting) {
    const ReceivedMessagePtr message = state.messages.front().message;
    if (Offer(message, lane) != Offered::kConsumed) return;
    state.messages.pop_front();
    Consumed();
  }
}

// Moves on after the lane's first message was accepted by the subscribers or has timed out.
void PeerStream::Next(Lane lane) {
  LaneState& state = StateOf(lane);
  GRAPEVINE_INVARIANT(state.waiting && !state.messages.empty());
  state.waiting = false;
  state.publication.Reset();
  state.timeout.Reset();
  state.messages.pop_front();
  Consumed();
  PublishWaiting(lane);
}

bool PeerStream::HasWaitingMessages() const {
  return std::ranges::any_of(lanes_, [](const LaneState& lane) { return !lane.messages.empty(); });
}

// Lets the transport deliver one more message. After End, it runs End's callback once no message is left.
void PeerStream::Consumed() {
  if (stream_ != nullptr) return GrantOne();
  if (publishing_ || HasWaitingMessages()) return;
  if (auto done = std::exchange(done_, nullptr)) done();
}

void PeerStream::OnHalfClose() { owner_.OnStreamHalfClose(*this); }

void PeerStream::OnEnd(const base::Status& status) { owner_.OnStreamEnd(*this, status); }

}  // namespace grapevine::comm
