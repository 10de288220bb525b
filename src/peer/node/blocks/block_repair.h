// Replaces a channel's damaged blocks by copies from other peers or orderers, one block file at a time
// (docs/operate/recovery.md#damaged-blocks).
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "ledger/ledger.h"
#include "node/blocks/block_fetch.h"

namespace grapevine::node {

// Acts whenever a read of the ledger meets damage, and retries until it is repaired. Channel owns it. One executor.
class BlockRepair {
 public:
  // The references are borrowed.
  struct Parts {
    delivery::OrdererStreamContext context;
    channel::GossipService& gossip;
    ledger::Ledger& ledger;
    std::function<std::vector<delivery::OrdererAddress>()> find_orderers;
    std::function<void()> repaired;  // runs after a file was replaced
  };

  explicit BlockRepair(Parts parts);
  ~BlockRepair();
  BlockRepair(const BlockRepair&) = delete;
  BlockRepair& operator=(const BlockRepair&) = delete;

  // Names the damaged blocks and the remedy. It is empty if no damage is known.
  std::string trouble() const;

 private:
  void Begin();
  void Inspected(base::Result<ledger::FileDamage> damage);
  void FetchNext();
  void CheckNext();
  void Checked(std::uint64_t number, const base::Result<ledger::CheckedCopy>& copy);
  void Accept(std::uint64_t number, const base::Result<base::Bytes>& block);
  void Replace();
  void Failed(std::string reason);

  const Parts parts_;
  const base::Environment& environment_ = parts_.context.environment;
  base::Gauge& damaged_;
  base::Counter& repaired_;
  bool is_busy_ = false;
  std::uint64_t failures_ = 0;  // consecutive failed attempts
  std::string failure_;         // the reason of the last one

  // These describe the current attempt.
  ledger::FileDamage file_;
  std::deque<RepairSource> sources_;  // The first one is being asked.
  std::uint64_t next_ = 0;            // That source was asked for the missing blocks below this one.
  ledger::BlockCopies fetched_;       // not checked yet
  std::string read_error_;            // It has kept a copy from being accepted.
  std::optional<BlockFetch> fetch_;
  base::Handle step_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::node
