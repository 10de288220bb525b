#include "node/relay/ordered_ledger.h"

#include <gtest/gtest.h>

#include "delivery/run_source.h"
#include "delivery/seek_request.h"
#include "ledger/ordered_block.h"
#include "services/events/block_responses.h"
#include "simulation/simulated_disk.h"
#include "simulation/world.h"
#include "testnet/block_maker.h"

namespace grapevine::node {
namespace {

using namespace std::chrono_literals;

class OrderedLedgerTest : public ::testing::Test {
 protected:
  OrderedLedgerTest() {
    Commit(base::Bytes(blocks_.genesis()));
    ordered_.HeightChanged();
    growth_ = ordered_.OnGrowth([this] { ++told_; });
    world_.scheduler().RunFor(1ms);
    told_ = 0;
  }
  void Commit(const base::Bytes& block) {
    const std::uint64_t height = ledger_->height();
    const base::Handle commit = ledger_->Commit(block, [](const auto&) {});
    EXPECT_TRUE(world_.scheduler().RunUntil([&] { return ledger_->height() > height; }, 1min));
  }
  base::Result<base::Bytes> Read(std::uint64_t number) {
    std::optional<base::Result<base::Bytes>> read;
    const base::Handle reading = ordered_.ReadBlock(number, [&](base::Result<base::Bytes> block) { read = block; });
    EXPECT_TRUE(world_.scheduler().RunUntil([&] { return read.has_value(); }, 1min));
    return *read;
  }

  const testnet::Network network_{{}};
  testnet::BlockMaker blocks_{network_, testnet::LoopbackChannel(network_, 17050)};
  simulation::World world_{1};
  simulation::Host& host_ = world_.AddHost("node");
  simulation::SimulatedDisk disk_;
  std::unique_ptr<base::KeyValueIndex> index_ = disk_.OpenIndex("index").value();
  std::unique_ptr<ledger::Ledger> ledger_ =
      ledger::Ledger::Open(host_.environment(), disk_, *index_, {"chain", "mychannel", {}, {}}).value();
  OrderedLedger ordered_{host_.environment(), "mychannel", *ledger_, [] { return Supply{}; }};
  base::Handle growth_;
  int told_ = 0;
};

TEST_F(OrderedLedgerTest, ABlockIsShownOnceWhileItIsStoredAndAfterwards) {
  const base::Bytes block(blocks_.Next());
  ordered_.Storing(1, block);
  EXPECT_EQ(ordered_.height(), 2U);
  EXPECT_EQ(Read(1).value(), block);
  EXPECT_EQ(ledger_->height(), 1U);
  EXPECT_EQ(told_, 1);

  Commit(block);
  ordered_.HeightChanged();
  EXPECT_EQ(ordered_.height(), 2U);
  const std::uint64_t jobs = host_.workers().submitted();
  EXPECT_TRUE(Read(1).has_value());
  EXPECT_EQ(host_.workers().submitted(), jobs + 1) << "from the disk: it is not in memory any more";
  EXPECT_EQ(told_, 1);
}

TEST_F(OrderedLedgerTest, OneJobReadsTheStoredBlocksOfARun) {
  ordered_.Configure(msp::ChannelConfig::FromBlock(blocks_.genesis()).value(), {});
  std::vector<base::Bytes> expected;
  for (std::uint64_t number = 1; number <= 4; ++number) {
    const base::Bytes block(blocks_.Next());
    expected.push_back(delivery::BlockResponse(ledger::AsOrdered(block).value()));
    ordered_.Storing(number, block);
    if (number < 4) Commit(block);
  }
  services::BlockResponses responses(host_.environment(), 0);
  const auto read_from = [&](std::uint64_t first) {
    std::vector<base::Bytes> read;
    const std::uint64_t jobs = host_.workers().submitted();
    const base::Handle reading =
        responses.ReadRun("mychannel", services::RunsOf(host_.workers(), ordered_), {.first = first, .last = 4},
                          services::ResponseForm::kOrderedBlock, [&](const auto& run) { read = run.value(); });
    EXPECT_TRUE(world_.scheduler().RunUntil([&] { return !read.empty(); }, 1min));
    EXPECT_EQ(host_.workers().submitted(), jobs + 1);
    return read;
  };
  EXPECT_TRUE(read_from(1) == std::vector(expected.begin(), expected.end() - 1));
  EXPECT_TRUE(read_from(4) == std::vector{expected.back()});
}

TEST_F(OrderedLedgerTest, ThereAreNoGaps) {
  const base::Bytes first(blocks_.Next());
  ordered_.Storing(2, base::Bytes(blocks_.Next()));
  EXPECT_EQ(ordered_.height(), 1U);
  Commit(first);
  ordered_.HeightChanged();
  EXPECT_EQ(ordered_.height(), 2U);
}

}  // namespace
}  // namespace grapevine::node
