// Private data in tests/data/data-folder-2, and what becomes of it when files of its store are damaged or lost.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>

#include "runtime/operations_peer.h"
#include "runtime/peer_world.h"
#include "support/paths.h"

namespace grapevine::runtime {
namespace {

namespace fs = std::filesystem;
using privatestore::CollectionUse;
using ::testing::Contains;
using ::testing::HasSubstr;

constexpr std::uint64_t kSets = 27;  // committed ones of mychannel

class StoredPrivateDataTest : public ::testing::Test {
 protected:
  StoredPrivateDataTest() {
    fs::copy(testing::TestData() / "data-folder-2", world_.folder / "data", fs::copy_options::recursive);
  }

  void Start() {
    peer_ = world_.Start(world_.Options(0, 0, "data"));
    ASSERT_TRUE(world_.AdvanceUntil([&] { return data().gathered_to() == 22; }));
  }
  const privatedata::PrivateData& data(const char* channel = "mychannel") {
    return *peer_->FindChannel(channel)->private_data();
  }
  std::uint64_t CountHeld() {
    std::uint64_t held = 0;
    for (const auto& [collection, use] : data().collections()) held += use.held;
    return held;
  }
  // The first file with such a name.
  fs::path Find(const std::string& part) const {
    std::vector<fs::path> found;
    for (const auto& entry : fs::directory_iterator(store_)) {
      if (entry.path().filename().string().contains(part)) found.push_back(entry.path());
    }
    return found.empty() ? store_ / "nothing" : std::ranges::min(found);
  }
  bool IsAlarmed() {
    return std::ranges::any_of(CheckHealth(*peer_), [](const auto& check) { return check.component == "privatedata"; });
  }
  // Nobody is there who could give anything.
  void ExpectLoss(std::uint64_t min_missing, std::uint64_t max_missing) {
    world_.log.lines.clear();
    Start();
    ASSERT_TRUE(world_.AdvanceUntil([&] { return CountHeld() + data().health().missing() == kSets && IsAlarmed(); }))
        << CountHeld() << " held, " << data().health().missing() << " missing";
    EXPECT_GE(data().health().missing(), min_missing);
    EXPECT_LE(data().health().missing(), max_missing);
    EXPECT_THAT(world_.log.lines, Contains(HasSubstr("channel mychannel: private data of blocks below 2")));
    peer_.reset();
    Start();  // it is not forgotten
    EXPECT_TRUE(IsAlarmed());
  }

  test::PeerWorld world_;
  std::unique_ptr<RealPeer> peer_;
  const fs::path store_ = world_.folder / "data/grapevine/private_data";
};

// The second time it says of which chain it is.
TEST_F(StoredPrivateDataTest, OpensWhole) {
  for (int i = 0; i < 2; ++i) {
    Start();
    EXPECT_THAT(peer_->Channels(), ::testing::ElementsAre("mychannel", "relayed", "snapped"));
    EXPECT_EQ(CountHeld(), kSets);
    EXPECT_EQ(data().collections().at({"labcc", "colpush"}).held, 22U);
    EXPECT_EQ(data().use().sets, 3U);
    ASSERT_TRUE(world_.AdvanceUntil([&] { return data("relayed").use().sets == 1; }));
    ASSERT_TRUE(world_.AdvanceUntil([&] { return data("snapped").gathered_to() == 18; }));
    EXPECT_EQ(data("snapped").collections().at({"labcc", "colpush"}).held, 2U);
    for (const char* channel : {"mychannel", "relayed", "snapped"}) {
      EXPECT_EQ(data(channel).health().missing(), 0U);
      EXPECT_EQ(data(channel).health().trouble(), "");
    }
    peer_.reset();
  }
}

TEST_F(StoredPrivateDataTest, AFolderThatIsGoneIsNoticed) {
  Start();
  peer_.reset();
  fs::remove_all(store_);
  ExpectLoss(kSets, kSets);
}

TEST_F(StoredPrivateDataTest, ATableThatIsGoneIsNoticed) {
  fs::remove(Find(".sst"));
  ExpectLoss(1, kSets - 1);
}

// Nothing in the table is read by the start itself.
TEST_F(StoredPrivateDataTest, WrongBytesAreNoticed) {
  const fs::path table = Find(".sst");
  std::fstream file(table, std::ios::in | std::ios::out | std::ios::binary);
  const std::string content(std::istreambuf_iterator<char>(file), {});
  file.seekp(static_cast<std::streamoff>(content.rfind("a-pushed")));  // the key of a set
  file << "*";
  file.close();
  ExpectLoss(1, kSets - 1);
}

// Whatever names the tables can be made anew.
TEST_F(StoredPrivateDataTest, NothingIsLostWithOtherFiles) {
  for (const char* part : {"CURRENT", "MANIFEST", "IDENTITY", "OPTIONS"}) {
    SCOPED_TRACE(part);
    fs::remove(Find(part));
    Start();
    ASSERT_TRUE(world_.AdvanceUntil([&] { return CountHeld() == kSets && !IsAlarmed(); }));
    EXPECT_EQ(data().use().sets, 3U);
    EXPECT_EQ(data().health().missing(), 0U);
    peer_.reset();
  }
}

}  // namespace
}  // namespace grapevine::runtime
