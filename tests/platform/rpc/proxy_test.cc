// Who is reached through an HTTP proxy, as Go's programs decide it, and the way through one.
#include "rpc/proxy.h"

#include <gmock/gmock.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <memory>
#include <string>
#include <vector>

#include "rpc/raw_peer.h"
#include "rpc/rpc_fixture.h"

namespace grapevine::rpc {
namespace {

using ::testing::HasSubstr;

bool UsesProxy(const std::string& no_proxy, const std::string& host, const std::string& port = "7051") {
  return ProxyRules::Parse("http://proxy:3128", no_proxy).value().For(host, port) != nullptr;
}

TEST(ProxyRules, ThisMachineIsNeverReachedThroughAProxy) {
  for (const char* host : {"localhost", "127.0.0.1", "127.8.8.8", "::1"}) EXPECT_FALSE(UsesProxy("", host)) << host;
  for (const char* host : {"peer0", "10.0.0.1", "128.0.0.1", "fe80::1"}) EXPECT_TRUE(UsesProxy("", host)) << host;
}

TEST(ProxyRules, NoProxyNamesHostsDomainsAndNetworks) {
  struct Row {
    std::string no_proxy;
    std::vector<std::string> straight;
    std::vector<std::string> proxied;
  };
  const std::vector<Row> rows = {
      {"example.com", {"example.com", "peer0.example.com", "PEER0.Example.COM"}, {"myexample.com", "com"}},
      {".example.com", {"peer0.example.com"}, {"example.com"}},
      {"*.example.com", {"peer0.example.com"}, {"example.com"}},
      {"Peer0", {"peer0"}, {"peer1"}},
      {" a , b ,,", {"a", "b"}, {"c"}},
      {"10.0.0.0/8", {"10.1.2.3", "::ffff:10.1.2.3"}, {"11.0.0.1", "peer0"}},
      {"10.0.0.0/9", {"10.127.0.1"}, {"10.128.0.1"}},
      {"0.0.0.0/0", {"8.8.8.8"}, {"2001:db8::1"}},
      {"2001:db8::/32", {"2001:db8::1"}, {"2001:db9::1"}},
      {"10.0.0.1,2001:db8::7", {"10.0.0.1", "2001:db8::7"}, {"10.0.0.2", "2001:db8::8"}},
      {"10.0.0.0/33,10.0.0.0/x", {}, {"10.0.0.1"}},
      {"*", {"peer0", "10.0.0.1"}, {}},
      {"a,*", {"b"}, {}},
  };
  for (const Row& row : rows) {
    for (const auto& host : row.straight) EXPECT_FALSE(UsesProxy(row.no_proxy, host)) << row.no_proxy << " " << host;
    for (const auto& host : row.proxied) EXPECT_TRUE(UsesProxy(row.no_proxy, host)) << row.no_proxy << " " << host;
  }
  for (const auto& [entry, host] : std::vector<std::pair<std::string, std::string>>{
           {"peer0:7051", "peer0"}, {"10.0.0.1:7051", "10.0.0.1"}, {"[2001:db8::7]:7051", "2001:db8::7"}}) {
    EXPECT_FALSE(UsesProxy(entry, host)) << entry;
    EXPECT_TRUE(UsesProxy(entry, host, "7052")) << entry;
  }
}

TEST(ProxyRules, TheProxyIsAUrlOrAnEndpoint) {
  const auto parse = [](const char* url) { return ProxyRules::Parse(url, "").value().proxy().value(); };
  for (const char* url : {"proxy:3128", "http://proxy:3128", "HTTP://proxy:3128/", "https://proxy:3128/path"}) {
    EXPECT_EQ(parse(url).endpoint, "proxy:3128") << url;
    EXPECT_EQ(parse(url).authorization, "") << url;
  }
  EXPECT_EQ(parse("http://[2001:db8::1]:3128").endpoint, "[2001:db8::1]:3128");
  EXPECT_EQ(parse("http://me:p%40ss@proxy:3128").endpoint, "proxy:3128");
  EXPECT_EQ(parse("http://me:p%40ss@proxy:3128").authorization, "Basic bWU6cEBzcw==");
  // What is no escape stays, and so does a plus sign.
  EXPECT_EQ(parse("http://a+b%2:%zz%4@proxy:3128").authorization, "Basic YStiJTI6JXp6JTQ=");
  EXPECT_FALSE(ProxyRules::Parse("", "").value().proxy().has_value());
  for (const char* url : {"http://proxy", "http://", "http://:3128", "proxy", "socks5://proxy:1080"}) {
    EXPECT_FALSE(ProxyRules::Parse(url, "").has_value()) << url;
  }
}

// Answers with `answer`, and if that grants the way, carries everything to and fro.
class TestProxy {
 public:
  TestProxy(base::IoLoop& loop, std::string answer, int target)
      : loop_(loop), answer_(std::move(answer)), target_(target), listener_(loop, [this](int descriptor) {
          client_ = descriptor;
          client_watch_ = loop_.Watch(client_, [this](base::IoReady) { OnClient(); });
          client_watch_->SetInterest(true, false);
        }) {}
  ~TestProxy() {
    client_watch_.reset();
    server_watch_.reset();
    if (client_ >= 0) close(client_);
    if (server_ >= 0) close(server_);
  }

  std::string url() const { return "http://me:secret@127.0.0.1:" + std::to_string(listener_.port()); }
  const std::string& request() const { return request_; }

 private:
  static std::string Receive(int from) {
    char buffer[16384];
    const auto size = recv(from, buffer, sizeof(buffer), 0);
    return {buffer, size > 0 ? static_cast<std::size_t>(size) : 0};
  }
  static void Send(int to, const std::string& bytes) {
    EXPECT_EQ(send(to, bytes.data(), bytes.size(), MSG_NOSIGNAL), std::ssize(bytes));
  }

  void OnClient() {
    const std::string bytes = Receive(client_);
    if (bytes.empty()) return client_watch_->SetInterest(false, false);
    if (server_ >= 0) return Send(server_, bytes);
    request_ += bytes;
    if (!request_.ends_with("\r\n\r\n")) return;
    if (!answer_.contains(" 200")) return Send(client_, answer_);
    server_ = ConnectTo(target_);
    server_watch_ = loop_.Watch(server_, [this](base::IoReady) { OnServer(); });
    server_watch_->SetInterest(true, false);
  }
  // The server's first bytes come right behind the answer.
  void OnServer() {
    const std::string bytes = Receive(server_);
    if (bytes.empty()) return server_watch_->SetInterest(false, false);
    Send(client_, std::exchange(answer_, "") + bytes);
  }

  base::IoLoop& loop_;
  std::string answer_;
  int target_;
  int client_ = -1;
  int server_ = -1;
  std::unique_ptr<base::IoWatch> client_watch_;
  std::unique_ptr<base::IoWatch> server_watch_;
  std::string request_;
  RawListener listener_;
};

class ProxyTest : public RpcFixture {
 protected:
  ProxyTest() : server_(Listen(PlainServer())), service_(*server_) {}

  // Nobody but the proxy knows who this is.
  static constexpr const char* kTarget = "orderer.invalid:7050";

  static ClientOptions Through(const TestProxy& proxy) {
    ClientOptions options = PlainClient();
    options.proxies = ProxyRules::Parse(proxy.url(), "").value();
    return options;
  }

  std::unique_ptr<GrpcServer> server_;
  TestService service_;
  std::unique_ptr<base::Transport> transport_;
};

TEST_F(ProxyTest, CallsGoThroughTheProxy) {
  const TestProxy proxy(loop_, "HTTP/1.1 200 Connection established\r\nVia: test\r\n\r\n", PortOf(server_->address()));
  transport_ = Transport(Through(proxy));
  const auto connection = TryDial(*transport_, kTarget);
  ASSERT_TRUE(connection) << connection.error().message;
  EXPECT_EQ(proxy.request(),
            "CONNECT orderer.invalid:7050 HTTP/1.1\r\nHost: orderer.invalid:7050\r\nUser-Agent: grapevine\r\n"
            "Proxy-Authorization: Basic bWU6c2VjcmV0\r\n\r\n");
  ExpectEcho(**connection);
  EXPECT_FALSE(transport_->LookUp(kTarget, kPatience, [](const auto&) {})) << "the proxy looks it up";
}

TEST_F(ProxyTest, ARefusalIsToldWithItsReason) {
  const TestProxy proxy(loop_, "HTTP/1.1 407 Proxy Authentication Required\r\n\r\n", 0);
  const auto refused = TryDialOnce(Through(proxy), kTarget);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().message, HasSubstr("through the proxy 127.0.0.1:"));
  EXPECT_THAT(refused.error().message, HasSubstr("it refuses the way: 407 Proxy Authentication Required"));
}

TEST_F(ProxyTest, WhatIsNoProxyIsToldApart) {
  const TestProxy proxy(loop_, "220 mail.example.com ESMTP\r\n\r\n", 0);
  const auto refused = TryDialOnce(Through(proxy), kTarget);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().message, HasSubstr("its answer is not HTTP's"));
}

}  // namespace
}  // namespace grapevine::rpc
