#include "services/discovery/discovery_access.h"

#include "msp/msp_principal.pb.h"
#include "msp/serialized_identity.h"
#include "validation/known_identities.h"

namespace grapevine::services {

base::Result<void> CheckWriter(const msp::ChannelConfig& config, const msp::SignedData& request) {
  const auto signers = validation::SignersOfRequest(config.msp_manager(), request);
  auto allowed = config.policies().Get("/Channel/Application/Writers")->EvaluateSigners(signers);
  if (allowed) return allowed;
  // A policy does not say why a signature has not counted.
  const auto identity = validation::DeserializeKnown(config.msp_manager(), request.identity);
  base::Result<void> valid = identity ? (*identity)->validation() : std::unexpected(identity.error());
  if (valid && (*identity)->is_anonymous()) valid = (*identity)->Verify(request.data, request.signature);
  return valid ? allowed : base::Fail(base::ErrorCode::kDenied, "{}", valid.error().message);
}

base::Result<void> CheckOrganization(const msp::Msp& organization, const msp::SignedData& request, bool any_member) {
  GRAPEVINE_ASSIGN(const auto& parsed, msp::ParseSerializedIdentity(request.identity));
  if (parsed.msp_id != organization.id()) {
    return base::Fail(base::ErrorCode::kDenied, "the client is not of {}", organization.id());
  }
  GRAPEVINE_ASSIGN(const auto& identity, organization.Deserialize(parsed.id_bytes));
  common::MSPRole role;
  role.set_msp_identifier(organization.id());
  role.set_role(any_member ? common::MSPRole::MEMBER : common::MSPRole::ADMIN);
  common::MSPPrincipal principal;
  principal.set_principal(role.SerializeAsString());
  GRAPEVINE_TRY(organization.CheckPrincipal(*identity, principal));
  return identity->Verify(request.data, request.signature);
}

}  // namespace grapevine::services
