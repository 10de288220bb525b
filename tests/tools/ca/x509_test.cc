// The hosts of an enrolment become the alternative names that Fabric's CA makes of them.
#include "ca/x509.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace grapevine::ca {
namespace {

TEST(AlternativeNames, OnlyAHostWithASchemeIsAUri) {
  const auto names = AlternativeNames::FromHosts(
      {"spiffe://org1/peer0", "localhost:7051", "127.0.0.1:7051", "[::1]", "peer0_org1:7051", ":7051", "::1", "peer0"});
  EXPECT_THAT(names.uris, ::testing::ElementsAre("spiffe://org1/peer0", "localhost:7051"));
  EXPECT_THAT(names.dns_names, ::testing::ElementsAre("127.0.0.1:7051", "[::1]", "peer0_org1:7051", ":7051", "peer0"));
  EXPECT_EQ(names.ip_addresses.size(), 1U);
}

}  // namespace
}  // namespace grapevine::ca
