// Metrics on their way to a statsd server, which the test plays on sockets of its own.
#include "operations/statsd_sender.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "os/event_loop.h"
#include "os/worker_pool.h"
#include "support/manual_time_loop.h"

namespace grapevine::runtime {
namespace {

using ::testing::Each;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using namespace std::chrono_literals;  // NOLINT

// A socket that the loop looks at; what arrives is kept.
class StatsdServer {
 public:
  StatsdServer(base::IoLoop& loop, int type) : loop_(loop), type_(type), socket_(socket(AF_INET, type, 0)) {
    const auto address = rpc::ParseNumeric({.host = "127.0.0.1", .port = "0"}).value().front();
    EXPECT_EQ(bind(socket_.descriptor(), address.raw(), address.size), 0);
    if (type == SOCK_DGRAM) Watch();
  }
  // Until then nobody can connect to it.
  void Listen() {
    EXPECT_EQ(listen(socket_.descriptor(), 5), 0);
    Watch();
  }
  base::Endpoint address() const { return rpc::LocalAddress(socket_).ToString(); }

  std::vector<std::string> received;  // datagrams, or all of a connection that has ended

 private:
  void Watch() {
    watch_ = loop_.Watch(socket_.descriptor(), [this](base::IoReady) { type_ == SOCK_STREAM ? Accept() : Read(); });
    watch_->SetInterest(true, false);
  }
  void Accept() {
    const auto client = std::make_shared<rpc::Socket>(accept(socket_.descriptor(), nullptr, nullptr));
    const std::size_t number = clients_.size();
    clients_.push_back(loop_.Watch(client->descriptor(), [this, client, number, text = std::string()](auto) mutable {
      const ssize_t size = recv(client->descriptor(), buffer_.data(), buffer_.size(), 0);
      if (size > 0) return static_cast<void>(text.append(buffer_.data(), static_cast<std::size_t>(size)));
      clients_[number]->SetInterest(false, false);
      received.push_back(text);
    }));
    clients_.back()->SetInterest(true, false);
  }
  void Read() {
    const ssize_t size = recv(socket_.descriptor(), buffer_.data(), buffer_.size(), 0);
    received.emplace_back(buffer_.data(), static_cast<std::size_t>(size));
  }

  base::IoLoop& loop_;
  const int type_;
  rpc::Socket socket_;
  std::unique_ptr<base::IoWatch> watch_;
  std::vector<std::unique_ptr<base::IoWatch>> clients_;
  std::array<char, 65536> buffer_{};
};

class StatsdSenderTest : public ::testing::Test {
 protected:
  void Send(const std::string& network, const base::Endpoint& address) {
    sender_.emplace(
        StatsdSender::Parts{.loop = time_, .resolvers = workers_, .metrics = metrics_, .log = log_},
        config::StatsdConfig{.network = network, .address = address, .write_interval = 10s, .prefix = "org1_peer0"});
  }
  bool WaitFor(const std::function<bool()>& done) { return time_.AdvanceUntil(done, workers_, 1h); }
  std::size_t LinesWith(const std::string& text) const {
    return static_cast<std::size_t>(
        std::ranges::count_if(lines_, [&](const std::string& line) { return line.contains(text); }));
  }

  std::vector<std::string> lines_;  // of the log
  LogOutput log_{{.write = [this](std::string_view line) { lines_.emplace_back(line); }}};
  EventLoop loop_;
  test::ManualTimeLoop time_{loop_};
  WorkerPool workers_{loop_, 1};
  base::Metrics metrics_;
  std::optional<StatsdSender> sender_;
};

TEST_F(StatsdSenderTest, DatagramsHaveWholeLines) {
  StatsdServer server(time_, SOCK_DGRAM);
  for (int i = 0; i < 100; ++i) {
    metrics_.GetGauge("ledger_blockchain_height", "", {{"channel", std::to_string(i)}}).Set(i);
  }
  Send("udp", server.address());
  ASSERT_TRUE(WaitFor([&] { return server.received.size() >= 8; }));
  EXPECT_THAT(server.received, Each(EndsWith("\n")));
  EXPECT_THAT(server.received, Each(HasSubstr("org1_peer0.")));
  EXPECT_LE(std::ranges::max(server.received, {}, &std::string::size).size(), 1400U);
  EXPECT_THAT(server.received.front(), HasSubstr("\norg1_peer0.ledger.blockchain_height.0:0.000000|g\n"));
}

// By TCP it refuses the connection, by UDP each datagram.
TEST_F(StatsdSenderTest, AServerThatIsAwayIsToldOfOnceAndMayCome) {
  metrics_.GetGauge("ledger_blockchain_height", "", {{"channel", "a"}}).Set(7);
  StatsdServer server(time_, SOCK_STREAM);
  for (const char* network : {"udp", "tcp"}) {
    lines_.clear();
    Send(network, server.address());
    ASSERT_TRUE(WaitFor([&] { return LinesWith("metrics are not sent to " + server.address()) == 1; })) << network;
  }
  // The next attempt finds both lines.
  ASSERT_TRUE(WaitFor([&] { return metrics_.CounterValue("logging_entries_checked", {{"level", "warn"}}) == 2; }));
  server.Listen();
  const auto has_height = [](const std::string& text) {
    return text.contains("org1_peer0.ledger.blockchain_height.a:7.000000|g\n");
  };
  ASSERT_TRUE(WaitFor([&] { return std::ranges::count_if(server.received, has_height) >= 2; }));
  ASSERT_EQ(lines_.size(), 2U);
  EXPECT_THAT(lines_[0], HasSubstr("metrics are not sent"));
  EXPECT_THAT(lines_[1], HasSubstr("metrics are sent to " + server.address()));
}

}  // namespace
}  // namespace grapevine::runtime
