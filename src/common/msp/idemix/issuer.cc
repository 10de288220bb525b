#include "msp/idemix/issuer.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>
#include <set>
#include <utility>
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
constexpr std::size_t kIssuerBases = 2 + kAttributeNames.size();

// The issuer shows that W = x g2 and V = x U for one secret x.
bool ProvesItsSecret(const DecodedMessage& key, const pairing::G2& w, const pairing::G1& u, const pairing::G1& v) {
  using pairing::G1;
  using pairing::G2;
  const auto c = pairing::Scalar::Reduce(key.Bytes(KeyField::kChallenge));
  const auto s = pairing::Scalar::Reduce(key.Bytes(KeyField::kResponse));
  const G2 g2 = G2::Generator();
  const G2 t1 = G2::Sum(std::array<G2::Term, 2>{{{s, g2}, {c, -w}}});
  const G1 t2 = G1::Sum(std::array<G1::Term, 2>{{{s, u}, {c, -v}}});
  const std::string hash =
      HashModuloR({HashedForm(t1), HashedForm(t2), HashedForm(g2), HashedForm(u), HashedForm(w), HashedForm(v)});
  // Older releases take a challenge of any length, but none that is not below r.
  const auto number = [](base::ByteView bytes) {
    return bytes.substr(std::min(bytes.find_first_not_of('\0'), bytes.size()));
  };
  return number(key.Bytes(KeyField::kChallenge)) == number(hash);
}

// Returns Hs, Hr and the attributes' points, or nothing if one lacks a coordinate of 32 bytes. A point that is off the
// curve counts as infinity, as in older releases.
std::vector<pairing::G1> ReadIssuerBases(const DecodedMessage& key) {
  std::vector<std::optional<DecodedMessage>> encoded{key.Message(KeyField::kHs), key.Message(KeyField::kHr)};
  for (DecodedMessage& point : key.Messages(KeyField::kAttributes, std::numeric_limits<std::size_t>::max())) {
    encoded.emplace_back(std::move(point));
  }
  std::vector<pairing::G1> bases;
  for (const std::optional<DecodedMessage>& point : encoded) {
    if (!point || point->Bytes(1).size() != pairing::kNumberBytes || point->Bytes(2).size() != pairing::kNumberBytes)
      return {};
    bases.push_back(ReadG1(point).value_or(pairing::G1()));
  }
  return bases;
}

const char* FlawOfIssuerKey(const DecodedMessage& key, const std::vector<pairing::G1>& bases) {
  if (bases.size() > kIssuerBases) return "its key has more points than attributes";
  std::set<std::string> distinct;
  for (const pairing::G1& point : bases) {
    if (point.is_infinity()) return "a point of its key is off the curve";
    if (!distinct.insert(HashedForm(point)).second) return "two points of its key are equal";
  }
  const bool is_canonical = ReadScalar(key.Bytes(KeyField::kChallenge)) && ReadScalar(key.Bytes(KeyField::kResponse));
  return is_canonical ? "" : "a number in its key's proof is not 32 bytes below the order of the curve";
}

}  // namespace

base::Result<Issuer> Issuer::Read(base::ByteView encoded) {
  const auto fail = [](const char* reason) { return base::Fail(base::ErrorCode::kInvalid, "{}", reason); };
  GRAPEVINE_ASSIGN(const auto& key, DecodedMessage::Decode(MessageType::kIssuerKey, encoded));
  if (!std::ranges::equal(key.Elements(KeyField::kAttributeNames, kAttributeNames.size() + 1), kAttributeNames)) {
    return fail("its attributes are not OU, Role, EnrollmentID and RevocationHandle");
  }
  const std::vector<pairing::G1> bases = ReadIssuerBases(key);
  const auto w = ReadG2(key.Message(KeyField::kW));
  const auto u = ReadG1(key.Message(KeyField::kU));
  const auto v = ReadG1(key.Message(KeyField::kV));
  if (bases.size() < kIssuerBases || !w || !u || !v) {
    return fail("one of its points is missing, or is not of the curve FP256BN");
  }
  if (!ProvesItsSecret(key, *w, *u, *v)) return fail("its proof does not hold on the curve FP256BN");
  return Issuer{.h_secret = bases[0],
                .h_random = bases[1],
                .h_attributes = {bases[2], bases[3], bases[4], bases[5]},
                .w = pairing::MillerLines(*w),
                .hash = HashModuloR({key.Without(KeyField::kHash).encoded()}),
                .flaw = FlawOfIssuerKey(key, bases)};
}

}  // namespace grapevine::msp::idemix
