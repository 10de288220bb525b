// When a peer says that it can serve applications, and how it says so.
#include "node/readiness.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "follower/judged_channel.h"
#include "rpc/stream_probe.h"
#include "runtime/operations_peer.h"
#include "runtime/peer_world.h"

namespace grapevine::runtime {
namespace {

using node::ChannelReadiness;
using node::ReadinessRule;
using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

std::vector<std::string> ReadinessReasons(const std::vector<FailedCheck>& checks) {
  std::vector<std::string> reasons;
  reasons.reserve(checks.size());
  for (const FailedCheck& check : checks) reasons.push_back(check.reason);
  return reasons;
}

class ReadinessRuleTest : public ::testing::Test {
 protected:
  std::vector<std::string> At(base::Duration time) {
    return ReadinessReasons(rule_.Look(base::SteadyTime() + time, channels_));
  }

  ReadinessRule rule_;
  std::map<std::string, ChannelReadiness> channels_;
};

TEST_F(ReadinessRuleTest, AStartingPeerWaitsForEveryChannelThatIsNotBroken) {
  EXPECT_THAT(At(0s), ElementsAre("no channel is joined"));
  channels_ = {{"a", {}}, {"b", {.behind = "slow"}}, {"c", {.broken = "stopped"}}};
  EXPECT_THAT(At(1h), ElementsAre("channel b: slow", "channel c: stopped"));
  channels_["b"] = {};
  EXPECT_THAT(At(2h), IsEmpty());
}

TEST_F(ReadinessRuleTest, AReadyPeerStaysSoWhileAnyChannelServes) {
  channels_ = {{"a", {}}};
  EXPECT_THAT(At(0s), IsEmpty());
  channels_["joined"] = {.behind = "slow"};
  EXPECT_THAT(At(1s), IsEmpty());
  channels_["a"] = {.broken = "disputed"};
  EXPECT_THAT(At(2s), ElementsAre("channel a: disputed", "channel joined: slow"));
  channels_["joined"] = {};
  EXPECT_THAT(At(3s), IsEmpty());
}

TEST_F(ReadinessRuleTest, ABurstOfBlocksOnlyDelaysTheStart) {
  const ChannelReadiness in_burst{.behind = "slow", .is_in_burst = true};
  channels_ = {{"a", in_burst}};
  EXPECT_THAT(At(0s), ElementsAre("channel a: slow"));
  channels_["a"] = {};
  EXPECT_THAT(At(1s), IsEmpty());
  channels_["a"] = in_burst;
  EXPECT_THAT(At(2s), IsEmpty());
}

TEST_F(ReadinessRuleTest, OrderersAndOrganisationsThatAreDownOnlyDelayTheStart) {
  channels_ = {{"a", {.behind = "slow"}}};
  EXPECT_THAT(At(0s), ElementsAre("channel a: slow"));
  EXPECT_THAT(At(100s), ElementsAre("channel a: slow"));
  channels_["a"] = {.is_compared = false, .unconnected = "no peer of Org2"};
  EXPECT_THAT(At(109s), ElementsAre(HasSubstr("whether others have more blocks")));
  EXPECT_THAT(At(119s), ElementsAre("channel a: no peer of Org2"));
  EXPECT_THAT(At(120s), IsEmpty());
  channels_["a"].behind = "slow";
  EXPECT_THAT(At(121s), ElementsAre("channel a: slow"));
  channels_["a"].behind.clear();
  EXPECT_THAT(At(122s), IsEmpty());
}

// The peer has no TLS, its time is the test's, and its orderer is down.
class PeerReadinessTest : public ::testing::Test {
 protected:
  PeerReadinessTest() {
    world_.peer_loop = &world_.manual_time;
    auto options = world_.Options(0, 0, "peer");
    options.configuration.tls = {};
    options.configuration.election.org_leader = true;
    options.files.tls = {};
    peer_ = world_.Start(std::move(options));
    const base::Handle dial = transport_.Dial(peer_->endpoint(), test::kDeadline,
                                              [&](auto dialled) { connection_ = std::move(dialled.value()); });
    EXPECT_TRUE(Until([&] { return connection_ != nullptr; }));
  }
  bool Until(const std::function<bool()>& is_done) { return world_.loop.RunUntil(is_done, test::kDeadline); }
  std::vector<std::string> Reasons() { return ReadinessReasons(CheckReadiness(*peer_)); }
  void BecomeReady() {
    ASSERT_TRUE(world_.Join(*peer_, world_.blocks.genesis()));
    ASSERT_TRUE(Until([&] { return peer_->chaincodes()->Find("mychannel") != nullptr; }));
    EXPECT_THAT(Reasons(), ElementsAre(HasSubstr("whether others have more blocks")));
    world_.manual_time.Advance(ReadinessRule::kComparisonWait);
    EXPECT_THAT(Reasons(), ElementsAre("channel mychannel: no peer of Org2MSP is known yet"));
    world_.manual_time.Advance(ReadinessRule::kOrganizationsWait - ReadinessRule::kComparisonWait);
    ASSERT_THAT(Reasons(), IsEmpty());
  }
  base::UnaryResult CheckHealthService(const std::string& request) {
    std::optional<base::UnaryResult> result;
    const base::Handle call = connection_->Unary("/grpc.health.v1.Health/Check", base::Bytes(request), {},
                                                 [&](base::UnaryResult answer) { result = std::move(answer); });
    EXPECT_TRUE(Until([&] { return result.has_value(); }));
    return result.value_or(base::UnaryResult());
  }

  static constexpr char kServing[] = "\x08\x01";
  static constexpr char kNotServing[] = "\x08\x02";

  test::PeerWorld world_;
  std::unique_ptr<Peer> peer_;
  rpc::GrpcTransport transport_{world_.loop, world_.workers, {}};
  std::unique_ptr<base::Connection> connection_;
};

TEST_F(PeerReadinessTest, APeerThatValidatesItsChainIsNotReady) {
  ASSERT_NO_FATAL_FAILURE(BecomeReady());
  follower::Follower& follower = *peer_->node()->FindChannel("mychannel")->follower();
  follower.HoldAt(1);
  for (std::uint64_t number = 1; number <= 22; ++number) world_.Offer(*peer_, number, world_.blocks.Next());
  ASSERT_TRUE(world_.Reaches(*peer_, 23));
  ASSERT_TRUE(Until([&] { return follower.status().state == follower::FollowerState::kBuilding; }));
  EXPECT_THAT(Reasons(), IsEmpty()) << "proposals wait for the burst";
  world_.manual_time.Advance(follower::JudgedChannel::kMaxWait);
  EXPECT_THAT(Reasons(), ElementsAre("channel mychannel: 1 of 23 blocks are validated"));
  EXPECT_EQ(peer_->metrics().Snapshot().at("grapevine_ready"), 0);
  EXPECT_THAT(CheckLiveness(*peer_), IsEmpty());
  follower.HoldAt(100);
  ASSERT_TRUE(Until([&] { return follower.height() == 23; }));
  EXPECT_THAT(Reasons(), IsEmpty());
  EXPECT_EQ(peer_->metrics().Snapshot().at("grapevine_ready"), 1);
  follower.SetDispute("another world state");
  EXPECT_THAT(Reasons(), ElementsAre("channel mychannel: another world state"));
}

TEST_F(PeerReadinessTest, TheHealthServiceFollowsIt) {
  rpc::StreamProbe watch(connection_->Open("/grpc.health.v1.Health/Watch", {}));
  watch.ReadAll();
  watch.stream().Send(base::Bytes());
  watch.stream().HalfClose();
  const base::UnaryResult before = CheckHealthService("");
  EXPECT_EQ(before.response.view(), kNotServing);
  EXPECT_EQ(before.status.message, "not ready: channel");
  ASSERT_TRUE(Until([&] { return watch.received() == 1; }));
  ASSERT_NO_FATAL_FAILURE(BecomeReady());
  EXPECT_EQ(CheckHealthService("\x0a\x0fgateway.Gateway").response.view(), kServing);
  EXPECT_EQ(CheckHealthService("\x0a\x02no").status.code, base::StatusCode::kNotFound);
  EXPECT_EQ(CheckHealthService("\x0a\x7f").status.code, base::StatusCode::kInvalidArgument);
  ASSERT_TRUE(Until([&] { return watch.received() == 2; }));

  peer_->BeginDrain([] {});
  EXPECT_THAT(Reasons(), ElementsAre("the peer is stopping"));
  ASSERT_TRUE(Until([&] { return watch.received() == 3; }));
  EXPECT_THAT(watch.messages(), ElementsAre(kNotServing, kServing, kNotServing));
}

}  // namespace
}  // namespace grapevine::runtime
