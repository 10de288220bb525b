#include "msp/idemix/member.h"

#include <utility>

#include "msp/idemix/claims.h"
#include "msp/idemix/encodings.h"
#include "msp/idemix/verifier.h"
#include "msp/serialized_identity.h"

namespace grapevine::msp::idemix {
namespace {

base::Result<void> WithoutIssuer(const Organization& organization) {
  return base::Fail(base::ErrorCode::kDenied, "the organisation's Idemix key fails its check: {}",
                    organization.issuer.error().message);
}

}  // namespace

base::Result<void> Member::CheckSignature(std::array<base::ByteView, 2> message, base::ByteView signature) const {
  if (!organization->issuer) return WithoutIssuer(*organization);
  return VerifySignature(*organization->issuer, pseudonym, message, signature);
}

base::Result<IdentityPtr> DeserializeMember(const std::string& msp_id, std::shared_ptr<const Organization> organization,
                                            base::ByteView id_bytes) {
  GRAPEVINE_ASSIGN(const auto& claims, Claims::Read(id_bytes));
  Member member{.organization = std::move(organization), .role = claims.role, .role_name = claims.role_name()};
  const Organization& own = *member.organization;
  std::string identifier;
  if (own.issuer) {
    const auto pseudonym = G1At(claims.x, claims.y);
    if (!pseudonym) {
      return base::Fail(base::ErrorCode::kInvalid,
                        "its pseudonym is not a point of the curve, with coordinates of 32 bytes");
    }
    member.pseudonym = *pseudonym;
    member.digest = crypto::Sha256(SerializeIdentity(msp_id, claims.EncodeAgain()));
    identifier = base::ToHex(claims.x + claims.y);
  }
  base::Result<void> validation =
      own.issuer ? VerifyProof(*own.issuer, own.revocation.get(), claims, member.pseudonym) : WithoutIssuer(own);
  return std::make_shared<const Identity>(msp_id, std::make_shared<const Member>(std::move(member)),
                                          std::move(identifier), OrganizationalUnit{claims.unit, {}},
                                          std::move(validation));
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
