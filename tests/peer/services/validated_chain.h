// A validated channel in memory, and blocks for it with codes as a peer would have given them.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "base/executor.h"
#include "committer/channel_view.h"
#include "committer/empty_state.h"
#include "common/common.pb.h"
#include "ledger/block.h"
#include "ledger/transaction_id.h"
#include "services/done.h"
#include "services/given_channels.h"
#include "state/memory_state.h"

namespace grapevine::services {

// The same block with a code for each transaction, all equal, and some commit hash.
inline std::string Validated(const std::string& block, char code = 0) {
  auto view = ledger::ParseBlock(block).value();
  common::Metadata commit_hash;
  commit_hash.set_value(std::string(32, 'h'));
  const std::string codes(view.transactions.size(), code);
  const std::string hash = commit_hash.SerializeAsString();
  view.metadata.resize(5);
  view.metadata[2] = codes;
  view.metadata[4] = hash;
  return ledger::SerializeBlock(view);
}

// Keys in memory. Every key has the history that `history` names.
struct GivenState {
  void Apply(const state::BlockChanges& changes) { memory.Apply(changes); }

  state::MemoryState memory;
  std::vector<state::Version> history;
  std::map<std::string, std::string, std::less<>> private_data;  // of whatever collection
};

// Configuration blocks take effect as they are added. It counts reads.
class ValidatedChain final : public committer::ChannelView {
 public:
  explicit ValidatedChain(const base::Environment& environment)
      : ChannelView(environment,
                    {.state = [this] { return State(); },
                     .current_height = [this](std::uint64_t shown) { return std::max(shown, stored_height); },
                     .collections_height = [this](const std::string&) { return new_collections_height; },
                     .first_disputed = [this] { return disputed_block; }}),
        executor_(environment.executor) {}

  void Add(std::string block) {
    if (const auto view = ledger::ParseBlock(block).value(); ledger::IsConfigBlock(view)) {
      config_ = msp::ChannelConfig::FromBlock(block).value();
      config_number_ = blocks_.size();
      state::BlockChanges changes;
      changes.updates[""].keys.Set(std::string(state::kConfigurationKey),
                                   {{}, std::string(msp::TransactionData(view.transactions[0]).value()), {}});
      state.Apply(changes);
    }
    {
      const std::scoped_lock lock(blocks_mutex_);
      blocks_.emplace_back(std::move(block));
    }
    if (!is_grouping_) BeginAt(first_block());
  }
  // Shows the blocks that `add` adds in one growth.
  void Group(const std::function<void()>& add) {
    is_grouping_ = true;
    add();
    is_grouping_ = false;
    BeginAt(first_block());
  }
  // Pretends that there was a snapshot of the blocks before `first`.
  void BeginAt(std::uint64_t first) {
    Advance({.height = blocks_.size(), .first_block = first, .config = config_, .config_number = config_number_});
  }
  std::unique_ptr<committer::StateView> State() {
    ++reads_;
    return std::make_unique<View>(*this);
  }
  // A worker may call this while a test adds blocks.
  const base::Bytes& block(std::uint64_t number) const {
    const std::scoped_lock lock(blocks_mutex_);
    return blocks_.at(number);
  }
  std::uint64_t size() const { return blocks_.size(); }  // It includes the blocks of an unfinished Group.
  std::size_t reads() const { return reads_; }

  GivenState state;
  std::uint64_t stored_height = 0;  // Validation is behind while this is above the height.
  std::uint64_t new_collections_height = 0;
  std::uint64_t disputed_block = UINT64_MAX;
  bool is_unreadable = false;  // Every read of a block fails.

  // It needs no worker, so that a test may add blocks meanwhile.
  base::Handle ReadBlock(std::uint64_t number, Done<base::Bytes> done) {
    ++reads_;
    return executor_.After(
        std::chrono::microseconds(100),
        [block = View(*this).Read(number), done = std::move(done)]() mutable { done(std::move(block)); });
  }

 private:
  // A real worker may read its blocks. Its state and Freeze follow the chain, so they need simulated workers.
  class View final : public committer::testing::EmptyState {
   public:
    explicit View(const ValidatedChain& chain)
        : chain_(chain), height_(chain.height()), first_block_(chain.first_block()) {
      memory = state::MemoryState(static_cast<const state::StateReader&>(chain.state.memory));
    }

    std::uint64_t height() const override { return height_; }
    std::uint64_t first_block() const override { return first_block_; }
    base::Result<std::shared_ptr<const committer::StateView>> Freeze() const override {
      return std::make_shared<const View>(chain_);
    }
    base::Result<base::Bytes> Read(std::uint64_t number) const override {
      if (chain_.is_unreadable) return base::Fail(base::ErrorCode::kIo, "the disk fails");
      if (number < first_block()) return base::Fail(base::ErrorCode::kNotFound, "it is in the snapshot");
      return number < height_ ? base::Result<base::Bytes>(chain_.block(number)) : NoBlock();
    }
    base::Result<base::Bytes> ReadByHash(base::ByteView header_hash) const override {
      return Find([&](const ledger::BlockView& block) { return block.header.Hash().view() == header_hash; });
    }
    base::Result<base::Bytes> ReadByTransactionId(base::ByteView id) const override {
      return Find([&](const ledger::BlockView& block) {
        return std::ranges::find(block.transactions, id, ledger::TransactionId) != block.transactions.end();
      });
    }
    base::Result<std::vector<state::Version>> VersionsOf(base::ByteView, base::ByteView, std::size_t) const override {
      return chain_.state.history;
    }
    base::Result<std::optional<committer::PrivateValue>> ReadPrivate(base::ByteView, base::ByteView,
                                                                     base::ByteView key) const override {
      const auto found = chain_.state.private_data.find(key);
      if (found == chain_.state.private_data.end()) return std::nullopt;
      return committer::PrivateValue{.value = found->second, .version = {}};
    }
    base::Result<void> ScanPrivate(base::ByteView, base::ByteView, base::ByteView start, base::ByteView end,
                                   const VisitPrivate& visit) const override {
      for (const auto& [key, value] : chain_.state.private_data) {
        if (key >= start && key < end && !visit(key, value)) break;
      }
      return {};
    }

   private:
    template <typename Fits>
    base::Result<base::Bytes> Find(const Fits& fits) const {
      if (chain_.is_unreadable) return base::Fail(base::ErrorCode::kIo, "the disk fails");
      for (std::uint64_t number = 0; number < height_; ++number) {
        if (fits(ledger::ParseBlock(chain_.block(number)).value())) return chain_.block(number);
      }
      return NoBlock();
    }

    const ValidatedChain& chain_;
    std::uint64_t height_;
    std::uint64_t first_block_;
  };

  base::Executor& executor_;
  mutable std::mutex blocks_mutex_;
  std::deque<base::Bytes> blocks_;
  msp::ChannelConfigPtr config_;
  std::uint64_t config_number_ = 0;
  std::size_t reads_ = 0;
  bool is_grouping_ = false;
};

}  // namespace grapevine::services
