// Where the configuration is found, and what the process adds to it.
#include "runtime/configuration_file.h"

#include <gtest/gtest.h>

#include <string>

#include "config/address.h"
#include "support/peer_folder.h"

namespace grapevine::runtime {
namespace {

using test::PeerFolder;

TEST(ConfigurationFileTest, PathsAreRelativeToItsFolderAndTheEnvironmentWins) {
  const PeerFolder folder;
  folder.Write("core.yaml", "peer:\n  id: file\n  mspConfigPath: msp\n  tls: {cert: {file: tls/server.crt}}\n");
  const auto loaded = LoadConfiguration(
      folder / "core.yaml",
      {{"CORE_PEER_ID", "environment"}, {"CORE_PEER_TLS_KEY_FILE", "tls/server.key"}, {"HOME", "/nowhere"}});
  ASSERT_TRUE(loaded) << loaded.error().message;
  EXPECT_EQ(loaded->path, folder / "core.yaml");
  const config::Configuration& configuration = loaded->reading.configuration;
  EXPECT_EQ(configuration.id, "environment");
  EXPECT_EQ(configuration.msp_folder, folder / "msp");
  EXPECT_EQ(configuration.tls.cert_file, folder / "tls/server.crt");
  EXPECT_EQ(configuration.tls.key_file, folder / "tls/server.key");
}

TEST(ConfigurationFileTest, IsFoundInItsFolder) {
  const PeerFolder folder;
  folder.Write("core.yaml", "peer: {id: found}\n");
  const auto named = LoadConfiguration(folder.path(), {});
  ASSERT_TRUE(named) << named.error().message;
  EXPECT_EQ(named->path, folder / "core.yaml");
  const auto by_variable = LoadConfiguration("", {{"FABRIC_CFG_PATH", folder.path()}});
  ASSERT_TRUE(by_variable) << by_variable.error().message;
  EXPECT_EQ(by_variable->reading.configuration.id, "found");

  const auto missing = LoadConfiguration("", {{"FABRIC_CFG_PATH", folder / "msp"}});
  ASSERT_FALSE(missing);
  EXPECT_EQ(missing.error().code, base::ErrorCode::kNotFound);
  EXPECT_EQ(missing.error().message, "there is no core.yaml in '" + folder / "msp" +
                                         "'; name the file with --config, or its folder with FABRIC_CFG_PATH");
}

TEST(ConfigurationFileTest, HasEachNameThatFabricFinds) {
  const PeerFolder folder;
  folder.Write("core.json", R"({"peer": {"id": "json"}})");
  EXPECT_EQ(LoadConfiguration(folder.path(), {}).value().reading.configuration.id, "json");
  folder.Write("core.yml", "peer: {id: yml}\n");
  const auto loaded = LoadConfiguration("", {{"FABRIC_CFG_PATH", folder.path()}});
  ASSERT_TRUE(loaded) << loaded.error().message;
  EXPECT_EQ(loaded->reading.configuration.id, "yml");
}

TEST(ConfigurationFileTest, TheProxyIsThatOfGosPrograms) {
  const PeerFolder folder;
  folder.Write("core.yaml", "peer: {gossip: {sendBuffSize: 200}}\n");
  const auto load = [&](const ProcessEnvironment& environment) {
    return LoadConfiguration(folder.path(), environment).value().reading;
  };
  const config::ProxyVariables lower =
      load({{"https_proxy", "http://a:1"}, {"no_proxy", "b"}, {"HTTP_PROXY", "http://c:1"}}).configuration.proxy;
  EXPECT_EQ(lower, (config::ProxyVariables{.https_proxy = "http://a:1", .no_proxy = "b"}));
  EXPECT_EQ(load({{"https_proxy", "a:1"}, {"HTTPS_PROXY", "\"d:1\""}}).configuration.proxy.https_proxy, "d:1");

  const config::ConfigReading refused = load({{"HTTPS_PROXY", "socks5://me:secret@proxy:1080"}});
  EXPECT_EQ(refused.configuration.proxy, config::ProxyVariables());
  ASSERT_EQ(refused.findings.size(), 1U);
  EXPECT_EQ(ToString(refused.findings[0]),
            "HTTPS_PROXY = proxy:1080: is no HTTP proxy, and no other kind is used, so connections go without a proxy; "
            "set it to an HTTP proxy, as http://proxy:3128, or remove it");
}

TEST(ConfigurationFileTest, TheFileOfAnotherProgramIsTold) {
  const PeerFolder folder;
  folder.Write("orderer.yaml", "General: {ListenPort: 7050}\nMetrics: {Provider: disabled}\n");
  const auto loaded = LoadConfiguration(folder / "orderer.yaml", {});
  ASSERT_FALSE(loaded);
  EXPECT_EQ(loaded.error().message, "'" + folder / "orderer.yaml" +
                                        "' is not a configuration of a peer: it has no key below 'peer', but General, "
                                        "Metrics, as orderer.yaml has");
  EXPECT_TRUE(LoadConfiguration(folder / "orderer.yaml", {{"CORE_PEER_ID", "by variables only"}}));
}

TEST(ConfigurationFileTest, WhatIsNoYamlIsRefused) {
  const PeerFolder folder;
  folder.Write("core.yaml", "peer: [");
  const auto loaded = LoadConfiguration(folder.path(), {});
  ASSERT_FALSE(loaded);
  EXPECT_EQ(loaded.error().message,
            "'" + folder / "core.yaml" + "': core.yaml: line 1: end of sequence flow not found");
  EXPECT_EQ(LoadConfiguration(folder / "none.yaml", {}).error().code, base::ErrorCode::kNotFound);
}

// As Fabric: 0.0.0.0 in peer.address, or peer.addressAutoDetect, stands for the machine's own address.
TEST(ConfigurationFileTest, TheHostOfTheAddressIsDetected) {
  config::Configuration c;
  c.address = c.listen_address = c.gossip.endpoint = "0.0.0.0:7051";
  ASSERT_TRUE(config::WantsDetectedHost(c));
  config::UseDetectedHost("192.0.2.7", c);
  EXPECT_EQ(c.address, "192.0.2.7:7051");
  EXPECT_EQ(c.gossip.endpoint, "192.0.2.7:7051");
  EXPECT_EQ(c.listen_address, "0.0.0.0:7051");
  EXPECT_FALSE(config::WantsDetectedHost(c));

  c.address = "peer0:7051";
  c.gossip.endpoint = "peer0.org1:7051";
  c.address_auto_detect = true;
  ASSERT_TRUE(config::WantsDetectedHost(c));
  config::UseDetectedHost("192.0.2.7", c);
  EXPECT_EQ(c.address, "192.0.2.7:7051");
  EXPECT_EQ(c.gossip.endpoint, "peer0.org1:7051");

  // What was written stays, though it is the same.
  c.address = c.gossip.endpoint = "127.0.0.1:7051";
  config::UseDetectedHost("192.0.2.7", {{"peer.gossip.endpoint", "127.0.0.1:7051"}}, c);
  EXPECT_EQ(c.address, "192.0.2.7:7051");
  EXPECT_EQ(c.gossip.endpoint, "127.0.0.1:7051");
  c.address = c.gossip.endpoint = "0.0.0.0:7051";
  config::UseDetectedHost("192.0.2.7", {{"peer.gossip.endpoint", "0.0.0.0:7051"}}, c);
  EXPECT_EQ(c.gossip.endpoint, "192.0.2.7:7051");
  c.address = c.gossip.endpoint = "127.0.0.1:7051";
  config::UseDetectedHost("192.0.2.7", {}, c);
  EXPECT_EQ(c.gossip.endpoint, "192.0.2.7:7051");

  c.address = "no port";
  EXPECT_FALSE(config::WantsDetectedHost(c));
}

TEST(ConfigurationFileTest, ACopyOfConfigtxIsOneWarning) {
  const PeerFolder folder;
  folder.Write("core.yaml", "Orderer: {BatchTimeout: 2s}\nProfiles: {Two: {Consortium: Sample}}\n");
  const auto loaded = LoadConfiguration(folder.path(), {{"CORE_PEER_GOSSIP_SENDBUFFSIZE", "200"}});
  ASSERT_TRUE(loaded) << loaded.error().message;
  ASSERT_EQ(loaded->reading.findings.size(), 1U);
  EXPECT_TRUE(loaded->reading.findings[0].rule.starts_with("has the keys of configtx.yaml"));
  EXPECT_TRUE(LoadConfiguration(folder.path(), {}).error().message.ends_with("as configtx.yaml has"));
}

}  // namespace
}  // namespace grapevine::runtime
