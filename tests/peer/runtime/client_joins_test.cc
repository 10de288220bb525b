// When a client that has a peer join a channel gets its answer.
#include "runtime/client_joins.h"

#include <gtest/gtest.h>

#include <optional>

#include "runtime/peer_world.h"

namespace grapevine::runtime {
namespace {

class ClientJoinsTest : public ::testing::Test {
 protected:
  // The time of `joins_` stands still, so a join that waits for a timeout never ends.
  void Join(const std::string& block) {
    std::optional<base::Result<void>> joined;
    joins_.Join(base::Bytes(block), [&](base::Result<void> outcome) { joined = std::move(outcome); });
    EXPECT_TRUE(world_.loop.RunUntil([&] { return joined.has_value(); }, test::kDeadline));
    if (joined && !*joined) ADD_FAILURE() << joined->error().message;
  }

  test::PeerWorld world_;
  std::unique_ptr<RealPeer> peer_ = world_.Start(world_.Options(0, 0, "peer"));
  ClientJoins joins_{world_.manual_time, *peer_, base::Logger(&world_.log, "test")};
};

TEST_F(ClientJoinsTest, ByTheGenesisBlockTheChannelIsServedThen) {
  Join(world_.blocks.genesis());
  EXPECT_GT(peer_->FindChannel("mychannel")->committer()->height(), 0U);
}

// Without the blocks before it nothing will ever be validated: there is nothing to wait for.
TEST_F(ClientJoinsTest, ByALaterBlockNobodyWaitsForWhatNeverComes) {
  world_.blocks.Next();
  Join(world_.blocks.NextConfig({{{"Orderer"}, "BatchSize", testnet::BatchSizeValue(20)}}));
  EXPECT_EQ(peer_->Channels(), std::vector<std::string>{"mychannel"});
}

}  // namespace
}  // namespace grapevine::runtime
