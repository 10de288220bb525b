#include "msp/idemix/revocation.h"

#include <optional>
#include <string>

#include "crypto/der.h"
#include "msp/der.h"
#include "msp/der_reader.h"
#include "msp/pem.h"
#include "wire/field_writer.h"

namespace grapevine::msp::idemix {
namespace {

// These are the fields of CredentialRevocationInformation that are signed. The algorithm is 0, and so is left out.
struct StatementField {
  static constexpr std::uint32_t kEpoch = 1, kEpochKey = 2;
};

// Returns the signature in its canonical form, with a low s. Unlike the signature of a message, it may have a high s,
// and no bytes may follow it.
std::optional<std::string> CanonicalEpochSignature(base::ByteView signature, crypto::KeyAlgorithm algorithm) {
  base::ByteView rest = signature;
  auto numbers = crypto::ParseEcdsaSignature(signature, crypto::TrailingBytes::kTolerated);
  if (!numbers || !TakeDer(rest) || !rest.empty()) return std::nullopt;
  auto low = crypto::LowerS(numbers->s, algorithm);
  if (!low) return std::nullopt;
  numbers->s = std::move(*low);
  return crypto::EncodeEcdsaSignature(*numbers);
}

}  // namespace

// Go ignores further elements in the key's sequences, and OpenSSL does not, so the key is encoded again.
base::Result<crypto::PublicKey> ReadRevocationKey(base::ByteView pem) {
  const auto block = DecodePem(pem);
  if (!block) return base::Fail(base::ErrorCode::kInvalid, "the revocation key is missing, or is not PEM");
  DerStatus status{.dialect = DerDialect::kGeneral};
  DerReader fields = DerReader(block->content, status).Enter();
  const AlgorithmIdentifier algorithm = fields.Algorithm();
  const std::string point = fields.RightAlignedBits();
  auto key = crypto::PublicKey::FromSpkiDer(
      crypto::DerSequence(crypto::DerSequence(EncodeDer(kDerOid, algorithm.oid).append(algorithm.parameters)) +
                          EncodeDer(kDerBitString, '\0' + point)));
  if (status.good && key && crypto::IsEcdsa(key->algorithm())) return key;
  return base::Fail(base::ErrorCode::kInvalid, "the revocation key is not an ECDSA key");
}

base::Result<void> Revocation::Check(const EpochStatement& statement) const {
  if (statement.epoch < 0) {
    return base::Fail(base::ErrorCode::kInvalid, "the Idemix proof has the negative epoch {}", statement.epoch);
  }
  if (epoch_ != 0 && statement.epoch != epoch_) {
    return base::Fail(base::ErrorCode::kInvalid,
                      "the Idemix proof is of epoch {}, but its organisation is in epoch {}; the member needs that "
                      "epoch's revocation information from its issuer",
                      statement.epoch, epoch_);
  }
  const auto signature = CanonicalEpochSignature(statement.signature, key_.algorithm());
  if (!signature) {
    return base::Fail(base::ErrorCode::kInvalid, "the signature of the Idemix proof's epoch is missing or malformed");
  }
  const crypto::Digest digest =
      crypto::Sha256(wire::FieldWriter()
                         .Integer(StatementField::kEpoch, static_cast<std::uint64_t>(statement.epoch))
                         .Element(StatementField::kEpochKey, statement.epoch_key)
                         .Take());
  // The canonical form keeps a stranger from filling the set with other encodings of one signature.
  const crypto::Digest name = crypto::Sha256({digest.view(), *signature});
  if (good_.Read([&](const auto& good) { return good.contains(name); })) return {};
  if (!key_.VerifyDigest(*signature, digest)) {
    return base::Fail(base::ErrorCode::kDenied,
                      "the Idemix proof's epoch is not signed by the organisation's revocation key");
  }
  Remember(name);
  return {};
}

std::size_t Revocation::remembered() const {
  return good_.Read([](const auto& good) { return good.size(); });
}

// The digest picks which statement makes room. Dropping the oldest would miss every time if too many members take
// turns.
void Revocation::Remember(const crypto::Digest& statement) const {
  good_.Change([&](std::set<crypto::Digest>& good) {
    if (good.size() >= kMaxRemembered) {
      const auto next = good.lower_bound(statement);
      good.erase(next == good.end() ? good.begin() : next);
    }
    good.insert(statement);
  });
}

}  // namespace grapevine::msp::idemix
