// The symbols and the numbered conditions are those of docs/protocol/idemix.md#the-proof.
#include "msp/idemix/verifier.h"

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <utility>
#include <vector>

#include "msp/idemix/encodings.h"
#include "msp/idemix/messages.h"

namespace grapevine::msp::idemix {
namespace {

using pairing::G1;
using pairing::Scalar;

// These are the fields of the messages Signature, which is the proof, and NymSignature.
struct ProofField {
  static constexpr std::uint32_t kAPrime = 1, kABar = 2, kBPrime = 3, kC = 4, kSK = 5, kSE = 6, kSR2 = 7, kSR3 = 8;
  static constexpr std::uint32_t kSS = 9, kHidden = 10, kNonce = 11, kPseudonym = 12, kSN = 13, kEpochKey = 14;
  static constexpr std::uint32_t kEpochSignature = 15, kEpoch = 16, kNonRevocation = 17;
};
struct SignatureField {
  static constexpr std::uint32_t kC = 1, kSK = 2, kSN = 3, kNonce = 4;
};

// The OU and the role are disclosed, and the enrolment id and the revocation handle are hidden.
constexpr base::ByteView kDisclosure{"\1\1\0\0", 4};
constexpr std::size_t kHiddenAttributes = 2;

constexpr char kNotScalars[] = "one of its numbers does not have 32 bytes, or is not below the order of the curve";

bool HasScalars(const DecodedMessage& message, std::initializer_list<std::uint32_t> fields) {
  return std::ranges::all_of(fields, [&](std::uint32_t field) { return ReadScalar(message.Bytes(field)).has_value(); });
}

// A proof of knowledge: the verifier computes the prover's commitments t from the responses and the challenge c, and
// their hash must give c again.
class Challenge {
 public:
  // `name` is for the reason. All arguments are borrowed.
  Challenge(const char* name, base::ByteView c, base::ByteView nonce) : name_(name), c_(c), nonce_(nonce) {}

  // Computes the next t, which is the sum of the responses' terms and of c times `challenged`.
  void AddCommitment(std::vector<G1::Term> responses, const G1& challenged) {
    responses.push_back({Scalar::Reduce(c_), challenged});
    commitments_ += HashedForm(G1::Sum(responses));
  }

  // Checks that c = H(H("sign", commitments, statement, message), nonce).
  base::Result<void> Check(base::ByteView statement, std::array<base::ByteView, 2> message = {}) const {
    const std::string h = HashModuloR({"sign", commitments_, statement, message[0], message[1]});
    if (c_ == HashModuloR({h, nonce_})) return {};
    return base::Fail(base::ErrorCode::kDenied, "the Idemix {} does not hold under the issuer's key", name_);
  }

 private:
  const char* name_;
  base::ByteView c_;
  base::ByteView nonce_;
  std::string commitments_;
};

struct Proof {
  DecodedMessage message;
  G1 a_prime;
  G1 a_bar;
  G1 b_prime;
  G1 pseudonym;  // N'
  DecodedMessage epoch_key;
};

// Checks the conditions 1 and 2.
base::Result<Proof> ReadProof(base::ByteView encoded) {
  constexpr auto kInvalid = base::ErrorCode::kInvalid;
  GRAPEVINE_ASSIGN(auto&& message, DecodedMessage::Decode(MessageType::kProof, encoded));
  const auto a_prime = ReadG1(message.Message(ProofField::kAPrime));
  const auto a_bar = ReadG1(message.Message(ProofField::kABar));
  const auto b_prime = ReadG1(message.Message(ProofField::kBPrime));
  const auto pseudonym = ReadG1(message.Message(ProofField::kPseudonym));
  auto epoch_key = message.Message(ProofField::kEpochKey);
  if (!a_prime || !a_bar || !b_prime || !pseudonym || !epoch_key || !ReadG2(epoch_key)) {
    return base::Fail(kInvalid, "one of its points is missing, or is not in its group, with coordinates of 32 bytes");
  }
  const auto hidden = message.Elements(ProofField::kHidden, kHiddenAttributes + 1);
  if (hidden.size() != kHiddenAttributes) {
    return base::Fail(kInvalid, "it does not hide exactly {} attributes", kHiddenAttributes);
  }
  if (!ReadScalar(hidden[0]) || !ReadScalar(hidden[1]) ||
      !HasScalars(message, {ProofField::kC, ProofField::kSK, ProofField::kSE, ProofField::kSR2, ProofField::kSR3,
                            ProofField::kSS, ProofField::kSN, ProofField::kNonce})) {
    return base::Fail(kInvalid, "{}", kNotScalars);
  }
  const auto non_revocation = message.Message(ProofField::kNonRevocation);
  if (!non_revocation) return base::Fail(kInvalid, "it has no proof of non-revocation");
  if (const std::int64_t algorithm = non_revocation->Number(1); algorithm != 0) {
    return base::Fail(kInvalid, "its revocation algorithm {} is unknown; expected 0, which is none", algorithm);
  }
  return Proof{std::move(message), *a_prime, *a_bar, *b_prime, *pseudonym, std::move(*epoch_key)};
}

// Checks condition 5, e(W, A') = e(g2, A-bar), as e(W, A') e(g2, -A-bar) = 1.
bool IsSignedByIssuer(const Issuer& issuer, const Proof& proof) {
  const pairing::PairingArguments pairings[] = {{&issuer.w, proof.a_prime},
                                                {&pairing::MillerLines::OfGenerator(), -proof.a_bar}};
  return pairing::PairingProduct(pairings) == pairing::Fp12::One();
}

// Returns D = g1 + a0 H0 + a1 H1. A credential has one bit for each role.
G1 DisclosedPoint(const Issuer& issuer, const Claims& claims) {
  const Scalar a0 = Scalar::Reduce(HashModuloR({claims.unit}));
  const Scalar a1(1U << claims.role);
  const G1::Term terms[] = {{a0, issuer.h_attributes[0]}, {a1, issuer.h_attributes[1]}};
  return G1::Generator() + G1::Sum(terms);
}

// Checks condition 6.
base::Result<void> CheckKnowledge(const Issuer& issuer, const Claims& claims, const Proof& proof) {
  const DecodedMessage& message = proof.message;
  const auto s = [&](std::uint32_t field) { return Scalar::Reduce(message.Bytes(field)); };
  const auto hidden = message.Elements(ProofField::kHidden, kHiddenAttributes);
  const G1& hs = issuer.h_secret;
  const G1& hr = issuer.h_random;
  Challenge challenge("proof", message.Bytes(ProofField::kC), message.Bytes(ProofField::kNonce));
  // t1 = sE A' + sR2 Hr - c (A-bar - B')
  challenge.AddCommitment({{s(ProofField::kSE), proof.a_prime}, {s(ProofField::kSR2), hr}},
                          proof.b_prime - proof.a_bar);
  // t2 = sS Hr + sR3 B' + sK Hs + s2 H2 + s3 H3 + c D
  challenge.AddCommitment({{s(ProofField::kSS), hr},
                           {s(ProofField::kSR3), proof.b_prime},
                           {s(ProofField::kSK), hs},
                           {Scalar::Reduce(hidden[0]), issuer.h_attributes[2]},
                           {Scalar::Reduce(hidden[1]), issuer.h_attributes[3]}},
                          DisclosedPoint(issuer, claims));
  // t3 = sK Hs + sN Hr - c N'
  challenge.AddCommitment({{s(ProofField::kSK), hs}, {s(ProofField::kSN), hr}}, -proof.pseudonym);
  return challenge.Check(HashedForm(proof.a_prime) + HashedForm(proof.a_bar) + HashedForm(proof.b_prime) +
                         HashedForm(proof.pseudonym) + issuer.hash + std::string(kDisclosure));
}

}  // namespace

// The cheap conditions come first.
base::Result<void> VerifyProof(const Issuer& issuer, const Revocation* revocation, const Claims& claims,
                               const G1& pseudonym) {
  const auto proof = ReadProof(claims.proof);
  if (!proof) return base::Wrap(proof.error(), "the Idemix proof is malformed");
  if (!(proof->pseudonym - pseudonym).is_infinity()) {
    return base::Fail(base::ErrorCode::kInvalid, "the Idemix proof was made for another pseudonym");
  }
  if (revocation != nullptr) {
    GRAPEVINE_TRY(revocation->Check({.epoch = proof->message.Number(ProofField::kEpoch),
                                     .epoch_key = proof->epoch_key.encoded(),
                                     .signature = proof->message.Bytes(ProofField::kEpochSignature)}));
  }
  GRAPEVINE_TRY(CheckKnowledge(issuer, claims, *proof));
  if (IsSignedByIssuer(issuer, *proof)) return {};
  return base::Fail(base::ErrorCode::kDenied, "the Idemix proof shows no credential that the issuer has signed");
}

base::Result<void> VerifySignature(const Issuer& issuer, const G1& pseudonym, std::array<base::ByteView, 2> message,
                                   base::ByteView signature) {
  const auto fields = DecodedMessage::Decode(MessageType::kSignature, signature);
  if (!fields) return base::Wrap(fields.error(), "the Idemix signature is malformed");
  if (!HasScalars(*fields, {SignatureField::kC, SignatureField::kSK, SignatureField::kSN, SignatureField::kNonce})) {
    return base::Fail(base::ErrorCode::kInvalid, "the Idemix signature is malformed: {}", kNotScalars);
  }
  const auto s = [&](std::uint32_t field) { return Scalar::Reduce(fields->Bytes(field)); };
  Challenge challenge("signature", fields->Bytes(SignatureField::kC), fields->Bytes(SignatureField::kNonce));
  // t = sK Hs + sN Hr - c N
  challenge.AddCommitment({{s(SignatureField::kSK), issuer.h_secret}, {s(SignatureField::kSN), issuer.h_random}},
                          -pseudonym);
  return challenge.Check(HashedForm(pseudonym) + issuer.hash, message);
}

}  // namespace grapevine::msp::idemix
