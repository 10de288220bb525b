// Reads a proxy's answer from a socket pair, in pieces whose size the first byte gives. Only a complete answer with a
// status of success opens the tunnel, and what follows stays in the socket.
#include <sys/socket.h>

#include <array>

#include "rpc/proxy_tunnel.h"
#include "target.h"

namespace grapevine::fuzz {

std::vector<std::string> Seeds() {
  return {"\x02HTTP/1.1 200 OK\r\n\r\nserver", "\xffHTTP/1.0 200 Connection established\r\nVia: proxy\r\n\r\n\r\n\r\n"};
}

bool Fuzz(std::string_view input) {
  if (input.empty()) return false;
  const std::size_t piece_bytes = static_cast<unsigned char>(input[0]) + 1U;
  input = input.substr(1, 64UL << 10);  // A longer answer is refused.
  std::array<int, 2> ends{};
  Require(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()) == 0, "a socket pair can be created");
  const rpc::Socket client(ends[0]);
  rpc::Socket proxy(ends[1]);
  rpc::TunnelAnswer answer;
  base::Result<bool> is_open = answer.Read(client);
  std::size_t sent = 0;
  while (is_open && !*is_open && sent < input.size()) {
    const std::string_view piece = input.substr(sent, piece_bytes);
    Require(send(proxy.descriptor(), piece.data(), piece.size(), 0) == std::ssize(piece), "the socket has room");
    sent += piece.size();
    is_open = answer.Read(client);
  }
  proxy.Close();
  if (is_open && !*is_open) is_open = answer.Read(client);

  const std::size_t end = input.find("\r\n\r\n");
  const std::string_view line = input.substr(0, input.find('\r'));
  const bool is_success =
      end != std::string_view::npos && line.starts_with("HTTP/1.") && line.substr(line.find(' ') + 1).starts_with('2');
  Require(is_open.has_value() == is_success, "the pieces do not change the result");
  if (!is_open) {
    Require(is_open.error().message.size() < 200, "the error is short");
    return false;
  }
  std::string rest(piece_bytes, '\0');
  rest.resize(recv(client.descriptor(), rest.data(), rest.size(), 0));
  Require(*is_open && rest == input.substr(0, sent).substr(end + 4), "the server's bytes stay in the socket");
  return true;
}

}  // namespace grapevine::fuzz
