// Data folders of every released format open whole. tests/data/data-folder-1 was left by a node that had joined a
// network of `grapevine testnet` and taken 31 blocks; tests/data/data-folder-2 by one of a real network
// (stored_private_data_test.cc).
#include <gtest/gtest.h>

#include <filesystem>

#include "base/bytes.h"
#include "datafolder/data_folder.h"
#include "runtime/peer_world.h"
#include "support/paths.h"

namespace grapevine::runtime {
namespace {

struct Stored {
  const char* folder;
  std::vector<std::string> channels;
  std::uint64_t height;     // of mychannel
  const char* newest_hash;  // begins so, in hexadecimal digits
};

class StoredFolder : public ::testing::TestWithParam<Stored> {
 protected:
  test::PeerWorld world_;
};

TEST_P(StoredFolder, OpensWholeAndItsTransactionsAreValidated) {
  test::PeerWorld& world = world_;
  const auto copy = world.folder / "data";
  std::filesystem::copy(testing::TestData() / GetParam().folder, copy, std::filesystem::copy_options::recursive);
  const auto incarnation = datafolder::DataFolder::Open(world.files, copy.string()).value()->ReadIncarnation();
  EXPECT_GT(incarnation.value(), 0U);

  const auto peer = world.Start(world.Options(0, 0, "data"));
  ASSERT_NE(peer, nullptr);
  ASSERT_EQ(peer->Channels(), GetParam().channels);
  const ledger::Ledger& ledger = *peer->FindLedger("mychannel");
  EXPECT_EQ(ledger.height(), GetParam().height);
  EXPECT_EQ(base::ToHex(ledger.current_hash()).substr(0, 8), GetParam().newest_hash);
  node::Channel* channel = peer->FindChannel("mychannel");
  ASSERT_TRUE(world.AdvanceUntil([&] { return channel->status().validation->height == GetParam().height; }));
  EXPECT_EQ(channel->status().validation->state, committer::CommitterState::kCurrent);
}

INSTANTIATE_TEST_SUITE_P(Formats, StoredFolder,
                         ::testing::Values(Stored{"data-folder-1", {"mychannel"}, 31, "a94c6cd1"},
                                           Stored{
                                               "data-folder-2", {"mychannel", "relayed", "snapped"}, 22, "9bec12e7"}),
                         [](const auto& stored) { return std::string(stored.index == 0 ? "One" : "Two"); });

}  // namespace
}  // namespace grapevine::runtime
