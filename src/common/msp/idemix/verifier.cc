// The symbols and the numbered conditions are those of docs/protocol/idemix.md#the-proof.
#include "msp/idemix/verifier.h"

#include <initializer_list>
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
  static constexpr std::uint32_t kNonRevocation = 17;
};
struct SignatureField {
  static constexpr std::uint32_t kC = 1, kSK = 2, kSN = 3, kNonce = 4;
};

// The OU and the role are disclosed, and the enrolment id and the revocation handle are hidden.
constexpr base::ByteView kDisclosure{"\1\1\0\0", 4};
constexpr std::size_t kHiddenAttributes = 2;

// A proof of knowledge: the verifier computes the prover's commitments t from the responses and the challenge c, and
// their hash must give c again.
class Challenge {
 public:
  // `name` is for the reasons. All arguments are borrowed.
  Challenge(const char* name, base::ByteView c, base::ByteView nonce) : name_(name), c_(c), nonce_(nonce) {}

  // Computes the next t, which is the sum of the responses' terms and of c times `challenged`.
  void AddCommitment(std::vector<G1::Term> responses, const G1& challenged) {
    responses.push_back({Scalar::Reduce(c_), challenged});
    const G1 t = G1::Sum(responses);
    commitments_ += HashedForm(t);
    // Fabric hashes a leftover of its arithmetic for a t at infinity. If that depends on c, no c can fit.
    if (t.is_infinity()) (challenged.is_infinity() ? is_undecided_ : is_impossible_) = true;
  }

  // Checks that c = H(H("sign", commitments, statement, message), nonce).
  Verdict Check(base::ByteView statement, std::array<base::ByteView, 2> message = {}) const {
    const bool is_reduced = IsSameNumber(c_, pairing::ToBytes(Scalar::Reduce(c_).words()));
    if (is_reduced && !is_impossible_) {
      if (is_undecided_) {
        return {Verdict::Kind::kUndecided,
                fmt::format("the Idemix {} has a sum at infinity, which no signer makes by accident", name_)};
      }
      const std::string h = HashModuloR({"sign", commitments_, statement, message[0], message[1]});
      if (IsSameNumber(c_, HashModuloR({h, HashedNonce(nonce_)}))) return {Verdict::Kind::kValid};
    }
    return {Verdict::Kind::kFalse, fmt::format("the Idemix {} does not hold under the issuer's key", name_)};
  }

 private:
  const char* name_;
  base::ByteView c_;
  base::ByteView nonce_;
  std::string commitments_;
  bool is_undecided_ = false;
  bool is_impossible_ = false;
};

struct Proof {
  DecodedMessage message;
  G1 a_prime;
  G1 a_bar;
  G1 b_prime;
  G1 pseudonym;  // N'
};

// Checks the conditions 1 to 4.
base::Result<Proof> ReadProof(base::ByteView encoded) {
  constexpr auto kInvalid = base::ErrorCode::kInvalid;
  GRAPEVINE_ASSIGN(auto&& message, DecodedMessage::Decode(MessageType::kProof, encoded));
  const auto a_prime = ReadG1(message.Message(ProofField::kAPrime));
  const auto a_bar = ReadG1(message.Message(ProofField::kABar));
  const auto b_prime = ReadG1(message.Message(ProofField::kBPrime));
  const auto pseudonym = ReadG1(message.Message(ProofField::kPseudonym));
  if (!a_prime || !a_bar || !b_prime || !pseudonym || !ReadG2(message.Message(ProofField::kEpochKey))) {
    return base::Fail(kInvalid, "one of its points is missing, or has a coordinate that is not 32 bytes long");
  }
  if (message.Elements(ProofField::kHidden, kHiddenAttributes + 1).size() != kHiddenAttributes) {
    return base::Fail(kInvalid, "it does not hide exactly {} attributes", kHiddenAttributes);
  }
  const auto non_revocation = message.Message(ProofField::kNonRevocation);
  if (!non_revocation) return base::Fail(kInvalid, "it has no proof of non-revocation");
  if (const std::int32_t algorithm = non_revocation->Number(1); algorithm != 0) {
    return base::Fail(kInvalid, "its revocation algorithm {} is unknown; expected 0, which is none", algorithm);
  }
  if (a_prime->is_infinity()) return base::Fail(kInvalid, "its point A' is infinity, or is off the curve");
  return Proof{std::move(message), *a_prime, *a_bar, *b_prime, *pseudonym};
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
  const Scalar a1(claims.role >= 1 && claims.role <= 3 ? 1U << claims.role : 1U);
  const G1::Term terms[] = {{a0, issuer.h_attributes[0]}, {a1, issuer.h_attributes[1]}};
  return G1::Generator() + G1::Sum(terms);
}

// Checks condition 6.
Verdict CheckKnowledge(const Issuer& issuer, const Claims& claims, const Proof& proof) {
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

base::Result<void> Verdict::InRequest() const {
  if (kind == Kind::kValid) return {};
  return base::Fail(kind == Kind::kMalformed ? base::ErrorCode::kInvalid : base::ErrorCode::kDenied, "{}", reason);
}

base::Result<G1> ReadPseudonym(base::ByteView joined) {
  constexpr std::size_t kBytes = 2 * pairing::kNumberBytes;
  if (joined.size() == kBytes) return G1At(joined);
  // Fabric 3.1.5 takes the prefix 04 of an uncompressed point for the missing byte. Fabric 2.5 refuses this length.
  if (joined.size() == kBytes - 1) return G1At('\x04' + std::string(joined));
  return base::Fail(base::ErrorCode::kInvalid, "its pseudonym has {} bytes; expected {}", joined.size(), kBytes);
}

Verdict VerifyProof(const Issuer& issuer, const Claims& claims, const G1& pseudonym) {
  const auto proof = ReadProof(claims.proof);
  if (!proof) return {Verdict::Kind::kMalformed, "the Idemix proof is malformed: " + proof.error().message};
  Verdict knowledge = CheckKnowledge(issuer, claims, *proof);  // It costs less than the pairings.
  if (knowledge.is_refused_by_fabric()) return knowledge;
  if (!IsSignedByIssuer(issuer, *proof)) {
    return {Verdict::Kind::kFalse, "the Idemix proof shows no credential that the issuer has signed"};
  }
  if (knowledge.kind == Verdict::Kind::kValid && !(proof->pseudonym - pseudonym).is_infinity()) {
    return {Verdict::Kind::kBorrowed, "the Idemix proof was made for another pseudonym"};
  }
  return knowledge;
}

Verdict VerifySignature(const Issuer& issuer, const G1& pseudonym, std::array<base::ByteView, 2> message,
                        base::ByteView signature) {
  if (signature.empty()) return {Verdict::Kind::kMalformed, "the Idemix signature is empty"};
  const auto fields = DecodedMessage::Decode(MessageType::kSignature, signature);
  if (!fields) return {Verdict::Kind::kMalformed, "the Idemix signature is malformed: " + fields.error().message};
  const auto s = [&](std::uint32_t field) { return Scalar::Reduce(fields->Bytes(field)); };
  Challenge challenge("signature", fields->Bytes(SignatureField::kC), fields->Bytes(SignatureField::kNonce));
  // t = sK Hs + sN Hr - c N
  challenge.AddCommitment({{s(SignatureField::kSK), issuer.h_secret}, {s(SignatureField::kSN), issuer.h_random}},
                          -pseudonym);
  return challenge.Check(HashedForm(pseudonym) + issuer.hash, message);
}

}  // namespace grapevine::msp::idemix
