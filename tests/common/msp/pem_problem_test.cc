// Files that people take for PEM, and what is said of them.
#include "msp/pem_problem.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "msp/certificate_maker.h"

namespace grapevine::msp {
namespace {

using ::testing::HasSubstr;

TEST(PemProblem, TellsWhatAFileIsInstead) {
  const TestIdentity root = MakeRoot(CaSpec("root"));
  const std::string pem = root.pem();
  EXPECT_EQ(DescribeNonPem(" \r\n"), "it is empty");
  EXPECT_THAT(DescribeNonPem(root.certificate()->der()), HasSubstr("it is DER: `openssl x509"));
  EXPECT_THAT(DescribeNonPem("  " + pem), HasSubstr("at the beginning of a line"));
  EXPECT_THAT(DescribeNonPem("-----BEGIN CERTIFICATE-----\\nMIIB\\n-----END CERTIFICATE-----\\n"),
              HasSubstr("written as \\n"));
  EXPECT_THAT(DescribeNonPem(pem.substr(0, pem.size() / 2)), HasSubstr("ends early"));
  EXPECT_THAT(DescribeNonPem("to be replaced"), HasSubstr("it is not PEM"));
  EXPECT_THAT(DescribeNonCertificate(root.key_pem()), HasSubstr("no certificate, but -----BEGIN PRIVATE KEY-----"));
  EXPECT_THAT(DescribeNonKey(pem), HasSubstr("no private key, but -----BEGIN CERTIFICATE-----"));
}

TEST(PemProblem, EncryptedKeysAreKnownInBothForms) {
  const std::string pkcs8 = "-----BEGIN ENCRYPTED PRIVATE KEY-----\nMIIB\n-----END ENCRYPTED PRIVATE KEY-----\n";
  const std::string sec1 =
      "-----BEGIN EC PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-256-CBC,00\n\nMIIB\n"
      "-----END EC PRIVATE KEY-----\n";
  for (const std::string& key : {pkcs8, sec1}) {
    EXPECT_TRUE(IsEncryptedKey(key));
    EXPECT_THAT(DescribeNonKey(key), HasSubstr("encrypted"));
  }
  EXPECT_FALSE(IsEncryptedKey(TestIdentity{MakeKey(), nullptr}.key_pem()));
}

TEST(PemProblem, ATypeIsFoundBehindOtherBlocks) {
  const TestIdentity root = MakeRoot(CaSpec("root"));
  EXPECT_TRUE(HasPem("text\n" + root.pem() + root.key_pem(), "PRIVATE KEY"));
  EXPECT_FALSE(HasPem(root.pem(), "PRIVATE KEY"));
}

}  // namespace
}  // namespace grapevine::msp
