// When a channel takes its server for silent, and when no longer.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/client_channel.h"
#include "simulation/world.h"

namespace grapevine::base {
namespace {

using namespace std::chrono_literals;

class ChannelProbesTest : public ::testing::Test {
 protected:
  Handle Call(const char* method, std::size_t bytes = 0) {
    return channel_.Ask(method, Bytes(std::string(bytes, 'x')), {}, [this](const Result<UnaryResult>& answer) {
      answers_ += answer && answer->status.ok() ? 1 : 0;
    });
  }
  void Connect() {
    const Handle call = Call("/fast");
    ASSERT_TRUE(world_.scheduler().RunUntil([&] { return answers_ == 1; }, 3s));
  }
  // Silence begins without an event, so this looks in steps.
  bool Becomes(bool is_silent, Duration limit) {
    for (; limit > 0s && channel_.IsSilent() != is_silent; limit -= 50ms) world_.scheduler().RunFor(50ms);
    return channel_.IsSilent() == is_silent;
  }

  simulation::World world_{1};
  simulation::Host& client_ = world_.AddHost("client");
  simulation::Host& server_ = world_.AddHost("server");
  int answers_ = 0;
  int dials_ = 0;
  std::vector<std::unique_ptr<UnaryCall>> held_;
  Handle fast_ = server_.server().ServeUnary("/fast", [](std::unique_ptr<UnaryCall> call) { call->Respond({}); });
  Handle slow_ = server_.server().ServeUnary(
      "/slow", [this](std::unique_ptr<UnaryCall> call) { held_.push_back(std::move(call)); });
  ClientChannel channel_{client_.executor(),
                         [this](Duration timeout, ClientChannel::Dialled done) {
                           ++dials_;
                           return client_.transport().Dial(server_.endpoint(), timeout, std::move(done));
                         },
                         {.dial_timeout = 3s, .idle_timeout = 5min, .probes = true}};
};

TEST_F(ChannelProbesTest, ACancelledCallStillCounts) {
  Connect();
  server_.executor().Pause();
  Call("/fast").Reset();
  EXPECT_FALSE(Becomes(true, 900ms));
  EXPECT_TRUE(Becomes(true, 100ms));
  EXPECT_FALSE(Becomes(false, 1min));
  server_.executor().Resume();
  EXPECT_TRUE(Becomes(false, 1s));
}

TEST_F(ChannelProbesTest, ASlowCallIsNoSilence) {
  Connect();
  const Handle call = Call("/slow");
  EXPECT_FALSE(Becomes(true, 30s));
}

TEST_F(ChannelProbesTest, NoCallHasToFindAFaultOrItsEnd) {
  channel_.ProbeBetweenCalls();
  Connect();
  for (const Duration outage : {3s, 6s, 13s, 20s, 100s}) {
    EXPECT_FALSE(Becomes(true, 10s));
    world_.network().Partition({&server_}, false);
    EXPECT_TRUE(Becomes(true, 2s));
    EXPECT_FALSE(Becomes(false, outage));
    world_.network().Partition({&server_}, true);
    EXPECT_TRUE(Becomes(false, 10s));
  }
}

TEST_F(ChannelProbesTest, AnUploadAt64KilobitsKeepsItsConnection) {
  world_.network().AddSite({&client_}, {.download = 8000, .upload = 8000, .latency = 50ms});
  channel_.ProbeBetweenCalls();
  Connect();
  const Handle call = Call("/fast", 200'000);
  EXPECT_TRUE(world_.scheduler().RunUntil([&] { return answers_ == 2; }, 28s));
  EXPECT_FALSE(Becomes(true, 30s));
  EXPECT_EQ(dials_, 1);
}

TEST_F(ChannelProbesTest, LateAnswersToProbesCauseNoDials) {
  channel_.ProbeBetweenCalls();
  Connect();
  world_.network().AddSite({&client_}, {.download = 8000, .upload = 8000, .latency = 4s});
  EXPECT_TRUE(Becomes(true, 2s));
  world_.scheduler().RunFor(1min);
  EXPECT_EQ(dials_, 1);
}

TEST_F(ChannelProbesTest, ProbesEndWithTheIdleTimeout) {
  channel_.ProbeBetweenCalls();
  Connect();
  world_.network().Partition({&server_}, false);
  world_.scheduler().RunFor(5min + 1s);
  const int dials = dials_;
  world_.scheduler().RunFor(5min);
  EXPECT_EQ(dials_, dials);
  EXPECT_FALSE(channel_.is_connected());
}

}  // namespace
}  // namespace grapevine::base
