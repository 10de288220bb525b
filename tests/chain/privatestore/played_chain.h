// A chain whose transactions mean what the test says, instead of a committer's verdict.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "committer/empty_state.h"
#include "committer/state_view.h"
#include "committer/validated_blocks.h"
#include "common/common.pb.h"
#include "crypto/hash.h"
#include "ledger/block.h"
#include "validation/parsed_block.h"
#include "validation/validation_code.h"

namespace grapevine::privatestore {

struct PlayedKey {
  std::string key_hash;
  std::string value_hash;
  std::uint64_t block = 0;  // of the transaction that wrote it last
  std::uint64_t transaction = 0;
};

// Must outlive the views. Grows at its end only.
class PlayedChain {
 public:
  explicit PlayedChain(base::ByteView genesis) { Add(genesis); }

  std::uint64_t height() const { return blocks_.size(); }

  // A serialised common.Block; transactions are valid but for those whose indexes are `invalid`.
  void Add(base::ByteView block, const std::set<std::size_t>& invalid = {}) {
    ::common::Block validated;
    validated.ParseFromArray(block.data(), static_cast<int>(block.size()));
    while (validated.metadata().metadata_size() <= static_cast<int>(ledger::kTransactionsFilterSlot)) {
      validated.mutable_metadata()->add_metadata();
    }
    std::string codes(static_cast<std::size_t>(validated.data().data_size()),
                      static_cast<char>(validation::Code::kValid));
    for (const std::size_t index : invalid) codes[index] = static_cast<char>(validation::Code::kReadConflict);
    validated.mutable_metadata()->set_metadata(static_cast<int>(ledger::kTransactionsFilterSlot), codes);
    for (int i = 0; i < validated.data().data_size(); ++i) {
      transactions_.try_emplace(std::string(validation::ParseTransaction(validated.data().data(i)).id),
                                ledger::TransactionLocation{.block = height(), .index = static_cast<std::size_t>(i)});
    }
    blocks_.emplace_back(validated.SerializeAsString());
  }
  // One without an orderer.
  void AddUnsigned(const std::vector<std::string>& transactions, const std::set<std::size_t>& invalid = {}) {
    ::common::Block block;
    block.mutable_header()->set_number(height());
    for (const std::string& transaction : transactions) block.mutable_data()->add_data(transaction);
    block.mutable_header()->set_previous_hash(crypto::Sha256(blocks_.back()).ToString());
    block.mutable_header()->set_data_hash(crypto::Sha256(block.data().SerializeAsString()).ToString());
    Add(block.SerializeAsString(), invalid);
  }
  // In force for the transactions of later blocks than this one.
  void Define(const std::string& chaincode, std::uint64_t block, std::string package) {
    packages_[chaincode][block] = std::move(package);
  }

  // As after a snapshot: blocks before it cannot be read.
  void SetFirstBlock(std::uint64_t number) { first_block_ = number; }
  // The chain then resembles one that never had this transaction.
  void ForgetTransaction(const std::string& id) { transactions_.erase(id); }
  // Works like SetFirstBlock, but `beginning()` then has a result.
  void SetSnapshot(std::uint64_t last_block, const std::string& last_hash = "") {
    snapshot_.emplace().last_block = last_block;
    snapshot_->last_block_hash = last_hash;
    first_block_ = last_block + 1;
  }
  // The origin of `frozen` tells where the snapshot is kept.
  void SetFrozenState(std::shared_ptr<const committer::OpenState> frozen) { frozen_ = std::move(frozen); }

  // Reading this block fails; nothing: all can be read.
  void Break(std::optional<std::uint64_t> number) { broken_ = number; }

  // What the world state has of a collection, by hash of the key.
  void SetKey(const std::string& chaincode, const std::string& collection, const PlayedKey& key) {
    state::BlockChanges changes;
    changes.updates[chaincode].collections[collection].Set(key.key_hash,
                                                           {{key.block, key.transaction}, key.value_hash, {}});
    keys_.Apply(changes);
    chaincodes_.insert(chaincode);
  }

  std::unique_ptr<committer::StateView> View(std::uint64_t height) const {
    return std::make_unique<ViewOf>(*this, height);
  }

 private:
  class ViewOf final : public committer::testing::EmptyState {
   public:
    ViewOf(const PlayedChain& chain, std::uint64_t height) : chain_(chain), height_(height) {
      memory = state::MemoryState(static_cast<const state::StateReader&>(chain.keys_));
    }

    std::uint64_t height() const override { return height_; }
    std::uint64_t first_block() const override { return chain_.first_block_; }
    const committer::OpenState* frozen_state() const override { return chain_.frozen_.get(); }
    const committer::SnapshotInfo* beginning() const override {
      if (chain_.snapshot_) return &*chain_.snapshot_;
      return chain_.frozen_ == nullptr ? nullptr : &*chain_.frozen_->origin->beginning;
    }
    base::Result<base::Bytes> Read(std::uint64_t number) const override {
      if (number == chain_.broken_) return base::Fail(base::ErrorCode::kIo, "block {} cannot be read", number);
      if (number >= chain_.first_block_ && number < height_) return chain_.blocks_[number];
      return base::Fail(base::ErrorCode::kNotFound, "block {} is not judged", number);
    }
    base::Result<std::string> CollectionsFor(base::ByteView chaincode, std::uint64_t block) const override {
      const auto packages = chain_.packages_.find(std::string(chaincode));
      if (packages == chain_.packages_.end()) return std::string();
      const auto next = packages->second.lower_bound(std::min(block, height_));
      return next == packages->second.begin() ? std::string() : std::prev(next)->second;
    }
    base::Result<ledger::TransactionLocation> FindTransaction(base::ByteView id) const override {
      const auto found = chain_.transactions_.find(std::string(id));
      if (found != chain_.transactions_.end() && found->second.block < height_) return found->second;
      return base::Fail(base::ErrorCode::kNotFound, "there is no such transaction");
    }
    base::Result<bool> HasTransaction(base::ByteView id) const override { return FindTransaction(id).has_value(); }
    base::Result<std::vector<std::string>> Chaincodes() const override {
      return std::vector(chain_.chaincodes_.begin(), chain_.chaincodes_.end());
    }

   private:
    const PlayedChain& chain_;
    std::uint64_t height_;
  };

  std::vector<base::Bytes> blocks_;
  std::uint64_t first_block_ = 0;
  std::optional<committer::SnapshotInfo> snapshot_;
  std::optional<std::uint64_t> broken_;
  std::map<std::string, ledger::TransactionLocation> transactions_;
  std::map<std::string, std::map<std::uint64_t, std::string>> packages_;  // by chaincode and block
  std::shared_ptr<const committer::OpenState> frozen_;
  state::MemoryState keys_;
  std::set<std::string> chaincodes_;  // that have keys
};

}  // namespace grapevine::privatestore
