#include "operations/statsd_sender.h"

#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <utility>

#include "config/value.h"

namespace grapevine::runtime {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// Goes through every network in one piece.
constexpr std::size_t kDatagramBytes = 1400;

// Servers often listen by IPv4 only, and a datagram to another address is lost without a sign.
const rpc::SocketAddress& Preferred(const std::vector<rpc::SocketAddress>& addresses) {
  const auto found = std::ranges::find_if(
      addresses, [](const rpc::SocketAddress& address) { return address.storage.ss_family == AF_INET; });
  return found == addresses.end() ? addresses.front() : *found;
}

}  // namespace

StatsdSender::StatsdSender(Parts parts, config::StatsdConfig config)
    : parts_(parts),
      config_(std::move(config)),
      log_(&parts.log, "statsd"),
      process_(parts.loop.WallNow()),
      text_(config_.prefix) {
  parts_.metrics.KeepSamples();
  WaitForNext();
}

void StatsdSender::WaitForNext() {
  timer_ = parts_.loop.After(config_.write_interval, [this] { Begin(); });
}

void StatsdSender::Begin() {
  WaitForNext();
  if (sending_) End(Outcome());
  sending_ = true;
  parts_.log.ShowIn(parts_.metrics);
  lines_ = text_.Write(parts_.metrics, process_.Read(parts_.metrics));
  sent_ = 0;
  const auto server = rpc::SplitEndpoint(config_.address);
  if (!server) return End(std::unexpected(server.error()));
  resolving_ = parts_.resolvers.Run(
      base::WorkKind::kResolve, [server = *server] { return rpc::Resolve(server); },
      [this](const Result<std::vector<rpc::SocketAddress>>& addresses) {
        addresses ? Connect(*addresses) : End(std::unexpected(addresses.error()));
      });
}

void StatsdSender::Connect(const std::vector<rpc::SocketAddress>& addresses) {
  address_ = Preferred(addresses);
  auto socket = rpc::StartConnect(address_, is_stream() ? SOCK_STREAM : SOCK_DGRAM);
  if (!socket) return End(std::unexpected(socket.error()));
  socket_ = std::move(*socket);
  watch_ = parts_.loop.Watch(socket_.descriptor(), [this](base::IoReady) { Write(); });
  watch_->SetInterest(false, true);
}

void StatsdSender::Write() {
  if (const auto connected = rpc::FinishConnect(socket_, address_); !connected) return End(connected);
  while (sent_ < lines_.size()) {
    const std::string_view part = NextPart();
    const ssize_t sent = send(socket_.descriptor(), part.data(), part.size(), MSG_NOSIGNAL);
    if (sent < 0 && (errno == EAGAIN || errno == EINTR)) return;
    if (sent < 0) return End(Fail(ErrorCode::kUnavailable, "{}", std::strerror(errno)));
    sent_ += static_cast<std::size_t>(sent);
  }
  if (is_stream()) return End({});
  watch_.reset();  // whether anybody listens there shows later
}

Result<void> StatsdSender::Outcome() const {
  if (sent_ == lines_.size()) return rpc::FinishConnect(socket_, address_);
  return Fail(ErrorCode::kTimeout, "neither it nor the name server answers in this time");
}

std::string_view StatsdSender::NextPart() const {
  const std::string_view all = std::string_view(lines_).substr(sent_);
  if (is_stream() || all.size() <= kDatagramBytes) return all;
  const std::size_t last = all.rfind('\n', kDatagramBytes - 1);
  return all.substr(0, last == std::string_view::npos ? all.find('\n') + 1 : last + 1);
}

void StatsdSender::End(const Result<void>& sent) {
  sending_ = false;
  watch_.reset();
  socket_.Close();
  if (sent.has_value() != failing_) return;
  failing_ = !sent;
  if (sent) return log_.Info("metrics are sent to {} now", config_.address);
  log_.Warn("metrics are not sent to {} (metrics.statsd.address), which is tried again every {}: {}", config_.address,
            config::FormatDuration(config_.write_interval), sent.error().message);
}

}  // namespace grapevine::runtime
