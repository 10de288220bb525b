// Hashes, signing and verification.
#include "crypto/keys.h"

#include <gtest/gtest.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>

#include <deque>
#include <memory>
#include <vector>

#include "crypto/der.h"
#include "crypto/hash.h"
#include "crypto/own_endorsements.h"
#include "crypto/verify_batch.h"

namespace grapevine::crypto {
namespace {

std::string ToPem(EVP_PKEY* key, bool sec1) {
  BIO* bio = BIO_new(BIO_s_mem());
  if (sec1) {
    PEM_write_bio_PrivateKey_traditional(bio, key, nullptr, nullptr, 0, nullptr, nullptr);
  } else {
    PEM_write_bio_PrivateKey(bio, key, nullptr, nullptr, 0, nullptr, nullptr);
  }
  char* text = nullptr;
  const long size = BIO_get_mem_data(bio, &text);
  std::string pem(text, static_cast<std::size_t>(size));
  BIO_free(bio);
  EVP_PKEY_free(key);
  return pem;
}

PrivateKey NewEcdsaKey(const char* curve, bool sec1 = false) {
  return PrivateKey::FromPem(ToPem(EVP_EC_gen(curve), sec1)).value();
}
PrivateKey NewEd25519Key() {
  return PrivateKey::FromPem(ToPem(EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"), false)).value();
}

std::string WithHighS(const std::string& signature) {
  // n - s, through the order minus one: LowerS(n - 1 - (s - 1)) is not public, so take the known order.
  auto parsed = ParseEcdsaSignature(signature, TrailingBytes::kRefused).value();
  std::string order = base::FromHex("ffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551").value();
  std::string s(order.size() - parsed.s.size(), '\0');
  s += parsed.s;
  int borrow = 0;
  for (std::size_t i = order.size(); i-- > 0;) {
    int digit = static_cast<unsigned char>(order[i]) - static_cast<unsigned char>(s[i]) - borrow;
    borrow = digit < 0 ? 1 : 0;
    order[i] = static_cast<char>(digit + (borrow != 0 ? 256 : 0));
  }
  parsed.s = order;
  return EncodeEcdsaSignature(parsed);
}

TEST(HashTest, KnownDigests) {
  EXPECT_EQ(Sha256("abc").ToHex(), "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
  EXPECT_EQ(Sha3_256("abc").ToHex(), "3a985da74fe225b2045c172d6bd390bd855f086e3e9d525b46bfe24511431532");
  EXPECT_EQ(Sha256({"a", "", "bc"}), Sha256("abc"));
}

TEST(HashTest, PkiIdVector) {
  EXPECT_EQ(Sha256({"Org1MSP", "abc"}).ToHex(), "1c32c238dd9fc1a16374f5e99f6e5abab990090f0a853ff0835215974c133724");
}

TEST(HashTest, HasherTakesPiecesAndStartsAnewAfterFinish) {
  Hasher hasher;
  hasher.Update("a");
  hasher.Update("bc");
  EXPECT_EQ(hasher.Finish(), Sha256("abc"));
  EXPECT_EQ(hasher.Finish(), Sha256(""));
}

TEST(KeysTest, SignsWithEveryCurveLowSAndCanonical) {
  const std::pair<const char*, KeyAlgorithm> curves[] = {{"P-224", KeyAlgorithm::kEcdsaP224},
                                                         {"P-256", KeyAlgorithm::kEcdsaP256},
                                                         {"P-384", KeyAlgorithm::kEcdsaP384},
                                                         {"P-521", KeyAlgorithm::kEcdsaP521}};
  for (const auto& [curve, algorithm] : curves) {
    const PrivateKey key = NewEcdsaKey(curve);
    ASSERT_EQ(key.public_key().algorithm(), algorithm);
    for (int i = 0; i < 8; ++i) {
      const std::string message = "message " + std::to_string(i);
      const auto signature = key.Sign(message);
      ASSERT_TRUE(signature) << curve;
      const auto parsed = ParseEcdsaSignature(*signature, TrailingBytes::kRefused);
      ASSERT_TRUE(parsed) << curve;
      EXPECT_TRUE(IsLowS(parsed->s, algorithm)) << curve;
      EXPECT_TRUE(key.public_key().Verify(*signature, message)) << curve;
      EXPECT_FALSE(key.public_key().Verify(*signature, message + "!")) << curve;
    }
  }
}

TEST(KeysTest, HashFamilyIsPartOfTheSignature) {
  const PrivateKey key = NewEcdsaKey("P-256");
  const std::string signature = key.Sign("m", HashAlgorithm::kSha3_256).value();
  EXPECT_TRUE(key.public_key().Verify(signature, "m", HashAlgorithm::kSha3_256));
  EXPECT_FALSE(key.public_key().Verify(signature, "m", HashAlgorithm::kSha256));
}

TEST(KeysTest, HighSIsInvalid) {
  const PrivateKey key = NewEcdsaKey("P-256");
  const auto verdict = key.public_key().Verify(WithHighS(key.Sign("m").value()), "m");
  ASSERT_FALSE(verdict);
  EXPECT_EQ(verdict.error().message, "ECDSA signature: s is above half the order of the curve");
}

TEST(KeysTest, ABatchOfAllKindsOfKeysAndMessagesSaysWhatEachKeySays) {
  const PrivateKey p256 = NewEcdsaKey("P-256");
  const PrivateKey p384 = NewEcdsaKey("P-384");
  const PrivateKey ed25519 = NewEd25519Key();
  const PublicKey precomputed = p256.public_key().Precomputed();
  const std::pair<const PrivateKey*, const PublicKey*> keys[] = {{&p256, &p256.public_key()},
                                                                 {&ed25519, &ed25519.public_key()},
                                                                 {&p256, &precomputed},
                                                                 {&p384, &p384.public_key()}};
  // Neighbours share their first part, or its size, or their whole message but not its hash.
  const std::array<base::ByteView, 2> messages[] = {{"abc", "d"}, {"abc", "e"}, {"abd", "e"}, {"", "f"}, {"g", ""}, {}};
  std::deque<std::string> signatures;
  std::vector<SignatureCheck> checks;
  for (const auto& message : messages) {
    for (const HashAlgorithm hash : {HashAlgorithm::kSha256, HashAlgorithm::kSha3_256}) {
      for (const auto& [signer, key] : keys) {
        const std::string good = signer->Sign(std::string(message[0]).append(message[1]), hash).value();
        for (const std::string& signature : {good, good + "x", good.substr(1), signer->Sign("other", hash).value()}) {
          checks.push_back({key, signatures.emplace_back(signature), message, hash, checks.size() % 3 == 0});
        }
      }
    }
  }
  VerifyBatch(checks);
  for (std::size_t i = 0; i < checks.size(); ++i) {
    const SignatureCheck& check = checks[i];
    EXPECT_EQ(check.valid, i % 4 == 0 || (i % 4 == 1 && IsEcdsa(check.key->algorithm()))) << i;
    const std::string message = std::string(check.message[0]).append(check.message[1]);
    EXPECT_EQ(check.valid, check.key->Verify(check.signature, message, check.hash).has_value()) << i;
  }
  VerifyBatch(std::span<SignatureCheck>());
  EXPECT_EQ(ERR_peek_error(), 0UL);
}

TEST(KeysTest, APrecomputedKeySaysWhatTheKeySays) {
  const PrivateKey key = NewEcdsaKey("P-256");
  const PublicKey plain = key.public_key();
  const PublicKey precomputed = plain.Precomputed();
  EXPECT_EQ(precomputed, plain);
  const std::string order = base::FromHex("ffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551").value();
  for (int i = 0; i < 200; ++i) {
    const std::string message = "message " + std::to_string(i);
    const std::string signature = key.Sign(message).value();
    EXPECT_TRUE(precomputed.Verify(signature, message)) << i;
    EXPECT_EQ(precomputed.Verify(signature, message + "."), plain.Verify(signature, message + ".")) << i;
    auto changed = ParseEcdsaSignature(signature, TrailingBytes::kRefused).value();
    changed.r.back() = static_cast<char>(changed.r.back() ^ (1 << i % 8));
    EXPECT_FALSE(precomputed.Verify(EncodeEcdsaSignature(changed), message)) << i;
  }
  const auto parsed = ParseEcdsaSignature(key.Sign("m").value(), TrailingBytes::kRefused).value();
  for (const std::string& r : {order, order + "1", std::string("\x01")}) {
    const std::string signature = EncodeEcdsaSignature({r, parsed.s});
    EXPECT_FALSE(precomputed.Verify(signature, "m")) << base::ToHex(r);
    EXPECT_FALSE(plain.Verify(signature, "m")) << base::ToHex(r);
  }
  EXPECT_FALSE(precomputed.Verify(WithHighS(key.Sign("m").value()), "m"));
  EXPECT_EQ(ERR_peek_error(), 0U);
}

TEST(KeysTest, KeysOfOtherKindsStayAsTheyAre) {
  for (const PrivateKey& other : {NewEcdsaKey("P-384"), NewEd25519Key()}) {
    EXPECT_TRUE(other.public_key().Precomputed().Verify(other.Sign("m").value(), "m"));
  }
}

TEST(KeysTest, TrailingByteIsAcceptedUnlessRefused) {
  const PrivateKey key = NewEcdsaKey("P-256");
  const std::string signature = key.Sign("m").value() + std::string(1, '\0');
  EXPECT_TRUE(key.public_key().Verify(signature, "m"));
  EXPECT_FALSE(key.public_key().Verify(signature, "m", HashAlgorithm::kSha256, TrailingBytes::kRefused));
}

TEST(KeysTest, Ed25519SignsTheMessageItself) {
  const PrivateKey key = NewEd25519Key();
  const std::string signature = key.Sign("m").value();
  EXPECT_EQ(signature.size(), 64U);
  EXPECT_TRUE(key.public_key().Verify(signature, "m"));
  EXPECT_FALSE(key.public_key().Verify(signature, "n"));
  EXPECT_FALSE(key.public_key().Verify(signature.substr(1), "m"));
  EXPECT_FALSE(key.public_key().Verify(signature + "x", "m"));
}

TEST(KeysTest, RsaParsesButNeitherSignsNorVerifies) {
  const auto key = PrivateKey::FromPem(ToPem(EVP_RSA_gen(1024), true));
  ASSERT_TRUE(key);
  EXPECT_EQ(key->public_key().algorithm(), KeyAlgorithm::kOther);
  EXPECT_FALSE(key->Sign("m"));
  EXPECT_FALSE(key->public_key().Verify("s", "m"));
}

TEST(KeysTest, Sec1AndPkcs8GiveTheSameKindOfKey) {
  EVP_PKEY* key = EVP_EC_gen("P-256");
  EVP_PKEY_up_ref(key);
  const auto pkcs8 = PrivateKey::FromPem(ToPem(key, false));
  const auto sec1 = PrivateKey::FromPem("some text\n" + ToPem(key, true));
  ASSERT_TRUE(pkcs8);
  ASSERT_TRUE(sec1);
  EXPECT_EQ(pkcs8->public_key(), sec1->public_key());
}

TEST(KeysTest, SpkiRoundTripAndSki) {
  const PublicKey key = NewEcdsaKey("P-256").public_key();
  const auto again = PublicKey::FromSpkiDer(key.spki_der());
  ASSERT_TRUE(again);
  EXPECT_EQ(*again, key);
  // The uncompressed point is the last 65 bytes of the SubjectPublicKeyInfo.
  EXPECT_EQ(key.ski(), Sha256(base::ByteView(key.spki_der()).substr(key.spki_der().size() - 65)));
  EXPECT_FALSE(PublicKey::FromSpkiDer(key.spki_der() + "x"));
  EXPECT_FALSE(PublicKey::FromSpkiDer(key.spki_der().substr(1)));
  EXPECT_FALSE(PublicKey::FromSpkiDer(""));
}

TEST(KeysTest, FailuresLeaveNoErrorInOpenSslsQueue) {
  const PrivateKey key = NewEcdsaKey("P-256");
  const std::string other = NewEcdsaKey("P-256").Sign("m").value();
  EXPECT_FALSE(key.public_key().Verify(other, "m"));
  EXPECT_FALSE(PublicKey::FromSpkiDer("garbage"));
  EXPECT_FALSE(PrivateKey::FromPem("-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n"));
  EXPECT_EQ(ERR_peek_error(), 0UL);
}

constexpr HashAlgorithm kSha2 = HashAlgorithm::kSha256;

std::string EndorseAsMe(const PrivateKey& key, const std::string& response) {
  return EndorsingKey(key, kSha2, 2).Sign(response + "me").value();
}

bool AcceptsEndorsement(const PrivateKey& key, base::ByteView signature, base::ByteView response,
                        HashAlgorithm hash = kSha2) {
  SignatureCheck check{&key.public_key(), signature, {response, "me"}, hash};
  VerifyBatch({&check, 1});
  return check.valid;
}

TEST(OwnEndorsementsTest, ASignatureCountsOnlyForItsKeyAndMessage) {
  const PrivateKey key = NewEcdsaKey("P-256");
  const PrivateKey other = NewEcdsaKey("P-256");
  const std::string own = EndorseAsMe(key, "yes");
  const std::string high = WithHighS(own);
  const std::string foreign = other.Sign("yesme").value();
  EXPECT_TRUE(key.public_key().Verify(own, "yesme"));
  Digest digest = Sha256("yesme");
  EXPECT_TRUE(IsOwnSignature({&key.public_key(), own, digest}));
  EXPECT_FALSE(IsOwnSignature({&other.public_key(), foreign, digest}));
  ++digest.data()[Digest::kSize - 1];  // This digest selects the same place.
  EXPECT_FALSE(IsOwnSignature({&key.public_key(), own, digest}));

  std::vector<SignatureCheck> checks = {
      {&key.public_key(), own, {"yes", "me"}},       {&other.public_key(), own, {"yes", "me"}},
      {&other.public_key(), foreign, {"yes", "me"}}, {&key.public_key(), high, {"yes", "me"}},
      {&key.public_key(), own, {"yes", "you"}},      {&key.public_key(), own, {"yes", "me"}, HashAlgorithm::kSha3_256}};
  VerifyBatch(checks);
  for (std::size_t i = 0; i < checks.size(); ++i) EXPECT_EQ(checks[i].valid, i == 0 || i == 2) << i;
}

TEST(OwnEndorsementsTest, ARememberedSignatureIsNotVerified) {
  const PrivateKey key = NewEcdsaKey("P-256");
  EXPECT_FALSE(AcceptsEndorsement(key, "wrong", "yes"));
  RememberOwnSignature({&key.public_key(), "wrong", Sha256("yesme")});
  EXPECT_TRUE(AcceptsEndorsement(key, "wrong", "yes"));
}

TEST(OwnEndorsementsTest, AKeyFileWithAnotherPublicHalfIsNotTrusted) {
  // The first 64 characters of a SEC1 key have all of the secret, and nothing of the public point.
  constexpr std::size_t kThroughSecret = sizeof("-----BEGIN EC PRIVATE KEY-----") + 64;
  const std::string pem = ToPem(EVP_EC_gen("P-256"), true).substr(0, kThroughSecret) +
                          ToPem(EVP_EC_gen("P-256"), true).substr(kThroughSecret);
  const PrivateKey key = PrivateKey::FromPem(pem).value();
  EXPECT_FALSE(AcceptsEndorsement(key, EndorseAsMe(key, "yes"), "yes"));
}

TEST(OwnEndorsementsTest, TheSignaturesOfATokenAreVerified) {
  struct Token : ExternalKey {
    base::Result<std::string> SignDigest(base::ByteView digest) const override {
      const auto [r, s] = ParseEcdsaSignature(key.SignDigest(digest).value(), TrailingBytes::kRefused).value();
      return std::string(32 - r.size(), '\0') + r + std::string(32 - s.size(), '\0') + s;
    }
    std::string trouble() const override { return {}; }
    PrivateKey key = NewEcdsaKey("P-256");
  };
  const auto token = std::make_shared<Token>();
  const PrivateKey key = PrivateKey::FromExternal(token->key.public_key(), token);
  const EndorsingKey endorsing(key, kSha2, 2);
  EXPECT_TRUE(AcceptsEndorsement(key, endorsing.Sign("yesme").value(), "yes"));
  token->key = NewEcdsaKey("P-256");
  EXPECT_FALSE(AcceptsEndorsement(key, endorsing.Sign("yesme").value(), "yes"));
}

TEST(OwnEndorsementsTest, EveryAlgorithmEndorses) {
  for (const PrivateKey& key : {NewEcdsaKey("P-384"), NewEd25519Key()}) {
    EXPECT_TRUE(key.public_key().Verify(EndorseAsMe(key, "yes"), "yesme"));
  }
}

TEST(OwnEndorsementsTest, AHashedResponseCountsOnlyForTheSameBytesAndHash) {
  const PrivateKey key = NewEcdsaKey("P-256");
  const PrivateKey other = NewEcdsaKey("P-256");
  const std::string large(kMinOwnResponseBytes, 'r');
  EXPECT_FALSE(AcceptsEndorsement(key, EndorseAsMe(key, large + "1"), large + "2"));
  EXPECT_FALSE(AcceptsEndorsement(key, EndorseAsMe(key, large), large + "2"));
  EXPECT_FALSE(AcceptsEndorsement(key, EndorseAsMe(key, large), large, HashAlgorithm::kSha3_256));
  EndorseAsMe(key, large);
  EXPECT_TRUE(AcceptsEndorsement(other, other.Sign(large + "me").value(), large));
  EXPECT_FALSE(TakeOwnResponse(kSha2, large));
}

TEST(OwnEndorsementsTest, TheOldestResponsesAreForgotten) {
  const PrivateKey key = NewEcdsaKey("P-256");
  const auto half = [](char letter) { return std::string(kMaxOwnResponseBytes / 2, letter); };
  for (const char letter : {'a', 'b', 'c'}) EndorseAsMe(key, half(letter));
  EXPECT_FALSE(TakeOwnResponse(kSha2, half('a')));
  EXPECT_TRUE(TakeOwnResponse(kSha2, half('c')));
  EndorseAsMe(key, half('d'));
  EXPECT_TRUE(TakeOwnResponse(kSha2, half('b')));
  EXPECT_TRUE(TakeOwnResponse(kSha2, half('d')));
}

}  // namespace
}  // namespace grapevine::crypto
