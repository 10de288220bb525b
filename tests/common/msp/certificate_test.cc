// A certificate that is parsed or verified a second time gives the same result as the first time. What is made without
// OpenSSL's parser equals what that parser makes.
#include "msp/certificate.h"

#include <gtest/gtest.h>
#include <openssl/err.h>
#include <openssl/x509.h>

#include <array>
#include <list>
#include <string>
#include <thread>
#include <vector>

#include "crypto/der.h"
#include "crypto/openssl_pointer.h"
#include "crypto/precomputed_key.h"
#include "msp/certificate_maker.h"
#include "msp/der_reader.h"
#include "msp/issuer_key.h"
#include "msp/name_text.h"
#include "msp/sanitize.h"

namespace grapevine::msp {
namespace {

TEST(RecentCertificateTest, IsSharedWhileItIsInUseAndNotKept) {
  const TestIdentity root = MakeRoot(CaSpec("root"));
  CertificatePtr first = root.certificate();
  EXPECT_EQ(root.certificate(), first);
  const std::weak_ptr<const Certificate> watched = first;
  first.reset();
  EXPECT_TRUE(watched.expired());
  EXPECT_EQ(root.certificate()->common_name(), "root");
}

TEST(RecentCertificateTest, OneIssuersSignatureDoesNotCountForAnother) {
  const TestIdentity root = MakeRoot(CaSpec("root"));
  const CertificatePtr issuer = root.certificate();
  const CertificatePtr same_name = MakeRoot(CaSpec("root")).certificate();
  const CertificatePtr leaf = Issue(root, {}).certificate();
  for (int round = 0; round < 2; ++round) {
    EXPECT_FALSE(leaf->CheckSignatureFrom(*same_name));
    EXPECT_TRUE(leaf->CheckSignatureFrom(*issuer));
  }
}

// There are enough forged certificates that many of them share a place with a verified one, whichever came last.
TEST(RecentCertificateTest, AForgedOneIsNotTakenForAVerifiedOne) {
  const TestIdentity root = MakeRoot(CaSpec("root"));
  const CertificatePtr issuer = root.certificate();
  const auto key = MakeKey();
  std::vector<CertificatePtr> genuine;
  std::vector<CertificatePtr> forged;
  const auto verify_another = [&] {
    genuine.push_back(Issue(root, {}, key).certificate());
    EXPECT_TRUE(genuine.back()->CheckSignatureFrom(*issuer));
  };
  for (int i = 0; i < 150; ++i) {
    verify_another();
    std::string der = genuine.back()->der();
    der.back() = static_cast<char>(der.back() ^ 1);
    forged.push_back(Certificate::FromDer(der).value());
    EXPECT_EQ(forged.back()->der(), der);
    EXPECT_FALSE(forged.back()->CheckSignatureFrom(*issuer));
  }
  for (const CertificatePtr& certificate : forged) EXPECT_FALSE(certificate->CheckSignatureFrom(*issuer));
}

TEST(CertificateKeyTest, IsTheKeyThatOpenSslReadsAndMustBeOnItsCurve) {
  const TestIdentity root = MakeRoot(CaSpec("root"));
  for (const char* type : {"P-224", "P-256", "P-384", "P-521", "ED25519"}) {
    SCOPED_TRACE(type);
    const TestIdentity user = Issue(root, {}, MakeKey(type));
    const CertificatePtr certificate = user.certificate();
    const crypto::PublicKey& key = certificate->public_key();
    const auto expected = crypto::PublicKey::FromX509(user.x509.get()).value();
    EXPECT_EQ(key.algorithm(), expected.algorithm());
    EXPECT_EQ(key.spki_digest(), expected.spki_digest());
    EXPECT_EQ(key.ski(), expected.ski());
    EXPECT_TRUE(key.Verify(crypto::PrivateKey::FromPem(user.key_pem())->Sign("text").value(), "text"));
    std::string der = certificate->der();
    der[der.find(key.spki_der()) + key.spki_der().size() - 1] ^= 1;
    EXPECT_EQ(Certificate::FromDer(der).has_value(), !crypto::IsEcdsa(key.algorithm()));
    EXPECT_EQ(ERR_peek_error(), 0U);
  }
}

TEST(CertificateKeyTest, HasOnlyOneEncodingOfItsPoint) {
  const auto is_read = [](const char* form, const std::string& x) {
    const char* const y = "66485c780e2f83d72433bd5d84a06bb6541c2af31dae871728bf856a174f93f4";
    const std::string prefix = "3059301306072a8648ce3d020106082a8648ce3d030107034200";
    return crypto::PublicKey::FromSpkiDer(base::FromHex(prefix + form + x + y).value()).has_value();
  };
  const std::string zero(64, '0');
  EXPECT_TRUE(is_read("04", zero));
  EXPECT_FALSE(is_read("06", zero)) << "the hybrid form";
  EXPECT_FALSE(is_read("04", "ffffffff00000001000000000000000000000000ffffffffffffffffffffffff")) << "x is the prime";
}

TEST(CertificateThreadsTest, ShareOneOpenSslForm) {
  const TestIdentity root = MakeRoot(CaSpec("root"));
  const CertificatePtr certificate = root.certificate();
  X509* theirs = nullptr;
  std::thread other([&] { theirs = certificate->x509(); });
  X509* const ours = certificate->x509();
  other.join();
  EXPECT_EQ(ours, theirs);
  EXPECT_EQ(X509_cmp(ours, root.x509.get()), 0);
}

TEST(CertificateThreadsTest, GetTheSameVerdictsOnceTheIssuersKeyIsPrecomputed) {
  const TestIdentity root = MakeRoot(CaSpec("root"));
  const CertificatePtr issuer = root.certificate();
  CertificateSpec spec;
  spec.high_s = true;
  CertificatePtr user = Issue(root, spec).certificate();
  const std::string tbs(user->tbs());
  const std::string high(user->signature());
  const std::string low = crypto::WithLowS(high, crypto::KeyAlgorithm::kEcdsaP256).value();
  user.reset();  // A certificate that is in use remembers its issuer.
  const auto is_signed = [&](base::ByteView signature) {
    const auto read = Certificate::FromDer(AssembleSigned(tbs, issuer->signature_algorithm(), signature));
    return read.value()->CheckSignatureFrom(*issuer).has_value();
  };
  const auto verify = [&] {
    for (std::size_t round = 0; round < crypto::PrecomputedKey::WorthAfter() / 6 + 5; ++round) {
      ASSERT_TRUE(is_signed(low));
      ASSERT_TRUE(is_signed(high));
      ASSERT_FALSE(is_signed(issuer->signature()));
      ASSERT_FALSE(is_signed(low + '\0'));
    }
  };
  std::thread other(verify);
  verify();
  other.join();
}

// Keys of another algorithm are counted alike, and take no time to precompute.
TEST(IssuerKeyTest, OnlySoManyArePrecomputedAtATime) {
  const crypto::PublicKey key = MakeRoot(CaSpec("root"), MakeKey("ED25519")).certificate()->public_key();
  const auto gets_copy = [&](IssuerKey& issuer) {
    for (std::size_t use = 1; use < crypto::PrecomputedKey::WorthAfter(); ++use) EXPECT_EQ(issuer.Use(key), nullptr);
    return issuer.Use(key) != nullptr;
  };
  std::list<IssuerKey> issuers;
  while (gets_copy(issuers.emplace_back())) ASSERT_LE(issuers.size(), IssuerKey::kMaxPrecomputed);
  ASSERT_GT(issuers.size(), 1U);
  EXPECT_NE(issuers.front().Use(key), nullptr);
  issuers.pop_front();
  EXPECT_TRUE(gets_copy(issuers.back()));
}

TEST(DistinguishedNameTextTest, EqualsOpenSsls) {
  const auto attribute = [](base::ByteView oid, base::ByteView value, unsigned char tag = V_ASN1_UTF8STRING) {
    return crypto::DerSequence(crypto::EncodeDer(kDerOid, oid) + crypto::EncodeDer(tag, value));
  };
  const auto set = [](const std::string& attributes) { return crypto::EncodeDer(kDerSet, attributes); };
  const auto named = [&](const std::string& name) { return set(attribute("\x55\x04\x03", name)); };
  for (const std::string& sets :
       {std::string(), named("") + set("") + named("a/b+c\\d \n\x7f~\xc3\xa4"),
        set(attribute("\x55\x04\x0b", "org1") + attribute("\x55\x04\x0b", "client")) + named("user"),
        set(attribute("\x2a\x03\x04", {"\0a", 2}, V_ASN1_BMPSTRING)), named("a") + named(std::string(246, 'b')),
        named("a") + named(std::string(247, 'b')) + named("c")}) {
    const std::string der = crypto::DerSequence(sets);
    const auto* next = reinterpret_cast<const unsigned char*>(der.data());
    const crypto::OpenSslPointer<X509_NAME, X509_NAME_free> name(
        d2i_X509_NAME(nullptr, &next, static_cast<long>(der.size())));
    std::array<char, 256> expected{};
    X509_NAME_oneline(name.get(), expected.data(), static_cast<int>(expected.size()));
    EXPECT_EQ(DistinguishedNameText(der), expected.data());
  }
}

}  // namespace
}  // namespace grapevine::msp
