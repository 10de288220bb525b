// A peer repairs its stores, or says what is lost, and never answers wrongly.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <iostream>
#include <random>

#include "database/read_errors.h"
#include "runtime/damage_world.h"
#include "support/file_damage.h"
#include "support/nearly_full_disk.h"
#include "support/seeds.h"

namespace grapevine::runtime {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;

class DamagedStoresTest : public DamageWorld {
 protected:
  bool Heals() {
    return Within(std::chrono::minutes(2), [&] { return AnswersAll() && Troubles().empty(); });
  }
  static void DamageAt(const fs::path& file, const std::string& content) {
    test::FlipBitAt(file, testing::WholeFile(file).rfind(content));
  }
  void TearDown() override { EXPECT_THAT(wrong_, ::testing::IsEmpty()); }

  // Starts the peer after a fault of a random file, and returns the kinds of both. All kinds are equally likely.
  std::string StartWithFault(std::uint64_t seed, bool is_alone) {
    std::map<std::string, std::set<fs::path>> kinds;
    for (const auto& entry : fs::recursive_directory_iterator(folder_)) {
      std::string kind = entry.path().lexically_relative(folder_);
      std::erase_if(kind, [](char c) { return c >= '0' && c <= '9'; });
      if (entry.is_regular_file() && entry.file_size() > 0 && !kind.contains("/LOG")) kinds[kind].insert(entry.path());
    }
    std::mt19937_64 random(seed);
    const auto pick = [&](const auto& all) {
      return *std::next(all.begin(), static_cast<std::ptrdiff_t>(random() % all.size()));
    };
    const auto [kind, files] = pick(kinds);
    const fs::path file = pick(files);
    const std::size_t offset = random() % fs::file_size(file);
    const std::string fault = pick(std::vector<std::string>{"bit", "page", "missing", "read errors"});
    if (fault == "bit") test::FlipBitAt(file, offset, random() % 8);
    if (fault == "page") test::ZeroPageAt(file, offset);
    if (fault == "missing") fs::remove(file);
    if (fault == "read errors") {
      const test::ReadErrors errors(file);
      // A start may fail while reads do, and is then repeated.
      Start(is_alone).empty() ? (void)Within(std::chrono::seconds(3), [&] { return AnswersAll(); }) : Stop();
    }
    EXPECT_EQ(damaged_ ? "" : Start(is_alone), "") << "seed " << seed << ", " << kind << ", " << fault;
    return kind + " | " + fault;
  }

  void Sweep(bool is_alone) {
    std::map<std::string, std::size_t> outcomes;
    for (const std::uint64_t seed : testing::Seeds(2)) {
      Restore();
      const std::string kind = StartWithFault(seed, is_alone);
      SCOPED_TRACE(fmt::format("seed {}, {}", seed, kind));
      if (!damaged_) continue;
      // The peer is also asked while its jobs run, because wrong answers are most likely during a repair.
      std::size_t events = 0;
      EXPECT_TRUE(world_.loop.RunUntil(
          [&] { return (++events % 2 == 0 && AnswersAll()) || world_.workers.in_flight() == 0; }, test::kDeadline));
      const bool is_own = kind.starts_with("grapevine-node");
      const bool is_right = Within(std::chrono::seconds(is_alone ? 10 : 120),
                                   [&] { return AnswersAll() && (!is_own || Troubles().empty()); });
      const node::Channel* const channel = ChannelOf(*damaged_);
      const bool is_named = !Troubles().empty() || (channel != nullptr && channel->status().missing_private_data > 0);
      EXPECT_TRUE(is_right || (is_alone && is_named)) << Troubles() << ::testing::PrintToString(world_.log.lines);
      EXPECT_THAT(wrong_, ::testing::IsEmpty());
      ++outcomes[fmt::format("{} | {} | {}", kind,
                             !wrong_.empty() ? "WRONG"
                             : is_right      ? "all right"
                                             : "some refused",
                             is_named ? "named" : "")];
    }
    for (const auto& [outcome, count] : outcomes) std::cout << fmt::format("| {} | {} |\n", outcome, count);
  }
};

// tests/README.md says how to run these two with many seeds.
TEST_F(DamagedStoresTest, RandomDamageIsRepairedBesideASoundPeer) { Sweep(/*is_alone=*/false); }
TEST_F(DamagedStoresTest, RandomDamageIsRepairedOrNamedAlone) { Sweep(/*is_alone=*/true); }

TEST_F(DamagedStoresTest, TheStateAndTheIndexAreRebuiltWhenAReadMeetsDamage) {
  DamageAt(test::LargestFileWith(own_ / "ledgersData/stateLeveldb/mychannel", ".ldb"), ValueOf(1005).substr(100, 8));
  ASSERT_EQ(Start(), "");
  EXPECT_TRUE(Heals()) << Troubles();
  EXPECT_THAT(world_.log.lines, ::testing::Contains(HasSubstr("the world state is rebuilt")).Times(1));
  Stop();
  test::FlipBitAt(test::LargestFileWith(own_ / "ledgersData/chains/index", ".ldb"), 100);
  ASSERT_EQ(Start(), "");
  const auto is_open = std::make_shared<bool>(false);
  damaged_->WhenOpen([is_open] { *is_open = true; });
  ASSERT_TRUE(Heals()) << Troubles();
  EXPECT_TRUE(world_.loop.RunUntil([&] { return *is_open; }, test::kDeadline));
  EXPECT_THAT(world_.log.lines, ::testing::Contains(HasSubstr("the index of blocks is rebuilt")).Times(1));
  CommitNext();
}

TEST_F(DamagedStoresTest, ALostPurgeDoesNotBringItsValueBack) {
  const fs::path log = test::LargestFileWith(own_ / "grapevine/private_data", ".log");
  const std::string hash = crypto::Sha256("0").ToString();
  const std::string content = testing::WholeFile(log);
  for (auto at = content.find(hash); at != std::string::npos; at = content.find(hash, at + 1)) test::FlipBitAt(log, at);
  {
    const auto data = datafolder::DataFolder::Open(world_.files, own_).value();
    const privatestore::CommittedReader reader(data->private_data(), "mychannel");
    ASSERT_THAT(reader.Read({2, 0, testing::kChaincode, testing::kCollection}).value().value(), HasSubstr(ValueOf(0)));
    EXPECT_FALSE(reader.CheckPurgesHold(2));
  }
  ASSERT_EQ(Start(/*is_alone=*/true), "");
  EXPECT_TRUE(world_.loop.RunUntil([&] { return AnswersAll() || world_.workers.in_flight() == 0; }, test::kDeadline));
  EXPECT_TRUE(Heals()) << Troubles();
}

TEST_F(DamagedStoresTest, ALostValueCountsAsMissingAndComesBackFromTheFabricPeersCopy) {
  const fs::path log = test::LargestFileWith(own_ / "grapevine/private_data", ".log");
  while (testing::WholeFile(log).contains(ValueOf(13))) DamageAt(log, ValueOf(13));
  fs::rename(folder_ / "transientstore", folder_ / "away");
  ASSERT_EQ(Start(/*is_alone=*/true), "");
  EXPECT_FALSE(Within(std::chrono::seconds(2), [&] { return AnswersAll(); }));
  EXPECT_EQ(ChannelOf(*damaged_)->status().missing_private_data, 1U);
  EXPECT_THAT(Troubles(), HasSubstr("was lost"));
  Stop();
  fs::remove_all(folder_ / "transientstore");
  fs::rename(folder_ / "away", folder_ / "transientstore");
  ASSERT_EQ(Start(/*is_alone=*/true), "");
  EXPECT_TRUE(Heals()) << Troubles();
}

TEST_F(DamagedStoresTest, TheFirstStartTakesALostValueFromTheFabricPeersCopy) {
  const fs::path log = test::LargestFileWith(own_ / "grapevine/private_data", ".log");
  while (testing::WholeFile(log).contains(ValueOf(13))) DamageAt(log, ValueOf(13));
  ASSERT_EQ(Start(/*is_alone=*/true), "");
  EXPECT_TRUE(Heals()) << Troubles();
}

TEST_F(DamagedStoresTest, ValuesLostAtTheEndOfTheLogAreNotOmitted) {
  const fs::path log = test::LargestFileWith(own_ / "grapevine/private_data", ".log");
  fs::resize_file(log, testing::WholeFile(log).find(ValueOf(kTransactions - 2).substr(0, 32)));
  fs::remove_all(folder_ / "transientstore");
  ASSERT_EQ(Start(/*is_alone=*/true), "");
  EXPECT_FALSE(Within(2 * privatedata::PrivateData::kDefaultListenerWait, [&] { return AnswersAll(); }));
  EXPECT_THAT(Troubles(), HasSubstr("was lost"));
}

TEST_F(DamagedStoresTest, AnIdlePeerShowsAFullDiskAndRecoversFromIt) {
  ASSERT_EQ(Start(/*is_alone=*/true), "");
  ASSERT_TRUE(Heals());
  auto full = std::make_unique<test::NearlyFullDisk>(0);
  const bool is_kept = KeepPrivateData(*damaged_, "tx", {"key", "value"}).has_value();
  const bool has_fault = Within(
      std::chrono::seconds(5), [&] { return ChannelOf(*damaged_)->serving().state == node::ServingState::kPeerFault; });
  full.reset();
  EXPECT_FALSE(is_kept);
  EXPECT_TRUE(has_fault);
  EXPECT_THAT(Troubles(), HasSubstr("free or repair the disk"));
  EXPECT_TRUE(Heals()) << Troubles();
  EXPECT_TRUE(KeepPrivateData(*damaged_, "tx", {"key", "value"}));
}

TEST_F(DamagedStoresTest, TheFabricPeersDatabasesDoNotStopThePeer) {
  for (const fs::path database : {"ledgersData/pvtdataStore", "ledgersData/ledgerProvider", "transientstore"}) {
    Restore();
    test::FlipBitAt(test::LargestFileWith(folder_ / database, "MANIFEST"), 10);
    ASSERT_EQ(Start(/*is_alone=*/true), "");
    ASSERT_TRUE(Within(std::chrono::seconds(5), [&] { return AnswersAll(); }));
    EXPECT_TRUE(KeepPrivateData(*damaged_, "tx", {"key", "value"}));
    EXPECT_THAT(Troubles(), HasSubstr("remove `" + database.begin()->string() + "`"));
    EXPECT_FALSE(shared_->GiveBack());
    Stop();
    fs::remove_all(folder_ / *database.begin());
    ASSERT_EQ(Start(/*is_alone=*/true), "");
    EXPECT_TRUE(Heals()) << Troubles();
    EXPECT_TRUE(shared_->GiveBack());
  }
}

}  // namespace
}  // namespace grapevine::runtime
