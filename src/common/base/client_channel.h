// A client's calls to one server, over as many successive connections as they need. This is a channel in gRPC's sense;
// it has nothing to do with a Fabric channel (docs/protocol/connections.md#retired-connections).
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
#include "base/silence.h"
#include "base/transport.h"

namespace grapevine::base {

struct ClientChannelOptions {
  Duration dial_timeout{};
  // If this is longer than `dial_timeout`, a dial that timed out is followed by one with this timeout, so that later
  // calls find a connection to a distant server. No call waits for that dial.
  Duration long_dial_timeout{};
  Duration idle_timeout{};  // The connection is closed after this long without calls. Zero means never.
  // A call fails after this many refusals. A connection that the server retires without accepting any call counts as a
  // refusal of every call.
  std::uint32_t max_refusals = 10;
  // A call also fails after this many attempts, which happens if older calls use up each new connection.
  std::uint32_t max_attempts = 1000;
  // A stream can be repeated only while it has sent a single message, or messages of at most this size in total.
  std::size_t max_kept_bytes = 256UL << 10;
  // This optional callback runs when a dial has failed, the connection for new calls has ended, or Close was called. It
  // must neither use nor destroy the channel. After a failed dial or Close, it runs before the calls' own callbacks.
  std::function<void()> on_unreachable{};
  // This optional callback runs when the idle timeout has expired. It may destroy the channel.
  std::function<void()> on_idle{};
  // If this is set, a server that owes an answer is probed until it answers, or until the idle timeout. See IsSilent.
  bool probes = false;
};

// A stream that was opened on a ClientChannel. The caller owns it. It may outlive the channel, but gets no more
// callbacks then.
class ChannelStream : public Stream {
 public:
  // Returns whether the stream is waiting for a connection.
  virtual bool is_waiting() const = 0;
  // Returns the reason if the channel has ended the stream: a failed dial, too many refusals, or Close.
  virtual const std::optional<Error>& failure() const = 0;
};

// Construct the channel, then make calls with Ask or OpenStream. The channel dials when a call finds no connection.
//
// A server retires a connection by announcing that it accepts no more calls on it. Calls that it has accepted finish
// there, and the others move to a new connection. A call is repeated only if the transport reports that the server has
// not processed it (base/unseen_call.h).
//
// Use the channel on one executor. The callback of a call never runs inside a method that the caller invoked, and it
// may destroy the channel.
class ClientChannel final : public Connection {
 public:
  using Dialled = std::move_only_function<void(Result<std::unique_ptr<Connection>>)>;
  // Opens one connection, with the same contract as Transport::Dial.
  using Dial = std::function<Handle(Duration timeout, Dialled done)>;

  // `executor`, and everything that `dial` borrows, must outlive the channel.
  ClientChannel(Executor& executor, Dial dial, ClientChannelOptions options);
  ~ClientChannel() override;
  ClientChannel(const ClientChannel&) = delete;
  ClientChannel& operator=(const ClientChannel&) = delete;

  // Dials at once, like Transport::Dial, and gives `done` a channel that has its first connection.
  static Handle Connect(Executor& executor, Dial dial, Duration timeout, Dialled done);

  // Starts a streaming call. Set the stream's handler before returning to the executor.
  std::unique_ptr<ChannelStream> OpenStream(std::string_view method, CallOptions options);
  // Makes a unary call. `done` gets the server's answer, or an error if the server could not be reached or the
  // connection broke. Destroying the handle cancels the call.
  Handle Ask(std::string_view method, Bytes request, CallOptions options,
             std::move_only_function<void(Result<UnaryResult>)> done);
  // Closes all connections. Open and waiting calls fail with `reason`. A later call dials again.
  void Close(const Error& reason);
  bool is_connected() const { return current_ != nullptr; }
  // Returns whether other servers are the better choice. It needs ClientChannelOptions::probes.
  bool IsSilent() const { return probing_ != nullptr && probing_->silence.IsSilent(executor_.Now()); }
  // Also probes a server that owes no answer, from the next call on, so that no call has to find a fault.
  void ProbeBetweenCalls() { probes_between_calls_ = true; }

  // Returns the other end of the newest connection.
  const PeerInfo& peer() const override { return peer_; }
  std::unique_ptr<Stream> Open(std::string_view method, CallOptions options) override;
  Handle Unary(std::string_view method, Bytes request, CallOptions options,
               std::move_only_function<void(UnaryResult)> done) override;
  // The callback never runs, because a channel outlives its connections and never ends by itself.
  void OnClosed(std::move_only_function<void(const Status&)> /*closed*/) override {}

 private:
  // One connection, shared by the calls that use it. `end` is set once it has closed.
  struct Link {
    std::unique_ptr<Connection> connection;
    bool is_used = false;
    std::optional<Status> end{};
    std::optional<Handle> probe{};
  };
  struct Probing {
    Silence silence;
    SteadyTime heard{};
    SteadyTime not_before{};
    SteadyTime scheduled = SteadyTime::max();
    Handle timer;
    SteadyTime next_dial{};
    std::optional<Handle> dial;
  };
  class Call;
  class StreamingCall;
  class SingleCall;

  void StartDial();
  void DialFailed(const Error& error);
  void Use(std::unique_ptr<Connection> connection);
  // Works like Use, but does not postpone the idle timeout.
  void Adopt(std::unique_ptr<Connection> connection);
  void CloseWhenIdle();

  // These are defined in client_channel_probes.cc.
  void NoteRequest();
  void NoteAnswer();
  void NoteUnreachable();
  SteadyTime NextProbeTime() const;
  void ScheduleProbe();
  void Probe();
  void DialForProbe();

  Executor& executor_;
  Dial dial_;
  ClientChannelOptions options_;
  PeerInfo peer_;
  // This connection takes new calls. A retired connection is owned only by the calls that still use it.
  std::shared_ptr<Link> current_;
  std::optional<Handle> dialling_;
  std::optional<Handle> long_dial_;
  Handle idle_;
  std::unique_ptr<Probing> probing_;  // It exists from a call until the idle timeout.
  bool probes_between_calls_ = false;
  std::uint64_t next_id_ = 0;
  std::map<std::uint64_t, Call*> calls_;  // oldest first
  std::map<std::uint64_t, std::unique_ptr<SingleCall>> single_calls_;
  Lifetime lifetime_;
};

}  // namespace grapevine::base
