#include "ordering/chain.h"

#include <utility>

#include "ledger/ordered_block.h"
#include "ordering/reconfiguration.h"

namespace grapevine::ordering {

using base::Result;

Chain::Chain(const base::Environment& environment, ledger::OpenedLedger opened, ChannelRulesPtr rules,
             SigningIdentity orderer, ChainConfig config)
    : environment_(environment),
      orderer_(std::move(orderer)),
      config_(std::move(config)),
      ledger_(environment, std::move(opened)),
      rules_(std::move(rules)),
      is_leader_(environment.metrics.GetGauge("consensus_etcdraft_is_leader", "1 while the channel is ordered here.",
                                              {{"channel", rules_->config->channel_id()}})) {
  is_leader_.Set(1);  // Scripts wait for this before they send anything to Fabric's orderer.
}

void Chain::Order(Message message, Answered answered) {
  Entry entry{.message = std::move(message), .answered = std::move(answered)};
  const std::size_t bytes = waiting_bytes_ + entry.message.envelope.size();
  if (!waiting_.empty() && (waiting_.size() >= config_.max_waiting_messages || bytes > config_.max_waiting_bytes)) {
    return Reply(entry, {.status = Status::kServiceUnavailable,
                         .info = fmt::format("{} messages of {} bytes wait to be ordered; try again later",
                                             waiting_.size(), waiting_bytes_)});
  }
  waiting_bytes_ = bytes;
  waiting_.push_back(std::move(entry));
  Continue();
}

void Chain::Close(base::Task closed) {
  const Answer removed{.status = Status::kServiceUnavailable, .info = "the channel is being removed"};
  is_leader_.Set(0);
  step_.Reset();
  retry_.Reset();
  CutPending();
  RefuseWaiting(removed);
  for (Batch& batch : std::exchange(batches_, {})) {
    for (Entry& entry : batch.entries) Reply(entry, removed);
  }
  ledger_.Close(std::move(closed));
}

void Chain::Continue() {
  if (is_busy_ || (batches_.empty() && waiting_.empty())) return;
  is_busy_ = true;
  if (!batches_.empty()) return batches_.front().block.empty() ? Sign() : Write();
  return waiting_.front().message.is_config_update() ? CheckUpdate() : CheckTransactions();
}

// Checks as many transactions as a block can hold.
void Chain::CheckTransactions() {
  std::vector<Message> messages;
  for (const Entry& entry : waiting_) {
    if (entry.message.is_config_update() || messages.size() == rules_->batch_size.max_message_count) break;
    messages.push_back(entry.message);
  }
  step_ = environment_.workers.Run(
      base::WorkKind::kVerify,
      [rules = rules_, senders = senders_, messages = std::move(messages), now = environment_.executor.WallNow()] {
        std::vector<Checked<void>> results;
        for (const Message& message : messages) results.push_back(CheckTransaction(*rules, message, now, *senders));
        return results;
      },
      [this](const std::vector<Checked<void>>& results) {
        for (const Checked<void>& result : results) {
          Entry entry = TakeWaiting();
          result ? Accept(std::move(entry)) : Reply(entry, result.error());
        }
        if (is_hurried() || (!config_.block_time && !is_held())) CutPending();
        is_busy_ = false;
        Continue();
      });
}

void Chain::CheckUpdate() {
  step_ = environment_.workers.Run(
      base::WorkKind::kBlock,
      [rules = rules_, message = waiting_.front().message, now = environment_.executor.WallNow(), orderer = orderer_,
       nonce = MakeNonce(environment_.random)] { return Reconfigure(*rules, message, now, orderer, nonce); },
      [this](Checked<Reconfiguration> result) {
        Entry entry = TakeWaiting();
        if (result) {
          CutPending();
          entry.message.envelope = std::move(result->transaction);
          batches_.push_back({.entries = {}, .next_rules = std::move(result->rules)});
          batches_.back().entries.push_back(std::move(entry));
        } else {
          Reply(entry, std::move(result.error()));
        }
        is_busy_ = false;
        Continue();
      });
}

void Chain::Accept(Entry entry) {
  if (config_.block_time || is_held()) Reply(entry, {});
  const BatchSize held{.max_message_count = config_.max_held_messages, .preferred_max_bytes = config_.max_held_bytes};
  const std::size_t bytes = entry.message.size();
  for (auto& entries : cutter_.Add(std::move(entry), bytes, is_held() ? held : rules_->batch_size)) {
    batches_.push_back({.entries = std::move(entries)});
  }
  if (!cutter_.has_pending()) {
    block_timer_.reset();
  } else if (config_.block_time && !block_timer_) {
    block_timer_ = environment_.executor.After(*config_.block_time, [this] {
      if (!is_held()) Cut();
    });
  }
}

void Chain::Cut() {
  CutPending();
  Continue();
}

void Chain::CutPending() {
  block_timer_.reset();
  if (cutter_.has_pending()) batches_.push_back({.entries = cutter_.Cut()});
}

void Chain::Sign() {
  const Batch& batch = batches_.front();
  std::vector<base::Bytes> envelopes;
  for (const Entry& entry : batch.entries) envelopes.push_back(entry.message.envelope);
  BlockPosition position{.number = height(),
                         .previous_hash = ledger_.current_hash(),
                         .last_config = batch.next_rules ? height() : last_config()};
  step_ = environment_.workers.Run(
      base::WorkKind::kSign,
      [position = std::move(position), envelopes = std::move(envelopes), orderer = orderer_,
       nonce = MakeNonce(environment_.random)] {
        return MakeBlock(position, std::vector<base::ByteView>(envelopes.begin(), envelopes.end()), orderer, nonce);
      },
      [this](Result<base::Bytes> block) {
        if (!block) return WriteFailed(block.error());
        batches_.front().block = std::move(*block);
        Write();
      });
}

void Chain::Write() {
  retry_.Reset();
  step_ = ledger_.Commit(batches_.front().block,
                         [this](const Result<void>& written) { written ? Written() : WriteFailed(written.error()); });
}

void Chain::Written() {
  Batch batch = std::move(batches_.front());
  batches_.pop_front();
  const std::string channel = rules_->config->channel_id();
  if (std::exchange(has_write_failed_, false)) environment_.log.Info("channel {}: blocks are written again", channel);
  environment_.log.Debug("channel {}: wrote block {} with {} messages", channel, height() - 1, batch.entries.size());
  if (batch.next_rules) {
    rules_ = std::move(batch.next_rules);
    senders_ = std::make_shared<KnownSenders>();
    environment_.log.Info("channel {}: block {} puts configuration {} in force", channel, height() - 1,
                          config_sequence());
  }
  newest_block_ = std::move(batch.block);
  for (Entry& entry : batch.entries) Reply(entry, {});
  is_busy_ = false;
  Continue();
  readers_.Tell();
}

void Chain::WriteFailed(const base::Error& error) {
  const std::string problem =
      fmt::format("the orderer cannot write block {}: {}; free space on its disk", height(), error.message);
  if (!std::exchange(has_write_failed_, true)) {
    environment_.log.Error("channel {}: {}. Until then broadcasts are refused", rules_->config->channel_id(), problem);
  }
  for (Batch& batch : batches_) {
    for (Entry& entry : batch.entries) {
      Reply(entry, {.status = Status::kServiceUnavailable, .info = problem + ", and this message will be written"});
    }
  }
  RefuseWaiting({.status = Status::kServiceUnavailable, .info = problem + ", and send this message again"});
  is_busy_ = false;
  retry_ = environment_.executor.After(config_.write_retry, [this] { Continue(); });
}

Chain::Entry Chain::TakeWaiting() {
  Entry entry = std::move(waiting_.front());
  waiting_.pop_front();
  waiting_bytes_ -= entry.message.envelope.size();
  return entry;
}

void Chain::RefuseWaiting(const Answer& answer) {
  while (!waiting_.empty()) {
    Entry entry = TakeWaiting();
    Reply(entry, answer);
  }
}

void Chain::Reply(Entry& entry, Answer answer) {
  if (!entry.answered) return;
  environment_.executor.Post([answered = std::exchange(entry.answered, nullptr), answer = std::move(answer)]() mutable {
    answered(std::move(answer));
  });
}

base::Handle Chain::Read(std::uint64_t number, std::move_only_function<void(Result<base::Bytes>)> done) {
  if (number >= height()) return ledger_.ReadBlock(number, std::move(done));
  if (number + 1 == height() && !newest_block_.empty() && !has_write_failed_) {
    return environment_.executor.After(base::Duration::zero(),
                                       [block = newest_block_, done = std::move(done)]() mutable { done(block); });
  }
  return environment_.workers.Run(
      base::WorkKind::kDisk,
      [reader = ledger_.reader(), number] {
        const auto stored = reader.Read(number);
        return stored ? ledger::AsOrdered(*stored) : stored;
      },
      std::move(done));
}

base::Handle Chain::CheckAccess(base::Bytes identity, base::Bytes signature, base::Bytes message,
                                std::move_only_function<void(Result<base::WallTime>)> done) {
  msp::SignedData request{
      .data = std::move(message), .identity = std::move(identity), .signature = std::move(signature)};
  return environment_.workers.Run(
      base::WorkKind::kVerify,
      [config = rules_->config, request = std::move(request)] { return CheckReader(*config, request); },
      std::move(done));
}

}  // namespace grapevine::ordering
