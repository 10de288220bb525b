#include "rpc/threaded_connection.h"

#include <utility>

#include "base/unseen_call.h"
#include "rpc/connection_relay.h"

namespace grapevine::rpc {

template <typename Action>
void ThreadedConnection::ToRelay(Action action) {
  if (!is_open()) return;
  thread_->crossing->ToIo([relay = relay_.get(), action = std::move(action)]() mutable { action(*relay); });
}

class ThreadedConnection::Carrier final : public StreamCarrier {
 public:
  explicit Carrier(ThreadedConnection& owner) : owner_(owner) {}

  base::Executor& executor() override { return owner_.loop_; }
  const SessionLimits& limits() const override { return owner_.settings_.session.limits; }
  const std::shared_ptr<const base::PeerInfo>& peer() const override { return owner_.peer_; }
  const std::shared_ptr<RequestMemory::Account>& memory() const override { return owner_.settings_.session.memory; }
  RequestBudget* budget() const override { return owner_.settings_.session.budget.get(); }
  RpcMetrics& metrics() override { return *owner_.metrics_; }
  base::Duration round_trip() const override { return owner_.round_trip_; }

  void OutputReady(StreamCore& stream) override {
    ToTwin(stream,
           [output = stream.TakeOutput()](Session&, StreamCore& twin) mutable { twin.PutOutput(std::move(output)); });
  }
  void Reset(StreamCore& stream, std::uint32_t http2_error) override {
    ToTwin(stream, [http2_error](Session& session, StreamCore& twin) {
      session.Reset(twin, http2_error);
      twin.DropQueue();
    });
  }
  // HTTP/2 renews a window only when half of it is used, so a small call need not report anything. Longer streams
  // report even 0 bytes, because that lets nghttp2 renew a window that has shrunk.
  void Consume(StreamCore& stream, std::size_t bytes) override {
    stream.unreported_bytes += bytes;
    if (stream.progress().received >= limits().initial_window_bytes / 8) ReportConsumed(stream);
  }
  void GrowWindow(StreamCore& stream, std::uint32_t bytes) override {
    ReportConsumed(stream);
    ToTwin(stream, [bytes](Session& session, StreamCore& twin) { session.GrowWindow(twin, bytes); });
  }
  void AddHeld(std::ptrdiff_t bytes) override {
    if (bytes != 0) owner_.ToRelay([bytes](ConnectionRelay& relay) { relay.session().AddHeld(bytes); });
  }
  void Forget(StreamCore& stream) override {
    stream.Unlink();
    if (const auto kept = owner_.streams_.extract(stream.number)) {
      owner_.ToRelay([number = stream.number](ConnectionRelay& relay) { relay.EndStream(number); });
    }
  }

 private:
  // Calls `action` on the I/O thread, unless the stream's twin has ended by then.
  template <typename Action>
  void ToTwin(const StreamCore& stream, Action action) {
    owner_.ToRelay([number = stream.number, action = std::move(action)](ConnectionRelay& relay) mutable {
      if (StreamCore* const twin = relay.Find(number)) action(relay.session(), *twin);
    });
  }
  void ReportConsumed(StreamCore& stream) {
    const std::size_t bytes = std::exchange(stream.unreported_bytes, 0);
    ToTwin(stream, [bytes](Session& session, StreamCore& twin) { session.Consume(twin, bytes); });
  }

  ThreadedConnection& owner_;
};

ThreadedConnection::ThreadedConnection(base::IoLoop& loop, std::shared_ptr<const IoThreads::Thread> thread,
                                       ConnectionSettings settings, Socket socket, std::unique_ptr<TlsConnection> tls,
                                       std::shared_ptr<SharedBuffers> buffers, std::shared_ptr<RpcMetrics> metrics)
    : loop_(loop),
      thread_(std::move(thread)),
      settings_(std::move(settings)),
      metrics_(std::move(metrics)),
      carrier_(std::make_unique<Carrier>(*this)),
      handshake_(loop, std::move(socket), std::move(tls), std::move(buffers), *metrics_) {}

ThreadedConnection::~ThreadedConnection() { Close(); }

void ThreadedConnection::Start(Callbacks callbacks) {
  callbacks_ = std::move(callbacks);
  handshake_.Start(shared_from_this());
}

void ThreadedConnection::OnSecured() {
  peer_ = std::make_shared<base::PeerInfo>(handshake_.MakePeerInfo());
  // The budgets belong to this loop, so the I/O thread must not even own them.
  ConnectionSettings settings = settings_;
  settings.session.memory = nullptr;
  settings.session.budget = nullptr;
  settings.session.limits.window_budget = nullptr;
  relay_ = std::make_unique<ConnectionRelay>(*thread_->crossing, weak_from_this());
  ToRelay([settings = std::move(settings), secured = handshake_.Release(), buffers = thread_->buffers](
              ConnectionRelay& relay) mutable { relay.Start(settings, std::move(secured), std::move(buffers)); });
  if (callbacks_.secured) callbacks_.secured();
}

void ThreadedConnection::Close() {
  handshake_.Close();
  callbacks_.closed = nullptr;
  if (!is_open()) return;
  thread_->crossing->ToIo([relay = std::move(relay_)]() mutable { relay.reset(); });
  thread_->crossing->FlushToIo();  // The socket must close even if the owner blocks or stops the loop now.
  for (const auto& [number, stream] : std::exchange(streams_, {})) stream->Orphan();
}

void ThreadedConnection::GoAway() {
  is_retiring_ = false;
  ToRelay([](ConnectionRelay& relay) { relay.GoAway(); });
}

void ThreadedConnection::Retire() {
  if (!std::exchange(is_retiring_, true)) ToRelay([](ConnectionRelay& relay) { relay.Retire(); });
}

void ThreadedConnection::Acknowledge(std::size_t bytes) {
  ToRelay([bytes](ConnectionRelay& relay) { relay.OnAcknowledged(bytes); });
}

std::shared_ptr<StreamCore> ThreadedConnection::AddStream(std::int32_t number) {
  auto stream = std::make_shared<StreamCore>(*carrier_, settings_.session.side);
  stream->number = number;
  streams_.emplace_hint(streams_.end(), number, stream);
  return stream;
}

std::shared_ptr<StreamCore> ThreadedConnection::Find(std::int32_t number) const {
  const auto found = streams_.find(number);
  return found == streams_.end() ? nullptr : found->second;
}

std::shared_ptr<StreamCore> ThreadedConnection::Open(std::string_view method, const base::CallOptions& options) {
  auto stream = AddStream(static_cast<std::int32_t>(++opened_));
  if (options.timeout > base::Duration::zero()) stream->SetTimeout(options.timeout);
  ToRelay([number = stream->number, path = std::string(method), copy = options](ConnectionRelay& relay) {
    relay.Open(number, path, copy);
  });
  return stream;
}

void ThreadedConnection::OnRequest(Request request) {
  auto stream = AddStream(request.number);
  stream->SetRequest(std::move(request.method), std::move(request.metadata));
  if (request.timeout) stream->SetTimeout(*request.timeout);
  callbacks_.request(std::move(stream));
}

void ThreadedConnection::OnStreamEnd(std::int32_t number, const base::Status& status) {
  if (const auto stream = streams_.extract(number)) stream.mapped()->End(status);
}

// The relay has ended every stream that it knew when the connection broke, so the others were never sent. A call that
// a handler opens meanwhile is refused by the relay, in a later event.
void ThreadedConnection::OnBroken(const base::Error& error) {
  for (const auto& [number, stream] : Streams(streams_)) {
    stream->End(base::UnseenStatus(base::Unseen::kRetired, error.message));
  }
  if (const auto closed = std::exchange(callbacks_.closed, nullptr)) closed(error);
}

}  // namespace grapevine::rpc
