// The transport on a far link: progress, windows, TCP's options and the time to dial.
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

#include <algorithm>
#include <memory>
#include <string>

#include "rpc/client.h"
#include "rpc/http_connection.h"
#include "rpc/rpc_fixture.h"
#include "rpc/window_growth.h"

namespace grapevine::rpc {
namespace {

// Two sessions whose bytes the test carries, so only the windows limit the rate.
class FarSessionTest : public RpcFixture, public SessionEvents {
 protected:
  static constexpr std::size_t kOrdinary = 256UL << 10;
  static constexpr std::size_t kBudget = 8UL << 20;

  void OnOutput() override {}
  void OnSettings() override {}
  void OnRequest(std::shared_ptr<StreamCore> stream) override { sender_ = MakeStream(std::move(stream)); }

  void Connect() {
    SessionSettings settings;
    settings.authority = "orderer";
    settings.limits.window_budget = budget_;
    client_ = std::make_unique<Session>(manual_time_, settings, std::make_shared<base::PeerInfo>(), *this, metrics_);
    settings.side = StreamCore::Side::kServer;
    server_ = std::make_unique<Session>(manual_time_, settings, std::make_shared<base::PeerInfo>(), *this, metrics_);
    receiver_ = MakeStream(client_->Open("/test/Blocks", {}));
    receiver_->SetHandler(discard_);
    RoundTrip();
  }
  void ConnectAuthenticated(std::size_t credit = 1'000'000) {
    Connect();
    receiver_->AllowLargeWindow();
    receiver_->Read(credit);
  }
  void Carry(Session& from, Session& to) {
    std::string bytes;
    EXPECT_TRUE(from.Produce(bytes, SIZE_MAX));
    from.Flushed();
    manual_time_.Advance(round_trip_ / 2);
    EXPECT_TRUE(to.Receive(bytes));
  }
  std::uint64_t RoundTrip() {
    const std::uint64_t before = receiver_->progress().received;
    Carry(*client_, *server_);
    Carry(*server_, *client_);
    return receiver_->progress().received - before;
  }
  // Returns the most bytes that one of six round trips has brought.
  std::uint64_t Pour() {
    std::uint64_t most = 0;
    for (int i = 0; i < 6; ++i) {
      while (sender_->unsent() < 100) sender_->Send(block_);
      most = std::max(most, RoundTrip());
    }
    return most;
  }

  struct Discard final : base::StreamHandler {
    void OnMessage(base::Bytes /*message*/) override {}
    void OnSent(std::size_t /*count*/) override {}
    void OnHalfClose() override {}
    void OnEnd(const base::Status& status) override { ADD_FAILURE() << status.message; }
  } discard_;
  const base::Bytes block_{Pattern(0, 100'000)};
  base::Duration round_trip_ = 600ms;
  std::shared_ptr<WindowBudget> budget_ = std::make_shared<WindowBudget>(WindowBudget{kBudget});
  RpcMetrics metrics_{nullptr};
  std::unique_ptr<Session> client_;
  std::unique_ptr<Session> server_;
  std::unique_ptr<base::Stream> sender_;
  std::unique_ptr<base::Stream> receiver_;
};

TEST_F(FarSessionTest, ProgressShowsTheMessageUnderWay) {
  ConnectAuthenticated();
  sender_->Send(block_);
  RoundTrip();
  const base::StreamProgress progress = receiver_->progress();
  EXPECT_EQ(progress.arriving_size, block_.size());
  EXPECT_EQ(progress.arriving_received + 5, progress.received);
  EXPECT_EQ(progress.received, sender_->progress().sent);
  EXPECT_EQ(progress.arriving_head, block_.view().substr(0, base::StreamProgress::kHeadBytes));
  EXPECT_EQ(progress.arriving_since, manual_time_.Now());
  RoundTrip();
  EXPECT_EQ(receiver_->progress().arriving_size, 0U);
  EXPECT_EQ(receiver_->progress().received, block_.size() + 5);
  EXPECT_EQ(receiver_->progress().last_received, manual_time_.Now());
}

TEST_F(FarSessionTest, TheWindowGrowsToThreeQuartersOfTheBudget) {
  const auto lent = std::make_shared<std::ptrdiff_t>();
  budget_->on_taken = [lent](std::ptrdiff_t bytes) { *lent += bytes; };
  ConnectAuthenticated();
  const std::uint64_t most = Pour();
  EXPECT_GT(most, SessionLimits().connection_window_bytes);
  EXPECT_LE(most, kOrdinary + kBudget / 4 * 3);
  EXPECT_EQ(static_cast<std::size_t>(*lent), kBudget / 4 * 3);
  receiver_.reset();
  EXPECT_EQ(*lent, 0);
  EXPECT_EQ(budget_->free_bytes, kBudget);
}

TEST_F(FarSessionTest, AnIdleStreamReturnsItsShareAndGrowsAgain) {
  ConnectAuthenticated();
  for (int i = 0; i < 3; ++i) {
    const std::uint64_t most = Pour();
    EXPECT_GT(most, kBudget / 4);
    EXPECT_LE(most, kOrdinary + kBudget / 4 * 3);
    manual_time_.Advance(2 * WindowGrowth::kReviewPeriod);
    EXPECT_EQ(budget_->free_bytes, kBudget);
  }
  budget_->free_bytes = 0;
  Pour();  // uses what was granted before
  const std::uint64_t most = Pour();
  EXPECT_GE(most, kOrdinary / 2);
  EXPECT_LE(most, kOrdinary);
  budget_->free_bytes = kBudget;
  EXPECT_GT(Pour(), kBudget / 4);
}

TEST_F(FarSessionTest, AnUnauthenticatedStreamKeepsItsWindow) {
  Connect();
  receiver_->Read(1'000'000);
  EXPECT_LE(Pour(), kOrdinary);
}

TEST_F(FarSessionTest, ANearStreamKeepsItsWindow) {
  round_trip_ = 1ms;
  ConnectAuthenticated();
  EXPECT_LE(Pour(), kOrdinary);
}

TEST_F(FarSessionTest, AStreamThatIsNotReadKeepsItsWindow) {
  ConnectAuthenticated(0);
  Pour();
  EXPECT_EQ(receiver_->progress().received, SessionLimits().initial_window_bytes);
}

class FarSocketTest : public RpcFixture {};

TEST_F(FarSocketTest, AConnectionHasKeepaliveAndLittleUnsent) {
  const int descriptor = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const HttpConnection connection(loop_, {.session = {}, .keepalive = ServerOptions().keepalive}, Socket(descriptor),
                                  nullptr, std::make_shared<SharedBuffers>(loop_),
                                  std::make_shared<RpcMetrics>(nullptr));
  const auto option = [&](int level, int name) {
    int value = 0;
    socklen_t size = sizeof(value);
    EXPECT_EQ(getsockopt(descriptor, level, name, &value, &size), 0);
    return value;
  };
  EXPECT_EQ(option(SOL_SOCKET, SO_KEEPALIVE), 1);
  EXPECT_EQ(option(IPPROTO_TCP, TCP_KEEPIDLE), 15);
  EXPECT_EQ(option(IPPROTO_TCP, TCP_KEEPINTVL), 15);
  EXPECT_EQ(option(IPPROTO_TCP, TCP_USER_TIMEOUT), 20'000);
  EXPECT_EQ(option(IPPROTO_TCP, TCP_NOTSENT_LOWAT), 64 << 10);
}

// Lets a round trip pass before it reports that a socket has connected.
class SlowConnectLoop final : public base::IoLoop {
 public:
  explicit SlowConnectLoop(base::IoLoop& inner) : inner_(inner) {}

  base::Handle After(base::Duration delay, base::Task task) override { return inner_.After(delay, std::move(task)); }
  base::SteadyTime Now() const override { return inner_.Now() + (watches + 1) / 2 * 1200ms; }
  base::WallTime WallNow() const override { return inner_.WallNow(); }
  void Post(base::Task task) override { inner_.Post(std::move(task)); }
  base::Handle BeforeWait(base::Task task) override { return inner_.BeforeWait(std::move(task)); }
  std::unique_ptr<base::IoWatch> Watch(int descriptor, std::function<void(base::IoReady)> ready) override {
    ++watches;
    return inner_.Watch(descriptor, std::move(ready));
  }

  int watches = 0;  // two for each connection

 private:
  base::IoLoop& inner_;
};

TEST_F(FarSocketTest, OnlyAuthenticatedServersMakeDialsLonger) {
  const Socket silent = rpc::Listen("127.0.0.1:0").value();
  SlowConnectLoop far(manual_time_);
  GrpcTransport transport(far, workers_, SecureClient(), nullptr);
  const auto time_to_fail = [&] {
    const base::SteadyTime began = far.Now();
    const int watches = far.watches;
    base::Duration took{};
    const auto dial = transport.Dial(LocalAddress(silent).ToString(), 3s, [&](const auto& connection) {
      EXPECT_FALSE(connection);
      took = far.Now() - began;
    });
    EXPECT_TRUE(Wait([&] { return far.watches == watches + 2; }, "TCP to connect"));
    manual_time_.Advance(1min);
    return took;
  };
  EXPECT_EQ(time_to_fail(), 3s);
  const auto server = Listen(SecureServer());
  ASSERT_TRUE(TryDial(transport, server->address()));
  EXPECT_EQ(time_to_fail(), 3s + 4 * 1200ms);
}

}  // namespace
}  // namespace grapevine::rpc
