#include "admin/admin_client.h"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

#include "admin/admin_protocol.h"
#include "admin/moved_socket.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr base::Duration kConnectTimeout = std::chrono::seconds(2);
constexpr base::Duration kConnectPause = std::chrono::milliseconds(50);

rpc::ClientOptions UnixOptions() {
  rpc::ClientOptions options;
  options.allow_unix = true;
  options.limits.max_receive_message_bytes = kMaxAdminAnswer;
  return options;
}

std::unexpected<base::Error> NoNode(const std::string& socket, const std::string& reason) {
  return Fail(ErrorCode::kUnavailable,
              "no peer is running: nothing answers at '{}' ({}). Start one with `grapevine node start --config "
              "core.yaml` (the installed service: `systemctl start grapevine`), or name the socket of another one with "
              "--socket, or its core.yaml with --config",
              socket, reason);
}

}  // namespace

AdminClient::AdminClient() : transport_(loop_, workers_, UnixOptions()) {}

Result<std::unique_ptr<AdminClient>> AdminClient::Connect(const std::string& socket, base::Duration patience) {
  runtime::EventLoop loop;
  const base::SteadyTime end = loop.Now() + patience;
  for (;;) {
    std::unique_ptr<AdminClient> client(new AdminClient);
    const auto dialled = client->Dial(ResolveAdminSocket(socket));
    if (dialled) return client;
    if (dialled.error().code != ErrorCode::kUnavailable || loop.Now() >= end) return std::unexpected(dialled.error());
    loop.RunUntil([] { return false; }, kConnectPause);
  }
}

Result<void> AdminClient::Dial(const std::string& socket) {
  std::error_code error;
  const bool exists = std::filesystem::exists(socket, error);
  if (error == std::errc::permission_denied) {
    return Fail(ErrorCode::kDenied,
                "the socket '{}' is accessible only to root and the peer's user: run this command as one of them",
                socket);
  }
  if (!exists) return NoNode(socket, "there is no such socket");
  std::optional<Result<std::unique_ptr<base::Connection>>> outcome;
  const auto dial =
      transport_.Dial("unix:" + socket, kConnectTimeout,
                      [&](Result<std::unique_ptr<base::Connection>> connection) { outcome = std::move(connection); });
  loop_.RunUntil([&] { return outcome.has_value(); }, kTimeout);
  if (!outcome) return NoNode(socket, "no answer");
  if (!*outcome) return NoNode(socket, outcome->error().message);
  connection_ = std::move(**outcome);
  return {};
}

Result<base::Bytes> AdminClient::Call(const char* method, base::Bytes request, base::Duration timeout) {
  std::optional<base::UnaryResult> outcome;
  const auto call = connection_->Unary(method, std::move(request), {.metadata = {}, .timeout = timeout},
                                       [&](base::UnaryResult result) { outcome = std::move(result); });
  loop_.RunUntil([&] { return outcome.has_value() || is_ended_; }, timeout * 2);
  if (!outcome && is_ended_) return Fail(ErrorCode::kCancelled, "ended");
  if (!outcome) return Fail(ErrorCode::kTimeout, "the peer does not answer");
  if (outcome->status.ok()) return std::move(outcome->response);
  const auto* const known = std::ranges::find(kAdminErrors, outcome->status.code, &AdminError::status);
  return Fail(known == kAdminErrors.end() ? ErrorCode::kInternal : known->error, "{}", outcome->status.message);
}

void AdminClient::Wait(base::Duration duration) {
  loop_.RunUntil([this] { return is_ended_; }, duration);
}

void AdminClient::EndWith(int stop, int output) {
  for (const int descriptor : {stop, output}) {
    if (descriptor < 0) continue;
    ends_.push_back(loop_.Watch(descriptor, [this](base::IoReady) {
      is_ended_ = true;
      ends_.clear();
    }));
    ends_.back()->SetInterest(descriptor == stop, false);
  }
}

}  // namespace grapevine::tools
