#include "runtime/peer_channels.h"

#include <fmt/ranges.h>

#include <ranges>
#include <utility>

#include "channel/config_update.h"
#include "datafolder/left_out_channels.h"
#include "datafolder/snapshot_ledger.h"
#include "delivery/orderer_endpoints.h"
#include "msp/block.h"
#include "msp/pem.h"
#include "node/join_message.h"
#include "node/settings/config_channel.h"
#include "rpc/tls.h"

namespace grapevine::runtime {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// The name of the channel that can be joined by this block.
Result<std::string> ReadJoinedName(const base::Bytes& serialized, const std::string& organization,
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
              "are {}; if it was added later, join by the genesis block (peer channel fetch oldest)",
              organization, name, number, fmt::join(organizations | std::views::keys, ", "));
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

// Jobs may outlive all parts but the data folder, the disk and the hooks.
class FolderHost final : public node::ChannelHost {
 public:
  explicit FolderHost(PeerChannelsParts parts) : parts_(std::move(parts)) {}

  Result<Inventory> ListChannels() override {
    GRAPEVINE_ASSIGN(const auto& names, parts_.data.Channels());
    GRAPEVINE_ASSIGN(const auto& left_out,
                     datafolder::LeftOutRecords(parts_.disk, parts_.configuration.data_folder).Read());
    Inventory found{.joined = names, .paused = parts_.data.PausedChannels()};
    for (const auto& [name, reason] : left_out) {
      if (parts_.data.HasLedger(name)) continue;
      found.left_out[name] =
          fmt::format("{}; if this peer need not serve it, `grapevine channel leave -c {}`", reason, name);
    }
    return found;
  }

  std::string LedgerFolder(const std::string& name) const override { return parts_.data.LedgerFolder(name); }

  Result<datafolder::StoredChannel> OpenLedger(const std::string& name, ledger::ChainStart start,
                                               const ledger::StopAsked& stop_asked) override {
    if (stop_asked) return datafolder::OpenStoredChannelUntil(parts_.data, name, std::move(start), stop_asked);
    return datafolder::OpenStoredChannel(parts_.data, name, std::move(start), parts_.stop);
  }

  // The mark keeps the next start from joining the channel again. The ledger may have been removed.
  Result<void> MarkLeft(const std::string& name) override {
    return parts_.data.LedgerExists(name).value_or(true) ? parts_.data.MarkLeft(name) : Result<void>();
  }

  Result<void> Dismiss(const std::string& name) override {
    return datafolder::LeftOutRecords(parts_.disk, parts_.configuration.data_folder).Dismiss(name);
  }

  Job<void> MarkJoined(const std::string& name, const ledger::Ledger& ledger) override {
    return [&data = parts_.data, &hook = parts_.hooks.joining, storage = StorageOf(name, ledger)] {
      const Result<void> prepared = hook ? hook(storage) : Result<void>();
      return prepared ? data.UnmarkLeft(storage.channel) : prepared;
    };
  }

  Job<Draft> CopySnapshot(std::string&& folder, const std::vector<std::string>& running) override {
    datafolder::SnapshotTaker taker{.organization = parts_.configuration.organization,
                                    .chains = parts_.data.chains_folder(),
                                    .channels = running,  // the others are found out later
                                    .database = {}};
    if (parts_.configuration.validation.enabled) {
      taker.database = node::StateDatabaseOf(parts_.configuration);
    }
    return [&data = parts_.data, &disk = parts_.disk, from = std::move(folder), taker = std::move(taker),
            stop = parts_.stop]() -> Result<Draft> {
      GRAPEVINE_ASSIGN(auto&& begun, datafolder::DraftSnapshotLedger(disk, from, taker, stop));
      const std::string name = begun.info.channel;
      return Draft{name, [&data, name, draft = std::move(begun.folder), stop]() -> Result<datafolder::StoredChannel> {
                     GRAPEVINE_TRY(draft != nullptr ? data.BeginLedger(name, *draft) : Result<void>());
                     return datafolder::OpenStoredChannel(data, name, {}, stop);
                   }};
    };
  }

  Result<std::string> ReadName(const base::Bytes& block, Relatives relatives) override {
    return ReadJoinedName(block, parts_.configuration.organization, relatives);
  }

  Result<msp::ChannelConfigPtr> Trust(const std::string& name, const datafolder::StoredChannel& stored,
                                      Relatives relatives, msp::MspMessageCrypto* crypto) override {
    const auto config = stored.ReadConfig(relatives);
    if (!config) return base::Wrap(config.error(), "its newest configuration cannot be applied");
    return Use(name, *config, crypto);
  }

  Result<msp::ChannelConfigPtr> Trust(const std::string& name, const base::Bytes& block, Relatives relatives,
                                      msp::MspMessageCrypto* crypto) override {
    const auto config = msp::ChannelConfig::FromBlock(block, relatives);
    return config ? Use(name, *config, crypto) : config;
  }

  std::vector<std::string> CheckCertificates(const msp::ChannelConfig& config) override {
    std::vector<std::string> warnings = {CheckOwnIdentity(parts_, config), CheckOwnTls(parts_, config)};
    std::erase(warnings, "");
    return warnings;
  }

  node::AppliedConfiguration Describe(const std::string& name, const msp::ChannelConfigPtr& config,
                                      const std::vector<delivery::OrdererAddress>& declared) override {
    node::AppliedConfiguration applied{
        .join = node::MakeJoinMessage(*config), .orderers = delivery::MakeOrdererSources(*config), .config = config};
    applied.orderers.declared = declared;
    if (parts_.hooks.configuration) parts_.hooks.configuration(name, applied);
    return applied;
  }

  Result<void> Attach(node::Incarnation& node, node::ChannelSetup setup) override {
    const std::string name = setup.name;
    const RealPeerHooks& hooks = parts_.hooks;
    setup.committed = [&hooks, name](std::uint64_t number) {
      // The hook may leave the channel, which destroys this function and its `name`.
      if (hooks.committed) hooks.committed(std::string(name), number);
    };
    setup.private_data =
        hooks.private_data ? hooks.private_data(StorageOf(name, setup.ledger)) : &parts_.data.private_data();
    if (parts_.configuration.validation.enabled) setup.state = &parts_.data.state(name);
    auto joined = node.JoinChannel(std::move(setup));
    if (joined) parts_.taking_part(name);
    return joined;
  }

  void Detach(const std::string& name, const std::shared_ptr<ledger::Ledger>&) override {
    if (auto trusted = parts_.tls.SetChannel(name, {}); !trusted) {
      parts_.environment.log.With("channel", name).Error("channel {}: {}", name, trusted.error().message);
    }
  }

 private:
  Result<msp::ChannelConfigPtr> Use(const std::string& name, const msp::ChannelConfigPtr& config,
                                    msp::MspMessageCrypto* crypto) {
    const auto set_authorities = [&](const auto& authorities) { return parts_.tls.SetChannel(name, authorities); };
    GRAPEVINE_TRY(channel::TrustConfig(name, config, set_authorities, crypto));
    return config;
  }

  ChannelStorage StorageOf(const std::string& name, const ledger::Ledger& ledger) const {
    return {name, parts_.data.private_data(), ledger.reader(), parts_.stop};
  }

  const PeerChannelsParts parts_;
};

}  // namespace

std::shared_ptr<node::ChannelHost> MakeChannelHost(PeerChannelsParts parts) {
  return std::make_shared<FolderHost>(std::move(parts));
}

}  // namespace grapevine::runtime
