#include "embedding/gossip_member.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <optional>
#include <random>
#include <set>
#include <utility>

#include "base/error_cause.h"
#include "base/inspection.h"
#include "channel/config_update.h"
#include "channel/gossip_service.h"
#include "channel/withdrawal.h"
#include "election/leader_election.h"
#include "ledger/block_sink.h"
#include "msp/block_verifier.h"
#include "msp/serialized_identity.h"
#include "os/read_file.h"
#include "rpc/client.h"
#include "rpc/server.h"

namespace grapevine::embedding {

// Fetches a configuration block that gossip no longer holds, from the ledger of another peer.
// Asks one peer after another until it is destroyed. `gossip` must outlive it. Use it on one executor.
class ConfigFetch {
 public:
  // `answered` gets at most one unverified block for each request, and may destroy this object.
  ConfigFetch(base::Environment environment, channel::GossipService& gossip, std::string channel, std::uint64_t number,
              std::function<void(const msp::Block&)> answered);

  std::uint64_t number() const { return number_; }

 private:
  void Ask();

  base::Environment environment_;
  channel::GossipService& gossip_;
  std::string channel_;
  std::uint64_t number_;
  std::set<wire::PkiId> asked_;  // These peers have not answered yet.
  base::Handle answers_;
  base::Handle timer_;
};

ConfigFetch::ConfigFetch(base::Environment environment, channel::GossipService& gossip, std::string channel,
                         std::uint64_t number, std::function<void(const msp::Block&)> answered)
    : environment_(std::move(environment)), gossip_(gossip), channel_(std::move(channel)), number_(number) {
  answers_ = gossip_.dispatcher().Register<wire::StateResponse>(
      channel_, [this, report = std::move(answered)](const comm::ReceivedMessagePtr& received) {
        const auto& payloads = received->message().As<wire::StateResponse>()->payloads;
        if (asked_.erase(received->connection().pki_id) == 0 || payloads.empty()) return;
        const auto kept = report;  // NOLINT(performance-unnecessary-copy-initialization): the call may destroy it.
        kept(payloads.front().block);
      });
  Ask();
}

void ConfigFetch::Ask() {
  constexpr base::Duration kRequestInterval = std::chrono::seconds(10);
  timer_ = environment_.executor.After(kRequestInterval, [this] { Ask(); });
  std::vector<channel::ChannelMember> holders = gossip_.PeersOfChannel(channel_);
  std::erase_if(holders, [this](const auto& member) { return member.properties.ledger_height <= number_; });
  if (holders.empty()) return;
  const spreading::Peer& holder = holders[environment_.random.Below(holders.size())].peer;
  if (gossip_.comm().IsArriving(holder.pki_id) && asked_.contains(holder.pki_id)) return;
  asked_.insert(holder.pki_id);
  gossip_.Send(wire::NewMessage(wire::StateRequest{.start = number_, .end = number_}, channel_), {holder.remote()});
}

namespace {

// Other peers are told this height, so that they ask the member for no old blocks.
constexpr std::uint64_t kAdvertisedHeight = 1;

class StandardErrorLog final : public base::LogSink {
 public:
  bool Enabled(base::LogLevel level, std::string_view) const override { return level >= base::LogLevel::kWarn; }
  void Write(base::LogLevel, std::string_view, std::string_view line) override {
    (void)std::fputs(fmt::format("{}\n", line).c_str(), stderr);
  }
};

bool HaveSamePeer(const channel::ChannelMember& a, const channel::ChannelMember& b) {
  return a.peer.pki_id == b.peer.pki_id && a.peer.endpoint == b.peer.endpoint &&
         a.peer.external_endpoint == b.peer.external_endpoint;
}

bool HaveSameState(const channel::ChannelMember& a, const channel::ChannelMember& b) {
  return HaveSamePeer(a, b) && a.timestamp == b.timestamp;
}

// Returns whether the orderers have signed a configuration block whose predecessor is not in force here.
bool FollowsMissedConfig(const base::Result<void>& verified) {
  return !verified && verified.error().cause == base::ErrorCause::kRefusedUpdate &&
         verified.error().code == base::ErrorCode::kUnavailable;
}

class AssembledMember final : public GossipMember, private ledger::BlockSink {
 public:
  AssembledMember(base::IoLoop& loop, base::Workers& workers, GossipMemberOptions options)
      : options_(std::move(options)),
        environment_{.executor = loop,
                     .workers = workers,
                     .random = random_,
                     .metrics = metrics_,
                     .log = {options_.log != nullptr ? options_.log : &standard_error_, "gossip"}} {}

  base::Result<void> Start(base::IoLoop& loop) {
    GRAPEVINE_ASSIGN(const auto& block, runtime::ReadFile(options_.config_block_file, "the configuration block",
                                                          runtime::kConfigurationMessage));
    GRAPEVINE_TRY(LoadIdentity());
    GRAPEVINE_TRY(Listen(loop));
    StartGossip();
    if (auto applied = Configure(base::Bytes(block)); !applied) {
      return base::Wrap(applied.error(), "'{}'", options_.config_block_file);
    }
    GRAPEVINE_TRY(CheckMspId());
    gossip_->UpdateLedgerHeight(channel_, kAdvertisedHeight);
    Subscribe();
    ReportMembers();
    if (options_.may_lead) StartElection();
    return {};
  }

  base::Result<void> Publish(const msp::Block& block) override {
    const auto verified = Verify(block);
    if (FollowsMissedConfig(verified)) WantUpTo(block.view()->header.number);
    if (!verified) return verified;
    GRAPEVINE_TRY(gossip_->GossipBlock(channel_, block.view()->header.number, block));
    Follow(block);
    return {};
  }

  const spreading::Peer& self() const override { return gossip_->Self(); }

 private:
  // These implement ledger::BlockSink, through which gossip verifies blocks. The member puts nothing in order.
  std::uint64_t next() const override { return 0; }
  std::uint64_t limit() const override { return UINT64_MAX; }
  std::size_t pending_bytes() const override { return 0; }
  base::Handle Offer(std::uint64_t number, msp::Block block, ledger::BlockOrigin /*origin*/, Verdict done) override {
    return crypto_->VerifyBlock(channel_, number, std::move(block),
                                [this, number, done = std::move(done)](const base::Result<void>& verified) mutable {
                                  if (FollowsMissedConfig(verified)) Want(number);
                                  done(verified);
                                });
  }

  base::Result<void> LoadIdentity() {
    const std::string folder = options_.peer_folder + "/msp";
    GRAPEVINE_ASSIGN(const auto& files, runtime::ReadMspFolder(folder));
    auto local = msp::LoadLocalMsp(files, options_.msp_id, msp::MspVersion::kV3_0, environment_.executor.WallNow());
    if (!local) return base::Wrap(local.error(), "'{}'", folder);
    crypto_ = std::make_unique<msp::MspMessageCrypto>(environment_, std::move(*local));
    return {};
  }

  // The MSP folder does not name its organisation, so only the channel can show that the id is another one's. A
  // certificate that no organisation accepts gets only a warning, because the configuration may be older than its CA.
  base::Result<void> CheckMspId() const {
    GRAPEVINE_ASSIGN(const auto& own, msp::ParseSerializedIdentity(crypto_->own_identity().view()));
    const auto validate_as = [&](const std::string& msp_id) -> base::Result<void> {
      GRAPEVINE_ASSIGN(const auto& identity,
                       config_->msp_manager().Deserialize(msp::SerializeIdentity(msp_id, own.id_bytes)));
      return identity->validation();
    };
    const auto valid = validate_as(options_.msp_id);
    if (valid) return {};
    for (const auto& [msp_id, organization] : config_->application_organizations()) {
      if (!validate_as(msp_id)) continue;
      return base::Fail(base::ErrorCode::kInvalid,
                        "the MSP id is {}, but in channel {} the certificate in '{}/msp' belongs to {}",
                        options_.msp_id, channel_, options_.peer_folder, msp_id);
    }
    environment_.log.Warn("channel {}: configuration block {} does not accept this member as one of {}: {}", channel_,
                          config_number_, options_.msp_id, valid.error().message);
    return {};
  }

  // Connections use mutual TLS, and trust the authorities of the current configuration.
  base::Result<void> Listen(base::IoLoop& loop) {
    const std::string folder = options_.peer_folder + "/tls";
    GRAPEVINE_ASSIGN(const auto& certificate, runtime::ReadTextFile(folder + "/server.crt", "the TLS certificate"));
    GRAPEVINE_ASSIGN(const auto& key, runtime::ReadTextFile(folder + "/server.key", "the TLS key"));
    const auto tls = rpc::TlsIdentity::FromPem(certificate, key);
    if (!tls) return base::Wrap(tls.error(), "'{}'", folder);
    const auto identity = [own = *tls] { return own; };
    const auto trust = [this] { return trust_; };

    rpc::ServerOptions listening;
    listening.listen_address = options_.address;
    listening.tls =
        rpc::TlsServerConfig{.identity = identity, .client_trust = trust, .require_client_certificate = true};
    GRAPEVINE_ASSIGN(server_, rpc::GrpcServer::Listen(loop, std::move(listening)));
    rpc::ClientOptions dialling;
    dialling.tls = rpc::TlsClientConfig{.identity = identity, .trust = trust};
    transport_ = std::make_unique<rpc::GrpcTransport>(loop, environment_.workers, std::move(dialling));
    return {};
  }

  void StartGossip() {
    membership::MembershipConfig& own = settings_.membership;
    own.endpoint = options_.endpoint;
    own.external_endpoint = options_.external_endpoint;
    if (own.endpoint.empty()) own.endpoint = options_.address.ends_with(":0") ? server_->address() : options_.address;
    if (own.external_endpoint.empty() && options_.is_listed) own.external_endpoint = own.endpoint;
    own.bootstrap = options_.bootstrap;
    gossip_ = std::make_unique<channel::GossipService>(
        environment_, channel::GossipParts{.transport = *transport_, .server = *server_, .crypto = *crypto_},
        crypto_->own_identity(), settings_);
    gossip_->Start();
  }

  void Subscribe() {
    declarations_ = gossip_->dispatcher().Register<wire::LeadershipMessage>(
        channel_, [this](const comm::ReceivedMessagePtr& received) {
          const auto& message = *received->message().As<wire::LeadershipMessage>();
          if (message.is_declaration && IsInChannel(message.pki_id)) NoteDeclaration(message.pki_id);
        });
    // An endorser that has chosen this member would otherwise wait for its timeout.
    private_data_ = gossip_->dispatcher().Register<wire::PrivateDataMessage>(
        channel_, [](const comm::ReceivedMessagePtr& push) { push->Ack("this member keeps no private data"); });
    blocks_
        .emplace(gossip_->Accept("blocks",
                                 [](const comm::ReceivedMessage& received) {
                                   return received.message().As<wire::DataMessage>() != nullptr;
                                 }))
        .ReceiveAll([this](const comm::ReceivedMessagePtr& received) {
          const msp::Block block = received->message().As<wire::DataMessage>()->payload.block;
          const std::uint64_t number = block.view()->header.number;
          if (!seen_.contains(number)) Report(options_.on_block, number, block);
          Follow(block);
        });
  }

  void StartElection() {
    const auto changed = [this](election::Term) { ReportLeader(); };
    election_ = std::make_unique<election::LeaderElection>(
        environment_, *gossip_, channel_,
        election::ElectionConfig{.use_leader_election = true,
                                 .leader_alive_threshold = settings_.channel.leader_alive_threshold},
        [] { return kAdvertisedHeight; }, election::LeaderElection::Observers{.gained = changed, .lost = changed});
  }

  base::Result<void> Verify(const msp::Block& block) const {
    if (!block.view()) return base::Wrap(block.view().error(), "the bytes are no block");
    return msp::VerifyBlock(*config_, block.view()->header.number, block.bytes().view());
  }

  // Takes note of a verified block, and gives up those that gossip no longer holds.
  void Follow(const msp::Block& block) {
    const std::uint64_t number = block.view()->header.number;
    const std::uint64_t oldest = number - std::min(number, settings_.channel.block_window);
    seen_.insert(number);
    seen_.erase(seen_.begin(), seen_.lower_bound(oldest));
    gossip_->UpdateLedgerHeight(channel_, oldest, kAdvertisedHeight);
    FollowConfig(block);
  }

  // Every block names the configuration block that was in force, so a missed one is noticed.
  void FollowConfig(const msp::Block& block) {
    const std::uint64_t named =
        block.is_config() ? block.view()->header.number : msp::LastConfigIndex(*block.view()).value_or(0);
    if (has_left_ || named <= config_number_) return;
    if (block.is_config()) {
      if (const auto applied = Configure(block); !applied) Leave(applied.error());
    } else {
      Want(named);
    }
  }

  void Want(std::uint64_t number) {
    if (has_left_ || number <= config_number_) return;
    wanted_.insert(number);
    FetchLowestWanted();
  }

  // Begins with the block before this configuration block, because other peers may not have stored the latter yet.
  void WantUpTo(std::uint64_t number) {
    gap_seen_under_ = config_number_;
    Want(number - 1);
    Want(number);
  }

  void FetchLowestWanted() {
    wanted_.erase(wanted_.begin(), wanted_.upper_bound(config_number_));
    if (wanted_.empty()) return fetch_.reset();
    const std::uint64_t number = *wanted_.begin();
    if (fetch_ && fetch_->number() == number) return;
    environment_.log.Warn("channel {}: fetching block {}, because a configuration was missed", channel_, number);
    fetch_ = std::make_unique<ConfigFetch>(environment_, *gossip_, channel_, number,
                                           [this, number](const msp::Block& answer) { Fetched(number, answer); });
  }

  // Each update is checked against its predecessor, which the block before it names.
  void Fetched(std::uint64_t number, const msp::Block& block) {
    const auto verified = msp::VerifyBlock(*config_, number, block.bytes().view());
    if (verified && block.is_config()) return FollowConfig(block);
    if (!verified && !FollowsMissedConfig(verified)) {
      return environment_.log.Warn("channel {}: block {} is refused: {}", channel_, number, verified.error().message);
    }
    if (!verified && number - 1 > config_number_) return WantUpTo(number);
    if (verified) {
      wanted_.erase(number);
      const std::uint64_t named = msp::LastConfigIndex(*block.view()).value_or(0);
      if (named > config_number_ && named < number) return Want(named);
      if (gap_seen_under_ != config_number_) return FetchLowestWanted();  // The missed one has arrived meanwhile.
    }
    environment_.log.Warn("channel {}: a configuration near block {} does not follow from an update", channel_, number);
    wanted_.clear();
    fetch_.reset();
  }

  base::Result<void> Configure(const msp::Block& block) {
    GRAPEVINE_ASSIGN(const auto& config, msp::ChannelConfig::FromBlock(block.bytes()));
    if (channel_.empty()) channel_ = config->channel_id();
    if (!config->application_organizations().contains(options_.msp_id)) {
      return base::Fail(base::ErrorCode::kDenied, "{} is not an organisation of channel {}", options_.msp_id, channel_);
    }
    const auto set_authorities = [this](const std::vector<std::string>& authorities) -> base::Result<void> {
      GRAPEVINE_ASSIGN(trust_, rpc::TlsTrust::FromPem(authorities));
      return {};
    };
    GRAPEVINE_TRY(channel::TrustConfig(channel_, config, set_authorities, crypto_.get()));
    const channel::JoinMessage join = channel::JoinMessageOf(*config);
    if (config_ == nullptr) gossip_->JoinChannel(channel_, join, static_cast<ledger::BlockSink&>(*this));
    channel::ReconfigureGossip(*gossip_, channel_, join);
    GRAPEVINE_INVARIANT(config_ == nullptr || block.view()->header.number > config_number_);
    config_ = config;
    config_number_ = block.view()->header.number;
    FetchLowestWanted();
    return {};
  }

  void Leave(const base::Error& reason) {
    environment_.log.Error("leaving channel {}, whose configuration cannot be applied: {}", channel_, reason.message);
    has_left_ = true;
    fetch_.reset();
    election_.reset();
    gossip_->LeaveChannel(channel_);
    crypto_->RemoveChannel(channel_);
    ReportLeader();
    Report(options_.on_left, reason);
  }

  bool IsInChannel(const wire::PkiId& peer) const {
    return !has_left_ && gossip_->FindChannel(channel_)->IsEligible(peer);
  }

  void NoteDeclaration(const wire::PkiId& leader) {
    declared_ = leader;
    declaration_expiry_ = environment_.executor.After(settings_.channel.leader_alive_threshold, [this] {
      declared_ = {};
      ReportLeader();
    });
    ReportLeader();
  }

  void ReportLeader() {
    const spreading::Peer* leader =
        election_ && election_->is_leader() ? &self() : gossip_->membership().Find(declared_);
    const wire::PkiId id = leader != nullptr ? leader->pki_id : wire::PkiId();
    if (std::exchange(reported_leader_, id) == id || !options_.on_leader) return;
    environment_.executor.Post(lifetime_.Guard(
        [&callback = options_.on_leader, copy = leader != nullptr ? std::optional(*leader) : std::nullopt] {
          callback(copy ? &*copy : nullptr);
        }));
  }

  void ReportMembers() {
    constexpr base::Duration kMemberCheckInterval = std::chrono::seconds(1);
    next_member_check_ = environment_.executor.After(kMemberCheckInterval, [this] { ReportMembers(); });
    std::vector<channel::ChannelMember> members;
    if (!has_left_) members = gossip_->PeersOfChannel(channel_);
    std::vector<spreading::Peer> peers;
    for (channel::ChannelMember& member : members) {
      std::erase_if(member.properties.chaincodes, channel::IsWithdrawalMark);
      peers.push_back(member.peer);
    }
    if (!std::ranges::equal(reported_members_, members, HaveSamePeer)) Report(options_.on_members, peers);
    if (!std::ranges::equal(reported_members_, members, HaveSameState)) Report(options_.on_states, members);
    reported_members_ = std::move(members);
  }

  template <typename Callback, typename... Arguments>
  void Report(const Callback& callback, const Arguments&... arguments) {
    if (callback) environment_.executor.Post(lifetime_.Guard([&callback, arguments...] { callback(arguments...); }));
  }

  GossipMemberOptions options_;
  channel::GossipConfig settings_;
  StandardErrorLog standard_error_;
  base::Random random_{std::random_device()()};
  base::Metrics metrics_;
  base::Environment environment_;

  std::string channel_;
  msp::ChannelConfigPtr config_;
  std::uint64_t config_number_ = 0;
  std::uint64_t gap_seen_under_ = 0;  // This was config_number_ when a later update last lacked its predecessor.
  std::shared_ptr<const rpc::TlsTrust> trust_;
  bool has_left_ = false;
  std::set<std::uint64_t> seen_;    // Gossip forgets the blocks of a quiet channel, and may then get them again.
  std::set<std::uint64_t> wanted_;  // missed configuration blocks, and blocks that name them
  wire::PkiId declared_;
  wire::PkiId reported_leader_;
  std::vector<channel::ChannelMember> reported_members_;

  std::unique_ptr<msp::MspMessageCrypto> crypto_;
  std::unique_ptr<rpc::GrpcServer> server_;
  std::unique_ptr<rpc::GrpcTransport> transport_;
  std::unique_ptr<channel::GossipService> gossip_;
  std::unique_ptr<election::LeaderElection> election_;  // null unless the member may lead
  std::unique_ptr<ConfigFetch> fetch_;                  // null unless a configuration block is missing
  std::optional<channel::AcceptedMessages> blocks_;
  base::Handle next_member_check_;
  base::Handle declarations_;
  base::Handle private_data_;
  base::Handle declaration_expiry_;
  base::Lifetime lifetime_;
};

}  // namespace

base::Result<std::unique_ptr<GossipMember>> GossipMember::Open(base::IoLoop& loop, base::Workers& workers,
                                                               GossipMemberOptions options) {
  auto member = std::make_unique<AssembledMember>(loop, workers, std::move(options));
  GRAPEVINE_TRY(member->Start(loop));
  return member;
}

}  // namespace grapevine::embedding
