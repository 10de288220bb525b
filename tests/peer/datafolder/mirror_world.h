// A node's private data with its mirror on a simulated disk, and a model of the Fabric peer that reads the mirror.
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "datafolder/takeover/transient_mirror.h"
#include "ledger/block_index.h"
#include "peer/transient_store.pb.h"
#include "privatestore/gathering/gatherer.h"
#include "privatestore/played_chain.h"
#include "simulation/simulated_disk.h"
#include "support/kept_log.h"
#include "support/private_sets.h"

namespace grapevine::runtime {

// What a transaction writes to one collection.
struct MirroredTransaction {
  std::string id;
  std::string collection;
  std::vector<testing::PrivateWrite> writes;
  privatestore::SetPlace place{};  // It is set when the transaction is ordered.

  std::string rwset() const { return testing::WriteSet(writes); }
};

// Reads and changes a transient store as a Fabric peer does, without the product's code for that format.
class ModelTransientStore {
 public:
  explicit ModelTransientStore(base::KeyValueIndex& store) : store_(store) {}

  void Persist(const privatestore::PushedSet& set) {
    transientstore::TxPvtReadWriteSetWithConfigInfo entry;
    auto& chaincode = *entry.mutable_pvt_rwset()->add_ns_pvt_rwset();
    chaincode.set_namespace_(set.name.chaincode);
    auto& collection = *chaincode.add_collection_pvt_rwset();
    collection.set_collection_name(set.name.collection);
    collection.set_rwset(set.rwset.ToString());
    (*entry.mutable_collection_configs())[set.name.chaincode].ParseFromString(set.collection_configs.ToString());
    std::string height;
    ledger::AppendOrderPreserving(height, set.height);
    const std::string name = set.name.tx_id + '\0' + "uuid";
    base::IndexBatch batch;
    batch.Put(Prefix('P') + name + '\0' + height, '\0' + entry.SerializeAsString());
    batch.Put(Prefix('T') + name + '\0' + height, "");
    batch.Put(Prefix('H') + height + '\0' + name, "");
    EXPECT_TRUE(store_.Write(batch, true));
  }

  bool Has(const MirroredTransaction& transaction) const {
    for (const auto& [key, value] : Below(Prefix('P') + transaction.id + '\0')) {
      transientstore::TxPvtReadWriteSetWithConfigInfo entry;
      EXPECT_TRUE(value.starts_with('\0') && entry.ParseFromString(value.substr(1)));
      const auto& chaincode = entry.pvt_rwset().ns_pvt_rwset(0);
      const auto& collection = chaincode.collection_pvt_rwset(0);
      if (chaincode.namespace_() == testing::kChaincode && collection.collection_name() == transaction.collection &&
          collection.rwset() == transaction.rwset()) {
        return true;
      }
    }
    return false;
  }

  // Removes the entries of a transaction, and those below a height.
  void Purge(const std::string& tx_id, std::uint64_t below_height) {
    base::IndexBatch batch;
    for (const auto& [key, value] : Below(Prefix('H'))) {
      base::ByteView rest = base::ByteView(key).substr(Prefix('H').size());
      const std::uint64_t height = ledger::TakeOrderPreserving(rest).value();
      std::string name(rest.substr(1));
      if (height >= below_height && !name.starts_with(tx_id + '\0')) continue;
      name += '\0';
      ledger::AppendOrderPreserving(name, height);
      for (const std::string& removed : {key, Prefix('P') + name, Prefix('T') + name}) batch.Delete(removed);
    }
    EXPECT_TRUE(store_.Write(batch, true));
  }

  // Removes the channel, as `peer node unjoin` does.
  void Drop() {
    base::IndexBatch batch;
    for (const auto& [key, value] : Below(std::string("mychannel") + '\0')) batch.Delete(key);
    EXPECT_TRUE(store_.Write(batch, true));
  }

  // Returns the values of all entries, one after the other.
  std::string Content() const {
    std::string content;
    for (const auto& [key, value] : Below(Prefix('P'))) content += value;
    return content;
  }
  std::size_t Count(char kind) const { return Below(Prefix(kind)).size(); }

 private:
  static std::string Prefix(char kind) { return std::string("mychannel") + '\0' + kind + '\0'; }
  std::map<std::string, std::string> Below(const std::string& prefix) const {
    std::map<std::string, std::string> entries;
    EXPECT_TRUE(store_.Scan(prefix, [&](auto key, auto value) { return entries.emplace(key, value).second; }));
    return entries;
  }

  base::KeyValueIndex& store_;
};

// The node is of Org1MSP. Collection "own" keeps its data, and "brief" keeps it for kBriefBlocks.
class MirrorWorld {
 public:
  static constexpr std::uint64_t kBriefBlocks = 4;

  MirrorWorld() {
    using testing::ConfigsFor;
    chain.Define(testing::kChaincode, 0,
                 ConfigsFor({testing::kOrg1}, "own") + ConfigsFor({testing::kOrg1}, "brief", kBriefBlocks));
    OpenIndexes();
  }

  // Ends the node's process, and with kLost or kScrambled cuts the power, too.
  void End(simulation::Unsynced fate, base::Random& random) {
    gatherer_.reset();
    disk.Crash();
    disk.Restart(fate, random);
    disk.SetReadOnly(false);
    OpenIndexes();
  }

  base::Result<void> Start(const datafolder::MirrorTarget& target = {}, const std::function<bool()>& stop_asked = {}) {
    const datafolder::MirrorSource source{.private_data = *own,
                                          .read_block =
                                              [this](std::uint64_t number) {
                                                ++blocks_read;
                                                return chain.View(ledger_height.value_or(chain.height()))->Read(number);
                                              },
                                          .stop_asked = stop_asked,
                                          .ledger_start = ledger_start};
    const auto erase = [this](const privatestore::KeyRange& keys) {
      erased.push_back(keys);
      if (during_next_erasure) std::exchange(during_next_erasure, nullptr)();
      return base::Result<void>();
    };
    mirror.emplace(
        *transient, erase, [this](const privatestore::KeyRange&) { return mirror_bytes; }, "mychannel", log.logger());
    if (auto updated = mirror->Update(source, target); !updated) return updated;
    mirrored = mirror->Wrap(source);
    UseIndex(*mirrored);
    return {};
  }
  // Starts the node as if its part of the folder were not shared.
  void StartAlone() { UseIndex(*own); }

  privatestore::PushedSet SetOf(const MirroredTransaction& transaction) const {
    return {.name = {transaction.id, testing::kChaincode, transaction.collection},
            .rwset = base::Bytes(transaction.rwset()),
            .collection_configs = base::Bytes(testing::ConfigsFor({testing::kOrg1}, transaction.collection)),
            .height = chain.height(),
            .sender = {}};
  }
  base::Result<void> Endorse(const MirroredTransaction& transaction) {
    std::vector sets{SetOf(transaction)};
    sets[0].sender = wire::PkiId::From(std::string(32, 'n')).value();
    return pushed_->Add(sets).front();
  }
  // Adds a block with these transactions to the chain, and sets their places.
  void Order(const std::vector<MirroredTransaction*>& transactions) {
    std::vector<std::string> envelopes;
    for (MirroredTransaction* transaction : transactions) {
      transaction->place = {chain.height(), envelopes.size(), testing::kChaincode, transaction->collection};
      envelopes.push_back(
          testing::PrivateTransaction(transaction->id, {{transaction->collection, transaction->writes}}));
    }
    chain.AddUnsigned(envelopes);
  }
  // Commits the private data of all blocks.
  base::Result<void> Commit() {
    for (bool more = true; more;) {
      const auto gathered = gatherer_->Gather(*chain.View(chain.height()), {});
      if (!gathered) return Failed(gathered.error());
      more = gathered->more;
    }
    return {};
  }
  base::Result<bool> NoticeLoss() { return gatherer_->NoticeLoss(*chain.View(chain.height()), 0, {}); }
  // Commits a set that was pushed after its block.
  base::Result<void> CommitLatePush(const MirroredTransaction& transaction) {
    const auto looked = gatherer_->LookAgain(*chain.View(chain.height()), transaction.id, {});
    return looked ? base::Result<void>() : Failed(looked.error());
  }
  // Another peer supplies a set that the node is missing.
  base::Result<void> Reconcile(const MirroredTransaction& transaction) {
    privatestore::MissingSet wanted;
    wanted.place = transaction.place;
    const std::vector<privatestore::ReceivedSet> sets{
        {.wanted = wanted, .rwset = base::Bytes(transaction.rwset()), .sender = {}}};
    const auto right = gatherer_->Complete(*chain.View(chain.height()), sets);
    return right ? base::Result<void>() : Failed(right.error());
  }
  // Endorses, orders and commits a transaction.
  void Submit(MirroredTransaction& transaction) {
    ASSERT_TRUE(Endorse(transaction));
    Order({&transaction});
    ASSERT_TRUE(Commit());
  }

  ModelTransientStore fabric() const { return ModelTransientStore(*transient); }

  simulation::SimulatedDisk disk;
  privatestore::PlayedChain chain{::common::Block().SerializeAsString()};
  std::optional<std::uint64_t> ledger_height;  // If set, the mirror cannot read the blocks from here on.
  std::uint64_t ledger_start = 0;              // The mirror takes this for the ledger's first block.
  std::size_t blocks_read = 0;
  std::uint64_t mirror_bytes = 0;  // The mirror takes this for the size of its files.
  std::vector<privatestore::KeyRange> erased;
  std::function<void()> during_next_erasure;
  testing::KeptLog log;
  std::unique_ptr<base::KeyValueIndex> own;
  std::unique_ptr<base::KeyValueIndex> transient;
  std::optional<datafolder::TransientMirror> mirror;
  std::unique_ptr<base::KeyValueIndex> mirrored;

 private:
  void OpenIndexes() {
    own = disk.OpenIndex("private_data").value();
    transient = disk.OpenIndex("transientstore").value();
  }
  void UseIndex(base::KeyValueIndex& index) {
    gatherer_.reset();
    pushed_.emplace(index, "mychannel", privatestore::PrivateDataLimits{});
    gatherer_.emplace(index, "mychannel", testing::kOrg1, *pushed_, privatestore::PrivateDataLimits{});
  }
  base::Result<void> Failed(const base::Error& error) {
    gatherer_->Reload();
    return std::unexpected(error);
  }

  std::optional<privatestore::TransientStore> pushed_;
  std::optional<privatestore::Gatherer> gatherer_;
};

}  // namespace grapevine::runtime
