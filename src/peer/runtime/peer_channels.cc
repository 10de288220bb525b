#include "runtime/peer_channels.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <ranges>

#include "base/work_queue.h"
#include "channel/config_update.h"
#include "delivery/orderer_endpoints.h"
#include "msp/block.h"
#include "msp/pem.h"
#include "node/join_message.h"
#include "node/settings/config_channel.h"
#include "rpc/tls.h"
#include "storage/left_out_channels.h"
#include "storage/snapshot_ledger.h"

namespace grapevine::runtime {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// The most ledgers that are opened at a time. The rest of base::WorkQueue::kMaxDiskJobs stays free for channels that
// already run.
constexpr std::size_t kLedgersOpenedAtATime = base::WorkQueue::kMaxDiskJobs / 2;
// A ledger that a disk error has kept from opening is tried again after this time.
constexpr base::Duration kLedgerOpeningRetry = std::chrono::seconds(10);

// The name of the channel that can be joined by this block.
Result<std::string> ReadName(const base::Bytes& serialized, const std::string& organization,
                             msp::ChannelConfig::Relatives relatives) {
  const auto config = msp::ChannelConfig::FromBlock(serialized, relatives);
  if (!config) return base::Wrap(config.error(), "no channel can be joined by this block");
  const std::string& name = (*config)->channel_id();
  // The application group is required, as in Fabric.
  const auto& organizations = (*config)->application_organizations();
  if (organizations.empty()) {
    return Fail(ErrorCode::kInvalid,
                "'{0}' is the ordering service's own channel, which no peer joins: `peer channel fetch oldest "
                "mychannel.block -c mychannel -o ORDERER` gets yours",
                name);
  }
  // The genesis block does not know who was added later: the ordering service has the blocks that do.
  const std::uint64_t number = msp::ParseBlock(serialized)->header.number;
  if (number == 0 || organizations.contains(organization)) return name;
  return Fail(ErrorCode::kInvalid,
              "the organisation '{}' (peer.localMspId) is not in channel '{}' as block {} has it: its organisations "
              "are {}; if it was added later, join by the newest configuration block (peer channel fetch config)",
              organization, name, number, fmt::join(organizations | std::views::keys, ", "));
}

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
Result<StoredChannel> OpenWithFirst(DataFolder& data, const std::string& name, const base::Bytes& first,
                                    const std::stop_token& stop) {
  const msp::BlockHeader header = msp::ParseBlock(first)->header;
  const std::uint64_t number = header.number;
  ledger::ChainStart start;
  if (number > 0) start = {.first_block = number, .previous_hash = std::string(header.previous_hash)};
  auto stored = OpenStoredChannel(data, name, std::move(start), stop);
  if (!stored) return stored;
  ledger::BlockStore& store = *stored->ledger.store;
  if (stored->is_empty() && store.first_block() != number) {
    return Fail(ErrorCode::kInvalid,
                "the ledger in '{}' was to begin with block {}, not with block {}: remove that folder, or join with "
                "the other block",
                data.LedgerFolder(name), store.first_block(), number);
  }
  if (store.height() != store.first_block() || store.height() != number) {
    auto has = CheckHas(store, data.LedgerFolder(name), header);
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

// Marks the channel before leaving it, so that a crash in between does not join it again.
Result<void> MarkLeft(DataFolder& data, const std::string& channel) {
  return data.LedgerExists(channel).value_or(true) ? data.MarkLeft(channel)
                                                   : Result<void>();  // it may have been removed
}

std::vector<std::string> PemOf(const std::vector<msp::CertificatePtr>& certificates) {
  std::vector<std::string> texts;
  for (const auto& certificate : certificates) texts.push_back(msp::EncodePem("CERTIFICATE", certificate->der()));
  return texts;
}

// Only warns: a later configuration may know the certificate, and an earlier one, by which a channel is joined, need
// not.
std::string CheckOwnIdentity(const PeerChannelsParts& parts, const msp::ChannelConfig& config) {
  const auto own = config.msp_manager().Deserialize(parts.identity.serialized_identity);
  const Result<void> valid = own ? (*own)->validation() : std::unexpected(own.error());
  if (valid) return {};
  return fmt::format(
      "the peer's certificate (peer.mspConfigPath) makes it no member of '{}' (peer.localMspId) as the "
      "channel's configuration {} has it, other peers will refuse it: {}",
      parts.configuration.organization, config.sequence(), valid.error().message);
}

// Other organisations know the TLS authorities of the channel only.
std::string CheckOwnTls(const PeerChannelsParts& parts, const msp::ChannelConfig& config) {
  const auto& own = parts.files.tls.server;
  if (own == nullptr || config.application_tls_authorities().empty()) return {};
  // Each of them is trusted by itself, so mostly the certificate's issuer decides, and the others need not be parsed.
  auto issuers = config.application_tls_authorities();
  const auto leaf = msp::Certificate::FromDer(own->certificate());
  std::erase_if(issuers, [&](const auto& authority) { return !leaf || authority->subject() != (*leaf)->issuer(); });
  if (issuers.empty()) issuers = config.application_tls_authorities();
  const auto trust = rpc::TlsTrust::FromPem(PemOf(issuers));
  if (!trust) return {};
  const auto accepted = own->CheckFor(rpc::TlsRole::kServer, **trust);
  if (accepted) return {};
  return fmt::format(
      "peers of other organisations refuse the certificate in peer.tls.cert.file, since they trust the TLS "
      "CAs of the channel's configuration {}: {}",
      config.sequence(), accepted.error().message);
}

}  // namespace

PeerChannels::PeerChannels(PeerChannelsParts parts) : parts_(std::move(parts)) {}

PeerChannels::~PeerChannels() {
  for (auto& [name, channel] : channels_) channel.stop.request_stop();
}

// ---- What there is

std::vector<std::string> PeerChannels::NamesOf(bool (*is_wanted)(State)) const {
  std::vector<std::string> names;
  for (const auto& [name, channel] : channels_) {
    if (is_wanted(channel.state)) names.push_back(name);
  }
  return names;
}

PeerChannels::State PeerChannels::StateOf(const std::string& name) const {
  const auto found = channels_.find(name);
  return found == channels_.end() ? State::kLeft : found->second.state;
}

ledger::Ledger* PeerChannels::FindLedger(const std::string& name) const {
  return IsRunning(StateOf(name)) ? channels_.at(name).ledger.get() : nullptr;
}

msp::ChannelConfigPtr PeerChannels::FindConfig(const std::string& name) const {
  const auto found = channels_.find(name);
  return found != channels_.end() ? found->second.config : nullptr;
}

std::vector<msp::ChannelConfigPtr> PeerChannels::Configs() const {
  std::vector<msp::ChannelConfigPtr> configs;
  for (const auto& [name, channel] : channels_) {
    if (channel.config != nullptr) configs.push_back(channel.config);
  }
  return configs;
}

// ---- At the start of the peer

Result<void> PeerChannels::Open(bool in_background) {
  const auto names = parts_.data.Channels();
  if (!names) return std::unexpected(names.error());
  if (auto read = ReadLeftOut(); !read) return read;
  paused_ = parts_.data.PausedChannels();
  for (const std::string& name : paused_) {
    log_.With("channel", name)
        .Warn("channel {0} is paused: stop the peer and run `grapevine node resume -c {0}` to take part again", name);
    PausedGauge(parts_.environment.metrics, name).Set(1);
  }
  for (const std::string& name : *names) channels_[name].state = State::kQueued;
  for (std::size_t i = 0; in_background && i < kLedgersOpenedAtATime; ++i) OpenNext();
  for (const std::string& name : *names) {
    if (!in_background) Opened(name, OpenStoredChannel(parts_.data, name, {}, parts_.stop));
  }
  return {};
}

void PeerChannels::Close() {
  is_closed_ = true;
  for (auto& [name, channel] : channels_) {
    if (!IsRunning(channel.state) && !IsOpening(channel.state)) continue;
    if (node_ != nullptr && IsRunning(channel.state)) node_->LeaveChannel(name);
    channel.stop.request_stop();
    CloseLedger(name, State::kQueued);
  }
}

bool PeerChannels::UsesLedgers() const {
  return std::ranges::any_of(channels_, [](const auto& entry) { return entry.second.users > 0; });
}

void PeerChannels::Reopen() {
  is_closed_ = false;
  for (const auto& [name, reason] : stopped_) channels_.at(name).state = State::kQueued;
  for (std::size_t i = 0; i < kLedgersOpenedAtATime; ++i) OpenNext();
}

Result<void> PeerChannels::ReadLeftOut() {
  const auto channels = LeftOutRecords(parts_.disk, parts_.configuration.data_folder).Read();
  if (!channels) return std::unexpected(channels.error());
  for (const auto& [name, reason] : *channels) {
    if (parts_.data.HasLedger(name)) continue;
    left_out_[name] = fmt::format("{}; if this peer need not serve it, `grapevine channel leave -c {}`", reason, name);
  }
  return {};
}

Result<void> PeerChannels::Dismiss(const std::string& name) {
  auto dismissed = LeftOutRecords(parts_.disk, parts_.configuration.data_folder).Dismiss(name);
  if (dismissed) left_out_.erase(name);
  return dismissed;
}

void PeerChannels::OpenNext() {
  const auto next = std::ranges::find(channels_, State::kQueued, [](const auto& entry) { return entry.second.state; });
  if (is_closed_ || next == channels_.end()) return;
  auto& [name, channel] = *next;
  channel.state = State::kOpening;
  channel.stop = std::stop_source();
  channel.opening = Run(
      name,
      [&data = parts_.data, name, stop = channel.stop.get_token()] { return OpenStoredChannel(data, name, {}, stop); },
      [this, name](Result<StoredChannel> stored) {
        OpenNext();
        if (StateOf(name) == State::kOpening) Opened(name, std::move(stored));  // else it was left or closed meanwhile
      });
}

void PeerChannels::Opened(const std::string& name, Result<StoredChannel> stored) {
  if (stored && stored->is_empty()) {
    log_.With("channel", name).Warn("channel '{}' was never joined completely: join it again", name);
    ForgetReason(name);
    End(name);
  } else if (auto taken = Take(name, std::move(stored)); taken) {
    log_.With("channel", name).Info("channel {}: height {}", name, channels_.at(name).ledger->height());
    ForgetReason(name);
    TakePart(name);
  } else {
    Stop(name, taken.error());
    if (taken.error().code == ErrorCode::kIo) RetryOpening(name);
  }
  TellOpen();
}

void PeerChannels::RetryOpening(const std::string& name) {
  Channel& channel = channels_.at(name);
  channel.retry = parts_.environment.executor.After(kLedgerOpeningRetry, [this, name, &channel] {
    if (!stopped_.contains(name)) return;
    if (channel.users > 0) return RetryOpening(name);
    channel.state = State::kQueued;
    OpenNext();
  });
}

void PeerChannels::WhenOpen(base::Task done) {
  when_open_.push_back(std::move(done));
  TellOpen();
}

void PeerChannels::TellOpen() {
  if (!Opening().empty()) return;
  // Tools ask a new peer for its channels, to see whether it is there.
  if (services_ != nullptr && NamesOf(IsIdle).size() == channels_.size()) services_->OfferQueries();
  for (auto& done : std::exchange(when_open_, {})) Post(std::move(done));
}

// ---- Joining

void PeerChannels::Join(base::Bytes block, Joined done) {
  Post([this, block = std::move(block), done = std::move(done)]() mutable {
    auto name = ReadName(block, parts_.configuration.organization, Configs());
    if (!name) return done(std::move(name));
    if (IsRunning(StateOf(*name))) return RefuseJoin(*name, block, std::move(done));
    OpenToJoin(
        *name,
        [&data = parts_.data, name = *name, block = std::move(block), stop = parts_.stop] {
          return OpenWithFirst(data, name, block, stop);
        },
        std::move(done));
  });
}

// The peer is in a channel of this name. It may be that of an earlier network, whose volume was kept.
void PeerChannels::RefuseJoin(const std::string& name, const base::Bytes& block, Joined done) {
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
            name, parts_.data.LedgerFolder(name)));
      })
      .Detach();
}

void PeerChannels::JoinBySnapshot(std::string folder, Joined done) {
  SnapshotTaker taker{.organization = parts_.configuration.organization,
                      .chains = parts_.data.chains_folder(),
                      .channels = Running(),  // the others are found out later
                      .database = {}};
  if (parts_.configuration.validation.enabled) {
    taker.database = node::ToChannelPeerConfig(parts_.configuration).follower.database;
  }
  parts_.environment.workers
      .Run(
          base::WorkKind::kDisk,
          [&disk = parts_.disk, folder = std::move(folder), taker = std::move(taker), stop = parts_.stop] {
            return DraftSnapshotLedger(disk, folder, taker, stop);
          },
          lifetime_.Guard([this, done = std::move(done)](Result<SnapshotLedger> begun) mutable {
            if (!begun) return done(std::unexpected(std::move(begun.error())));
            const std::string name = begun->info.channel;
            OpenToJoin(
                name,
                [&data = parts_.data, name, folder = std::move(begun->folder),
                 stop = parts_.stop]() -> Result<StoredChannel> {
                  const auto made = folder != nullptr ? data.BeginLedger(name, *folder) : Result<void>();
                  if (!made) return std::unexpected(made.error());
                  return OpenStoredChannel(data, name, {}, stop);
                },
                std::move(done));
          }))
      .Detach();
}

// `open` is a job, which begins when nothing else uses the folder.
void PeerChannels::OpenToJoin(const std::string& name, OpenFolder open, Joined done) {
  if (is_closed_) return done(Fail(ErrorCode::kUnavailable, "the peer is reopening its ledgers: repeat the join"));
  Channel& channel = channels_[name];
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
        if (!taken) return FinishJoin(name, taken, std::move(done));
        Run(
            name,
            [&data = parts_.data, &hook = parts_.hooks.joining, storage = StorageOf(name)] {
              const Result<void> prepared = hook ? hook(storage) : Result<void>();
              return prepared ? data.UnmarkLeft(storage.channel) : prepared;
            },
            [this, name, done = std::move(done)](const Result<void>& unmarked) mutable {
              FinishJoin(name, unmarked, std::move(done));
            })
            .Detach();
      });
}

void PeerChannels::FinishJoin(const std::string& name, const Result<void>& outcome, Joined done) {
  if (!outcome) {
    End(name);
    return done(base::Wrap(outcome.error(), "channel '{}' is not joined", name));
  }
  ForgetReason(name);
  // The folder of a paused channel may have been removed by hand.
  if (std::erase(paused_, name) > 0) PausedGauge(parts_.environment.metrics, name).Set(0);
  log_.With("channel", name).Info("joined channel {}: height {}", name, channels_.at(name).ledger->height());
  is_closed_ ? CloseLedger(name, State::kQueued) : TakePart(name);
  done(name);
}

// ---- Taking part

// Takes up a stored channel, which fails if it has no configuration.
Result<void> PeerChannels::Take(const std::string& name, Result<StoredChannel> stored) {
  if (!stored) return std::unexpected(std::move(stored.error()));
  auto config = stored->ReadConfig(Configs());
  if (!config) return base::Wrap(config.error(), "its newest configuration cannot be applied");
  if (auto used = UseConfig(name, std::move(*config)); !used) return used;
  Channel& channel = channels_.at(name);
  channel.ledger = std::make_unique<ledger::Ledger>(base::WithLogger(parts_.environment, "blkstorage", name),
                                                    std::move(stored->ledger));
  ++channel.users;
  return {};
}

// Updates identities and TLS trust with a configuration before gossip hears of it.
Result<void> PeerChannels::UseConfig(const std::string& name, msp::ChannelConfigPtr config) {
  const auto set_authorities = [&](const auto& authorities) { return parts_.tls.SetChannel(name, authorities); };
  if (auto trusted = channel::TrustConfig(name, config, set_authorities, crypto_); !trusted) return trusted;
  channels_.at(name).config = std::move(config);
  CheckOwnCertificates(name);
  return {};
}

void PeerChannels::CheckOwnCertificates(const std::string& name) const {
  const Channel& channel = channels_.at(name);
  if (channel.config == nullptr) return;
  channel.warnings = {CheckOwnIdentity(parts_, *channel.config), CheckOwnTls(parts_, *channel.config)};
  std::erase(channel.warnings, "");
  for (const std::string& warning : channel.warnings) log_.With("channel", name).Warn("channel {}: {}", name, warning);
}

std::vector<std::string> PeerChannels::CertificateWarnings(const std::string& name) const {
  return IsRunning(StateOf(name)) ? channels_.at(name).warnings : std::vector<std::string>();
}

void PeerChannels::CheckOwnCertificates() const {
  for (const auto& [name, channel] : channels_) CheckOwnCertificates(name);
}

void PeerChannels::SetNode(node::Node* node, msp::MspMessageCrypto* crypto, node::ApplicationServices* services) {
  node_ = node;
  crypto_ = crypto;
  services_ = services;
  for (const std::string& name : Running()) TakePart(name);
  TellOpen();
}

void PeerChannels::TakePart(const std::string& name) {
  Channel& channel = channels_.at(name);
  channel.state = State::kRunning;
  left_out_.erase(name);
  if (node_ == nullptr) return;
  auto joined = node_->JoinChannel(
      {.name = name,
       .ledger = *channel.ledger,
       .configuration = Describe(name, channel.config),
       .apply = [this, name, &own = channel.config](const base::Bytes& block) -> Result<node::AppliedConfiguration> {
         auto config = msp::ChannelConfig::FromBlock(block, {&own, 1});
         if (!config) return std::unexpected(config.error());
         if (auto used = UseConfig(name, std::move(*config)); !used) return std::unexpected(used.error());
         return Describe(name, own);
       },
       .committed =
           [this, name](std::uint64_t number) {
             // The hook may leave the channel, which destroys this function and its `name`.
             if (parts_.hooks.committed) parts_.hooks.committed(std::string(name), number);
           },
       .private_data =
           parts_.hooks.private_data ? parts_.hooks.private_data(StorageOf(name)) : &parts_.data.private_data(),
       .state = parts_.configuration.validation.enabled ? &parts_.data.state(name) : nullptr,
       .stopped = [this, name](const base::Error& reason) { Stop(name, reason); },
       .previous_private_store = &private_stores_[name]});
  if (!joined) return log_.With("channel", name).Error("channel {}: {}", name, joined.error().message);
  parts_.taking_part(name);
}

ChannelStorage PeerChannels::StorageOf(const std::string& name) const {
  return {.channel = name,
          .private_data = parts_.data.private_data(),
          .blocks = channels_.at(name).ledger->reader(),
          .stop = parts_.stop};
}

node::AppliedConfiguration PeerChannels::Describe(const std::string& name, const msp::ChannelConfigPtr& config) const {
  node::AppliedConfiguration applied{
      .join = node::MakeJoinMessage(*config), .orderers = delivery::MakeOrdererSources(*config), .config = config};
  if (declared_orderers_.contains(name)) applied.orderers.declared = declared_orderers_.at(name);
  if (parts_.hooks.configuration) parts_.hooks.configuration(name, applied);
  return applied;
}

void PeerChannels::SetDeclaredOrderers(const std::string& name, const std::vector<delivery::OrdererAddress>& orderers) {
  declared_orderers_[name] = orderers;
  if (auto* running = node_ != nullptr ? node_->FindChannel(name) : nullptr) running->SetDeclaredOrderers(orderers);
}

// ---- Leaving, and whatever else ends it

Result<void> PeerChannels::Leave(const std::string& name) {
  if (!IsIn(name) && left_out_.contains(name)) return Dismiss(name);
  if (!IsIn(name)) return NotIn(name);
  if (auto marked = MarkLeft(parts_.data, name); !marked) return marked;
  return Drop(name);
}

void PeerChannels::Leave(const std::string& name, Done done) {
  if (!IsIn(name) && left_out_.contains(name)) {
    return Post([dismissed = Dismiss(name), done = std::move(done)]() mutable { done(dismissed); });
  }
  if (!IsIn(name) || std::exchange(channels_.at(name).is_leaving, true)) {
    return Post([name, done = std::move(done)]() mutable { done(NotIn(name)); });
  }
  Run(
      name, [&data = parts_.data, name] { return MarkLeft(data, name); },
      [this, name, done = std::move(done)](Result<void> marked) mutable {
        if (IsIn(name)) channels_.at(name).is_leaving = false;
        done(marked ? Drop(name) : std::move(marked));
      })
      .Detach();
}

// It is marked as left already.
Result<void> PeerChannels::Drop(const std::string& name) {
  if (!IsIn(name)) return NotIn(name);
  Channel& channel = channels_.at(name);
  if (node_ != nullptr && IsRunning(channel.state)) node_->LeaveChannel(name);
  channel.stop.request_stop();
  ForgetReason(name);
  End(name);
  log_.With("channel", name).Info("left channel {}: its ledger stays in {}", name, parts_.data.LedgerFolder(name));
  TellOpen();
  return {};
}

// What is wrong with a configuration is that the channel has accepted it and this program does not understand it.
void PeerChannels::Stop(const std::string& name, const base::Error& reason) {
  const std::string remedy = reason.code == ErrorCode::kInvalid
                                 ? "upgrade grapevine and start it again: the channel then goes on from its ledger"
                                 : fmt::format("repair its ledger in '{}', or remove that folder and join it again",
                                               parts_.data.LedgerFolder(name));
  const char* const condition = reason.code == ErrorCode::kIo ? "if the error does not pass, " : "";
  base::Error error{reason.code, fmt::format("{}; {}{}", reason.message, condition, remedy)};
  if (!stopped_.contains(name) || stopped_.at(name).message != error.message) {
    log_.With("channel", name).Error("channel {} is stopped: {}", name, error.message);
  }
  StoppedGauge(parts_.environment.metrics, name).Set(1);
  stopped_.insert_or_assign(name, std::move(error));
  End(name);
}

void PeerChannels::ForgetReason(const std::string& name) {
  if (stopped_.erase(name) > 0) StoppedGauge(parts_.environment.metrics, name).Set(0);
}

// Nobody is trusted through it any more, and nothing is written. It is stopped if there is a reason, else left.
void PeerChannels::End(const std::string& name) {
  CloseLedger(name, stopped_.contains(name) ? State::kStopped : State::kLeft);
}

void PeerChannels::CloseLedger(const std::string& name, State next) {
  Channel& channel = channels_.at(name);
  channel.state = next;
  if (std::exchange(channel.config, nullptr) == nullptr) return Settle(name);
  if (crypto_ != nullptr) crypto_->RemoveChannel(name);
  if (auto trusted = parts_.tls.SetChannel(name, {}); !trusted) {
    log_.With("channel", name).Error("channel {}: {}", name, trusted.error().message);
  }
  // The ledger may be what is calling, and be writing.
  channel.ledger->Close(lifetime_.Guard([this, name] {
    channels_.at(name).ledger.reset();
    Release(name);
  }));
}

void PeerChannels::Release(const std::string& name) {
  --channels_.at(name).users;
  Settle(name);
}

// When nothing uses its folder any more, the operations that wait for it go on.
void PeerChannels::Settle(const std::string& name) {
  const auto found = channels_.find(name);
  if (found->second.users > 0) return;
  for (auto& task : std::exchange(found->second.waiting, {})) Post(std::move(task));
  if (found->second.state == State::kLeft) channels_.erase(found);
}

}  // namespace grapevine::runtime
