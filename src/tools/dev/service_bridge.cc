#include "dev/service_bridge.h"

#include <sys/syscall.h>
#include <unistd.h>

#include <csignal>
#include <iostream>
#include <memory>
#include <utility>

#include "base/grpc_methods.h"
#include "client/waiter.h"
#include "dev/dev_ports.h"
#include "os/worker_pool.h"
#include "rpc/client.h"
#include "rpc/socket.h"
#include "rpc/socket_owner.h"

namespace grapevine::tools {

namespace {

constexpr std::size_t kMaxBridgedMessages = 64;  // in each direction at a time
constexpr base::Duration kBridgeRetry = std::chrono::milliseconds(20);
constexpr base::Duration kBridgeHintDelay = std::chrono::seconds(30);
// The peer has the timeouts that count. A service that a debugger has stopped answers no ping.
constexpr base::Duration kBridgeTimeout = std::chrono::hours(48);

struct BridgeSide final : base::StreamHandler {
  void Open(const char* method, BridgeSide& opposite) {
    other = &opposite;
    stream = connection->Open(method, {});
    stream->SetHandler(*this);
    stream->Read(kMaxBridgedMessages);
  }
  void OnMessage(base::Bytes message) override { other->stream->Send(std::move(message)); }
  void OnSent(std::size_t count) override { other->stream->Read(count); }
  void OnHalfClose() override { has_ended = true; }
  void OnEnd(const base::Status&) override { has_ended = true; }

  std::unique_ptr<base::Connection> connection;
  std::unique_ptr<base::Stream> stream;
  BridgeSide* other = nullptr;
  bool has_ended = false;
};

}  // namespace

base::Result<void> RunServiceBridge(const std::string& peer, const std::string& process) {
  if (process != std::to_string(getpgrp()))
    return base::Fail(base::ErrorCode::kInvalid, "only the builder of a development network runs this command");
  const rpc::Socket exit(static_cast<int>(syscall(SYS_pidfd_open, getpgrp(), 0)));
  if (!exit.is_open()) return base::Fail(base::ErrorCode::kIo, "the chaincode's process cannot be watched");
  PortReservation ports;
  std::uint16_t port = 0;
  GRAPEVINE_TRY(ports.Reserve(port));
  const std::string address = fmt::format("127.0.0.1:{}", port);
  std::cout << address << std::flush;
  dup2(STDERR_FILENO, STDOUT_FILENO);

  runtime::EventLoop loop;
  Waiter waiter(loop);
  const auto watch = loop.Watch(exit.descriptor(), [&](base::IoReady) { waiter.Interrupt(); });
  watch->SetInterest(true, false);
  runtime::WorkerPool workers(loop, 1);
  rpc::ClientOptions options;
  options.keepalive.interval = kBridgeTimeout;
  options.first_retry = options.last_retry = kBridgeRetry;
  rpc::GrpcTransport transport(loop, workers, std::move(options));
  const auto dial = [&](const std::string& to, BridgeSide& side) {
    const auto begin = [&](auto done) { return transport.Dial(to, kBridgeTimeout, std::move(done)); };
    auto dialled = waiter.For<std::unique_ptr<base::Connection>>(begin, Waiter::kForever, to);
    if (dialled) side.connection = std::move(*dialled);
    return dialled.has_value();
  };
  base::Handle hint = loop.After(kBridgeHintDelay, [&] {
    std::cerr << "Waiting for the service to listen, without TLS, at CHAINCODE_SERVER_ADDRESS=" + address + "\n";
  });
  // Another user could listen at the port first.
  while (!waiter.is_interrupted() && !rpc::IsOwnService(address))
    loop.RunUntil([&] { return waiter.is_interrupted(); }, kBridgeRetry);
  BridgeSide service_side;
  BridgeSide peer_side;
  if (dial(address, service_side) && dial(peer, peer_side)) {
    hint.Reset();
    service_side.Open(methods::kConnectChaincode, peer_side);
    peer_side.Open(methods::kRegisterChaincode, service_side);
    (void)waiter.Until([&] { return service_side.has_ended || peer_side.has_ended; }, Waiter::kForever, "the end");
  }
  // A service would outlive a network that was killed. One that is crashing keeps its own exit status.
  if (!service_side.has_ended) kill(0, SIGTERM);
  return {};
}

}  // namespace grapevine::tools
