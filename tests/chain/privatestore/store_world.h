// A private store whose jobs the test runs itself, with a chain that the test writes.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "ledger/ledger.h"
#include "privatestore/faulty_store.h"
#include "privatestore/gathering/store_job.h"
#include "privatestore/reading/value_cursor.h"
#include "privatestore/store/imported_sets.h"
#include "simulation/simulated_disk.h"
#include "simulation/world.h"
#include "support/private_sets.h"

namespace grapevine::privatestore {

using testing::kChaincode;
using testing::kCollection;

class PrivateStoreWorld : public ::testing::Test {
 protected:
  using Writes = std::vector<testing::PrivateWrite>;

  PrivateStoreWorld() { Define(0); }
  void Define(std::uint64_t block_to_live, const std::string& member = testing::kOrg1) {
    chain_.Define(kChaincode, chain_.height() - 1, testing::ConfigsFor({member}, kCollection, block_to_live));
  }
  static SetPlace At(std::uint64_t block) { return {block, 0, kChaincode, kCollection}; }
  static std::string Hash(const std::string& text) { return crypto::Sha256(text).ToString(); }
  static std::string Prefix(char kind) { return std::string("mychannel") + '\0' + kind; }
  void Commit(const std::string& id, const Writes& writes) {
    for (const auto& write : writes) SetKey(write.key, write.value, chain_.height());
    chain_.AddUnsigned({testing::PrivateTransaction(id, {{kCollection, writes}})});
  }
  void SetKey(const std::string& key, const std::string& value, std::uint64_t block) {
    chain_.SetKey(kChaincode, kCollection, {Hash(key), Hash(value), block, 0});
  }
  PushedSet& Push(const std::string& id, const Writes& writes) {
    return work_.pushed.emplace_back(
        PushedSet{.name = {id, kChaincode, kCollection},
                  .rwset = base::Bytes(testing::WriteSet(writes)),
                  .collection_configs = base::Bytes(testing::ConfigsFor({testing::kOrg1}, kCollection)),
                  .height = chain_.height(),
                  .sender = *wire::PkiId::From(std::string(32, 's'))});
  }
  void PushAndCommit(const std::string& id, const Writes& writes) {
    Push(id, writes);
    Commit(id, writes);
  }
  void Receive(std::uint64_t block, const Writes& writes) {
    work_.received.push_back({{At(block), {}, {}, {}, {}}, base::Bytes(testing::WriteSet(writes)), {}});
  }
  void Import(std::uint64_t block, const Writes& writes) {
    base::IndexBatch batch;
    ImportedSets(index_, "mychannel").Add(At(block), testing::WriteSet(writes), batch);
    EXPECT_TRUE(index_.Write(batch, true));
  }
  template <typename T>
  static std::string ErrorOf(const base::Result<T>& result) {
    return result ? "" : result.error().message;
  }

  // Runs `step` on the same records with a fault at each operation, and at last without one. It returns its error.
  void ExpectEachFaultReported(const std::function<std::string()>& step) {
    const auto before = index_.records;
    for (std::int64_t operation = 0;; ++operation) {
      index_.records = before;
      index_.left = operation;
      const std::string error = step();
      if (std::exchange(index_.left, -1) >= 0) {
        EXPECT_EQ(error, "");
        return;
      }
      EXPECT_THAT(error, ::testing::HasSubstr("injected fault")) << "operation " << operation;
    }
  }
  std::size_t Records(char kind) const {
    std::size_t count = 0;
    for (const auto& [key, value] : index_.records) count += key.starts_with(Prefix(kind)) ? 1 : 0;
    return count;
  }
  // Returns the keys that a cursor finds, or "unusable".
  base::Result<std::string> KeysByCursor(const query::IndexRange& range) {
    const FaultyChain state(chain_, index_);
    ValueCursor cursor(reader_, state, name_, range);
    const auto is_usable = cursor.Open();
    if (!is_usable) return std::unexpected(is_usable.error());
    if (!*is_usable) return "unusable";
    std::string keys;
    for (query::Effort effort; !cursor.is_over();) {
      const auto row = cursor.Next(effort);
      if (!row) return std::unexpected(row.error());
      if (*row) keys += (*row)->key;
    }
    return keys;
  }

  simulation::World world_{1};
  simulation::SimulatedDisk disk_;
  FaultyIndex block_index_;
  std::unique_ptr<ledger::Ledger> ledger_ =
      ledger::Ledger::Open(world_.AddHost("peer").environment(), disk_, block_index_, {"chain", "mychannel", {}, {}})
          .value();
  const CollectionName name_{kChaincode, kCollection};
  PlayedChain chain_{::common::Block().SerializeAsString()};
  FaultyIndex index_;
  CommittedReader reader_{index_, "mychannel"};
  PrivateDataLimits limits_;
  StoreWork work_;
  StoreOutcome outcome_;
};

// The store stays open between jobs. It has processed the genesis block, so all further blocks are new.
class OpenStoreWorld : public PrivateStoreWorld {
 protected:
  OpenStoreWorld() {
    Restart();
    Settle();
  }

  static testing::PrivateWrite Purge(const char* key) { return {key, "", true, true}; }
  // Returns the part of a set that sets the policy of a key of one letter.
  static std::string Policy(char key) { return std::string("\x22\x03\n\1") + key; }
  // Returns a set as a text such as "a1 b2 ".
  static std::string Text(base::ByteView rwset) {
    std::string text;
    for (const auto& [key, value] : WrittenValuesOf(rwset)) text += fmt::format("{}{} ", key, value);
    return text;
  }
  std::string Held(const SetPlace& place) const {
    const auto rwset = reader_.Read(place).value();
    return (rwset ? Text(*rwset) : "none ") + (reader_.FindMissing(place).value() ? "missing" : "");
  }
  void AddEmptyBlocks(int count) {
    while (count-- > 0) chain_.AddUnsigned({});
  }
  void Restart() {
    store_.emplace(index_, ledger_->reader(), "mychannel", testing::kOrg1, limits_);
    work_.removed = std::make_shared<RemovedSets>();
  }
  // Changes the records while the peer is stopped.
  void Edit(const std::function<void(CommittedStore&)>& change) {
    CommittedStore store(index_, "mychannel");
    ASSERT_TRUE(store.Load());
    change(store);
    ASSERT_TRUE(store.Sync());
    Restart();
  }
  // The world state has at most this height.
  const StoreOutcome& Job(std::uint64_t height = UINT64_MAX) {
    auto chain = std::make_unique<FaultyChain>(chain_, index_);
    chain->real = chain_.View(std::min(height, chain_.height()));
    chain->damaged = damaged_block_;
    work_.chain = std::move(chain);
    outcome_ = store_->Do(work_);
    work_.pushed.clear();
    work_.received.clear();
    for (const std::string& news : outcome_.indexing.news) news_ += news + "\n";
    return outcome_;
  }
  bool HasMore() const { return outcome_.gathered.more || outcome_.indexing.has_more; }
  // Runs jobs until nothing is left to do, and returns how many blocks they have looked at.
  std::size_t Settle() {
    std::size_t blocks = 0;
    do {
      const auto before = index_.records;
      EXPECT_EQ(ErrorOf(Job().health), "");
      blocks += outcome_.gathered.blocks;
      ExpectErasureOfRemovedSets(before);
    } while (outcome_.health && HasMore());
    CollectionUse all;
    for (const auto& [name, use] : outcome_.uses) {
      all.held += use.held;
      all.missing += use.missing;
    }
    EXPECT_EQ(all.held, Records(kHeldKind));
    EXPECT_EQ(all.missing, Records(kMissingKind));
    return blocks;
  }
  // Fails each operation in turn. The store must report that, and end with the same sets without a restart.
  void SettleDespiteEachFault() {
    std::set<std::string> ends;
    ExpectEachFaultReported([&] {
      EXPECT_TRUE(ledger_->reader().WriteNote(kStoreHeightNote, "0\n"));
      Restart();
      Push("reports a fault of the transient store", {{"z", "1"}});
      std::string error = ErrorOf(Job().pushed.at(0));
      for (; !outcome_.health || HasMore(); Job()) error += ErrorOf(outcome_.health);
      std::string end;
      for (const auto& [key, value] : index_.records) {
        for (const char kind : {kHeldKind, kMissingKind, kEarlierSetKind, kPurgedKind, kUseKind, kEntryKind}) {
          if (key.starts_with(Prefix(kind))) end += key + value;
        }
      }
      ends.insert(end);
      return error;
    });
    EXPECT_THAT(ends, ::testing::SizeIs(1));
  }

  std::optional<PrivateStore> store_;
  std::string news_;
  std::optional<std::uint64_t> damaged_block_;

 private:
  void ExpectErasureOfRemovedSets(const std::map<std::string, std::string>& before) const {
    for (const char kind : {kHeldKind, kImportedKind, kEarlierSetKind}) {
      const std::string prefix = Prefix(kind);
      for (auto at = before.lower_bound(prefix); at != before.end() && at->first.starts_with(prefix); ++at) {
        base::ByteView rest = base::ByteView(at->first).substr(prefix.size());
        const SetPlace place = TakePlace(rest).value();
        if (index_.Get(at->first).value() == at->second ||
            reader_.Read(place).value().value_or("").contains(at->second))
          continue;
        EXPECT_NE(outcome_.removal, Removal::kNone);
        EXPECT_TRUE(std::ranges::any_of(
            outcome_.garbage_ranges,
            [&](const BlockRange& blocks) { return blocks.first <= place.block && place.block <= blocks.last; }))
            << "a set of kind " << kind << " and block " << place.block << " stays on the disk";
      }
    }
  }
};

}  // namespace grapevine::privatestore
