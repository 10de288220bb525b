#include "rpc/stream_core.h"

#include <fmt/format.h>
#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "base/client_host.h"
#include "base/unseen_call.h"
#include "rpc/request_budget.h"
#include "rpc/status_mapping.h"
#include "rpc/stream_carrier.h"
#include "rpc/window_growth.h"

namespace grapevine::rpc {

using base::Bytes;
using base::ByteView;
using base::Status;
using base::StatusCode;

namespace {

Status MakeStatus(StatusCode code, std::string message) {
  return {.code = code, .message = std::move(message), .details = {}};
}

class GrpcStream final : public base::Stream {
 public:
  explicit GrpcStream(std::shared_ptr<StreamCore> core) : core_(std::move(core)) {}
  ~GrpcStream() override { core_->LetGo(); }

  void SetHandler(base::StreamHandler& handler) override { core_->SetHandler(handler); }
  void Send(Bytes message) override { core_->Send(std::move(message)); }
  std::size_t unsent() const override { return core_->unsent(); }
  void Read(std::size_t messages) override { core_->Read(messages); }
  void SetReceiveLimit(std::size_t bytes) override { core_->SetReceiveLimit(bytes); }
  void HalfClose() override { core_->HalfClose(); }
  void Finish(Status status) override { core_->Finish(std::move(status)); }
  const base::PeerInfo& peer() const override { return core_->peer(); }
  const base::Metadata& metadata() const override { return core_->metadata(); }
  std::optional<base::SteadyTime> deadline() const override { return core_->deadline(); }
  base::StreamProgress progress() const override { return core_->progress(); }
  void AllowLargeWindow() override { core_->AllowLargeWindow(); }
  void SkipLargeMessages(const std::function<void(std::size_t)>& skipped) override {
    core_->SkipLargeMessages(skipped);
  }

 private:
  std::shared_ptr<StreamCore> core_;
};

}  // namespace

std::unique_ptr<base::Stream> MakeStream(std::shared_ptr<StreamCore> core) {
  return std::make_unique<GrpcStream>(std::move(core));
}

StreamCore::StreamCore(StreamCarrier& session, Side side)
    : session_(&session),
      side_(side),
      peer_(session.peer()),
      reader_(session.limits().max_receive_message_bytes),
      window_(session.limits().initial_window_bytes),
      memory_(session.memory()) {}

void StreamCore::SetHandler(base::StreamHandler& handler) {
  handler_ = &handler;
  ScheduleAdvance();
}

void StreamCore::Send(Bytes message) {
  if (ended_ || session_ == nullptr || output_ends() || has_refused_message_) return;
  if (message.size() > session_->limits().max_send_message_bytes) {
    auto status = MakeStatus(StatusCode::kResourceExhausted,
                             fmt::format("message of {} bytes to send is larger than the limit of {} bytes",
                                         message.size(), session_->limits().max_send_message_bytes));
    // The handler hears of it in a later event. Until then the user must not go on as if the message had been sent.
    has_refused_message_ = true;
    Finish(status);
    session_->executor().Post([self = shared_from_this(), status = std::move(status)] { self->Violated(status); });
    return;
  }
  request_.reset();
  queue_.Push(std::move(message));
  ++unsent_;
  if (meter_) meter_->MessageSent();
  session_->OutputReady(*this);
}

void StreamCore::Read(std::size_t messages) {
  credit_ += std::min(messages, std::numeric_limits<std::size_t>::max() - credit_);
  ScheduleAdvance();
}

void StreamCore::SetReceiveLimit(std::size_t bytes) {
  if (session_ != nullptr) reader_.SetLimit(std::min(bytes, session_->limits().max_receive_message_bytes));
}

void StreamCore::AllowLargeWindow() {
  if (ended_ || session_ == nullptr || growth_ != nullptr) return;
  growth_ = std::make_shared<WindowGrowth>(session_->executor(), session_->limits(), [this] { ResizeWindow(); });
}

void StreamCore::SkipLargeMessages(std::function<void(std::size_t)> skipped) {
  reader_.SkipLargeMessages();
  skipped_ = std::move(skipped);
}

base::StreamProgress StreamCore::progress() const {
  base::StreamProgress progress = progress_;
  progress.arriving_size = reader_.expected();
  progress.arriving_received = reader_.received();
  progress.arriving_head = reader_.body().substr(0, base::StreamProgress::kHeadBytes);
  if (progress.arriving_size == 0) progress.arriving_since = {};
  return progress;
}

void StreamCore::HalfClose() {
  if (ended_ || session_ == nullptr || half_closed_ || !client() || has_refused_message_) return;
  half_closed_ = true;
  session_->OutputReady(*this);
}

void StreamCore::Finish(Status status) {
  if (ended_ || session_ == nullptr || finish_ || client()) return;
  finish_ = std::move(status);
  if (meter_) meter_->End(finish_->code);
  DropInput();
  session_->OutputReady(*this);
}

void StreamCore::LetGo() {
  handler_ = nullptr;
  request_.reset();
  GiveBack(std::exchange(first_bytes_, 0));
  if (ended_ || session_ == nullptr) return;
  if (finish_) {  // what was queued and the status still go out, for a while
    deadline_ = session_->executor().After(session_->limits().finish_linger, [this] {
      if (session_ != nullptr) session_->Reset(*this, NGHTTP2_CANCEL);
      DropQueue();  // the reset itself may have to wait for the remote
    });
    return;
  }
  session_->Reset(*this, NGHTTP2_CANCEL);
  MarkEnded();
}

void StreamCore::SetTimeout(base::Duration timeout) {
  deadline_at_ = session_->executor().Now() + timeout;
  deadline_ = session_->executor().After(timeout, [this] {
    auto self = shared_from_this();
    Violated(MakeStatus(StatusCode::kDeadlineExceeded, "deadline exceeded"));
  });
}

void StreamCore::SetRequest(std::string method, base::Metadata metadata) {
  method_ = std::move(method);
  metadata_ = std::move(metadata);
}

void StreamCore::Measure(std::shared_ptr<MethodMetrics> method) {
  meter_ = std::make_unique<CallMeter>(std::move(method), session_->executor());
}

void StreamCore::RelayTo(StreamRelay& relay, std::int32_t twin_number) {
  relay_ = &relay;
  twin_number_ = twin_number;
  deadline_.Reset();
}

// A second status comes from Abort, and replaces the first.
void StreamCore::PutOutput(Output output) {
  if (session_ == nullptr) return;
  if (output.message) queue_.Push(std::move(*output.message));
  half_closed_ = output.half_closed;
  finish_ = std::move(output.finish);
  session_->OutputReady(*this);
}

// Ends the stream because of something on this side or a breach by the other.
void StreamCore::Violated(const Status& status) {
  if (ended_) return;
  if (client()) {
    if (session_ != nullptr) session_->Reset(*this, NGHTTP2_CANCEL);
    End(status);
  } else {
    Abort(status);
  }
}

void StreamCore::Abort(const Status& status) {
  if (ended_) return;
  DropQueue();
  finish_ = status;
  if (meter_) meter_->End(status.code);
  if (session_ != nullptr) session_->OutputReady(*this);
  End(status);
}

void StreamCore::End(const Status& status) {
  if (ended_) return;
  const auto self = shared_from_this();
  MarkEnded();
  if (auto* const relay = std::exchange(relay_, nullptr)) relay->OnEnd(twin_number_, status);
  if (auto* const handler = std::exchange(handler_, nullptr)) handler->OnEnd(status);
}

void StreamCore::MarkEnded() {
  ended_ = true;
  if (meter_) meter_->End(StatusCode::kCancelled);
  meter_.reset();
  deadline_.Reset();
  DropInput();
  DropQueue();
  if (id == 0 && session_ != nullptr) session_->Forget(*this);
}

void StreamCore::Orphan() {
  session_ = nullptr;
  ended_ = true;
  relay_ = nullptr;
  handler_ = nullptr;
  if (meter_) meter_->End(StatusCode::kCancelled);
  meter_.reset();
  deadline_.Reset();
  DropQueue();
  DropInput();
}

void StreamCore::ReceiveHeaders(HeaderBlock& block, bool end_stream) {
  if (ended_ || trailers_) return;
  if (block.http_status >= 100 && block.http_status < 200) return;
  if (block.too_large) {
    Violated(MakeStatus(StatusCode::kResourceExhausted, "the answer's header list is larger than the limit"));
    return;
  }
  if (!end_stream) {
    if (block.http_status != 0 && (block.http_status != 200 || !block.is_grpc())) {
      auto status = StatusOfHttp(block.http_status);
      status.message += fmt::format(", content-type '{}'", block.content_type);
      Violated(status);
    } else if (relay_ != nullptr) {
      relay_->OnHeaders(twin_number_, std::move(block.metadata));
    } else {
      metadata_ = std::move(block.metadata);
    }
    return;
  }
  ReceiveEnd(block.grpc_status ? StatusOfTrailers(*block.grpc_status, block.grpc_message, block.grpc_details)
                               : StatusOfHttp(block.http_status));
}

void StreamCore::ReceiveData(ByteView data) {
  if (ended_ || finish_) {
    if (session_ != nullptr) session_->Consume(*this, data.size());
    return;
  }
  if (relay_ != nullptr) return relay_->OnData(twin_number_, data);
  auto self = shared_from_this();
  progress_.received += data.size();
  if (session_ != nullptr) progress_.last_received = session_->executor().Now();
  if (held_.empty() && !delivering_) data.remove_prefix(Deliver(data));
  if (data.empty() || ended_ || session_ == nullptr) return;
  held_.append(data);
  session_->AddHeld(static_cast<std::ptrdiff_t>(data.size()));
}

void StreamCore::ReceiveEnd(std::optional<Status> trailers) {
  remote_ended = true;
  if (trailers) trailers_ = std::move(trailers);
  if (client() && !trailers_) {
    trailers_ = MakeStatus(StatusCode::kInternal, "the server ended the stream without a status");
  }
  if (relay_ != nullptr) return relay_->OnRemoteEnd(twin_number_, trailers_);
  DeliverEnd();
}

void StreamCore::Closed(std::uint32_t http2_error, bool going_away) {
  if (ended_ || trailers_) return;
  auto self = shared_from_this();
  if (!client()) {
    End(MakeStatus(StatusCode::kCancelled, "the client cancelled the stream"));
  } else if (going_away && http2_error == NGHTTP2_REFUSED_STREAM) {
    End(base::UnseenStatus(base::Unseen::kRetired, "the server is going away"));
  } else {
    End(StatusOfReset(http2_error));
  }
}

void StreamCore::Sent(std::size_t messages) {
  if (relay_ != nullptr && messages > 0) return relay_->OnSent(twin_number_, messages);
  unsent_ -= std::min(unsent_, messages);
  if (handler_ != nullptr && !ended_ && messages > 0) handler_->OnSent(messages);
}

std::size_t StreamCore::Write(std::size_t bytes, std::string& out) {
  prepared_ = 0;
  CountWritten(bytes);
  if (relay_ != nullptr) relay_->OnWritten(twin_number_, bytes);
  const std::size_t completed = queue_.Write(bytes, out);
  if (dropping_) queue_.Clear();
  return completed;
}

// A frame whose header is out must still get its bytes.
void StreamCore::DropQueue() {
  if (prepared_ > 0) {
    dropping_ = true;
  } else {
    queue_.Clear();
  }
}

void StreamCore::DropInput() {
  const std::size_t unused = held_.size() - held_from_;
  if (session_ != nullptr) session_->AddHeld(-static_cast<std::ptrdiff_t>(unused));
  std::string().swap(held_);
  held_from_ = 0;
  if (reader_.mid_message()) reader_.Take();
  growth_.reset();
  GiveBack(std::exchange(unfinished_bytes_, 0));
  message_timeout_.Reset();
  arriving_.reset();
}

void StreamCore::GiveBack(std::size_t bytes) {
  if (bytes > 0) memory_->GiveBack(bytes);
}

bool StreamCore::CountReceived(bool is_complete) {
  if (memory_ == nullptr) return true;
  const bool begins = !std::exchange(is_timing_message_, !is_complete);
  if (is_complete) message_timeout_.Reset();
  if (is_complete && has_delivered_) {  // the consumer's credit bounds these
    GiveBack(std::exchange(unfinished_bytes_, 0));
    return true;
  }
  // The messages of authenticated peers are blocks, which are never refused.
  const std::size_t counted = growth_ != nullptr ? unfinished_bytes_ : reader_.body().size();
  if (!memory_->Take(counted - unfinished_bytes_)) {
    session_->metrics().Refused("request_bytes");
    Violated(MakeStatus(
        StatusCode::kResourceExhausted,
        "the requests from this host take too much of the server's memory: send fewer large ones at a time"));
    return false;
  }
  unfinished_bytes_ = counted;
  if (is_complete) {
    first_bytes_ = std::exchange(unfinished_bytes_, 0);
  } else if (begins) {
    message_timeout_ = session_->executor().After(session_->limits().message_timeout, [this] {
      const auto self = shared_from_this();
      session_->metrics().Refused("message_timeout");
      Violated(MakeStatus(StatusCode::kDeadlineExceeded, "a message was begun and not finished in time"));
    });
  }
  return true;
}

void StreamCore::ScheduleAdvance() {
  if (advance_scheduled_ || delivering_ || session_ == nullptr || ended_) return;
  if (held_.empty() && !remote_ended) return;
  advance_scheduled_ = true;
  session_->executor().Post([weak = weak_from_this()] {
    if (const auto self = weak.lock()) {
      self->advance_scheduled_ = false;
      self->Advance();
    }
  });
}

void StreamCore::Advance() {
  if (ended_ || delivering_ || session_ == nullptr) return;
  auto self = shared_from_this();
  if (!held_.empty()) {
    const std::size_t used = Deliver(ByteView(held_).substr(held_from_));
    if (ended_ || session_ == nullptr || held_.empty()) return;  // a callback has ended it
    session_->AddHeld(-static_cast<std::ptrdiff_t>(used));
    held_from_ += used;
    if (held_from_ == held_.size()) {
      std::string().swap(held_);
      held_from_ = 0;
    } else if (held_from_ > held_.size() / 2) {
      held_.erase(0, held_from_);
      held_from_ = 0;
    }
  }
  DeliverEnd();
}

std::size_t StreamCore::Deliver(ByteView input) {
  const std::size_t all = input.size();
  delivering_ = true;
  while (!ended_ && handler_ != nullptr && credit_ > 0 && !input.empty() && !finish_) {
    const std::size_t before = input.size();
    const bool begins = reader_.expected() == 0;
    const auto outcome = reader_.Feed(input);
    if (begins && outcome == MessageReader::Outcome::kNeedMore) progress_.arriving_since = session_->executor().Now();
    unrenewed_ += before - input.size();
    if (outcome == MessageReader::Outcome::kNeedMore && !AcceptRest()) break;
    if (arriving_ == nullptr || arriving_->is_granted() || outcome != MessageReader::Outcome::kNeedMore) {
      RenewWindow(std::exchange(unrenewed_, 0));
    }
    if (growth_ != nullptr) growth_->Consumed(before - input.size(), session_->round_trip());
    if (!DeliverOne(outcome)) break;
  }
  delivering_ = false;
  return all - input.size();
}

// False when the stream is over.
bool StreamCore::DeliverOne(MessageReader::Outcome outcome) {
  switch (outcome) {
    case MessageReader::Outcome::kNeedMore:
      if (!CountReceived(/*is_complete=*/false)) return false;
      if (arriving_ == nullptr || arriving_->is_granted()) GrowWindowForMessage();
      return true;
    case MessageReader::Outcome::kMessage:
      if (!CountReceived(/*is_complete=*/true)) return false;
      --credit_;
      if (auto reservation = std::move(arriving_); reservation && !has_delivered_) {
        reservation->Complete();
        request_ = std::move(reservation);
      }
      // The window does not grow with the first message: it may be the only one, or come from a client that has yet to
      // authenticate.
      if (std::exchange(has_delivered_, true)) GrowWindow(session_->limits().stream_window_bytes);
      if (meter_) meter_->MessageReceived();
      handler_->OnMessage(reader_.Take());
      return true;
    case MessageReader::Outcome::kSkipped: {
      if (!CountReceived(/*is_complete=*/true)) return false;
      const std::size_t size = reader_.expected();
      reader_.Take();
      arriving_.reset();
      skipped_(size);
      return true;
    }
    case MessageReader::Outcome::kCompressed:
      // A server was not offered this encoding; a client has been answered in one that it did not offer.
      Violated(MakeStatus(client() ? StatusCode::kInternal : StatusCode::kUnimplemented,
                          "compressed messages are not supported"));
      return false;
    case MessageReader::Outcome::kBadFlags:
      Violated(MakeStatus(StatusCode::kInternal, "a message begins with unknown flags"));
      return false;
    case MessageReader::Outcome::kTooLarge:
      Violated(MakeStatus(StatusCode::kResourceExhausted,
                          fmt::format("received message is larger than the limit of {} bytes", reader_.limit())));
      return false;
  }
  return false;
}

bool StreamCore::AcceptRest() {
  RequestBudget* const budget = session_->budget();
  if (budget == nullptr || growth_ != nullptr || arriving_ != nullptr || reader_.expected() <= window_) return true;
  if (const Status fits = budget->Check(reader_.expected()); !fits.ok()) {
    session_->metrics().Refused("request_size");
    Violated(fits);
    return false;
  }
  request_.reset();  // A stream that waits must not hold what it waits for.
  const std::hash<std::string> hash;
  const base::ClientPath client = {hash(base::ClientHost(peer_->address)), 0, hash(peer_->address)};
  arriving_ = std::make_shared<Reservation>(*budget, client, method_, reader_.expected(), [this] {
    if (session_ == nullptr) return;
    RenewWindow(std::exchange(unrenewed_, 0));
    GrowWindowForMessage();
  });
  return true;
}

void StreamCore::GrowWindowForMessage() {
  if (reader_.expected() <= window_) return;
  const SessionLimits& limits = session_->limits();
  GrowWindow(reader_.expected() > limits.stream_window_bytes ? limits.max_stream_window_bytes
                                                             : limits.stream_window_bytes);
}

void StreamCore::GrowWindow(std::uint32_t bytes) {
  if (bytes <= least_window_) return;
  least_window_ = bytes;
  ResizeWindow();
}

void StreamCore::ResizeWindow() {
  const std::uint32_t before = std::exchange(window_, std::max(least_window_, growth_ ? growth_->bytes() : 0));
  if (window_ == before || session_ == nullptr) return;
  session_->GrowWindow(*this, window_);
  if (window_ < before) {
    excess_window_ += before - window_;
    return;
  }
  // nghttp2 announces only what exceeds the largest window so far, and expects the rest to be consumed.
  RenewWindow(std::min(window_, largest_window_) - before);
  largest_window_ = std::max(largest_window_, window_);
}

void StreamCore::RenewWindow(std::size_t bytes) {
  const std::size_t withheld = std::min(bytes, excess_window_);
  excess_window_ -= withheld;
  session_->Consume(*this, bytes - withheld);
}

// Reports the end of the remote's direction once everything before it has been handed on.
void StreamCore::DeliverEnd() {
  if (!remote_ended || ended_ || handler_ == nullptr || delivering_ || finish_) return;
  auto self = shared_from_this();
  if (!held_.empty()) return;  // they wait for credit
  if (reader_.mid_message() && (!trailers_ || trailers_->ok())) {
    Violated(MakeStatus(StatusCode::kInternal, "the stream ended inside a message"));
    return;
  }
  if (trailers_) {
    End(*trailers_);
  } else if (!half_close_reported_) {
    half_close_reported_ = true;
    handler_->OnHalfClose();
  }
}

}  // namespace grapevine::rpc
