// The windows of a peer's channels share one limit.
#include "channel/window_memory.h"

#include "channel/block_world.h"

namespace grapevine::channel {
namespace {

class WindowMemoryTest : public BlockWorld {
 protected:
  static constexpr std::size_t kBlockBytes = 100'000;

  std::unique_ptr<BlockExchange> Join() {
    ChannelConfig config = FixedJitter();
    config.max_window_bytes = 6 * kBlockBytes + kBlockBytes / 2;
    ChannelParts parts = node_.parts();
    parts.windows = &windows_;
    return std::make_unique<BlockExchange>(node_.host.environment(), parts, node_.state_infos, kMyChannel, config,
                                           [](auto&&...) {});
  }
  void Commit(BlockExchange& channel, std::uint64_t count) {
    for (std::uint64_t number = 0; number < count; ++number) {
      channel.Publish(number, Block(number, std::string(kBlockBytes, 'x')));
      channel.SetLedgerHeight(number + 1);
    }
  }

  WindowMemory windows_;
  BlockNode& node_ = AddNode("peer");
};

TEST_F(WindowMemoryTest, AnIdleChannelMakesRoomForABusyOne) {
  auto idle = Join();
  const auto busy = Join();
  Commit(*idle, 5);
  EXPECT_EQ(idle->stored(), 5U);
  Commit(*busy, 4);
  EXPECT_EQ(idle->stored(), 2U);
  EXPECT_EQ(busy->stored(), 4U);
  idle.reset();
  EXPECT_EQ(windows_.bytes / kBlockBytes, 4U);
}

TEST_F(WindowMemoryTest, BlocksThatAPeerLacksStayUntilItHasThem) {
  BlockNode& follower = AddNode("follower");
  Introduce(follower, node_, 1);
  const auto channel = Join();
  Commit(*channel, 10);
  EXPECT_EQ(channel->stored(), 9U);
  SendStateInfo(follower, node_, 10);
  channel->PeerHeight(follower.pki_id(), 10);
  EXPECT_EQ(channel->stored(), 6U);
}

}  // namespace
}  // namespace grapevine::channel
