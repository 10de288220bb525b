// The long part of a take-over is done beside a running Fabric peer, and only that peer's blocks are trusted.
#include "datafolder/takeover/preparation.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/file.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <limits>
#include <string>
#include <vector>

#include "committer/snapshot_writer.h"
#include "committer/state_builder.h"
#include "committer/trusted_blocks.h"
#include "datafolder/fabric_import_world.h"
#include "datafolder/left_out_channels.h"
#include "datafolder/takeover/shared_folder.h"
#include "datafolder/takeover/take_over_check.h"
#include "privatestore/store/committed_store.h"
#include "privatestore/taken_garbage.h"
#include "support/scratch_folder.h"

namespace grapevine::runtime {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;

class PreparationTest : public FabricImportWorld {
 protected:
  // Returns the height of the only channel, or why it is not prepared.
  std::string Prepare(std::function<bool()> stop_asked = {}) {
    const auto done =
        datafolder::PrepareTakeOver(files_, options_, {.log = log_.logger(), .stop_asked = std::move(stop_asked)});
    if (!done) return done.error().message;
    const datafolder::PreparedChannel& one = done->at(0);
    return one.error ? one.error->message : one.skipped.empty() ? std::to_string(one.height) : one.skipped;
  }
  // Gives the Fabric peer these of its blocks, three in each file, and then `torn` bytes of the next one.
  void SetFabricBlocks(std::size_t first, std::size_t end, std::size_t torn = 0) {
    for (std::uint64_t file = 0; file < 3; ++file) fs::remove(BlockFile(from_, file));
    const auto file_of = [&](std::size_t i) { return std::ofstream(BlockFile(from_, (i - first) / 3), std::ios::app); };
    for (std::size_t i = first; i < end; ++i) file_of(i) << records_[i];
    if (torn > 0) file_of(end) << records_[end].substr(0, torn);
  }
  ledger::BlockView View(std::size_t number) const {
    base::ByteView record = records_[number];
    while (static_cast<unsigned char>(record.front()) >= 0x80) record.remove_prefix(1);
    return ledger::DecodeBody(record.substr(1)).block;
  }
  void SetSlot(std::size_t number, std::size_t slot, const std::string& content) {
    ledger::BlockView block = View(number);
    block.metadata.at(slot) = content;
    std::string record;
    ledger::AppendRecord(record, block);
    records_[number] = record;
  }
  // Makes the Fabric peer one that has joined after block 2, and has made a snapshot of `last_block`.
  void JoinFabricBySnapshot(std::size_t last_block) {
    SetFabricBlocks(0, last_block + 1);
    datafolder::PreparationOptions other = options_;
    other.to = world_.folder / "other";
    ASSERT_TRUE(datafolder::PrepareTakeOver(files_, other, {}));
    const auto data = datafolder::DataFolder::Open(files_, other.to).value();
    const auto blocks = data->OpenImport("mychannel", {}).value().store;
    datafolder::LevelDbStateFolder state = data->ImportState("mychannel");
    const auto builder =
        committer::StateBuilder::Open(state, blocks->reader(), blocks->height(), "mychannel", {}).value();
    const fs::path snapshot = from_ / "snapshots/completed/mychannel" / std::to_string(last_block);
    fs::create_directories(snapshot);
    ASSERT_TRUE(committer::WriteSnapshot(files_, snapshot, "mychannel", {},
                                         {blocks->reader(), builder->state(), blocks->height()}));
    SetFabricBlocks(3, kHeight);
    ASSERT_TRUE(ledger::WriteChainStart(files_, datafolder::ChainsFolder(from_) + "/mychannel",
                                        {.first_block = 3, .previous_hash = View(2).header.Hash().ToString()}));
  }
  std::uint64_t TrustedHeight() {
    const auto data = datafolder::DataFolder::Open(files_, to_).value();
    return committer::ReadTrustedHeight(data->OpenLedger("mychannel").value().store->reader()).value();
  }
  // Returns how many blocks a start would have to index, and to apply.
  std::pair<std::uint64_t, std::uint64_t> WorkOfTheStart() {
    const auto data = datafolder::DataFolder::Open(files_, to_).value();
    EXPECT_TRUE(data->UseRules("goleveldb"));
    const auto blocks = data->OpenLedger("mychannel").value().store;
    const auto builder =
        committer::StateBuilder::Open(data->state("mychannel"), blocks->reader(), blocks->height(), "mychannel", {});
    return {blocks->recovery().indexed_blocks, blocks->height() - builder.value()->chain().height};
  }
  std::uint64_t HeldSets() {
    const auto data = datafolder::DataFolder::Open(files_, to_).value();
    privatestore::CommittedStore store(data->private_data(), "mychannel");
    EXPECT_TRUE(store.Load());
    std::uint64_t held = 0;
    for (const auto& [collection, use] : store.uses()) held += use.held;
    return held;
  }
  // Returns the key and the value of the newest set in the Fabric peer's store.
  std::pair<std::string, std::string> LastFabricSet() const {
    std::pair<std::string, std::string> last;
    const auto store = LevelDbIndex::Open(from_ / "ledgersData/pvtdataStore").value();
    EXPECT_TRUE(store->Scan(std::string("mychannel") + '\0' + '\2', [&](auto key, auto value) {
      last = {std::string(key), std::string(value)};
      return true;
    }));
    return last;
  }
  bool IsInOwnFiles(const std::string& text) const {
    for (const auto& entry : fs::recursive_directory_iterator(to_)) {
      if (!entry.is_regular_file()) continue;
      std::ifstream file(entry.path(), std::ios::binary);
      if (std::string(std::istreambuf_iterator<char>(file), {}).contains(text)) return true;
    }
    return false;
  }

  std::vector<std::string> records_ = Records();
  datafolder::PreparationOptions options_{
      .from = from_, .to = to_, .organization = "Org1MSP", .state_database = "goleveldb", .min_free_bytes = 0};
};

TEST_F(PreparationTest, LeavesNothingToTheStartAndChangesNothingOfTheRunningPeer) {
  const auto original = Original();
  const int lock = open((from_ / "ledgersData/fileLock/LOCK").c_str(), O_RDWR | O_CLOEXEC);
  ASSERT_EQ(flock(lock, LOCK_EX | LOCK_NB), 0);
  EXPECT_TRUE(datafolder::IsFabricPeerRunning(from_));
  EXPECT_EQ(Prepare(), "8");
  close(lock);
  EXPECT_EQ(HeldSets(), kImportedSets);
  EXPECT_THAT(datafolder::LeftOutRecords(files_, to_).Read().value()["mychannel"], HasSubstr("grapevine node import"));
  EXPECT_FALSE(fs::exists(BlockFile(to_, 0))) << "a node must not run with the copy";

  EXPECT_EQ(Import().value().ledgers.at(0).private_sets, 0U);
  EXPECT_EQ(files_.copied, 1U);
  EXPECT_EQ(WorkOfTheStart(), std::pair(0UL, 0UL));
  EXPECT_TRUE(datafolder::LeftOutRecords(files_, to_).Read().value().empty());
  EXPECT_EQ(Prepare(), "8");
  EXPECT_TRUE(NodeHolds(kImportedSets));
  EXPECT_EQ(Original(), original);
}

TEST_F(PreparationTest, ATakeOverDoesNotBelieveTheProgressOfAnEarlierLedger) {
  {
    const auto folder = datafolder::DataFolder::Open(files_, to_).value();
    ASSERT_TRUE(privatestore::CommittedStore(folder->private_data(), "mychannel").WriteProgress({.next = 100}));
  }
  ASSERT_TRUE(Import());
  EXPECT_TRUE(NodeHolds(kImportedSets));
}

TEST_F(PreparationTest, FollowsFilesThatAreBeingWritten) {
  for (const auto& [height, torn] : {std::pair(2UL, 1UL), std::pair(3UL, 100UL), std::pair(5UL, 2000UL)}) {
    SetFabricBlocks(0, height, torn);
    EXPECT_EQ(Prepare(), std::to_string(height));
  }
  SetFabricBlocks(0, kHeight);
  ASSERT_EQ(ErrorOfImport(), "");
  EXPECT_TRUE(log_.With("begins again").empty());
  EXPECT_EQ(WorkOfTheStart(), std::pair(3UL, 3UL));
  EXPECT_EQ(TrustedHeight(), kHeight);
  EXPECT_TRUE(NodeHolds(kImportedSets));
}

TEST_F(PreparationTest, ContinuesALedgerThatWasTakenOverBefore) {
  SetFabricBlocks(0, 2);
  Change("pvtdataStore", std::string("mychannel\0\1", 11), "\1");  // This is its last block.
  ASSERT_EQ(ErrorOfImport(), "");
  SetFabricBlocks(0, 7, 100);
  EXPECT_EQ(Prepare(), "7");
  std::uint64_t continued = 0;
  std::ifstream(datafolder::ChainsFolder(to_) + "/mychannel/grapevine_continued_blocks") >> continued;
  EXPECT_EQ(continued, 7U);
  EXPECT_EQ(WorkOfTheStart(), std::pair(0UL, 0UL));
  SetFabricBlocks(0, kHeight);
  ASSERT_EQ(ErrorOfImport(), "");
  EXPECT_EQ(WorkOfTheStart(), std::pair(0UL, 1UL));
  EXPECT_EQ(TrustedHeight(), 2U);
  EXPECT_TRUE(NodeHolds(kImportedSets));
}

TEST_F(PreparationTest, RequiresTheFabricPeersHeightIfItsNewerBlocksAreDamaged) {
  SetFabricBlocks(0, 2);
  ASSERT_EQ(ErrorOfImport(), "");
  records_[4][500] ^= 1;
  SetFabricBlocks(0, kHeight);
  ASSERT_EQ(ErrorOfImport(), "");
  const auto data = datafolder::DataFolder::Open(files_, to_).value();
  EXPECT_EQ(data->OpenLedger("mychannel").value().store->height(), 4U);
  EXPECT_EQ(data->ResetHeight("mychannel"), kHeight);
}

TEST_F(PreparationTest, ContinuesNoLedgerOfAnotherChainOrAfterARollback) {
  ASSERT_EQ(ErrorOfImport(), "");
  ASSERT_TRUE(datafolder::DataFolder::Open(files_, to_).value()->RollBack("mychannel", 3));
  EXPECT_THAT(Prepare(), HasSubstr("rolled back"));
  ASSERT_EQ(ErrorOfImport(), "");
  ASSERT_TRUE(datafolder::DataFolder::Open(files_, to_).value()->ForgetResetHeight("mychannel"));
  ASSERT_EQ(ErrorOfImport(), "");
  EXPECT_EQ(WorkOfTheStart().second, 4U);

  fs::remove_all(to_);
  const base::Bytes genesis(world_.blocks.genesis());
  ASSERT_FALSE(datafolder::DataFolder::Open(files_, to_)
                   .value()
                   ->OpenLedger("mychannel")
                   .value()
                   .store->Append({&genesis, 1})
                   .error);
  EXPECT_THAT(Prepare(), HasSubstr("another chain"));
  ASSERT_EQ(ErrorOfImport(), "");
  EXPECT_EQ(datafolder::DataFolder::Open(files_, to_).value()->ResetHeight("mychannel"), 0U);
}

TEST_F(PreparationTest, BeginsAgainAfterARollbackAndForAnotherChain) {
  ASSERT_EQ(Prepare(), "8");
  SetFabricBlocks(0, 6);
  EXPECT_EQ(Prepare(), "6");
  EXPECT_GT(HeldSets(), 0U);

  SetFabricBlocks(0, 0);
  ledger::BlockView genesis = ledger::ParseBlock(world_.blocks.genesis()).value();
  std::string codes;
  ledger::FillTransactionsFilter(genesis, codes);
  std::string record;
  ledger::AppendRecord(record, genesis);
  std::ofstream(BlockFile(from_, 0)) << record;
  EXPECT_EQ(Import().value().ledgers.at(0).height, 1U);
  EXPECT_EQ(log_.With("the Fabric peer was rolled back or has another chain").size(), 2U);
  EXPECT_EQ(HeldSets(), 0U);
  EXPECT_EQ(WorkOfTheStart(), std::pair(1UL, 1UL));
}

TEST_F(PreparationTest, KeepsThePrivateDataOfAnEarlierLedger) {
  ASSERT_EQ(ErrorOfImport(), "");
  ASSERT_TRUE(NodeHolds(kImportedSets));
  fs::remove_all(datafolder::ChainsFolder(to_) + "/mychannel");
  ASSERT_EQ(Prepare(), "8");
  SetFabricBlocks(0, 2);
  ASSERT_EQ(Prepare(), "2");
  EXPECT_EQ(HeldSets(), kImportedSets);
}

TEST_F(PreparationTest, ContinuesAfterEachStopAndKill) {
  SetFabricBlocks(0, 5, 100);
  const auto original = Original();
  std::size_t calls = 0;
  for (; Prepare([steps = calls]() mutable { return steps-- == 0; }) != "5"; ++calls) ASSERT_LT(calls, 20U);
  EXPECT_GT(calls, 3U);
  EXPECT_EQ(Original(), original);

  SetFabricBlocks(0, kHeight);
  for (calls = 0; (files_.changes_left = calls, Prepare()) != "8"; ++calls) ASSERT_LT(calls, 60U);
  EXPECT_GT(calls, 10U);
  for (calls = 0; (files_.changes_left = calls, !Import()); calls += 2) ASSERT_LT(calls, 60U);
  files_.changes_left.reset();
  EXPECT_TRUE(log_.With("begins again").empty());
  EXPECT_EQ(WorkOfTheStart(), std::pair(0UL, 0UL));
  EXPECT_EQ(TrustedHeight(), kHeight);
  EXPECT_TRUE(NodeHolds(kImportedSets));
}

TEST_F(PreparationTest, TakesOverASetThatTheFabricPeerReconcilesLater) {
  const auto [key, value] = LastFabricSet();
  Change("pvtdataStore", key, std::nullopt);
  Change("pvtdataStore", key + "x", value);  // Its block has another set, so the import's position passes it.
  SetFabricBlocks(0, 5);
  ASSERT_EQ(Prepare(), "5");
  Change("pvtdataStore", key, value);
  SetFabricBlocks(0, kHeight);
  ASSERT_GT(Import().value().ledgers.at(0).private_sets, 0U);
  EXPECT_TRUE(NodeHolds(kImportedSets));
}

TEST_F(PreparationTest, UsesNoStateOrPositionOfACopyThatWasRemoved) {
  const auto [key, value] = LastFabricSet();
  Change("pvtdataStore", key, std::nullopt);
  Change("pvtdataStore", key + "x", value);
  SetFabricBlocks(0, 5);
  ASSERT_EQ(Prepare(), "5");
  fs::remove_all(datafolder::ChainsFolder(to_) + "/mychannel_importing");
  Change("pvtdataStore", key, value);
  SetFabricBlocks(0, kHeight);
  ASSERT_GT(Import().value().ledgers.at(0).private_sets, 0U);
  EXPECT_EQ(WorkOfTheStart(), std::pair(8UL, 8UL));
  EXPECT_TRUE(NodeHolds(kImportedSets));
}

TEST_F(PreparationTest, NamesACollectionThatWillRefuseUntilTheFabricPeerHasItsData) {
  const auto incomplete = [&] {
    return datafolder::PrepareTakeOver(files_, options_, {}).value().at(0).needs.value().incomplete;
  };
  const auto [key, value] = LastFabricSet();
  Change("pvtdataStore", key, std::nullopt);
  EXPECT_EQ(incomplete().size(), 1U);
  Change("pvtdataStore", key, value);
  EXPECT_TRUE(incomplete().empty());
}

TEST_F(PreparationTest, TheCheckNamesTheCollectionsOfTheFabricPeersMissingSets) {
  config::Configuration configuration;
  configuration.shared_folder = from_;
  configuration.data_folder = datafolder::OwnPartOf(from_);
  const auto check = [&](const char* scratch) {
    return datafolder::CheckMissingPrivateData(files_, configuration, (world_.folder / scratch).string());
  };
  EXPECT_TRUE(check("first").empty());
  using namespace std::string_literals;
  Change("pvtdataStore", "mychannel\0\x04\x07\xfc"s + "cc\0own"s, "\0\0\0\0\0\0\0\1\0\0\0\0\0\0\0\1"s);
  EXPECT_THAT(check("second").at(0).rule, HasSubstr("1 private write sets of collection 'own' of chaincode 'cc'"));
}

TEST_F(PreparationTest, ErasesRemovedPrivateDataFromTheDisk) {
  // No transaction has this set, so it is removed as a purged one is.
  const std::string secret = "Zq7Kw2Xv9Jm4Tb6Y";
  Change("pvtdataStore", LastFabricSet().first + "x", "\x12\x10" + secret);
  ASSERT_EQ(Prepare(), "8");
  EXPECT_FALSE(IsInOwnFiles(secret));
  const auto data = datafolder::DataFolder::Open(files_, to_).value();
  privatestore::CommittedStore store(data->private_data(), "mychannel");
  ASSERT_TRUE(store.Load());
  EXPECT_FALSE(TakeGarbage(store)) << "the next round would compact it again";
}

TEST_F(PreparationTest, GivesTheDiskBackToTheFabricPeer) {
  SetFabricBlocks(0, 5);
  ASSERT_EQ(Prepare(), "5");
  SetFabricBlocks(0, kHeight);
  files_.full_at = "blockfile_000002";
  EXPECT_THAT(Prepare(), HasSubstr("so the copy is removed: enlarge the volume; it needs about 1 MB"));
  EXPECT_TRUE(fs::is_empty(datafolder::ChainsFolder(to_)));
  EXPECT_FALSE(fs::exists(to_ / "ledgersData/stateLeveldb/mychannel"));
  files_.full_at.clear();
  ASSERT_EQ(Prepare(), "8");
  options_.min_free_bytes = std::numeric_limits<std::uint64_t>::max();
  EXPECT_THAT(Prepare(), HasSubstr("so the copy is removed"));
  EXPECT_TRUE(fs::is_empty(datafolder::ChainsFolder(to_)));
  EXPECT_EQ(HeldSets(), 0U);
}

TEST_F(PreparationTest, ACompressedCopyIsContinuedTakenOverAndRolledBack) {
  for (const std::size_t height : {5U, 7U}) {
    SetFabricBlocks(0, height);
    const auto original = Original();
    EXPECT_EQ(datafolder::PrepareTakeOver(files_, options_, {.compress = true}).value().at(0).height, height);
    EXPECT_TRUE(Original() == original);
  }
  SetFabricBlocks(0, kHeight);
  ASSERT_EQ(ErrorOfImport(), "");
  for (const std::uint64_t file : {0U, 1U}) {
    EXPECT_TRUE(!fs::exists(BlockFile(to_, file)) && fs::exists(BlockFile(to_, file) + ".zst")) << file;
  }
  EXPECT_TRUE(NodeHolds(kImportedSets));
  const auto data = datafolder::DataFolder::Open(files_, to_).value();
  ASSERT_TRUE(data->RollBack("mychannel", 1));
  EXPECT_EQ(data->OpenLedger("mychannel").value().store->height(), 2U);
}

TEST_F(PreparationTest, NamesTheBlockWithAWrongCommitHash) {
  SetSlot(5, 4, "\x0a\x02no");
  SetFabricBlocks(0, kHeight);
  EXPECT_THAT(Prepare(), HasSubstr("block 5 has the commit hash 6e6f, but its valid transactions give"));

  // The message advises this.
  ASSERT_TRUE(fs::remove(datafolder::ChainsFolder(to_) + "/mychannel_importing/" + committer::kTrustedBlocksNote));
  EXPECT_EQ(Prepare(), "8");
  ASSERT_EQ(ErrorOfImport(), "");
  EXPECT_EQ(TrustedHeight(), 0U);
}

TEST_F(PreparationTest, TakesOverAChannelThatWasJoinedFromASnapshot) {
  JoinFabricBySnapshot(6);
  EXPECT_EQ(Prepare(), "8");
  ASSERT_EQ(Import().value().ledgers.at(0).left_out, "");
  EXPECT_EQ(WorkOfTheStart(), std::pair(0UL, 0UL));
  EXPECT_EQ(datafolder::DataFolder::Open(files_, to_).value()->OpenLedger("mychannel").value().store->first_block(),
            3U);
  EXPECT_THAT(datafolder::DataFolder::Open(files_, to_).value()->RollBack("mychannel", 5).error().message,
              HasSubstr("too early"));
  EXPECT_GT(HeldSets(), 0U);
  const auto peer = world_.Start(world_.Options(0, 0, "data"));
  const auto& data = *peer->FindChannel("mychannel")->private_data();
  ASSERT_TRUE(world_.AdvanceUntil([&] { return data.gathered_to() == kHeight; }));
  EXPECT_EQ(data.health().missing(), 0U);
  const committer::ValidatedBlocks blocks = peer->FindChannel("mychannel")->committer()->blocks();
  EXPECT_EQ(blocks.first_block(), 3U);
  std::size_t writes = 0;
  for (std::size_t number = 3; number < kHeight; ++number) {
    const auto block = validation::ParsedBlock::Parse(blocks.Read(number).value()).value();
    EXPECT_EQ(block.view.metadata, View(number).metadata);
    if (!block.transactions[0].results) continue;
    for (const auto& part : block.transactions[0].results->namespaces) {
      for (const auto& write : part.writes) {
        writes += number <= 6 ? 1 : 0;
        EXPECT_THAT(blocks.VersionsOf(part.name, write.key, 100).value(),
                    ::testing::Contains(state::Version{number, 0}));
      }
    }
  }
  EXPECT_GT(writes, 0U);
}

TEST_F(PreparationTest, TakesASnapshotOfTheLastBlockAndTheBlocksThatFollow) {
  JoinFabricBySnapshot(5);
  SetFabricBlocks(3, 6);
  EXPECT_EQ(Prepare(), "6");
  SetFabricBlocks(3, kHeight);
  ASSERT_EQ(ErrorOfImport(), "");
  EXPECT_EQ(WorkOfTheStart(), std::pair(2UL, 2UL));
  EXPECT_EQ(TrustedHeight(), kHeight);
}

TEST_F(PreparationTest, CountsASnapshotAndItsStateUntilItIsCopied) {
  JoinFabricBySnapshot(5);
  const auto need = [&] { return datafolder::EstimateDiskNeed(files_, from_, to_, {"mychannel"}, "").least_bytes; };
  const fs::path state = from_ / "snapshots/completed/mychannel/5/public_state.data";
  const std::uint64_t size = fs::file_size(state);
  const std::uint64_t large = datafolder::FreeBytesFor(from_);
  fs::resize_file(state, large);  // The file is sparse.
  EXPECT_GE(need(), 2 * large);
  ASSERT_THAT(Prepare(), HasSubstr("it needs about"));
  EXPECT_TRUE(fs::is_empty(datafolder::ChainsFolder(to_)));
  fs::resize_file(state, size);
  ASSERT_EQ(Prepare(), "8");
  EXPECT_EQ(need(), 0U);
}

TEST_F(PreparationTest, LeavesOutAChannelWhoseSnapshotIsDamagedOrWhichWasDismissed) {
  JoinFabricBySnapshot(2);
  std::ofstream(from_ / "snapshots/completed/mychannel/2/public_state.data", std::ios::app) << "x";
  EXPECT_THAT(Import().value().ledgers.at(0).left_out, HasSubstr("its snapshot is damaged"));
  ASSERT_TRUE(datafolder::LeftOutRecords(files_, to_).Dismiss("mychannel"));
  EXPECT_THAT(Import().value().ledgers.at(0).left_out, HasSubstr("was dismissed"));
  EXPECT_TRUE(fs::is_empty(datafolder::ChainsFolder(to_)));
}

TEST_F(PreparationTest, JoiningAChannelThatWasLeftOutImportsItsPrivateData) {
  JoinFabricBySnapshot(kHeight - 1);
  fs::rename(from_ / "snapshots/completed/mychannel/7", world_.folder / "snapshot");
  const auto shared = datafolder::SharedFolder::TakeOver(files_, from_, "Org1MSP", {}).value();
  RealPeerOptions options = world_.Options(0, 0, datafolder::OwnPartOf("fabric"));
  shared->Attach(options.hooks);
  auto peer = world_.Start(std::move(options));
  std::optional<base::Result<std::string>> joined;
  peer->JoinBySnapshot(world_.folder / "snapshot", [&](base::Result<std::string> name) { joined = std::move(name); });
  ASSERT_TRUE(world_.Await([&] { return joined.has_value(); }));
  ASSERT_EQ(*joined, "mychannel");
  const auto& data = *peer->FindChannel("mychannel")->private_data();
  EXPECT_TRUE(world_.AdvanceUntil([&] { return !data.collections().empty() && data.health().missing() == 0; }));
  peer.reset();
  EXPECT_TRUE(world_.loop.RunUntil([&] { return world_.workers.in_flight() == 0; }, test::kDeadline));
}

TEST_F(PreparationTest, TheCheckNamesWhatIsLeftOutAndTheDiskSpace) {
  config::Configuration configuration;
  configuration.shared_folder = from_;
  configuration.data_folder = datafolder::OwnPartOf(from_);
  const auto findings = [&] {
    std::string text;
    for (const auto& one : datafolder::CheckTakeOver(files_, configuration))
      text += ToString(one.severity) + (" " + one.rule + "\n");
    return text;
  };
  EXPECT_THAT(findings(), ::testing::StartsWith("note taking over mychannel needs about 1 MB of disk space"));
  JoinFabricBySnapshot(4);
  EXPECT_THAT(findings(), HasSubstr("with the blocks from 3 on"));
  fs::resize_file(BlockFile(from_, 1), datafolder::FreeBytesFor(from_) * 2);  // The file is sparse.
  EXPECT_THAT(findings(), ::testing::ContainsRegex("(error|warning) taking over mychannel needs"))
      << "reflinks may help";
  fs::remove_all(from_ / "snapshots");
  EXPECT_EQ(findings(), "warning channel mychannel will be left out\n");
  EXPECT_FALSE(fs::exists(datafolder::OwnPartOf(from_)));
}

TEST_F(PreparationTest, BlocksThatAreFetchedAgainAreNotTrusted) {
  ASSERT_EQ(ErrorOfImport(), "");
  ASSERT_TRUE(datafolder::DataFolder::Open(files_, to_).value()->RollBack("mychannel", 5));
  const auto fetch = [&](std::size_t number) {
    const base::Bytes block(ledger::SerializeBlock(View(number)));
    const auto data = datafolder::DataFolder::Open(files_, to_).value();
    EXPECT_EQ(data->OpenLedger("mychannel").value().store->Append({&block, 1}).appended, 1U);
  };
  fetch(6);
  EXPECT_EQ(TrustedHeight(), 6U);

  // An earlier release, or an operator, cuts the files without a look at the record of trusted blocks.
  std::ofstream(BlockFile(to_, 0)) << records_[0] << records_[1] << records_[2] << records_[3] << records_[4];
  ASSERT_TRUE(datafolder::DataFolder::Open(files_, to_).value()->RemoveDatabases());
  fetch(5);
  EXPECT_EQ(TrustedHeight(), 0U);
}

TEST_F(PreparationTest, BlocksThatGrapevineOnceStoredAreNotTrusted) {
  std::ofstream(datafolder::ChainsFolder(from_) + "/mychannel/" + ledger::kUnvalidatedMark) << "x";
  SetSlot(5, 4, "\x0a\x02no");
  SetFabricBlocks(0, kHeight);
  EXPECT_EQ(Prepare(), "8");
  ASSERT_EQ(ErrorOfImport(), "");
  EXPECT_EQ(TrustedHeight(), 0U);
}

TEST_F(PreparationTest, ReplacesTheUnfinishedCopyOfAnEarlierRelease) {
  const std::string folder = datafolder::ChainsFolder(to_) + "/mychannel_importing";
  fs::create_directories(folder);
  for (const std::uint64_t file : {0U, 1U}) std::ofstream(ledger::BlockFilePath(folder, file)) << records_[file];
  ASSERT_EQ(ErrorOfImport(), "");
  EXPECT_EQ(TrustedHeight(), kHeight);
  EXPECT_TRUE(NodeHolds(kImportedSets));
}

// A running Fabric peer writes new tables, and removes old ones, under the links of a copy.
TEST(LinkedTablesTest, AreNeverWrittenAndNeverSkipped) {
  const test::ScratchFolder scratch;
  const fs::path folder = scratch.path() / "database";
  const fs::path theirs = scratch.path() / "theirs";
  const auto open_database = [&] { return LevelDbIndex::Open(folder, LevelDbIndex::Damage::kAsFabric).value(); };
  ASSERT_TRUE(open_database()->Write({{{"a", "1"}}}, true));
  std::ofstream(theirs) << "table";
  for (int number = 1; number < 10; ++number) fs::create_symlink(theirs, folder / fmt::format("{:06}.ldb", number));
  ASSERT_TRUE(open_database()->Write({{{"b", "2"}}}, true));
  EXPECT_EQ(fs::file_size(theirs), 5U);

  std::vector<fs::path> tables;
  for (const auto& entry : fs::directory_iterator(folder)) {
    if (entry.path().extension() == ".ldb" && !entry.is_symlink()) tables.push_back(entry.path());
  }
  ASSERT_EQ(tables.size(), 1U);
  const auto database = open_database();
  fs::remove(tables[0]);
  EXPECT_FALSE(database->Scan({}, [](auto key, auto) {
    ADD_FAILURE() << key << " follows a gap";
    return true;
  }));
}

}  // namespace
}  // namespace grapevine::runtime
