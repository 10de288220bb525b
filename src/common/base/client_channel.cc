#include "base/client_channel.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "base/unseen_call.h"

namespace grapevine::base {

// Holds the state of a call that lasts across its attempts. If a stream outlives its channel, it gets no more
// callbacks.
class ClientChannel::Call {
 public:
  Call(ClientChannel& channel, std::string_view method, CallOptions options)
      : channel_(&channel), id_(channel.next_id_++), method_(method), metadata_(std::move(options.metadata)) {
    if (options.timeout > Duration::zero()) deadline_ = channel.executor_.Now() + options.timeout;
    channel.idle_.Reset();
    channel.calls_.emplace(id_, this);
    channel.NoteRequest();
  }
  virtual ~Call() {
    if (channel_ == nullptr) return;
    channel_->calls_.erase(id_);
    channel_->CloseWhenIdle();
  }
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;

  std::uint64_t id() const { return id_; }
  bool needs_connection() const { return !is_over_ && link_ == nullptr; }

  // Starts an attempt on the current connection, or waits for a dial if there is none.
  void Start() {
    const Duration left = deadline_ ? std::max(*deadline_ - channel_->executor_.Now(), Duration(1)) : Duration::zero();
    timer_.Reset();
    link_ = channel_->current_;
    if (link_ != nullptr) {
      is_first_ = !std::exchange(link_->is_used, true);
      return Begin(*link_->connection, method_, {.metadata = metadata_, .timeout = left});
    }
    if (deadline_) {
      timer_ = channel_->executor_.After(left, [this] {
        is_over_ = true;
        Report({.code = StatusCode::kDeadlineExceeded, .message = "deadline exceeded", .details = {}});
      });
    }
    channel_->StartDial();
  }

  // Fails the call. Its callback runs in a later event.
  void Abort(const Error& reason) {
    if (is_over_) return;
    Stop();
    failure_ = reason;
    timer_ = channel_->executor_.After(
        {}, [this] { Report({.code = StatusCode::kUnavailable, .message = failure_->message, .details = {}}); });
  }

  // Detaches the call from a channel that is being destroyed.
  void Orphan() {
    Stop();
    channel_ = nullptr;
  }

 protected:
  virtual void Begin(Connection& connection, std::string_view method, CallOptions options) = 0;
  virtual void CancelAttempt() = 0;
  // Tells the caller that the call has ended. The callback may destroy this object.
  virtual void Report(const Status& status) = 0;

  // Retries after an attempt that the server has not processed. `status` may be destroyed together with that attempt.
  void Repeat(const Status& status) {
    const ClientChannelOptions& options = channel_->options_;
    if (IsUnseen(status, Unseen::kRefused)) {
      ++refusals_;
    } else {
      if (channel_->current_ == link_) channel_->current_.reset();
      // The oldest calls go first on a new connection, so every call gets closer to its turn unless the connection
      // accepted none. Only that case counts as a refusal.
      if (is_first_) {
        for (const auto& [id, call] : channel_->calls_) ++call->refusals_;
      }
    }
    if (++attempts_ >= options.max_attempts || refusals_ >= options.max_refusals) {
      return Abort({ErrorCode::kUnavailable,
                    fmt::format("the server has not taken the call in {} attempts: {}", attempts_, status.message)});
    }
    CancelAttempt();
    Start();
  }

  ClientChannel* channel_;
  std::shared_ptr<Link> link_;  // null while there is no attempt
  bool is_over_ = false;
  std::optional<Error> failure_;
  Handle timer_;

 private:
  void Stop() {
    is_over_ = true;
    timer_.Reset();
    CancelAttempt();
    link_.reset();
  }

  std::uint64_t id_;
  std::string method_;
  Metadata metadata_;
  std::optional<SteadyTime> deadline_;
  bool is_first_ = false;  // This attempt is the first call on its connection.
  std::uint32_t attempts_ = 0;
  std::uint32_t refusals_ = 0;
};

// Records what the caller does with the stream until the server's first message arrives, and replays it in each
// attempt.
class ClientChannel::StreamingCall final : public ChannelStream, public Call, private StreamHandler {
 public:
  using Call::Call;

  void SetHandler(StreamHandler& handler) override { handler_ = &handler; }
  void Send(Bytes message) override {
    if (is_over_ || is_half_closed_) return;
    ++unsent_;
    if (can_repeat_) Keep(message);
    if (stream_ != nullptr) stream_->Send(std::move(message));
  }
  std::size_t unsent() const override { return unsent_; }
  void Read(std::size_t messages) override {
    credit_ += std::min(messages, std::numeric_limits<std::size_t>::max() - credit_);
    if (stream_ != nullptr) stream_->Read(messages);
  }
  void SetReceiveLimit(std::size_t bytes) override {
    receive_limit_ = bytes;
    if (stream_ != nullptr) stream_->SetReceiveLimit(bytes);
  }
  void AllowLargeWindow() override {
    allows_large_window_ = true;
    if (stream_ != nullptr) stream_->AllowLargeWindow();
  }
  void HalfClose() override {
    is_half_closed_ = true;
    if (stream_ != nullptr) stream_->HalfClose();
  }
  void Finish(Status /*status*/) override {}
  const PeerInfo& peer() const override {
    static const PeerInfo kNobody;
    return stream_ != nullptr ? stream_->peer() : kNobody;
  }
  const Metadata& metadata() const override {
    static const Metadata kNone;
    return stream_ != nullptr ? stream_->metadata() : kNone;
  }
  // Only the current attempt counts, because the server has seen nothing of the others.
  StreamProgress progress() const override { return stream_ != nullptr ? stream_->progress() : StreamProgress(); }
  bool is_waiting() const override { return needs_connection(); }
  const std::optional<Error>& failure() const override { return failure_; }

 private:
  void Keep(const Bytes& message) {
    kept_bytes_ += sizeof(message) + message.size();
    if (stream_ != nullptr && !kept_.empty() && kept_bytes_ > channel_->options_.max_kept_bytes) return Commit();
    kept_.push_back(message);
  }
  // Binds the call to the current attempt: it will not be repeated, so the recorded messages are freed.
  void Commit() {
    can_repeat_ = false;
    std::vector<Bytes>().swap(kept_);
  }

  void Begin(Connection& connection, std::string_view method, CallOptions options) override {
    stream_ = connection.Open(method, std::move(options));
    stream_->SetHandler(*this);
    if (receive_limit_) stream_->SetReceiveLimit(*receive_limit_);
    if (allows_large_window_) stream_->AllowLargeWindow();
    sent_again_ = kept_.size() - unsent_;
    for (const Bytes& message : kept_) stream_->Send(message);
    if (is_half_closed_) stream_->HalfClose();
    if (credit_ > 0) stream_->Read(credit_);
  }
  void CancelAttempt() override { stream_.reset(); }
  void Report(const Status& status) override {
    Commit();
    handler_->OnEnd(status);
  }

  void OnMessage(Bytes message) override {
    channel_->NoteAnswer();
    if (can_repeat_) Commit();
    handler_->OnMessage(std::move(message));
  }
  void OnSent(std::size_t count) override {
    const std::size_t known = std::min(count, sent_again_);
    sent_again_ -= known;
    if (count == known) return;
    unsent_ -= count - known;
    handler_->OnSent(count - known);
  }
  void OnHalfClose() override {
    Commit();
    handler_->OnHalfClose();
  }
  void OnEnd(const Status& status) override {
    if (can_repeat_ && IsUnseen(status)) return Repeat(status);
    is_over_ = true;
    Report(status);
  }

  StreamHandler* handler_ = nullptr;
  std::unique_ptr<Stream> stream_;  // null while there is no attempt
  std::vector<Bytes> kept_;         // all messages so far, if the call can be repeated
  std::size_t kept_bytes_ = 0;
  std::size_t unsent_ = 0;
  std::size_t sent_again_ = 0;  // messages that were reported as sent in an earlier attempt
  std::size_t credit_ = 0;
  std::optional<std::size_t> receive_limit_;
  bool can_repeat_ = true;
  bool allows_large_window_ = false;
  bool is_half_closed_ = false;
};

class ClientChannel::SingleCall final : public Call {
 public:
  SingleCall(ClientChannel& channel, std::string_view method, CallOptions options, Bytes request,
             std::move_only_function<void(Result<UnaryResult>)> done)
      : Call(channel, method, std::move(options)), request_(std::move(request)), done_(std::move(done)) {}

 private:
  void Begin(Connection& connection, std::string_view method, CallOptions options) override {
    attempt_ = connection.Unary(method, request_, std::move(options),
                                [this](UnaryResult result) { Answered(std::move(result)); });
  }
  void CancelAttempt() override { attempt_.Reset(); }
  void Report(const Status& status) override {
    if (failure_) return Complete(std::unexpected(*failure_));
    Complete(UnaryResult{.status = status, .response = {}});
  }

  // A connection that breaks ends its calls with its own status, and reports its end later in the same event. Waiting
  // for the next event therefore tells a broken connection from a server that answered UNAVAILABLE.
  void Answered(UnaryResult result) {
    if (IsUnseen(result.status)) return Repeat(result.status);
    if (IsServersAnswer(result.status)) channel_->NoteAnswer();
    is_over_ = true;
    if (result.status.code != StatusCode::kUnavailable) return Complete(std::move(result));
    timer_ = channel_->executor_.After({}, [this, status = std::move(result.status)] {
      if (link_->end == status) failure_ = Error{ErrorCode::kUnavailable, status.message};
      Report(status);
    });
  }

  void Complete(Result<UnaryResult> answer) {
    auto done = std::move(done_);
    const std::uint64_t own = id();
    channel_->single_calls_.extract(own).mapped().reset();  // destroys this object
    done(std::move(answer));
  }

  Bytes request_;
  std::move_only_function<void(Result<UnaryResult>)> done_;
  Handle attempt_;
};

ClientChannel::ClientChannel(Executor& executor, Dial dial, ClientChannelOptions options)
    : executor_(executor), dial_(std::move(dial)), options_(std::move(options)) {}

ClientChannel::~ClientChannel() {
  for (const auto& [id, call] : calls_) call->Orphan();
}

Handle ClientChannel::Connect(Executor& executor, Dial dial, Duration timeout, Dialled done) {
  const Dial first = dial;
  auto channel =
      std::make_unique<ClientChannel>(executor, std::move(dial), ClientChannelOptions{.dial_timeout = timeout});
  return first(timeout, [channel = std::move(channel),
                         done = std::move(done)](Result<std::unique_ptr<Connection>> connection) mutable {
    if (!connection) return done(std::move(connection));
    channel->Use(std::move(*connection));
    done(std::unique_ptr<Connection>(std::move(channel)));
  });
}

std::unique_ptr<ChannelStream> ClientChannel::OpenStream(std::string_view method, CallOptions options) {
  auto call = std::make_unique<StreamingCall>(*this, method, std::move(options));
  call->Start();
  return call;
}

std::unique_ptr<Stream> ClientChannel::Open(std::string_view method, CallOptions options) {
  return OpenStream(method, std::move(options));
}

Handle ClientChannel::Ask(std::string_view method, Bytes request, CallOptions options,
                          std::move_only_function<void(Result<UnaryResult>)> done) {
  auto call = std::make_unique<SingleCall>(*this, method, std::move(options), std::move(request), std::move(done));
  const std::uint64_t id = call->id();
  single_calls_.emplace(id, std::move(call)).first->second->Start();
  return Handle(lifetime_.Guard([this, id] { const auto cancelled = single_calls_.extract(id); }));
}

Handle ClientChannel::Unary(std::string_view method, Bytes request, CallOptions options,
                            std::move_only_function<void(UnaryResult)> done) {
  return Ask(method, std::move(request), std::move(options),
             [done = std::move(done)](Result<UnaryResult> answer) mutable {
               if (answer) return done(std::move(*answer));
               done({.status = {.code = StatusCode::kUnavailable, .message = answer.error().message, .details = {}},
                     .response = {}});
             });
}

void ClientChannel::Close(const Error& reason) {
  current_.reset();
  NoteUnreachable();
  for (const auto& [id, call] : calls_) call->Abort(reason);
}

// The dial continues even if all its calls time out, because connecting to a distant server may take longer than any
// client waits.
void ClientChannel::StartDial() {
  if (dialling_) return;
  dialling_ = dial_(options_.dial_timeout, [this](Result<std::unique_ptr<Connection>> connection) {
    connection ? Use(std::move(*connection)) : DialFailed(connection.error());
  });
}

void ClientChannel::DialFailed(const Error& error) {
  dialling_.reset();
  if (error.code == ErrorCode::kTimeout && options_.long_dial_timeout > options_.dial_timeout && !long_dial_) {
    long_dial_ = dial_(options_.long_dial_timeout, [this](Result<std::unique_ptr<Connection>> connection) {
      connection ? Use(std::move(*connection)) : long_dial_.reset();
    });
  }
  NoteUnreachable();
  for (const auto& [id, call] : calls_) {
    if (call->needs_connection()) call->Abort(error);
  }
}

void ClientChannel::Use(std::unique_ptr<Connection> connection) {
  Adopt(std::move(connection));
  CloseWhenIdle();
}

void ClientChannel::Adopt(std::unique_ptr<Connection> connection) {
  const auto ended = std::pair(std::exchange(dialling_, std::nullopt), std::exchange(long_dial_, std::nullopt));
  peer_ = connection->peer();
  current_ = std::make_shared<Link>(Link{.connection = std::move(connection)});
  // The calls learn of the end first, and their callbacks may destroy the link or the channel before this one runs.
  current_->connection->OnClosed([this, weak = std::weak_ptr(current_)](const Status& status) {
    const auto link = weak.lock();
    if (link == nullptr) return;
    link->end = status;
    if (link != current_) return;
    current_.reset();
    NoteUnreachable();
  });
  for (const auto& [id, call] : calls_) {
    if (call->needs_connection()) call->Start();
  }
}

void ClientChannel::CloseWhenIdle() {
  if (!calls_.empty() || options_.idle_timeout <= Duration::zero()) return;
  idle_ = executor_.After(options_.idle_timeout, [this] {
    current_.reset();
    probing_.reset();
    const auto on_idle = options_.on_idle;  // The callback may destroy the channel, so call a copy.
    if (on_idle) on_idle();
  });
}

}  // namespace grapevine::base
