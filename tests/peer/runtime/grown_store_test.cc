// No fault of the disk costs a private value whose own bytes it has left alone, and none causes a wrong answer.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <iostream>
#include <set>

#include "database/read_errors.h"
#include "runtime/grown_store_world.h"
#include "support/file_damage.h"
#include "support/seeds.h"

namespace grapevine::runtime {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;

class GrownStoreTest : public GrownStoreWorld {
 protected:
  enum Fault : std::size_t { kBit, kBitAtEnd, kPage, kMissing, kReadErrors, kFaults };
  static constexpr std::array<const char*, kFaults> kNames = {"flipped bit", "flipped bit near the end", "zeroed page",
                                                              "missing file", "read errors"};
  // Retries and the removal of damaged files need less time than this.
  static constexpr std::chrono::seconds kRecovery{15};

  // Three in five choices are tables, one is a log, and one is any other file.
  static fs::path PickFile(const fs::path& folder, std::mt19937_64& random) {
    std::array<std::set<fs::path>, 3> kinds;
    for (const auto& entry : fs::directory_iterator(folder)) {
      const std::string end = entry.path().extension();
      std::error_code is_gone;  // The databases of a running peer compact in the background.
      if (entry.file_size(is_gone) == 0 || is_gone || entry.path().stem() == "LOG") continue;
      kinds[end == ".sst" || end == ".ldb" ? 2 : end == ".log" ? 1 : 0].insert(entry.path());
    }
    const auto& wanted = kinds[std::min<std::size_t>(random() % 5, 2)];
    const auto& files = wanted.empty() ? kinds[0] : wanted;
    return *std::next(files.begin(), static_cast<std::ptrdiff_t>(random() % files.size()));
  }

  // Returns the bytes that are destroyed, with a page on each side: a checksum covers a set and its small neighbours.
  static std::string Damage(const fs::path& file, Fault fault, std::mt19937_64& random) {
    constexpr std::size_t kPageBytes = test::kDiskPageBytes;
    std::string content = testing::WholeFile(file);
    if (fault == kMissing) {
      fs::remove(file);
      return content;
    }
    std::size_t offset = content.size() - 1 - random() % std::min(content.size(), fault == kBitAtEnd ? 1500 : SIZE_MAX);
    if (fault == kPage) offset -= offset % kPageBytes;
    fault == kPage ? test::ZeroPageAt(file, offset) : test::FlipBitAt(file, offset, random() % 8);
    return content.substr(offset - std::min(offset, kPageBytes), (fault == kPage ? 3 : 2) * kPageBytes);
  }

  // Reads of one file or of a whole database fail for some seconds, at the start or later.
  void FailReads(const fs::path& database, std::mt19937_64& random) {
    if (random() % 2 == 0) {
      Start();
      Pass(kRecovery);
    }
    const test::ReadErrors errors(random() % 2 == 0 ? database : PickFile(database, random));
    if (!peer_) Start();
    for (int i = 0; i < 4; ++i) {
      Pass(std::chrono::seconds(1));
      Ask();
      if (channel() != nullptr)
        (void)channel()->private_data()->reader().ForEachHeld(0, UINT64_MAX, [](auto&&...) { return true; });
    }
  }

  // Returns the number of lost sets. Each must have been in the destroyed bytes.
  std::size_t ExpectRecovery(const std::string& destroyed) {
    if (!peer_) Start();
    Pass(kRecovery);
    // A read may meet the damage only now.
    if (!Ask()) Pass(kRecovery);
    EXPECT_NE(channel(), nullptr);
    if (HasFailure()) return 0;
    CommitLastBlock();
    Pass(kRecovery);
    const auto lost = FindLostSets();
    for (const auto& [place, set] : lost) {
      bool was_hit = false;
      for (std::size_t i = 0; i < kValuesPerSet; ++i)
        was_hit = was_hit || destroyed.contains(ValueOf(set.first + i).substr(100, 16));
      EXPECT_TRUE(was_hit) << "the intact set " << place.transaction << " of block " << place.block << " is lost";
    }
    const std::size_t missing = channel()->status().missing_private_data;
    EXPECT_GE(missing, lost.size());
    EXPECT_TRUE(missing == 0 || !destroyed.empty());
    if (missing == 0) {
      EXPECT_EQ(Troubles(), "");
      EXPECT_FALSE(fs::exists(store_ / "damaged"));
      const auto questions = questions_;
      if (!Ask()) Pass(kRecovery);
      questions_ = questions;
      EXPECT_TRUE(Ask());
    }
    return lost.size();
  }

  void Sweep(const std::vector<fs::path>& databases, std::size_t seeds) {
    std::map<std::string, std::array<std::size_t, 3>> outcomes;
    for (const std::uint64_t seed : testing::Seeds(seeds)) {
      Restore();
      std::mt19937_64 random(seed);
      questions_.seed(seed);
      const auto fault = static_cast<Fault>(seed % kFaults);
      const fs::path& database = databases[random() % databases.size()];
      const fs::path file = PickFile(database, random);
      SCOPED_TRACE(fmt::format("GRAPEVINE_SEED={}: {}, {}", seed, kNames[fault], file.string()));
      if (fault == kReadErrors) FailReads(database, random);
      const std::string destroyed = fault == kReadErrors ? "" : Damage(file, fault, random);
      const std::size_t lost = ExpectRecovery(database == store_ ? destroyed : "");
      ASSERT_FALSE(HasFailure()) << ::testing::PrintToString(world_.log.lines);
      auto& [trials, with_loss, most] = outcomes[kNames[fault]];
      ++trials;
      with_loss += lost > 0 ? 1 : 0;
      most = std::max(most, lost * kValuesPerSet);
    }
    for (const auto& [name, counts] : outcomes) {
      std::cout << fmt::format("{}: {} trials, of which {} destroyed up to {} values\n", name, counts[0], counts[1],
                               counts[2]);
    }
  }
};

// tests/README.md says how to run these two with many seeds.
TEST_F(GrownStoreTest, RandomFaultsOfThePrivateStore) { Sweep({store_}, kFaults); }
TEST_F(GrownStoreTest, RandomFaultsOfStateAndIndex) {
  Sweep({folder_ / "ledgersData/stateLeveldb/mychannel", folder_ / "ledgersData/chains/index"}, 2);
}

TEST_F(GrownStoreTest, ReadErrorsAreNamedAndDamagedFilesGoBecauseOfPurges) {
  Restore();
  {
    const test::ReadErrors errors(store_);
    Start();
    Pass(std::chrono::seconds(2));
    EXPECT_THAT(Troubles(), HasSubstr("private data cannot be read"));
    EXPECT_EQ(channel()->serving().state, node::ServingState::kPeerFault);
  }
  ExpectRecovery("");
  Stop();
  for (const auto& file : fs::directory_iterator(store_)) {
    const std::string part = ValueOf(70).substr(100, 16);
    for (std::size_t at = 0; (at = testing::WholeFile(file).find(part)) != std::string::npos;)
      test::FlipBitAt(file, at);
  }
  for (int start = 0; start < 2; ++start) {
    Start();
    Pass(kRecovery);
    EXPECT_EQ(FindLostSets().size(), 1U);
    EXPECT_FALSE(fs::exists(store_ / "damaged"));
    EXPECT_THAT(Troubles(), ::testing::Not(HasSubstr(store_ / "damaged")));
  }
}

}  // namespace
}  // namespace grapevine::runtime
