#include "cli/orderer/orderer_start.h"

#include <gmock/gmock.h>

#include "support/peer_folder.h"

namespace grapevine::tools {
namespace {

class OrdererSettingsTest : public ::testing::Test {
 public:
  std::string Refusal() const {
    const auto options = ReadOrdererOptions(settings);
    return options ? "" : options.error().message;
  }

  test::PeerFolder folder;
  OrdererSettings settings{.msp_id = "Org1MSP",
                           .msp_folder = folder / "msp",
                           .tls = true,
                           .tls_certificate = folder / "tls/server.crt",
                           .tls_key = folder / "tls/server.key"};
};

TEST_F(OrdererSettingsTest, AreReadAsFabricsScriptsWriteThem) {
  settings.host = "::1";
  settings.block_time = "2s";
  settings.admin_tls = true;
  settings.admin_client_authorities = "[" + folder / "tls/ca.crt" + " , " + folder / "tls/server.crt" + "]";
  const auto options = ReadOrdererOptions(settings).value();
  EXPECT_EQ(options.listen_address, "[::1]:7050");
  EXPECT_EQ(options.block_time, std::chrono::seconds(2));
  ASSERT_EQ(options.admin_client_authorities.size(), 2U);
  EXPECT_EQ(options.admin_client_authorities[1], options.tls_certificate);
}

TEST_F(OrdererSettingsTest, AMistakeNamesItsSetting) {
  settings.admin_tls = true;
  EXPECT_THAT(Refusal(), ::testing::HasSubstr("ORDERER_ADMIN_TLS_CLIENTROOTCAS"));
  settings.tls_key = folder / "missing";
  EXPECT_THAT(Refusal(), ::testing::HasSubstr("ORDERER_GENERAL_TLS_PRIVATEKEY"));
  settings.tls = false;
  EXPECT_THAT(Refusal(), ::testing::HasSubstr("ORDERER_GENERAL_TLS_ENABLED"));
  settings.block_time = "2";
  EXPECT_THAT(Refusal(), ::testing::HasSubstr("--block-time '2'"));
  settings.msp_id.clear();
  EXPECT_THAT(Refusal(), ::testing::HasSubstr("ORDERER_GENERAL_LOCALMSPID"));
}

}  // namespace
}  // namespace grapevine::tools
