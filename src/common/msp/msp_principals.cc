// Principals: the questions that policies ask about an identity.
#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "msp/idemix/member.h"
#include "msp/msp.h"
#include "msp/msp_principal.pb.h"
#include "msp/msp_state.h"
#include "msp/serialized_identity.h"
#include "wire/field_reader.h"

namespace grapevine::msp {
namespace {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;

// A message of up to three fields, each by its number: texts or bytes, and numbers. Not with the protobuf library,
// which refuses some that Go's accepts: any client that may define a chaincode can put them into its policy.
struct SmallMessage {
  std::array<ByteView, 4> bytes;
  std::array<std::int32_t, 4> numbers{};
};

// The first `texts` fields are texts.
Result<SmallMessage> ReadSmall(ByteView encoded, std::size_t texts, const char* type) {
  SmallMessage message;
  wire::FieldReader reader(encoded);
  bool is_text = true;
  while (reader.Next()) {
    const wire::Field& field = reader.field();
    if (field.number >= message.bytes.size()) continue;
    if (field.IsVarint(field.number)) message.numbers[field.number] = static_cast<std::int32_t>(field.integer);
    if (!field.IsBytes(field.number)) continue;
    message.bytes[field.number] = field.bytes;
    is_text = is_text && (field.number > texts || wire::IsUtf8(field.bytes));
  }
  if (reader.malformed() || !is_text) return Fail(ErrorCode::kDenied, "the principal is not a {}", type);
  return message;
}

// A common.MSPPrincipal.
struct Principal {
  std::int32_t classification = 0;
  ByteView content;
  std::size_t depth = 0;  // This many combined principals enclose it.
};

// No identity satisfies a combined principal that is deeper than this, or that has more parts which are not combined.
struct CombinedLimits {
  std::size_t depth;
  std::size_t parts;
};
constexpr CombinedLimits kX509CombinedLimits{.depth = 8, .parts = 1024};
constexpr CombinedLimits kIdemixCombinedLimits{.depth = 32, .parts = SIZE_MAX};

// Adds what a CombinedPrincipal consists of.
Result<void> AddParts(const Principal& combined, std::vector<Principal>& parts) {
  const std::size_t others = parts.size();
  wire::FieldReader reader(combined.content);
  while (reader.Next()) {
    if (!reader.field().IsBytes(1)) continue;
    GRAPEVINE_ASSIGN(const auto& part, ReadSmall(reader.field().bytes, 0, "CombinedPrincipal"));
    parts.push_back({part.numbers[1], part.bytes[2], combined.depth + 1});
  }
  if (reader.malformed()) return Fail(ErrorCode::kDenied, "the principal is not a CombinedPrincipal");
  if (parts.size() == others) return Fail(ErrorCode::kDenied, "the combined principal is empty");
  return {};
}

// What Msp::CheckPrincipal needs at hand for one identity.
class PrincipalCheck {
 public:
  PrincipalCheck(const Msp& msp, const Msp::State& state, const Identity& identity)
      : msp_(msp), state_(state), identity_(identity) {}

  Result<void> Check(const Principal& principal) const {
    if (principal.classification != ::common::MSPPrincipal::COMBINED) return CheckOne(principal);
    std::vector<Principal> all{principal};
    std::size_t parts = 0;
    while (!all.empty()) {
      const Principal one = all.back();
      all.pop_back();
      const bool is_combined = one.classification == ::common::MSPPrincipal::COMBINED;
      if (!is_combined && ++parts > limits().parts) {
        return Fail(ErrorCode::kDenied, "the combined principal has more than {} parts", limits().parts);
      }
      GRAPEVINE_TRY(is_combined ? TakeApart(one, all) : CheckOne(one));
    }
    return {};
  }

 private:
  const CombinedLimits& limits() const {
    return identity_.is_anonymous() ? kIdemixCombinedLimits : kX509CombinedLimits;
  }

  Result<void> CheckOne(const Principal& principal) const {
    switch (principal.classification) {
      case ::common::MSPPrincipal::ROLE:
        return CheckRole(principal.content);
      case ::common::MSPPrincipal::ORGANIZATION_UNIT:
        return CheckOrganizationUnit(principal.content);
      case ::common::MSPPrincipal::IDENTITY:
        return CheckIdentity(principal.content);
      case ::common::MSPPrincipal::ANONYMITY:
        return CheckAnonymity(principal.content);
      default:
        return Fail(ErrorCode::kDenied, "principal classification {} is unknown", principal.classification);
    }
  }

  Result<void> CheckMspId(ByteView msp_id) const {
    if (msp_id == identity_.msp_id()) return {};
    return Fail(ErrorCode::kDenied, "the identity is of MSP {}, not of {}", identity_.msp_id(), msp_id);
  }

  Result<void> CheckRole(ByteView bytes) const {
    GRAPEVINE_ASSIGN(const auto& role, ReadSmall(bytes, 1, "MSPRole"));
    GRAPEVINE_TRY(CheckMspId(role.bytes[1]));
    if (identity_.is_anonymous()) return CheckAnonymousRole(role.numbers[2]);
    switch (role.numbers[2]) {
      case ::common::MSPRole::MEMBER:
        return identity_.validation();
      case ::common::MSPRole::ADMIN:
        if (state_.IsAdministrator(*identity_.certificate())) return {};
        return state_.CheckNodeRole(identity_, state_.admin_ou, "admin");
      case ::common::MSPRole::CLIENT:
        return state_.CheckNodeRole(identity_, state_.client_ou, "client");
      case ::common::MSPRole::PEER:
        return state_.CheckNodeRole(identity_, state_.peer_ou, "peer");
      case ::common::MSPRole::ORDERER:
        return state_.CheckNodeRole(identity_, state_.orderer_ou, "orderer");
      default:
        return Fail(ErrorCode::kDenied, "role {} is unknown", role.numbers[2]);
    }
  }

  // Every member is a client, even an admin. None is a peer, whatever its credential says.
  Result<void> CheckAnonymousRole(std::int32_t role) const {
    const bool has_role = role == ::common::MSPRole::MEMBER ||
                          (role == ::common::MSPRole::ADMIN && identity_.idemix()->role == role) ||
                          (role == ::common::MSPRole::CLIENT && state_.version >= MspVersion::kV1_3);
    if (has_role) return {};
    return Fail(ErrorCode::kDenied, "the anonymous identity does not have role {}", role);
  }

  Result<void> CheckOrganizationUnit(ByteView bytes) const {
    GRAPEVINE_ASSIGN(const auto& unit, ReadSmall(bytes, 2, "OrganizationUnit"));
    GRAPEVINE_TRY(CheckMspId(unit.bytes[1]));
    if (!identity_.validation()) return identity_.validation();
    const ByteView certifiers = identity_.is_anonymous() ? ByteView() : unit.bytes[3];  // Idemix ignores them.
    const OrganizationalUnit wanted{std::string(unit.bytes[2]), std::string(certifiers)};
    if (std::ranges::find(identity_.organizational_units(), wanted) != identity_.organizational_units().end())
      return {};
    return Fail(ErrorCode::kDenied, "the identity has not the OU '{}' by the certifiers wanted", wanted.name);
  }

  Result<void> CheckIdentity(ByteView bytes) const {
    GRAPEVINE_ASSIGN(const auto& serialized, ParseSerializedIdentity(bytes));
    GRAPEVINE_TRY(CheckMspId(serialized.msp_id));
    if (identity_.is_anonymous()) {
      // An identity whose encoding is unknown may be the one wanted.
      const auto& digest = identity_.idemix()->digest;
      if (!digest || *digest == crypto::Sha256(bytes)) return {};
      return Fail(ErrorCode::kDenied, "the identity is not the one wanted");
    }
    GRAPEVINE_ASSIGN(const auto& wanted, msp_.Deserialize(serialized.id_bytes));
    if (wanted->certificate()->der() == identity_.certificate()->der()) return identity_.validation();
    return Fail(ErrorCode::kDenied, "the identity is not the one wanted");
  }

  Result<void> CheckAnonymity(ByteView bytes) const {
    GRAPEVINE_TRY(CheckVersion());
    GRAPEVINE_ASSIGN(const auto& anonymity, ReadSmall(bytes, 0, "MSPIdentityAnonymity"));
    if (identity_.is_anonymous()) {
      if (anonymity.numbers[1] == ::common::MSPIdentityAnonymity::ANONYMOUS) return {};
      return Fail(ErrorCode::kDenied, "Idemix identities are anonymous");
    }
    if (anonymity.numbers[1] == ::common::MSPIdentityAnonymity::NOMINAL) return {};
    return Fail(ErrorCode::kDenied, "X.509 identities are not anonymous");
  }

  Result<void> TakeApart(const Principal& combined, std::vector<Principal>& parts) const {
    GRAPEVINE_TRY(CheckVersion());
    if (combined.depth >= limits().depth) {
      return Fail(ErrorCode::kDenied, "combined principals are nested more than {} deep", limits().depth);
    }
    return AddParts(combined, parts);
  }

  Result<void> CheckVersion() const {
    if (state_.version >= MspVersion::kV1_3) return {};
    return Fail(ErrorCode::kDenied, "combined and anonymity principals need channel capability V1_3");
  }

  const Msp& msp_;
  const Msp::State& state_;
  const Identity& identity_;
};

}  // namespace

Result<void> Msp::CheckPrincipal(const Identity& identity, const ::common::MSPPrincipal& principal) const {
  if (identity.is_anonymous() != is_idemix()) {
    return Fail(ErrorCode::kDenied, "the identity is of another kind of MSP than {}", id());
  }
  // An anonymous identity needs a valid proof for every principal.
  if (identity.is_anonymous() && !identity.validation()) return identity.validation();
  return PrincipalCheck(*this, *state_, identity).Check({principal.principal_classification(), principal.principal()});
}

}  // namespace grapevine::msp
