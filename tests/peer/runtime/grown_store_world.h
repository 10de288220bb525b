// A real peer that has the only copy of its private data, in manual time. Its databases have several levels. Some
// values are purged, some have expired, and those of the last block are not committed yet.
//
// GRAPEVINE_PRIVATE_VALUES sets the number of values. The memory grows with it, up to the default.
#pragma once

#include <gtest/gtest.h>

#include <bit>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "database/storage_memory.h"
#include "ledger/transaction_id.h"
#include "os/throwaway_data.h"
#include "privatestore/reading/committed_values.h"
#include "runtime/peer_world.h"
#include "support/private_sets.h"
#include "testnet/chaincode_definition.h"

namespace grapevine::runtime {

class GrownStoreWorld : public ::testing::Test {
 protected:
  static constexpr std::size_t kValuesPerSet = 50;
  static constexpr std::size_t kSetsPerBlock = 4;
  static constexpr std::size_t kValueBytes = 320;

  struct StoredSet {
    std::size_t first = 0;  // This is the number of its first value.
    std::string hash;       // It leaves out the purged value.
  };

  void SetUp() override {
    if (const char* const text = std::getenv("GRAPEVINE_PRIVATE_VALUES")) values_ = std::stoul(text);
    StorageMemory::Set(std::min(values_ * kValueBytes, StorageMemory::kDefaultBytes));
    Start();
    ASSERT_TRUE(world_.Join(*peer_, world_.blocks.genesis()));
    last_block_ =
        world_.blocks.Invoke({testnet::CommitDefinition(testing::kChaincode, {"Org1MSP", "Org2MSP"}, configs_)});
    for (std::size_t first = 0; first <= values_; first += kValuesPerBlock) {
      CommitLastBlock();
      Endorse(first);
    }
    Stop();
    std::filesystem::rename(folder_, intact_);
  }
  void TearDown() override {
    Stop();
    StorageMemory::Set(memory_before_);
  }

  void Restore() {
    Stop();
    world_.log.lines.clear();
    std::filesystem::remove_all(folder_);
    std::filesystem::copy(intact_, folder_, std::filesystem::copy_options::recursive);
  }
  // The peer stays null if it refuses to start.
  void Start() {
    Stop();
    RealPeerOptions options = world_.Options(0, 0, "data");
    options.opens_in_background = !sets_.empty();
    peer_ = world_.TryOpen(std::move(options)).value_or(nullptr);
    EXPECT_TRUE(peer_ == nullptr || peer_->Start());
  }
  void Stop() {
    peer_.reset();
    EXPECT_TRUE(world_.loop.RunUntil([&] { return world_.workers.in_flight() == 0; }, test::kDeadline));
  }
  // Lets time pass while no job runs. The peer is also asked during its jobs, when wrong answers are most likely.
  void Pass(std::chrono::seconds time) {
    std::size_t events = 0;
    const auto is_idle = [&] {
      if (world_.workers.in_flight() > 0 && std::has_single_bit(++events)) Ask();
      return world_.workers.in_flight() == 0;
    };
    for (; time.count() > 0; --time) {
      world_.manual_time.Advance(std::chrono::seconds(1));
      EXPECT_TRUE(world_.loop.RunUntil(is_idle, 30 * test::kDeadline));
    }
  }
  void CommitLastBlock() {
    world_.Offer(*peer_, world_.blocks.height() - 1, last_block_);
    EXPECT_TRUE(
        world_.AdvanceUntil([&] { return channel()->private_data()->gathered_to() == world_.blocks.height(); }));
  }

  // Reads a few neighbouring keys as a chaincode does, one by one and as a range. A wrong answer fails the test.
  // Returns whether none was refused.
  bool Ask() {
    if (channel() == nullptr || node::FindRefusingState(*channel()->committer())) return false;
    const privatestore::HeldState state(channel()->committer()->blocks(), channel()->private_data()->reader());
    if (state.height() + 1 < world_.blocks.height()) return false;
    const std::size_t first = questions_() % ((values_ - kValuesPerBlock) / kValuesPerSet) * kValuesPerSet;
    bool is_answered = true;
    std::string expected;
    for (std::size_t number = first; number < first + 3; ++number) {
      const bool is_purged = number % kValuesPerBlock == 0;
      const auto read = state.ReadPrivate(testing::kChaincode, testing::kCollection, KeyOf(number));
      EXPECT_TRUE(!read || !*read || (!is_purged && (*read)->value == ValueOf(number))) << number;
      is_answered = is_answered && read && (*read || is_purged);
      if (!is_purged) expected += KeyOf(number) + ValueOf(number);
    }
    const privatedata::PrivateData& data = *channel()->private_data();
    if (data.gathered_to() < state.height()) return false;  // The endorser would wait.
    std::string rows;
    const auto add = [&](base::ByteView key, base::ByteView value) { return !rows.append(key).append(value).empty(); };
    const auto scanned =
        state.ScanPrivate(testing::kChaincode, testing::kCollection, KeyOf(first), KeyOf(first + 3), add);
    EXPECT_TRUE(!scanned || rows == expected) << "the range from " << first;
    return is_answered && scanned;
  }

  // Reads the whole store after the last block, and returns the sets that it lacks. It must have no wrong, purged or
  // expired value.
  std::map<privatestore::SetPlace, StoredSet> FindLostSets() const {
    auto lost = sets_;
    EXPECT_TRUE(
        channel()->private_data()->reader().ForEachHeld(0, UINT64_MAX, [&](const auto& place, base::ByteView rwset) {
          const auto expected = lost.extract(place);
          EXPECT_TRUE(!expected || crypto::Sha256(rwset).view() == expected.mapped().hash) << "block " << place.block;
          EXPECT_TRUE(place.collection != kExpiring || place.block + kBlocksToLive + 1 >= world_.blocks.height())
              << place.block;
          return true;
        }));
    return lost;
  }

  node::Channel* channel() const { return peer_ ? peer_->FindChannel("mychannel") : nullptr; }
  std::string Troubles() const {
    std::string text;
    for (const auto& trouble : peer_->StoreTroubles()) text += trouble.reason + "\n";
    return text;
  }

  // The value cannot be compressed, so it can be found in the files.
  static std::string ValueOf(std::size_t number) {
    base::Random random(number);
    std::string value;
    while (value.size() < kValueBytes) {
      const std::uint64_t word = random.Below(UINT64_MAX);
      value.append(reinterpret_cast<const char*>(&word), sizeof(word));
    }
    return value;
  }

  const ThrowawayData no_syncs_;
  test::PeerWorld world_;
  const std::filesystem::path folder_ = world_.folder / "data";
  const std::filesystem::path store_ = folder_ / "grapevine/private_data";
  std::unique_ptr<RealPeer> peer_;
  std::mt19937_64 questions_{1};

 private:
  static constexpr std::size_t kValuesPerBlock = kValuesPerSet * kSetsPerBlock;
  static constexpr const char* kExpiring = "expiring";
  static constexpr std::uint64_t kBlocksToLive = 2;

  static std::string KeyOf(std::size_t number) { return fmt::format("{:08}", number); }

  // Makes the next block, which also purges the first value of the previous one, and stores its private data.
  void Endorse(std::size_t first) {
    std::vector<testing::PrivatePart> parts(kSetsPerBlock, {testing::kCollection, {}});
    for (std::size_t i = 0; i < kValuesPerBlock; ++i)
      parts[i / kValuesPerSet].writes.push_back({KeyOf(first + i), ValueOf(first + i)});
    for (std::size_t i = 0; i < kSetsPerBlock; ++i) {
      const int purged = i == 0 && first + kValuesPerBlock <= values_ ? 1 : 0;
      const std::string rest = testing::WriteSet({parts[i].writes.begin() + purged, parts[i].writes.end()});
      sets_[{world_.blocks.height(), i, testing::kChaincode, testing::kCollection}] = {first + i * kValuesPerSet,
                                                                                       crypto::Sha256(rest).ToString()};
    }
    parts.push_back({kExpiring, {{KeyOf(first), "expires"}}});
    if (first > 0)
      parts.push_back(
          {testing::kCollection, {{.key = KeyOf(first - kValuesPerBlock), .is_delete = true, .is_purge = true}}});
    std::vector<testnet::Invocation> invocations;
    for (const auto& part : parts) {
      invocations.push_back({.chaincode = testing::kChaincode,
                             .arguments = {"put"},
                             .results = testing::HashedResults({part}).SerializeAsString()});
    }
    last_block_ = world_.blocks.Invoke(invocations);
    const auto block = ledger::ParseBlock(last_block_).value();
    for (std::size_t i = 0; i < parts.size(); ++i) {
      std::optional<base::Result<void>> kept;
      const auto keeping = channel()->private_data()->Distribute(
          std::string(ledger::TransactionId(block.transactions[i])), world_.blocks.height() - 1,
          {{testing::kChaincode, parts[i].collection, base::Bytes(testing::WriteSet(parts[i].writes)),
            base::Bytes(configs_)}},
          [&](const base::Result<void>& result) { kept = result; });
      ASSERT_TRUE(world_.loop.RunUntil([&] { return kept.has_value(); }, test::kDeadline) && *kept);
    }
  }

  const std::size_t memory_before_ = StorageMemory::total_bytes();
  const std::string configs_ = testing::ConfigsFor({"Org1MSP"}, testing::kCollection) +
                               testing::ConfigsFor({"Org1MSP"}, kExpiring, kBlocksToLive);
  const std::filesystem::path intact_ = world_.folder / "intact";
  std::size_t values_ = 1200;
  std::string last_block_;
  std::map<privatestore::SetPlace, StoredSet> sets_;
};

}  // namespace grapevine::runtime
