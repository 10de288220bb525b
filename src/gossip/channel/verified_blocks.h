// The block sink for programs that keep the chain themselves. Internal to the library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/handle.h"
#include "channel/block_window.h"
#include "ledger/block_sink.h"
#include "msp/message_crypto.h"

namespace grapevine::channel {

// Verifies each block and hands it over; puts nothing in order. One executor.
class VerifiedBlocks final : public ledger::BlockSink {
 public:
  using OnBlock = std::function<void(std::uint64_t number, const base::Bytes& block, std::uint64_t epoch)>;

  // Hands over what is neither in the ledger nor more than `max_uncommitted` above it, as `window` knows.
  VerifiedBlocks(msp::MessageCrypto& crypto, std::string channel, const BlockWindow& window,
                 std::uint64_t max_uncommitted, OnBlock on_block)
      : crypto_(crypto),
        channel_(std::move(channel)),
        window_(window),
        max_uncommitted_(max_uncommitted),
        on_block_(std::move(on_block)) {}

  // Sets the epoch of the configuration in force, for verifications that begin from now on.
  void SetEpoch(std::uint64_t epoch) { epoch_ = epoch; }

  std::uint64_t next() const override { return window_.height(); }
  std::uint64_t limit() const override { return window_.height() + max_uncommitted_; }
  std::size_t pending_bytes() const override { return 0; }
  base::Handle Offer(std::uint64_t number, msp::Block block, ledger::BlockOrigin /*origin*/, Verdict done) override {
    return crypto_.VerifyBlock(
        channel_, number, block,
        [this, number, block, epoch = epoch_, was_held = window_.Holds(number),
         done = std::move(done)](const base::Result<void>& verdict) mutable {
          const auto alive = lifetime_.Watch();
          const base::Bytes kept = block.bytes();  // NOLINT(performance-unnecessary-copy-initialization): outlives this
          // Valid copies of a block differ if they have the signatures of different orderers.
          const bool is_second_copy = !was_held && window_.Holds(number);
          done(verdict);
          if (verdict && !is_second_copy && !alive.expired() && on_block_ && number >= next() && number < limit())
            on_block_(number, kept, epoch);
        });
  }

 private:
  msp::MessageCrypto& crypto_;
  const std::string channel_;
  const BlockWindow& window_;
  const std::uint64_t max_uncommitted_;
  const OnBlock on_block_;
  std::uint64_t epoch_ = 0;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::channel
