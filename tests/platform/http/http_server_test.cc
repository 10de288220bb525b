// Handlers that respond later. The operations endpoint's tests cover the limits and TLS.
#include "http/http_server.h"

#include <gmock/gmock.h>
#include <sys/socket.h>

#include "os/event_loop.h"
#include "rpc/socket.h"
#include "support/manual_time_loop.h"

namespace grapevine::runtime {
namespace {

class LateResponse : public ::testing::Test {
 public:
  // Sends a request, and returns when the handler has it.
  void Request() {
    server = HttpServer::Listen(manual_time, {.listen_address = "127.0.0.1:0", .connection_time = kConnectionTime},
                                [this](const base::HttpRequest& request, HttpServer::Respond given) {
                                  seen = request;
                                  respond = std::move(given);
                                  return base::Handle([this] { respond = nullptr; });
                                })
                 .value();
    client = rpc::StartConnect(rpc::ParseNumeric(rpc::SplitEndpoint(server->address()).value())->front()).value();
    watch = loop.Watch(client.descriptor(), [this](base::IoReady ready) { ready.writable ? Send() : Receive(); });
    watch->SetInterest(false, true);
    ASSERT_TRUE(Until([this] { return respond != nullptr || is_closed; }));
  }
  bool Until(const std::function<bool()>& reached) { return loop.RunUntil(reached, std::chrono::seconds(60)); }

  static constexpr base::Duration kConnectionTime = std::chrono::seconds(10);

  EventLoop loop;
  test::ManualTimeLoop manual_time{loop};
  base::HttpRequest seen;
  HttpServer::Respond respond;
  std::unique_ptr<HttpServer> server;
  rpc::Socket client;
  std::unique_ptr<base::IoWatch> watch;
  std::string received;
  bool is_closed = false;

 private:
  void Send() {
    const std::string request = "PUT /p%61th?Key=value HTTP/1.1\r\nHost: a\r\nContent-Length: 4\r\n\r\nbody";
    ASSERT_GT(send(client.descriptor(), request.data(), request.size(), MSG_NOSIGNAL), 0);
    watch->SetInterest(true, false);
  }
  void Receive() {
    char buffer[1024];
    const auto size = recv(client.descriptor(), buffer, sizeof(buffer), 0);
    if (size > 0) received.append(buffer, static_cast<std::size_t>(size));
    is_closed = size <= 0;
    watch->SetInterest(!is_closed, false);
  }
};

TEST_F(LateResponse, ReachesTheClient) {
  Request();
  EXPECT_EQ(seen.target, "/p%61th?Key=value");
  EXPECT_EQ(seen.method + seen.path + seen.arguments["Key"] + seen.headers["host"] + seen.body, "PUT/pathvalueabody");
  respond({.status = 201, .headers = {{"Location", "/there"}}, .body = "made"});
  ASSERT_TRUE(Until([this] { return is_closed; }));
  EXPECT_THAT(received, ::testing::MatchesRegex("HTTP/1.1 201.*Location: /there.*made"));
}

TEST_F(LateResponse, IsGivenUpWhenTheTimeIsOver) {
  Request();
  ASSERT_NE(respond, nullptr);
  manual_time.Advance(kConnectionTime);
  ASSERT_TRUE(Until([this] { return is_closed && server->connections() == 0; }));
  EXPECT_EQ(respond, nullptr);
}

TEST_F(LateResponse, IsGivenUpWhenTheServerGoes) {
  Request();
  server.reset();
  EXPECT_EQ(respond, nullptr);
  EXPECT_TRUE(Until([this] { return is_closed; }));
}

}  // namespace
}  // namespace grapevine::runtime
