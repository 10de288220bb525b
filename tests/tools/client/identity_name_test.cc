// How `tx` and the web UI name an anonymous creator.
#include <gtest/gtest.h>

#include "client/decoding/transaction_report.h"
#include "msp/serialized_identity.h"
#include "wire/field_writer.h"

namespace grapevine::tools {
namespace {

TEST(IdentityName, AnAnonymousOneHasItsUnitAndRoleAndNeverACommonName) {
  const std::string id_bytes = wire::FieldWriter()
                                   .Bytes(1, "x")
                                   .Bytes(2, "y")
                                   .Bytes(3, wire::FieldWriter().Bytes(2, "CN=Admin").Take())
                                   .Bytes(4, wire::FieldWriter().Integer(2, 2).Take())
                                   .Take();
  const nlohmann::json described = DescribeIdentity(msp::SerializeIdentity("Org3MSP", id_bytes));
  EXPECT_EQ(described.at("mspId"), "Org3MSP");
  EXPECT_EQ(described.at("unit"), "CN=Admin");
  EXPECT_EQ(described.at("role"), "client");
  EXPECT_EQ(ShortSubject(described), "anonymous client of unit CN=Admin");
  EXPECT_EQ(ShortSubject({{"subject", "/OU=client/CN=User1/L=Town"}}), "User1");
}

}  // namespace
}  // namespace grapevine::tools
