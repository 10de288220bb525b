// Addresses that do not answer delay no other dial (docs/protocol/connections.md).
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "harness.h"

namespace grapevine::comm {
namespace {

class SilentAddressesTest : public CommTest {
 protected:
  static constexpr std::size_t kSilent = 60;

  SilentAddressesTest() {
    for (std::size_t i = 0; i < kSilent; ++i) {
      simulation::Host& host = world.AddHost("gone" + std::to_string(i));
      host.Crash(simulation::CrashKind::kMachine);
      endpoints_.push_back(host.endpoint());
    }
  }
  void ProbeAll(Node& node) {
    for (const base::Endpoint& endpoint : endpoints_) {
      node.handles.push_back(node.comm->Probe(endpoint, [this](const auto&) { ++failed_; }));
    }
  }
  bool IsProbedWithin(Node& node, const Node& other, base::Duration limit) {
    bool answered = false;
    const base::Handle probe =
        node.comm->Probe(other.host.endpoint(), [&](const auto& result) { answered = result.has_value(); });
    return RunUntil([&] { return answered; }, limit);
  }

  std::vector<base::Endpoint> endpoints_;
  std::size_t failed_ = 0;
};

TEST_F(SilentAddressesTest, AMessageOvertakesProbes) {
  Node& node = AddNode("node");
  Node& other = AddNode("other");
  other.ReceiveAll();
  ProbeAll(node);
  node.comm->Send(Text("x"), {other.remote()});
  EXPECT_TRUE(RunUntil([&] { return !other.received.empty(); }, 250ms));
}

TEST_F(SilentAddressesTest, HoldAPlaceBrieflyAndThenNoMore) {
  Node& node = AddNode("node");
  const Node& other = AddNode("other");
  ProbeAll(node);
  EXPECT_TRUE(IsProbedWithin(node, other, 3100ms));
  ASSERT_TRUE(RunUntil([&] { return failed_ == kSilent; }));
  ProbeAll(node);
  EXPECT_TRUE(IsProbedWithin(node, other, 20ms));
}

TEST_F(SilentAddressesTest, AreDialledABoundedNumberAtATime) {
  Node& node = AddNode("node", kOrg1, {.max_unanswered_dials = 6});
  ProbeAll(node);
  RunFor(5900ms);  // Only the dials of the first 2.9 s have timed out.
  EXPECT_EQ(failed_, 4U + 6U);
}

}  // namespace
}  // namespace grapevine::comm
