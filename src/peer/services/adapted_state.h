// A follower::JudgedState made from the parts that a released program provides. Internal to the library.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "services/judged_state.h"
#include "services/queries/channel_query.h"

namespace grapevine::services::compat {

// What a query may know about the blocks of a channel. A query reads one block at most.
struct KnownBlocks {
  std::uint64_t height = 0;
  std::uint64_t first_block = 0;
  std::uint64_t config_number = 0;
  std::optional<follower::SnapshotInfo> snapshot{};
  std::optional<base::Result<base::Bytes>> block{};  // the block that the query reads
  std::optional<BlockChoice> wanted{};               // set by a query that has tried to read it before it was here
};

KnownBlocks BlocksOf(const JudgedChannel& channel);

// It borrows its arguments. One thread at a time.
class AdaptedState final : public follower::JudgedState {
 public:
  explicit AdaptedState(const StateView& view, KnownBlocks* blocks = nullptr)
      : keys_(&view), view_(&view), blocks_(blocks) {}
  explicit AdaptedState(const state::StateReader& keys) : keys_(&keys) {}
  // Reading a key fails with `error`, except for the channel's configuration, which comes from its block.
  AdaptedState(KnownBlocks& blocks, base::Error error) : blocks_(&blocks), error_(std::move(error)) {}
  explicit AdaptedState(KnownBlocks& blocks) : blocks_(&blocks) {}

  // Returns null if the object was made without a view.
  const StateView* view() const { return view_; }

  base::Result<std::optional<state::StoredValue>> Get(base::ByteView name_space, base::ByteView key) const override;
  base::Result<void> Scan(
      base::ByteView name_space, base::ByteView start, base::ByteView end,
      const std::function<bool(base::ByteView key, const state::StoredValue&)>& visit) const override;
  base::Result<std::vector<state::ExpiringKey>> ExpiringAt(std::uint64_t block) const override;
  base::Result<validation::KeyHistory> ReadHistory(base::ByteView chaincode, base::ByteView key) const override;

  std::uint64_t height() const override { return blocks_ == nullptr ? 0 : blocks_->height; }
  std::uint64_t first_block() const override { return blocks_ == nullptr ? 0 : blocks_->first_block; }
  const follower::SnapshotInfo* beginning() const override;
  base::Result<base::Bytes> Read(std::uint64_t number) const override;
  base::Result<base::Bytes> ReadByHash(base::ByteView header_hash) const override;
  base::Result<base::Bytes> ReadByTransactionId(base::ByteView id) const override;
  // Returns false until the block is here.
  base::Result<bool> HasTransaction(base::ByteView id) const override;

 private:
  base::Result<base::Bytes> ReadChosen(BlockChoice choice) const;

  const state::StateReader* keys_ = nullptr;
  const StateView* view_ = nullptr;
  KnownBlocks* blocks_ = nullptr;
  base::Error error_ = base::Fail(base::ErrorCode::kUnavailable, "the world state is not served here").error();
};

}  // namespace grapevine::services::compat
