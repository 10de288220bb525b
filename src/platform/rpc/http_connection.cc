#include "rpc/http_connection.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace grapevine::rpc {

using base::ByteView;
using base::Error;
using base::ErrorCode;
using base::StatusCode;

namespace {
constexpr std::size_t kBatchBytes = 64UL << 10;  // one write to the socket
constexpr std::size_t kTurnBytes = 512UL << 10;  // per turn of the loop, so that others have theirs
constexpr base::Duration kFarewell = 1s;         // a client's time to close after GOAWAY
// The time for which an answer waits to go out with other data. gRPC's libraries ping with every message that they
// receive, to measure the connection, and need no answer to each.
constexpr base::Duration kAnswerDelay = 10ms;
// A measurement of a few small messages cannot enlarge a window, so its answer waits for the next call.
constexpr base::Duration kIdleAnswerDelay = 250ms;
// A client gets this long to confirm the first GOAWAY, as from Go's gRPC server.
constexpr base::Duration kGoAwayConfirmation = 5s;

Socket WithTcpOptions(Socket socket, const Keepalive& keepalive) {
  SetKeepalive(socket, keepalive.timeout);
  LimitUnsent(socket);
  return socket;
}
}  // namespace

HttpConnection::HttpConnection(base::IoLoop& loop, const ConnectionSettings& settings, Socket socket,
                               std::unique_ptr<TlsConnection> tls, std::shared_ptr<SharedBuffers> buffers,
                               std::shared_ptr<RpcMetrics> metrics)
    : loop_(loop),
      settings_(settings),
      metrics_(std::move(metrics)),
      link_(loop, WithTcpOptions(std::move(socket), settings.keepalive), std::move(tls), std::move(buffers),
            *metrics_) {}

HttpConnection::~HttpConnection() { Close(); }

void HttpConnection::Start(Callbacks callbacks) {
  callbacks_ = std::move(callbacks);
  link_.Start(shared_from_this());
}

void HttpConnection::Resume(Callbacks callbacks, FinishedHandshake handshake) {
  callbacks_ = std::move(callbacks);
  link_.Resume(shared_from_this(), std::move(handshake));
}

void HttpConnection::HoldReading(bool is_held) {
  is_held_ = is_held;
  link_.SetReading(!is_paused_ && !is_held_);
}

std::shared_ptr<StreamCore> HttpConnection::Open(std::string_view method, const base::CallOptions& options) {
  return session_->Open(method, options);
}

void HttpConnection::GoAway() {
  is_retiring_ = false;
  retirement_.Reset();
  if (session_ && !closed_) session_->GoAway();
  if (retired_) std::exchange(retired_, nullptr)();
}

void HttpConnection::WhenRetired(base::Task retired) {
  if (!is_retiring_) return retired();
  retired_ = std::move(retired);
}

void HttpConnection::Retire() {
  if (!session_ || closed_ || is_retiring_ || !session_->expects_streams()) return;
  session_->AnnounceGoAway();
  is_retiring_ = true;
  retirement_ = loop_.After(kGoAwayConfirmation, [this] { GoAway(); });
}

void HttpConnection::Close() {
  if (std::exchange(closed_, true)) {
    if (session_) session_->Silence();
    return;
  }
  alive_timer_.Reset();
  flush_.Reset();
  answer_.Reset();
  pause_.Reset();
  if (session_ && !session_->busy()) {
    session_->GoAway();
    // Best effort: what fits into the socket now.
    if (link_.is_open() && link_.drained()) {
      std::string& out = link_.buffers().output;
      out.clear();
      if (session_->Produce(out, kBatchBytes)) std::ignore = link_.Write(out);
    }
  }
  if (session_) session_->Silence();
  link_.Close();
}

void HttpConnection::OnSecured() {
  peer_ = std::make_shared<base::PeerInfo>(link_.MakePeerInfo());
  session_ = std::make_unique<Session>(loop_, settings_.session, peer_, *this, *metrics_);
  last_received_ = loop_.Now();
  OnOutput();
  CheckAlive();
  if (callbacks_.secured) callbacks_.secured();
}

void HttpConnection::OnReceived(ByteView plaintext) {
  if (closed_) return;
  last_received_ = loop_.Now();
  const auto received = session_->Receive(plaintext);
  if (closed_) return;
  if (is_retiring_ && !session_->expects_streams()) GoAway();
  if (!received) {
    std::size_t budget = kBatchBytes;
    WriteBatch(budget);  // tells the other side why
    Fail(received.error());
  } else if (session_->over()) {
    OnOutput();
  } else {
    const bool was_paused = is_paused_;
    Pace();
    if (!was_paused && is_paused_ && !session_->is_backlogged() && callbacks_.slowed) callbacks_.slowed();
  }
}

void HttpConnection::Pace() {
  const base::Duration pause = session_->receive_pause();
  is_paused_ = pause > base::Duration::zero() || session_->is_backlogged();
  link_.SetReading(!is_paused_ && !is_held_);
  if (pause > base::Duration::zero()) pause_ = loop_.After(pause, [this] { Pace(); });
}

void HttpConnection::OnDrained() {
  if (closed_) return;
  session_->Flushed();
  OnOutput();
}

void HttpConnection::OnBroken(const Error& error) {
  if (!session_ || !session_->has_only_answered_calls()) return Fail(error);
  alive_timer_.Reset();  // Flush ends the connection after the last of them.
}

void HttpConnection::OnOutput() {
  if (closed_ || std::exchange(flush_scheduled_, true)) return;
  flush_ = loop_.BeforeWait([this] {
    const auto keep = shared_from_this();
    Flush();
  });
}

void HttpConnection::OnAnswer() {
  if (closed_) return;
  answer_ = loop_.After(session_->is_measured_in_vain() ? kIdleAnswerDelay : kAnswerDelay, [this] { OnOutput(); });
}

void HttpConnection::OnSettings() {
  if (callbacks_.ready) callbacks_.ready();
}

void HttpConnection::OnRequest(std::shared_ptr<StreamCore> stream) { callbacks_.request(std::move(stream)); }

void HttpConnection::Flush() {
  std::size_t budget = kTurnBytes;
  while (WriteBatch(budget)) {
    if (budget > 0) continue;
    if (!closed_ && is_paused_) Pace();
    // Output that handlers add schedules nothing until this runs: BeforeWait would go on in this turn.
    loop_.Post([weak = weak_from_this()] {
      const auto self = weak.lock();
      if (!self) return;
      self->flush_scheduled_ = false;
      self->OnOutput();
    });
    return;
  }
  flush_scheduled_ = false;
  if (!closed_ && is_paused_) Pace();
  if (!closed_ && link_.drained() && session_->over()) EndInGoodOrder();
}

void HttpConnection::EndInGoodOrder() {
  const Error error{ErrorCode::kUnavailable, "the connection was ended in good order"};
  if (settings_.session.side == StreamCore::Side::kClient || session_->terminating()) return Fail(error);
  // The client closes first: whatever it sends to a closed socket makes TCP drop what is still on its way to it.
  if (std::exchange(leaving_, true)) return;
  alive_timer_ = loop_.After(kFarewell, [this, error] {
    const auto keep = shared_from_this();
    Fail(error);
  });
}

bool HttpConnection::WriteBatch(std::size_t& budget) {
  if (closed_ || !link_.is_open() || !link_.drained()) return false;
  std::string& out = link_.buffers().output;
  out.clear();
  if (const auto produced = session_->Produce(out, kBatchBytes); !produced) {
    Fail(produced.error());
    return false;
  }
  answer_.Reset();  // The session has produced the answer too.
  if (out.empty()) return false;
  budget -= std::min(budget, out.size());
  if (const auto written = link_.Write(out); !written) {
    Fail(written.error());
    return false;
  }
  if (link_.drained()) session_->Flushed();
  return true;
}

void HttpConnection::CheckAlive() {
  const auto now = loop_.Now();
  const auto& [interval, timeout] = settings_.keepalive;
  if (is_held_) last_received_ = now;  // A remote whose bytes are not read cannot be found silent.
  if (last_received_ > pinged_at_) ping_pending_ = false;
  base::Duration wait{};
  if (ping_pending_) {
    wait = std::min(interval, timeout - (now - pinged_at_));
    if (wait <= base::Duration::zero()) return Fail({ErrorCode::kTimeout, "no answer to a keepalive ping"});
  } else if (const auto idle = now - last_received_; idle < interval) {
    wait = interval - idle;
  } else {
    ping_pending_ = true;
    pinged_at_ = now;
    session_->Ping();
    wait = std::min(interval, timeout);
  }
  alive_timer_ = loop_.After(wait, [this] {
    const auto keep = shared_from_this();
    CheckAlive();
  });
}

void HttpConnection::Fail(const Error& error) {
  if (std::exchange(closed_, true)) return;
  const auto keep = shared_from_this();
  alive_timer_.Reset();
  flush_.Reset();
  answer_.Reset();
  pause_.Reset();
  link_.Close();
  if (session_) session_->Break({.code = StatusCode::kUnavailable, .message = error.message, .details = {}});
  if (auto closed = std::exchange(callbacks_.closed, nullptr)) closed(error);
}

}  // namespace grapevine::rpc
