// The parts of Msp that read and describe an Idemix organisation (docs/protocol/idemix.md#the-definition).
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "msp/idemix/member.h"
#include "msp/msp.h"
#include "msp/msp_state.h"
#include "wire/flat_message.h"

namespace grapevine::msp {
namespace {

// These are the fields of IdemixMSPConfig.
struct IdemixField {
  static constexpr std::uint32_t kIssuerKey = 2, kRevocationKey = 4, kEpoch = 5, kCurve = 6, kSchema = 7;
};

constexpr base::ByteView kIdemixCurve = "FP256BN_AMCL";

struct IdemixDefinitionFields {
  explicit IdemixDefinitionFields(base::ByteView config)
      : fields(wire::ReadFlat(config).value_or(wire::FlatMessage())),
        has_valid_texts(wire::ReadFlat(config, {IdemixField::kCurve, IdemixField::kSchema}).has_value()) {}

  std::int64_t epoch() const { return static_cast<std::int64_t>(fields.integers[IdemixField::kEpoch]); }

  // Returns nothing if the curve is the one that this program has.
  std::string OtherCurve() const {
    constexpr std::size_t kMaxShownBytes = 40;
    const base::ByteView curve = fields.bytes[IdemixField::kCurve];
    if (curve.empty() || curve == kIdemixCurve) return {};
    return fmt::format("its curve_id is {:?} and not {}", curve.substr(0, kMaxShownBytes), kIdemixCurve);
  }

  // Returns why Fabric 3.1.6 refuses the definition, or nothing. No key is valid on two curves.
  std::string WhyOutdated(const idemix::Issuer& issuer) const {
    if (std::string other = OtherCurve(); !other.empty()) return other + ", which is the curve of its key";
    if (epoch() < 0) return "its epoch is negative";
    if (!has_valid_texts) return "one of its texts is not UTF-8";
    return issuer.flaw;
  }

  wire::FlatMessage fields;
  bool has_valid_texts;
};

}  // namespace

MspPtr Msp::CreateIdemix(std::string id, base::ByteView config, MspVersion version) {
  const IdemixDefinitionFields definition(config);
  idemix::Organization organization{.issuer = idemix::Issuer::Read(definition.fields.bytes[IdemixField::kIssuerKey]),
                                    .digest = crypto::Sha256(config)};
  auto revocation_key = idemix::ReadRevocationKey(definition.fields.bytes[IdemixField::kRevocationKey]);
  if (organization.issuer && !revocation_key) {
    organization.issuer = std::unexpected(revocation_key.error());
  } else if (const std::string curve = definition.OtherCurve(); !organization.issuer && !curve.empty()) {
    organization.issuer = base::Fail(base::ErrorCode::kInvalid, "{}, the only one that this program has", curve);
  }
  auto state = std::make_unique<State>();
  if (!organization.issuer) {
    state->troubles.push_back(
        fmt::format("its Idemix key fails its check ({}), so validation stops at its members' next transaction; keep a "
                    "Fabric peer for this channel, unless they submit nothing",
                    organization.issuer.error().message));
  } else if (const std::string reason = definition.WhyOutdated(*organization.issuer); !reason.empty()) {
    state->troubles.push_back(
        fmt::format("only Fabric 3.1.5 and earlier releases load its Idemix definition ({}), and like them this peer "
                    "checks neither epoch nor revocation key; correct it before a node of the channel runs 3.1.6",
                    reason));
  } else {
    organization.revocation =
        std::make_unique<const idemix::Revocation>(std::move(*revocation_key), definition.epoch());
  }
  state->id = std::move(id);
  state->version = version;
  state->idemix_organization = std::make_shared<const idemix::Organization>(std::move(organization));
  return MspPtr(new Msp(std::move(state)));
}

base::Result<void> Msp::CheckIssuerKey() const {
  if (!is_idemix() || state_->idemix_organization->issuer) return {};
  return std::unexpected(state_->idemix_organization->issuer.error());
}

base::ByteView Msp::issuer_hash() const {
  if (!is_idemix() || !state_->idemix_organization->issuer) return {};
  return state_->idemix_organization->digest.view();
}

}  // namespace grapevine::msp
