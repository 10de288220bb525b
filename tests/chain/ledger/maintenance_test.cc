// Checks of reads, repairs and sealed files (docs/protocol/ledger.md#checks-and-repair).
#include <gtest/gtest.h>

#include <bit>
#include <functional>

#include "ledger/block_maintenance.h"
#include "ledger/block_run.h"
#include "ledger/chain_fixture.h"
#include "ledger/chain_verifier.h"
#include "ledger/checksum.h"
#include "ledger/sealed_files.h"
#include "ledger/sealed_format.h"
#include "ledger/store_sharing.h"
#include "ledger/varint.h"
#include "support/unreadable_files.h"

namespace grapevine::ledger {
namespace {

using base::Bytes;
using base::ErrorCode;
using simulation::Unsynced;

Bytes WithSlots(const Bytes& block, base::ByteView signature, base::ByteView code, base::ByteView commit_hash) {
  BlockView view = ParseBlock(block).value();
  view.metadata = {signature, "", code, "", commit_hash};
  return Bytes(SerializeBlock(view));
}

// Has eight of nine blocks, three in each file.
struct MaintainedStore : StoreOnDisk {
  static constexpr std::size_t kHeight = 8;

  MaintainedStore() : StoreOnDisk({.max_file_bytes = 520}, true) {
    for (Bytes& block : chain) block = WithSlots(block, "signature", "\x0b", "hash");
    EXPECT_EQ(Message(Open()), "ok");
    EXPECT_FALSE(store().Append(std::span(chain).first(kHeight)).error);
  }
  BlockMaintenance maintenance() { return BlockMaintenance(store()); }
  std::set<std::uint64_t> damaged() { return store().reader().sharing().damaged.numbers(); }

  void Flip(const std::string& path, std::size_t offset) {
    const auto file = disk().OpenForAppend(path).value();
    std::string content = file->ReadAt(0, SIZE_MAX).value();
    content.at(offset) = static_cast<char>(content.at(offset) ^ (1 << offset % 8));
    EXPECT_TRUE(file->Truncate(0) && file->Append(content) && file->Sync());
  }
  void FlipInBlock(std::uint64_t number, std::size_t offset) {
    const RecordLocation at = store().reader().index().FindBlock(number).value().value();
    Flip(BlockFilePath(kFolder, at.file), at.offset + offset);
  }
  // The copies come from another orderer, and from a peer that claims other results.
  base::Result<void> Repair(std::uint64_t number) {
    auto damage = maintenance().Inspect(number);
    if (!damage) return std::unexpected(damage.error());
    for (const std::uint64_t block : damage->missing) {
      const auto copy = maintenance().CheckCopy(block, WithSlots(chain[block], "a longer signature", "\x01", "lie"));
      if (!copy) return std::unexpected(copy.error());
      damage->copies[block] = copy->block;
    }
    return maintenance().Replace(damage->copies);
  }
  void RepairKnownDamage() {
    while (!damaged().empty()) ASSERT_EQ(Message(Repair(*damaged().begin())), "ok");
  }
  std::size_t CountFilesAside() {
    auto names = disk().List(kFolder).value();
    return std::erase_if(names, [](const std::string& name) { return name.starts_with(kAsidePrefix); });
  }
  // Leaves the index as releases up to 0.3 wrote it.
  void RemoveChecksums() {
    base::IndexBatch batch;
    for (const char kind : {'a', 'h', 'n'}) {
      EXPECT_TRUE(index().Scan(std::string("mychannel\0", 10) + kind, [&](base::ByteView key, base::ByteView value) {
        ByteReader reader(value);
        for (int field = 0; field < 3; ++field) reader.Varint();
        batch.Put(std::string(key), std::string(value.substr(0, value.size() - reader.rest().size())));
        return true;
      }));
    }
    EXPECT_TRUE(index().Write(batch, true));
  }
  // Returns the length of a run, after comparing its blocks with the chain.
  std::size_t CountRun(std::uint64_t first, std::uint64_t last, std::size_t max_bytes = kRunBytes) {
    const BlockRun run = store().reader().ReadRun(first, last, max_bytes).value_or(BlockRun());
    for (const BlockView& block : run.blocks) {
      EXPECT_EQ(SerializeBlock(block), chain[first++].view());
      EXPECT_EQ(SerializedSize(block), SerializeBlock(block).size());
    }
    return run.blocks.size();
  }
  void ExpectSound() {
    ASSERT_GE(store().height(), kHeight);
    ASSERT_FALSE(store().Append(std::span(chain).subspan(store().height())).error);
    const BlockReader reader = store().reader();
    for (std::size_t i = 0; i < chain.size(); ++i) {
      const auto block = reader.ReadByHash(msp::Block(chain[i]).hash());
      ASSERT_EQ(Message(block), "ok") << i;
      EXPECT_TRUE(*block == chain[i] || *block == WithSlots(chain[i], "a longer signature", "\x0b", "")) << i;
      EXPECT_TRUE(reader.ReadTransaction(i, 0).value().view() == ParseBlock(chain[i])->transactions[0]);
    }
    EXPECT_TRUE(damaged().empty());
  }

  std::vector<Bytes> chain = MakeChain(kHeight + 1, 60);
};

// Interrupts `change` at each operation of the disk, by errors and by power cuts, and then repeats it.
void ExpectSurvivesFaults(const std::function<void(MaintainedStore&)>& prepare,
                          const std::function<bool(MaintainedStore&)>& change) {
  const std::vector<Unsynced> fates = {Unsynced::kLost, Unsynced::kKept, Unsynced::kScrambled, Unsynced::kScrambled};
  for (std::size_t fault = 0; fault < fates.size() + 2; ++fault) {
    for (std::uint64_t step = 1;; ++step) {
      SCOPED_TRACE(fmt::format("fault {} at operation {}", fault, step));
      MaintainedStore on_disk;
      prepare(on_disk);
      const std::uint64_t operation = on_disk.disk().operations() + step;
      fault < fates.size() ? on_disk.disk().CrashAt(operation) : on_disk.disk().FailAt(operation, fault % 2 == 0);
      if (change(on_disk) && on_disk.disk().operations() < operation) {
        ASSERT_GT(step, 5U);
        break;
      }
      base::Random random(fault * 1000 + step);
      if (fault < fates.size()) {
        on_disk.disk().Restart(fates[fault], random);
        ASSERT_EQ(Message(on_disk.Open()), "ok");
        for (const std::uint64_t sound : {2U, 5U, 7U}) ASSERT_EQ(Message(on_disk.store().reader().Read(sound)), "ok");
      }
      ASSERT_TRUE(change(on_disk));
      on_disk.ExpectSound();
      on_disk.disk().Crash();
      on_disk.disk().Restart(Unsynced::kLost, random);
      ASSERT_EQ(Message(on_disk.Open()), "ok");
      on_disk.ExpectSound();
    }
  }
}

TEST(BlockChecks, TheChecksumIsCrc32c) {
  EXPECT_EQ(Crc32c("123456789"), 0xe3069283U);
  EXPECT_EQ(Crc32c(std::string(32, '\0')), 0x8a9136aaU);
}

TEST(BlockChecks, AFlippedBitInAnyByteIsFoundAndRepaired) {
  for (const std::uint64_t number : {4U, 7U}) {
    const std::string record = StoredRecord(MaintainedStore().chain[number]);
    for (std::size_t offset = 0; offset < record.size(); ++offset) {
      SCOPED_TRACE(fmt::format("block {}, byte {}", number, offset));
      MaintainedStore on_disk;
      on_disk.FlipInBlock(number, offset);
      ASSERT_EQ(Message(on_disk.Open()), "ok");
      const BlockReader reader = on_disk.store().reader();
      const auto transaction = reader.ReadTransaction(number, 0);
      EXPECT_TRUE(!transaction || transaction->view() == ParseBlock(on_disk.chain[number])->transactions[0]);
      const auto read = reader.Read(number);
      ASSERT_TRUE(!read && IsBlockDamage(read.error())) << Message(read);
      EXPECT_EQ(on_disk.damaged(), std::set{number});
      ASSERT_EQ(Message(on_disk.Repair(number)), "ok");
      const bool has_sound_metadata = offset < record.find("signature") - 2;
      EXPECT_EQ(reader.Read(number).value() == on_disk.chain[number], has_sound_metadata);
      on_disk.ExpectSound();
    }
  }
}

TEST(BlockRuns, EndWithTheirFileRangeOrSize) {
  MaintainedStore on_disk;
  for (const bool is_sealed : {false, true}) {
    ASSERT_TRUE(!is_sealed || SealFullBlockFiles(on_disk.disk(), kFolder));
    EXPECT_EQ(on_disk.CountRun(0, UINT64_MAX), 3U);
    EXPECT_EQ(on_disk.CountRun(4, UINT64_MAX), 2U);
    EXPECT_EQ(on_disk.CountRun(6, UINT64_MAX), 2U);
    EXPECT_EQ(on_disk.CountRun(3, 4), 2U);
    EXPECT_EQ(on_disk.CountRun(3, 3), 1U);
    EXPECT_EQ(on_disk.CountRun(3, 5, 0), 1U);
    EXPECT_EQ(on_disk.CountRun(3, 5, StoredRecord(on_disk.chain[3]).size() + 1), 2U);
    EXPECT_EQ(on_disk.store().reader().ReadRun(8, 9, kRunBytes).error().code, ErrorCode::kNotFound);
  }
  on_disk.RemoveChecksums();
  EXPECT_EQ(on_disk.CountRun(1, UINT64_MAX), 7U);
  EXPECT_EQ(on_disk.CountRun(1, 4), 4U);
  EXPECT_EQ(on_disk.CountRun(1, 4, 1), 1U);
}

TEST(BlockRuns, EndBeforeAFlippedBitWhichTheNextOneReports) {
  MaintainedStore on_disk;
  for (std::size_t offset = 0; offset < StoredRecord(on_disk.chain[4]).size(); ++offset) {
    SCOPED_TRACE(fmt::format("byte {}", offset));
    on_disk.FlipInBlock(4, offset);
    EXPECT_EQ(on_disk.CountRun(3, 5), 1U);
    const auto run = on_disk.store().reader().ReadRun(4, 5, kRunBytes);
    ASSERT_TRUE(!run && IsBlockDamage(run.error())) << Message(run);
    on_disk.FlipInBlock(4, offset);
  }
  EXPECT_EQ(on_disk.damaged(), std::set<std::uint64_t>{4});
}

TEST(BlockChecks, ACopyMustBelongToTheChain) {
  MaintainedStore on_disk;
  BlockView changed = ParseBlock(on_disk.chain[4]).value();
  BlockView split = changed;
  split.transactions = {changed.transactions[0].substr(0, 9), changed.transactions[0].substr(9)};
  changed.transactions[0] = "other";
  for (const Bytes& copy : {on_disk.chain[3], MakeChain(5, 61)[4], Bytes(SerializeBlock(changed)),
                            Bytes(SerializeBlock(split)), Bytes(std::string("\xff")), Bytes()}) {
    const auto checked = on_disk.maintenance().CheckCopy(4, copy);
    EXPECT_TRUE(!checked && checked.error().code == ErrorCode::kInvalid) << Message(checked);
  }
}

TEST(BlockChecks, AnEarlierIndexChecksByHashesUntilTheScrubAddsChecksums) {
  MaintainedStore on_disk;
  on_disk.RemoveChecksums();
  ASSERT_EQ(Message(on_disk.Open()), "ok");
  on_disk.ExpectSound();
  on_disk.FlipInBlock(3, 50);   // the previous hash
  on_disk.FlipInBlock(4, 100);  // the transaction
  EXPECT_FALSE(on_disk.store().reader().ReadTransaction(4, 0));
  EXPECT_EQ(on_disk.maintenance().Scrub(0, 9, 1).value().next, 1U);
  EXPECT_EQ(on_disk.maintenance().Scrub(1, 9, UINT64_MAX).value().next, 9U);
  EXPECT_EQ(on_disk.damaged(), (std::set<std::uint64_t>{3, 4}));
  on_disk.FlipInBlock(5, StoredRecord(on_disk.chain[5]).size() - 1);
  EXPECT_FALSE(on_disk.store().reader().Read(5));
  ASSERT_EQ(Message(on_disk.Repair(3)), "ok");
  on_disk.ExpectSound();
}

TEST(BlockChecks, AnInterruptedRepairThatMovesRecordsLosesNothing) {
  for (const std::uint64_t number : {3U, 6U}) {
    ExpectSurvivesFaults(
        [&](MaintainedStore& on_disk) {
          on_disk.FlipInBlock(number, StoredRecord(on_disk.chain[number]).find("signature"));
          EXPECT_TRUE(SealFullBlockFiles(on_disk.disk(), kFolder));
        },
        [&](MaintainedStore& on_disk) { return on_disk.Repair(number).has_value(); });
  }
}

TEST(SealedFiles, InterruptedSealingAndUnpackingLoseNothing) {
  const auto seal = [](MaintainedStore& on_disk) { return SealFullBlockFiles(on_disk.disk(), kFolder).has_value(); };
  ExpectSurvivesFaults([](MaintainedStore&) {}, seal);
  ExpectSurvivesFaults(seal,
                       [](MaintainedStore& on_disk) { return UnpackBlockFiles(on_disk.disk(), kFolder).has_value(); });
}

// Either the restored file has no durable name yet, or the removal of the sealed one is not durable.
TEST(SealedFiles, APowerCutKeepsOneFormAndItsMark) {
  const std::string path = BlockFilePath(kFolder, 0);
  base::Random random(1);
  for (std::uint64_t round = 0; round < 96; ++round) {
    MaintainedStore on_disk;
    simulation::SimulatedDisk& disk = on_disk.disk();
    const std::string content = disk.OpenForRead(path).value()->ReadAt(0, SIZE_MAX).value();
    ASSERT_EQ(on_disk.maintenance().SealNext(), true);
    on_disk.Flip(path + kSealedEnd, 0);
    ASSERT_TRUE(disk.OpenForAppend(path).value()->Append(content));
    ASSERT_TRUE(round % 2 == 0 || (disk.SyncFolder(kFolder) && disk.Remove(path + kSealedEnd)));
    disk.CrashAt(disk.operations() + 2 + round % 3);
    static_cast<void>(UnpackBlockFiles(disk, kFolder));
    disk.Restart(Unsynced::kScrambled, random);
    const bool is_sealed = disk.OpenForRead(path + kSealedEnd).has_value();
    ASSERT_EQ(Message(disk.OpenForRead(is_sealed ? fmt::format("{}/{}", kFolder, kSealedMark) : path)), "ok") << round;
  }
}

TEST(SealedFiles, AFullDiskLeavesNoDraft) {
  MaintainedStore on_disk;
  ASSERT_EQ(on_disk.maintenance().SealNext(), true);
  on_disk.FlipInBlock(4, 100);
  const auto names = on_disk.disk().List(kFolder);
  on_disk.disk().SetCapacity(0);
  EXPECT_FALSE(on_disk.maintenance().SealNext());
  EXPECT_FALSE(UnpackBlockFiles(on_disk.disk(), kFolder));
  EXPECT_FALSE(on_disk.Repair(4));
  EXPECT_EQ(on_disk.disk().List(kFolder), names);
  on_disk.disk().SetCapacity(UINT32_MAX);
  EXPECT_TRUE(on_disk.Repair(4));
  on_disk.ExpectSound();
}

TEST(SealedFiles, ARecordedChainShrinksIsIndexedAgainAndUnpacksToTheSameBytes) {
  StoreOnDisk on_disk;
  on_disk.SetContent(PeerFile());
  on_disk.SetContent("", 1);
  const std::uint64_t estimate = EstimateSealingSaving(on_disk.disk(), kFolder);
  ASSERT_EQ(Message(SealFullBlockFiles(on_disk.disk(), kFolder)), "ok");
  EXPECT_EQ(on_disk.disk().List(kFolder).value(),
            (std::vector<std::string>{"blockfile_000000.zst", "blockfile_000001", kSealedMark}));
  const auto size = on_disk.disk().OpenForRead(BlockFilePath(kFolder, 0) + kSealedEnd).value()->Size().value();
  EXPECT_LT(size, PeerFile().size() / 2);
  EXPECT_NEAR(static_cast<double>(estimate) / static_cast<double>(PeerFile().size() - size), 1, 0.1);
  EXPECT_EQ(VerifyChain(on_disk.disk(), kFolder, {.verify = false, .limits = {}}).value().height, 203U);
  ASSERT_EQ(Message(on_disk.Open()), "ok");
  for (std::size_t i = 0; i < 203; ++i) EXPECT_TRUE(on_disk.store().reader().Read(i).value() == RecordedBlocks()[i]);
  on_disk.Close();
  EXPECT_EQ(UnpackBlockFiles(on_disk.disk(), kFolder), 1U);
  EXPECT_TRUE(on_disk.Content() == PeerFile());
  EXPECT_EQ(on_disk.disk().List(kFolder).value(),
            (std::vector<std::string>{"blockfile_000000", "blockfile_000001", kUnvalidatedMark}));
}

TEST(SealedFiles, TheNewestFileIsUnpackedForAppending) {
  MaintainedStore on_disk;
  on_disk.Close();
  ASSERT_TRUE(SealFullBlockFiles(on_disk.disk(), kFolder) && on_disk.disk().Remove(BlockFilePath(kFolder, 2)));
  on_disk.disk().RemoveIndex(kIndex);
  ASSERT_EQ(Message(on_disk.Open()), "ok");
  ASSERT_FALSE(on_disk.store().Append(std::span(on_disk.chain).subspan(6)).error);
  on_disk.ExpectSound();
}

TEST(SealedFiles, DamageInFrameTableOrTrailerIsRepaired) {
  const std::string path = BlockFilePath(kFolder, 1) + kSealedEnd;
  for (const std::size_t before_end : {1U, 5U, 9U, 12U, 13U, 16U, 20U, 29U, 200U}) {
    MaintainedStore on_disk;
    ASSERT_TRUE(SealFullBlockFiles(on_disk.disk(), kFolder));
    on_disk.Flip(path, on_disk.disk().OpenForRead(path).value()->Size().value() - before_end);
    EXPECT_FALSE(on_disk.store().reader().Read(4)) << before_end;
    EXPECT_FALSE(UnpackBlockFiles(on_disk.disk(), kFolder));
    ASSERT_EQ(Message(on_disk.Repair(4)), "ok");
    on_disk.ExpectSound();
  }
}

TEST(SealedFiles, TheContentDecidesBetweenTwoForms) {
  const std::string whole = MaintainedStore().Content(1);
  const std::string path = BlockFilePath(kFolder, 1);
  const std::string in_data = std::string(whole).replace(100, 4, "rot!");
  const std::string in_metadata = std::string(whole).replace(whole.find("hash"), 4, "rot!");
  const std::vector<std::pair<std::string, std::string>> forms = {
      {whole, whole},   {"", whole},      {whole.substr(0, 200), whole}, {whole, whole.substr(0, 200)},
      {in_data, whole}, {whole, in_data}, {in_metadata, whole}};
  for (const auto& [plain, sealed] : forms) {
    for (const char action : {'o', 's', 'u'}) {
      MaintainedStore on_disk;
      on_disk.SetContent(sealed, 1);
      ASSERT_TRUE(SealFullBlockFiles(on_disk.disk(), kFolder));
      on_disk.SetContent(plain, 1);
      EXPECT_TRUE(OpenBlockFile(on_disk.disk(), path).value()->ReadAt(0, SIZE_MAX) == whole);
      ASSERT_TRUE(action != 's' || SealFullBlockFiles(on_disk.disk(), kFolder));
      ASSERT_TRUE(action != 'u' || UnpackBlockFiles(on_disk.disk(), kFolder));
      ASSERT_EQ(Message(on_disk.Open()), "ok");
      on_disk.ExpectSound();
      EXPECT_EQ(on_disk.CountFilesAside(), (plain + sealed).contains("rot!") ? 1U : 0U);
    }
  }
}

TEST(LostBlockFiles, AnyOfThemAreFoundAtTheStartAndRepaired) {
  for (unsigned lost = 1; lost < 8; ++lost) {
    for (const bool is_sealed : {false, true}) {
      SCOPED_TRACE(fmt::format("files {:03b}, sealed: {}", lost, is_sealed));
      MaintainedStore on_disk;
      ASSERT_TRUE(!is_sealed || SealFullBlockFiles(on_disk.disk(), kFolder));
      for (unsigned file = 0; file < 3; ++file) {
        ASSERT_TRUE((lost >> file & 1) == 0 || RemoveBlockFile(on_disk.disk(), BlockFilePath(kFolder, file)));
      }
      ASSERT_EQ(Message(on_disk.Open()), "ok");
      EXPECT_EQ(Message(on_disk.maintenance().SealNext()), "ok");
      on_disk.RepairKnownDamage();
      on_disk.ExpectSound();
    }
  }
}

TEST(LostBlockFiles, NewBlocksAreStoredWhileTheIndexIsAheadOfTheFiles) {
  const std::string whole = MaintainedStore().Content(2);
  for (const std::size_t size : {std::size_t{0}, whole.size() / 2, whole.size() - 1}) {
    MaintainedStore on_disk;
    on_disk.SetContent(whole.substr(0, size), 2);
    ASSERT_EQ(Message(on_disk.Open()), "ok");
    ASSERT_FALSE(on_disk.store().Append(std::span(on_disk.chain).last(1)).error);
    EXPECT_EQ(Message(on_disk.store().reader().Read(8)), "ok");
    on_disk.RepairKnownDamage();
    on_disk.Close();
    on_disk.disk().RemoveIndex(kIndex);
    ASSERT_EQ(Message(on_disk.Open()), "ok");
    on_disk.ExpectSound();
  }
}

TEST(LostBlockFiles, AnUnfinishedRecordIsCutAlthoughAFileIsMissing) {
  MaintainedStore on_disk;
  on_disk.SetContent(on_disk.Content(2) + StoredRecord(on_disk.chain[8]).substr(0, 20), 2);
  ASSERT_TRUE(on_disk.disk().Remove(BlockFilePath(kFolder, 1)));
  ASSERT_EQ(Message(on_disk.Open()), "ok");
  on_disk.RepairKnownDamage();
  on_disk.ExpectSound();
}

TEST(LostBlockFiles, FilesOfAnotherPeerAreNotCutToFitTheIndex) {
  MaintainedStore on_disk;
  std::string other;
  for (const Bytes& block : std::span(on_disk.chain).last(3))
    other += StoredRecord(WithSlots(block, "a longer signature", "\x0b", ""));
  on_disk.SetContent(other, 2);
  EXPECT_FALSE(on_disk.Open());
  EXPECT_TRUE(on_disk.Content(2) == other);
}

TEST(LostBlockFiles, BlocksAfterDamageAreKeptIfTheIndexIsBehind) {
  for (const bool is_missing : {false, true}) {
    MaintainedStore on_disk;
    on_disk.FlipInBlock(4, 100);
    ASSERT_TRUE(!is_missing || on_disk.disk().Remove(BlockFilePath(kFolder, 1)));
    base::IndexBatch batch;
    on_disk.store().reader().index().SetInfo(batch, {0, on_disk.Content(0).size(), 2, false});
    ASSERT_TRUE(on_disk.index().Write(batch, true));
    ASSERT_EQ(Message(on_disk.Open()), "ok");
    EXPECT_EQ(on_disk.CountFilesAside(), is_missing ? 1U : 2U);
    ASSERT_FALSE(on_disk.store().Append(std::span(on_disk.chain).subspan(is_missing ? 3 : 4)).error);
    on_disk.ExpectSound();
  }
}

TEST(LostBlockFiles, TheBeginningOfTheChainIsRecordedAgain) {
  const auto chain = MakeChain(4, 60);
  simulation::SimulatedDisk disk;
  const auto index = disk.OpenIndex(kIndex).value();
  const ChainStart start{2, std::string(msp::Block(chain[1]).hash())};
  ASSERT_FALSE(
      BlockStore::Open(disk, *index, {kFolder, "c", {}, start, true}).value()->Append(std::span(chain).last(2)).error);
  ASSERT_TRUE(disk.Remove(std::string(kFolder) + "/bootstrappingSnapshot.info"));
  EXPECT_EQ(BlockStore::Open(disk, *index, {kFolder, "c", {}, {}, true}).value()->first_block(), 2U);
}

TEST(BlockChecks, AnUnreadableBlockIsReplacedOnlyByTheSameBytes) {
  MaintainedStore on_disk;
  on_disk.Close();
  test::UnreadableFiles files(on_disk.disk());
  const auto index = on_disk.disk().OpenIndex(kIndex).value();
  const auto store = BlockStore::Open(files, *index, {kFolder, "mychannel", {}, {}, true}).value();
  files.fails = [](const std::string&) { return true; };
  const auto other = BlockMaintenance(*store).CheckCopy(4, WithSlots(on_disk.chain[4], "other", "\x0b", ""));
  EXPECT_TRUE(!other && other.error().code == ErrorCode::kIo);
  EXPECT_TRUE(BlockMaintenance(*store).CheckCopy(4, on_disk.chain[4]).value().is_original);
}

// The files are written by hand, so this also fixes the format. Each has one frame, which repeats a byte.
TEST(SealedFiles, AFrameThatClaimsAHugeSizeIsRefused) {
  const auto read = [](const std::string& claimed_size, const std::string& block) {
    StoreOnDisk on_disk;
    const std::string frame = "28b52ffde0" + claimed_size + block + "78";
    const std::string table = "502a4d18140000000000000011000000";
    const std::string checksum = fmt::format("{:08x}", std::byteswap(Crc32c({"\x03\0\0\0", 4})));
    on_disk.SetContent(base::FromHex(frame + table + "03000000" + checksum).value() + "GVZ1");
    return ReadSealed(on_disk.disk().OpenForRead(BlockFilePath(kFolder, 0)).value(), "f").value()->ReadAt(0, SIZE_MAX);
  };
  EXPECT_EQ(read("0300000000000000", "1b0000"), "xxx");
  EXPECT_TRUE(Message(read("0000000000010000", "1b0000")).starts_with("'f', frame 0: "));
  EXPECT_TRUE(Message(read("0000020000000000", "030010")).starts_with("'f', frame 0: "));
}

}  // namespace
}  // namespace grapevine::ledger
