// A certificate that is parsed or verified a second time gives the same result as the first time.
#include "msp/certificate.h"

#include <gtest/gtest.h>

#include "msp/certificate_maker.h"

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

}  // namespace
}  // namespace grapevine::msp
