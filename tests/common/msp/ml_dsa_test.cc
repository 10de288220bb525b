// Authorities with ML-DSA keys (docs/protocol/identities.md#ml-dsa). Each case expects what is right for the OpenSSL
// that the test has loaded.
#include "crypto/ml_dsa.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/crypto.h>

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "msp/certificate_maker.h"
#include "msp/msp.h"

namespace grapevine::msp {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class MlDsaAuthority : public ::testing::Test {
 protected:
  static TestIdentity MemberOf(const TestIdentity& issuer, const char* unit = "peer", const char* key = "P-256") {
    CertificateSpec spec;
    spec.organizational_units = {unit};
    spec.serial = 7;
    return Issue(issuer, spec, MakeKey(key));
  }
  static MspPtr Load(const ::msp::FabricMSPConfig& config) { return Msp::Create(config, MspVersion::kV1_4_3).value(); }

  // Returns "valid", "invalid" or "unverified".
  static std::string Verdict(const ::msp::FabricMSPConfig& config, const TestIdentity& member) {
    const IdentityPtr identity = Load(config)->Deserialize(member.pem()).value();
    if (identity->possible_forms().empty()) return identity->validation() ? "valid" : "invalid";
    EXPECT_THAT(Refusal(Load(config), member), AllOf(HasSubstr("cannot verify the ML-DSA"), HasSubstr("OpenSSL 3.5")));
    EXPECT_TRUE(identity->possible_forms().front()->validation());
    return "unverified";
  }
  static std::string IfVerified(const char* verdict) { return crypto::HasMlDsa() ? verdict : "unverified"; }

  const TestIdentity root_ = MakeRoot(CaSpec("root"), MakeKey("ML-DSA"));
  const TestIdentity namesake_ = MakeRoot(CaSpec("root"), MakeKey("ML-DSA"));
};

TEST_F(MlDsaAuthority, IsVerifiedFromOpenSsl35On) {
  EXPECT_EQ(crypto::HasMlDsa(), OpenSSL_version_num() >= 0x3050'0000UL);
}

TEST_F(MlDsaAuthority, ItsMembersNeedItsSignature) {
  const auto config = MakeMspConfig({root_});
  EXPECT_EQ(Verdict(config, MemberOf(root_)), IfVerified("valid"));
  EXPECT_EQ(Verdict(config, MemberOf(namesake_)), IfVerified("invalid"));
}

TEST_F(MlDsaAuthority, WhatIsInvalidInAnyCaseIsNotInDoubt) {
  const auto config = MakeMspConfig({root_});
  EXPECT_EQ(Verdict(config, MemberOf(root_, "no role")), "invalid");
  EXPECT_EQ(Verdict(config, MemberOf(root_, "peer", "ML-DSA")), "invalid");
  EXPECT_EQ(Verdict(config, MemberOf(MakeRoot(CaSpec("stranger"), MakeKey("ML-DSA")))), "invalid");
  EXPECT_EQ(Verdict(MakeMspConfig({MakeRoot(CaSpec("root"))}), MemberOf(root_)), "invalid");
  EXPECT_EQ(Verdict(MakeMspConfig({root_}, {Issue(root_, CaSpec("intermediate"))}), MemberOf(root_)), "invalid");
}

TEST_F(MlDsaAuthority, ItsRevocationListNeedsItsSignature) {
  auto config = MakeMspConfig({root_});
  config.add_revocation_list(MakeRevocationList(root_, namesake_, {7}));
  EXPECT_EQ(Verdict(config, MemberOf(root_)), IfVerified("valid"));
  config.add_revocation_list(MakeRevocationList(root_, root_, {7}));
  EXPECT_EQ(Verdict(config, MemberOf(root_)), IfVerified("invalid"));
}

TEST_F(MlDsaAuthority, TheConfigurationVouchesForItsIntermediatesAndAdministrators) {
  const TestIdentity intermediate = Issue(root_, CaSpec("intermediate"));
  EXPECT_EQ(Verdict(MakeMspConfig({root_}, {intermediate}), MemberOf(intermediate)), "valid");

  CertificateSpec later = CaSpec("root");
  later.not_before += std::chrono::hours(1);
  const TestIdentity successor = MakeRoot(later, namesake_.key);
  EXPECT_EQ(Verdict(MakeMspConfig({successor, root_}, {intermediate}), MemberOf(intermediate)), "valid");

  const TestIdentity admin = MemberOf(root_, "admin");
  auto config = MakeMspConfig({root_}, {}, false);
  config.add_admins(admin.pem());
  EXPECT_EQ(Verdict(config, admin), "valid");
}

TEST_F(MlDsaAuthority, ItDoesNotVouchWhereSeveralAnswersArePossible) {
  const TestIdentity intermediate = Issue(root_, CaSpec("intermediate"));
  EXPECT_EQ(Verdict(MakeMspConfig({namesake_, root_}, {intermediate}), MemberOf(intermediate)), IfVerified("valid"));

  auto config = MakeMspConfig({root_}, {intermediate});
  config.add_revocation_list(MakeRevocationList(root_, namesake_, {1}));
  EXPECT_EQ(Verdict(config, MemberOf(intermediate)), IfVerified("valid"));
}

// Such a key makes no valid member, but its signature counts for the principals that do not ask for one.
TEST_F(MlDsaAuthority, AMembersOwnKeySignsTheDigestOfAMessage) {
  const TestIdentity member = MemberOf(root_, "admin", "ML-DSA");
  auto config = MakeMspConfig({root_});
  config.add_admins(member.pem());
  const IdentityPtr identity = Load(config)->Deserialize(member.pem()).value();
  std::string signature(2420, '\0');
  EXPECT_EQ(identity->Verify("message", signature.substr(1)).error().code, base::ErrorCode::kInvalid);
  if (!crypto::HasMlDsa()) {
    EXPECT_EQ(identity->Verify("message", signature).error().code, base::ErrorCode::kUnavailable);
    return;
  }
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(), &EVP_MD_CTX_free);
  ASSERT_EQ(EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, member.key.get()), 1);
  std::size_t size = signature.size();
  ASSERT_EQ(EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &size,
                           crypto::Sha256("message").data(), crypto::Digest::kSize),
            1);
  EXPECT_TRUE(identity->Verify("message", signature));
  EXPECT_FALSE(identity->Verify("another", signature));
}

TEST_F(MlDsaAuthority, IsNamedWithTheRemedyIfItCannotBeVerified) {
  const TestIdentity usual = MakeRoot(CaSpec("usual"));
  auto config = MakeMspConfig({usual}, {Issue(usual, CaSpec("issuing"), MakeKey("ML-DSA"))});
  config.add_tls_root_certs(root_.pem());
  config.add_tls_intermediate_certs(Issue(root_, CaSpec("for TLS")).pem());
  const MspPtr msp = Load(config);
  EXPECT_TRUE(msp->CheckLoadedByNewest());
  EXPECT_EQ(msp->tls_intermediates().size(), 1U);
  if (crypto::HasMlDsa()) {
    EXPECT_THAT(msp->troubles(), IsEmpty());
  } else {
    EXPECT_THAT(msp->troubles(), ElementsAre(AllOf(HasSubstr("the CA '/CN=issuing'"), HasSubstr("use the archive")),
                                             AllOf(HasSubstr("the TLS CA '/CN=root'"), HasSubstr("use the archive"))));
  }
}

}  // namespace
}  // namespace grapevine::msp
