// Alive messages that are too large, from far in the future, or of another peer with the same key.
#include "discovery_fixture.h"

namespace grapevine::membership {
namespace {

using namespace std::chrono_literals;

class ErrorsKept final : public base::LogSink {
 public:
  bool Enabled(base::LogLevel level, std::string_view) const override { return level >= base::LogLevel::kError; }
  void Write(base::LogLevel, std::string_view, std::string_view line) override { lines.emplace_back(line); }

  std::vector<std::string> lines;
};

class ExtremeMessagesTest : public DiscoveryFixture {
 protected:
  ErrorsKept log_;
};

TEST_F(ExtremeMessagesTest, AnAliveMessageHasABound) {
  DiscoveryNode& node = AddNode("node", kOrg1, {.sync_interval = 1h, .max_alive_bytes = 2000});
  Stranger& stranger = AddStranger("stranger");
  Run(10ms);
  Introduce(stranger, node, {.metadata = std::string(1500, 'm')});
  stranger.Send(node, stranger.Alive({.time = {StartedAgo(node, 0s), 2}, .metadata = std::string(2000, 'm')}));
  Run(100ms);
  EXPECT_EQ(node.Refused("alive", "too_large"), 1U);
  EXPECT_EQ(node.discovery.Lookup(stranger.pki_id())->metadata.size(), 1500U);
}

// The clock of a machine may say anything, and its peer is there all the same.
TEST_F(ExtremeMessagesTest, WhoStartsInTheFarFutureIsNotTakenForAnOldMessage) {
  DiscoveryNode& node = AddNode("node", kOrg1, {.sync_interval = 1h});
  Stranger& stranger = AddStranger("stranger");
  Stranger& messenger = AddStranger("messenger");
  Run(10ms);
  messenger.Send(
      node,
      Stranger::Response({stranger.Alive(
          {.time = {~std::uint64_t{0} - 1, 1}, .internal = stranger.node.host.endpoint(), .embed_identity = true})}));
  Run(100ms);
  EXPECT_TRUE(node.IsAlive(stranger.pki_id()));
}

// They outrank each other for ever; the operator reads of it once a minute.
TEST_F(ExtremeMessagesTest, APeerWithTheSameKeyIsToldOfNowAndThen) {
  simulation::Host& host = world_.AddHost("node");
  host.SetLog(&log_);
  DiscoveryNode& node = MakeNode(host, authority_.Issue(kOrg1, "node"), {.sync_interval = 1h});
  Stranger& messenger = AddStranger("messenger");
  Run(10ms);
  for (int i = 0; i < 100; ++i) {
    const wire::PeerTime later{node.discovery.incarnation() + 1000, 7};
    messenger.Send(node, Stranger::Response({messenger.AliveOf(node.mapper.own_identity(),
                                                               {.time = later, .internal = "elsewhere:7051"})}));
    Run(1s);
    EXPECT_GT(node.discovery.incarnation(), later.incarnation);
  }
  ASSERT_EQ(log_.lines.size(), 2U);
  EXPECT_NE(log_.lines[0].find("another peer uses the same key"), std::string::npos) << log_.lines[0];
}

}  // namespace
}  // namespace grapevine::membership
