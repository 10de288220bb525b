#include "scenario/client_link.h"

#include <utility>

#include "base/grpc_methods.h"
#include "base/unseen_call.h"

namespace grapevine::scenario {

struct ClientLink::Exchange final : base::StreamHandler, std::enable_shared_from_this<Exchange> {
  Exchange(ClientLink& owner, Request sent) : link(owner), request(std::move(sent)) {}

  void OnMessage(base::Bytes message) override {
    stream->Read(1);
    request.on_message(message);
  }
  void OnSent(std::size_t) override {}
  void OnHalfClose() override {}
  void OnEnd(const base::Status& status) override { link.End(shared_from_this(), status); }

  ClientLink& link;
  Request request;
  std::shared_ptr<base::Connection> connection;
  std::unique_ptr<base::Stream> stream;
  base::Handle unary;
};

ClientLink::ClientLink(const Stage& stage, simulation::Host& host, std::string organization, std::string channel)
    : stage_(stage), host_(host), organization_(std::move(organization)), channel_(std::move(channel)) {}

ClientLink::~ClientLink() = default;

base::Handle ClientLink::Send(Request request) {
  const auto exchange = std::make_shared<Exchange>(*this, std::move(request));
  exchanges_.push_back(exchange);
  Start(exchange);
  return base::Handle([this, weak = std::weak_ptr(exchange)] { std::erase(exchanges_, weak.lock()); });
}

void ClientLink::Start(const std::shared_ptr<Exchange>& exchange) {
  if (connection_ == nullptr) {
    if (waiting_.empty()) Dial();
    return waiting_.push_back(exchange);
  }
  const Request& request = exchange->request;
  const base::CallOptions options{.metadata = {}, .timeout = request.timeout};
  request.on_start(peer_);
  // The gateway serves all its methods as streams.
  if (methods::ServiceOf(request.method) == methods::kGatewayService) {
    exchange->stream = connection_->Open(request.method, options);
    exchange->stream->SetHandler(*exchange);
    exchange->stream->Send(request.message);
    exchange->stream->HalfClose();
    exchange->stream->Read(1);
  } else {
    exchange->unary = connection_->Unary(request.method, request.message, options,
                                         [&called = *exchange](const base::UnaryResult& result) {
                                           if (result.status.ok()) called.request.on_message(result.response);
                                           called.OnEnd(result.status);
                                         });
  }
  exchange->connection = connection_;
}

void ClientLink::Dial() {
  constexpr base::Duration kDialTimeout = 5s;
  last_dial_ = stage_.Now();
  std::vector<simulation::NodePeer*> choices;
  for (const Stage::Machine& machine : stage_.machines()) {
    if (machine.organization != organization_ || machine.peer->Find(channel_) == nullptr) continue;
    if (stage_.scenario().is_strict ? machine.running : machine.peer->is_ready()) choices.push_back(machine.peer.get());
  }
  if (choices.empty()) {
    peer_.clear();
    dial_ =
        host_.executor().After({}, [this] { Dialled(base::Fail(base::ErrorCode::kUnavailable, "no peer is ready")); });
    return;
  }
  const simulation::NodePeer& chosen = *choices[host_.random().Below(choices.size())];
  peer_ = chosen.name();
  dial_ = host_.transport().Dial(chosen.endpoint(), kDialTimeout, [this](auto made) { Dialled(std::move(made)); });
}

void ClientLink::Dialled(base::Result<std::unique_ptr<base::Connection>> connection) {
  if (connection) connection_ = std::move(*connection);
  const std::string peer = peer_;  // A failed request may start the next dial.
  for (const auto& waiting : std::exchange(waiting_, {})) {
    const auto exchange = waiting.lock();
    if (exchange == nullptr) continue;
    if (connection) {
      Start(exchange);
    } else {
      exchange->request.on_start(peer);
      End(exchange, {base::StatusCode::kUnavailable, connection.error().message, ""});
    }
  }
}

void ClientLink::End(const std::shared_ptr<Exchange>& exchange, const base::Status& status) {
  if (status.code == base::StatusCode::kUnavailable && exchange->connection == connection_) Reconnect();
  if (base::IsUnseen(status)) return Start(exchange);
  std::erase(exchanges_, exchange);
  exchange->request.on_end(status);
}

}  // namespace grapevine::scenario
