// Reads an HTTP response of Docker's daemon. Its status and body do not depend on how its bytes arrive.
#include "launching/docker/http_response.h"
#include "target.h"

namespace grapevine::fuzz {

namespace {

// Returns an empty text unless the response is complete.
std::string ReadInPieces(std::string_view input, std::size_t piece) {
  runtime::HttpResponseReader reader;
  std::string body;
  for (std::size_t done = 0; done < input.size() && !reader.is_complete(); done += piece) {
    const auto part = reader.Read(input.substr(done, piece));
    if (!part) return {};
    body += *part;
  }
  reader.ReadEnd();
  return reader.is_complete() ? std::to_string(reader.status()) + " " + body : std::string();
}

}  // namespace

std::vector<std::string> Seeds() {
  return {"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}", "HTTP/1.0 404 Not Found\r\n\r\nno such image",
          "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2;a=b\r\n{}\r\n0\r\nA: b\r\n\r\n"};
}

bool Fuzz(std::string_view input) {
  const std::string whole = ReadInPieces(input, input.size());
  Require(whole == ReadInPieces(input, 1 + input.size() / 16), "pieces give the same response");
  return !whole.empty();
}

}  // namespace grapevine::fuzz
