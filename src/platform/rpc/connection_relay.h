// The I/O thread's half of a ThreadedConnection (docs/internals/io-threads.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "base/crossing.h"
#include "rpc/http_connection.h"

namespace grapevine::rpc {

class ThreadedConnection;

// It runs an ordinary HttpConnection, and sends what happens there to the main loop. It is constructed on the main
// loop; all other methods and the destructor run on the I/O loop of `crossing`, which it borrows.
class ConnectionRelay final : private StreamRelay {
 public:
  // The socket is not read while the main loop has not acknowledged this much of the requests and data.
  static constexpr std::size_t kMaxUnacknowledgedBytes = 256UL << 10;

  ConnectionRelay(base::Crossing& crossing, std::weak_ptr<ThreadedConnection> owner)
      : crossing_(crossing), owner_(std::move(owner)) {}
  ~ConnectionRelay() override;

  void Start(const ConnectionSettings& settings, SecuredSocket secured, std::shared_ptr<SharedBuffers> buffers);
  void GoAway() { connection_->GoAway(); }
  void Retire();
  void OnAcknowledged(std::size_t bytes);
  Session& session() { return *connection_->session(); }

  // Streams are named by the numbers that they have on the main loop.
  void Open(std::int32_t number, std::string_view method, const base::CallOptions& options);
  // Returns null if the stream has ended.
  StreamCore* Find(std::int32_t number) const;
  void EndStream(std::int32_t number);

 private:
  class Counters;

  void OnHeaders(std::int32_t number, base::Metadata metadata) override;
  void OnData(std::int32_t number, base::ByteView data) override;
  void OnRemoteEnd(std::int32_t number, std::optional<base::Status> trailers) override;
  void OnWritten(std::int32_t number, std::size_t bytes) override;
  void OnSent(std::int32_t number, std::size_t messages) override;
  void OnEnd(std::int32_t number, base::Status status) override;

  void OnRequest(std::shared_ptr<StreamCore> stream);
  void AddStream(std::int32_t number, std::shared_ptr<StreamCore> stream);
  void CountInFlight(std::size_t bytes);
  // These call `action` on the main loop, unless the connection was closed or the stream has ended by then.
  template <typename Action>
  void ToOwner(Action action);
  template <typename Action>
  void ToStream(std::int32_t number, Action action);

  base::Crossing& crossing_;
  const std::weak_ptr<ThreadedConnection> owner_;  // It is locked only on the main loop.
  std::unordered_map<std::int32_t, std::shared_ptr<StreamCore>> streams_;
  base::Duration reported_round_trip_{};
  std::size_t unacknowledged_ = 0;
  std::size_t unasked_ = 0;  // The main loop has not been asked to acknowledge this part yet.
  std::shared_ptr<HttpConnection> connection_;
};

}  // namespace grapevine::rpc
