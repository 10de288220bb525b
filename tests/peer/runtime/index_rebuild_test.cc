// A running peer rebuilds a damaged block index, also while other things are slow or fail.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <latch>

#include "ledger/sealed_files.h"
#include "os/throwaway_data.h"
#include "runtime/operations_peer.h"
#include "runtime/peer_world.h"
#include "support/file_damage.h"
#include "support/nearly_full_disk.h"

namespace grapevine::runtime {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class IndexRebuildTest : public ::testing::Test {
 protected:
  static constexpr std::uint64_t kHeight = 5;

  // Afterwards the index has a table, which is mostly transaction ids.
  void SetUp() override {
    Restart();
    ASSERT_TRUE(world_.Join(*peer_, world_.blocks.genesis()));
    for (std::uint64_t number = 1; number < kHeight; ++number) {
      world_.Offer(*peer_, number, world_.blocks.Next({100, 6000}));
    }
    ASSERT_TRUE(world_.Reaches(*peer_, kHeight));
    Restart();
  }

  void Restart(RealPeerHooks hooks = {}) {
    peer_.reset();
    RealPeerOptions options = world_.Options(0, 0, "peer");
    options.configuration.validation.enabled = false;
    options.hooks = std::move(hooks);
    peer_ = world_.Start(std::move(options));
  }

  void DamageIndex() {
    peer_.reset();
    const auto table = test::LargestFileWith(folder_ / "ledgersData/chains/index", ".ldb");
    test::FlipBitAt(table, std::filesystem::file_size(table) * 2 / 3);
  }

  bool CanReadIndex() {
    const ledger::Ledger* const ledger = peer_->FindLedger("mychannel");
    return ledger != nullptr && ledger->reader().index().ScanTransactionIds(kHeight, [](auto) { return true; });
  }

  // Lets half a minute pass, while no job runs.
  void PassTime() {
    for (int second = 0; second < 30; ++second) {
      world_.manual_time.Advance(std::chrono::seconds(1));
      bool has_run = false;
      world_.loop.Post([&] { has_run = true; });
      EXPECT_TRUE(world_.loop.RunUntil([&] { return has_run && world_.workers.in_flight() == 0; }, test::kDeadline));
    }
  }

  void ExpectRollbackPast(const std::filesystem::path& file) {
    test::FlipBitAt(file, std::filesystem::file_size(file) * 2 / 3);
    std::filesystem::remove_all(folder_ / "ledgersData/chains/index");
    Restart();
    const std::string reason = peer_->StoppedChannels().at("mychannel").message;
    const std::string command = "grapevine node rollback -c mychannel -b ";
    ASSERT_THAT(reason, HasSubstr(command));
    const std::uint64_t last = std::stoull(reason.substr(reason.find(command) + command.size()));
    peer_.reset();
    EXPECT_FALSE(datafolder::DataFolder::Open(world_.files, folder_).value()->RollBack("mychannel", last + 1));
    ASSERT_TRUE(datafolder::DataFolder::Open(world_.files, folder_).value()->RollBack("mychannel", last));
    Restart();
    ASSERT_TRUE(CanReadIndex());
    EXPECT_EQ(peer_->FindLedger("mychannel")->height(), last + 1);
  }

  const ThrowawayData no_syncs_;
  test::PeerWorld world_;
  const std::filesystem::path folder_ = world_.folder / "peer";
  const std::filesystem::path blocks_ = folder_ / "ledgersData/chains/chains/mychannel";
  std::unique_ptr<RealPeer> peer_;
};

TEST_F(IndexRebuildTest, ASlowJoinDoesNotBlockTheLoopAndIsAnswered) {
  std::atomic<bool> is_joining = false;
  std::latch may_finish(1);
  RealPeerHooks hooks;
  hooks.joining = [&](const ChannelStorage&) {
    is_joining = true;
    world_.loop.Post([] {});
    may_finish.wait();
    return base::Result<void>();
  };
  DamageIndex();
  Restart(std::move(hooks));
  testnet::ChannelOptions other = world_.UnreachableChannel();
  other.name = "other";
  std::string joined;
  peer_->JoinChannel(base::Bytes(testnet::BlockMaker(world_.network, other).genesis()),
                     [&](const base::Result<std::string>& name) { joined = name.value_or("refused"); });
  EXPECT_TRUE(world_.loop.RunUntil([&] { return is_joining.load(); }, test::kDeadline));
  EXPECT_FALSE(CanReadIndex());
  EXPECT_TRUE(world_.loop.RunUntil([&] { return !peer_->OpeningChannels().empty(); }, test::kDeadline));
  other.name = "late";
  const auto late = world_.Join(*peer_, testnet::BlockMaker(world_.network, other).genesis());
  EXPECT_THAT(late ? "" : late.error().message, HasSubstr("repeat the join"));
  may_finish.count_down();
  PassTime();
  EXPECT_EQ(joined, "other");
  EXPECT_THAT(peer_->Channels(), ElementsAre("mychannel", "other"));
  EXPECT_TRUE(CanReadIndex());
}

TEST_F(IndexRebuildTest, ItContinuesAfterAFullDisk) {
  // The first size is too small for an empty index, and the second for a complete one.
  for (const rlim_t file_bytes : {0U, 1000U}) {
    DamageIndex();
    Restart();
    ASSERT_FALSE(CanReadIndex());
    {
      const test::NearlyFullDisk full(file_bytes);
      PassTime();
    }
    ASSERT_TRUE(peer_->running());
    EXPECT_FALSE(CheckHealth(*peer_).empty());
    PassTime();
    ASSERT_TRUE(CanReadIndex());
    EXPECT_TRUE(peer_->StoppedChannels().empty());
    Restart();
  }
}

TEST_F(IndexRebuildTest, ADamagedBlockIsRolledBackAsThePeerAdvises) {
  peer_.reset();
  ExpectRollbackPast(blocks_ / "blockfile_000000");
}

TEST_F(IndexRebuildTest, ADamagedSealedFileIsRolledBackAsThePeerAdvises) {
  peer_.reset();
  std::ofstream(blocks_ / "blockfile_000001").close();
  ASSERT_TRUE(ledger::SealFullBlockFiles(world_.files, blocks_));
  ExpectRollbackPast(blocks_ / "blockfile_000000.zst");
}

}  // namespace
}  // namespace grapevine::runtime
