#include "rpc/connection_relay.h"

#include <string>
#include <utility>

#include "rpc/threaded_connection.h"

namespace grapevine::rpc {

namespace {
// A task takes about this much memory beside the bytes that it carries.
constexpr std::size_t kTaskBytes = 128;
}  // namespace

template <typename Action>
void ConnectionRelay::ToOwner(Action action) {
  crossing_.ToMain([weak = owner_, action = std::move(action)]() mutable {
    if (const auto owner = weak.lock(); owner && owner->is_open()) action(*owner);
  });
}

template <typename Action>
void ConnectionRelay::ToStream(std::int32_t number, Action action) {
  ToOwner([number, action = std::move(action)](ThreadedConnection& owner) mutable {
    if (const auto stream = owner.Find(number)) action(*stream);
  });
}

// The registry of metrics belongs to the main loop.
class ConnectionRelay::Counters final : public RpcMetrics {
 public:
  explicit Counters(ConnectionRelay& relay) : RpcMetrics(nullptr), relay_(relay) {}

  void Received(std::size_t bytes) override {
    Count([bytes](ThreadedConnection& owner) { owner.metrics().Received(bytes); });
  }
  void Sent(std::size_t bytes) override {
    Count([bytes](ThreadedConnection& owner) { owner.metrics().Sent(bytes); });
  }
  void Refused(const std::string& reason) override {
    Count([copy = reason](ThreadedConnection& owner) { owner.metrics().Refused(copy); });
  }

 private:
  void Count(auto action) {
    relay_.ToOwner(std::move(action));
    relay_.CountInFlight(0);
  }

  ConnectionRelay& relay_;
};

// A stream that the session has refused is kept by a posted task, which must not report to this relay any more.
ConnectionRelay::~ConnectionRelay() {
  if (connection_) connection_->Close();
  for (const auto& [number, stream] : streams_) stream->Orphan();
}

void ConnectionRelay::Start(const ConnectionSettings& settings, SecuredSocket secured,
                            std::shared_ptr<SharedBuffers> buffers) {
  connection_ = std::make_shared<HttpConnection>(crossing_.io_loop(), settings, std::move(secured.socket), nullptr,
                                                 std::move(buffers), std::make_shared<Counters>(*this));
  const auto forward = [this](auto callback) {
    return [this, callback] {
      ToOwner([callback](ThreadedConnection& owner) {
        if (const auto& function = owner.callbacks().*callback) function();
      });
    };
  };
  const auto closed = [this](const base::Error& error) {
    ToOwner([copy = error](ThreadedConnection& owner) { owner.OnBroken(copy); });
  };
  connection_->Resume({.secured = nullptr,
                       .ready = forward(&GrpcConnection::Callbacks::ready),
                       .request = [this](std::shared_ptr<StreamCore> stream) { OnRequest(std::move(stream)); },
                       .closed = closed,
                       .slowed = forward(&GrpcConnection::Callbacks::slowed)},
                      std::move(secured.handshake));
}

void ConnectionRelay::Retire() {
  connection_->Retire();
  connection_->WhenRetired([this] { ToOwner([](ThreadedConnection& owner) { owner.OnRetired(); }); });
}

void ConnectionRelay::CountInFlight(std::size_t bytes) {
  unacknowledged_ += kTaskBytes + bytes;
  unasked_ += kTaskBytes + bytes;
  if (unasked_ < kMaxUnacknowledgedBytes / 4) return;
  ToOwner([asked = std::exchange(unasked_, 0)](ThreadedConnection& owner) { owner.Acknowledge(asked); });
  connection_->HoldReading(unacknowledged_ >= kMaxUnacknowledgedBytes);
}

void ConnectionRelay::OnAcknowledged(std::size_t bytes) {
  unacknowledged_ -= bytes;
  connection_->HoldReading(unacknowledged_ >= kMaxUnacknowledgedBytes);
}

void ConnectionRelay::AddStream(std::int32_t number, std::shared_ptr<StreamCore> stream) {
  stream->RelayTo(*this, number);
  streams_.emplace(number, std::move(stream));
}

void ConnectionRelay::Open(std::int32_t number, std::string_view method, const base::CallOptions& options) {
  AddStream(number, connection_->Open(method, options));
}

StreamCore* ConnectionRelay::Find(std::int32_t number) const {
  const auto found = streams_.find(number);
  return found == streams_.end() ? nullptr : found->second.get();
}

void ConnectionRelay::EndStream(std::int32_t number) {
  if (const auto stream = streams_.extract(number)) stream.mapped()->End({});
}

void ConnectionRelay::OnRequest(std::shared_ptr<StreamCore> stream) {
  const std::int32_t number = stream->number;
  ThreadedConnection::Request request{
      .number = number, .method = stream->method(), .metadata = stream->TakeMetadata(), .timeout = std::nullopt};
  if (const auto& deadline = stream->deadline()) request.timeout = *deadline - crossing_.io_loop().Now();
  ToOwner([request = std::move(request)](ThreadedConnection& owner) mutable { owner.OnRequest(std::move(request)); });
  CountInFlight(stream->kept_header_bytes);
  AddStream(number, std::move(stream));
}

void ConnectionRelay::OnHeaders(std::int32_t number, base::Metadata metadata) {
  if (metadata.empty()) return;
  ToStream(number, [metadata = std::move(metadata)](StreamCore& stream) mutable {
    stream.SetRequest({}, std::move(metadata));
  });
}

void ConnectionRelay::OnData(std::int32_t number, base::ByteView data) {
  if (const base::Duration time = session().round_trip(); std::exchange(reported_round_trip_, time) != time) {
    ToOwner([time](ThreadedConnection& owner) { owner.OnRoundTrip(time); });
  }
  ToStream(number, [copy = std::string(data)](StreamCore& stream) { stream.ReceiveData(copy); });
  CountInFlight(data.size());
}

void ConnectionRelay::OnRemoteEnd(std::int32_t number, std::optional<base::Status> trailers) {
  ToStream(number,
           [trailers = std::move(trailers)](StreamCore& stream) mutable { stream.ReceiveEnd(std::move(trailers)); });
}

void ConnectionRelay::OnWritten(std::int32_t number, std::size_t bytes) {
  ToStream(number, [bytes](StreamCore& stream) { stream.CountWritten(bytes); });
}

void ConnectionRelay::OnSent(std::int32_t number, std::size_t messages) {
  ToStream(number, [messages](StreamCore& stream) { stream.Sent(messages); });
}

void ConnectionRelay::OnEnd(std::int32_t number, base::Status status) {
  if (streams_.erase(number) == 0) return;
  ToOwner([number, status = std::move(status)](ThreadedConnection& owner) { owner.OnStreamEnd(number, status); });
}

}  // namespace grapevine::rpc
