#include "ordering/ordering_service.h"

#include <utility>

#include "base/log_event.h"
#include "ordering/join_block.h"
#include "ordering/raft_metadata.h"

namespace grapevine::ordering {

using base::Result;

namespace {

constexpr std::uint32_t kRefusalLines = 10;
constexpr base::Duration kRefusalPeriod = std::chrono::seconds(10);

std::unexpected<ChannelRefusal> Refusal(ChannelRefusal::Kind kind, std::string message) {
  return std::unexpected(ChannelRefusal{.kind = kind, .message = std::move(message)});
}

std::expected<ChannelRulesPtr, ChannelRefusal> CheckJoin(const msp::Block& block, const OrderingConfig& config,
                                                         base::WallTime now) {
  auto rules = ReadJoinBlock(block);
  if (!rules) return Refusal(ChannelRefusal::Kind::kInvalid, "invalid join block: " + rules.error().message);
  if (const auto raft = CheckRaftMetadata(**rules, now); !raft) {
    return Refusal(ChannelRefusal::Kind::kInvalid,
                   "cannot join: failed to determine cluster membership from join-block: failed to validate config "
                   "metadata of ordering config: " +
                       raft.error().message);
  }
  const auto allowed = CheckMayOrder(**rules, config.identity, config.tls_certificate);
  if (!allowed) return Refusal(ChannelRefusal::Kind::kInvalid, "cannot join: " + allowed.error().message);
  return std::move(*rules);
}

// The TLS certificate is not compared again, since it may have been renewed. Raft's metadata is not checked,
// since earlier releases have stored configurations that would fail.
Result<ChannelRulesPtr> RulesOfStored(const ledger::OpenedLedger& opened, const SigningIdentity& orderer) {
  if (!opened.config_block) return base::Fail(base::ErrorCode::kCorrupt, "its ledger has no configuration block");
  auto rules = RulesOfBlock(opened.config_block->block);
  if (!rules) return rules;
  GRAPEVINE_TRY(CheckMayOrder(**rules, orderer, {}));
  return rules;
}

}  // namespace

Result<std::unique_ptr<OrderingService>> OrderingService::Open(const base::Environment& environment,
                                                               base::Server& server, LedgerFolder folder,
                                                               OrderingConfig config) {
  GRAPEVINE_ASSIGN(auto&& ledgers, folder.OpenAll());
  std::unique_ptr<OrderingService> service(
      new OrderingService(environment, server, std::move(folder), std::move(config)));
  for (ledger::OpenedLedger& opened : ledgers) {
    auto rules = RulesOfStored(opened, service->config_.identity);
    if (!rules) return base::Wrap(rules.error(), "channel {}", opened.store->channel());
    service->Serve(std::move(opened), std::move(*rules));
  }
  return service;
}

OrderingService::OrderingService(const base::Environment& environment, base::Server& server, LedgerFolder folder,
                                 OrderingConfig config)
    : environment_(environment),
      folder_(std::move(folder)),
      config_(std::move(config)),
      refusal_lines_(environment.executor, kRefusalLines, kRefusalPeriod),
      deliver_(environment, server, config_.deliver),
      broadcast_(server, std::bind_front(&OrderingService::Order, this)) {}

void OrderingService::Join(const msp::Block& block, Done done) {
  environment_.workers
      .Run(
          base::WorkKind::kBlock,
          [block, config = config_, now = environment_.executor.WallNow()] { return CheckJoin(block, config, now); },
          lifetime_.Guard(
              [this, block, done = std::move(done)](std::expected<ChannelRulesPtr, ChannelRefusal> rules) mutable {
                if (!rules) return done(std::unexpected(rules.error()));
                Create(block, std::move(*rules), std::move(done));
              }))
      .Detach();
}

void OrderingService::Create(const msp::Block& block, ChannelRulesPtr rules, Done done) {
  const std::string channel = rules->config->channel_id();
  const auto change = changes_.find(channel);
  if (change != changes_.end() && change->second.is_removal) {
    return done(Refusal(ChannelRefusal::Kind::kPending, "cannot join: channel pending removal"));
  }
  if (change != changes_.end() || chains_.contains(channel)) {
    return done(Refusal(ChannelRefusal::Kind::kExists, "cannot join: channel already exists"));
  }
  changes_[channel].job = environment_.workers.Run(
      base::WorkKind::kDisk, [folder = folder_, channel, block] { return folder.Create(channel, block); },
      [this, channel, rules = std::move(rules), done = std::move(done)](Result<ledger::OpenedLedger> opened) mutable {
        const auto finished = changes_.extract(channel);
        if (!opened) return done(Refusal(ChannelRefusal::Kind::kDisk, "cannot join: " + opened.error().message));
        Serve(std::move(*opened), std::move(rules));
        done(channel);
      });
}

void OrderingService::Serve(ledger::OpenedLedger opened, ChannelRulesPtr rules) {
  const std::string channel = opened.store->channel();
  auto& chain = chains_[channel];
  chain = std::make_unique<Chain>(environment_, std::move(opened), std::move(rules), config_.identity, config_.chain);
  deliver_.AddChannel(channel, *chain);
  environment_.log.Info("channel {}: ordering from height {}", channel, chain->height());
}

void OrderingService::Remove(const std::string& channel, Done done) {
  auto served = chains_.extract(channel);
  if (!served) {
    const auto change = changes_.find(channel);
    auto refusal = change != changes_.end() && change->second.is_removal
                       ? Refusal(ChannelRefusal::Kind::kPending, "cannot remove: channel pending removal")
                       : Refusal(ChannelRefusal::Kind::kNotFound, "cannot remove: channel does not exist");
    return environment_.executor.Post(
        lifetime_.Guard([refusal = std::move(refusal), done = std::move(done)]() mutable { done(refusal); }));
  }
  const std::string& name = served.key();
  deliver_.RemoveChannel(name);
  Change& change = changes_[name] = {.is_removal = true, .closing = std::move(served.mapped())};
  change.closing->Close([this, name, done = std::move(done)]() mutable { Delete(name, std::move(done)); });
}

void OrderingService::Delete(const std::string& channel, Done done) {
  Change& change = changes_.at(channel);
  change.closing.reset();
  change.job = environment_.workers.Run(
      base::WorkKind::kDisk, [folder = folder_, channel] { return folder.Remove(channel); },
      [this, channel, done = std::move(done)](const Result<void>& removed) mutable {
        const auto finished = changes_.extract(channel);
        if (!removed) return done(Refusal(ChannelRefusal::Kind::kDisk, "cannot remove: " + removed.error().message));
        environment_.log.Info("channel {}: removed", channel);
        done(channel);
      });
}

void OrderingService::Order(const base::Bytes& envelope, Chain::Answered answered) {
  auto message = ParseMessage(envelope);
  Chain* chain = message ? Find(message->channel) : nullptr;
  // Clients can send any channel name and type, so only known ones are used as metric labels.
  const char* type = !message ? "unknown" : message->is_config_update() ? "CONFIG_UPDATE" : "ENDORSER_TRANSACTION";
  auto report = lifetime_.Guard([this, channel = chain != nullptr ? message->channel : "unknown", type,
                                 answered = std::move(answered)](Answer answer) mutable {
    Report(channel, type, answer);
    answered(std::move(answer));
  });
  if (chain != nullptr) return chain->Order(std::move(*message), std::move(report));
  Answer refusal = message ? Answer{.status = Status::kBadRequest, .info = "channel does not exist"} : message.error();
  environment_.executor.Post([report = std::move(report), refusal = std::move(refusal)]() mutable { report(refusal); });
}

void OrderingService::Report(const std::string& channel, const char* type, const Answer& answer) {
  environment_.metrics
      .GetCounter("broadcast_processed_count", "Broadcasts that were answered.",
                  {{"channel", channel}, {"status", ToString(answer.status)}, {"type", type}})
      .Add();
  if (answer.ok() || !refusal_lines_.Allow()) return;
  environment_.log.With(base::kEventField, base::kRefusalEvent)
      .Warn("channel {}: refused a broadcast with {}: {}", channel, ToString(answer.status), answer.info);
}

std::vector<std::string> OrderingService::Channels() const {
  std::vector<std::string> names;
  for (const auto& [name, chain] : chains_) names.push_back(name);
  return names;
}

Chain* OrderingService::Find(const std::string& channel) const {
  const auto found = chains_.find(channel);
  return found == chains_.end() ? nullptr : found->second.get();
}

}  // namespace grapevine::ordering
