// Tests the idle timeout of an HTTP exchange on virtual time. The test is the server, at the other end of a socket
// pair.
#include "launching/docker/http_exchange.h"

#include <gtest/gtest.h>
#include <sys/socket.h>

#include <array>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "simulation/scheduler.h"

namespace grapevine::runtime {
namespace {

// Runs timers on a simulated clock, and watches one descriptor.
class VirtualTimeLoop final : public base::IoLoop {
 public:
  void Post(base::Task task) override { executor_.Post(std::move(task)); }
  base::Handle After(base::Duration delay, base::Task task) override { return executor_.After(delay, std::move(task)); }
  base::Handle BeforeWait(base::Task task) override { return After({}, std::move(task)); }
  base::SteadyTime Now() const override { return executor_.Now(); }
  base::WallTime WallNow() const override { return executor_.WallNow(); }
  std::unique_ptr<base::IoWatch> Watch(int /*descriptor*/, std::function<void(base::IoReady)> ready) override {
    auto watch = std::make_unique<CallbackOwner>();
    watch->ready = std::make_shared<std::function<void(base::IoReady)>>(std::move(ready));
    ready_ = watch->ready;
    return watch;
  }

  // Lets the link read and write what it can, and then lets the time pass.
  void RunFor(base::Duration time) {
    if (const auto ready = ready_.lock()) (*ready)({.readable = true, .writable = true});
    scheduler_.RunFor(time);
  }

 private:
  struct CallbackOwner final : base::IoWatch {
    void SetInterest(bool /*readable*/, bool /*writable*/) override {}
    std::shared_ptr<std::function<void(base::IoReady)>> ready;
  };

  simulation::Scheduler scheduler_;
  simulation::SimulatedExecutor executor_{scheduler_, 1};
  std::weak_ptr<std::function<void(base::IoReady)>> ready_;
};

class HttpIdleTimeout : public ::testing::Test {
 protected:
  static constexpr base::Duration kTimeout = std::chrono::seconds(30);
  static constexpr base::Duration kAlmostTimeout = kTimeout - base::Duration(1);
  static constexpr base::ByteView kHead = "POST /build HTTP/1.1\r\n\r\n";
  static constexpr base::ByteView kAnswer =
      "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\none\r\n3\r\ntwo\r\n0\r\n\r\n";
  static constexpr int kSocketBufferBytes = 128 << 10;

  void Start(base::Duration timeout, std::string body = "") {
    std::array<int, 2> ends{};
    ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()), 0);
    server_ = rpc::Socket(ends[0]);
    rpc::Socket client(ends[1]);
    ASSERT_EQ(setsockopt(ends[1], SOL_SOCKET, SO_SNDBUF, &kSocketBufferBytes, sizeof kSocketBufferBytes), 0);
    received_.clear();
    outcome_.clear();
    HttpExchange exchange;
    exchange.head = kHead;
    exchange.body = base::Bytes(std::move(body));
    exchange.patience = timeout;
    exchange.received = [this](unsigned /*status*/, base::ByteView piece) {
      received_ += piece;
      return base::Result<void>();
    };
    exchange.ended = [this](const base::Result<unsigned>& status) {
      outcome_ = status ? std::to_string(*status) : status.error().message;
    };
    auto link = std::make_unique<rpc::Link>(time_, std::move(client), nullptr, buffers_, metrics_);
    running_ = StartExchange(time_, std::move(link), std::move(exchange));
    time_.RunFor({});
  }
  void Answer(base::ByteView bytes) {
    ASSERT_EQ(send(server_.descriptor(), bytes.data(), bytes.size(), MSG_NOSIGNAL), std::ssize(bytes)) << outcome_;
  }
  // Empties the socket's buffer, and returns the number of bytes that it held.
  std::size_t ReadRequest() {
    std::string buffer(std::size_t{4} * kSocketBufferBytes, '\0');
    const auto size = recv(server_.descriptor(), buffer.data(), buffer.size(), 0);
    return size < 0 ? 0 : static_cast<std::size_t>(size);
  }
  void ExpectTimeoutFromNow() {
    time_.RunFor(kAlmostTimeout);
    EXPECT_EQ(outcome_, "");
    time_.RunFor(kTimeout - kAlmostTimeout);
    EXPECT_EQ(outcome_, "no answer within 30s");
  }

  VirtualTimeLoop time_;
  std::shared_ptr<rpc::SharedBuffers> buffers_ = std::make_shared<rpc::SharedBuffers>(time_);
  rpc::RpcMetrics metrics_{nullptr};
  rpc::Socket server_;
  std::string received_;
  std::string outcome_;  // It is empty until the exchange ends.
  base::Handle running_;
};

TEST_F(HttpIdleTimeout, EveryByteOfTheAnswerRestartsIt) {
  Start(kTimeout);
  for (std::size_t i = 0; i < kAnswer.size(); ++i) {
    ASSERT_NO_FATAL_FAILURE(Answer(kAnswer.substr(i, 1)));
    time_.RunFor(kAlmostTimeout);
  }
  EXPECT_EQ(outcome_, "200");
  EXPECT_EQ(received_, "onetwo");
}

TEST_F(HttpIdleTimeout, ExpiresWhereverTheAnswerStalls) {
  for (std::size_t size = 1; size < kAnswer.size() && !HasFailure(); ++size) {
    SCOPED_TRACE(size);
    Start(kTimeout);
    time_.RunFor(kAlmostTimeout);
    Answer(kAnswer.substr(0, size));
    ExpectTimeoutFromNow();
  }
}

TEST_F(HttpIdleTimeout, ProgressOfTheUploadRestartsIt) {
  constexpr std::size_t kBodyBytes = std::size_t{16} * kSocketBufferBytes;
  Start(kTimeout, std::string(kBodyBytes, 'x'));
  std::size_t uploaded = ReadRequest();
  while (uploaded < kHead.size() + kBodyBytes && outcome_.empty()) {
    time_.RunFor(kTimeout / 3);
    uploaded += ReadRequest();
  }
  EXPECT_GT(time_.Now(), base::SteadyTime() + kTimeout);
  Answer(kAnswer);
  time_.RunFor({});
  EXPECT_EQ(outcome_, "200");
}

TEST_F(HttpIdleTimeout, ExpiresIfTheServerNeitherReadsNorAnswers) {
  for (const int body_bytes : {0, 16 * kSocketBufferBytes}) {
    Start(kTimeout, std::string(body_bytes, 'x'));
    ExpectTimeoutFromNow();
  }
}

TEST_F(HttpIdleTimeout, ZeroTurnsItOff) {
  Start({});
  time_.RunFor(std::chrono::hours(24));
  Answer(kAnswer);
  time_.RunFor({});
  EXPECT_EQ(outcome_, "200");
}

}  // namespace
}  // namespace grapevine::runtime
