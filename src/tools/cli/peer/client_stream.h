// A gRPC stream on which a command sends one request and reads the answers one after the other.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "client/client_connection.h"

namespace grapevine::tools {

// Calls block while they run the waiter's loop.
class ClientStream final : private base::StreamHandler {
 public:
  // `connection` must outlive the stream.
  ClientStream(ClientConnection& connection, const char* method, std::string request);
  ClientStream(const ClientStream&) = delete;
  ClientStream& operator=(const ClientStream&) = delete;

  // Waits until the request has left, or the stream is over.
  base::Result<void> Flush(base::Duration limit);
  // Returns the next answer. kTimeout: `limit` has passed; kUnavailable: the stream is over.
  base::Result<std::string> Next(base::Duration limit);
  // Ends the stream in good order, so that the server logs no warning. Further answers are dropped.
  void Close();
  // Returns the status with which the stream has ended, if it has.
  const std::optional<base::Status>& end() const { return end_; }

 private:
  void OnMessage(base::Bytes message) override { message_ = message.ToString(); }
  void OnSent(std::size_t /*count*/) override {}
  void OnHalfClose() override {}
  void OnEnd(const base::Status& status) override { end_ = status; }

  Waiter& waiter_;
  std::optional<std::string> message_;
  std::optional<base::Status> end_;
  std::unique_ptr<base::Stream> stream_;
};

}  // namespace grapevine::tools
