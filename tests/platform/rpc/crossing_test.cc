// The test turns the main loop and the I/O loop itself, on one thread, so a seed decides the order of their events.
#include "base/crossing.h"

#include <gtest/gtest.h>

#include <array>
#include <cstdint>
#include <fstream>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/random.h"
#include "base/unseen_call.h"
#include "rpc/connection_relay.h"
#include "rpc/raw_peer.h"
#include "rpc/rpc_fixture.h"
#include "rpc/window_growth.h"
#include "support/seeds.h"

namespace grapevine::rpc {
namespace {

TEST(Crossing, RunsEachTaskOnceInOrderOnTheOtherLoop) {
  for (const std::uint64_t seed : testing::Seeds(20)) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    base::Random random(seed);
    std::array<runtime::EventLoop, 2> loops;
    base::Crossing crossing(loops[0], loops[1]);
    std::array<std::size_t, 2> sent{};
    std::array<std::size_t, 2> destroyed{};
    std::array<std::size_t, 2> run{};
    std::size_t current = 0;
    bool is_answering = true;
    std::function<void()> send = [&] {
      const std::size_t to = 1 - current;
      base::Handle owned([&, to] { destroyed[to] += current == to ? 1 : 0; });
      base::Task task = [&, to, index = sent[to]++, owned = std::move(owned)] {
        EXPECT_EQ(current, to);
        EXPECT_EQ(destroyed[to], index);
        EXPECT_EQ(run[to]++, index);
        if (is_answering && random.Chance(1, 2)) send();
      };
      to == 1 ? crossing.ToIo(std::move(task)) : crossing.ToMain(std::move(task));
    };
    for (int step = 0; step < 300; ++step) {
      current = random.Below(2);
      for (std::uint64_t i = random.Below(4); i > 0; --i) loops[current].Post(send);
      if (current == 0 && random.Chance(1, 5)) loops[0].Post([&] { crossing.FlushToIo(); });
      test::RunOneTurn(loops[current]);
    }
    is_answering = false;
    for (current = 0; current < loops.size(); ++current) test::RunOneTurn(loops[current]);
    EXPECT_EQ(run, sent);
  }
}

TEST(IoThread, IsNamedAndRunsItsLastTasksWithoutTheMainLoop) {
  runtime::EventLoop loop;
  std::string name;
  runtime::StartIoThreads(loop, 2).value()[1]->ToIo([&] { std::ifstream("/proc/thread-self/comm") >> name; });
  EXPECT_EQ(name, "io-1");
}

TEST(IoThread, TheOneWithFewestConnectionsIsChosen) {
  runtime::EventLoop loop;
  const IoThreads threads(runtime::StartIoThreads(loop, 2).value());
  const auto first = threads.Choose();
  for (int i = 0; i < 3; ++i) EXPECT_NE(threads.Choose(), first);
}

class CrossingTurns : public RpcFixture {
 protected:
  CrossingTurns() { rpc_loop_ = &manual_time_; }
  ~CrossingTurns() override {
    served_.clear();
    connection_.reset();
    server_.reset();
    test::RunOneTurn(io_loop_);
  }

  // Each turn of the I/O loop takes `step`, so the connection measures a round trip of at least that.
  void Connect(bool is_secure, base::Duration step = {}) {
    ServerOptions server = is_secure ? SecureServer() : PlainServer();
    ClientOptions client = is_secure ? SecureClient() : PlainClient();
    client.io_threads = server.io_threads = std::make_shared<IoThreads>(std::vector{crossing_});
    server.limits.window_budget = windows_;
    served_.clear();
    server_ = Listen(std::move(server));
    method_ = server_->ServeStream("/test/Call", [this](std::unique_ptr<base::Stream> stream) {
      const base::Metadata& metadata = stream->metadata();
      const auto name = std::ranges::find(metadata, "name", &base::Metadata::value_type::first);
      const std::size_t index = name == metadata.end() ? served_.size() : std::stoul(name->second);
      served_[index] = std::make_unique<StreamProbe>(std::move(stream));
    });
    connection_.reset();
    const auto transport = Transport(std::move(client));
    const base::Handle dial = transport->Dial(server_->address(), kPatience,
                                              [this](auto dialled) { connection_ = std::move(dialled.value()); });
    TurnUntil([this] { return connection_ != nullptr && server_->connections() == 1; }, step);
  }
  // Runs both loops. The main loop's posted task keeps it from sleeping while only the I/O loop has work.
  void TurnUntil(const std::function<bool()>& done, base::Duration step = {}) {
    const auto turn = [&] {
      for (std::uint64_t i = random_.Below(3); i > 0; --i) io_time_.Advance(step);
      loop_.Post([] {});
      return done();
    };
    Wait(turn, "both loops");
  }
  std::unique_ptr<StreamProbe> OpenCall(std::size_t index) {
    return Open(*connection_, "/test/Call", {.metadata = {{"name", std::to_string(index)}}});
  }

  base::Random random_{1};
  runtime::EventLoop io_loop_;
  test::ManualTimeLoop io_time_{io_loop_};
  const std::shared_ptr<base::Crossing> crossing_ = std::make_shared<base::Crossing>(loop_, io_time_);
  const std::shared_ptr<WindowBudget> windows_ = std::make_shared<WindowBudget>();
  std::unique_ptr<GrpcServer> server_;
  base::Handle method_;
  std::unique_ptr<base::Connection> connection_;
  std::map<std::size_t, std::unique_ptr<StreamProbe>> served_;
};

// One end of a call sends, grants credit and cancels at random.
struct RandomEnd {
  void Step(base::Random& random, StreamProbe& probe) {
    EXPECT_LE(probe.received(), credit);
    if (is_cancelled) return;
    if (random.Chance(1, 60)) {
      probe.Cancel();
      is_cancelled = true;
    } else if (random.Chance(1, 2)) {
      probe.stream().Send(base::Bytes(Pattern(sent++, random.Below(random.Chance(1, 8) ? 150'000 : 3000))));
    } else {
      probe.stream().Read(1);
      ++credit;
    }
  }

  std::size_t sent = 0;
  std::size_t credit = 0;
  bool is_cancelled = false;
};

TEST_F(CrossingTurns, OrderCreditCancellationAndDrainingHoldInEveryOrderOfTurns) {
  constexpr std::size_t kCalls = 8;
  for (const std::uint64_t seed : testing::Seeds(10)) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    random_ = base::Random(seed);
    Connect(/*is_secure=*/seed % 2 == 0);
    std::array<std::unique_ptr<StreamProbe>, kCalls> calls;
    std::array<RandomEnd, kCalls> clients;
    std::array<RandomEnd, kCalls> servers;
    for (std::size_t i = 0; i < kCalls; ++i) calls[i] = OpenCall(i);
    for (int step = 0; step < 150; ++step) {
      const std::size_t i = random_.Below(kCalls);
      clients[i].Step(random_, *calls[i]);
      if (served_.contains(i)) servers[i].Step(random_, *served_[i]);
      test::RunOneTurn(random_.Chance(1, 2) ? loop_ : io_loop_);
    }
    server_->Retire();
    TurnUntil([&] { return !server_->takes_calls(); }, 1ms);  // The client delays its answer to the server's ping.
    for (std::size_t i = 0; i < kCalls; ++i) {
      if (clients[i].is_cancelled) continue;
      StreamProbe& client = *calls[i];
      StreamProbe& server = *served_.at(i);
      if (!servers[i].is_cancelled) {
        client.stream().HalfClose();
        server.ReadAll();
        TurnUntil([&] { return server.half_closed(); });
        EXPECT_EQ(server.received(), clients[i].sent);
        server.stream().Finish({});
      }
      client.ReadAll();
      TurnUntil([&] { return client.end().has_value(); });
      EXPECT_TRUE(client.intact() && server.intact());
      EXPECT_EQ(client.end().value().code,
                servers[i].is_cancelled ? base::StatusCode::kCancelled : base::StatusCode::kOk);
      EXPECT_TRUE(servers[i].is_cancelled ||
                  (client.received() == servers[i].sent && client.sent() == clients[i].sent));
    }
    // A retired connection closes only when no half of any stream is left.
    TurnUntil([&] { return server_->connections() == 0; });
  }
}

TEST_F(CrossingTurns, OnlyACallThatWasNeverSentMayBeRepeatedAfterABreak) {
  Connect(/*is_secure=*/false);
  const auto seen = OpenCall(0);
  TurnUntil([&] { return served_.contains(0); });
  server_.reset();
  for (int turn = 0; turn < 3; ++turn) test::RunOneTurn(io_loop_);
  const auto unsent = OpenCall(1);
  bool is_closed = false;
  connection_->OnClosed([&](const base::Status&) {
    is_closed = true;
    connection_.reset();
  });
  TurnUntil([&] { return is_closed; });
  EXPECT_FALSE(base::IsUnseen(seen->end().value()));
  EXPECT_TRUE(base::IsUnseen(unsent->end().value()));
}

TEST_F(CrossingTurns, AStreamGoesOnAfterItsWindowHasShrunk) {
  constexpr std::size_t kBurst = 16;
  Connect(/*is_secure=*/false, WindowGrowth::kShortestRoundTrip);
  const auto client = OpenCall(0);
  TurnUntil([&] { return served_.contains(0); });
  StreamProbe& server = *served_[0];
  server.stream().AllowLargeWindow();
  server.ReadAll();
  const std::size_t all = windows_->free_bytes;
  const base::Bytes message(std::string(50'000, 'x'));
  for (std::size_t sent = 1; sent <= 8 * kBurst && !HasFailure(); ++sent) {
    client->stream().Send(message);
    TurnUntil([&] { return server.received() == sent; });
    if (sent < kBurst) continue;
    EXPECT_EQ(windows_->free_bytes < all, sent == kBurst);
    manual_time_.Advance(2 * WindowGrowth::kReviewPeriod);
  }
}

TEST_F(CrossingTurns, AThreadStopsReadingWhileTheMainLoopIsBusy) {
  constexpr std::uint32_t kCalls = 200;
  constexpr std::size_t kHeaderBytes = 10'000;
  Connect(/*is_secure=*/false);
  const auto client = RawPeer::Connect(io_loop_, PortOf(server_->address()));
  client->Send(Hello());
  TurnUntil([&] { return server_->connections() == 2; });
  const std::string headers = HeaderBlockOf(Request("/test/Call", {{"padding", std::string(kHeaderBytes, 'x')}}));
  for (std::uint32_t i = 0; i < kCalls; ++i) {
    client->Send(Encode({.type = kHeaders, .flags = kEndHeaders, .stream = 2 * i + 1, .payload = headers}));
    test::RunOneTurn(io_loop_);
  }
  io_time_.Advance(ServerOptions().keepalive.interval + 1min);  // The client is not silent, so it stays connected.
  test::RunOneTurn(loop_);
  EXPECT_LT(served_.size() * kHeaderBytes, 2 * ConnectionRelay::kMaxUnacknowledgedBytes);
  TurnUntil([&] { return served_.size() == kCalls || client->closed(); });
  EXPECT_FALSE(client->closed());
}

}  // namespace
}  // namespace grapevine::rpc
