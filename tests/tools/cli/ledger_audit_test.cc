// `grapevine ledger audit` on a chain that a Fabric peer has validated and stored.
#include "cli/ledger_audit.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <functional>
#include <nlohmann/json.hpp>
#include <sstream>

#include "cli/block_folders.h"
#include "cli/commands.h"
#include "cli/ledger_command.h"
#include "ledger/block.h"
#include "os/posix_files.h"
#include "validation/ambiguous_chain.h"

namespace grapevine::tools {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;

constexpr std::uint64_t kAuditedBlocks = 7;
constexpr std::size_t kCodesSlot = 2;
constexpr std::size_t kHashSlot = 4;

class LedgerAuditTest : public ::testing::Test {
 protected:
  LedgerAuditTest() { fs::create_directories(folder_); }

  // The recorded chain as a peer's block file, after `change` of each block.
  void Store(const std::function<void(ledger::BlockView&)>& change = [](auto&) {}) {
    std::string records;
    for (std::uint64_t number = 0; number < kAuditedBlocks; ++number) {
      const std::string bytes = ContentOf(kChain / "blocks" / (std::to_string(number) + ".block"));
      auto block = ledger::ParseBlock(bytes).value();
      change(block);
      ledger::AppendRecord(records, block);
    }
    std::ofstream(folder_ / "blockfile_000000", std::ios::binary) << records;
  }

  Outcome Audit(LedgerOptions options = {}) {
    options.folder = scratch_.path().string();
    options.couchdb = true;
    std::ostringstream out;
    std::ostringstream err;
    const int status = RunLedgerAudit(options, out, err);
    return {status, out.str(), err.str()};
  }

  static inline const fs::path kChain = testing::TestData() / "validation" / "couch";
  ScratchFolder scratch_;
  const fs::path folder_ = scratch_.path() / "chains" / "chains" / "mychannel";
};

TEST_F(LedgerAuditTest, ConfirmsWhatPeersHaveStored) {
  Store();
  LedgerOptions options;
  options.genesis = (kChain / "genesis.block").string();
  const Outcome outcome = Audit(options);
  EXPECT_EQ(outcome.status, 0) << outcome.out << outcome.err;
  EXPECT_THAT(outcome.out, HasSubstr("channel mychannel in "));
  EXPECT_THAT(outcome.out, HasSubstr("the codes of 7 blocks, the commit hashes of 6\n"));
  EXPECT_THAT(outcome.out, HasSubstr("everything is right"));
}

TEST_F(LedgerAuditTest, CountsAnonymousCreatorsByUnitAndRole) {
  std::string records;
  for (int number = 0; number < 5; ++number) {
    const std::string bytes =
        ContentOf(kChain.parent_path() / "agreement/idemix-member-signs/blocks" / (std::to_string(number) + ".block"));
    ledger::AppendRecord(records, ledger::ParseBlock(bytes).value());
  }
  std::ofstream(folder_ / "blockfile_000000", std::ios::binary) << records;
  EXPECT_THAT(Audit().out, HasSubstr("  anonymous: 1 transactions by Org3MSP, unit unit, role member\n"));
  LedgerOptions options;
  options.json = true;
  EXPECT_EQ(nlohmann::json::parse(Audit(options).out).at(0).at("anonymous_creators").dump(),
            R"([{"msp_id":"Org3MSP","role":"member","transactions":1,"unit":"unit"}])");
}

TEST_F(LedgerAuditTest, ExaminesBothProgramsBlocksInASharedFolder) {
  Store([](ledger::BlockView& block) { block.metadata.at(kHashSlot) = "\x0a\x02no"; });
  const fs::path own = scratch_.path() / "grapevine-node" / "ledgersData" / "chains" / "chains" / "mychannel";
  fs::create_directories(own);
  fs::copy(folder_, own);
  Store();
  const Outcome outcome = Audit();
  EXPECT_EQ(outcome.status, 1);
  EXPECT_THAT(outcome.out, HasSubstr("everything is right\nchannel mychannel in " + own.string()));
}

TEST_F(LedgerAuditTest, EndsWhenItIsInterrupted) {
  Store();
  runtime::PosixFileSystem files;
  AuditOptions options;
  options.progress = [](std::uint64_t, double) { return false; };
  const auto report = AuditLedger(files, folder_, options);
  ASSERT_FALSE(report);
  EXPECT_EQ(report.error().code, base::ErrorCode::kCancelled);
  EXPECT_THAT(report.error().message, HasSubstr("blocks are validated and correct"));
}

TEST_F(LedgerAuditTest, ExplainsTheFirstWrongCode) {
  std::string codes;
  Store([&](ledger::BlockView& block) {
    if (block.header.number != 5) return;
    codes = block.metadata[kCodesSlot];
    codes[0] = static_cast<char>(codes[0] == 0 ? 11 : 0);
    block.metadata[kCodesSlot] = codes;
  });
  const Outcome outcome = Audit();
  EXPECT_EQ(outcome.status, 1);
  EXPECT_THAT(outcome.out, HasSubstr("the verdicts differ"));
  EXPECT_THAT(outcome.out, ::testing::Not(HasSubstr("WRONG")));
  EXPECT_THAT(outcome.out, HasSubstr("rules: block 5, transaction 0 ("));
  EXPECT_THAT(outcome.out, HasSubstr("validated: 5 blocks"));
}

TEST_F(LedgerAuditTest, NamesAnotherCommitHash) {
  const std::string other = std::string("\x0a\x20", 2) + std::string(32, 'x');
  Store([&](ledger::BlockView& block) {
    if (block.header.number == 3) block.metadata[kHashSlot] = other;
  });
  EXPECT_THAT(Audit().out, HasSubstr("rules: block 3: the ledger has commit hash 7878"));
}

TEST_F(LedgerAuditTest, AcceptsAnotherCommitHashWhereCouchDbAllowsTwo) {
  std::string records;
  for (const base::Bytes& block : validation::testing::ChainWithOtherHashAt(validation::testing::kAmbiguousBlock)) {
    ledger::AppendRecord(records, ledger::ParseBlock(block).value());
  }
  std::ofstream(folder_ / "blockfile_000000", std::ios::binary) << records;
  const Outcome outcome = Audit();
  EXPECT_EQ(outcome.status, 0) << outcome.out << outcome.err;
  EXPECT_THAT(outcome.out, HasSubstr("the codes of 29 blocks, the commit hashes of 27\n"));
}

TEST_F(LedgerAuditTest, ValidatesWhatNobodyHasValidated) {
  Store([](ledger::BlockView& block) { block.metadata.resize(kCodesSlot); });
  LedgerOptions options;
  options.json = true;
  const Outcome outcome = Audit(options);
  EXPECT_EQ(outcome.status, 0) << outcome.out << outcome.err;
  const auto report = nlohmann::json::parse(outcome.out)[0];
  EXPECT_EQ(report["height"], kAuditedBlocks);
  EXPECT_EQ(report["blocks_with_codes"], 0);
  const auto recorded = nlohmann::json::parse(ContentOf(kChain / "index.json"));
  EXPECT_EQ(report["commit_hash"], recorded["last_block_commit_hash"]);
}

TEST_F(LedgerAuditTest, TrustsNothingButTheGenesisBlock) {
  Store();
  LedgerOptions options;
  options.genesis = (testing::TestData() / "validation" / "state" / "genesis.block").string();
  EXPECT_THAT(Audit(options).out, HasSubstr("block 0 is not the genesis block that was given"));

  const std::string other(32, 'x');
  Store([&](ledger::BlockView& block) {
    if (block.header.number == 2) block.metadata[0] = other;
  });
  EXPECT_THAT(Audit().out, HasSubstr("WRONG: block 2 is not genuine"));
}

TEST_F(LedgerAuditTest, SaysWhatIsWrongWithTheFiles) {
  EXPECT_THAT(Audit().err, HasSubstr("no block files in"));
  Store([](ledger::BlockView& block) {
    if (block.header.number == 2) block.header.number = 9;
  });
  const Outcome outcome = Audit();
  EXPECT_EQ(outcome.status, 1);
  EXPECT_THAT(outcome.out, HasSubstr("validated: 2 blocks"));
  EXPECT_THAT(outcome.out, HasSubstr("blockfile_000000', offset "));
}

TEST_F(LedgerAuditTest, NamesTheTransactionThatWasChanged) {
  std::string changed;
  Store([&](ledger::BlockView& block) {
    if (block.header.number != 5) return;
    changed = block.transactions[0];
    changed[changed.size() / 2] ^= 1;
    block.transactions[0] = changed;
  });
  const Outcome outcome = Audit();
  EXPECT_EQ(outcome.status, 1);
  EXPECT_THAT(outcome.out, HasSubstr("validated: 5 blocks"));
  EXPECT_THAT(outcome.out, HasSubstr("WRONG: "));
  EXPECT_THAT(outcome.out, HasSubstr("differ from what their creators signed: 0 ("));
}

TEST_F(LedgerAuditTest, SaysThatTheLastBlockIsIncomplete) {
  Store();
  const fs::path file = folder_ / "blockfile_000000";
  fs::resize_file(file, fs::file_size(file) - 10);
  const Outcome outcome = Audit();
  EXPECT_EQ(outcome.status, 0) << outcome.err;
  EXPECT_THAT(outcome.out, HasSubstr("validated: 6 blocks"));
  EXPECT_THAT(outcome.out, HasSubstr("of a block that was not completely written"));
}

TEST_F(LedgerAuditTest, SaysSoIfThereIsNothingToCompareWith) {
  Store([](ledger::BlockView& block) { block.metadata.resize(kCodesSlot); });
  const Outcome outcome = Audit();
  EXPECT_EQ(outcome.status, 0) << outcome.out;
  EXPECT_THAT(outcome.out, HasSubstr("no codes or commit hashes to compare with"));
}

// Refuses to list the folder "locked", which real permissions would not do for root.
class UnlistableFiles final : public base::FileSystem {
 public:
  using Opened = base::Result<std::unique_ptr<base::File>>;

  base::Result<std::vector<std::string>> List(const std::string& folder) override {
    if (folder.ends_with("/locked")) return base::Fail(base::ErrorCode::kIo, "Permission denied");
    return real_.List(folder);
  }
  Opened OpenForAppend(const std::string& path) override { return real_.OpenForAppend(path); }
  Opened OpenForRead(const std::string& path) override { return real_.OpenForRead(path); }
  base::Result<void> Rename(const std::string& from, const std::string& to) override { return real_.Rename(from, to); }
  base::Result<void> Remove(const std::string& path) override { return real_.Remove(path); }
  base::Result<void> MakeFolder(const std::string& folder) override { return real_.MakeFolder(folder); }
  base::Result<void> SyncFolder(const std::string& folder) override { return real_.SyncFolder(folder); }
  base::Result<std::unique_ptr<base::FolderLock>> LockFolder(const std::string& folder) override {
    return real_.LockFolder(folder);
  }

 private:
  runtime::PosixFileSystem real_;
};

TEST_F(LedgerAuditTest, AChannelThatCannotBeListedIsNotPassedOver) {
  Store();
  fs::create_directories(folder_.parent_path() / "locked");
  UnlistableFiles files;
  EXPECT_THAT(FindBlockFolders(files, scratch_.path().string()),
              ::testing::ElementsAre(::testing::EndsWith("/locked"), ::testing::EndsWith("/mychannel")));
}

}  // namespace
}  // namespace grapevine::tools
