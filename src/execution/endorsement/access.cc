#include "endorsement/access.h"

#include "base/access_table.h"
#include "msp/msp_principal.pb.h"
#include "msp/serialized_identity.h"
#include "validation/known_identities.h"

namespace grapevine::endorsement {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// Returns the signer of a request that satisfies the policy at this path.
Result<msp::IdentityPtr> FindSigner(const msp::ChannelConfig& config, const std::string& policy,
                                    const msp::SignedData& request, const msp::IdentityPtr& known) {
  auto identity = known != nullptr ? known : validation::DeserializeKnown(config.msp_manager(), request.identity);
  if (!identity) return identity;
  const auto signers = msp::AcceptedSigners([&](const base::Bytes&) { return identity; }, std::span(&request, 1));
  const auto allowed = config.policies().Get(policy)->EvaluateSigners(signers);
  if (allowed) return identity;
  if (!(*identity)->is_anonymous()) return std::unexpected(allowed.error());
  // A policy does not say why a signer has not counted.
  Result<void> good = (*identity)->validation();
  if (good && signers.empty()) good = (*identity)->Verify(request.data, request.signature);
  return good ? std::unexpected(allowed.error()) : Fail(ErrorCode::kDenied, "{}", good.error().message);
}

}  // namespace

std::string PolicyOf(const msp::ChannelConfig& config, const std::string& resource) {
  const std::string application = "/Channel/Application/";
  const auto acl = config.acls().find(resource);
  if (acl == config.acls().end() || acl->second.empty()) {
    const base::AclResource* const listed = base::FindAclResource(resource);
    return listed != nullptr ? application + std::string(listed->default_policy) : std::string();
  }
  return acl->second.starts_with('/') ? acl->second : application + acl->second;
}

Result<void> CheckAccess(const msp::ChannelConfig& config, const std::string& resource,
                         std::span<const msp::IdentityPtr> signers) {
  const std::string path = PolicyOf(config, resource);
  const auto allowed = config.policies().Get(path)->EvaluateSigners(signers);
  if (allowed) return {};
  if (const auto acl = config.acls().find(resource); acl != config.acls().end() && !acl->second.empty()) {
    return Fail(ErrorCode::kDenied, "failed evaluating policy on signed data during check policy [{}]: [{}]",
                acl->second, allowed.error().message);
  }
  return Fail(ErrorCode::kDenied,
              "Failed evaluating policy on signed data during check policy on channel [{}] with policy [{}]: [{}]",
              config.channel_id(), path, allowed.error().message);
}

Result<base::WallTime> CheckPolicy(const msp::ChannelConfig& config, const std::string& policy,
                                   const msp::SignedData& request) {
  GRAPEVINE_ASSIGN(const auto& signer, FindSigner(config, policy, request, nullptr));
  return signer->not_after();
}

Result<msp::IdentityPtr> FindPermitted(const msp::ChannelConfig& config, const std::string& resource,
                                       const msp::SignedData& request, const msp::IdentityPtr& known) {
  const std::string path = PolicyOf(config, resource);
  auto signer = FindSigner(config, path, request, known);
  return signer ? signer : base::Wrap(signer.error(), "{} needs {}", resource, path);
}

Result<base::WallTime> CheckAccess(const msp::ChannelConfig& config, const std::string& resource,
                                   const msp::SignedData& request) {
  const std::string path = PolicyOf(config, resource);
  auto allowed = CheckPolicy(config, path, request);
  return allowed ? allowed : base::Wrap(allowed.error(), "{} needs {}", resource, path);
}

Result<msp::IdentityPtr> FindMember(const msp::Msp& organization, base::ByteView identity) {
  GRAPEVINE_ASSIGN(const auto& parsed, msp::ParseSerializedIdentity(identity));
  if (parsed.msp_id == organization.id()) return organization.Deserialize(parsed.id_bytes);
  return Fail(ErrorCode::kDenied, "expected MSP ID {}, received {}", organization.id(), parsed.msp_id);
}

Result<void> CheckAdmin(const msp::Msp& organization, base::ByteView identity, SignedPart part) {
  const bool is_proposal = part == SignedPart::kProposal;
  constexpr char kWhere[] = "during channelless check policy with policy [Admins]";
  const auto admin = FindMember(organization, identity);
  if (!admin) {
    return Fail(ErrorCode::kDenied, "{} {}: [{}]",
                is_proposal ? "Failed deserializing proposal creator" : "failed deserializing signed data identity",
                kWhere, admin.error().message);
  }
  ::common::MSPRole role;
  role.set_msp_identifier(organization.id());
  role.set_role(::common::MSPRole::ADMIN);
  ::common::MSPPrincipal principal;
  principal.set_principal_classification(::common::MSPPrincipal::ROLE);
  principal.set_principal(role.SerializeAsString());
  if (organization.CheckPrincipal(**admin, principal)) return {};
  return Fail(
      ErrorCode::kDenied,
      "{0} satisfies local MSP principal {1}: [The identity is not an admin under this MSP [{2}]: The identity does "
      "not "
      "contain OU [ADMIN], MSP: [{2}]]",
      is_proposal ? "Failed verifying that proposal's creator" : "failed verifying that the signed data identity",
      kWhere, organization.id());
}

}  // namespace grapevine::endorsement
