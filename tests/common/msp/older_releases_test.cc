// An MSP that only older releases of Fabric load keeps their meaning, and says so
// (docs/protocol/identities.md#earlier-releases-of-go).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "msp/certificate_maker.h"
#include "msp/msp.h"
#include "msp/msp_folder.h"
#include "msp/serialized_identity.h"

namespace grapevine::msp {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class OlderReleases : public ::testing::Test {
 protected:
  static CertificateSpec With(CertificateSpec spec, const std::string& extension, const std::string& value) {
    spec.extensions.emplace_back(extension, value);
    return spec;
  }
  static CertificateSpec Member(long serial = 1) {
    CertificateSpec spec;
    spec.common_name = "a member";
    spec.organizational_units = {"peer"};
    spec.serial = serial;
    return spec;
  }
  static MspPtr Load(const ::msp::FabricMSPConfig& config) { return Msp::Create(config, MspVersion::kV1_4_3).value(); }
  static CertificateSpec NegativeCa() {
    CertificateSpec spec = CaSpec("negative");
    spec.serial = -5;
    return spec;
  }

  // Expects that `issuer` has valid members, and that the trouble names the last releases that load the MSP.
  static void ExpectLoadedUpTo(const std::string& releases, const ::msp::FabricMSPConfig& config,
                               const TestIdentity& issuer) {
    const auto msp = Msp::Create(config, MspVersion::kV1_4_3);
    ASSERT_TRUE(msp) << releases << ": " << msp.error().message;
    EXPECT_THAT((*msp)->troubles(), ElementsAre(HasSubstr("releases up to " + releases + " load")));
    EXPECT_FALSE((*msp)->CheckLoadedByNewest()) << releases;
    EXPECT_EQ(Refusal(*msp, Issue(issuer, Member())), "") << releases;
  }

  const TestIdentity root_ = MakeRoot(CaSpec("root"));
};

TEST_F(OlderReleases, AUsualMspHasTheNewestRulesAndNoTroubles) {
  auto config = MakeMspConfig({root_});
  config.add_tls_root_certs(root_.pem());
  const MspPtr msp = Load(config);
  EXPECT_THAT(msp->troubles(), IsEmpty());
  EXPECT_TRUE(msp->CheckLoadedByNewest());
  const TestIdentity mapped = Issue(root_, With(Member(), "subjectAltName", "IP:::ffff:10.0.0.1"));
  const CertificatePtr remembered = mapped.certificate();
  EXPECT_EQ(remembered->release(), GoRelease::kV1_26);
  EXPECT_THAT(Refusal(msp, mapped), HasSubstr("IPv4-mapped"));
  EXPECT_THAT(Refusal(msp, Issue(root_, Member(-1))), HasSubstr("must not be negative"));
}

TEST_F(OlderReleases, TheNewestThatReadsTheAuthorityLoadsIt) {
  const CertificateSpec plain = CaSpec("odd");
  CertificateSpec critical_id = With(plain, "subjectKeyIdentifier", "critical,hash");
  critical_id.with_subject_key_identifier = false;
  const std::vector<std::pair<std::string, CertificateSpec>> cases = {
      {"2.5.16 and 3.1.5", With(plain, "subjectAltName", "IP:::ffff:10.0.0.1")},
      {"2.5.16 and 3.1.5", With(plain, "nameConstraints", "excluded;email:a@b@example.com")},
      {"2.5.14 and 3.1.3", With(plain, "subjectAltName", "URI:http://a:1:2")},
      {"2.5.13 and 3.1.1", With(plain, "basicConstraints", "critical,DER:30060101ff0201fe")},
      {"2.5.12 and 3.0", With(plain, "certificatePolicies", "DER:300c300406022a03300406022a03")},
      {"2.5.9", NegativeCa()},
      {"2.5.9", critical_id},
      {"2.4.9", With(With(plain, "keyUsage", "cRLSign"), "keyUsage", "keyCertSign")},
      {"2.4.1", With(plain, "extendedKeyUsage", "nsSGC")}};
  for (const auto& [releases, spec] : cases) {
    const TestIdentity root = MakeRoot(spec);
    ExpectLoadedUpTo(releases, MakeMspConfig({root}), root);
  }
}

TEST_F(OlderReleases, TheNewestThatFindsTheChainsLoadsThem) {
  const TestIdentity weak = MakeRoot(CaSpec("weak"), MakeKey("RSA-768"));
  const TestIdentity below_weak = Issue(weak, CaSpec("intermediate"));
  ExpectLoadedUpTo("2.5.12 and 3.0", MakeMspConfig({weak}, {below_weak}), below_weak);

  const TestIdentity intermediate = Issue(root_, CaSpec("intermediate"));
  ExpectLoadedUpTo("2.4.9", MakeMspConfig({intermediate}), intermediate);

  CertificateSpec spec = CaSpec("intermediate");
  spec.digest = "SHA1";
  const TestIdentity with_sha1 = Issue(root_, spec);
  ExpectLoadedUpTo("2.4.3", MakeMspConfig({root_}, {with_sha1}), with_sha1);
}

TEST_F(OlderReleases, MembersFollowThatReleaseAndNoOlderOne) {
  const TestIdentity root = MakeRoot(NegativeCa());
  auto config = MakeMspConfig({root});
  config.add_revocation_list(MakeRevocationList(root, root, {-256, 3}));
  const MspPtr msp = Load(config);
  const TestIdentity negative = Issue(root, Member(-3));
  EXPECT_EQ(Refusal(msp, negative), "");
  EXPECT_TRUE(CheckWellFormed(negative.pem()));
  EXPECT_EQ(Issue(root, Member(-256)).certificate()->serial(), "-0100");
  EXPECT_THAT(Refusal(msp, Issue(root, Member(-256))), HasSubstr("has been revoked"));
  CertificateSpec with_sha1 = Member();
  with_sha1.digest = "SHA1";
  EXPECT_THAT(Refusal(msp, Issue(root, with_sha1)), HasSubstr("is signed with SHA1"));
}

TEST_F(OlderReleases, WhatNoReleaseLoadsHasTheErrorOfTheNewest) {
  CertificateSpec spec = NegativeCa();
  spec.with_subject_key_identifier = false;
  const auto msp = Msp::Create(MakeMspConfig({MakeRoot(spec)}), MspVersion::kV1_4_3);
  ASSERT_FALSE(msp);
  EXPECT_THAT(msp.error().message, HasSubstr("must not be negative"));
}

TEST_F(OlderReleases, AnAdministratorWithAnRsaKeyIsNamed) {
  auto config = MakeMspConfig({root_}, {}, false);
  config.add_admins(Issue(root_, Member(), MakeKey("RSA-768")).pem());
  EXPECT_THAT(Load(config)->troubles(), ElementsAre(HasSubstr("only Fabric 2 loads the administrator '/OU=peer")));
}

TEST_F(OlderReleases, AnOldTlsAuthorityIsTrustedAndChangesNoRuleOfMembers) {
  CertificateSpec early = CaSpec("begins before its root");
  early.not_before -= std::chrono::hours(1);
  auto config = MakeMspConfig({root_});
  config.add_tls_root_certs(MakeRoot(NegativeCa()).pem());
  config.add_tls_root_certs(root_.pem());
  config.add_tls_intermediate_certs(Issue(root_, early).pem());
  const MspPtr msp = Load(config);
  EXPECT_EQ(msp->tls_roots().size(), 2U);
  EXPECT_EQ(msp->tls_intermediates().size(), 1U);
  EXPECT_THAT(msp->troubles(), ElementsAre(AllOf(HasSubstr("up to 2.5.9 load"), HasSubstr("tls_root_certs[0]")),
                                           AllOf(HasSubstr("up to 2.4.9 load"), HasSubstr("not yet valid"))));
  EXPECT_THAT(Refusal(msp, Issue(root_, Member(-1))), HasSubstr("must not be negative"));
}

TEST_F(OlderReleases, ATlsAuthorityThatNoneLoadsIsOnlyLeftOut) {
  auto config = MakeMspConfig({root_});
  config.add_tls_root_certs("no PEM");
  config.add_tls_root_certs(root_.pem());
  config.add_tls_root_certs(Issue(root_, Member()).pem());
  config.add_tls_intermediate_certs(Issue(root_, CaSpec("revoked")).pem());
  config.add_revocation_list(MakeRevocationList(root_, root_, {1}));
  const MspPtr msp = Load(config);
  ASSERT_EQ(msp->tls_roots().size(), 1U);
  EXPECT_EQ(msp->tls_roots()[0]->der(), root_.certificate()->der());
  EXPECT_THAT(msp->tls_intermediates(), IsEmpty());
  EXPECT_THAT(msp->troubles(), ElementsAre(AllOf(HasSubstr("no connection trusts"), HasSubstr("no PEM block")),
                                           HasSubstr("is not a certificate authority"), HasSubstr("has been revoked")));
  EXPECT_FALSE(msp->CheckLoadedByNewest());
}

TEST_F(OlderReleases, ANodeStartsWithSuchAFolderButNoToolPublishesIt) {
  const TestIdentity root = MakeRoot(NegativeCa());
  const TestIdentity node = Issue(root, Member(-1));
  const MspFolder folder = {{"cacerts", {{"ca.pem", root.pem()}}},
                            {"admincerts", {{"admin.pem", node.pem()}}},
                            {"signcerts", {{"node.pem", node.pem()}}},
                            {"keystore", {{"key_sk", node.key_pem()}}}};
  const auto local = LoadLocalMsp(folder, "TestMSP", MspVersion::kV3_0, Member().not_before + std::chrono::hours(1));
  ASSERT_TRUE(local) << local.error().message;
  EXPECT_THAT(local->warnings, ElementsAre(HasSubstr("up to 2.5.9 load")));
  const auto published = LoadMsp(folder, "TestMSP", MspVersion::kV3_0);
  ASSERT_FALSE(published);
  EXPECT_THAT(published.error().message, HasSubstr("must not be negative"));
}

}  // namespace
}  // namespace grapevine::msp
