// When a drain retires the server, and which calls it waits for.
#include <gtest/gtest.h>

#include "node/serving/drain.h"
#include "simulation/scheduler.h"
#include "support/kept_log.h"

namespace grapevine::node {
namespace {

using namespace std::chrono_literals;

// The fixture is a server with at most one open call.
class DrainStepsTest : public ::testing::Test, private base::ServerControl {
 protected:
  // Returns the milliseconds until the server was retired, and until the drain ended.
  using Times = std::pair<std::int64_t, std::int64_t>;
  Times RunDrain() {
    const base::SteadyTime began = executor_.Now();
    log_.lines.clear();
    bool is_done = false;
    const Drain drain(executor_, *this, log_.logger(), options_, [&] { is_done = true; });
    EXPECT_TRUE(scheduler_.RunUntil([&] { return is_done; }, 1min));
    return {(retired_ - began) / 1ms, (executor_.Now() - began) / 1ms};
  }

  simulation::Scheduler scheduler_;
  simulation::SimulatedExecutor executor_{scheduler_, 1};
  grapevine::testing::KeptLog log_;
  int resignations_ = 0;
  Drain::Options options_{.timeout = 5s, .resign = [this] { ++resignations_; }};
  std::string open_call_;
  std::size_t connections_ = 1;
  bool takes_calls_ = false;
  base::SteadyTime last_submit_ = base::SteadyTime::min();

 private:
  void ExpectMethods(std::function<bool()>) override {}
  void RedirectClients() override {}
  void Shutdown(base::Duration, base::Task) override {}
  void Retire() override { retired_ = executor_.Now(); }
  bool takes_calls() const override { return takes_calls_; }
  std::size_t connections() const override { return connections_; }
  bool HasStream(const MethodFilter& filter) const override { return !open_call_.empty() && filter(open_call_); }
  void WatchCalls(MethodFilter filter) override { watches_ = filter("/gateway.Gateway/Submit"); }
  base::SteadyTime last_watched_call() const override { return watches_ ? last_submit_ : base::SteadyTime::min(); }
  void FinishStreams(const MethodFilter& filter, const base::Status& status) override {
    EXPECT_EQ(status.code, base::StatusCode::kUnavailable);
    if (filter(open_call_)) open_call_.clear();
  }

  base::SteadyTime retired_;
  bool watches_ = false;
};

TEST_F(DrainStepsTest, WaitsForEveryMethodThatEndsByItself) {
  const std::pair<std::string, Times> cases[] = {
      {"/gateway.Gateway/Endorse", {2000, 7000}},        {"/gateway.Gateway/Submit", {2000, 7000}},
      {"/gateway.Gateway/Evaluate", {200, 5200}},        {"/gateway.Gateway/CommitStatus", {200, 5200}},
      {"/protos.Endorser/ProcessProposal", {200, 5200}}, {"/discovery.Discovery/Discover", {200, 5200}},
      {"/protos.Snapshot/Generate", {200, 5200}},        {"/gateway.Gateway/ChaincodeEvents", {200, 200}},
      {"/protos.Deliver/Deliver", {200, 200}},           {"/gossip.Gossip/GossipStream", {200, 200}},
  };
  for (const auto& [method, times] : cases) {
    SCOPED_TRACE(method);
    open_call_ = method;
    EXPECT_EQ(RunDrain(), times);
    EXPECT_EQ(log_.With("grapevine.drain.timeout").empty(), times.first == times.second);
    EXPECT_EQ(open_call_.empty(), !method.starts_with("/gossip"));
  }
}

TEST_F(DrainStepsTest, WithoutClientsOnlyTheDelayCounts) {
  connections_ = 0;
  EXPECT_EQ(RunDrain(), Times(0, 0));
  options_.delay = 3s;
  EXPECT_EQ(RunDrain(), Times(3000, 3000));
}

TEST_F(DrainStepsTest, AShortCallRestartsTheQuietTimeUpToTheTimeout) {
  const base::Handle call = executor_.After(90ms, [this] { last_submit_ = executor_.Now(); });
  EXPECT_EQ(RunDrain(), Times(300, 300));
  options_.timeout = 100ms;
  EXPECT_EQ(RunDrain(), Times(100, 100));
}

TEST_F(DrainStepsTest, KeepsResigningWhileCallsMayStillCome) {
  takes_calls_ = true;
  const base::Handle before = executor_.After(100ms, [this] { EXPECT_GT(resignations_, 1); });
  const base::Handle after = executor_.After(990ms, [this] {
    resignations_ = 0;
    takes_calls_ = false;
  });
  EXPECT_EQ(RunDrain(), Times(200, 1000));
  EXPECT_GT(resignations_, 0);
}

}  // namespace
}  // namespace grapevine::node
