// The keys below peer.BCCSP.PKCS11.
#include <gmock/gmock.h>

#include "config/source.h"

namespace grapevine::config {
namespace {

ConfigReading ReadWithVariables(const std::string& yaml, const std::map<std::string, std::string>& variables) {
  ConfigValues values = ReadCoreYaml(yaml).value();
  const ConfigFindings findings = OverrideFromEnvironment(variables, values);
  ConfigReading reading = ReadConfiguration(values);
  reading.findings.insert(reading.findings.end(), findings.begin(), findings.end());
  return reading;
}

TEST(TokenKeysTest, AreReadFromTheFileAndFromVariables) {
  const std::string a(64, 'a');
  const std::string b(64, 'b');
  const std::string yaml =
      "peer: {gossip: {sendBuffSize: 200}, BCCSP: {Default: PKCS11, PKCS11: {Library: hsm.so, Label: L, Pin: 0123, "
      "Hash: SHA2, Security: 256, SoftwareVerify: true, Immutable: false, AltID: alt, KeyIds: [{SKI: " +
      std::string(64, 'A') + ", ID: the first}]}}}";
  ConfigReading reading = ReadWithVariables(yaml, {});
  EXPECT_THAT(reading.findings, ::testing::ElementsAre(::testing::Field(&ConfigFinding::key, "not applicable")));
  EXPECT_TRUE(UsesToken(reading.configuration));
  EXPECT_EQ(reading.configuration.pkcs11, (Pkcs11Keys{"hsm.so", "L", "0123", "alt", {{a, "the first"}}}));

  reading = ReadWithVariables(yaml, {{"CORE_PEER_BCCSP_PKCS11_PIN", "9876"},
                                     {"CORE_PEER_BCCSP_PKCS11_KEYIDS", a + " one," + b + " two,short three"}});
  EXPECT_EQ(reading.configuration.pkcs11, (Pkcs11Keys{"hsm.so", "L", "9876", "alt", {{a, "one"}, {b, "two"}}}));
  ASSERT_EQ(reading.findings.size(), 2U);
  EXPECT_EQ(reading.findings[0].value, "short");
}

TEST(TokenKeysTest, NoFindingHasThePin) {
  const std::vector<std::pair<std::string, std::map<std::string, std::string>>> slips = {
      {"peer: {BCCSP: {PKCS11: {Pin: ' 4711 '}}}", {}},
      {"peer: {BCCSP: {PKCS11: {Pin: '\"4711\"'}}}", {}},
      {"peer: {BCCSP: {PKCS11: {Pinn: 4711}}}", {}},
      {"peer: {BCCSP: {PKCS11: 'Pin:4711'}}", {}},
      {"peer: {BCCSP: {Pin: 4711}}", {}},
      {"peer: {BCCSP: {PKCS11: {Pin: 4711}}}", {{"CORE_PEER_BCCSP_PKCS11_PIN", ""}}},
      {"", {{"CORE_PEER_BCCSP_PKCS11_PIN", "'4711'"}}},
      {"", {{"CORE_PEER_BCCSP_PKCS11_PASSWORD", "4711"}}}};
  for (const auto& [yaml, variables] : slips) {
    std::string said;
    for (const ConfigFinding& finding : ReadWithVariables(yaml, variables).findings) said += ToString(finding);
    EXPECT_THAT(said, ::testing::HasSubstr("= (hidden)")) << yaml;
    EXPECT_THAT(said, ::testing::Not(::testing::HasSubstr("4711"))) << yaml;
  }
}

}  // namespace
}  // namespace grapevine::config
