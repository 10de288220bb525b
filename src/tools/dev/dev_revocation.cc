#include "dev/dev_revocation.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "client/client_connection.h"
#include "client/printable.h"
#include "common/configtx.pb.h"
#include "dev/control/cut_blocks.h"
#include "dev/dev_files.h"
#include "reconfig/broadcast.h"
#include "reconfig/organization_edits.h"
#include "reconfig/update.h"

namespace grapevine::tools {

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
  GRAPEVINE_ASSIGN(const auto& named, FindDevOrganization(world.plan, request.organization));
  std::vector<RevokedUser> found;
  for (const DevOrganization& organization : world.plan.organizations) {
    if (!request.organization.empty() && &organization != named) continue;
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
    GRAPEVINE_ASSIGN(const auto& authority, authorities.Open(organization));
    if (!user.certificate.empty() || authority->registry().Find(user.id) != nullptr) found.push_back(std::move(user));
  }
  if (found.size() == 1) return found.front();
  if (found.empty()) return Fail(ErrorCode::kNotFound, "there is no user '{}'", Printable(request.name));
  return Fail(ErrorCode::kInvalid, "several organisations have a user '{}': add --org", Printable(request.name));
}

Result<common::ConfigGroup> ReadNewestConfiguration(Waiter& waiter, ordering::Chain* chain) {
  if (chain == nullptr) return Fail(ErrorCode::kUnavailable, "the orderer has left it");
  GRAPEVINE_ASSIGN(const auto& bytes, waiter.For<base::Bytes>(
                                          [&](auto done) { return chain->Read(chain->last_config(), std::move(done)); },
                                          kRevocationTimeout, "the configuration"));
  GRAPEVINE_ASSIGN(const auto& rules, ordering::RulesOfBlock(bytes));
  return rules->tree.channel_group();
}

Result<void> SendAsAdministrator(const DevWorld& world, const std::string& msp_id, reconfig::SignedUpdate update) {
  const testnet::Member& member = world.keys.organizations.at(msp_id).admin();
  GRAPEVINE_ASSIGN(auto&& key, crypto::PrivateKey::FromPem(member.key.PrivatePem()));
  const ClientUser admin(member.SerializedIdentity().ToString(), std::move(key));
  const auto added = reconfig::AddSignature(update.envelope, admin);
  GRAPEVINE_ASSIGN(const auto& envelope, added ? reconfig::WrapUpdate(update, admin) : std::unexpected(added.error()));
  const DevNode& node = world.plan.orderer();
  const auto connection = ClientConnection::Dial(
      world.waiter, world.workers,
      {.address = world.plan.Address(node.port),
       .root_file = world.plan.has_tls ? world.layout.TlsRoot(world.plan.organization(node.msp_id)) : ""});
  return connection ? reconfig::Broadcast(**connection, envelope) : std::unexpected(connection.error());
}

}  // namespace

Result<std::string> RevokeDevUser(const DevWorld& world, DevAuthorities& authorities, DevNodes& nodes,
                                  const DevUserRequest& request) {
  GRAPEVINE_ASSIGN(const auto& user, FindUserToRevoke(world, authorities, request));
  const std::string& msp_id = user.organization->msp_id;
  GRAPEVINE_ASSIGN(const auto& authority, authorities.Open(*user.organization));
  GRAPEVINE_ASSIGN(auto&& list, authority->RevokeUser(user.id, user.certificate, world.waiter.loop().WallNow()));
  const base::Handle hurry = nodes.Hurry();
  std::vector<std::string> channels;
  for (const std::string& channel : nodes.orderer()->Channels()) {
    const auto current = ReadNewestConfiguration(world.waiter, nodes.orderer()->FindChain(channel));
    if (!current) return base::Wrap(current.error(), "channel {}", channel);
    if (!reconfig::ListMsps(*current).contains(msp_id)) continue;
    reconfig::Draft draft{*current};
    auto done = reconfig::AddRevocationLists(draft, msp_id, list);
    const reconfig::SignedUpdate update = reconfig::ComputeUpdate(channel, *current, draft.channel);
    if (done && update.content.has_write_set()) done = SendAsAdministrator(world, msp_id, update);
    if (!done) return base::Wrap(done.error(), "channel {}", channel);
    channels.push_back(channel);
  }
  GRAPEVINE_TRY(AwaitCommits(world, nodes));
  return fmt::format("Revoked {} of {} at its CA{}{}", Printable(request.name), msp_id,
                     channels.empty() ? "" : " and in ", fmt::join(channels, ", "));
}

}  // namespace grapevine::tools
