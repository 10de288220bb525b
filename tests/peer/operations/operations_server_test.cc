// The operations endpoint on loopback, with raw sockets and curl as clients.
#include "operations/operations_server.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/fsuid.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdlib>
#include <nlohmann/json.hpp>

#include "base/access_table.h"
#include "os/event_loop.h"
#include "rpc/socket.h"
#include "runtime/curl.h"
#include "runtime/operations_peer.h"
#include "support/fixtures.h"
#include "support/manual_time_loop.h"

namespace grapevine::runtime {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::StartsWith;

constexpr base::Duration kPatience = 60s;
constexpr char kTlsFolder[] = "crypto/peerOrganizations/org1.example.com/peers/peer0.org1.example.com/tls/";
constexpr char kOtherTlsFolder[] = "crypto/peerOrganizations/org2.example.com/peers/peer0.org2.example.com/tls/";

// A client that sends what it is told and keeps what comes back.
class RawClient {
 public:
  RawClient(EventLoop& loop, const base::Endpoint& endpoint, const std::string& own_host = "127.0.0.1")
      : socket_(socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)) {
    const auto own = rpc::ParseNumeric({.host = own_host, .port = "0"}).value().front();
    const auto server = rpc::ParseNumeric(rpc::SplitEndpoint(endpoint).value()).value().front();
    EXPECT_EQ(bind(socket_.descriptor(), own.raw(), own.size), 0);
    EXPECT_TRUE(connect(socket_.descriptor(), server.raw(), server.size) == 0 || errno == EINPROGRESS);
    watch_ = loop.Watch(socket_.descriptor(), [this](base::IoReady ready) { OnReady(ready); });
    watch_->SetInterest(true, true);
  }
  void Send(const std::string& bytes) {
    unsent_ += bytes;
    watch_->SetInterest(true, true);
  }

  std::string received;
  bool closed = false;

 private:
  void OnReady(base::IoReady ready) {
    if (ready.writable && !unsent_.empty()) {
      const auto sent = send(socket_.descriptor(), unsent_.data(), unsent_.size(), MSG_NOSIGNAL);
      if (sent > 0) unsent_.erase(0, static_cast<std::size_t>(sent));
    }
    watch_->SetInterest(!closed, !closed && !unsent_.empty());
    char buffer[65536];
    const auto size = recv(socket_.descriptor(), buffer, sizeof(buffer), MSG_DONTWAIT);
    if (size > 0) received.append(buffer, static_cast<std::size_t>(size));
    if (size == 0 || (size < 0 && errno != EAGAIN)) {
      closed = true;
      watch_->SetInterest(false, false);
    }
  }

  rpc::Socket socket_;
  std::unique_ptr<base::IoWatch> watch_;
  std::string unsent_;
};

class OperationsServerTest : public ::testing::Test {
 protected:
  void Start(OperationsOptions options = {}) {
    options.listen_address = "127.0.0.1:0";
    auto server = OperationsServer::Listen(*server_loop_, std::move(options), Sources());
    ASSERT_TRUE(server.has_value()) << server.error().message;
    server_ = std::move(*server);
  }
  OperationsSources Sources() {
    return {.metrics = metrics_,
            .show_metrics = show_metrics_,
            .log = log_,
            .check_health = [this] { return failed_; },
            .version = "1.2.3",
            .commit = "abcdef0",
            .network = network_,
            .find_troubles = [] { return std::vector<FailedCheck>{{.component = "delivery", .reason = "no orderer"}}; },
            .transactions = [](std::string_view) { return "[]"; },
            .check_readiness = [] { return std::vector<FailedCheck>{{.component = "catchup", .reason = "slow"}}; },
            .network_without_log = network_without_log_};
  }
  bool Until(const std::function<bool()>& done) { return loop_.RunUntil(done, kPatience); }
  // The whole answer to one request.
  std::string Ask(const std::string& request) {
    RawClient client(loop_, server_->address(), client_host_);
    client.Send(request);
    EXPECT_TRUE(Until([&] { return client.closed; })) << request;
    return client.received;
  }
  std::string Get(const std::string& path) { return Ask("GET " + path + " HTTP/1.1\r\nHost: node\r\n\r\n"); }
  std::string PutSpec(const std::string& body) {
    return Ask(fmt::format("PUT /logspec HTTP/1.1\r\nHost: node\r\nContent-Length: {}\r\n\r\n{}", body.size(), body));
  }
  static nlohmann::json BodyOf(const std::string& answer) {
    return nlohmann::json::parse(answer.substr(answer.find("\r\n\r\n") + 4), nullptr, false);
  }

  std::string Curl(const std::string& arguments, const std::string& path) {
    const std::string port = server_->address().substr(server_->address().rfind(':') + 1);
    return test::RunCurl(loop_, fmt::format("--resolve {0}:{1}:127.0.0.1 {2} https://{0}:{1}{3}",
                                            "peer0.org1.example.com", port, arguments, path));
  }
  static OperationsOptions SecureOptions(bool require) {
    OperationsOptions options;
    const std::string folder = kTlsFolder;
    options.tls = OperationsTls{.identity = rpc::TlsIdentity::FromPem(testing::ReadFixture(folder + "server.crt"),
                                                                      testing::ReadFixture(folder + "server.key"))
                                                .value(),
                                .client_cas = {testing::ReadFixture(std::string(kTlsFolder) + "ca.crt")},
                                .require_client_certificate = require};
    return options;
  }
  static std::string CurlTls(const char* client_folder = nullptr) {
    std::string arguments = "--cacert " + testing::FixturePath(std::string(kTlsFolder) + "ca.crt");
    if (client_folder != nullptr) {
      const std::string folder = testing::FixturePath(client_folder);
      arguments += fmt::format(" --cert {0}server.crt --key {0}server.key", folder);
    }
    return arguments;
  }
  std::uint64_t Refused(const std::string& reason) const {
    return metrics_.CounterValue("operations_refused", {{"reason", reason}});
  }

  EventLoop loop_;
  test::ManualTimeLoop manual_time_{loop_};
  base::IoLoop* server_loop_ = &loop_;
  base::Metrics metrics_;
  std::string written_;
  LogOutput log_{{.write = [this](std::string_view line) { written_ += line; }}};
  std::string client_host_ = "127.0.0.1";
  bool show_metrics_ = true;
  std::vector<FailedCheck> failed_;
  std::function<std::string(std::string_view)> network_;
  std::function<std::string(std::string_view)> network_without_log_;
  std::unique_ptr<OperationsServer> server_;
};

TEST_F(OperationsServerTest, MetricsInPrometheusFormat) {
  metrics_.GetCounter("gossip_comm_messages_sent", "Messages sent").Add(7);
  Start();
  const std::string answer = Get("/metrics");
  EXPECT_THAT(answer, StartsWith("HTTP/1.1 200 OK\r\n"));
  EXPECT_THAT(answer, HasSubstr("Content-Type: text/plain; version=0.0.4; charset=utf-8\r\n"));
  EXPECT_THAT(answer, HasSubstr("\r\n\r\n# HELP "));
  EXPECT_THAT(answer, HasSubstr("# HELP gossip_comm_messages_sent Messages sent\n"));
  EXPECT_THAT(answer, HasSubstr("gossip_comm_messages_sent 7\n"));
}

// As from Fabric's peers: memory and file descriptors are panels of every dashboard.
TEST_F(OperationsServerTest, MetricsOfTheProcessAndItsLog) {
  const base::Logger logger(&log_, "gossip");
  logger.Warn("one line");
  logger.Debug("which nobody wants");
  Start();
  const std::string answer = Get("/metrics");
  const auto value_of = [&](const std::string& name) {
    const std::size_t found = answer.find("\n" + name + " ");
    return found == std::string::npos ? -1 : std::strtod(answer.c_str() + found + name.size() + 2, nullptr);
  };
  EXPECT_EQ(value_of(R"(fabric_version{version="1.2.3"})"), 1);
  EXPECT_EQ(value_of(R"(logging_entries_checked{level="warn"})"), 1);
  EXPECT_EQ(value_of(R"(logging_entries_written{level="warn"})"), 1);
  EXPECT_EQ(value_of(R"(logging_entries_checked{level="debug"})"), 0);
  EXPECT_GT(value_of("process_resident_memory_bytes"), 1e6);
  EXPECT_GT(value_of("process_resident_memory_file_bytes"), 1e6);
  EXPECT_LT(value_of("process_resident_memory_file_bytes"), value_of("process_resident_memory_bytes"));
  EXPECT_GT(value_of("process_virtual_memory_bytes"), value_of("process_resident_memory_bytes"));
  EXPECT_GT(value_of("process_open_fds"), 3);
  EXPECT_GT(value_of("process_max_fds"), value_of("process_open_fds"));
  EXPECT_GE(value_of("process_cpu_seconds_total"), 0);
  EXPECT_GE(value_of("go_threads"), 1);
  const double now = std::chrono::duration<double>(loop_.WallNow().time_since_epoch()).count();
  EXPECT_NEAR(value_of("process_start_time_seconds"), now, 3600);
  EXPECT_LE(value_of("process_start_time_seconds"), now + 1);
}

TEST_F(OperationsServerTest, MetricsOfAnotherProviderAreNotShown) {
  show_metrics_ = false;
  Start();
  const std::string answer = Get("/metrics");
  EXPECT_THAT(answer, StartsWith("HTTP/1.1 404 "));
  EXPECT_THAT(answer, HasSubstr("set metrics.provider to prometheus"));
}

TEST_F(OperationsServerTest, LargeAnswersArriveWhole) {
  for (int i = 0; i < 20000; ++i) metrics_.GetCounter("many", "Many", {{"i", std::to_string(i)}}).Add();
  Start();
  const std::string answer = Get("/metrics");
  EXPECT_GT(answer.size(), 300'000U);
  EXPECT_THAT(answer, HasSubstr("many{i=\"9999\"} 1\n"));
  EXPECT_THAT(answer, HasSubstr("Content-Length: " + std::to_string(answer.size() - answer.find("\r\n\r\n") - 4)));
}

TEST_F(OperationsServerTest, HealthIsOkOrNamesWhatFailed) {
  Start();
  std::string answer = Get("/healthz");
  EXPECT_THAT(answer, StartsWith("HTTP/1.1 200 OK\r\n"));
  EXPECT_THAT(answer, HasSubstr("Content-Type: application/json\r\n"));
  EXPECT_EQ(BodyOf(answer)["status"], "OK");
  EXPECT_THAT(BodyOf(answer)["time"].get<std::string>(), ::testing::ContainsRegex("^20..-..-..T..:..:...*Z$"));

  failed_ = {{.component = "ledger", .reason = "the disk is full"}};
  answer = Get("/healthz");
  EXPECT_THAT(answer, StartsWith("HTTP/1.1 503 "));
  EXPECT_EQ(BodyOf(answer)["status"], "Service Unavailable");
  EXPECT_EQ(BodyOf(answer)["failed_checks"].dump(), R"([{"component":"ledger","reason":"the disk is full"}])");
}

TEST_F(OperationsServerTest, TroublesHaveAPathOfTheirOwn) {
  Start();
  EXPECT_THAT(Get("/healthz"), StartsWith("HTTP/1.1 200 "));
  const std::string answer = Get("/troubles");
  EXPECT_THAT(answer, StartsWith("HTTP/1.1 503 "));
  EXPECT_EQ(BodyOf(answer)["failed_checks"].dump(), R"([{"component":"delivery","reason":"no orderer"}])");
}

TEST_F(OperationsServerTest, Version) {
  Start();
  EXPECT_EQ(BodyOf(Get("/version")).dump(), R"({"CommitSHA":"abcdef0","Version":"1.2.3"})");
}

TEST_F(OperationsServerTest, LogLevelsAreReadAndChanged) {
  Start();
  EXPECT_EQ(BodyOf(Get("/logspec")).dump(), R"({"spec":"info"})");
  EXPECT_THAT(PutSpec(R"({"spec":"gossip=debug:warn"})"), StartsWith("HTTP/1.1 204 "));
  EXPECT_TRUE(log_.Enabled(base::LogLevel::kDebug, "gossip.comm"));
  EXPECT_FALSE(log_.Enabled(base::LogLevel::kInfo, "msp"));
  EXPECT_EQ(BodyOf(Get("/logspec")).dump(), R"({"spec":"gossip=debug:warn"})");
}

// As Fabric reads the body.
TEST_F(OperationsServerTest, ABodyWithoutLevelsMeansTheDefault) {
  Start();
  for (const char* body : {"{}", R"({"spec":null})", R"({"spec":""})", R"({"level":"warn"})"}) {
    EXPECT_THAT(PutSpec(R"({"Spec":"debug"})"), StartsWith("HTTP/1.1 204 "));
    EXPECT_EQ(log_.spec().ToString(), "debug");
    EXPECT_THAT(PutSpec(body), StartsWith("HTTP/1.1 204 ")) << body;
    EXPECT_EQ(log_.spec().ToString(), "info") << body;
  }
}

TEST_F(OperationsServerTest, WrongLogLevelsChangeNothing) {
  Start();
  const std::string answer = PutSpec(R"({"spec":"gossip=loud"})");
  EXPECT_THAT(answer, StartsWith("HTTP/1.1 400 "));
  EXPECT_THAT(BodyOf(answer)["error"].get<std::string>(), HasSubstr("bad segment 'gossip=loud'"));
  for (const char* body : {"", "{", "[]", R"("debug")", R"({"spec":1})"}) {
    EXPECT_THAT(PutSpec(body), StartsWith("HTTP/1.1 400 ")) << body;
  }
  EXPECT_EQ(log_.spec().ToString(), "info");
  EXPECT_EQ(Refused("malformed_logspec"), 6U);
}

TEST_F(OperationsServerTest, AnotherUserOfTheMachineCannotChangeLogLevels) {
  if (geteuid() != 0) GTEST_SKIP() << "only root can act as another user";
  const auto ask_as_nobody = [&](std::string_view method) {
    constexpr uid_t kNobody = 65534;
    setfsuid(kNobody);
    RawClient client(loop_, server_->address());
    setfsuid(0);
    client.Send(fmt::format("{} /logspec HTTP/1.1\r\nHost: node\r\nContent-Length: 16\r\n\r\n{}", method,
                            R"({"spec":"debug"})"));
    EXPECT_TRUE(Until([&] { return client.closed; }));
    return client.received;
  };
  Start();
  EXPECT_THAT(ask_as_nobody("PUT"), ::testing::AllOf(StartsWith("HTTP/1.1 401 "), HasSubstr("sudo")));
  EXPECT_EQ(Refused("other_user"), 1U);
  EXPECT_EQ(BodyOf(ask_as_nobody("GET"))["spec"], "info");
  EXPECT_THAT(PutSpec(R"({"spec":"warn"})"), StartsWith("HTTP/1.1 204 "));

  Start({.tls = {}, .limits = {}, .trust_all_hosts = true});
  EXPECT_THAT(ask_as_nobody("PUT"), StartsWith("HTTP/1.1 204 "));
  EXPECT_EQ(BodyOf(Get("/logspec"))["spec"], "debug");
}

TEST_F(OperationsServerTest, PageWithItsData) {
  network_ = [](std::string_view since) { return "\"since " + std::string(since) + "\""; };
  Start();
  const std::string page = Get("/");
  EXPECT_THAT(page, StartsWith("HTTP/1.1 200 OK\r\n"));
  EXPECT_THAT(page, HasSubstr("Content-Type: text/html; charset=utf-8\r\n"));
  EXPECT_THAT(page, HasSubstr("Content-Security-Policy: default-src 'none'; script-src 'sha256-"));
  EXPECT_THAT(page, EndsWith("</html>\n"));
  EXPECT_EQ(BodyOf(Get("/network.json")), "since ");
  EXPECT_EQ(BodyOf(Get("/network.json?since=12-3")), "since 12-3");
  EXPECT_THAT(Ask("POST / HTTP/1.1\r\nHost: node\r\nContent-Length: 0\r\n\r\n"), StartsWith("HTTP/1.1 405 "));
}

TEST_F(OperationsServerTest, TransactionsAreShownOnlyUnderALoopbackName) {
  network_ = [](std::string_view) { return "{}"; };
  Start();
  for (int round = 0; round < 2; ++round) {
    EXPECT_THAT(Get("/transactions.json"), EndsWith("\r\nnull"));
    EXPECT_THAT(Ask("GET /transactions.json HTTP/1.1\r\nHost: localhost:1\r\n\r\n"), EndsWith("\r\n[]"));
  }
}

TEST_F(OperationsServerTest, AForeignHostNameGetsThePageWithoutTheLog) {
  network_ = [](std::string_view) { return "all"; };
  network_without_log_ = [](std::string_view) { return "no log"; };
  const auto under = [&](const std::string& host) {
    return Ask("GET /network.json HTTP/1.1\r\nHost: " + host + "\r\n\r\n");
  };
  Start();
  for (const char* host : {"localhost", "LOCALHOST:1", "127.0.0.1:9443", "[::1]", "[::1]:1"})
    EXPECT_THAT(under(host), EndsWith("all")) << host;
  for (const char* host : {"node", "localhost.example:1", "127.0.0.1.example", "80"})
    EXPECT_THAT(under(host), EndsWith("no log")) << host;
  Start({.tls = {}, .limits = {}, .trust_all_hosts = true});
  EXPECT_THAT(under("node"), EndsWith("all"));
  Start(SecureOptions(false));
  EXPECT_EQ(Curl(CurlTls(kTlsFolder), "/network.json"), "all 200");
}

TEST_F(OperationsServerTest, EachRouteHasTheAudienceAndTheLimitOfItsRow) {
  network_ = [](std::string_view) { return "{}"; };
  for (const base::AccessRule& rule : base::AccessRules()) {
    if (rule.listener != base::Listener::kOperations) continue;
    const std::string path(rule.path);
    SCOPED_TRACE(path);
    Start({.tls = {}, .limits = {.max_body_bytes = 1UL << 20}});
    client_host_ = "127.0.0.1";
    EXPECT_THAT(Get(path), ::testing::AnyOf(StartsWith("HTTP/1.1 200 "), StartsWith("HTTP/1.1 503 ")));
    // The answer does not wait for the body.
    EXPECT_THAT(Ask(fmt::format("PUT {} HTTP/1.1\r\nHost: node\r\nContent-Length: {}\r\n\r\n", path,
                                rule.max_request_bytes + 1)),
                ::testing::AllOf(StartsWith("HTTP/1.1 413 "),
                                 HasSubstr(fmt::format("limit is {} bytes", rule.max_request_bytes))));
    client_host_ = "127.0.0.2";
    EXPECT_EQ(Get(path).starts_with("HTTP/1.1 401 "), rule.audience == base::Audience::kOperators);
    Start(SecureOptions(false));
    EXPECT_EQ(Curl(CurlTls(), path).ends_with(" 401"), rule.audience != base::Audience::kAnyone);
  }
}

TEST_F(OperationsServerTest, DeeplyNestedLogLevelsDoNotOverflowTheStack) {
  const std::string body = R"({"a":)" + std::string(100'000, '[') + std::string(100'000, ']') + R"(,"spec":"info"})";
  OperationsHandler handler(loop_, Sources());
  EXPECT_EQ(handler.Handle({.method = "PUT", .path = "/logspec", .body = body}).status, 204U);
}

TEST_F(OperationsServerTest, CbcIsRefused) {
  Start(SecureOptions(false));
  const std::string offer = CurlTls() + " --tls-max 1.2 --ciphers ECDHE-ECDSA-AES128-";
  EXPECT_THAT(Curl(offer + "SHA", "/version"), EndsWith(" 000"));
  EXPECT_THAT(Curl(offer + "GCM-SHA256", "/version"), EndsWith(" 200"));
}

TEST_F(OperationsServerTest, OtherPathsAndMethodsAreRefused) {
  Start();
  EXPECT_THAT(Get("/"), StartsWith("HTTP/1.1 404 "));
  EXPECT_THAT(Get("/metrics/x"), StartsWith("HTTP/1.1 404 "));
  EXPECT_EQ(Refused("unknown_path"), 2U);
  const std::string answer = Ask("POST /healthz HTTP/1.1\r\nHost: node\r\nContent-Length: 2\r\n\r\nhi");
  EXPECT_THAT(answer, StartsWith("HTTP/1.1 405 "));
  EXPECT_THAT(answer, HasSubstr("Allow: GET, HEAD\r\n"));
  EXPECT_THAT(Ask("DELETE /logspec HTTP/1.1\r\nHost: node\r\n\r\n"), HasSubstr("Allow: GET, HEAD, PUT\r\n"));
  EXPECT_EQ(Refused("wrong_method"), 2U);
}

TEST_F(OperationsServerTest, LongBodiesAndHeadsAreRefused) {
  Start();
  EXPECT_THAT(PutSpec(R"({"spec":")" + std::string(10000, 'a') + R"(=info"})"), StartsWith("HTTP/1.1 413 "));
  EXPECT_EQ(Refused("body_too_large"), 1U);
  const std::string head = "GET /version HTTP/1.1\r\nHost: node\r\nX: " + std::string(100'000, 'x') + "\r\n\r\n";
  EXPECT_THAT(Ask(head), ::testing::Not(StartsWith("HTTP/1.1 200 ")));
  EXPECT_THAT(Ask(std::string(1000, '\xff') + "\r\n\r\n"), ::testing::Not(StartsWith("HTTP/1.1 200 ")));
}

// A slow or hostile client cannot hold up the node: events of the loop go on, others are answered, and its time ends.
TEST_F(OperationsServerTest, ClientsThatAreSlowHoldUpNobody) {
  OperationsOptions options;
  options.limits.connection_time = 500ms;
  options.limits.max_connections = 4;
  server_loop_ = &manual_time_;
  Start(std::move(options));
  // Given as many clients as fit, that never finish what they say.
  std::vector<std::unique_ptr<RawClient>> slow;
  for (int i = 0; i < 4; ++i) {
    slow.push_back(std::make_unique<RawClient>(loop_, server_->address()));
    slow.back()->Send(i % 2 == 0 ? "GET /version HTT"
                                 : "PUT /logspec HTTP/1.1\r\nHost: node\r\nContent-Length: 99\r\n\r\n{");
  }
  ASSERT_TRUE(Until([&] { return server_->connections() == 4; }));
  // When the loop has other events, and one more client asks.
  RawClient next(loop_, server_->address());
  next.Send("GET /version HTTP/1.1\r\nHost: node\r\n\r\n");
  for (int turn = 0; turn < 50; ++turn) test::RunOneTurn(loop_);
  EXPECT_EQ(next.received, "") << "there was no room yet";
  // Then the slow ones' time ends, and it is answered.
  manual_time_.Advance(500ms);
  ASSERT_TRUE(Until([&] { return next.closed; }));
  EXPECT_THAT(next.received, StartsWith("HTTP/1.1 200 OK\r\n"));
  for (const auto& client : slow) ASSERT_TRUE(Until([&] { return client->closed; }));
  EXPECT_EQ(Refused("timeout"), 4U);
  ASSERT_TRUE(Until([&] { return server_->connections() == 0; }));
}

TEST_F(OperationsServerTest, OneHostCannotKeepProbesOut) {
  Start({.tls = {}, .limits = {.max_connections = 4, .connection_time = kPatience, .max_connections_per_host = 2}});
  for (std::uint64_t round = 1; round <= 2; ++round) {
    std::vector<std::unique_ptr<RawClient>> silent;
    for (int i = 0; i < 10; ++i) silent.push_back(std::make_unique<RawClient>(loop_, server_->address(), "127.0.0.2"));
    ASSERT_TRUE(Until([&] { return Refused("connections_of_one_host") == 8 * round; }));
    EXPECT_THAT(Get("/healthz"), StartsWith("HTTP/1.1 200"));
    silent.clear();
    ASSERT_TRUE(Until([&] { return server_->connections() == 0; }));
  }
}

TEST_F(OperationsServerTest, WithoutTlsOtherHostsGetNeitherLogLevelsNorThePage) {
  network_ = [](std::string_view) { return "{}"; };
  client_host_ = "127.0.0.2";
  Start();
  for (int round = 0; round < 2; ++round) {
    for (const char* path : {"/logspec", "/", "/network.json", "/transactions.json"})
      EXPECT_THAT(Get(path), StartsWith("HTTP/1.1 401")) << path;
    for (const char* path : {"/healthz", "/version", "/metrics"})
      EXPECT_THAT(Get(path), StartsWith("HTTP/1.1 200")) << path;
    EXPECT_THAT(Get("/troubles"), HasSubstr("no orderer"));
    EXPECT_THAT(Get("/readyz"), HasSubstr(R"("reason":"slow")"));
  }
  EXPECT_THAT(PutSpec(R"({"spec":"fatal"})"), HasSubstr("grapevine.operations.trustAllHosts"));
  EXPECT_EQ(log_.spec().ToString(), "info");

  Start({.tls = {}, .limits = {}, .trust_all_hosts = true});
  EXPECT_THAT(Get("/"), StartsWith("HTTP/1.1 200"));
  EXPECT_THAT(PutSpec(R"({"spec":"fatal"})"), StartsWith("HTTP/1.1 204"));
  EXPECT_THAT(PutSpec(R"({"spec":"error"})"), StartsWith("HTTP/1.1 204"));
  EXPECT_THAT(written_,
              ::testing::ContainsRegex("127.0.0.2:[0-9]+ has changed the log levels from 'fatal' to 'error'"));
}

TEST_F(OperationsServerTest, OneRequestForEachConnection) {
  Start();
  RawClient client(loop_, server_->address());
  client.Send("GET /version HTTP/1.1\r\nHost: node\r\n\r\nGET /version HTTP/1.1\r\nHost: node\r\n\r\n");
  ASSERT_TRUE(Until([&] { return client.closed; }));
  EXPECT_THAT(client.received, HasSubstr("Connection: close\r\n"));
  EXPECT_EQ(client.received.find("HTTP/1.1 200"), client.received.rfind("HTTP/1.1 200"));
}

TEST_F(OperationsServerTest, EndsWithOpenConnections) {
  Start();
  RawClient client(loop_, server_->address());
  client.Send("GET /ver");
  ASSERT_TRUE(Until([&] { return server_->connections() == 1; }));
  server_.reset();
  EXPECT_TRUE(Until([&] { return client.closed; }));
}

TEST_F(OperationsServerTest, AddressInUseAndWrongTlsAreErrors) {
  Start();
  OperationsOptions options;
  options.listen_address = server_->address();
  const auto second = OperationsServer::Listen(loop_, options, Sources());
  ASSERT_FALSE(second.has_value());
  EXPECT_EQ(second.error().code, base::ErrorCode::kUnavailable);
  EXPECT_THAT(second.error().message, StartsWith("operations.listenAddress"));

  options = SecureOptions(true);
  options.tls->client_cas.clear();
  EXPECT_THAT(OperationsServer::Listen(loop_, options, Sources()).error().message, HasSubstr("clientRootCAs"));
  options = SecureOptions(false);
  options.tls->identity = nullptr;
  EXPECT_EQ(OperationsServer::Listen(loop_, options, Sources()).error().code, base::ErrorCode::kInvalid);
}

TEST_F(OperationsServerTest, TlsProtectsMetricsLogLevelsAndTheNetwork) {
  network_ = [](std::string_view) { return "{}"; };
  Start(SecureOptions(false));
  EXPECT_THAT(Curl(CurlTls(), "/version"), EndsWith(" 200"));
  EXPECT_THAT(Curl(CurlTls(), "/healthz"), EndsWith(" 200"));
  failed_ = {{.component = "gossip", .reason = "a secret"}};
  EXPECT_THAT(Curl(CurlTls(), "/healthz"), EndsWith(R"("reason":"failed"}]} 503)"));
  EXPECT_THAT(Curl(CurlTls(kTlsFolder), "/healthz"), HasSubstr("a secret"));
  EXPECT_THAT(Curl(CurlTls(), "/readyz"), EndsWith(R"("catchup","reason":"failed"}]} 503)"));
  EXPECT_THAT(Curl(CurlTls(), "/troubles"), EndsWith(" 401"));
  EXPECT_THAT(Curl(CurlTls(kTlsFolder), "/troubles"), HasSubstr("no orderer"));
  EXPECT_THAT(Curl(CurlTls(), "/metrics"), EndsWith(" 401"));
  EXPECT_THAT(Curl(CurlTls(), "/logspec"), EndsWith(" 401"));
  EXPECT_THAT(Curl(CurlTls(), "/"), EndsWith(" 401"));
  EXPECT_THAT(Curl(CurlTls(), "/network.json"), EndsWith(" 401"));
  EXPECT_THAT(Curl(CurlTls(kOtherTlsFolder), "/metrics"), EndsWith(" 401"));
  EXPECT_THAT(Curl(CurlTls(kTlsFolder), "/network.json"), EndsWith("{} 200"));
  EXPECT_THAT(Curl(CurlTls(kTlsFolder), "/metrics"), EndsWith(" 200"));
  EXPECT_THAT(Curl(CurlTls(kTlsFolder), "/logspec"), StartsWith(R"({"spec":"info"} 200)"));
  EXPECT_THAT(Curl(CurlTls(kTlsFolder) + R"( -X PUT -d '{"spec":"debug"}')", "/logspec"), EndsWith(" 204"));
  for (const std::string& refused : {CurlTls(), CurlTls(kOtherTlsFolder)}) {
    for (const char* path : {"/troubles", "/metrics", "/", "/network.json", "/transactions.json"}) {
      EXPECT_THAT(Curl(refused, path), EndsWith(" 401")) << path;
    }
    EXPECT_THAT(Curl(refused, "/healthz"), EndsWith(R"("reason":"failed"}]} 503)"));
    EXPECT_THAT(Curl(refused + R"( -X PUT -d '{"spec":"fatal"}')", "/logspec"), EndsWith(" 401"));
  }
  EXPECT_EQ(log_.spec().ToString(), "debug");
}

TEST_F(OperationsServerTest, RequiredCertificatesAreAskedForInTheHandshake) {
  Start(SecureOptions(true));
  for (int round = 0; round < 2; ++round) {
    EXPECT_THAT(Curl(CurlTls(kTlsFolder), "/healthz"), EndsWith(" 200"));
    EXPECT_THAT(Curl(CurlTls(), "/healthz"), EndsWith(" 000"));
    EXPECT_THAT(Curl(CurlTls(kOtherTlsFolder), "/healthz"), EndsWith(" 000"));
  }
}

TEST_F(OperationsServerTest, OldTlsAndPlaintextAreRefusedOnASecurePort) {
  Start(SecureOptions(false));
  EXPECT_THAT(Curl(CurlTls() + " --tls-max 1.1", "/version"), EndsWith(" 000"));
  EXPECT_THAT(Get("/version"), ::testing::Not(HasSubstr("200 OK")));
}

TEST_F(OperationsServerTest, TheConfigurationDecidesWhoNeedsACertificate) {
  const OperationsTls tls = SecureOptions(false).tls.value();
  const TlsMaterial material{
      .server = tls.identity, .client = {}, .authorities = {}, .client_authorities = tls.client_cas};
  config::OperationsConfig config;
  EXPECT_FALSE(OperationsOptionsOf(config, material).trust_all_hosts);
  config.tls.enabled = true;
  for (const bool is_required : {false, true}) {
    config.tls.client_auth_required = is_required;
    Start(OperationsOptionsOf(config, material));
    EXPECT_THAT(Curl(CurlTls(), "/metrics"), EndsWith(is_required ? " 000" : " 401"));
    EXPECT_THAT(Curl(CurlTls(kTlsFolder), "/metrics"), EndsWith(" 200"));
  }
}

}  // namespace
}  // namespace grapevine::runtime
