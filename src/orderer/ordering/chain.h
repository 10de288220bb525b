// Orders the messages of one channel: checks them, cuts, signs and writes blocks, and offers these to Deliver
// (docs/protocol/ordering.md#cutting-blocks).
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "base/environment.h"
#include "base/observers.h"
#include "delivery/deliver_service.h"
#include "ledger/ledger.h"
#include "ordering/access.h"
#include "ordering/block_cutter.h"
#include "ordering/channel_rules.h"
#include "ordering/message.h"
#include "ordering/signing.h"

namespace grapevine::ordering {

struct ChainConfig {
  // A message is answered when it has been checked, and waits so long for others. If this is not set, its block is
  // written at once, and it is answered then.
  std::optional<base::Duration> block_time = std::nullopt;
  // Optional: while it returns true, the block time does not count.
  std::function<bool()> is_hurried = {};
  // Messages that wait to be checked. Further ones are refused with SERVICE_UNAVAILABLE; one is always taken.
  std::size_t max_waiting_messages = 50'000;
  std::size_t max_waiting_bytes = 256UL << 20;
  // A block that could not be written is tried again after this time, and whenever a message arrives.
  base::Duration write_retry = std::chrono::seconds(1);
  // Optional: while it returns true and the chain is not hurried, a message is answered when it has been checked, and
  // waits for Chain::Cut. The channel's batch size does not count then; these two bounds cut a block instead.
  // Call Cut when a hold ends, because no timer cuts the messages that have waited.
  std::function<bool()> is_held = {};
  std::size_t max_held_messages = 10'000;
  std::size_t max_held_bytes = 64UL << 20;
};

// A chain belongs to one executor and does one thing at a time: it checks some messages, or it writes a block. So every
// message is checked under the configuration of the block that it gets into, and no accepted message is dropped.
class Chain final : public delivery::BlockChain {
 public:
  using Answered = std::move_only_function<void(Answer)>;

  // `rules` are those of the ledger's newest configuration block.
  Chain(const base::Environment& environment, ledger::OpenedLedger opened, ChannelRulesPtr rules,
        SigningIdentity orderer, ChainConfig config);

  // `answered` runs once, as an event of its own, unless the chain is destroyed before it has decided.
  void Order(Message message, Answered answered);
  // Refuses all messages that have no answer yet; no further ones may come. `closed` runs as an event of its own when
  // nothing is being written any more.
  void Close(base::Task closed);
  // Makes a block of the messages that wait for others, if there are any.
  void Cut();
  // Returns the number of messages that wait for others.
  std::size_t pending() const { return cutter_.pending(); }
  // Returns the height at which all blocks that are cut will have been written.
  std::uint64_t cut_height() const { return height() + batches_.size(); }

  // Says whether the channel is in maintenance, in which peers get no blocks.
  bool in_maintenance() const { return rules_->config->in_maintenance(); }
  // Returns the greatest Message::size that the channel takes.
  std::size_t max_message_bytes() const { return rules_->batch_size.absolute_max_bytes; }
  // Returns the number of the newest configuration block.
  std::uint64_t last_config() const { return ledger_.config_block()->number; }

  std::uint64_t height() const override { return ledger_.height(); }
  std::uint64_t first_block() const override { return ledger_.first_block(); }
  base::Handle Read(std::uint64_t number, std::move_only_function<void(base::Result<base::Bytes>)> done) override;
  base::Handle OnGrowth(std::function<void()> grown) override { return readers_.Add(std::move(grown)); }
  base::Handle CheckAccess(base::Bytes identity, base::Bytes signature, base::Bytes message,
                           std::move_only_function<void(base::Result<base::WallTime>)> done) override;
  std::uint64_t config_sequence() const override { return rules_->config->sequence(); }

 private:
  struct Entry {
    Message message;
    Answered answered;  // null once it has been answered
  };
  struct Batch {
    std::vector<Entry> entries;
    ChannelRulesPtr next_rules = nullptr;  // set if the batch is a configuration transaction
    base::Bytes block = {};                // kept once it is signed, since a failed write may have stored it
  };

  bool is_hurried() const { return config_.is_hurried && config_.is_hurried(); }
  bool is_held() const { return config_.is_held && config_.is_held() && !is_hurried(); }
  void Continue();
  void CheckTransactions();
  void CheckUpdate();
  void Accept(Entry entry);
  void CutPending();
  void Sign();
  void Write();
  void Written();
  void WriteFailed(const base::Error& error);
  Entry TakeWaiting();
  void RefuseWaiting(const Answer& answer);
  void Reply(Entry& entry, Answer answer);

  base::Environment environment_;
  const SigningIdentity orderer_;
  const ChainConfig config_;
  ledger::Ledger ledger_;
  ChannelRulesPtr rules_;
  base::Gauge& is_leader_;
  std::shared_ptr<KnownSenders> senders_ = std::make_shared<KnownSenders>();  // only the running check uses it

  std::deque<Entry> waiting_;  // the first ones may be in the running check
  std::size_t waiting_bytes_ = 0;
  BlockCutter<Entry> cutter_;
  std::deque<Batch> batches_;  // the first one may be being written
  base::Bytes newest_block_;   // serves the readers at the head of the chain; empty until a block is written
  bool is_busy_ = false;
  bool has_write_failed_ = false;
  base::Handle step_;
  std::optional<base::Handle> block_timer_;
  base::Handle retry_;
  base::Observers<> readers_;
};

}  // namespace grapevine::ordering
