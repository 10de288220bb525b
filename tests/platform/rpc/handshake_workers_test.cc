// What may happen on the loop while a worker has a step of a TLS handshake.
#include <gmock/gmock.h>

#include <atomic>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "rpc/client.h"
#include "rpc/raw_peer.h"
#include "rpc/rpc_fixture.h"

namespace grapevine::rpc {
namespace {

// Passes jobs on to a pool. While it is paused, a job that has begun waits on its thread and cannot be cancelled.
class PausingWorkers final : public base::Workers {
 public:
  explicit PausingWorkers(base::Executor& loop) : loop_(loop), pool_(loop, 2) {}
  ~PausingWorkers() override { Resume(); }

  base::Handle Submit(base::WorkKind kind, base::Task job, base::Task done) override {
    EXPECT_EQ(kind, base::WorkKind::kHandshake);
    ++submitted_;
    auto pausing = [this, job = std::move(job)]() mutable {
      if (is_paused_) loop_.Post([this] { ++paused_jobs_; });
      is_paused_.wait(true);
      job();
    };
    return pool_.Submit(kind, std::move(pausing), std::move(done));
  }
  void Pause() { is_paused_ = true; }
  void Resume() {
    is_paused_ = false;
    is_paused_.notify_all();
  }
  std::size_t submitted() const { return submitted_; }
  std::size_t paused_jobs() const { return paused_jobs_; }
  bool is_idle() const { return pool_.in_flight() == 0; }

 private:
  base::Executor& loop_;
  std::atomic<bool> is_paused_ = false;
  std::size_t submitted_ = 0;
  std::size_t paused_jobs_ = 0;
  runtime::WorkerPool pool_;
};

class HandshakeOnWorkers : public RpcFixture {
 protected:
  // The transport needs manual time too, or it dials again by itself while a test waits for a worker.
  HandshakeOnWorkers() {
    rpc_loop_ = &manual_time_;
    transport_ = Transport(SecureClient());
  }

  void Serve(ServerOptions options = SecureServer()) {
    options.tls->workers = &steps_;
    server_ = Listen(std::move(options));
    service_ = std::make_unique<TestService>(*server_);
  }
  void BeginDial() {
    dialled_.reset();
    dial_ = transport_->Dial(server_->address(), kPatience, [this](auto result) { dialled_ = std::move(result); });
  }
  void DialUntilAStepIsPaused() {
    steps_.Pause();
    BeginDial();
    EXPECT_TRUE(Wait([&] { return steps_.paused_jobs() == 1; }, "a step to begin"));
  }
  void FinishSteps() {
    steps_.Resume();
    EXPECT_TRUE(Wait([&] { return steps_.is_idle(); }, "the steps to end"));
  }
  void ExpectDialSucceeds() {
    ASSERT_TRUE(Wait([&] { return dialled_.has_value(); }, "the dial"));
    ASSERT_TRUE(dialled_->has_value()) << dialled_->error().message;
    ExpectEcho(***dialled_);
  }

  PausingWorkers steps_{loop_};
  std::unique_ptr<GrpcServer> server_;
  std::unique_ptr<TestService> service_;
  std::unique_ptr<base::Transport> transport_;
  std::optional<base::Result<std::unique_ptr<base::Connection>>> dialled_;
  base::Handle dial_;
};

TEST_F(HandshakeOnWorkers, ConnectedClientsAreServedMeanwhile) {
  Serve();
  const auto connected = Dial(*transport_, server_->address());
  DialUntilAStepIsPaused();
  ExpectEcho(*connected);
  EXPECT_FALSE(dialled_.has_value());
  steps_.Resume();
  ExpectDialSucceeds();
}

TEST_F(HandshakeOnWorkers, AHandshakeKeepsTheCertificateAndRootsWithWhichItBegan) {
  auto identity = PeerIdentity(1, 0).source()();
  auto trust = PeerIdentity(1, 0).trust()();
  ServerOptions options = SecureServer();
  options.tls->identity = [&] { return identity; };
  options.tls->client_trust = [&] { return trust; };
  Serve(options);
  DialUntilAStepIsPaused();
  identity = PeerIdentity(1, 1).source()();
  trust = PeerIdentity(2, 0).trust()();
  steps_.Resume();
  ASSERT_NO_FATAL_FAILURE(ExpectDialSucceeds());
  EXPECT_EQ((**dialled_)->peer().certificate, PeerIdentity(1, 0).der());

  const auto refused = TryDial(*transport_, server_->address());
  ASSERT_FALSE(refused.has_value());
  EXPECT_THAT(refused.error().message, ::testing::HasSubstr("the server wants a valid client certificate"));
  trust = PeerIdentity(1, 0).trust()();
  EXPECT_EQ(Dial(*transport_, server_->address())->peer().certificate, PeerIdentity(1, 1).der());
}

TEST_F(HandshakeOnWorkers, TheTimeoutEndsAConnectionDuringAStep) {
  Serve();
  DialUntilAStepIsPaused();
  manual_time_.Advance(ServerOptions().handshake_timeout);
  EXPECT_EQ(server_->unauthenticated(), 0U);
  EXPECT_EQ(server_metrics_.CounterValue("rpc_failed_handshakes", {{"reason", "timeout"}}), 1U);
  FinishSteps();
  EXPECT_EQ(server_->connections(), 0U);
  BeginDial();
  ExpectDialSucceeds();
}

TEST_F(HandshakeOnWorkers, AServerShutsDownWithoutWaitingForAStep) {
  Serve();
  DialUntilAStepIsPaused();
  bool is_drained = false;
  server_->Shutdown(kPatience, [&] { is_drained = true; });
  EXPECT_TRUE(Wait([&] { return is_drained; }, "the shutdown"));
  service_.reset();
  server_.reset();
  FinishSteps();
  EXPECT_FALSE(dialled_.has_value());
}

TEST_F(HandshakeOnWorkers, ATransportIsDestroyedDuringTheFirstStepOfADial) {
  server_ = Listen(SecureServer());
  ClientOptions options = SecureClient();
  options.tls->workers = &steps_;
  transport_ = Transport(std::move(options));
  DialUntilAStepIsPaused();
  EXPECT_EQ(ClientCount("rpc_sent_bytes"), 0U) << "the key of the first message is made on the worker";
  transport_.reset();
  EXPECT_TRUE(Wait([&] { return ServerCount("rpc_failed_handshakes") == 1; }, "the socket to be closed"));
  FinishSteps();
  EXPECT_FALSE(dialled_.has_value());
}

// The second round shows that steps which were cancelled no longer count.
TEST_F(HandshakeOnWorkers, ClientsWaitInTheSystemsQueueWhileWorkersAreBehind) {
  constexpr std::size_t kBacklog = 64;
  Serve();
  steps_.Pause();
  for (std::size_t round = 1; round <= 2; ++round) {
    std::vector<std::unique_ptr<RawPeer>> slow;
    for (std::size_t i = 0; i < kBacklog; ++i) {
      slow.push_back(RawPeer::Connect(loop_, PortOf(server_->address())));
      slow.back()->Send("\x16");  // This byte begins a record of the handshake.
    }
    ASSERT_TRUE(Wait([&] { return steps_.submitted() == round * kBacklog; }, "the steps"));
    const auto late = RawPeer::Connect(loop_, PortOf(server_->address()));
    const std::uint64_t failed = ServerCount("rpc_failed_handshakes");
    manual_time_.Advance(29s);
    EXPECT_EQ(server_->unauthenticated(), kBacklog);
    EXPECT_EQ(ServerCount("rpc_failed_handshakes"), failed) << "waiting for workers extends the timeout";
    manual_time_.Advance(2s);
    ASSERT_TRUE(Wait([&] { return server_->unauthenticated() == 1; }, "the late client to be accepted"));
    late->Close();
    ASSERT_TRUE(Wait([&] { return server_->unauthenticated() == 0; }, "the late client to leave"));
  }
}

TEST_F(HandshakeOnWorkers, WithoutWorkersTheLoopTakesTheSteps) {
  server_ = GrpcServer::Listen(manual_time_, SecureServer()).value();
  service_ = std::make_unique<TestService>(*server_);
  transport_ = std::make_unique<GrpcTransport>(manual_time_, steps_, SecureClient());
  BeginDial();
  ExpectDialSucceeds();
  EXPECT_EQ(steps_.submitted(), 0U);
}

}  // namespace
}  // namespace grapevine::rpc
