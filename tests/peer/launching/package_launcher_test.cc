// Chaincodes that run as services, reached over real sockets.
#include "launching/package_launcher.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <nlohmann/json.hpp>

#include "chaincode/archives.h"
#include "launching/posix_processes.h"
#include "msp/certificate_maker.h"
#include "os/event_loop.h"
#include "os/posix_files.h"
#include "os/worker_pool.h"
#include "rpc/server.h"
#include "rpc/stream_probe.h"
#include "support/scratch_folder.h"

namespace grapevine::runtime {
namespace {

using ::testing::HasSubstr;

constexpr base::Duration kLaunchPatience = std::chrono::seconds(60);

class PackageLauncherTest : public ::testing::Test {
 protected:
  PackageLauncherTest() { std::filesystem::remove_all(folder_); }
  ~PackageLauncherTest() override { std::filesystem::remove_all(folder_); }

  void Serve(std::optional<rpc::TlsServerConfig> tls) {
    rpc::ServerOptions options;
    options.tls = std::move(tls);
    server_ = rpc::GrpcServer::Listen(loop_, std::move(options), nullptr).value();
    method_ = server_->ServeStream("/protos.Chaincode/Connect", [this](std::unique_ptr<base::Stream> stream) {
      chaincode_ = std::make_unique<rpc::StreamProbe>(std::move(stream));
      chaincode_->stream().Send(base::Bytes("first word"));
    });
  }

  // Installs a package with this connection.json and launches it.
  void Launch(const nlohmann::json& connection) {
    packages_
        .Install(base::Bytes(chaincode::testing::MakePackage("basic", connection.dump())),
                 [this](const base::Result<std::string>& id) {
                   launching_ = launcher_.Launch(id.value(), [this](auto stream) {
                     if (stream) {
                       peer_ = std::make_unique<rpc::StreamProbe>(std::move(*stream));
                       peer_->stream().Read(1);
                     } else {
                       refusal_ = stream.error().message;
                     }
                   });
                 })
        .Detach();
    ASSERT_TRUE(
        loop_.RunUntil([this] { return !refusal_.empty() || (peer_ && !peer_->messages().empty()); }, kLaunchPatience));
  }

  EventLoop loop_;
  WorkerPool workers_{loop_, 1};
  base::Random random_{1};
  base::Metrics metrics_;
  PosixFileSystem files_;
  const test::ScratchFolder scratch_;
  const std::string folder_ = scratch_.path() / "package_launcher_test";
  const base::Environment environment_{loop_, workers_, random_, metrics_, {}};
  PosixProcesses processes_{loop_};
  ExternalBuilders builders_{environment_, processes_, {}, folder_ + "/externalbuilder"};
  chaincode::InstalledPackages packages_{environment_, files_, folder_, {}, {}};
  PackageLauncher launcher_{environment_,
                            {.packages = packages_,
                             .builders = builders_,
                             .services = {loop_, workers_, {}},
                             .processes = nullptr,
                             .values = R"({"port": "7052"})"}};
  std::unique_ptr<rpc::GrpcServer> server_;
  base::Handle method_;
  std::unique_ptr<rpc::StreamProbe> chaincode_;
  std::unique_ptr<rpc::StreamProbe> peer_;
  std::string refusal_;
  base::Handle launching_;
};

TEST_F(PackageLauncherTest, TheChaincodeSpeaksFirst) {
  Serve(std::nullopt);
  Launch({{"address", server_->address()}});
  ASSERT_EQ(refusal_, "");
  EXPECT_EQ(peer_->messages()[0], "first word");
}

// The launcher uses the installed package if it finds no build.
TEST_F(PackageLauncherTest, ABuildWithADamagedConnectionFileCountsAsMissing) {
  ASSERT_TRUE(KeepConnection(folder_, "basic:1", std::string(60, '\0'), kServiceBuilder));
  const auto build = FindBuild(folder_, "basic:1");
  ASSERT_FALSE(build);
  EXPECT_EQ(build.error().code, base::ErrorCode::kNotFound);
}

TEST_F(PackageLauncherTest, ACertificateMayNameAnotherHost) {
  const auto authority = msp::MakeRoot(msp::CaSpec("tls"));
  msp::CertificateSpec spec;
  spec.lifetime = std::chrono::years(20);  // TLS compares it with the real date.
  spec.extensions = {{"subjectAltName", "DNS:basic.example.com"}};
  const auto service = msp::Issue(authority, spec);
  const auto identity = rpc::TlsIdentity::FromPem(service.pem(), service.key_pem()).value();
  Serve(rpc::TlsServerConfig{.identity = [identity] { return identity; }, .client_trust = {}});
  nlohmann::json connection = {{"address", server_->address()}, {"tls_required", true}, {"root_cert", authority.pem()}};
  Launch(connection);
  EXPECT_THAT(refusal_, HasSubstr("127.0.0.1"));
  refusal_.clear();
  connection["domain"] = "basic.example.com";
  Launch(connection);
  EXPECT_EQ(refusal_, "");
}

TEST_F(PackageLauncherTest, NobodyThere) {
  Serve(std::nullopt);
  const std::string address = server_->address();
  server_.reset();
  Launch({{"address", address}, {"dial_timeout", "1s"}});
  EXPECT_THAT(refusal_, HasSubstr(address));
}

}  // namespace
}  // namespace grapevine::runtime
