// Certificates and lists of any size or depth get a verdict, without work that grows with the square of their size.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "crypto/der.h"
#include "msp/certificate_fields.h"
#include "msp/certificate_maker.h"
#include "msp/chain_constraints.h"
#include "msp/revocation_list.h"

namespace grapevine::msp {
namespace {

// Returns so many sequences inside each other.
std::string NestedSequences(std::size_t depth) {
  std::string reversed;
  for (std::size_t i = 0; i < depth; ++i) {
    const std::string length = crypto::DerInteger(reversed.size()).substr(2);
    const std::size_t skipped = length.size() > 1 && length[0] == '\0' ? 1 : 0;
    const bool is_short = reversed.size() < 0x80;
    reversed.append(length.rbegin(), length.rend() - static_cast<std::ptrdiff_t>(skipped));
    if (!is_short) reversed += static_cast<char>(0x80 + length.size() - skipped);
    reversed += '\x30';
  }
  return {reversed.rbegin(), reversed.rend()};
}

TEST(LargeCertificate, DepthDoesNotMatter) {
  const std::string deep = NestedSequences(20'000);
  EXPECT_FALSE(Certificate::FromDer(deep));
  EXPECT_FALSE(RevocationList::Parse(deep));
  // Go ignores what follows the signature, and OpenSSL does not.
  const TestIdentity root = MakeRoot(CaSpec("root"));
  const CertificatePtr plain = root.certificate();
  base::ByteView der = plain->der();
  const auto odd = Certificate::FromDer(crypto::DerSequence(std::string(TakeDer(der)->content) + deep));
  ASSERT_TRUE(odd) << odd.error().message;
  EXPECT_FALSE(IsReadByOpenSsl(**odd));
  EXPECT_TRUE(IsReadByOpenSsl(*plain));
  EXPECT_EQ((*odd)->subject_text(), "/CN=root");
  EXPECT_EQ((*odd)->public_key(), plain->public_key());
  EXPECT_TRUE(plain->CheckSignatureFrom(**odd));
}

TEST(LargeCertificate, ManyNamesMeetManyConstraints) {
  constexpr int kCount = 5000;
  std::vector<std::string> texts;
  texts.reserve(kCount + 1);
  GeneralNames names;
  NameConstraints constraints;
  for (int i = 0; i < kCount; ++i) {
    names.domains.emplace_back(texts.emplace_back("host.org" + std::to_string(i)));
    constraints.permitted.domains.push_back(names.domains.back().substr(5));
  }
  std::string& long_name = texts.emplace_back();
  for (int i = 0; i < 20'000; ++i) long_name += "a.";
  names.domains.emplace_back(long_name += "org7");
  EXPECT_TRUE(CheckConstrainedNames(names, constraints));
  constraints.excluded.domains.push_back(names.domains.back().substr(2));
  const auto refused = CheckConstrainedNames(names, constraints);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().message, ::testing::HasSubstr("is excluded"));
  EXPECT_LT(refused.error().message.size(), 400U);
}

// The tree of RFC 5280 would have 20^20 nodes.
TEST(LargeCertificate, PoliciesThatAllMapToEachOtherDoNotMultiply) {
  const std::string policies = "abcdefghijklmnopqrst";
  CertificateFields fields;
  fields.issuer = "another";
  fields.extensions.policy.require_explicit = 0;
  for (const char& from : policies) {
    fields.extensions.policy.policies.emplace_back(&from, 1);
    for (const char& to : policies) {
      fields.extensions.policy.mappings.emplace_back(base::ByteView(&from, 1), base::ByteView(&to, 1));
    }
  }
  std::vector<const CertificateFields*> chain(22, &fields);
  EXPECT_TRUE(CheckCertificatePolicies(chain));
  const CertificateFields without_policies;
  chain.front() = &without_policies;
  EXPECT_FALSE(CheckCertificatePolicies(chain));
}

}  // namespace
}  // namespace grapevine::msp
