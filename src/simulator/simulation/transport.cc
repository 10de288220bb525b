#include "simulation/transport.h"

#include <utility>

#include "base/error_cause.h"

namespace grapevine::simulation {

using base::StatusCode;

namespace {
// TCP's handshake, TLS 1.3 and HTTP/2's settings.
constexpr int kDialRoundTrips = 3;
// Once TLS has authenticated the server, after two round trips, the real transport extends a dial by this many round
// trips.
constexpr int kExtraDialRoundTrips = 4;

// What the dialling process holds of a connection.
class ClientConnection final : public base::Connection {
 public:
  explicit ClientConnection(std::shared_ptr<SimulatedConnection> connection) : connection_(std::move(connection)) {}
  ~ClientConnection() override { connection_->Close(SimulatedConnection::kClient); }

  const base::PeerInfo& peer() const override { return connection_->peer(SimulatedConnection::kClient); }
  std::unique_ptr<base::Stream> Open(std::string_view method, base::CallOptions options) override {
    return connection_->Open(method, std::move(options));
  }
  base::Handle Unary(std::string_view method, base::Bytes request, base::CallOptions options,
                     std::move_only_function<void(base::UnaryResult)> done) override {
    return connection_->Unary(method, std::move(request), std::move(options), std::move(done));
  }
  void OnClosed(std::move_only_function<void(const base::Status&)> closed) override {
    connection_->OnClosed(std::move(closed));
  }

 private:
  std::shared_ptr<SimulatedConnection> connection_;
};
}  // namespace

base::Handle SimulatedServer::ServeStream(std::string method, OnStream handler) {
  streams_[method] = std::make_shared<OnStream>(std::move(handler));
  return base::Handle([this, method] { streams_.erase(method); });
}

base::Handle SimulatedServer::ServeUnary(std::string method, OnUnary handler) {
  calls_[method] = std::make_shared<OnUnary>(std::move(handler));
  return base::Handle([this, method] { calls_.erase(method); });
}

std::shared_ptr<SimulatedServer::OnStream> SimulatedServer::StreamHandlerOf(const std::string& method) const {
  const auto found = streams_.find(method);
  return found == streams_.end() ? nullptr : found->second;
}

std::shared_ptr<SimulatedServer::OnUnary> SimulatedServer::UnaryHandlerOf(const std::string& method) const {
  const auto found = calls_.find(method);
  return found == calls_.end() ? nullptr : found->second;
}

base::Status SimulatedServer::Refusal(const std::string& method) const {
  if (expects_methods_ && expects_methods_())
    return {StatusCode::kUnavailable, "the server is starting or stopping", ""};
  return {StatusCode::kUnimplemented, "unknown method " + method, ""};
}

SimulatedUnaryCall::SimulatedUnaryCall(std::shared_ptr<SimulatedConnection> connection, std::uint32_t id,
                                       base::Bytes request, base::Metadata metadata)
    : connection_(std::move(connection)), id_(id), request_(std::move(request)), metadata_(std::move(metadata)) {}

SimulatedUnaryCall::~SimulatedUnaryCall() {
  if (!answered_) Respond({{StatusCode::kInternal, "the call was not answered", ""}, {}});
}

void SimulatedUnaryCall::Respond(base::UnaryResult result) {
  answered_ = true;
  connection_->Respond(id_, std::move(result));
}

bool SimulatedUnaryCall::is_cancelled() const {
  return !answered_ && (!connection_->open(SimulatedConnection::kServer) || !connection_->served().contains(id_));
}

base::Handle SimulatedTransport::Dial(base::Endpoint endpoint, base::Duration timeout, OnConnected done) {
  return Start(std::move(endpoint), timeout, false, std::move(done));
}

base::Handle SimulatedTransport::DialOnce(base::Endpoint endpoint, base::Duration timeout, OnConnected done) {
  return Start(std::move(endpoint), timeout, true, std::move(done));
}

base::Handle SimulatedTransport::Start(base::Endpoint endpoint, base::Duration timeout, bool once, OnConnected done) {
  const std::uint64_t id = next_dial_++;
  Dialling& dial = dials_[id];
  dial.endpoint = std::move(endpoint);
  dial.done = std::move(done);
  dial.once = once;
  dial.lane = host_.executor().NewLane();
  dial.backoff = network_.config_.dial_backoff;
  dial.deadline = host_.executor().After(timeout, [this, id] { GiveUp(id); });
  dial.ends = host_.executor().Now() + timeout;
  Attempt(id);
  return base::Handle([this, id] { dials_.erase(id); });
}

std::optional<base::Handle> SimulatedTransport::LookUp(const base::Endpoint& endpoint, base::Duration timeout,
                                                       std::move_only_function<void(base::Result<void>)> found) {
  if (network_.Find(endpoint) != nullptr || network_.balancers_.contains(endpoint)) return std::nullopt;
  struct Question {
    std::move_only_function<void(base::Result<void>)> found;
    base::Handle job;
    base::Handle deadline;
  };
  auto question = std::make_shared<Question>();
  const auto answer = [weak = std::weak_ptr(question)](base::Result<void> result) {
    const auto asked = weak.lock();
    asked->job.Reset();
    asked->deadline.Reset();
    std::exchange(asked->found, nullptr)(std::move(result));
  };
  question->found = std::move(found);
  question->job = host_.workers().Submit(base::WorkKind::kResolve, [] {}, [answer] { answer({}); });
  question->deadline = host_.executor().After(timeout, [answer, endpoint] {
    answer(base::Fail(base::ErrorCode::kTimeout, "looking up {}: no answer in time", endpoint));
  });
  return base::Handle([question = std::move(question)] {
    question->job.Reset();
    question->deadline.Reset();
  });
}

void SimulatedTransport::Attempt(std::uint64_t id) {
  Dialling& dial = dials_.at(id);
  dial.target = network_.Route(dial.endpoint);
  const Host* target = network_.Find(dial.target);
  if (const char* reason = network_.WhyNotConnect(host_, target)) {
    TryLater(id, reason);
    return;
  }
  base::Duration needed{};
  for (int i = 0; i < kDialRoundTrips; ++i) {
    needed += network_.Latency(host_, *target);
    needed += network_.Latency(*target, host_);
  }
  const base::Duration round_trip = needed / kDialRoundTrips;
  if (const base::Duration left = dial.ends - host_.executor().Now(); 2 * round_trip < left && needed >= left) {
    dial.deadline = host_.executor().After(left + kExtraDialRoundTrips * round_trip, [this, id] { GiveUp(id); });
  }
  dial.attempt = network_.scheduler_.Schedule(network_.scheduler_.Now() + needed, &host_.executor(),
                                              {EventKind::kDial, id, dial.lane}, [this, id] { Connected(id); });
}

void SimulatedTransport::Connected(std::uint64_t id) {
  Host* const target = network_.Find(dials_.at(id).target);
  if (const char* reason = network_.WhyNotConnect(host_, target)) {
    TryLater(id, reason);
    return;
  }
  if (network_.ProxyOf(*target) == ProxyState::kSwallows) {  // TLS gets no answer, so the dial ends at its deadline.
    dials_.at(id).last_failure.clear();
    return;
  }
  if (target->executor().is_paused()) {  // Only a running process completes a handshake.
    constexpr base::Duration kNextLookAtPaused = std::chrono::milliseconds(100);
    dials_.at(id).attempt = host_.executor().After(kNextLookAtPaused, [this, id] { Connected(id); });
    return;
  }
  auto dial = dials_.extract(id);
  dial.mapped().done(std::make_unique<ClientConnection>(SimulatedConnection::Establish(network_, host_, *target)));
}

void SimulatedTransport::TryLater(std::uint64_t id, std::string failure) {
  constexpr int kGrowthNumerator = 8;
  constexpr int kGrowthDenominator = 5;
  Dialling& dial = dials_.at(id);
  const bool refused = failure == Network::kRefused;
  dial.last_failure = std::move(failure);
  if (dial.once && refused) {
    dial.deadline = host_.executor().After(base::Duration::zero(), [this, id] { GiveUp(id); });
    return;
  }
  dial.attempt = host_.executor().After(dial.backoff, [this, id] { Attempt(id); });
  dial.backoff = dial.backoff * kGrowthNumerator / kGrowthDenominator;
}

void SimulatedTransport::GiveUp(std::uint64_t id) {
  auto dial = dials_.extract(id);
  const auto code = dial.mapped().last_failure.empty() ? base::ErrorCode::kTimeout : base::ErrorCode::kUnavailable;
  const std::string reason = dial.mapped().last_failure.empty() ? "no answer in time" : dial.mapped().last_failure;
  const bool is_silent = code == base::ErrorCode::kTimeout || reason == Network::kNoRoute;
  const auto cause = is_silent ? base::ErrorCause::kSilentServer : base::ErrorCause::kNone;
  dial.mapped().done(base::WithCause(cause, base::Fail(code, "dialling {}: {}", dial.mapped().endpoint, reason)));
}

}  // namespace grapevine::simulation
