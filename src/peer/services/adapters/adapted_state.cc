#include "services/adapted_state.h"

#include <utility>

#include "ledger/block.h"

namespace grapevine::services::compat {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;

KnownBlocks BlocksOf(const JudgedChannel& channel) {
  KnownBlocks blocks{
      .height = channel.height(), .first_block = channel.first_block(), .config_number = channel.config_number()};
  if (blocks.first_block > 0) {
    SnapshotBlock last = channel.snapshot_block().value_or(SnapshotBlock());
    follower::SnapshotInfo& snapshot = blocks.snapshot.emplace(follower::SnapshotInfo{});
    snapshot.last_block = blocks.first_block - 1;
    snapshot.last_block_hash = std::move(last.hash);
    snapshot.previous_block_hash = std::move(last.previous_hash);
  }
  return blocks;
}

Result<std::optional<state::StoredValue>> AdaptedState::Get(ByteView name_space, ByteView key) const {
  if (keys_ != nullptr) return keys_->Get(name_space, key);
  if (!name_space.empty() || key != state::kConfigurationKey) return std::unexpected(error_);
  const auto serialized = Read(blocks_->config_number);
  const auto block = serialized ? ledger::ParseBlock(*serialized) : std::unexpected(serialized.error());
  if (!block) return std::unexpected(block.error());
  if (block->transactions.empty()) return Fail(ErrorCode::kCorrupt, "the configuration block is empty");
  const auto envelope = msp::TransactionData(block->transactions[0]);
  if (!envelope) return std::unexpected(envelope.error());
  return state::StoredValue{.version = {}, .value = std::string(*envelope), .metadata = {}};
}

Result<void> AdaptedState::Scan(ByteView name_space, ByteView start, ByteView end,
                                const std::function<bool(ByteView, const state::StoredValue&)>& visit) const {
  return keys_ == nullptr ? std::unexpected(error_) : keys_->Scan(name_space, start, end, visit);
}

Result<std::vector<state::ExpiringKey>> AdaptedState::ExpiringAt(std::uint64_t block) const {
  return keys_ == nullptr ? std::unexpected(error_) : keys_->ExpiringAt(block);
}

Result<validation::KeyHistory> AdaptedState::ReadHistory(ByteView chaincode, ByteView key) const {
  return view_ == nullptr ? std::unexpected(error_) : view_->ReadHistory(chaincode, key);
}

const follower::SnapshotInfo* AdaptedState::beginning() const {
  return blocks_ != nullptr && blocks_->snapshot ? &*blocks_->snapshot : nullptr;
}

Result<base::Bytes> AdaptedState::Read(std::uint64_t number) const {
  if (number >= height()) return Fail(ErrorCode::kNotFound, "block {} is not validated yet", number);
  return ReadChosen({.key = BlockChoice::Key::kNumber, .number = number, .id = {}});
}

Result<base::Bytes> AdaptedState::ReadByHash(ByteView header_hash) const {
  return ReadChosen({.key = BlockChoice::Key::kHash, .id = std::string(header_hash)});
}

Result<base::Bytes> AdaptedState::ReadByTransactionId(ByteView id) const {
  return ReadChosen({.key = BlockChoice::Key::kTransaction, .id = std::string(id)});
}

Result<bool> AdaptedState::HasTransaction(ByteView id) const {
  const auto block = ReadByTransactionId(id);
  if (block || block.error().code == ErrorCode::kNotFound || blocks_->wanted) return block.has_value();
  return std::unexpected(block.error());
}

Result<base::Bytes> AdaptedState::ReadChosen(BlockChoice choice) const {
  if (blocks_ == nullptr) return Fail(ErrorCode::kNotFound, "this state has no blocks");
  if (blocks_->block) return *blocks_->block;
  blocks_->wanted = std::move(choice);
  // A client sees this error only if the channel is removed before the block is read.
  return Fail(ErrorCode::kUnavailable, "the peer leaves the channel");
}

}  // namespace grapevine::services::compat
