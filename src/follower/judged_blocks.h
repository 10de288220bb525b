// Blocks of a ledger with what this node knows about their transactions.
//
// Orderers leave two slots of a block's metadata to the peer that judges it: slot 2 gets one code for each transaction,
// slot 4 the commit hash. What the block files have there may be another peer's claim, so it is never shown.
#pragma once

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
#include "follower/snapshot_info.h"
#include "ledger/block_store.h"
#include "state/state_store.h"

namespace grapevine::follower {

// An open world state. It stays open as long as it is shared.
struct OpenState {
  explicit OpenState(std::unique_ptr<base::KeyValueIndex> opened) : index(std::move(opened)), store(*index) {}
  // A snapshot of another one.
  OpenState(std::shared_ptr<const OpenState> whole, std::unique_ptr<base::KeyValueIndex> snapshot)
      : origin(std::move(whole)), index(std::move(snapshot)), store(*index) {}

  std::shared_ptr<const OpenState> origin;  // outlives its snapshots
  std::unique_ptr<base::KeyValueIndex> index;
  state::StateStore store;
  std::optional<SnapshotInfo> beginning{};  // the snapshot before the first block; nothing: there is none
};

// The serialised common.Block with other content in slots 2 and 4.
base::Result<base::Bytes> WithVerdict(const base::Bytes& block, const state::BlockVerdict& verdict);

// A value: copy it into jobs, any thread. All calls block on the disk.
class JudgedBlocks {
 public:
  // `state` knows the blocks below `height`; null if it is not open.
  JudgedBlocks(ledger::BlockReader blocks, std::shared_ptr<const OpenState> state, std::uint64_t height)
      : blocks_(std::move(blocks)), state_(std::move(state)), height_(height) {}

  // These read like BlockReader. They fail with kNotFound for what is not judged, kUnavailable while the state is not
  // open, kInvalid for a transaction of before the snapshot with which the chain begins.
  base::Result<base::Bytes> Read(std::uint64_t number) const;
  base::Result<base::Bytes> ReadByHash(base::ByteView header_hash) const;
  base::Result<base::Bytes> ReadByTransactionId(base::ByteView id) const;
  // The first transaction with this id; kNotFound if no judged block has it.
  base::Result<ledger::TransactionLocation> FindTransaction(base::ByteView id) const;

  // Each id that a transaction in these blocks has, valid or not, once; ascending by length, then bytewise, until
  // `visit` returns false, which must not use the ledger. Those that came with a snapshot are in the state.
  base::Result<void> ScanTransactionIds(const std::function<bool(base::ByteView id)>& visit) const;

  // Returns a view that ends at another height, below which all blocks are judged.
  JudgedBlocks Until(std::uint64_t height) const { return {blocks_, state_, height}; }
  // The blocks up to the last one that the state has by now, with that state: neither changes any more. Holding it does
  // not delay what is judged meanwhile. kUnavailable before the first block, and while the state is not open.
  base::Result<JudgedBlocks> AtOneMoment() const;
  // The store of the state that results from the blocks below the height; it may have grown since. Null while it is not
  // open.
  const state::StateStore* state() const { return state_ == nullptr ? nullptr : &state_->store; }
  // The snapshot with which the chain begins. Null if there is none, or while the state is not open.
  const SnapshotInfo* beginning() const {
    return state_ == nullptr || !state_->beginning ? nullptr : &*state_->beginning;
  }
  std::uint64_t height() const { return height_; }

  // Reads blocks `first` to `last`, both included and in the ledger, for other peers: both slots are empty where
  // nothing is known. Stops as Ledger::ReadBlocks does.
  base::Result<std::vector<base::Bytes>> ReadAny(std::uint64_t first, std::uint64_t last, std::size_t max_bytes) const;

 private:
  base::Result<base::Bytes> Fill(const base::Bytes& block) const;

  ledger::BlockReader blocks_;
  std::shared_ptr<const OpenState> state_;
  std::uint64_t height_;
};

}  // namespace grapevine::follower
