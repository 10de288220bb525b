// The single entry point for a channel's blocks. It takes them in any order from the ordering service, gossip and state
// transfer, verifies them, and appends them to the ledger in order. Transactions are validated later, by
// committer::Committer.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "ledger/block_sink.h"
#include "ledger/ledger.h"
#include "msp/message_crypto.h"

namespace grapevine::node {

struct BlockAppenderConfig {
  std::string channel;
  // Blocks less than this far above the next one are buffered until their predecessors arrive. Higher ones are refused.
  std::uint64_t window = 200;
  // This many different blocks with the same number are buffered, so that a forged one cannot keep the real one out.
  std::size_t max_candidates = 3;
  // Only this many blocks, counted from the next one, are verified at a time.
  std::size_t max_verifying = 8;
  // These limit the verified blocks that the ledger is writing, which it does in groups. One block is always allowed,
  // whatever its size.
  std::size_t max_commits = 64;
  std::size_t max_commit_bytes = 4UL << 20;
  // This limits the bytes of all blocks that are not durable yet. The next block is accepted regardless, and so are
  // blocks from gossip, which holds them in memory anyway.
  std::size_t max_pending_bytes = 128UL << 20;
};

// The sources call Offer. Each block's signatures are verified under the channel configuration that the preceding
// blocks have set, and the result goes to the source's callback (ledger::BlockSink lists the errors).
//
// An epoch is the sequence number of a channel configuration. Several blocks are verified in parallel, and a block is
// verified again if the epoch has changed by the time it is next. The epoch changes only when a configuration block is
// durable, and no later block is appended before that. The owner then calls SetEpoch from Observers::committed.
//
// Channel owns it. Use it on one executor. `ledger` and `crypto` must outlive it.
class BlockAppender final : public ledger::BlockSink {
 public:
  struct Observers {
    // Reports that a block that did not come from gossip was verified and is the chain's next one. It is not durable
    // yet, but may be passed to gossip.
    std::function<void(std::uint64_t number, const msp::Block& block, ledger::BlockOrigin origin)> verified;
    // Reports that the block is durable and the ledger's height includes it. If `is_config` is set, the callback must
    // apply the configuration and call SetEpoch before it returns. It may destroy the appender.
    std::function<void(std::uint64_t number, const base::Bytes& block, bool is_config)> committed;
    // Reports that a block from gossip, which was accepted earlier, is invalid under the current configuration or does
    // not follow the chain. Gossip must then accept another block with that number.
    std::function<void(std::uint64_t number)> refused;
  };

  BlockAppender(base::Environment environment, msp::MessageCrypto& crypto, ledger::Ledger& ledger,
                BlockAppenderConfig config, Observers observers);
  ~BlockAppender() override { buffered_.Set(0); }
  BlockAppender(const BlockAppender&) = delete;
  BlockAppender& operator=(const BlockAppender&) = delete;

  // These implement ledger::BlockSink.
  std::uint64_t next() const override { return next_; }
  std::uint64_t limit() const override { return next_ + config_.window; }
  std::size_t pending_bytes() const override { return pending_bytes_ + storing_bytes_; }
  base::Handle Offer(std::uint64_t number, msp::Block block, ledger::BlockOrigin origin, Verdict done) override;

  // Sets the sequence number of the current channel configuration.
  void SetEpoch(std::uint64_t epoch) { epoch_ = epoch; }

  // Returns whether the newest verified block is a configuration block that is not durable yet. No block follows it
  // until it is.
  bool is_storing_configuration() const { return configuration_.has_value(); }

  // Returns an error while verified blocks cannot be stored.
  const base::Result<void>& health() const { return ledger_.health(); }
  // Returns which block was last rejected, and why. Another source may still offer a valid copy of it. A refusal with
  // the cause kRefusedUpdate stays here for as long as the chain has no other block with that number.
  const std::optional<base::Error>& last_refusal() const { return last_refusal_; }

 private:
  // One copy of a block that is not in the chain yet.
  struct Candidate {
    msp::Block block;
    ledger::BlockOrigin origin{};
    // This is the epoch under which it passed verification, if it has.
    std::optional<std::uint64_t> verified_under;
    // It failed verification under a configuration that may not be the one that applies to it, so it is verified again
    // when it is next.
    bool verify_at_its_turn = false;
    bool verifying = false;
    base::Handle verification;
    // These are the callbacks of the sources that offered it. One is empty if its handle was destroyed.
    std::vector<std::shared_ptr<Verdict>> offers;
  };
  using Candidates = std::deque<Candidate>;

  base::Handle VerifyAtOnce(std::uint64_t number, msp::Block block, Verdict done);
  void KeepVerified(std::uint64_t number, msp::Block block, std::uint64_t epoch);
  // Returns the buffered candidate that equals this block, or adds a new one. Returns null if there are too many.
  Candidate* Place(std::uint64_t number, msp::Block block, bool verified);
  void Advance();
  void TakeVerified();
  bool MayCommitMore() const;
  void StartVerifications();
  void Verify(std::uint64_t number, Candidate& candidate);
  void Verified(std::uint64_t number, std::uint64_t epoch, const base::Result<void>& verdict);
  void Take(const Candidate& candidate);
  void Refuse(const base::Error& error);
  base::Result<void> CheckLink(const Candidate& candidate) const;
  void Resolve(Candidate& candidate, const base::Result<void>& verdict);
  void Written(std::uint64_t number, const base::Bytes& block);

  base::Environment environment_;
  msp::MessageCrypto& crypto_;
  ledger::Ledger& ledger_;
  BlockAppenderConfig config_;
  Observers observers_;
  base::Counter& invalid_;
  base::Counter& duplicates_;
  base::Gauge& buffered_;
  std::uint64_t next_;
  std::string last_hash_;                        // header hash of block next_ - 1
  std::map<std::uint64_t, Candidates> pending_;  // by block number, from next_ on; no entry is empty
  std::size_t pending_bytes_ = 0;                // the size of the blocks in pending_
  std::map<std::uint64_t, base::Handle> gossip_verifications_;
  std::uint64_t last_gossip_verification_ = 0;
  std::uint64_t epoch_ = 0;
  std::optional<std::uint64_t> configuration_;  // number of a configuration block that is being stored
  std::optional<base::Error> last_refusal_;
  std::deque<base::Handle> storing_;  // verified blocks that are not durable yet, in order
  std::size_t storing_bytes_ = 0;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::node
