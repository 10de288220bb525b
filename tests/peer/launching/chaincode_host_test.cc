// Packages and the port for chaincodes as a peer sets them up, with real files and sockets.
#include "launching/chaincode_host.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <optional>

#include "chaincode/archives.h"
#include "os/event_loop.h"
#include "os/posix_files.h"
#include "os/worker_pool.h"
#include "rpc/client.h"
#include "runtime/curl.h"
#include "support/kept_log.h"
#include "support/scratch_folder.h"

namespace grapevine::runtime {
namespace {

using ::testing::HasSubstr;

class ChaincodeHostTest : public ::testing::Test {
 protected:
  ChaincodeHostTest() {
    std::filesystem::remove_all(folder_);
    configuration_.data_folder = folder_;
    configuration_.address = "127.0.0.1:7051";
    configuration_.listen_address = "0.0.0.0:7051";
  }
  ~ChaincodeHostTest() override { std::filesystem::remove_all(folder_); }

  void Start() {
    host_.reset();
    host_ = ChaincodeHost::Open({loop_, workers_, random_, metrics_, log_.logger()}, {loop_, workers_, files_},
                                configuration_)
                .value();
    ASSERT_TRUE(host_->Start());
  }
  // Returns the package's id, or what is wrong.
  std::string Install(const std::string& package) {
    std::string result;
    const base::Handle installing = host_->packages().Install(
        base::Bytes(package), [&](const base::Result<std::string>& id) { result = id ? *id : id.error().message; });
    EXPECT_TRUE(loop_.RunUntil([&] { return !result.empty(); }, std::chrono::minutes(1)));
    return result;
  }
  std::string Launch(const std::string& id) {
    std::string result;
    const base::Handle launching =
        host_->launcher().Launch(id, [&](const auto& stream) { result = stream ? "dialled" : stream.error().message; });
    EXPECT_TRUE(loop_.RunUntil([&] { return !result.empty(); }, std::chrono::minutes(1)));
    return result;
  }
  void AddBuilder(const std::string& build) {
    std::filesystem::create_directories(folder_ / "builder/bin");
    for (const char* program : {"detect", "build", "run"}) {
      std::ofstream(folder_ / "builder/bin" / program) << "#!/bin/sh\n"
                                                       << (program == std::string("build") ? build : "");
      std::filesystem::permissions(folder_ / "builder/bin" / program, std::filesystem::perms::owner_all);
    }
    configuration_.chaincode.builders = {{.name = "any", .path = folder_ / "builder", .variables = {}}};
    configuration_.chaincode.listen_address = "127.0.0.1:0";
  }
  static std::string PackageOfType(const std::string& type, const std::string& source = {}) {
    using chaincode::testing::MakeArchive;
    return MakeArchive({{.name = "metadata.json", .content = R"({"label": "a", "type": ")" + type + "\"}"},
                        {.name = "code.tar.gz", .content = MakeArchive({{.name = "source", .content = source}})}});
  }

  const test::ScratchFolder scratch_;
  const std::filesystem::path folder_ = scratch_.path() / "chaincode_host_test";
  grapevine::testing::KeptLog log_;
  PosixFileSystem files_;
  EventLoop loop_;
  WorkerPool workers_{loop_, 1};
  base::Random random_{1};
  base::Metrics metrics_;
  config::Configuration configuration_;
  std::unique_ptr<ChaincodeHost> host_;
};

TEST_F(ChaincodeHostTest, OnlyThePeersUserCanReadAPackage) {
  Start();
  Install(chaincode::testing::MakePackage("a", R"({"address": "a:1"})"));
  using std::filesystem::perms;
  EXPECT_EQ(std::filesystem::directory_iterator(folder_ / "lifecycle/chaincodes")->status().permissions(),
            perms::owner_read | perms::owner_write);
}

TEST_F(ChaincodeHostTest, WhatWasFilledInAtTheInstallationServesWhenTheVariableIsGoneOrBroken) {
  const auto service = rpc::GrpcServer::Listen(loop_, {}, nullptr).value();
  configuration_.chaincode.service_values = R"({"at": ")" + service->address() + "\"}";
  Start();
  const std::string id = Install(chaincode::testing::MakePackage("a", R"({"address": "{{.at}}"})"));
  for (const char* values : {"", "{at:x}"}) {
    configuration_.chaincode.service_values = values;
    Start();
    EXPECT_EQ(Launch(id), "dialled") << values;
    EXPECT_TRUE(host_->launcher().IsService(id));
  }
  configuration_.chaincode.service_values = R"({"at": "no port"})";
  Start();
  EXPECT_THAT(Launch(id), HasSubstr("no port"));
}

TEST_F(ChaincodeHostTest, WhatWasFilledInIsKeptWithTheIndexesForAFabricPeer) {
  using chaincode::testing::MakeArchive;
  const auto service = rpc::GrpcServer::Listen(loop_, {}, nullptr).value();
  configuration_.chaincode.service_values = R"({"at": ")" + service->address() + "\"}";
  Start();
  const std::string index = "statedb/couchdb/collections/own/indexes/size.json";
  const std::string code = MakeArchive({{.name = "connection.json", .content = R"({"address": "{{.at}}"})"},
                                        {.name = "META-INF/" + index, .content = "{}"}});
  const std::string id =
      Install(MakeArchive({{.name = "metadata.json", .content = R"({"label": "a", "type": "ccaas"})"},
                           {.name = "code.tar.gz", .content = code}}));
  const std::filesystem::path release = FindBuild(folder_ / "externalbuilder", id).value().folder + "/release";
  EXPECT_TRUE(std::filesystem::exists(release / index));
  std::filesystem::remove_all(release / "statedb");  // Earlier releases left the build like this.
  EXPECT_EQ(Launch(id), "dialled");
  EXPECT_TRUE(std::filesystem::exists(release / index));
}

// Fabric's peer refuses a kept build whose builder is not in its configuration.
TEST_F(ChaincodeHostTest, WhatWasFilledInIsKeptUnderTheConfiguredNameOfFabricsBuilder) {
  const auto service = rpc::GrpcServer::Listen(loop_, {}, nullptr).value();
  const auto builder_of = [&](const std::string& id) {
    return FindBuild(folder_ / "externalbuilder", id).value().builder;
  };
  configuration_.chaincode.service_values = R"({"at": ")" + service->address() + "\"}";
  Start();
  const std::string earlier = Install(chaincode::testing::MakePackage("a", R"({"address": "{{.at}}"})"));
  ASSERT_EQ(builder_of(earlier), "ccaas_builder");  // earlier releases wrote this name under every configuration
  ASSERT_TRUE(KeepConnection(folder_ / "externalbuilder", "other:00", "{}", "other"));

  configuration_.chaincode.builders = {{.name = "other", .path = folder_ / "other", .variables = {}},
                                       {.name = "ccaas-builder", .path = folder_ / "ccaas_builder/", .variables = {}}};
  Start();
  EXPECT_THAT(log_.With("builds nothing"), ::testing::ElementsAre(HasSubstr("'other'")));
  const std::string later = Install(chaincode::testing::MakePackage("b", R"({"address": "{{.at}}"})"));
  EXPECT_EQ(builder_of(later), "ccaas-builder");
  EXPECT_EQ(builder_of(earlier), "ccaas-builder");
  EXPECT_EQ(builder_of("other:00"), "other");

  configuration_.chaincode.service_values = "";
  configuration_.chaincode.builders.pop_back();
  Start();
  EXPECT_EQ(Launch(earlier), "dialled");
  EXPECT_EQ(Launch(later), "dialled");
  configuration_.chaincode.service_values = R"({"at": "a:1"})";
  Start();
  EXPECT_EQ(builder_of(Install(chaincode::testing::MakePackage("c", R"({"address": "{{.at}}"})"))), "other");
}

TEST_F(ChaincodeHostTest, APackageThatNoBuilderTakesIsRefusedWithItsType) {
  Start();
  EXPECT_THAT(Install(PackageOfType("external")),
              HasSubstr("docker build is disabled: no builder of chaincode.externalBuilders takes this package of type "
                        "'external'"));
}

TEST_F(ChaincodeHostTest, ABuilderGetsALargeFileWhole) {
  AddBuilder("wc -c < \"$1/source\" >&2\n");
  Start();
  Install(PackageOfType("golang", std::string(2'500'000, 'x')));
  EXPECT_THAT(log_.lines, ::testing::Contains("INFO peer.chaincode.externalbuilder.any: 2500000"));
}

TEST_F(ChaincodeHostTest, APortThatOtherMachinesReachWithoutTlsIsWarnedOf) {
  AddBuilder("");
  Start();
  EXPECT_THAT(log_.With("WARN"), ::testing::IsEmpty());
  configuration_.chaincode.listen_address = "0.0.0.0:0";
  Start();
  EXPECT_THAT(log_.With("WARN"), ::testing::ElementsAre(HasSubstr("without peer.tls")));
}

TEST_F(ChaincodeHostTest, WithTlsThePortRefusesAClientWithoutACertificate) {
  AddBuilder("");
  configuration_.tls.enabled = true;
  Start();
  const std::string line = log_.With("connect to 127.0.0.1:").at(0);
  const std::string request = "--insecure https://127.0.0.1" + line.substr(line.rfind(':'));
  for (int round = 0; round < 2; ++round) EXPECT_EQ(test::RunCurl(loop_, request), " 000");
}

TEST_F(ChaincodeHostTest, DevelopmentModeListensOnThisMachineUnlessTheConfigurationSaysOtherwise) {
  configuration_.chaincode.mode = config::kDevelopmentMode;
  EXPECT_EQ(ChaincodeListenAddress(configuration_), "127.0.0.1:7052");
  configuration_.chaincode.address = "peer:7052";
  EXPECT_EQ(ChaincodeListenAddress(configuration_), "0.0.0.0:7052");
  configuration_.chaincode.listen_address = "10.0.0.1:9000";
  EXPECT_EQ(ChaincodeListenAddress(configuration_), "10.0.0.1:9000");
}

TEST_F(ChaincodeHostTest, ThePortIs7052OfThePeersHost) {
  AddBuilder("");
  configuration_.chaincode.listen_address.clear();
  configuration_.listen_address = "127.0.0.1:9051";
  EXPECT_EQ(ChaincodeListenAddress(configuration_), "127.0.0.1:7052");
}

TEST_F(ChaincodeHostTest, APeerWithTlsTakesPlaintextOnlyInDevelopmentMode) {
  AddBuilder("");
  configuration_.tls.enabled = true;
  rpc::GrpcTransport transport(loop_, workers_, rpc::ClientOptions());
  const auto takes_plaintext = [&] {
    Start();
    const std::string line = log_.With("connect to 127.0.0.1:").back();
    std::optional<bool> connected;
    const auto dial = transport.DialOnce("127.0.0.1" + line.substr(line.rfind(':')), std::chrono::minutes(1),
                                         [&](const auto& connection) { connected = connection.has_value(); });
    EXPECT_TRUE(loop_.RunUntil([&] { return connected.has_value(); }, std::chrono::minutes(1)));
    return connected == true;
  };
  EXPECT_FALSE(takes_plaintext());
  configuration_.chaincode.mode = config::kDevelopmentMode;
  EXPECT_TRUE(takes_plaintext());
}

}  // namespace
}  // namespace grapevine::runtime
