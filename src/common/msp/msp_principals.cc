// Principals: the questions that policies ask about an identity.
#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "msp/idemix.h"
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
};

// Adds what a CombinedPrincipal consists of.
Result<void> AddParts(ByteView combined, std::vector<Principal>& parts) {
  const std::size_t others = parts.size();
  wire::FieldReader reader(combined);
  while (reader.Next()) {
    if (!reader.field().IsBytes(1)) continue;
    const auto part = ReadSmall(reader.field().bytes, 0, "CombinedPrincipal");
    if (!part) return std::unexpected(part.error());
    parts.push_back({part->numbers[1], part->bytes[2]});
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

  // Combined principals nest as deep as their bytes allow.
  Result<void> Check(const Principal& principal) const {
    if (principal.classification != ::common::MSPPrincipal::COMBINED) return CheckOne(principal);
    std::vector<Principal> all{principal};
    while (!all.empty()) {
      const Principal one = all.back();
      all.pop_back();
      const bool is_combined = one.classification == ::common::MSPPrincipal::COMBINED;
      if (auto satisfied = is_combined ? TakeApart(one.content, all) : CheckOne(one); !satisfied) return satisfied;
    }
    return {};
  }

 private:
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
    const auto role = ReadSmall(bytes, 1, "MSPRole");
    if (!role) return std::unexpected(role.error());
    if (auto same = CheckMspId(role->bytes[1]); !same) return same;
    switch (role->numbers[2]) {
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
        return Fail(ErrorCode::kDenied, "role {} is unknown", role->numbers[2]);
    }
  }

  Result<void> CheckOrganizationUnit(ByteView bytes) const {
    const auto unit = ReadSmall(bytes, 2, "OrganizationUnit");
    if (!unit) return std::unexpected(unit.error());
    if (auto same = CheckMspId(unit->bytes[1]); !same) return same;
    if (!identity_.validation()) return identity_.validation();
    const OrganizationalUnit wanted{std::string(unit->bytes[2]), std::string(unit->bytes[3])};
    if (std::ranges::find(identity_.organizational_units(), wanted) != identity_.organizational_units().end())
      return {};
    return Fail(ErrorCode::kDenied, "the identity has not the OU '{}' by the certifiers wanted", wanted.name);
  }

  Result<void> CheckIdentity(ByteView bytes) const {
    const auto serialized = ParseSerializedIdentity(bytes);
    if (!serialized) return std::unexpected(serialized.error());
    if (auto same = CheckMspId(serialized->msp_id); !same) return same;
    const auto wanted = msp_.Deserialize(serialized->id_bytes);
    if (!wanted) return std::unexpected(wanted.error());
    if ((*wanted)->certificate()->der() == identity_.certificate()->der()) return identity_.validation();
    return Fail(ErrorCode::kDenied, "the identity is not the one wanted");
  }

  Result<void> CheckAnonymity(ByteView bytes) const {
    if (auto known = CheckVersion(); !known) return known;
    const auto anonymity = ReadSmall(bytes, 0, "MSPIdentityAnonymity");
    if (!anonymity) return std::unexpected(anonymity.error());
    if (anonymity->numbers[1] == ::common::MSPIdentityAnonymity::NOMINAL) return {};
    return Fail(ErrorCode::kDenied, "X.509 identities are not anonymous");
  }

  Result<void> TakeApart(ByteView combined, std::vector<Principal>& parts) const {
    if (auto known = CheckVersion(); !known) return known;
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

// An Idemix identity is anonymous, and is never a peer or an orderer.
bool MayIdemixSatisfyPart(ByteView msp_id, const Principal& principal) {
  const auto fields = ReadSmall(principal.content, 0, "principal");
  if (!fields) return false;
  switch (principal.classification) {
    case ::common::MSPPrincipal::ROLE:
      return fields->bytes[1] == msp_id && fields->numbers[2] >= ::common::MSPRole::MEMBER &&
             fields->numbers[2] <= ::common::MSPRole::CLIENT;
    case ::common::MSPPrincipal::ORGANIZATION_UNIT:
    case ::common::MSPPrincipal::IDENTITY:
      return fields->bytes[1] == msp_id;
    case ::common::MSPPrincipal::ANONYMITY:
      return fields->numbers[1] == ::common::MSPIdentityAnonymity::ANONYMOUS;
    default:
      return false;
  }
}

}  // namespace

bool MayIdemixSatisfy(const std::string& msp_id, const ::common::MSPPrincipal& principal) {
  std::vector<Principal> all{{principal.principal_classification(), principal.principal()}};
  while (!all.empty()) {
    const Principal one = all.back();
    all.pop_back();
    const bool is_combined = one.classification == ::common::MSPPrincipal::COMBINED;
    if (is_combined ? !AddParts(one.content, all) : !MayIdemixSatisfyPart(msp_id, one)) return false;
  }
  return true;
}

Result<void> Msp::CheckPrincipal(const Identity& identity, const ::common::MSPPrincipal& principal) const {
  return PrincipalCheck(*this, *state_, identity).Check({principal.principal_classification(), principal.principal()});
}

}  // namespace grapevine::msp
