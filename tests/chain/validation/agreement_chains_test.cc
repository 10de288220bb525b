// Unusual certificates, configurations and read-write sets get the codes and commit hashes that Fabric gave them
// (tests/data/validation/README.md).
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "support/paths.h"
#include "validation/golden_folder.h"

namespace grapevine::validation::testing {
namespace {

GoldenFolder AgreementChain(const std::string& name) {
  return GoldenFolder(grapevine::testing::TestData() / "validation" / "agreement" / name);
}

class AgreementChains : public ::testing::TestWithParam<const char*> {};

TEST_P(AgreementChains, AreValidatedAsByFabric) { EXPECT_EQ(AgreementChain(GetParam()).ValidateAll(), ""); }

INSTANTIATE_TEST_SUITE_P(
    Chain, AgreementChains,
    ::testing::Values("admin-ed25519-before-v3", "admin-ou-without-name", "approval-before-v2", "ca-inhibit-any-policy",
                      "config-deep-unknown-groups", "config-padded-length", "creator-empty-extended-usage",
                      "endorser-negative-serial", "endorser-rsa-pss-salt", "explicit-policy-required",
                      "idemix-endorsement-not-decisive", "idemix-key-policies", "idemix-member-signs",
                      "idemix-organisation-only-listed", "idemix-policies", "implicit-policy-absolute-path",
                      "implicit-policy-unknown-rule", "lifecycle-majority-of-groups", "list-signed-with-sha224",
                      "list-with-two-key-identifiers", "name-constraints", "read-in-nameless-collection",
                      "read-in-namespace-with-nul", "second-root-with-same-key", "tls-root-policy-constraints",
                      "tls-root-with-surplus", "unknown-hash-family"),
    [](const auto& chain) {
      std::string name = chain.param;
      std::ranges::replace(name, '-', '_');
      return name;
    });

// Authorities that OpenSSL cannot read would make the TLS trust of the whole channel fail.
TEST(UnusualTlsRoot, IsLeftOutOfTheTrustIfOpenSslCannotReadIt) {
  const auto count = [](const std::string& name) {
    const auto config = msp::ChannelConfig::FromBlock(AgreementChain(name).blocks().at(2)).value();
    return config->application_tls_authorities().size();
  };
  EXPECT_EQ(count("tls-root-policy-constraints"), 4U);
  EXPECT_EQ(count("tls-root-with-surplus"), 3U);
}

}  // namespace
}  // namespace grapevine::validation::testing
