// Interrupts a sequence of joins, blocks and removals at every disk operation, and compares the ledgers with a model.
#include "ordering/ledger_folder.h"

#include <gmock/gmock.h>

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "ordering/test_channel.h"
#include "simulation/simulated_disk.h"

namespace grapevine::ordering {
namespace {

using simulation::Unsynced;

// The key is a channel, and the value has the hashes of its blocks.
using ChannelHashes = std::map<std::string, std::vector<std::string>>;

struct LedgerStep {
  std::string channel;
  std::optional<msp::Block> block;  // A step without a block removes the channel. Block 0 joins it.
};

// One name is a prefix of the other, and both channels are joined again after their removal.
std::vector<LedgerStep> MakeLedgerSteps() {
  std::vector<LedgerStep> steps;
  const auto join_and_order = [&](const std::string& name) {
    TestChannel channel(name);
    steps.push_back({name, msp::Block(base::Bytes(channel.blocks.genesis()))});
    steps.push_back({name, msp::Block(base::Bytes(channel.blocks.Next({.value_bytes = steps.size()})))});
  };
  join_and_order("mychannel");
  join_and_order("my");
  for (const char* name : {"my", "mychannel"}) {
    steps.push_back({name, std::nullopt});
    join_and_order(name);
  }
  return steps;
}

ChannelHashes HashesAfter(std::span<const LedgerStep> steps) {
  ChannelHashes hashes;
  for (const LedgerStep& step : steps) {
    if (step.block) {
      hashes[step.channel].push_back(base::ToHex(step.block->hash()));
    } else {
      hashes.erase(step.channel);
    }
  }
  return hashes;
}

// Holds the open ledgers of a simulated disk, as an orderer does.
class OpenLedgers {
 public:
  explicit OpenLedgers(std::uint64_t seed) : random_(seed) {}

  base::Result<void> Take(const LedgerStep& step) {
    if (!step.block) {
      stores_.erase(step.channel);
      return folder().Remove(step.channel);
    }
    if (step.block->view()->header.number > 0) {
      const auto outcome = stores_.at(step.channel)->Append(std::array{*step.block});
      return outcome.error ? std::unexpected(*outcome.error) : base::Result<void>();
    }
    auto opened = folder().Create(step.channel, *step.block);
    if (!opened) return std::unexpected(opened.error());
    stores_[step.channel] = std::move(opened->store);
    return {};
  }

  void Restart(Unsynced fate) {
    disk.Crash();
    stores_.clear();
    disk.Restart(fate, random_);
    index_ = disk.OpenIndex("index").value();
    auto ledgers = folder().OpenAll();
    ASSERT_TRUE(ledgers) << ledgers.error().message;
    for (ledger::OpenedLedger& opened : *ledgers) {
      const std::string channel = opened.store->channel();
      stores_[channel] = std::move(opened.store);
    }
  }

  // Reads every block. An error takes the place of the block's hash.
  ChannelHashes Read() const {
    ChannelHashes hashes;
    for (const auto& [channel, store] : stores_) {
      for (std::uint64_t number = 0; number < store->height(); ++number) {
        const auto block = store->reader().Read(number);
        hashes[channel].push_back(block ? base::ToHex(msp::Block(*block).hash()) : block.error().message);
      }
    }
    return hashes;
  }

  simulation::SimulatedDisk disk;

 private:
  LedgerFolder folder() { return {disk, *index_, "orderer"}; }

  base::Random random_;
  std::unique_ptr<base::KeyValueIndex> index_ = disk.OpenIndex("index").value();
  std::map<std::string, std::unique_ptr<ledger::BlockStore>> stores_;
};

// Takes the steps with a crash at `operation`, goes on after the restart, and ends with a power failure.
void CrashAndFinish(std::span<const LedgerStep> steps, std::uint64_t operation, Unsynced fate) {
  OpenLedgers ledgers(operation);
  ledgers.disk.CrashAt(operation);
  for (std::size_t taken = 0; taken < steps.size(); ++taken) {
    const ChannelHashes after = HashesAfter(steps.first(taken + 1));
    base::Result<void> done = ledgers.Take(steps[taken]);
    if (ledgers.disk.crashed()) {
      ASSERT_NO_FATAL_FAILURE(ledgers.Restart(fate));
      if (!done && ledgers.Read() != after) {
        ASSERT_EQ(ledgers.Read(), HashesAfter(steps.first(taken))) << "step " << taken << " is half done";
        done = ledgers.Take(steps[taken]);
      } else {
        done = {};
      }
      ASSERT_EQ(ledgers.Read(), after) << "step " << taken;
    }
    ASSERT_TRUE(done) << "step " << taken << ": " << done.error().message;
  }
  ASSERT_NO_FATAL_FAILURE(ledgers.Restart(Unsynced::kLost));
  ASSERT_EQ(ledgers.Read(), HashesAfter(steps)) << "after the final power failure";
}

TEST(OrdererLedgers, EachStepChangesOnlyItsChannelAndSurvivesAPowerFailure) {
  const std::vector<LedgerStep> all = MakeLedgerSteps();
  for (std::size_t count = 1; count <= all.size(); ++count) {
    SCOPED_TRACE(fmt::format("{} steps", count));
    const auto steps = std::span(all).first(count);
    OpenLedgers ledgers(1);
    for (const LedgerStep& step : steps) ASSERT_TRUE(ledgers.Take(step));
    ASSERT_EQ(ledgers.Read(), HashesAfter(steps));
    ledgers.Restart(Unsynced::kLost);
    ASSERT_EQ(ledgers.Read(), HashesAfter(steps));
  }
}

// A killed process leaves unsynced changes behind (kKept), on which the next process must not rely.
TEST(OrdererLedgers, ACrashAtAnyOperationLeavesAStepDoneOrUndoneAndLaterStepsDurable) {
  constexpr std::size_t kLaterSteps = 1;
  const std::vector<LedgerStep> all = MakeLedgerSteps();
  OpenLedgers undisturbed(1);
  for (std::size_t step = 0; step < all.size(); ++step) {
    const std::uint64_t first = undisturbed.disk.operations() + 1;
    ASSERT_TRUE(undisturbed.Take(all[step]));
    for (std::uint64_t operation = first; operation <= undisturbed.disk.operations(); ++operation) {
      for (std::size_t last = step; last <= step + kLaterSteps && last < all.size(); ++last) {
        for (const Unsynced fate : {Unsynced::kLost, Unsynced::kScrambled, Unsynced::kKept}) {
          SCOPED_TRACE(fmt::format("operation and seed {} in step {}, fate {}, last step {}", operation, step,
                                   static_cast<int>(fate), last));
          CrashAndFinish(std::span(all).first(last + 1), operation, fate);
        }
      }
    }
  }
}

TEST(OrdererLedgers, ARemovalOfSeveralBlockFilesLeavesAllOrNone) {
  TestChannel channel;
  std::vector<LedgerStep> steps;
  for (const std::string& block : {channel.blocks.genesis(), channel.blocks.Next(), channel.blocks.Next()}) {
    steps.push_back({"mychannel", msp::Block(base::Bytes(block))});
  }
  constexpr std::uint64_t kMaxOperations = 100;
  bool is_removed = false;
  for (std::uint64_t operation = 1; !is_removed && operation < kMaxOperations; ++operation) {
    SCOPED_TRACE(operation);
    OpenLedgers ledgers(operation);
    ASSERT_TRUE(ledgers.Take(steps[0]));
    // After a restart the ledger appends to its last file.
    ASSERT_TRUE(ledgers.disk.OpenForAppend("orderer/chains/mychannel/blockfile_000001"));
    ledgers.Restart(Unsynced::kKept);
    ASSERT_TRUE(ledgers.Take(steps[1]) && ledgers.Take(steps[2]));
    ledgers.disk.CrashAt(ledgers.disk.operations() + operation);
    is_removed = ledgers.Take({"mychannel", std::nullopt}).has_value();
    ledgers.Restart(Unsynced::kKept);
    EXPECT_THAT(ledgers.Read(), ::testing::AnyOf(::testing::IsEmpty(), HashesAfter(steps)));
  }
  EXPECT_TRUE(is_removed);
}

}  // namespace
}  // namespace grapevine::ordering
