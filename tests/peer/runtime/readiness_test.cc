// When a peer says that it can serve applications, and how it says so.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "node/serving/serving_rule.h"
#include "rpc/stream_probe.h"
#include "runtime/operations_peer.h"
#include "runtime/peer_world.h"

namespace grapevine::runtime {
namespace {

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

// The peer has no TLS, its time is the test's, and its channel has no orderer.
class PeerReadinessTest : public ::testing::Test {
 protected:
  PeerReadinessTest() {
    auto options = world_.Options(0, 0, "peer");
    options.configuration.tls = {};
    options.configuration.election.org_leader = true;
    options.files.tls = {};
    options.hooks.configuration = [](const std::string&, node::AppliedConfiguration& applied) {
      applied.orderers = {};
    };
    peer_ = world_.Start(std::move(options));
    const base::Handle dial = transport_.Dial(peer_->endpoint(), test::kDeadline,
                                              [&](auto dialled) { connection_ = std::move(dialled.value()); });
    EXPECT_TRUE(Until([&] { return connection_ != nullptr; }));
  }
  bool Until(const std::function<bool()>& is_done) { return world_.loop.RunUntil(is_done, test::kDeadline); }
  std::vector<std::string> Reasons() { return ReadinessReasons(CheckReadiness(*peer_)); }
  void BecomeReady() {
    ASSERT_TRUE(world_.Join(*peer_, world_.blocks.genesis()));
    ASSERT_TRUE(Until([&] { return peer_->FindInvocable("mychannel") != nullptr; }));
    EXPECT_THAT(Reasons(), ElementsAre(HasSubstr("whether others have more blocks")));
    world_.manual_time.Advance(node::ListingConfig().settling);
    EXPECT_THAT(Reasons(), ElementsAre("channel mychannel: no peer of Org2MSP is known yet"));
    world_.manual_time.Advance(node::ServingRule::kOrganizationsWait - node::ListingConfig().settling);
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
  std::unique_ptr<RealPeer> peer_;
  rpc::GrpcTransport transport_{world_.manual_time, world_.workers, {}};
  std::unique_ptr<base::Connection> connection_;
};

TEST_F(PeerReadinessTest, TheMetricsFollowTheServingState) {
  ASSERT_NO_FATAL_FAILURE(BecomeReady());
  const auto gauge = [&](const char* state) {
    return peer_->metrics()
        .GetGauge("grapevine_serving_state", "", {{"channel", "mychannel"}, {"state", state}})
        .value();
  };
  EXPECT_EQ(peer_->metrics().Snapshot().at("grapevine_ready"), 1);
  EXPECT_EQ(gauge("serving"), 1);
  peer_->FindChannel("mychannel")->committer()->SetDispute("another world state", 0);
  EXPECT_THAT(Reasons(), ElementsAre("channel mychannel: another world state"));
  EXPECT_EQ(peer_->metrics().Snapshot().at("grapevine_ready"), 0);
  EXPECT_EQ(gauge("serving"), 0);
  EXPECT_EQ(gauge("disputed"), 1);
  EXPECT_THAT(CheckLiveness(*peer_), IsEmpty());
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
