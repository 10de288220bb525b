#include "launching/docker/http_response.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace grapevine::runtime {
namespace {

// Returns "STATUS BODY", "incomplete" or the error.
std::string ReadResponseInPieces(std::string_view text, std::size_t size) {
  HttpResponseReader reader;
  std::string body;
  for (std::size_t at = 0; at < text.size(); at += size) {
    const auto piece = reader.Read(text.substr(at, size));
    if (!piece) return piece.error().message;
    body += *piece;
  }
  reader.ReadEnd();
  return reader.is_complete() ? std::to_string(reader.status()) + " " + body : "incomplete";
}

TEST(HttpResponseReaderTest, ReadsEachFramingInPiecesOfEverySize) {
  const std::pair<std::string, std::string> cases[] = {
      {"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello, more", "200 hello"},
      {"HTTP/1.1 404 No\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nhe\r\n3\r\nllo\r\n0\r\n\r\n", "404 hello"},
      {"HTTP/1.1 200 OK\r\n\r\nuntil the end", "200 until the end"},
      {"HTTP/1.1 204 No Content\r\n\r\n", "204 "},
      {"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhe", "incomplete"},
      {"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nhe\r\n", "incomplete"},
      {"HTTP/1.1 200", "incomplete"},
      {"SSH-2.0-server\r\n\r\n", "the answer is not HTTP/1.1: bad version"}};
  for (const auto& [text, expected] : cases) {
    for (std::size_t size = 1; size <= text.size(); ++size)
      EXPECT_EQ(ReadResponseInPieces(text, size), expected) << size;
  }
}

TEST(HttpResponseReaderTest, LimitsEverythingButTheBody) {
  const std::string large(9'000'000, 'a');  // NOLINT(bugprone-string-constructor): Beast's own limit is 8 MiB.
  EXPECT_TRUE(ReadResponseInPieces("HTTP/1.1 200 OK\r\nContent-Length: 9000000\r\n\r\n" + large, 100'000) ==
              "200 " + large);
  for (const char* start :
       {"Name: ", "Transfer-Encoding: chunked\r\n\r\n1;", "Transfer-Encoding: chunked\r\n\r\n0\r\nName: "}) {
    // Recent versions of Beast have a lower limit of their own for a chunk's extension.
    EXPECT_THAT(ReadResponseInPieces(std::string("HTTP/1.1 200 OK\r\n") + start + large, 100'000),
                ::testing::MatchesRegex("the answer is not HTTP/1.1: (header limit exceeded|bad chunk extension)"));
  }
}

}  // namespace
}  // namespace grapevine::runtime
