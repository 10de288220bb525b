#include "dev/dev_revocation.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "client/client_connection.h"
#include "client/printable.h"
#include "common/configtx.pb.h"
#include "dev/control/cut_blocks.h"
#include "dev/dev_files.h"
#include "msp/msp_config.pb.h"
#include "orderer/ab.pb.h"
#include "testnet/transactions.h"

namespace grapevine::app {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr base::Duration kRevocationTimeout = std::chrono::minutes(1);

struct RevokedUser {
  const DevOrganization* organization = nullptr;
  std::string user;
  std::string id;
  std::string certificate{};  // that of its MSP folder, if it has one
};

Result<RevokedUser> FindUserToRevoke(const DevWorld& world, DevAuthorities& authorities,
                                     const DevUserRequest& request) {
  const auto named = FindDevOrganization(world.plan, request.organization);
  if (!named) return std::unexpected(named.error());
  std::vector<RevokedUser> found;
  for (const DevOrganization& organization : world.plan.organizations) {
    if (!request.organization.empty() && &organization != *named) continue;
    RevokedUser user{&organization, request.name, request.name};
    for (const project::Enrollment& one : organization.identities) {
      if (!one.user.empty() && (one.user == request.name || one.id == request.name))
        user = {&organization, one.user, one.id};
    }
    if (user.user == kDevAdmin)
      return Fail(ErrorCode::kInvalid, "the network itself acts as Admin: revoke another user");
    const std::string file = fmt::format("{}/signcerts/{}@{}-cert.pem", world.layout.UserMsp(organization, user.user),
                                         user.user, organization.domain());
    if (IsDevName(user.user)) user.certificate = ReadPlainFile(file, "a certificate").value_or("");
    const auto authority = authorities.Open(organization);
    if (!authority) return std::unexpected(authority.error());
    if (!user.certificate.empty() || (*authority)->registry().Find(user.id) != nullptr)
      found.push_back(std::move(user));
  }
  if (found.size() == 1) return found.front();
  if (found.empty()) return Fail(ErrorCode::kNotFound, "there is no user '{}'", Printable(request.name));
  return Fail(ErrorCode::kInvalid, "several organisations have a user '{}': add --org", Printable(request.name));
}

Result<common::ConfigGroup> ReadNewestConfiguration(Waiter& waiter, ordering::Chain* chain) {
  if (chain == nullptr) return Fail(ErrorCode::kUnavailable, "the orderer has left it");
  const auto bytes =
      waiter.For<base::Bytes>([&](auto done) { return chain->Read(chain->last_config(), std::move(done)); },
                              kRevocationTimeout, "the configuration");
  if (!bytes) return std::unexpected(bytes.error());
  common::Block block;
  common::Envelope envelope;
  common::Payload payload;
  common::ConfigEnvelope config;
  if (!block.ParseFromString(bytes->ToString()) || block.data().data().empty() ||
      !envelope.ParseFromString(block.data().data(0)) || !payload.ParseFromString(envelope.payload()) ||
      !config.ParseFromString(payload.data())) {
    return Fail(ErrorCode::kCorrupt, "its configuration block cannot be read");
  }
  return config.config().channel_group();
}

// Adds the list to each definition of the MSP below `current`, and tells whether there is one.
bool AddRevocationList(const common::ConfigGroup& current, const std::string& msp_id, const std::string& list,
                       common::ConfigGroup& read, common::ConfigGroup& written) {
  read.set_version(current.version());
  written.set_version(current.version());
  bool is_added = false;
  for (const auto& entry : current.groups()) {
    is_added |= AddRevocationList(entry.second, msp_id, list, (*read.mutable_groups())[entry.first],
                                  (*written.mutable_groups())[entry.first]);
  }
  const auto value = current.values().find("MSP");
  ::msp::MSPConfig outer;
  ::msp::FabricMSPConfig inner;
  if (value == current.values().end() || !outer.ParseFromString(value->second.value()) ||
      !inner.ParseFromString(outer.config()) || inner.name() != msp_id) {
    return is_added;
  }
  inner.add_revocation_list(list);
  outer.set_config(inner.SerializeAsString());
  common::ConfigValue& changed = (*written.mutable_values())["MSP"] = value->second;
  changed.set_version(changed.version() + 1);
  changed.set_value(outer.SerializeAsString());
  return true;
}

Result<void> SendAsAdministrator(const DevWorld& world, const std::string& msp_id, const std::string& channel,
                                 const common::ConfigUpdate& update) {
  constexpr std::size_t kUpdateNonceBytes = 24;
  const testnet::Member& admin = world.keys.organizations.at(msp_id).admin();
  common::SignatureHeader header;
  header.set_creator(admin.SerializedIdentity().ToString());
  header.set_nonce(DeviceRandomBytes(kUpdateNonceBytes));
  common::ConfigUpdateEnvelope envelope;
  envelope.set_config_update(update.SerializeAsString());
  common::ConfigSignature& signature = *envelope.add_signatures();
  signature.set_signature_header(header.SerializeAsString());
  signature.set_signature(admin.key.Sign(signature.signature_header() + envelope.config_update()));
  const DevNode& node = world.plan.orderer();
  const auto connection = ClientConnection::Dial(
      world.waiter, world.workers,
      {.address = world.plan.Address(node.port),
       .root_file = world.plan.has_tls ? world.layout.TlsRoot(world.plan.organization(node.msp_id)) : ""});
  if (!connection) return std::unexpected(connection.error());
  const auto answer = (*connection)
                          ->Call("/orderer.AtomicBroadcast/Broadcast",
                                 testnet::MakeEnvelope(testnet::MakeChannelHeader(common::CONFIG_UPDATE, channel,
                                                                                  world.waiter.loop().WallNow()),
                                                       header, envelope.SerializeAsString(), &admin),
                                 kRevocationTimeout);
  if (!answer) return std::unexpected(answer.error());
  if (!answer->status.ok()) return Fail(ErrorCode::kUnavailable, "{}", answer->status.message);
  ::orderer::BroadcastResponse response;
  if (response.ParseFromString(answer->response.ToString()) && response.status() == common::SUCCESS) return {};
  return Fail(ErrorCode::kInvalid, "the orderer refuses the update: {}", response.info());
}

}  // namespace

Result<std::string> RevokeDevUser(const DevWorld& world, DevAuthorities& authorities, DevNodes& nodes,
                                  const DevUserRequest& request) {
  const auto user = FindUserToRevoke(world, authorities, request);
  if (!user) return std::unexpected(user.error());
  const std::string& msp_id = user->organization->msp_id;
  const auto authority = authorities.Open(*user->organization);
  if (!authority) return std::unexpected(authority.error());
  auto list = (*authority)->RevokeUser(user->id, user->certificate, world.waiter.loop().WallNow());
  if (!list) return list;
  const base::Handle hurry = nodes.Hurry();
  std::vector<std::string> channels;
  for (const std::string& channel : nodes.orderer()->Channels()) {
    const auto current = ReadNewestConfiguration(world.waiter, nodes.orderer()->FindChain(channel));
    if (!current) return base::Wrap(current.error(), "channel {}", channel);
    common::ConfigUpdate update;
    update.set_channel_id(channel);
    if (!AddRevocationList(*current, msp_id, *list, *update.mutable_read_set(), *update.mutable_write_set())) continue;
    if (auto sent = SendAsAdministrator(world, msp_id, channel, update); !sent)
      return base::Wrap(sent.error(), "channel {}", channel);
    channels.push_back(channel);
  }
  if (auto committed = AwaitCommits(world, nodes); !committed) return std::unexpected(committed.error());
  return fmt::format("Revoked {} of {} at its CA{}{}", Printable(request.name), msp_id,
                     channels.empty() ? "" : " and in ", fmt::join(channels, ", "));
}

}  // namespace grapevine::app
