#include "rpc/proxy_tunnel.h"

#include <fmt/format.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <string_view>

namespace grapevine::rpc {

using base::ErrorCode;
using base::Fail;

namespace {

constexpr std::size_t kMaxAnswerBytes = 64UL << 10;
constexpr std::size_t kMaxReasonLength = 100;  // cuts the reason that a remote gives
constexpr std::string_view kAnswerEnd = "\r\n\r\n";

// "200 OK" of "HTTP/1.1 200 OK"; empty if it is another protocol.
std::string_view StatusOf(std::string_view answer) {
  const std::string_view line = answer.substr(0, answer.find('\r'));
  if (!line.starts_with("HTTP/1.") || !line.contains(' ')) return {};
  return line.substr(line.find(' ') + 1).substr(0, kMaxReasonLength);
}

}  // namespace

std::string TunnelRequest(const Proxy& proxy, const base::Endpoint& target) {
  std::string request = fmt::format("CONNECT {0} HTTP/1.1\r\nHost: {0}\r\nUser-Agent: grapevine\r\n", target);
  if (!proxy.authorization.empty()) request += fmt::format("Proxy-Authorization: {}\r\n", proxy.authorization);
  return request + "\r\n";
}

base::Result<bool> TunnelAnswer::Read(const Socket& socket) {
  std::array<char, 4096> part{};
  const auto seen = recv(socket.descriptor(), part.data(), part.size(), MSG_PEEK);
  if (seen < 0 && (errno == EAGAIN || errno == EINTR)) return false;
  if (seen < 0) return Fail(ErrorCode::kUnavailable, "connection lost: {}", std::strerror(errno));
  if (seen == 0) return Fail(ErrorCode::kUnavailable, "it hung up without an answer");
  const std::size_t before = text_.size();
  text_.append(part.data(), static_cast<std::size_t>(seen));
  const std::size_t end = text_.find(kAnswerEnd, before - std::min(before, kAnswerEnd.size() - 1));
  if (end != std::string::npos) text_.resize(end + kAnswerEnd.size());
  if (recv(socket.descriptor(), part.data(), text_.size() - before, 0) < 0) {
    return Fail(ErrorCode::kUnavailable, "connection lost: {}", std::strerror(errno));
  }
  const std::string_view status = StatusOf(text_);
  if (end == std::string::npos && text_.size() < kMaxAnswerBytes) return false;
  if (end == std::string::npos || status.empty()) return Fail(ErrorCode::kUnavailable, "its answer is not HTTP's");
  if (!status.starts_with('2')) return Fail(ErrorCode::kUnavailable, "it refuses the way: {}", status);
  return true;
}

}  // namespace grapevine::rpc
