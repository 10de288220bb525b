// Packages that builders build and start, in simulated time: what the programs do is played, what they leave is real.
#include "launching/process_launcher.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <sstream>

#include "chaincode/archives.h"
#include "chaincode/chaincodes.h"
#include "chaincode/given_server.h"
#include "chaincode/given_stream.h"
#include "launching/package_launcher.h"
#include "launching/played_processes.h"
#include "os/event_loop.h"
#include "rpc/tls.h"
#include "simulation/simulated_disk.h"
#include "support/scratch_folder.h"

namespace grapevine::runtime {
namespace {

namespace fs = std::filesystem;
using base::ErrorCode;
using base::Result;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using namespace std::chrono_literals;

constexpr char kReleasedConnection[] = R"({"address": "basic:9999"})";

void WriteFileOfBuilder(const fs::path& path, const std::string& text, fs::perms mode = fs::perms::owner_all) {
  fs::create_directories(path.parent_path());
  std::ofstream(path) << text;
  fs::permissions(path, mode);
}

std::string ReadFileOfBuilder(const fs::path& path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

std::string MakeGoPackage() {
  using chaincode::testing::MakeArchive;
  return MakeArchive(
      {{.name = "metadata.json", .content = R"({"type":"golang","label":"basic","path":"a/b"})"},
       {.name = "code.tar.gz", .content = MakeArchive({{.name = "src/a/b/main.go", .content = "main"}})}});
}

class ProcessLauncherTest : public ::testing::Test {
 protected:
  ProcessLauncherTest() {
    fs::remove_all(folder_);
    for (const char* program : {"detect", "build", "release", "run"})
      WriteFileOfBuilder(folder_ / "go/bin" / program, "");
    WriteFileOfBuilder(folder_ / "other/bin/detect", "");
    processes_.plays["detect"] = [](const base::Program& program) -> Result<void> {
      EXPECT_EQ(ReadFileOfBuilder(fs::path(program.arguments[0]) / "src/a/b/main.go"), "main");
      EXPECT_THAT(ReadFileOfBuilder(fs::path(program.arguments[1]) / "metadata.json"), HasSubstr(R"("path":"a/b")"));
      if (program.path.contains("go/bin")) return {};
      return base::Fail(ErrorCode::kUnavailable, "exit status 1");
    };
    processes_.plays["build"] = [this](const base::Program& program) {
      WriteFileOfBuilder(fs::path(program.arguments[2]) / "chaincode", "program");
      return build_;
    };
    processes_.plays["release"] = [](const base::Program&) { return Result<void>(); };
    Begin();
  }
  ~ProcessLauncherTest() override { fs::remove_all(folder_); }

  // The peer, or the peer anew.
  void Begin() {
    chaincodes_.reset();
    launcher_.reset();
    packages_.reset();
    builders_ = std::make_unique<ExternalBuilders>(
        world_.environment(), processes_,
        std::vector<config::ExternalBuilder>{{.name = "other", .path = folder_ / "other", .variables = {}},
                                             {.name = "gone", .path = folder_ / "gone", .variables = {}},
                                             {.name = "go", .path = folder_ / "go", .variables = {"HOME"}}},
        folder_ / "./externalbuilder");
    packages_ = std::make_unique<chaincode::InstalledPackages>(
        world_.environment(), disk_, "packages", chaincode::InstalledPackages::List(disk_, "packages").value(),
        BuildWith(*builders_, chaincode::BuildServices(world_.workers, "")));
    launcher_ = std::make_unique<PackageLauncher>(
        world_.environment(), PackageLauncher::Parts{.packages = *packages_,
                                                     .builders = *builders_,
                                                     .services = {unused_, world_.workers, {}},
                                                     .processes = std::make_unique<ProcessLauncher>(
                                                         world_.environment(), processes_, registrations_,
                                                         ProcessSetup{.address = "peer:7052",
                                                                      .organization = "Org1MSP",
                                                                      .authority = authority_,
                                                                      .folder = folder_ / "externalbuilder"}),
                                                     .values = {}});
    chaincodes_ = std::make_unique<chaincode::Chaincodes>(world_.environment(), *launcher_);
  }

  // The package's id, or what is wrong.
  std::string Install() {
    std::string result;
    const base::Handle installing = packages_->Install(
        base::Bytes(MakeGoPackage()), [&](const Result<std::string>& id) { result = id ? *id : id.error().message; });
    world_.scheduler.RunFor(1min);
    return result;
  }
  void Launch() {
    chaincodes_->Keep({});
    chaincodes_->Keep({id_});
    world_.scheduler.RunFor(1s);
  }
  void Register() {
    server_.Connect(chaincode_);
    chaincode_.Register(id_);
    world_.Run();
  }
  bool IsRunning() const { return chaincodes_->IsRunning(id_); }
  std::string Program(const char* path) const { return folder_ / path; }

  const test::ScratchFolder scratch_;
  const fs::path folder_ = scratch_.path() / "process_launcher_test";
  const std::string id_ = chaincode::PackageId("basic", MakeGoPackage());
  chaincode::testing::ChaincodeWorld world_;
  simulation::SimulatedDisk disk_;
  EventLoop unused_;
  PlayedProcesses processes_{world_.executor};
  Result<void> build_;
  chaincode::testing::GivenServer server_;
  chaincode::Registrations registrations_{world_.environment(), server_};
  chaincode::testing::GivenChaincode chaincode_{world_.executor};
  std::unique_ptr<ExternalBuilders> builders_;
  std::unique_ptr<chaincode::InstalledPackages> packages_;
  std::unique_ptr<PackageLauncher> launcher_;
  std::unique_ptr<chaincode::Chaincodes> chaincodes_;
  std::shared_ptr<const LaunchAuthority> authority_;  // null: no TLS
};

// As npm makes them.
TEST_F(ProcessLauncherTest, WhatWasBuiltMayHaveLinksWithinItself) {
  std::string target = "../../../../outside";
  processes_.plays["build"] = [&](const base::Program& program) {
    const fs::path commands = fs::path(program.arguments[2]) / "node_modules/.bin";
    fs::create_directories(commands);
    fs::create_symlink(target, commands / "cli");
    return Result<void>();
  };
  EXPECT_THAT(Install(), HasSubstr("leads out of what was built"));
  target = "../cli.js";
  EXPECT_EQ(Install(), id_);
}

TEST_F(ProcessLauncherTest, ThePackageIsBuiltOnceAndItsProcessLivesAsLongAsItsStream) {
  EXPECT_EQ(Install(), id_);
  EXPECT_THAT(processes_.started, ElementsAre(Program("other/bin/detect"), Program("go/bin/detect"),
                                              Program("go/bin/build"), Program("go/bin/release")));
  Begin();
  processes_.started.clear();
  Launch();
  ASSERT_THAT(processes_.started, ElementsAre(Program("go/bin/run")));
  const base::Program run = processes_.programs["run"];
  EXPECT_THAT(run.variables, ElementsAre("HOME", "LD_LIBRARY_PATH", "LIBPATH", "PATH", "TMPDIR"));
  EXPECT_EQ(ReadFileOfBuilder(fs::path(run.arguments[0]) / "chaincode"), "program");
  EXPECT_EQ(nlohmann::json::parse(ReadFileOfBuilder(fs::path(run.arguments[1]) / "chaincode.json")),
            (nlohmann::json{{"chaincode_id", id_},
                            {"peer_address", "peer:7052"},
                            {"client_cert", ""},
                            {"client_key", ""},
                            {"root_cert", ""},
                            {"mspid", "Org1MSP"}}));
  Register();
  EXPECT_TRUE(IsRunning());
  world_.scheduler.RunFor(24h);
  EXPECT_EQ(processes_.running["run"], 1);
  chaincode_.HangUp();
  world_.scheduler.RunFor(1s);
  EXPECT_EQ(processes_.running["run"], 0);
  EXPECT_TRUE(fs::exists(run.arguments[1]));
  Begin();
  EXPECT_FALSE(fs::exists(run.arguments[1])) << "it may have keys";
}

TEST_F(ProcessLauncherTest, OneThatIsNotUsedAnyMoreIsEnded) {
  Install();
  Launch();
  Register();
  EXPECT_EQ(processes_.running["run"], 1);
  chaincodes_->Keep({});
  EXPECT_EQ(processes_.running["run"], 0);
  EXPECT_TRUE(chaincode_.is_open()) << "it has to do what it does at the signal";
  chaincode_.HangUp();
  world_.Run();
  EXPECT_FALSE(chaincode_.is_open());
}

TEST_F(ProcessLauncherTest, OneThatDoesNotEndLosesItsStream) {
  Install();
  Launch();
  Register();
  chaincodes_->Keep({});
  world_.scheduler.RunFor(10s);
  EXPECT_FALSE(chaincode_.is_open());
}

TEST_F(ProcessLauncherTest, WhatFailsToBuildIsNotInstalledAndLeavesNothing) {
  build_ = base::Fail(ErrorCode::kUnavailable, "exit status 2");
  EXPECT_EQ(Install(),
            "could not build chaincode: external builder failed: external builder failed to build: external builder "
            "'go' failed: exit status 2");
  EXPECT_TRUE(packages_->list()->labels().empty());
  EXPECT_TRUE(fs::is_empty(folder_ / "externalbuilder/unfinished"));
  build_ = {};
  EXPECT_EQ(Install(), id_);
}

TEST_F(ProcessLauncherTest, WhatNobodyTakesIsRefusedAsWithoutBuilders) {
  processes_.plays["detect"] = [](const base::Program&) -> Result<void> {
    return base::Fail(ErrorCode::kUnavailable, "exit status 1");
  };
  EXPECT_EQ(Install(), "could not build chaincode: docker build failed: docker build is disabled");
}

TEST_F(ProcessLauncherTest, ABuilderThatHangsIsEndedAfterAnHour) {
  const auto build = processes_.plays.extract("build");
  EXPECT_EQ(Install(), "");
  EXPECT_EQ(processes_.running["build"], 1);
  world_.scheduler.RunFor(1h);
  EXPECT_EQ(processes_.running["build"], 0);
  processes_.plays["build"] = build.mapped();
  EXPECT_EQ(Install(), id_);
}

TEST_F(ProcessLauncherTest, AProcessThatEndsBeforeItRegistersFailsTheLaunchAtOnce) {
  Install();
  processes_.plays["run"] = [](const base::Program&) -> Result<void> {
    return base::Fail(ErrorCode::kUnavailable, "exit status 1");
  };
  Launch();
  world_.scheduler.RunFor(10s);
  EXPECT_THAT(chaincodes_->FailureOf(id_),
              HasSubstr("'go' runs has ended before the chaincode registered: exit status 1"));
  EXPECT_EQ(processes_.running["run"], 0);
}

TEST_F(ProcessLauncherTest, OneThatNeverRegistersIsEnded) {
  Install();
  Launch();
  EXPECT_EQ(processes_.running["run"], 1);
  world_.scheduler.RunFor(5min);
  EXPECT_EQ(processes_.running["run"], 0);
  EXPECT_THAT(chaincodes_->FailureOf(id_), HasSubstr("timeout expired"));
}

TEST_F(ProcessLauncherTest, WhatWasBuiltAndIsLostIsBuiltAgain) {
  Install();
  fs::remove_all(folder_ / "externalbuilder");
  Launch();
  world_.scheduler.RunFor(1min);
  EXPECT_EQ(processes_.running["run"], 1);
}

TEST_F(ProcessLauncherTest, ABuildGoesOnWhenItsLaunchIsGivenUp) {
  Install();
  fs::remove_all(folder_ / "externalbuilder");
  processes_.duration = 2min;  // eight for all four programs
  Launch();
  world_.scheduler.RunFor(5min);
  EXPECT_THAT(chaincodes_->FailureOf(id_), HasSubstr("timeout expired"));
  Launch();
  world_.scheduler.RunFor(4min);
  EXPECT_EQ(processes_.running["run"], 1);
  EXPECT_EQ(std::ranges::count(processes_.started, Program("go/bin/build")), 2) << "when it was installed, and again";
}

TEST_F(ProcessLauncherTest, AServiceOfABuilderIsNotStarted) {
  processes_.plays["release"] = [](const base::Program& program) {
    WriteFileOfBuilder(fs::path(program.arguments[1]) / "chaincode/server/connection.json", kReleasedConnection);
    return Result<void>();
  };
  Install();
  std::string connection;
  const base::Handle finding = builders_->Find(
      id_, [&](const Result<BuiltPackage>& built) { connection = built.value().build.connection.value_or(""); });
  world_.Run();
  EXPECT_EQ(connection, kReleasedConnection);
}

// The folder may be incomplete, or its builder may have another name by now.
TEST_F(ProcessLauncherTest, ABuildThatCannotBeUsedIsReplaced) {
  Install();
  fs::remove(fs::directory_iterator(folder_ / "externalbuilder/builds")->path() / "build-info.json");
  Launch();
  world_.scheduler.RunFor(1min);
  EXPECT_EQ(processes_.running["run"], 1);
}

TEST_F(ProcessLauncherTest, TheExitStatusTellsHowAChaincodeEndedWhicheverIsKnownFirst) {
  Install();
  processes_.plays["run"] = [](const base::Program&) -> Result<void> {
    return base::Fail(ErrorCode::kUnavailable, "exit status 3");
  };
  const auto failure_if_stream_ends_after = [&](base::Duration time) {
    Launch();  // takes the first of the ten seconds that the process lives
    Register();
    world_.scheduler.RunFor(time - 1s);
    chaincode_.HangUp();
    world_.scheduler.RunFor(1s);
    return chaincodes_->FailureOf(id_);
  };
  EXPECT_EQ(failure_if_stream_ends_after(9900ms), "its process has ended: exit status 3");
  EXPECT_EQ(failure_if_stream_ends_after(10100ms), "its process has ended: exit status 3");
  EXPECT_THAT(failure_if_stream_ends_after(1h), HasSubstr("the stream has ended")) << "`run` had left it behind";
}

TEST_F(ProcessLauncherTest, AllThatABusyChaincodeSaysIsLoggedUnderItsLabel) {
  Install();
  Launch();
  world_.log.admits = false;
  for (int line = 0; line < 2000; ++line) processes_.say["run"]("invoked");
  EXPECT_EQ(world_.log.With("INFO peer.chaincode.externalbuilder.go.basic: invoked").size(), 2000U);
}

TEST_F(ProcessLauncherTest, WithTlsAProcessRegistersOnlyWithTheCertificateThatItGot) {
  authority_ = LaunchAuthority::Make(world_.environment().executor.WallNow()).value();
  Begin();
  Install();
  Launch();
  const auto register_with = [&](const std::string& certificate, const std::string& key) {
    chaincode_.info.certificate = rpc::TlsIdentity::FromPem(certificate, key).value()->certificate();
    Register();
  };
  const LaunchCredentials other = authority_->IssueForClient().value();
  register_with(other.certificate, other.key);
  EXPECT_THAT(chaincode_.refusal, HasSubstr("certificate of another chaincode"));
  EXPECT_FALSE(IsRunning());
  const fs::path folder = processes_.programs["run"].arguments[1];
  const auto given = nlohmann::json::parse(ReadFileOfBuilder(folder / "chaincode.json"));
  register_with(given["client_cert"].get<std::string>(), given["client_key"].get<std::string>());
  EXPECT_TRUE(IsRunning());
}

}  // namespace
}  // namespace grapevine::runtime
