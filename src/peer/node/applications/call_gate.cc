#include "node/applications/call_gate.h"

#include <chrono>
#include <utility>

#include "base/forwarding_stream.h"
#include "base/inspection.h"

namespace grapevine::node {

namespace {

// Calls that have waited are passed on in portions: all at once they would exceed the limits of the services.
constexpr std::size_t kCallsPerPortion = 50;
constexpr base::Duration kBetweenPortions = std::chrono::milliseconds(10);
constexpr char kHeldByGate[] = "calls in progress";

base::Status NotServedNow() {
  return {.code = base::StatusCode::kUnavailable,
          .message = "the peer is stopping or restarting its services: try again, or ask another peer",
          .details = {}};
}

}  // namespace

class CallGate::Call {
 public:
  virtual ~Call() = default;
  // Ends a call that no handler has got.
  virtual void Refuse() = 0;
  virtual bool is_over() const { return false; }

  base::Handle in_work;  // counts the call from the moment at which a handler gets it
};

class CallGate::GatedCall final : public Call, public base::UnaryCall {
 public:
  explicit GatedCall(std::unique_ptr<base::UnaryCall> call) : call_(std::move(call)) {}
  ~GatedCall() override { Refuse(); }

  void Refuse() override { Respond({.status = NotServedNow(), .response = {}}); }
  const base::Bytes& request() const override { return call_->request(); }
  const base::Metadata& metadata() const override { return call_->metadata(); }
  const base::PeerInfo& peer() const override { return call_->peer(); }
  bool is_cancelled() const override { return call_->is_cancelled(); }
  bool AwaitEnd(base::Task ended) override { return call_->AwaitEnd(std::move(ended)); }
  void CutOff() override { call_->CutOff(); }
  void Respond(base::UnaryResult result) override {
    if (std::exchange(is_answered_, true)) return;
    call_->Respond(std::move(result));
    in_work.Reset();
  }

 private:
  std::unique_ptr<base::UnaryCall> call_;
  bool is_answered_ = false;
};

// Handles the events of its stream until a service does. No message comes before that, since nobody grants credit.
class CallGate::GatedStream final : public Call, public base::ForwardingStream, private base::StreamHandler {
 public:
  explicit GatedStream(std::unique_ptr<base::Stream> stream) : ForwardingStream(std::move(stream)) {
    SetHandler(*this);
  }

  void Refuse() override { Finish(NotServedNow()); }
  bool is_over() const override { return is_over_; }

 private:
  void OnMessage(base::Bytes /*message*/) override {}
  void OnSent(std::size_t /*count*/) override {}
  void OnHalfClose() override {
    is_over_ = true;
    Finish({.code = base::StatusCode::kInvalidArgument, .message = "the call has no request", .details = {}});
  }
  void OnEnd(const base::Status& /*status*/) override { is_over_ = true; }

  bool is_over_ = false;
};

CallGate::CallGate(base::Executor& executor, base::Server& server, std::set<std::string> gated)
    : executor_(executor), server_(server), gated_(std::move(gated)) {}

CallGate::~CallGate() { base::ReportHeld(this, kHeldByGate, 0); }

base::Handle CallGate::ServeStream(std::string method, std::function<void(std::unique_ptr<base::Stream>)> handler) {
  if (!gated_.contains(method)) return server_.ServeStream(std::move(method), std::move(handler));
  routes_.erase(method);
  return SetRoute(
      method,
      [handler = std::move(handler)](std::unique_ptr<Call> call) {
        handler(std::unique_ptr<GatedStream>(static_cast<GatedStream*>(call.release())));
      },
      server_.ServeStream(method, [this, method](std::unique_ptr<base::Stream> stream) {
        Arrive(method, std::make_unique<GatedStream>(std::move(stream)));
      }));
}

base::Handle CallGate::ServeUnary(std::string method, std::function<void(std::unique_ptr<base::UnaryCall>)> handler) {
  if (!gated_.contains(method)) return server_.ServeUnary(std::move(method), std::move(handler));
  routes_.erase(method);
  return SetRoute(
      method,
      [handler = std::move(handler)](std::unique_ptr<Call> call) {
        handler(std::unique_ptr<GatedCall>(static_cast<GatedCall*>(call.release())));
      },
      server_.ServeUnary(method, [this, method](std::unique_ptr<base::UnaryCall> call) {
        Arrive(method, std::make_unique<GatedCall>(std::move(call)));
      }));
}

// A closed gate goes on taking the calls of a method whose handler has gone.
base::Handle CallGate::SetRoute(const std::string& method, std::function<void(std::unique_ptr<Call>)> handler,
                                base::Handle served) {
  const std::size_t number = ++last_number_;
  routes_[method] = {.handler = std::move(handler), .number = number, .served = std::move(served)};
  return base::Handle(lifetime_.Guard([this, method = method, number] {
    const auto route = routes_.find(method);
    if (route == routes_.end() || route->second.number != number) return;
    route->second.handler = nullptr;
    if (!is_closed_) routes_.erase(route);
  }));
}

void CallGate::Arrive(const std::string& method, std::unique_ptr<Call> call) {
  if (!is_closed_) return Pass(method, std::move(call));
  if (waiting_.size() >= kMaxWaiting) return call->Refuse();
  base::MarkRecovery("call-held-at-gate");
  waiting_.push_back({.method = method, .call = std::move(call)});
}

void CallGate::Pass(const std::string& method, std::unique_ptr<Call> call) {
  GRAPEVINE_INVARIANT(!is_closed_);
  if (call->is_over()) return;
  const auto route = routes_.find(method);
  if (route == routes_.end()) return call->Refuse();
  ++in_work_;
  base::ReportHeld(this, kHeldByGate, in_work_);
  call->in_work = base::Handle(lifetime_.Guard([this] {
    if (--in_work_ == 0 && idle_) TellIdleAfter({});
    base::ReportHeld(this, kHeldByGate, in_work_);
  }));
  const auto handler = route->second.handler;  // it may end its own route
  handler(std::move(call));
}

void CallGate::Close(base::Duration patience, base::Task idle) {
  is_closed_ = true;
  const bool was_waiting = std::exchange(idle_, std::move(idle)) != nullptr;
  if (!was_waiting) TellIdleAfter(in_work_ == 0 ? base::Duration::zero() : patience);
}

void CallGate::TellIdleAfter(base::Duration pause) {
  timer_ = executor_.After(pause, [this] { std::exchange(idle_, nullptr)(); });
}

void CallGate::Open() {
  is_closed_ = false;
  idle_ = nullptr;
  timer_.Reset();
  std::erase_if(routes_, [](const auto& route) { return route.second.handler == nullptr; });
  PassWaiting();
}

void CallGate::PassWaiting() {
  for (std::size_t passed = 0; passed < kCallsPerPortion && !waiting_.empty(); ++passed) {
    Waiting next = std::move(waiting_.front());
    waiting_.pop_front();
    Pass(next.method, std::move(next.call));
  }
  if (!waiting_.empty()) timer_ = executor_.After(kBetweenPortions, [this] { PassWaiting(); });
}

}  // namespace grapevine::node
