// Chaincodes that Docker builds and runs, against a mock of its API. tests/data/docker has what a Fabric peer asks of
// it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <ranges>
#include <sstream>

#include "base/base64.h"
#include "chaincode/archives.h"
#include "launching/chaincode_host.h"
#include "launching/docker/docker_output.h"
#include "launching/docker/docker_plans.h"
#include "launching/mock_docker.h"
#include "msp/certificate_maker.h"
#include "peer/chaincode_shim.pb.h"
#include "rpc/stream_probe.h"
#include "runtime/configuration_file.h"
#include "runtime/operations_peer.h"
#include "runtime/peer_world.h"
#include "support/kept_log.h"
#include "support/paths.h"

namespace grapevine::runtime {
namespace {

using nlohmann::json;
using ::testing::AllOf;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using namespace std::chrono_literals;

constexpr char kGoBuilderImage[] = "hyperledger/fabric-ccenv:3.1";
constexpr char kGoRuntimeImage[] = "hyperledger/fabric-baseos:3.1";

std::string PackageForDocker(const std::string& type, const std::string& label = "basic") {
  using chaincode::testing::MakeArchive;
  const json metadata = {{"type", type}, {"label", label}, {"path", "example.com/it's"}};
  return MakeArchive({{.name = "metadata.json", .content = metadata.dump()},
                      {.name = "code.tar.gz", .content = MakeArchive({{.name = "src/main.go", .content = "main"}})}});
}

// ---- What a Fabric peer has asked for

class RecordedDockerTest : public ::testing::TestWithParam<const char*> {
 protected:
  const std::filesystem::path folder_ = grapevine::testing::TestData() / "docker";
  const config::Configuration configuration_ =
      LoadConfiguration(folder_, {{"GOSUMDB", "off"}}).value().reading.configuration;
  const json recorded_ = json::parse(std::ifstream(folder_ / "requests.json")).at(GetParam());
  const std::string id_ = recorded_.at("package");
  const ChaincodeLanguage language_ = LanguageOf({.type = GetParam(), .label = {}, .text = {}}).value();
  const BaseImages images_ = BaseImageChoices(configuration_.docker, language_).front();
};

// Docker treats a member that is missing, null, zero or empty alike.
json WithoutDefaults(const json& settings) {
  json kept = json::object();
  for (const auto& [name, value] : settings.items()) {
    const json inner = value.is_object() ? WithoutDefaults(value) : value;
    const bool is_default = inner.empty() || inner == "" || inner == 0 || inner == false || inner == json{0, 0};
    if (!is_default) kept[name] = inner;
  }
  return kept;
}

TEST_P(RecordedDockerTest, TheContainerHasFabricsNameAndSettings) {
  EXPECT_EQ(json(ContainerName(configuration_, id_)), recorded_["name"]);
  json expected = WithoutDefaults(recorded_["container"]);
  json made = WithoutDefaults(json::parse(ChaincodeSettings(configuration_, {.package_id = id_,
                                                                             .language = language_,
                                                                             .image = *ImageName(configuration_, id_),
                                                                             .peer_address = "127.0.0.1:21072",
                                                                             .uses_tls = true})));
  if (language_ == ChaincodeLanguage::kNode) made["Cmd"].erase(2);  // the script is a node's own
  EXPECT_EQ(made, expected);
  json files = json::array();
  for (const TarFile& file : ChaincodeTlsFiles("", "", "")) files.push_back(file.name);
  EXPECT_EQ(files, recorded_["files"]);
}

TEST_P(RecordedDockerTest, TheImageIsBuiltWithFabricsImagesVariablesAndLabels) {
  const json builder = json::parse(BuilderSettings(configuration_, language_, images_, "a"));
  EXPECT_EQ(builder["Image"], recorded_["builder"]);
  EXPECT_EQ(builder["Env"], language_ == ChaincodeLanguage::kGolang ? json({"GOSUMDB=off"}) : json::array());
  std::istringstream text(Dockerfile(language_, images_));
  EXPECT_EQ(json(std::vector<std::string>(std::istream_iterator<std::string>(text), {})), recorded_["dockerfile"]);
}

INSTANTIATE_TEST_SUITE_P(Languages, RecordedDockerTest, ::testing::Values("golang", "node", "java"));

TEST(DockerPlansTest, NamesHaveOnlyWhatDockerAllows) {
  config::Configuration configuration;
  configuration.id = "Zürich0";
  EXPECT_EQ(ContainerName(configuration, "a+b:00"), "Z-rich0-a-b-00");
  EXPECT_THAT(ImageName(configuration, "a+b:00").value(), ::testing::StartsWith("z-rich0-a-b-00-"));
  EXPECT_THAT(ImageName(configuration, "a_:00").error().message, HasSubstr("naming rules"));
}

TEST(DockerPlansTest, ThePlacesInTheNamesOfImagesAreFilled) {
  config::DockerConfig docker;
  docker.node_image = "$(DOCKER_NS)/node:$(TWO_DIGIT_VERSION)";
  EXPECT_EQ(BaseImageChoices(docker, ChaincodeLanguage::kNode).front().builder.name, "hyperledger/node:2.5");
  docker.fabric_version = "v2.4.7";
  docker.builder_image = "ccenv:$(PROJECT_VERSION)-$(ARCH)";
  const auto choices = BaseImageChoices(docker, ChaincodeLanguage::kGolang);
  ASSERT_THAT(choices, SizeIs(1));
  EXPECT_THAT(choices[0].builder.name, ::testing::MatchesRegex("ccenv:2.4.7-(amd|arm)64"));
  EXPECT_EQ(choices[0].runtime.name, "hyperledger/fabric-baseos:2.4");
}

TEST(DockerOutputTest, AnEndlessLineIsCut) {
  std::vector<std::size_t> sizes;
  LineSplitter lines([&](std::string_view line) { sizes.push_back(line.size()); });
  lines.Add(std::string(LineSplitter::kMaxLineBytes + 1, 'x') + "\n\nab");
  lines.Finish();
  EXPECT_THAT(sizes, ElementsAre(LineSplitter::kMaxLineBytes, 1, 0, 2));
}

// ---- With a daemon

class DockerTest : public ::testing::Test {
 protected:
  DockerTest() {
    configuration_.id = "peer0";
    configuration_.data_folder = world_.folder / "data";
    configuration_.address = "127.0.0.1:7051";
    configuration_.tls.enabled = true;
    configuration_.chaincode.listen_address = "127.0.0.1:0";
    configuration_.docker.endpoint = docker_.ListenAt(socket_);
    docker_.images = {kGoBuilderImage, kGoRuntimeImage};
  }

  void Start() {
    stream_.reset();
    launching_.Reset();
    host_.reset();
    host_ = ChaincodeHost::Open({world_.manual_time, world_.workers, random_, metrics_, log_.logger()},
                                {world_.manual_time, world_.workers, world_.files}, configuration_)
                .value();
    ASSERT_TRUE(host_->Start());
  }
  bool Until(const std::function<bool()>& done) { return world_.loop.RunUntil(done, test::kDeadline); }
  bool Asked(const std::string& beginning, std::size_t count = 1) {
    return Until([&] { return docker_.Requests(beginning).size() >= count; });
  }
  bool NoContainerIsLeft() {
    return world_.AdvanceUntil([&] { return docker_.containers.empty(); });
  }

  // `result` gets the package's id, or what is wrong.
  void BeginInstall(const std::string& package, std::string& result) {
    host_->packages()
        .Install(base::Bytes(package), [&result](const auto& id) { result = id ? *id : id.error().message; })
        .Detach();
  }
  std::string Install(const std::string& package = PackageForDocker("golang")) {
    std::string result;
    BeginInstall(package, result);
    EXPECT_TRUE(Until([&] { return !result.empty(); }));
    return result;
  }

  void BeginLaunch() {
    failure_.clear();
    launching_ = host_->launcher().Launch(id_, [this](base::Result<std::unique_ptr<base::Stream>> stream) {
      if (stream) stream_ = std::make_unique<rpc::StreamProbe>(std::move(*stream));
      if (!stream) failure_ = stream.error().message;
    });
  }
  std::string LaunchFailure() {
    EXPECT_TRUE(world_.AdvanceUntil([&] { return !failure_.empty(); }));
    return failure_;
  }
  void StartContainer() {
    BeginLaunch();
    ASSERT_TRUE(Until([&] { return docker_.containers.contains(name_) && docker_.containers.at(name_).is_started; }));
  }
  // Does what a chaincode does with the command and the files of its container.
  void Register() {
    auto& container = docker_.containers.at(name_);
    const auto file = [&](const std::string& name) { return container.files.at("/etc/hyperledger/fabric/" + name); };
    EXPECT_EQ(base::DecodeBase64(file("client.key")), file("client_pem.key"));
    rpc::ClientOptions options;
    options.tls = {
        .identity = [own = *rpc::TlsIdentity::FromPem(file("client_pem.crt"), file("client_pem.key"))] { return own; },
        .trust = [trust = *rpc::TlsTrust::FromPem({file("peer.crt")})] { return trust; }};
    transport_ = std::make_unique<rpc::GrpcTransport>(world_.manual_time, world_.workers, options, nullptr);
    const std::string flag = container.settings["Cmd"][1];
    const base::Handle dialling = transport_->Dial(flag.substr(flag.find('=') + 1), test::kDeadline,
                                                   [this](auto dialled) { connection_ = std::move(dialled.value()); });
    ASSERT_TRUE(Until([&] { return connection_ != nullptr; }));
    chaincode_ = std::make_unique<rpc::StreamProbe>(connection_->Open("/protos.ChaincodeSupport/Register", {}));
    protos::ChaincodeMessage message;
    message.set_type(protos::ChaincodeMessage::REGISTER);
    message.set_payload("\x12" + std::string(1, static_cast<char>(id_.size())) + id_);  // ChaincodeID.name
    chaincode_->stream().Send(base::Bytes(message.SerializeAsString()));
    ASSERT_TRUE(Until([&] { return stream_ != nullptr; }));
    stream_->ReadAll();
  }
  void Exit(int status) {
    docker_.containers.at(name_).exit_status = status;
    docker_.Resume();
  }
  std::string Image() const { return ImageName(configuration_, id_).value(); }

  test::PeerWorld world_;
  grapevine::testing::KeptLog log_;
  base::Random random_{1};
  base::Metrics metrics_;
  const std::string socket_ = world_.folder / "docker.sock";
  MockDocker docker_{world_.manual_time};
  const std::string id_ = chaincode::PackageId("basic", PackageForDocker("golang"));
  const std::string name_ = "peer0-basic-" + id_.substr(6);
  config::Configuration configuration_;
  std::unique_ptr<ChaincodeHost> host_;
  base::Handle launching_;
  std::unique_ptr<rpc::StreamProbe> stream_;  // the peer's end
  std::string failure_;
  std::unique_ptr<rpc::GrpcTransport> transport_;
  std::unique_ptr<base::Connection> connection_;
  std::unique_ptr<rpc::StreamProbe> chaincode_;
};

TEST_F(DockerTest, APackageIsCompiledInAContainerWhoseOutputBecomesTheImage) {
  docker_.compiled = rpc::Pattern(1, 1'000'000);
  configuration_.docker.pull = true;
  Start();
  EXPECT_EQ(Install(), id_);
  EXPECT_THAT(docker_.Requests("POST /containers/create").at(0).body, HasSubstr(R"(package='example.com/it'\\''s')"));
  const auto upload = docker_.Requests("PUT /containers/").at(0);
  EXPECT_THAT(upload.line, HasSubstr("path=%2Fchaincode%2Finput"));
  EXPECT_EQ(FilesOfTar(upload.body)["src/main.go"], "main");
  const auto build = docker_.Requests("POST /build").at(0);
  EXPECT_THAT(build.line, AllOf(HasSubstr("?t=" + Image() + "&networkmode=host"), HasSubstr("&pull=1")));
  EXPECT_TRUE(FilesOfTar(build.body)["binpackage.tar"] == docker_.compiled);
  EXPECT_TRUE(NoContainerIsLeft());
}

TEST_F(DockerTest, WhatAnotherPeerHasLeftIsTakenOverAndTheContainerLivesAsLongAsItsStream) {
  docker_.images = {Image()};
  docker_.containers[name_] = {.settings = json::object()};
  docker_.containers["build-peer0-crashed"] = {.settings = {{"Labels", {}}}};
  Start();
  EXPECT_EQ(Install(), id_);
  StartContainer();
  EXPECT_EQ(docker_.containers.at(name_).settings["Image"], json(Image()));
  Register();
  EXPECT_THAT(docker_.Requests("POST /build"), IsEmpty());
  stream_.reset();
  EXPECT_TRUE(NoContainerIsLeft());
}

TEST_F(DockerTest, AContainerRegistersWithItsCertificateAlthoughThePeerHasNoTls) {
  configuration_.tls.enabled = false;
  docker_.images = {Image()};
  Start();
  EXPECT_EQ(Install(), id_);
  StartContainer();
  ASSERT_THAT(docker_.containers.at(name_).settings["Env"].dump(), HasSubstr("CORE_PEER_TLS_ENABLED=true"));
  Register();
}

TEST_F(DockerTest, LeftoversAreListedAgainUntilDockerGivesTheList) {
  docker_.containers["build-peer0-crashed"] = {.settings = {{"Labels", {}}}};
  docker_.faults["GET /containers/json"] = {.status = 500, .body = R"({"message": "starting"})"};
  Start();
  EXPECT_TRUE(host_->CheckDocker());
  ASSERT_TRUE(Asked("GET /containers/json"));
  docker_.faults.clear();
  world_.manual_time.Advance(2s);
  EXPECT_TRUE(NoContainerIsLeft());
  EXPECT_THAT(docker_.Requests("GET /containers/json"), SizeIs(2));
}

TEST_F(DockerTest, AnImageThatWasRemovedIsBuiltAgainAtTheLaunch) {
  Start();
  Install();
  docker_.images.erase(Image());
  Start();
  StartContainer();
  EXPECT_THAT(docker_.Requests("POST /build"), SizeIs(2));
}

TEST_F(DockerTest, LostImagesAreCompiledFourAtATime) {
  Start();
  std::vector<std::string> ids;
  for (const char* label : {"a", "b", "c", "d", "e"}) ids.push_back(Install(PackageForDocker("golang", label)));
  ASSERT_TRUE(NoContainerIsLeft());
  docker_.images = {kGoBuilderImage, kGoRuntimeImage};
  docker_.build_status.reset();
  std::vector<base::Handle> launches;
  for (const std::string& id : ids) launches.push_back(host_->launcher().Launch(id, [](const auto& /*stream*/) {}));
  ASSERT_TRUE(Asked("GET /images/hyperledger/fabric-baseos", 10));
  ASSERT_TRUE(Until([&] {
    return std::ranges::count(docker_.containers | std::views::values, true, &MockDocker::Container::is_started) >= 4;
  }));
  EXPECT_THAT(log_.With("Docker builds"), SizeIs(5 + 4));
  docker_.containers.begin()->second.exit_status = 1;
  docker_.Resume();
  EXPECT_TRUE(Until([&] { return log_.With("Docker builds").size() == 5 + 5; }));
}

TEST_F(DockerTest, TheBaseImagesAreThoseOfAReleaseThatDockerHasOrElseArePulled) {
  docker_.images = {"hyperledger/fabric-ccenv:2.5"};
  Start();
  EXPECT_EQ(Install(), id_);
  EXPECT_EQ(docker_.Requests("POST /images/").at(0).line,
            "POST /images/create?fromImage=hyperledger%2Ffabric-baseos%3A2.5");
  docker_.faults["POST /images/create"] = {200, "{\"status\": \"Pulling\"}\r\n{\"error\": \"manifest unknown\"}"};
  EXPECT_THAT(Install(PackageForDocker("JAVA")),
              HasSubstr("lacks the image 'hyperledger/fabric-javaenv:2.5' that chaincode.java.runtime names, and could "
                        "not pull it: manifest unknown"));
}

TEST_F(DockerTest, ABuildThatFailsTellsItsOutputAndLeavesNothing) {
  docker_.build_status = 2;
  docker_.output = "main.go:1: \xff syntax error\n";
  Start();
  EXPECT_EQ(Install(),
            "could not build chaincode: docker build failed: Error returned from build: 2 \"main.go:1: \uFFFD syntax "
            "error\"");
  EXPECT_TRUE(NoContainerIsLeft());
  EXPECT_THAT(host_->packages().list()->labels(), IsEmpty());
}

TEST_F(DockerTest, AFullDiskIsNamedAtEachStepAndLeavesNothing) {
  Start();
  const std::string builder = "/containers/build-" + name_;
  for (const std::string& step : std::vector<std::string>{"POST /containers/create", "PUT " + builder,
                                                          "POST " + builder + "/start", "GET " + builder}) {
    docker_.faults = {{step, {500, R"({"message": "no space left on device"})"}}};
    EXPECT_THAT(Install(), HasSubstr("no space left on device")) << step;
    EXPECT_TRUE(NoContainerIsLeft());
  }
  docker_.images.insert("0123abcd");
  docker_.faults = {{"POST /build",
                     {200, R"({"stream": " ---> 0123abcd\n"})"
                           "\r\n"
                           R"({"errorDetail": {"message": "no space left on device"}})"}}};
  EXPECT_THAT(Install(), HasSubstr("could not make the image: no space left on device"));
  EXPECT_THAT(docker_.images, ElementsAre(kGoRuntimeImage, kGoBuilderImage));
  docker_.faults["GET /images/0123abcd"] = {200, R"({"RepoTags": ["base:1"]})"};
  Install();
  EXPECT_THAT(docker_.Requests("DELETE /images"), SizeIs(1));
  docker_.faults.clear();
  EXPECT_EQ(Install(), id_);
}

TEST_F(DockerTest, ABuildThatHangsIsEndedAfterTheInstallTimeout) {
  docker_.build_status.reset();
  configuration_.docker.build_timeout = 20ms;
  Start();
  std::string result;
  BeginInstall(PackageForDocker("golang"), result);
  ASSERT_TRUE(Until([&] { return !docker_.containers.empty() && docker_.containers.begin()->second.is_started; }));
  world_.manual_time.Advance(20ms);
  ASSERT_TRUE(Until([&] { return !result.empty(); }));
  EXPECT_THAT(result, HasSubstr("longer than chaincode.installTimeout (20ms)"));
  EXPECT_TRUE(NoContainerIsLeft());
}

TEST_F(DockerTest, ABuildThatHangsHoldsUpNeitherOtherPackagesNorTheStop) {
  docker_.build_status.reset();
  Start();
  std::string hanging;
  BeginInstall(PackageForDocker("golang", "slow"), hanging);
  ASSERT_TRUE(Until([&] { return !docker_.containers.empty() && docker_.containers.begin()->second.is_started; }));
  docker_.build_status = 0;
  EXPECT_EQ(Install(), id_);
  StartContainer();
  launching_.Reset();
  host_->Stop();
  std::optional<std::size_t> left;
  host_->AwaitContainers([&] { left = docker_.containers.size(); });
  ASSERT_TRUE(Until([&] { return left && !hanging.empty(); }));
  EXPECT_EQ(left, 0U);
  EXPECT_THAT(hanging, HasSubstr("the peer stops"));
}

TEST_F(DockerTest, AContainerThatIsCreatedAfterItsLaunchWasGivenUpIsRemoved) {
  docker_.images = {Image()};
  Start();
  Install();
  docker_.faults["POST /containers/create"] = {.status = 0};
  BeginLaunch();
  ASSERT_TRUE(Asked("POST /containers/create"));
  launching_.Reset();
  docker_.faults.clear();
  docker_.Resume();
  EXPECT_THAT(docker_.containers, SizeIs(1));
  EXPECT_TRUE(NoContainerIsLeft());
}

TEST_F(DockerTest, AContainerThatExitsEarlyFailsTheLaunchAndItsOutputIsOnlyInTheLog) {
  docker_.output = "panic: a secret";
  configuration_.docker.attach_stdout = true;
  Start();
  Install();
  StartContainer();
  ASSERT_TRUE(Until([&] { return !log_.With("INFO peer.peer.chaincode." + name_ + ": panic: a secret").empty(); }));
  Exit(2);
  EXPECT_EQ(LaunchFailure(), "chaincode registration failed: container exited with 2");
  EXPECT_THAT(log_.With("WARN"), Contains(HasSubstr("its last lines: panic: a secret")));
  EXPECT_TRUE(NoContainerIsLeft());
  StartContainer();
  Register();
}

TEST_F(DockerTest, WhenTheDaemonRestartsAChaincodeKeepsItsStreamAndRemovalsAreRepeated) {
  Start();
  Install();
  StartContainer();
  Register();
  docker_.GoAway();
  EXPECT_THAT(Install(PackageForDocker("node")), HasSubstr("Docker does not answer at vm.endpoint 'unix://" + socket_));
  EXPECT_FALSE(stream_->end());
  stream_.reset();
  ASSERT_TRUE(world_.AdvanceUntil([&] { return !log_.With(name_ + " will be removed later").empty(); }));
  docker_.ListenAt(socket_);
  EXPECT_TRUE(NoContainerIsLeft());
}

TEST_F(DockerTest, ServicesAndUnknownTypesNeedNoDocker) {
  Start();
  EXPECT_THAT(Install(chaincode::testing::MakePackage("a", R"({"address": "a:1"})")), ::testing::StartsWith("a:"));
  EXPECT_THAT(Install(PackageForDocker("external")), HasSubstr("Unknown chaincodeType: external"));
  EXPECT_THAT(docker_.Requests(""), IsEmpty());
}

TEST_F(DockerTest, APortForChaincodesThatIsTakenFailsOnlyLaunches) {
  const rpc::Socket taken = rpc::Listen("127.0.0.1:0").value();
  configuration_.chaincode.listen_address = rpc::LocalAddress(taken).ToString();
  Start();
  EXPECT_EQ(Install(), id_);
  BeginLaunch();
  EXPECT_THAT(LaunchFailure(), HasSubstr("peer.chaincodeListenAddress"));
}

TEST_F(DockerTest, HealthFailsOnlyForADaemonThatHasAnsweredBefore) {
  docker_.GoAway();
  Start();
  EXPECT_THAT(Install(), HasSubstr("No such file or directory"));
  EXPECT_TRUE(host_->CheckDocker());

  docker_.ListenAt(socket_);
  RealPeerOptions options = world_.Options(0, 0, "peer");
  options.configuration.docker = configuration_.docker;
  const auto peer = world_.Start(std::move(options));
  host_.reset();
  LogOutput output{LogOptions()};
  const auto check = ShowPeer(world_.manual_time, *peer, output, {}).check_health;
  EXPECT_THAT(check(), IsEmpty());
  ASSERT_TRUE(Asked("GET /containers/json"));  // the first ping has been answered
  docker_.GoAway();
  ASSERT_TRUE(world_.AdvanceUntil([&] { return !check().empty(); }));
  EXPECT_EQ(check()[0].component, "docker");
  EXPECT_THAT(check()[0].reason, HasSubstr("failed to ping to Docker daemon"));
}

TEST_F(DockerTest, ADaemonAtATcpPortIsReachedWithMutualTls) {
  const auto authority = msp::MakeRoot(msp::CaSpec("docker"));
  msp::CertificateSpec spec;
  spec.lifetime = std::chrono::years(20);  // TLS compares it with the real date.
  spec.extensions = {{"subjectAltName", "IP:127.0.0.1"}};
  const auto both = msp::Issue(authority, spec);
  const auto write = [&](const char* name, const std::string& text) {
    std::ofstream file(world_.folder / name);
    file << "\xff\xfe";  // PowerShell writes UTF-16
    for (const char c : text) file << c << '\0';
    return (world_.folder / name).string();
  };
  config::DockerConfig& docker = configuration_.docker;
  docker.endpoint =
      docker_.ListenWithTls({.identity = [own = *rpc::TlsIdentity::FromPem(both.pem(), both.key_pem())] { return own; },
                             .client_trust = [trust = *rpc::TlsTrust::FromPem({authority.pem()})] { return trust; },
                             .require_client_certificate = true});
  docker.tls_enabled = true;
  docker.tls_ca_file = write("ca.crt", msp::MakeRoot(msp::CaSpec("other")).pem());
  docker.tls_cert_file = write("tls.crt", both.pem());
  docker.tls_key_file = write("tls.key", both.key_pem());
  Start();
  EXPECT_THAT(Install(), HasSubstr("TLS handshake"));
  write("ca.crt", authority.pem());
  EXPECT_EQ(Install(), id_);
}

TEST_F(DockerTest, AnEndpointWithoutASchemeIsNamed) {
  configuration_.docker.endpoint = socket_;
  Start();
  EXPECT_THAT(Install(), HasSubstr("is neither unix:///PATH nor tcp://HOST:PORT"));
}

}  // namespace
}  // namespace grapevine::runtime
