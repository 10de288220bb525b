// Calls to one server over as many connections as that takes, like a channel of gRPC's libraries
// (docs/protocol/connections.md#retired-connections).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string_view>

#include "base/executor.h"
#include "base/handle.h"
#include "base/result.h"
#include "base/transport.h"

namespace grapevine::base {

struct ClientChannelOptions {
  Duration dial_timeout{};
  // A server whose dial has timed out gets so long to connect, for later calls. No call waits for that.
  Duration long_dial_timeout{};
  Duration idle_timeout{};  // The connection is closed after so long without calls; zero: never.
  // A call fails when the server has refused it so often, or has retired so many connections without taking any call.
  std::uint32_t max_refusals = 10;
  // A call also fails when so many connections have been used up by the calls before it.
  std::uint32_t max_attempts = 1000;
  // A stream is repeated only while the messages that it has sent are one, or not larger than this together.
  std::size_t max_kept_bytes = 256UL << 10;
  // Optional. A dial has failed, the connection for new calls has ended, or Close was called. It runs before calls
  // hear of that, and must neither use nor destroy the channel.
  std::function<void()> on_unreachable{};
  // Optional. The idle timeout has expired. It may destroy the channel.
  std::function<void()> on_idle{};
};

class ChannelStream : public Stream {
 public:
  // Whether the stream waits for a dial.
  virtual bool is_waiting() const = 0;
  // Returns the reason if the channel has ended the stream: a failed dial, too many refusals, or Close.
  virtual const std::optional<Error>& failure() const = 0;
};

// Dials when a call finds no connection. When the server retires a connection, its open calls finish there, and the
// others move to a new one. Only calls that the transport reports as unseen (base/unseen_call.h) are repeated. One
// executor; no callback of a call runs inside a call of the user, and each may destroy the channel.
class ClientChannel final : public Connection {
 public:
  using Dialled = std::move_only_function<void(Result<std::unique_ptr<Connection>>)>;
  // Dials like Transport::Dial.
  using Dial = std::function<Handle(Duration timeout, Dialled done)>;

  // `executor`, and what `dial` borrows, must outlive it.
  ClientChannel(Executor& executor, Dial dial, ClientChannelOptions options);
  ~ClientChannel() override;
  ClientChannel(const ClientChannel&) = delete;
  ClientChannel& operator=(const ClientChannel&) = delete;

  // Dials at once, like Transport::Dial, and gives `done` a channel that has its first connection.
  static Handle Connect(Executor& executor, Dial dial, Duration timeout, Dialled done);

  std::unique_ptr<ChannelStream> OpenStream(std::string_view method, CallOptions options);
  // Makes a unary call. `done` gets the server's answer, or an error if it could not be reached or went away.
  Handle Ask(std::string_view method, Bytes request, CallOptions options,
             std::move_only_function<void(Result<UnaryResult>)> done);
  // Closes all connections. Their calls, and those that wait, fail with `reason`; later ones dial again.
  void Close(const Error& reason);
  bool is_connected() const { return current_ != nullptr; }

  // Returns the other end of the newest connection.
  const PeerInfo& peer() const override { return peer_; }
  std::unique_ptr<Stream> Open(std::string_view method, CallOptions options) override;
  Handle Unary(std::string_view method, Bytes request, CallOptions options,
               std::move_only_function<void(UnaryResult)> done) override;
  // A channel never ends by itself.
  void OnClosed(std::move_only_function<void(const Status&)> /*closed*/) override {}

 private:
  struct Link;
  class Call;
  class StreamingCall;
  class SingleCall;

  void StartDial();
  void DialFailed(const Error& error);
  void Use(std::unique_ptr<Connection> connection);
  void CloseWhenIdle();

  Executor& executor_;
  Dial dial_;
  ClientChannelOptions options_;
  PeerInfo peer_;
  std::shared_ptr<Link> current_;  // takes new calls; a retired connection is owned by its calls alone
  std::optional<Handle> dialling_;
  std::optional<Handle> long_dial_;
  Handle idle_;
  std::uint64_t next_id_ = 0;
  std::map<std::uint64_t, Call*> calls_;  // oldest first
  std::map<std::uint64_t, std::unique_ptr<SingleCall>> single_calls_;
  Lifetime lifetime_;
};

}  // namespace grapevine::base
