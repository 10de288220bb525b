// Every chain in tests/data passes the check of configuration updates, which must refuse nothing that Fabric accepts.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <map>
#include <string>

#include "committer/stored_configs.h"
#include "datafolder/snapshot_ledger.h"
#include "msp/block_verifier.h"
#include "os/posix_files.h"
#include "support/paths.h"
#include "support/scratch_folder.h"
#include "support/whole_file.h"

namespace grapevine::runtime {
namespace {

// Verifies each folder of block files below `root`, and returns the number of its updates.
std::size_t VerifyLedgersBelow(const std::filesystem::path& root) {
  PosixFileSystem files;
  std::size_t updates = 0;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(root)) {
    if (!entry.path().filename().string().starts_with("blockfile_000000")) continue;
    const std::string folder = entry.path().parent_path();
    const auto report = committer::VerifyStoredChain(files, folder, datafolder::SnapshotFolderOf(folder)).value();
    for (const ledger::ChainProblem& problem : report.problems) ADD_FAILURE() << folder << ": " << problem.message;
    updates += static_cast<std::size_t>(
        std::ranges::count_if(report.config_blocks, [&](std::uint64_t number) { return number > report.first_block; }));
  }
  return updates;
}

TEST(StoredChains, EveryLedgerPasses) {
  std::size_t updates = VerifyLedgersBelow(grapevine::testing::TestData());
  for (const auto& entry : std::filesystem::directory_iterator(grapevine::testing::TestData())) {
    if (entry.path().extension() != ".gz") continue;
    const test::ScratchFolder scratch;
    const std::string unpack = fmt::format("tar -xzf '{}' -C '{}'", entry.path().string(), scratch.path().string());
    ASSERT_EQ(std::system(unpack.c_str()), 0);  // NOLINT: no input of others
    updates += VerifyLedgersBelow(scratch.path());
  }
  EXPECT_GT(updates, 5U);
}

TEST(StoredChains, EveryChainOfSingleBlocksPasses) {
  std::map<std::filesystem::path, std::map<std::uint64_t, msp::Block>> chains;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(grapevine::testing::TestData())) {
    if (entry.path().parent_path().filename() != "blocks" ||
        entry.path().extension().string().starts_with(".blockfile"))
      continue;
    const msp::Block block(base::Bytes(grapevine::testing::WholeFile(entry.path())));
    if (block.is_config()) chains[entry.path().parent_path()].emplace(block.view()->header.number, block);
  }
  std::size_t updates = 0;
  for (const auto& [folder, blocks] : chains) {
    msp::ChannelConfigPtr config;
    for (const auto& [number, block] : blocks) {
      if (config != nullptr) {
        const auto verified = msp::VerifyBlock(*config, number, block.bytes().view());
        EXPECT_TRUE(verified) << folder << ": " << verified.error().message;
        ++updates;
      }
      // The recording of an orderer has a capability that no peer knows. The block after it is trusted.
      config = msp::ChannelConfig::FromBlock(block.bytes()).value_or(nullptr);
    }
  }
  EXPECT_GT(updates, 30U);
}

TEST(StoredChains, TheSnapshotGivesTheFirstBlocksTheirConfiguration) {
  PosixFileSystem files;
  const std::string folder = grapevine::testing::TestData() / "data-folder-2/ledgersData/chains/chains/snapped";
  const auto report = committer::VerifyStoredChain(files, folder, datafolder::SnapshotFolderOf(folder)).value();
  EXPECT_GT(report.blocks, 0U);
  EXPECT_EQ(report.verified_signatures, report.blocks);
}

TEST(StoredChains, DamagedMetadataOfTheSnapshotIsAProblemOfTheReport) {
  PosixFileSystem files;
  const std::string folder = grapevine::testing::TestData() / "data-folder-2/ledgersData/chains/chains/snapped";
  const test::ScratchFolder scratch;
  const std::string snapshot = scratch.path() / "snapshot";
  std::filesystem::copy(datafolder::SnapshotFolderOf(folder), snapshot);
  std::filesystem::resize_file(snapshot + "/_snapshot_signable_metadata.json", 10);
  const auto report = committer::VerifyStoredChain(files, folder, snapshot);
  ASSERT_TRUE(report) << report.error().message;
  EXPECT_GT(report->blocks, 0U);
  ASSERT_EQ(report->problems.size(), 1U);
  EXPECT_THAT(report->problems[0].message, ::testing::HasSubstr("_snapshot_signable_metadata.json' was altered"));
}

}  // namespace
}  // namespace grapevine::runtime
