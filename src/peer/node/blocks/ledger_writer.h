// ledger::Ledger::Store in the form that released programs use.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "base/environment.h"
#include "ledger/ledger.h"

namespace grapevine::node {

// ledger::LedgerConfig explains the durations.
struct LedgerWriterConfig {
  std::string channel;
  base::Duration first_retry = ledger::LedgerConfig().first_retry;
  base::Duration last_retry = ledger::LedgerConfig().last_retry;
  base::Duration slow_commit = ledger::LedgerConfig().slow_commit;
};

// It holds the blocks that are not durable yet. One executor; the ledger must outlive it.
class LedgerWriter {
 public:
  // The block is durable and the ledger's height includes it. The callback may destroy the writer.
  using OnWritten = std::function<void(std::uint64_t number, const base::Bytes& block)>;

  LedgerWriter(const base::Environment& /*environment*/, ledger::Ledger& ledger, const LedgerWriterConfig& config,
               OnWritten written)
      : ledger_(ledger), written_(std::move(written)) {
    ledger_.SetPauses(config.first_retry, config.last_retry, config.slow_commit);
  }
  // A writer may be moved only while no block is pending.
  LedgerWriter(LedgerWriter&&) = default;

  // Numbers ascend without gaps from the ledger's height on; the block follows the one before.
  void Write(std::uint64_t number, const msp::Block& block) {
    pending_bytes_ += block.size();
    pending_[number] = ledger_.Store(block, [this, number, block] {
      const auto stored = pending_.extract(number);
      pending_bytes_ -= block.size();
      written_(number, block);
    });
  }

  std::size_t pending() const { return pending_.size(); }
  std::size_t pending_bytes() const { return pending_bytes_; }
  // Holds an error while blocks cannot be stored.
  const base::Result<void>& health() const { return ledger_.health(); }

 private:
  ledger::Ledger& ledger_;
  OnWritten written_;
  std::map<std::uint64_t, base::Handle> pending_;
  std::size_t pending_bytes_ = 0;
};

}  // namespace grapevine::node
