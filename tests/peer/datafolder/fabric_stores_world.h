// A chain with private data, the stores in which a Fabric peer has committed its beginning, and a node that takes them
// over. The Fabric peer's records are written and read without the product's code for these formats.
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/damage_mark.h"
#include "database/leveldb_index.h"
#include "datafolder/takeover/fabric_eraser.h"
#include "datafolder/takeover/fabric_sets_import.h"
#include "ledger/block_files.h"
#include "ledger/block_index.h"
#include "os/posix_files.h"
#include "privatestore/gathering/gatherer.h"
#include "privatestore/played_chain.h"
#include "privatestore/reading/value_finder.h"
#include "support/kept_log.h"
#include "support/private_sets.h"
#include "support/scratch_folder.h"
#include "wire/field_writer.h"

namespace grapevine::runtime {

// The peers are of Org1MSP. Collection "own" keeps its data, and "brief" keeps it for kBriefBlocks. Each block has one
// transaction, which the Fabric peer commits until TakeOver, and the node afterwards.
class FabricStoresWorld {
 public:
  static constexpr std::uint64_t kBriefBlocks = 4;
  using Name = std::pair<std::string, std::string>;  // collection, key
  struct Live {
    std::string value;
    std::uint64_t block = 0;
  };
  struct Written {
    Name name;
    std::string value;
    std::uint64_t block = 0;
    bool is_purged = false;
  };

  explicit FabricStoresWorld(bool uses_couchdb = false) {
    using testing::ConfigsFor;
    chain.Define(testing::kChaincode, 0,
                 ConfigsFor({testing::kOrg1}, "own") + ConfigsFor({testing::kOrg1}, "brief", kBriefBlocks));
    std::filesystem::create_directories(blocks_);
    std::filesystem::create_directories(own_folder_);
    EXPECT_TRUE(Open("ledgerProvider")->Write({{{"smychannel", ""}}}, false));
    if (uses_couchdb) Open("couchdbRedoLogs");
    sets_ = Open("pvtdataStore");
    EXPECT_TRUE(sets_->Write({{{std::string("_") + '\0' + 'f', "2.5"}}}, false));
    if (!uses_couchdb) state_ = Open("stateLeveldb");
    own_ = LevelDbIndex::Open(own_folder_ + "/private").value();
    StoreBlock();
  }

  // Writes new values, which no compression hides, and returns the first one.
  std::string Put(const std::string& collection, const std::set<std::string>& keys) {
    std::vector<testing::PrivateWrite> writes;
    for (const std::string& key : keys) {
      writes.push_back({key, crypto::Sha256(std::to_string(written.size())).ToString()});
      written.push_back({{collection, key}, writes.back().value, chain.height()});
    }
    Commit(collection, writes);
    return writes.front().value;
  }
  void Delete(const Name& name) { Commit(name.first, {{.key = name.second, .is_delete = true}}); }
  void Purge(const Name& name) {
    for (Written& one : written) one.is_purged = one.is_purged || one.name == name;
    Commit(name.first, {{.key = name.second, .is_delete = true, .is_purge = true}});
  }
  // Restarts the key's lifetime, as a policy does.
  void Renew(const Name& name) {
    if (live.contains(name)) SetLive(name, live.at(name).value);
    Commit("own", {});
  }
  void Pass(std::uint64_t blocks) {
    for (; blocks > 0; --blocks) Commit("own", {});
  }

  // Ends the Fabric peer's turn.
  void StopFabric() {
    fabric_height = chain.height();
    sets_.reset();
    state_.reset();
  }
  // A start of the node imports, and processes what it has imported.
  base::Result<void> Import() {
    const std::string scratch = own_folder_ + "/scratch";
    std::filesystem::remove_all(scratch);
    const auto from = datafolder::FabricFolder::OpenRunning(files_, folder, scratch).value();
    const datafolder::FabricLedger ledger{.channel = "mychannel", .obstacle = {}, .height = fabric_height};
    if (auto sets = datafolder::ImportPrivateSets(*from, ledger, *own_, {.log = log.logger()}); !sets) {
      return std::unexpected(sets.error());
    }
    gatherer_.reset();
    pushed_.emplace(*own_, "mychannel", privatestore::PrivateDataLimits{});
    gatherer_.emplace(*own_, "mychannel", testing::kOrg1, *pushed_, privatestore::PrivateDataLimits{});
    Gather();
    return {};
  }
  void TakeOver() {
    StopFabric();
    ASSERT_TRUE(Import());
  }
  // The node's store is recovered without this record, and is compared with all blocks.
  void RecoverWithout(const std::string& key) {
    ASSERT_TRUE(own_->Write({{{key, std::nullopt}, {std::string(base::kDamageMark), "damaged"}}}, true));
    ASSERT_TRUE(gatherer_->NoticeLoss(*chain.View(chain.height()), 0, {}).value());
    Gather();
  }

  base::Result<datafolder::ErasureOutcome> Step() {
    const bool is_new = !eraser_;
    if (is_new) eraser_.emplace(files_, folder, own_folder_, log.logger());
    datafolder::ErasureSource source{.channel = "mychannel",
                                     .organization = testing::kOrg1,
                                     .store = *own_,
                                     .chain = chain.View(chain.height()),
                                     .height = gatherer_->gathered_to(),
                                     .uses = gatherer_->store().uses(),
                                     .is_new = is_new,
                                     .checks_expiry = checks_expiry};
    return eraser_->Step(source, {.height = fabric_height, .end_of_sets = fabric_height});
  }
  datafolder::ErasureOutcome Erase() {
    for (;;) {
      datafolder::ErasureOutcome outcome = Step().value();
      if (outcome.state != datafolder::ErasureOutcome::State::kWorking) return outcome;
    }
  }
  void Stop() { eraser_.reset(); }
  std::string Withdrawal() const { return eraser_->DescribeWithdrawal("mychannel"); }
  // A killed node leaves the note that it has found.
  void Kill() {
    const std::string note = own_folder_ + "/fabric_erased";
    const std::string before = ContentOf(note);
    eraser_.reset();
    std::ofstream(note) << before;
  }

  // Returns the content of all files of the Fabric peer.
  std::string FabricFiles() const {
    std::string content;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(folder)) {
      if (entry.is_regular_file()) content += ContentOf(entry.path());
    }
    return content;
  }
  bool IsLive(const Written& one) const { return live.contains(one.name) && live.at(one.name).value == one.value; }
  bool HasExpired(const std::string& collection, std::uint64_t block) const {
    return collection == "brief" && block + kBriefBlocks + 1 < chain.height();
  }
  bool NodeHas(const Name& name) const {
    const Live& one = live.at(name);
    const committer::HashedKey key{crypto::Sha256(name.second).ToString(), crypto::Sha256(one.value).ToString()};
    const privatestore::CommittedReader sets(*own_, "mychannel");
    return privatestore::ValueFinder(sets, {testing::kChaincode, name.first})
        .Find(key, {one.block, 0})
        .value()
        .has_value();
  }
  base::KeyValueIndex& own() { return *own_; }

  std::unique_ptr<LevelDbIndex> Open(const std::string& database) const {
    return LevelDbIndex::Open(folder + "/ledgersData/" + database, LevelDbIndex::Damage::kAsFabric).value();
  }
  static std::string Key(const std::string& rest) { return std::string("mychannel") + '\0' + rest; }
  static std::string Version(std::uint64_t block) {
    std::string version;
    ledger::AppendOrderPreserving(version, block);
    return version + '\0';
  }
  static std::string SetKey(const std::string& collection, std::uint64_t block) {
    return Key('\2' + Version(block) + testing::kChaincode + '\0' + collection);
  }
  static std::string IndexKey(const Name& name, std::uint64_t block) {
    return Key(std::string("b") + testing::kChaincode + '\0' + name.first + '\0' +
               crypto::Sha256(name.second).ToString() + Version(block));
  }
  static std::string ValueKey(const Name& name) {
    return Key(std::string("d") + testing::kChaincode + "$$p" + name.first + '\0' + name.second);
  }

 private:
  test::ScratchFolder scratch_;

 public:
  const std::string folder = scratch_.path() / "fabric";
  privatestore::PlayedChain chain{::common::Block().SerializeAsString()};
  std::map<Name, Live> live;
  std::vector<Written> written;
  std::uint64_t fabric_height = 0;
  bool checks_expiry = true;
  testing::KeptLog log;

 private:
  static std::string ContentOf(const std::string& path) {
    std::ifstream file(path, std::ios::binary);
    return {std::istreambuf_iterator<char>(file), {}};
  }

  // An empty value deletes the key.
  void SetLive(const Name& name, const std::string& value) {
    const std::string hash = crypto::Sha256(name.second).ToString();
    const std::string value_hash = value.empty() ? "" : crypto::Sha256(value).ToString();
    chain.SetKey(testing::kChaincode, name.first, {hash, value_hash, chain.height(), 0});
    if (state_ != nullptr) {
      base::IndexBatch batch;
      const std::string hashed = Key(std::string("d") + testing::kChaincode + "$$h" + name.first + '\0' + hash);
      for (const auto& [key, content] : {std::pair(ValueKey(name), value), std::pair(hashed, value_hash)}) {
        const std::string record = wire::FieldWriter().Bytes(1, Version(chain.height())).Bytes(2, content).Take();
        content.empty() ? batch.Delete(key) : batch.Put(key, record);
      }
      EXPECT_TRUE(state_->Write(batch, false));
    }
    live[name] = {value, chain.height()};
    if (live[name].value.empty()) live.erase(name);
  }

  void Commit(const std::string& collection, const std::vector<testing::PrivateWrite>& writes) {
    const std::uint64_t block = chain.height();
    const std::string id = "tx" + std::to_string(block);
    for (const testing::PrivateWrite& write : writes) SetLive({collection, write.key}, write.value);
    for (const auto& [name, one] : std::map(live)) {
      if (name.first == "brief" && one.block + kBriefBlocks + 1 == block) SetLive(name, "");
    }
    if (gatherer_ && !writes.empty()) {
      const std::vector<privatestore::PushedSet> sets{
          {.name = {id, testing::kChaincode, collection},
           .rwset = base::Bytes(testing::WriteSet(writes)),
           .collection_configs = base::Bytes(testing::ConfigsFor({testing::kOrg1}, collection)),
           .height = block,
           .sender = wire::PkiId::From(std::string(32, 'n')).value()}};
      EXPECT_TRUE(pushed_->Add(sets).front());
    }
    chain.AddUnsigned({writes.empty() ? testing::PrivateTransaction(id, {})
                                      : testing::PrivateTransaction(id, {{collection, writes}})});
    if (gatherer_) Gather();
    if (sets_ == nullptr) return;
    StoreSet(collection, block, writes);
    StoreBlock();
  }

  // The Fabric peer deletes expired sets at once here, and has not got round to its purges.
  void StoreSet(const std::string& collection, std::uint64_t block, const std::vector<testing::PrivateWrite>& writes) {
    base::IndexBatch batch;
    const std::string set = wire::FieldWriter().Bytes(1, collection).Bytes(2, testing::WriteSet(writes)).Take();
    if (!writes.empty()) batch.Put(SetKey(collection, block), set);
    for (const testing::PrivateWrite& write : writes) batch.Put(IndexKey({collection, write.key}, block), write.key);
    for (const Written& one : written) {
      if (!HasExpired(one.name.first, one.block)) continue;
      batch.Delete(SetKey("brief", one.block));
      batch.Delete(IndexKey(one.name, one.block));
    }
    EXPECT_TRUE(sets_->Write(batch, false));
  }

  void StoreBlock() {
    const std::uint64_t number = chain.height() - 1;
    if (state_ != nullptr) {
      EXPECT_TRUE(state_->Write({{{Key("s"), Version(number)}}}, false));
    }
    if (number == 0) return;
    const base::Bytes block = chain.View(chain.height())->Read(number).value();
    std::string record;
    ledger::AppendRecord(record, ledger::ParseBlock(block).value());
    constexpr std::uint64_t kBlocksPerFile = 5;
    std::ofstream(ledger::BlockFilePath(blocks_, number / kBlocksPerFile), std::ios::app) << record;
  }

  void Gather() {
    while (gatherer_->Gather(*chain.View(chain.height()), {}).value().more) {
    }
  }

  const std::string own_folder_ = scratch_.path() / "own";
  const std::string blocks_ = folder + "/ledgersData/chains/chains/mychannel";
  PosixFileSystem files_;
  std::unique_ptr<LevelDbIndex> sets_;
  std::unique_ptr<LevelDbIndex> state_;
  std::unique_ptr<LevelDbIndex> own_;
  std::optional<privatestore::TransientStore> pushed_;
  std::optional<privatestore::Gatherer> gatherer_;
  std::optional<datafolder::FabricEraser> eraser_;
};

}  // namespace grapevine::runtime
