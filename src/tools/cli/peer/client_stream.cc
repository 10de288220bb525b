#include "cli/peer/client_stream.h"

#include <chrono>
#include <utility>

#include "cli/peer/go_format.h"

namespace grapevine::tools {

ClientStream::ClientStream(ClientConnection& connection, const char* method, std::string request)
    : waiter_(connection.waiter()), stream_(connection.connection().Open(method, {})) {
  stream_->SetHandler(*this);
  stream_->Send(base::Bytes(std::move(request)));
  stream_->Read(1);
}

base::Result<void> ClientStream::Flush(base::Duration limit) {
  return waiter_.Until([&] { return end_ || stream_->unsent() == 0; }, limit, "a request to leave");
}

base::Result<std::string> ClientStream::Next(base::Duration limit) {
  GRAPEVINE_TRY(waiter_.Until([&] { return message_ || end_; }, limit, "an answer"));
  if (!message_) return base::Fail(base::ErrorCode::kUnavailable, "{}", end_->ok() ? "EOF" : GoText(*end_));
  if (!end_) stream_->Read(1);
  return *std::exchange(message_, std::nullopt);
}

void ClientStream::Close() {
  constexpr base::Duration kPatience = std::chrono::seconds(1);
  if (!end_) stream_->HalfClose();
  while (Next(kPatience)) {
  }
}

}  // namespace grapevine::tools
