// What becomes of clients and other peers when a peer stops.
#include "node/serving/drain.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "rpc/stream_probe.h"
#include "runtime/peer_world.h"

namespace grapevine::runtime {
namespace {

using node::Drain;
using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// The server holds every call until the test answers it, and its time is the test's.
class DrainTest : public ::testing::Test {
 protected:
  static constexpr char kEndorse[] = "/gateway.Gateway/Endorse";
  static constexpr char kCommitStatus[] = "/gateway.Gateway/CommitStatus";
  static constexpr char kEvents[] = "/protos.Deliver/DeliverFiltered";
  static constexpr char kGossip[] = "/gossip.Gossip/GossipStream";

  static constexpr base::Duration kMaxAge = 10min;

  DrainTest() {
    rpc::ServerOptions options;
    options.max_connection_age = kMaxAge;
    options.listen_address = "127.0.0.1:0";
    server_ = rpc::GrpcServer::Listen(time_, std::move(options)).value();
    for (const char* method : {kEndorse, kCommitStatus, kEvents, kGossip}) {
      methods_.push_back(server_->ServeStream(method, [this](std::unique_ptr<base::Stream> stream) {
        accepted_.push_back(std::make_unique<rpc::StreamProbe>(std::move(stream)));
      }));
    }
    connection_ = Dial().value();
    EXPECT_TRUE(Until([&] { return server_->connections() == 1; }));
  }
  bool Until(const std::function<bool()>& is_done) { return loop_.RunUntil(is_done, test::kDeadline); }
  base::Result<std::unique_ptr<base::Connection>> Dial() {
    std::optional<base::Result<std::unique_ptr<base::Connection>>> result;
    const base::Handle dial =
        transport_.DialOnce(server_->address(), test::kDeadline, [&](auto dialled) { result = std::move(dialled); });
    EXPECT_TRUE(Until([&] { return result.has_value(); }));
    return std::move(result).value();
  }
  // Returns the call when the server has it, or has refused it.
  std::unique_ptr<rpc::StreamProbe> Call(const char* method) {
    const std::size_t before = accepted_.size();
    auto call = std::make_unique<rpc::StreamProbe>(connection_->Open(method, {}));
    call->ReadAll();
    EXPECT_TRUE(Until([&] { return accepted_.size() > before || call->end(); }));
    return call;
  }
  base::Status EndOf(const rpc::StreamProbe& call) {
    EXPECT_TRUE(Until([&] { return call.end().has_value(); }));
    return call.end().value_or(base::Status());
  }
  void Begin(base::Duration delay) {
    drain_.emplace(time_, *server_, base::Logger(&log_, "peer"),
                   Drain::Options{.delay = delay, .timeout = 5s, .resign = [] {}}, [this] { is_drained_ = true; });
  }

  test::WarningsKept log_;
  EventLoop loop_;
  test::ManualTimeLoop time_{loop_};
  WorkerPool workers_{loop_, 1};
  std::unique_ptr<rpc::GrpcServer> server_;
  std::vector<base::Handle> methods_;
  std::vector<std::unique_ptr<rpc::StreamProbe>> accepted_;
  rpc::GrpcTransport transport_{loop_, workers_, {}};
  std::unique_ptr<base::Connection> connection_;
  std::optional<Drain> drain_;
  bool is_drained_ = false;
};

TEST_F(DrainTest, CallsFinishAndThenListenersGetUnavailable) {
  const auto call = Call(kCommitStatus);
  const auto listener = Call(kEvents);
  const auto gossip = Call(kGossip);
  Begin(3s);
  time_.Advance(3s - 20ms);
  EXPECT_TRUE(Dial()) << "a load balancer may not have noticed yet";
  time_.Advance(4s);
  EXPECT_FALSE(Dial());
  EXPECT_FALSE(is_drained_);
  EXPECT_FALSE(accepted_[1]->end());

  accepted_[0]->stream().Finish({});
  EXPECT_TRUE(EndOf(*call).ok());
  ASSERT_TRUE(Until([&] { return !server_->takes_calls(); }));
  time_.Advance(20ms);
  EXPECT_TRUE(is_drained_);
  EXPECT_EQ(EndOf(*listener).code, base::StatusCode::kUnavailable);
  accepted_[2]->stream().Finish({});
  EXPECT_TRUE(EndOf(*gossip).ok());
  EXPECT_THAT(log_.lines, IsEmpty());
}

TEST_F(DrainTest, ACallThatOutlastsTheTimeoutFailsWithAWarning) {
  const auto call = Call(kEndorse);
  Begin(0s);
  time_.Advance(Drain::kQuietWait + 5s - 20ms);
  EXPECT_FALSE(is_drained_);
  time_.Advance(20ms);
  EXPECT_TRUE(is_drained_);
  EXPECT_EQ(EndOf(*call).code, base::StatusCode::kUnavailable);
  EXPECT_THAT(log_.lines, ElementsAre(HasSubstr("grapevine.drain.timeout")));
}

TEST_F(DrainTest, ATransactionThatHasBegunGetsItsLaterCalls) {
  const auto endorse = Call(kEndorse);
  Begin(0s);
  time_.Advance(1s);
  accepted_[0]->stream().Finish({});
  EXPECT_TRUE(EndOf(*endorse).ok());
  time_.Advance(Drain::kQuietTime / 2);
  const auto status = Call(kCommitStatus);
  ASSERT_EQ(accepted_.size(), 2U);
  time_.Advance(Drain::kQuietTime);
  EXPECT_FALSE(Dial());
}

TEST_F(DrainTest, AnEndorsementBetweenTwoLooksGetsItsLaterCalls) {
  Begin(0s);
  time_.Advance(Drain::kQuietTime - 10ms);
  const auto endorse = Call(kEndorse);
  ASSERT_EQ(accepted_.size(), 1U);
  accepted_[0]->stream().Finish({});
  EXPECT_TRUE(EndOf(*endorse).ok());
  time_.Advance(Drain::kQuietTime / 2);
  EXPECT_TRUE(Dial());
  time_.Advance(Drain::kQuietTime);
  EXPECT_FALSE(Dial());
}

TEST_F(DrainTest, ACallThatCrossesTheFirstGoAwayIsAccepted) {
  const auto listener = Call(kEvents);
  // The client's request is written before it has read the GOAWAY, and is read after the server has sent that.
  rpc::StreamProbe call(connection_->Open(kCommitStatus, {}));
  server_->Retire();
  EXPECT_TRUE(server_->takes_calls());
  ASSERT_TRUE(Until([&] { return accepted_.size() == 2 || call.end(); }));
  EXPECT_FALSE(call.end());
  ASSERT_TRUE(Until([&] { return !server_->takes_calls(); })) << "the answer to the PING needs no timer";
  EXPECT_EQ(EndOf(*Call(kCommitStatus)).code, base::StatusCode::kUnavailable);
  EXPECT_EQ(accepted_.size(), 2U);
}

TEST_F(DrainTest, AClientThatDoesNotReadGetsFiveSecondsHoweverOftenItIsRedirected) {
  EventLoop client_loop;
  WorkerPool client_workers(client_loop, 1);
  rpc::GrpcTransport transport(client_loop, client_workers, {});
  std::unique_ptr<base::Connection> paused;
  const base::Handle dial = transport.DialOnce(server_->address(), test::kDeadline,
                                               [&](auto dialled) { paused = std::move(dialled.value()); });
  while (paused == nullptr || server_->connections() < 2) {
    test::RunOneTurn(client_loop);
    test::RunOneTurn(loop_);
  }
  server_->RedirectClients();
  time_.Advance(5s - 1ms);
  EXPECT_TRUE(server_->takes_calls());
  server_->RedirectClients();
  time_.Advance(1ms);
  EXPECT_FALSE(server_->takes_calls());
}

TEST_F(DrainTest, AnOldConnectionTakesNoNewCallsAndKeepsItsStreams) {
  const auto listener = Call(kEvents);
  time_.Advance(kMaxAge * 89 / 100);
  EXPECT_FALSE(Call(kCommitStatus)->end());
  time_.Advance(kMaxAge * 22 / 100);
  EXPECT_EQ(EndOf(*Call(kCommitStatus)).code, base::StatusCode::kUnavailable);
  accepted_[0]->stream().Finish({});
  EXPECT_TRUE(EndOf(*listener).ok());
  connection_ = Dial().value();
  EXPECT_FALSE(Call(kCommitStatus)->end());
}

// The second peer's own timeouts would make it lead only after half an hour.
TEST(PeerDrainTest, TheOtherPeerHearsThatItsLeaderLeavesAndLeads) {
  test::PeerWorld world;
  const auto start = [&](std::size_t index, base::Duration timeout, std::vector<base::Endpoint> bootstrap) {
    auto options = world.Options(0, index, "peer" + std::to_string(index));
    options.configuration.gossip.bootstrap = std::move(bootstrap);
    options.configuration.election = {.use_leader_election = true,
                                      .startup_grace_period = timeout,
                                      .membership_sample_interval = timeout,
                                      .leader_alive_threshold = timeout,
                                      .leader_election_duration = 1ms};
    auto peer = world.Start(std::move(options));
    EXPECT_TRUE(world.Join(*peer, world.blocks.genesis()));
    return peer;
  };
  const auto until = [&](const auto& is_done) { return world.AdvanceUntil(is_done); };
  const auto leader = [](RealPeer& peer) { return peer.FindChannel("mychannel")->status().leader_pki_id; };
  const auto members = [](RealPeer& peer) { return peer.node()->gossip().PeersOfChannel("mychannel").size(); };
  const auto first = start(0, 2s, {});
  const auto second = start(1, 1h, {first->endpoint()});
  ASSERT_TRUE(until([&] { return members(*first) == 1 && leader(*second) == first->pki_id(); }));

  bool is_drained = false;
  first->BeginDrain([&] { is_drained = true; });
  ASSERT_TRUE(until([&] { return is_drained; }));
  EXPECT_EQ(leader(*first), first->pki_id()) << "it pulls blocks to the end";
  bool is_stopped = false;
  first->Stop([&] { is_stopped = true; });
  ASSERT_TRUE(until([&] { return members(*second) == 0 && leader(*second) == second->pki_id(); }));
  EXPECT_FALSE(is_stopped);
  EXPECT_TRUE(until([&] { return is_stopped; }));
}

}  // namespace
}  // namespace grapevine::runtime
