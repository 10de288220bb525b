// Programs written against the first release still receive blocks and headers from an orderer.
#include <gtest/gtest.h>

#include "delivery/deliver_client_world.h"
#include "delivery/header_receiver.h"

namespace grapevine::delivery {
namespace {

// Takes blocks as bytes, from a stream or as a sink.
struct FirstReleaseReceiver final : OrdererStreamUser, ledger::BlockSink {
  void OnOpened() override {}
  void OnBlock(std::uint64_t, base::Bytes block) override { blocks.push_back(std::move(block)); }
  void OnStreamFailed(DeliverFailure failure) override { ADD_FAILURE() << failure.message; }

  std::uint64_t next() const override { return blocks.size(); }
  std::uint64_t limit() const override { return blocks.size() + 1; }
  std::size_t pending_bytes() const override { return 0; }
  base::Handle Offer(std::uint64_t, base::Bytes block, ledger::BlockOrigin, Verdict) override {
    blocks.push_back(std::move(block));
    return {};
  }

  std::vector<base::Bytes> blocks;
};

class FirstReleaseDelivery : public ::testing::Test {
 protected:
  FirstReleaseDelivery() {
    world_.chain.Order(9, 200);
    world_.AddOrderer();
    address_.endpoint = world_.hosts[0]->endpoint();
  }

  DeliverClientWorld world_;
  OrdererStreamContext context_{
      world_.host.environment(), world_.dialer, world_.crypto, kChannel, world_.crypto.own_identity(), 3s};
  OrdererAddress address_;
  FirstReleaseReceiver receiver_;
};

TEST_F(FirstReleaseDelivery, GivesBytesToTheUserOfAStream) {
  OrdererStream stream(context_, address_, {.start = 4}, receiver_);
  stream.Read();
  ASSERT_TRUE(world_.RunUntil([&] { return !receiver_.blocks.empty(); }, 5s));
  EXPECT_EQ(receiver_.blocks[0], world_.chain.block(4));
}

TEST_F(FirstReleaseDelivery, GivesBytesToASink) {
  ledger::BlockSink& sink = receiver_;
  const base::Handle offer = sink.Offer(0, msp::Block(world_.chain.block(0)), ledger::BlockOrigin::kOrderer, {});
  EXPECT_EQ(receiver_.blocks, std::vector{world_.chain.block(0)});
}

TEST_F(FirstReleaseDelivery, ContinuesWithHeadersWhenTheChainHasGrown) {
  DeliverLimits limits;
  limits.max_header_lead = 3;
  HeaderReceiver headers(context_, world_.sink, address_, limits, {1s, 10s});
  world_.RunFor(5s);
  EXPECT_EQ(headers.newest().value().number, 3U);

  world_.sink.Append(world_.chain.block(1));
  world_.sink.Append(world_.chain.block(2));
  headers.Continue();
  world_.RunFor(5s);
  EXPECT_EQ(headers.newest().value().number, 5U);
}

}  // namespace
}  // namespace grapevine::delivery
