#include "msp/idemix/issuer.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>
#include <vector>

#include "msp/idemix/encodings.h"
#include "msp/idemix/messages.h"

namespace grapevine::msp::idemix {
namespace {

// These are the fields of IssuerPublicKey.
struct KeyField {
  static constexpr std::uint32_t kAttributeNames = 1, kHs = 2, kHr = 3, kAttributes = 4, kW = 5, kU = 6, kV = 7;
  static constexpr std::uint32_t kChallenge = 8, kResponse = 9, kHash = 10;
};

constexpr std::array<base::ByteView, 4> kAttributeNames = {"OU", "Role", "EnrollmentID", "RevocationHandle"};

// The issuer shows that W = x g2 and V = x U for one secret x.
bool ProvesItsSecret(const DecodedMessage& key, const pairing::G2& w, const pairing::G1& u, const pairing::G1& v) {
  using pairing::G1;
  using pairing::G2;
  const auto c = pairing::Scalar::Reduce(key.Bytes(KeyField::kChallenge));
  const auto s = pairing::Scalar::Reduce(key.Bytes(KeyField::kResponse));
  const G2 g2 = G2::Generator();
  const G2 t1 = G2::Sum(std::array<G2::Term, 2>{{{s, g2}, {c, -w}}});
  const G1 t2 = G1::Sum(std::array<G1::Term, 2>{{{s, u}, {c, -v}}});
  return IsSameNumber(key.Bytes(KeyField::kChallenge), HashModuloR({HashedForm(t1), HashedForm(t2), HashedForm(g2),
                                                                    HashedForm(u), HashedForm(w), HashedForm(v)}));
}

}  // namespace

base::Result<Issuer> Issuer::Read(base::ByteView encoded) {
  const auto fail = [](const char* reason) { return base::Fail(base::ErrorCode::kInvalid, "{}", reason); };
  GRAPEVINE_ASSIGN(const auto& key, DecodedMessage::Decode(MessageType::kIssuerKey, encoded));
  if (!std::ranges::equal(key.Elements(KeyField::kAttributeNames, kAttributeNames.size() + 1), kAttributeNames)) {
    return fail("its attributes are not OU, Role, EnrollmentID and RevocationHandle");
  }
  const auto hs = ReadG1(key.Message(KeyField::kHs));
  const auto hr = ReadG1(key.Message(KeyField::kHr));
  const auto w = ReadG2(key.Message(KeyField::kW));
  const auto u = ReadG1(key.Message(KeyField::kU));
  const auto v = ReadG1(key.Message(KeyField::kV));
  std::vector<std::optional<pairing::G1>> h;
  for (const DecodedMessage& point : key.Messages(KeyField::kAttributes, std::numeric_limits<std::size_t>::max())) {
    h.push_back(ReadG1(point));
  }
  const bool has_attributes =
      h.size() >= kAttributeNames.size() && std::ranges::all_of(h, [](const auto& one) { return one.has_value(); });
  if (!hs || !hr || !w || !u || !v || !has_attributes || u->is_infinity()) {
    return fail("one of its points is missing, or is not of the curve FP256BN");
  }
  // Fabric does not ask this, but its arithmetic presumes it. For another W its verdicts cannot be predicted.
  if (!w->IsInSubgroup()) return fail("its point W is not in G2");
  if (!ProvesItsSecret(key, *w, *u, *v)) return fail("its proof does not hold on the curve FP256BN");
  return Issuer{.h_secret = *hs,
                .h_random = *hr,
                .h_attributes = {*h[0], *h[1], *h[2], *h[3]},
                .w = pairing::MillerLines(*w),
                .hash = HashModuloR({key.Without(KeyField::kHash).encoded()})};
}

}  // namespace grapevine::msp::idemix
