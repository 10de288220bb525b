// The requester with sources that are far away or slow (docs/protocol/slow-links.md#the-size-of-requests).
#include "statetransfer/transfer_world.h"

namespace grapevine::statetransfer {
namespace {

class FarSources : public TransferWorld {
 protected:
  FarSources() { latency_ = 300ms; }
};

// Four requests at a time would need 28 s.
TEST_F(FarSources, MoreBlocksAreUnderWayThanTheSinkTakes) {
  Build(1);
  Advertise({2000});
  StartTransfer();
  EXPECT_TRUE(RunUntilHeight(2000, 4s));
  EXPECT_EQ(sink_->offers.size(), 1999U);
}

TEST_F(FarSources, ASourceWithAShortQueueIsAskedForLess) {
  Build(1);
  std::size_t queued = 0;
  server(0).play = [&](const Server::Request& request) {
    if (queued == 8) return;
    ++queued;
    world_.After(10ms, [&queued, request] {
      --queued;
      Server::Serve(request);
    });
  };
  Advertise({2000});
  StartTransfer();
  EXPECT_TRUE(RunUntilHeight(2000, 25s));
}

// A full range would take the slow one 55 s.
TEST_F(FarSources, ASlowConnectionHoldsFewBlocks) {
  Build(2);
  for (const std::size_t i : {0U, 1U}) {
    server(i).play = [](const Server::Request& request) { Server::Serve(request, 100'000); };
    world_.network().SetLink(
        server(i).peer.host(), node_->host(),
        {.latency_min = latency_, .latency_max = latency_, .bytes_per_second = i == 0 ? 20'000U : 2'000'000U});
  }
  Advertise({100, 100});
  StartTransfer();
  EXPECT_TRUE(RunUntilHeight(100, 25s));
  ASSERT_FALSE(server(0).requests.empty());
  for (const BlockRange& range : server(0).Ranges()) EXPECT_EQ(range.size(), 1U);
}

TEST_F(FarSources, BlocksThatAreLargerThanExpectedAreNotAllKept) {
  Build(1);
  std::size_t requests_for_300 = 0;
  server(0).play = [&](const Server::Request& request) {
    if (request.range.first <= 300 && 300 <= request.range.last) ++requests_for_300;
    Server::Serve(request, request.range.first == 1 ? 10 : 1000);
  };
  sink_->full = true;
  Advertise({400});
  StartTransfer({.enabled = true}, {.max_pending_bytes = 50'000});
  RunFor(20s);
  sink_->full = false;
  EXPECT_TRUE(RunUntilHeight(400));
  EXPECT_EQ(requests_for_300, 2U);
}

TEST_F(FarSources, AnAnswerRenewsTheTimeoutsOfThoseBehindIt) {
  Build(1);
  base::SteadyTime free{};
  server(0).play = [&](const Server::Request& request) {
    free = std::max(free, Now()) + 2s;
    world_.After(free - Now(), [request] { Server::Serve(request); });
  };
  Advertise({46});
  StartTransfer();
  EXPECT_TRUE(RunUntilHeight(46));
  EXPECT_EQ(Unanswered("timeout"), 0U);
}

}  // namespace
}  // namespace grapevine::statetransfer
