// Peers die and return more than once.
#include "discovery_fixture.h"

namespace grapevine::membership {
namespace {

using namespace std::chrono_literals;

class SecondReturnTest : public DiscoveryFixture {
 protected:
  bool AllSee(std::size_t alive, base::Duration limit) {
    return RunUntil(
        [&] {
          return std::ranges::all_of(nodes_, [&](const auto& node) { return node->discovery.sizes().alive == alive; });
        },
        limit);
  }
};

// It knows nobody when it is back: only those who look for it can find it, each time anew.
TEST_F(SecondReturnTest, WhoReturnsIsFoundEachTime) {
  for (const char* name : {"peer0", "peer1", "peer2"}) AddNode(name, kOrg1, {.bootstrap = {"peer0:7051"}});
  ASSERT_TRUE(AllSee(2, 60s));
  for (int time = 1; time <= 3; ++time) {
    simulation::Host& host = nodes_.back()->host;
    const base::Bytes identity = nodes_.back()->mapper.own_identity();
    Kill(*nodes_.back());
    ASSERT_TRUE(AllSee(1, 60s)) << time;
    host.Restart();
    MakeNode(host, identity);
    ASSERT_TRUE(AllSee(2, 12s)) << "Fabric needs half of its interval on average; return " << time;
    Run(1min);
  }
}

}  // namespace
}  // namespace grapevine::membership
