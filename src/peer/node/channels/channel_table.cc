#include "node/channels/channel_table.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>

#include "base/error_cause.h"
#include "base/inspection.h"
#include "base/work_queue.h"
#include "msp/block.h"
#include "node/incarnation.h"

namespace grapevine::node {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// The most ledgers that are opened at a time. The rest of base::WorkQueue::kMaxDiskJobs stays free for channels that
// already run.
constexpr std::size_t kLedgersOpenedAtATime = base::WorkQueue::kMaxDiskJobs / 2;

// Whether the ledger of an earlier time has the block by which the channel is joined again.
Result<void> CheckHas(const ledger::BlockStore& store, const std::string& folder, const msp::BlockHeader& header) {
  const auto own = store.reader().Read(header.number);
  if (!own) {
    return base::Wrap(own.error(),
                      "the ledger in '{}' is from an earlier join and does not have this block: join with the genesis "
                      "block, or remove that folder to start over",
                      folder);
  }
  const auto block = msp::ParseBlock(*own);
  if (block && block->header.Hash() == header.Hash()) return {};
  return Fail(ErrorCode::kInvalid,
              "the ledger in '{}' is from an earlier join and not of this chain: remove that folder to start over",
              folder);
}

// Opens a ledger that has the block `first`: an empty ledger gets it, another one must have it already.
Result<StoredChannel> OpenWithFirst(ChannelHost& host, const std::string& name, const base::Bytes& first) {
  GRAPEVINE_ASSIGN(const auto& parsed, msp::ParseBlock(first));
  const msp::BlockHeader& header = parsed.header;
  const std::uint64_t number = header.number;
  ledger::ChainStart start;
  if (number > 0) start = {.first_block = number, .previous_hash = std::string(header.previous_hash)};
  auto stored = host.OpenLedger(name, std::move(start), {});
  if (!stored) return stored;
  ledger::BlockStore& store = *stored->ledger.store;
  if (stored->is_empty() && store.first_block() != number) {
    return Fail(ErrorCode::kInvalid,
                "the ledger in '{}' was to begin with block {}, not with block {}: remove that folder, or join with "
                "the other block",
                host.LedgerFolder(name), store.first_block(), number);
  }
  if (store.height() != store.first_block() || store.height() != number) {
    auto has = CheckHas(store, host.LedgerFolder(name), header);
    return has ? std::move(stored) : std::unexpected(std::move(has.error()));
  }
  if (const auto outcome = store.Append({&first, 1}); outcome.error) return std::unexpected(*outcome.error);
  stored->ledger.config_block = {.number = number, .block = first};
  return stored;
}

base::Gauge& StoppedGauge(base::Metrics& metrics, const std::string& channel) {
  return metrics.GetGauge("grapevine_channel_stopped", "1 while the peer cannot take part in a channel that it is in",
                          {{"channel", channel}});
}

base::Gauge& PausedGauge(base::Metrics& metrics, const std::string& channel) {
  return metrics.GetGauge("grapevine_channel_paused", "1 while `grapevine node pause` keeps a channel closed",
                          {{"channel", channel}});
}

std::unexpected<base::Error> NotIn(const std::string& channel) {
  return Fail(ErrorCode::kNotFound, "the peer is not in channel '{}'", channel);
}

}  // namespace

ChannelTable::ChannelTable(base::Environment environment, std::shared_ptr<ChannelHost> host,
                           ledger::LedgerConfig ledgers)
    : environment_(std::move(environment)), host_(std::move(host)), ledger_config_(ledgers) {}

ChannelTable::~ChannelTable() {
  for (auto& [name, channel] : channels_) channel.stop.Reset();
}

// ---- What there is

std::vector<std::string> ChannelTable::NamesOf(bool (*is_wanted)(State)) const {
  std::vector<std::string> names;
  for (const auto& [name, channel] : channels_) {
    if (is_wanted(channel.state)) names.push_back(name);
  }
  return names;
}

ChannelTable::State ChannelTable::StateOf(const std::string& name) const {
  const auto found = channels_.find(name);
  return found == channels_.end() ? State::kLeft : found->second.state;
}

Channel* ChannelTable::Find(const std::string& name) const {
  const auto found = channels_.find(name);
  return found == channels_.end() ? nullptr : found->second.running.get();
}

std::vector<Channel*> ChannelTable::All() const {
  std::vector<Channel*> all;
  for (const auto& [name, channel] : channels_) {
    if (channel.running != nullptr) all.push_back(channel.running.get());
  }
  return all;
}

bool ChannelTable::Has(const std::string& name) const {
  return IsIn(name) || FindConfig(name) != nullptr || stopped_.contains(name) || left_out_.contains(name) ||
         std::ranges::count(paused_, name) > 0;
}

ledger::Ledger* ChannelTable::FindLedger(const std::string& name) const {
  return IsRunning(StateOf(name)) ? channels_.at(name).ledger.get() : nullptr;
}

msp::ChannelConfigPtr ChannelTable::FindConfig(const std::string& name) const {
  const auto found = channels_.find(name);
  return found != channels_.end() ? found->second.config : nullptr;
}

std::vector<msp::ChannelConfigPtr> ChannelTable::Configs() const {
  std::vector<msp::ChannelConfigPtr> configs;
  for (const auto& [name, channel] : channels_) {
    if (channel.config != nullptr) configs.push_back(channel.config);
  }
  return configs;
}

// ---- At the start of the peer

Result<void> ChannelTable::Open(bool in_background) {
  GRAPEVINE_ASSIGN(const auto& stored, host_->ListChannels());
  left_out_ = stored.left_out;
  paused_ = stored.paused;
  for (const std::string& name : paused_) {
    log_.With("channel", name)
        .Warn("channel {0} is paused: stop the peer and run `grapevine node resume -c {0}` to take part again", name);
    PausedGauge(environment_.metrics, name).Set(1);
  }
  for (const std::string& name : stored.joined) channels_[name].state = State::kQueued;
  for (std::size_t i = 0; in_background && i < kLedgersOpenedAtATime; ++i) OpenNext();
  for (const std::string& name : stored.joined) {
    if (!in_background) OpenNow(name);
  }
  return {};
}

void ChannelTable::OpenNow(const std::string& name) {
  if (channels_[name].users == 0) Opened(name, host_->OpenLedger(name, {}, {}));
}

void ChannelTable::Close() {
  is_closed_ = true;
  for (auto& [name, channel] : channels_) {
    if (!IsRunning(channel.state) && !IsOpening(channel.state)) continue;
    if (node_ != nullptr && IsRunning(channel.state)) node_->LeaveChannel(name);
    channel.stop.Reset();
    CloseLedger(name, State::kQueued);
  }
}

bool ChannelTable::UsesLedgers() const {
  return std::ranges::any_of(channels_, [](const auto& entry) { return entry.second.users > 0; });
}

void ChannelTable::Reopen() {
  is_closed_ = false;
  for (const auto& [name, reason] : stopped_) channels_.at(name).state = State::kQueued;
  for (std::size_t i = 0; i < kLedgersOpenedAtATime; ++i) OpenNext();
}

Result<void> ChannelTable::Dismiss(const std::string& name) {
  auto dismissed = host_->Dismiss(name);
  if (dismissed) left_out_.erase(name);
  return dismissed;
}

void ChannelTable::OpenNext() {
  const auto next = std::ranges::find(channels_, State::kQueued, [](const auto& entry) { return entry.second.state; });
  if (is_closed_ || next == channels_.end()) return;
  auto& [name, channel] = *next;
  channel.state = State::kOpening;
  const auto is_cancelled = std::make_shared<std::atomic<bool>>(false);
  channel.stop = base::Handle([is_cancelled] { *is_cancelled = true; });
  channel.opening = Run(
      name,
      [host = host_, name, is_cancelled] { return host->OpenLedger(name, {}, [&] { return is_cancelled->load(); }); },
      [this, name](Result<StoredChannel> stored) {
        OpenNext();
        if (StateOf(name) == State::kOpening) Opened(name, std::move(stored));  // else it was left or closed meanwhile
      });
}

void ChannelTable::Opened(const std::string& name, Result<StoredChannel> stored) {
  if (stored && stored->is_empty()) {
    log_.With("channel", name).Warn("channel '{}' was never joined completely: join it again", name);
    ForgetReason(name);
    End(name);
  } else if (auto taken = Take(name, std::move(stored)); taken) {
    log_.With("channel", name).Info("channel {}: height {}", name, channels_.at(name).ledger->height());
    if (stopped_.contains(name)) base::MarkRecovery("ledger-opened-again");
    ForgetReason(name);
    TakePart(name);
  } else {
    Stop(name, taken.error());
    if (taken.error().code == ErrorCode::kIo) RetryOpening(name);
  }
  TellOpen();
}

void ChannelTable::RetryOpening(const std::string& name) {
  Entry& channel = channels_.at(name);
  channel.retry = environment_.executor.After(kOpeningRetry, [this, name, &channel] {
    if (!stopped_.contains(name)) return;
    if (channel.users > 0) return RetryOpening(name);
    channel.state = State::kQueued;
    OpenNext();
  });
}

void ChannelTable::WhenOpen(base::Task done) {
  when_open_.push_back(std::move(done));
  TellOpen();
}

void ChannelTable::TellOpen() {
  if (!Opening().empty()) return;
  // Tools ask a new peer for its channels, to see whether it is there.
  if (node_ != nullptr && NamesOf(IsIdle).size() == channels_.size()) node_->OfferQueries();
  for (auto& done : std::exchange(when_open_, {})) Post(std::move(done));
}

// ---- Joining

void ChannelTable::Join(base::Bytes block, Joined done) {
  Post([this, block = std::move(block), done = std::move(done)]() mutable {
    auto name = host_->ReadName(block, Configs());
    if (!name) return done(std::move(name));
    JoinAs(*name, std::move(block), std::move(done));
  });
}

void ChannelTable::JoinAs(const std::string& name, base::Bytes block, Joined done) {
  if (IsRunning(StateOf(name))) return RefuseJoin(name, block, std::move(done));
  OpenToJoin(
      name, [host = host_, name, block = std::move(block)] { return OpenWithFirst(*host, name, block); },
      std::move(done));
}

// The peer is in a channel of this name. It may be that of an earlier network, whose volume was kept.
void ChannelTable::RefuseJoin(const std::string& name, const base::Bytes& block, Joined done) {
  Run(
      name,
      [reader = channels_.at(name).ledger->reader(), block] {
        const msp::BlockHeader header = msp::ParseBlock(block)->header;
        const auto stored = reader.Read(header.number);
        if (!stored) return false;
        const auto own = msp::ParseBlock(*stored);
        return own && own->header.Hash() != header.Hash();
      },
      [this, name, done = std::move(done)](bool is_other_chain) mutable {
        if (!is_other_chain) return done(Fail(ErrorCode::kInvalid, "the peer is in channel '{}' already", name));
        done(Fail(
            ErrorCode::kInvalid,
            "the peer is in channel '{0}' already, but its ledger in '{1}' belongs to another chain than this block: "
            "if the network was recreated, stop the peer, run `grapevine node unjoin -c {0}`, start it and join again",
            name, host_->LedgerFolder(name)));
      })
      .Detach();
}

void ChannelTable::JoinBySnapshot(std::string folder, Joined done) {
  environment_.workers
      .Run(base::WorkKind::kDisk, host_->CopySnapshot(std::move(folder), Running()),
           lifetime_.Guard([this, done = std::move(done)](Result<ChannelHost::Draft> draft) mutable {
             if (!draft) return done(std::unexpected(std::move(draft.error())));
             OpenToJoin(draft->channel, std::move(draft->finish),
                        [log = log_, done = std::move(done)](Result<std::string> joined) mutable {
                          if (joined) log.With("channel", *joined).Info("channel {}: {}", *joined, kShortHistoryNotice);
                          done(std::move(joined));
                        });
           }))
      .Detach();
}

// `open` is a job, which begins when nothing else uses the folder.
void ChannelTable::OpenToJoin(const std::string& name, OpenFolder open, Joined done) {
  if (is_closed_) return done(Fail(ErrorCode::kUnavailable, "the peer is reopening its ledgers: repeat the join"));
  Entry& channel = channels_[name];
  if (!IsIdle(channel.state)) {
    return done(Fail(ErrorCode::kInvalid, "the peer is in channel '{}' already", name));
  }
  if (channel.users > 0) {
    channel.waiting.emplace_back([this, name, open = std::move(open), done = std::move(done)]() mutable {
      OpenToJoin(name, std::move(open), std::move(done));
    });
    return;
  }
  channel.state = State::kJoining;
  channel.opening =
      Run(name, std::move(open), [this, name, done = std::move(done)](Result<StoredChannel> stored) mutable {
        const auto taken = Take(name, std::move(stored));
        ChannelHost::Job<void> mark = taken ? host_->MarkJoined(name, *channels_.at(name).ledger) : nullptr;
        if (!mark) return FinishJoin(name, taken, std::move(done));
        Run(name, std::move(mark), [this, name, done = std::move(done)](const Result<void>& unmarked) mutable {
          FinishJoin(name, unmarked, std::move(done));
        }).Detach();
      });
}

void ChannelTable::FinishJoin(const std::string& name, const Result<void>& outcome, Joined done) {
  if (!outcome) {
    End(name);
    return done(base::Wrap(outcome.error(), "channel '{}' is not joined", name));
  }
  ForgetReason(name);
  // The folder of a paused channel may have been removed by hand.
  if (std::erase(paused_, name) > 0) PausedGauge(environment_.metrics, name).Set(0);
  log_.With("channel", name).Info("joined channel {}: height {}", name, channels_.at(name).ledger->height());
  is_closed_ ? CloseLedger(name, State::kQueued) : TakePart(name);
  done(name);
}

// ---- Taking part

// Takes up a stored channel, which fails if it has no configuration.
Result<void> ChannelTable::Take(const std::string& name, Result<StoredChannel> stored) {
  if (!stored) return std::unexpected(std::move(stored.error()));
  GRAPEVINE_TRY(UseConfig(name, host_->Trust(name, *stored, Configs(), crypto_)));
  Entry& channel = channels_.at(name);
  GRAPEVINE_INVARIANT(channel.ledger == nullptr);
  channel.is_open = true;
  channel.check_configs = std::move(stored->check_configs);
  channel.ledger = std::make_shared<ledger::Ledger>(base::WithLogger(environment_, "blkstorage", name),
                                                    std::move(stored->ledger), ledger_config_);
  ++channel.users;
  return {};
}

Result<void> ChannelTable::UseConfig(const std::string& name, Result<msp::ChannelConfigPtr> trusted) {
  if (!trusted) return std::unexpected(trusted.error());
  channels_.at(name).config = std::move(*trusted);
  CheckOwnCertificates(name);
  return {};
}

void ChannelTable::CheckOwnCertificates(const std::string& name) const {
  const Entry& channel = channels_.at(name);
  if (channel.config == nullptr) return;
  channel.warnings = host_->CheckCertificates(*channel.config);
  for (const std::string& warning : channel.warnings) log_.With("channel", name).Warn("channel {}: {}", name, warning);
}

std::vector<std::string> ChannelTable::CertificateWarnings(const std::string& name) const {
  return IsRunning(StateOf(name)) ? channels_.at(name).warnings : std::vector<std::string>();
}

void ChannelTable::CheckOwnCertificates() const {
  for (const auto& [name, channel] : channels_) CheckOwnCertificates(name);
}

void ChannelTable::SetNode(Incarnation* node, msp::MspMessageCrypto* crypto) {
  node_ = node;
  crypto_ = crypto;
  for (const std::string& name : Running()) TakePart(name);
  TellOpen();
}

void ChannelTable::TakePart(const std::string& name) {
  Entry& channel = channels_.at(name);
  channel.state = State::kRunning;
  left_out_.erase(name);
  if (node_ == nullptr) return;
  auto joined = host_->Attach(
      *node_, {.name = name,
               .ledger = *channel.ledger,
               .configuration = Describe(name),
               .apply = [this, name, &own = channel.config](const base::Bytes& block) -> Result<AppliedConfiguration> {
                 GRAPEVINE_TRY(UseConfig(name, host_->Trust(name, block, {&own, 1}, crypto_)));
                 return Describe(name);
               },
               .committed = {},
               .stopped = [this, name](const base::Error& reason) { Stop(name, reason); },
               .previous_private_store = &private_stores_[name],
               .check_configs = channel.check_configs});
  if (!joined) log_.With("channel", name).Error("channel {}: {}", name, joined.error().message);
}

void ChannelTable::Insert(std::unique_ptr<Channel> channel) {
  Channel& inserted = *channel;
  channels_[inserted.name()].running = std::move(channel);
  if (inserted.ordered() != nullptr) ordered_.opened.Tell(inserted.name(), *inserted.ordered());
}

void ChannelTable::Erase(const std::string& name) {
  if (Find(name) == nullptr) return;
  const std::unique_ptr<Channel> erased = std::move(channels_.at(name).running);
  if (erased->ordered() != nullptr) ordered_.closed.Tell(name, *erased->ordered());
}

AppliedConfiguration ChannelTable::Describe(const std::string& name) {
  return host_->Describe(name, channels_.at(name).config, declared_orderers_[name]);
}

void ChannelTable::SetDeclaredOrderers(const std::string& name, const std::vector<delivery::OrdererAddress>& orderers) {
  declared_orderers_[name] = orderers;
  if (Channel* const running = Find(name)) running->SetDeclaredOrderers(orderers);
}

// ---- Leaving, and whatever else ends it

Result<void> ChannelTable::Leave(const std::string& name) {
  if (!IsIn(name) && left_out_.contains(name)) return Dismiss(name);
  if (!IsIn(name)) return NotIn(name);
  GRAPEVINE_TRY(host_->MarkLeft(name));
  return Drop(name);
}

void ChannelTable::Leave(const std::string& name, Done done) {
  if (!IsIn(name) && left_out_.contains(name)) {
    return Post([dismissed = Dismiss(name), done = std::move(done)]() mutable { done(dismissed); });
  }
  if (!IsIn(name) || std::exchange(channels_.at(name).is_leaving, true)) {
    return Post([name, done = std::move(done)]() mutable { done(NotIn(name)); });
  }
  Run(
      name, [host = host_, name] { return host->MarkLeft(name); },
      [this, name, done = std::move(done)](Result<void> marked) mutable {
        if (IsIn(name)) channels_.at(name).is_leaving = false;
        done(marked ? Drop(name) : std::move(marked));
      })
      .Detach();
}

// It is marked as left already.
Result<void> ChannelTable::Drop(const std::string& name) {
  if (!IsIn(name)) return NotIn(name);
  Entry& channel = channels_.at(name);
  if (node_ != nullptr && IsRunning(channel.state)) node_->LeaveChannel(name);
  channel.stop.Reset();
  ForgetReason(name);
  End(name);
  log_.With("channel", name).Info("left channel {}: its ledger stays in {}", name, host_->LedgerFolder(name));
  TellOpen();
  return {};
}

// What is wrong with a configuration is that the channel has accepted it and this program does not understand it.
void ChannelTable::Stop(const std::string& name, const base::Error& reason) {
  const std::string remedy = reason.code == ErrorCode::kInvalid
                                 ? "upgrade grapevine and start it again: the channel then goes on from its ledger"
                                 : fmt::format("repair its ledger in '{}', or remove that folder and join it again",
                                               host_->LedgerFolder(name));
  const char* const condition = reason.code == ErrorCode::kIo ? "if the error does not pass, " : "";
  base::Error error{reason.code, fmt::format("{}; {}{}", reason.message, condition, remedy)};
  if (reason.cause == base::ErrorCause::kRefusedUpdate) error = reason;  // It names its own remedy.
  if (!stopped_.contains(name) || stopped_.at(name).message != error.message) {
    log_.With("channel", name).Error("channel {} is stopped: {}", name, error.message);
  }
  StoppedGauge(environment_.metrics, name).Set(1);
  stopped_.insert_or_assign(name, std::move(error));
  End(name);
}

void ChannelTable::ForgetReason(const std::string& name) {
  if (stopped_.erase(name) > 0) StoppedGauge(environment_.metrics, name).Set(0);
}

// Nobody is trusted through it any more, and nothing is written. It is stopped if there is a reason, else left.
void ChannelTable::End(const std::string& name) {
  CloseLedger(name, stopped_.contains(name) ? State::kStopped : State::kLeft);
}

void ChannelTable::CloseLedger(const std::string& name, State next) {
  Entry& channel = channels_.at(name);
  channel.state = next;
  channel.config = nullptr;
  if (!std::exchange(channel.is_open, false)) return Settle(name);
  if (crypto_ != nullptr) crypto_->RemoveChannel(name);
  host_->Detach(name, channel.ledger);
  // The ledger may be what is calling, and be writing.
  channel.ledger->Close(lifetime_.Guard([this, name] {
    channels_.at(name).ledger.reset();
    Release(name);
  }));
}

void ChannelTable::Release(const std::string& name) {
  GRAPEVINE_INVARIANT(channels_.at(name).users > 0);
  --channels_.at(name).users;
  Settle(name);
}

// When nothing uses its folder any more, the operations that wait for it go on.
void ChannelTable::Settle(const std::string& name) {
  const auto found = channels_.find(name);
  if (found->second.users > 0) return;
  for (auto& task : std::exchange(found->second.waiting, {})) Post(std::move(task));
  if (found->second.state == State::kLeft) channels_.erase(found);
}

}  // namespace grapevine::node
