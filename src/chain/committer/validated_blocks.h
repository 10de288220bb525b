// Blocks of a ledger with what this node knows about their transactions.
//
// Orderers leave two slots of a block's metadata to the peer that validates it: slot 2 gets one code for each
// transaction, slot 4 the commit hash. What the block files have there may be another peer's claim, so it is never
// shown.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/files.h"
#include "base/result.h"
#include "committer/snapshot_info.h"
#include "committer/snapshot_source.h"
#include "committer/state_view.h"
#include "ledger/block_store.h"
#include "state/state_store.h"

namespace grapevine::committer {

// An open world state. It stays open as long as it is shared.
struct OpenState {
  explicit OpenState(std::unique_ptr<base::KeyValueIndex> opened) : index(std::move(opened)), store(*index) {}
  // A snapshot of another one.
  OpenState(std::shared_ptr<const OpenState> whole, std::unique_ptr<base::KeyValueIndex> snapshot)
      : origin(std::move(whole)),
        index(std::move(snapshot)),
        store(*index),
        may_have_snapshot_ids(origin == nullptr || origin->may_have_snapshot_ids) {}
  OpenState(OpenState&& other) noexcept
      : origin(std::move(other.origin)),
        index(std::move(other.index)),
        store(*index),
        beginning(std::move(other.beginning)),
        public_from(other.public_from.load()),
        may_have_snapshot_ids(other.may_have_snapshot_ids),
        beginning_files(std::move(other.beginning_files)) {}

  std::shared_ptr<const OpenState> origin;  // outlives its snapshots
  std::unique_ptr<base::KeyValueIndex> index;
  state::StateStore store;
  std::optional<SnapshotInfo> beginning{};  // the snapshot with which the state began; nothing: there is none
  // No validated block from this one on touches or defines a collection. The state's builder raises it before it
  // writes.
  std::atomic<std::uint64_t> public_from = UINT64_MAX;
  // Most states have no transaction ids from a snapshot, and are not searched for them. The state's builder sets this
  // before it shares the state.
  bool may_have_snapshot_ids = true;
  std::optional<SnapshotSource> beginning_files{};  // The files of `beginning` are kept here.
};

// A value: copy it into jobs, any thread. All calls block on the disk.
class ValidatedBlocks : public StateView {
 public:
  // `state` knows the blocks below `height`; null if it is not open. `first_block` is that of the ledger.
  ValidatedBlocks(ledger::BlockReader blocks, std::shared_ptr<const OpenState> state, std::uint64_t height,
                  std::uint64_t first_block = 0)
      : blocks_(std::move(blocks)), state_(std::move(state)), height_(height), first_block_(first_block) {}

  bool is_open() const override { return state_ != nullptr; }
  std::uint64_t height() const override { return height_; }
  std::uint64_t first_block() const override {
    return first_block_ > 0 || beginning() == nullptr ? first_block_ : beginning()->last_block + 1;
  }
  const SnapshotInfo* beginning() const override;
  base::Result<std::shared_ptr<const StateView>> Freeze() const override;
  base::Result<base::Bytes> Read(std::uint64_t number) const override;
  base::Result<ledger::BlockRun> ReadRun(std::uint64_t first, std::uint64_t last, std::size_t max_bytes) const override;
  base::Result<ledger::BlockHashes> ReadHashes(std::uint64_t number) const override;
  base::Result<base::Bytes> ReadByHash(base::ByteView header_hash) const override;
  base::Result<base::Bytes> ReadByTransactionId(base::ByteView id) const override;
  base::Result<base::Bytes> ReadEnvelope(const ledger::TransactionLocation& location) const override {
    return blocks_.ReadTransaction(location.block, location.index);
  }
  base::Result<ledger::TransactionLocation> FindTransaction(base::ByteView id) const override;
  base::Result<ledger::TransactionLocation> FindValidated(base::ByteView id) const override;
  base::Result<bool> HasTransaction(base::ByteView id) const override;
  base::Result<std::optional<state::StoredValue>> Get(base::ByteView name_space, base::ByteView key) const override;
  base::Result<bool> MayHaveMetadata(base::ByteView name_space) const override;
  base::Result<void> Scan(
      base::ByteView name_space, base::ByteView start, base::ByteView end,
      const std::function<bool(base::ByteView key, const state::StoredValue&)>& visit) const override;
  base::Result<std::vector<state::ExpiringKey>> ExpiringAt(std::uint64_t block) const override;
  base::Result<std::vector<state::Version>> VersionsOf(base::ByteView chaincode, base::ByteView key,
                                                       std::size_t max) const override;
  using StateView::ReadChanges;
  base::Result<std::vector<validation::KeyChange>> ReadChanges(base::ByteView chaincode, base::ByteView key,
                                                               std::span<const state::Version> versions) const override;
  base::Result<std::vector<std::string>> Chaincodes() const override;
  base::Result<std::string> CollectionsFor(base::ByteView chaincode, std::uint64_t block) const override;
  bool IsPublic(std::uint64_t number) const override { return state_ != nullptr && number >= state_->public_from; }
  const OpenState* frozen_state() const override {
    return state_ != nullptr && state_->origin != nullptr ? state_.get() : nullptr;
  }

  // Visits each id that a transaction in these blocks has, valid or not, once; ascending by length, then bytewise,
  // until `visit` returns false, which must not use the ledger. The ids that came with a snapshot are in the state.
  base::Result<void> ScanTransactionIds(const std::function<bool(base::ByteView id)>& visit) const;
  // Visits likewise the ids that have Fabric's 64 characters and begin with `beginning`.
  base::Result<void> FindTransactionIds(base::ByteView beginning,
                                        const std::function<bool(base::ByteView id)>& visit) const {
    return blocks_.FindTransactionIds(height_, beginning, visit);
  }

  // Returns the blocks below another height, which must all be validated.
  ValidatedBlocks Until(std::uint64_t height) const { return {blocks_, state_, height, first_block_}; }
  // Returns what Freeze does, as a value. kUnavailable before the first block, and while the state is not open.
  base::Result<ValidatedBlocks> AtOneMoment() const;
  // Returns the store of the world state, which may have grown beyond the height. Null while it is not open.
  const state::StateStore* state() const { return state_ == nullptr ? nullptr : &state_->store; }

  // Reads blocks for other peers: first to last, both included, which are in the ledger. Both slots are empty where
  // nothing is known. Stops as Ledger::ReadBlocks does.
  base::Result<std::vector<base::Bytes>> ReadAny(std::uint64_t first, std::uint64_t last, std::size_t max_bytes) const;

  // Returns the validation codes and the commit hash of a block, without reading the block.
  base::Result<state::BlockVerdict> ReadVerdict(std::uint64_t number) const;

 private:
  base::Result<base::Bytes> Fill(const base::Bytes& block) const;
  // Returns the error to report for a transaction that the ledger has failed to find with `error`.
  base::Error ExplainMissing(base::ByteView id, base::Error error) const;

  ledger::BlockReader blocks_;
  std::shared_ptr<const OpenState> state_;
  std::uint64_t height_;
  std::uint64_t first_block_;
};

}  // namespace grapevine::committer
