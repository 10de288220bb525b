#include "msp/idemix/member.h"

#include <utility>
#include <vector>

#include "msp/idemix/claims.h"
#include "msp/idemix/encodings.h"
#include "msp/serialized_identity.h"

namespace grapevine::msp::idemix {
namespace {

Verdict WithoutIssuer(const Organization& organization) {
  return {Verdict::Kind::kUndecided, "the Idemix issuer's key fails its check: " + organization.issuer.error().message};
}

}  // namespace

Verdict Member::CheckSignature(std::array<base::ByteView, 2> message, base::ByteView signature) const {
  if (!organization->issuer) return WithoutIssuer(*organization);
  return VerifySignature(*organization->issuer, pseudonym, message, signature);
}

base::Result<IdentityPtr> DeserializeMember(const std::string& msp_id, std::shared_ptr<const Organization> organization,
                                            base::ByteView id_bytes) {
  GRAPEVINE_ASSIGN(const auto& claims, Claims::Read(id_bytes));
  Member member{.organization = std::move(organization), .role = claims.role, .role_name = claims.role_name()};
  const base::Result<Issuer>& issuer = member.organization->issuer;
  std::string coordinates;
  if (issuer) {
    GRAPEVINE_ASSIGN(const auto& pseudonym, ReadPseudonym(claims.pseudonym));
    coordinates = HashedForm(pseudonym).substr(1);
    member.pseudonym = pseudonym;
    member.digest = crypto::Sha256(SerializeIdentity(msp_id, claims.EncodeAgain(coordinates)));
    member.proof = VerifyProof(*issuer, claims, pseudonym);
  } else {
    member.proof = WithoutIssuer(*member.organization);
  }
  base::Result<void> validation = member.proof.InRequest();
  return std::make_shared<const Identity>(msp_id, std::make_shared<const Member>(std::move(member)),
                                          base::ToHex(coordinates), OrganizationalUnit{claims.unit, {}},
                                          std::move(validation));
}

IdentityPtr AsInBlock(IdentityPtr identity) {
  if (identity == nullptr || !identity->is_anonymous() || identity->validation()) return identity;
  if (identity->idemix()->proof.is_refused_by_fabric()) return identity;
  return std::make_shared<const Identity>(identity->msp_id(), identity->idemix(), identity->identifier(),
                                          identity->organizational_units().front(), base::Result<void>());
}

bool IsOfIdemixMsp(const MspManager& manager, base::ByteView serialized) {
  const auto identity = ParseSerializedIdentity(serialized);
  const Msp* const msp = identity ? manager.Find(identity->msp_id) : nullptr;
  return msp != nullptr && msp->is_idemix();
}

base::Result<void> RefuseAnonymous(const MspManager& manager, base::ByteView serialized) {
  if (!IsOfIdemixMsp(manager, serialized)) return {};
  return base::Fail(base::ErrorCode::kDenied, "its MSP uses Idemix, but peers and orderers need a certificate");
}

}  // namespace grapevine::msp::idemix
