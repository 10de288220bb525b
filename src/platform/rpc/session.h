// HTTP/2 and gRPC of one connection as a function from bytes to bytes, either side: no socket, no TLS, no thread.
//
// The owner of a session feeds it what it received (Receive) and fetches what it has to send (Produce, then Flushed
// once that has left). The link does so in production, a fuzz target with arbitrary bytes.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/executor.h"
#include "base/result.h"
#include "base/transport.h"
#include "rpc/flood_guard.h"
#include "rpc/options.h"
#include "rpc/request_memory.h"
#include "rpc/rpc_metrics.h"
#include "rpc/stream_carrier.h"
#include "rpc/stream_core.h"

namespace grapevine::rpc {

struct SessionSettings {
  StreamCore::Side side = StreamCore::Side::kClient;
  SessionLimits limits;
  std::string authority;                                     // client: the endpoint dialled
  base::Duration min_ping_interval = 60s;                    // server
  std::uint32_t tolerated_pings = 2;                         // server
  std::shared_ptr<RequestMemory::Account> memory = nullptr;  // server; null: requests are not counted
  std::shared_ptr<RequestBudget> budget = nullptr;           // server; null: requests never wait
};

class SessionEvents {
 public:
  virtual ~SessionEvents() = default;
  // There is something to Produce. Also called inside Receive.
  virtual void OnOutput() = 0;
  // Reports output that is an answer which the remote does not wait for: it may go out with the next data.
  virtual void OnAnswer() { OnOutput(); }
  // The first SETTINGS of the remote have arrived.
  virtual void OnSettings() = 0;
  // Server: a request. The receiver makes a base::Stream of it, or refuses it with Finish.
  virtual void OnRequest(std::shared_ptr<StreamCore> stream) = 0;
};

class Session : public StreamCarrier {
 public:
  // All references must outlive the session. Handlers of streams are called inside Receive, Flushed, Break and timers.
  Session(base::Executor& executor, const SessionSettings& settings, std::shared_ptr<const base::PeerInfo> peer,
          SessionEvents& events, RpcMetrics& metrics);
  ~Session() override;
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // --- For the owner of the connection.
  // Error: the remote broke the protocol; the connection must be ended after what Produce still gives.
  base::Result<void> Receive(base::ByteView bytes);
  // Appends output to `out` until it holds at least `target` bytes or nothing is left. Not again before Flushed.
  base::Result<void> Produce(std::string& out, std::size_t target);
  // What Produce gave has left for the operating system.
  void Flushed();
  bool has_output() const;
  // Nothing more will happen: it is going away and has no streams, or has ended because of the remote's conduct.
  bool over() const { return terminating_ || (going_away_ && streams_.empty()); }
  bool terminating() const { return terminating_; }
  // Server: how long the owner must not call Receive, because the client cancels calls too fast.
  base::Duration receive_pause() const {
    const base::SteadyTime now = executor_.Now();
    return std::max(paused_until_, now) - now;
  }
  // Server: the client causes answers faster than it reads them, so the owner must Produce before it calls Receive.
  bool is_backlogged() const;
  // Client: the connection is retired, and its last calls are complete but wait for their readers. They need no socket.
  bool has_only_answered_calls() const;
  // Inside Receive or Produce, where neither may be called again.
  bool busy() const { return receiving_ || output_ != nullptr; }

  std::shared_ptr<StreamCore> Open(std::string_view method, const base::CallOptions& options);
  void Ping();
  // During OnAnswer, returns whether the ping follows too little data to enlarge a window. A ping that follows no data,
  // or a GOAWAY, has another purpose.
  bool is_measured_in_vain() const;
  // No new streams; those that exist go on.
  void GoAway();
  // Server: asks the client to open no more streams, but accepts those that come until GoAway.
  void AnnounceGoAway();
  // Returns false after GoAway of either side, or once the client has answered the PING behind AnnounceGoAway.
  bool expects_streams() const { return !going_away_ && !is_go_away_confirmed_; }
  // Returns the streams that are open, by number.
  const std::map<std::int32_t, std::shared_ptr<StreamCore>>& streams() const { return streams_; }
  // The connection is over: every stream ends with `status`, in the order of their numbers.
  void Break(const base::Status& status);
  // Ends every stream like Break, but calls no handler.
  void Silence();

  // --- For its streams.
  base::Executor& executor() override { return executor_; }
  const SessionLimits& limits() const override { return settings_.limits; }
  const std::shared_ptr<const base::PeerInfo>& peer() const override { return peer_; }
  const std::shared_ptr<RequestMemory::Account>& memory() const override { return settings_.memory; }
  RequestBudget* budget() const override { return settings_.budget.get(); }
  RpcMetrics& metrics() override { return metrics_; }
  base::Duration round_trip() const override { return round_trip_.value_or(base::Duration::zero()); }
  void OutputReady(StreamCore& stream) override;
  void Reset(StreamCore& stream, std::uint32_t http2_error) override;
  void Consume(StreamCore& stream, std::size_t bytes) override;
  void GrowWindow(StreamCore& stream, std::uint32_t bytes) override;
  void AddHeld(std::ptrdiff_t bytes) override;
  void Forget(StreamCore& stream) override;

 private:
  struct Native;     // nghttp2's session
  struct Callbacks;  // called by nghttp2
  // What Produce has put out and Flushed reports.
  struct Produced {
    std::shared_ptr<StreamCore> stream;
    std::size_t messages = 0;
    bool ended = false;
    base::Status status;
  };

  StreamCore* Find(std::int32_t id);
  bool IsUnsent(const StreamCore& stream) const;
  bool HasOpenStreams() const;
  std::size_t MaxStatusBytes() const;
  void SubmitSettings();
  void SubmitResponse(StreamCore& stream);
  void SubmitTrailers(StreamCore& stream);
  void Record(StreamCore& stream, std::size_t messages);
  void RecordEnd(StreamCore& stream, base::Status status);
  void OnRequestHeaders(StreamCore& stream);
  void RefuseHttp(StreamCore& stream, const char* http_status);
  void OnHeadersComplete(std::int32_t id, bool end_stream);
  void OnDataEnd(std::int32_t id);
  void OnStreamClosed(std::int32_t id, std::uint32_t http2_error);
  void OnPing(const std::uint8_t* data);
  void AnswerPing();
  void OnIdleFrame(const char* kind);
  void OnReset(std::int32_t id);
  void OnGoAway();
  void EndWith(std::uint32_t http2_error, const char* reason);

  base::Executor& executor_;
  SessionSettings settings_;
  std::shared_ptr<const base::PeerInfo> peer_;
  SessionEvents& events_;
  RpcMetrics& metrics_;
  std::unique_ptr<Native> native_;
  std::map<std::int32_t, std::shared_ptr<StreamCore>> streams_;
  std::vector<Produced> produced_;
  std::string* output_ = nullptr;  // during Produce
  std::size_t target_ = 0;
  bool receiving_ = false;  // during Receive, which looks for output at its end
  bool settings_received_ = false;
  bool going_away_ = false;
  bool is_go_away_confirmed_ = false;
  bool terminating_ = false;
  std::string termination_;
  bool broken_ = false;

  base::SteadyTime began_ = executor_.Now();
  std::optional<base::Duration> round_trip_;

  std::size_t held_ = 0;  // received, not yet read by consumers
  std::size_t owed_ = 0;  // window of the connection held back

  std::size_t kept_header_bytes_ = 0;  // all requests whose streams are open

  static constexpr std::size_t kPingBytes = 8;
  std::optional<std::array<std::uint8_t, kPingBytes>> ping_;  // the remote's ping, not yet answered
  FloodGuard idle_frames_;
  base::SteadyTime paused_until_ = base::SteadyTime::min();  // each reset adds its share of a second
  base::SteadyTime last_ping_{};
  bool ping_seen_ = false;
  bool sent_since_ping_ = false;
  std::size_t data_since_ping_ = 0;
  std::uint32_t ping_offences_ = 0;
};

}  // namespace grapevine::rpc
