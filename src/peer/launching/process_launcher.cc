#include "launching/process_launcher.h"

#include <chrono>
#include <nlohmann/json.hpp>
#include <utility>

#include "launching/build_folder.h"
#include "launching/package_build.h"
#include "rpc/tls.h"

namespace grapevine::runtime {

using base::ErrorCode;
using base::Result;

namespace {

// A process that has closed its stream gets this long to say its last words and to exit.
constexpr base::Duration kExitPatience = std::chrono::milliseconds(500);

}  // namespace

// The caller that waits for the chaincode owns this, and may destroy it in End.
struct ProcessLauncher::Attempt {
  void End(Result<std::unique_ptr<base::Stream>> stream) {
    registration.Reset();
    auto told = std::exchange(launched, nullptr);
    told(std::move(stream));
  }

  BuiltPackage package;
  chaincode::Launcher::Launched launched;  // null: it has been told
  base::Bytes certificate{};               // the chaincode has to show it
  base::Handle pending{};
  base::Handle registration{};
  base::Handle process{};
};

ProcessLauncher::ProcessLauncher(const base::Environment& environment, base::Processes& processes,
                                 chaincode::Registrations& registrations, ProcessSetup setup)
    : environment_(environment),
      processes_(processes),
      registrations_(registrations),
      setup_(std::move(setup)),
      farewells_(environment.executor) {}

base::Handle ProcessLauncher::Launch(BuiltPackage package, chaincode::Launcher::Launched launched) {
  auto attempt = std::make_shared<Attempt>(std::move(package), std::move(launched));
  LaunchCredentials credentials;
  if (setup_.authority != nullptr) {
    auto issued = setup_.authority->IssueForClient();
    const auto identity = issued ? rpc::TlsIdentity::FromPem(issued->certificate, issued->key)
                                 : Result<std::shared_ptr<const rpc::TlsIdentity>>(std::unexpected(issued.error()));
    if (!identity) {
      attempt->pending = environment_.executor.After(
          {}, [attempt = attempt.get(), error = identity.error()] { attempt->End(std::unexpected(error)); });
      return base::Handle([attempt = std::move(attempt)]() mutable { attempt.reset(); });
    }
    attempt->certificate = (*identity)->certificate();
    credentials = std::move(*issued);
  }
  const nlohmann::json chaincode = {{"chaincode_id", attempt->package.id},
                                    {"peer_address", setup_.address},
                                    {"client_cert", credentials.certificate},
                                    {"client_key", credentials.key},
                                    {"root_cert", setup_.authority == nullptr ? "" : setup_.authority->certificate()},
                                    {"mspid", setup_.organization}};
  attempt->pending = environment_.workers.Run(
      base::WorkKind::kDisk,
      [folder = setup_.folder, id = attempt->package.id, text = chaincode.dump()] {
        return WriteRunFolder(folder, id, text);
      },
      [this, weak = std::weak_ptr(attempt)](const Result<std::string>& folder) {
        const auto waiting = weak.lock();
        folder ? Start(waiting, *folder) : waiting->End(std::unexpected(folder.error()));
      });
  return base::Handle([attempt = std::move(attempt)]() mutable { attempt.reset(); });
}

void ProcessLauncher::Start(const std::shared_ptr<Attempt>& attempt, const std::string& run_folder) {
  const BuiltPackage& package = attempt->package;
  // The stream owns the process from the registration on, so that it outlives every event of the process.
  const auto registered = std::make_shared<chaincode::HeldStream*>(nullptr);
  attempt->registration = registrations_.Expect(
      package.id, attempt->certificate,
      [this, registered, attempt = attempt.get()](std::unique_ptr<chaincode::HeldStream> stream) {
        *registered = stream.get();
        stream->Hold(std::move(attempt->process));
        stream->AwaitExplanation(kExitPatience);
        stream->LeaveTo(
            lifetime_.Guard([this](std::unique_ptr<base::Stream> left) { farewells_.Await(std::move(left)); }));
        attempt->End(std::move(stream));
      });
  const std::string label = package.id.substr(0, package.id.rfind(':'));
  attempt->process = processes_.Start(
      ProgramOf(package.builder, "run", {package.build.folder + "/bld", run_folder}),
      LogProgram(environment_.executor,
                 environment_.log.Renamed("chaincode.externalbuilder").Named(package.builder.name).Named(label)),
      [registered, weak = std::weak_ptr(attempt), builder = package.builder.name](const Result<void>& ended) {
        const std::string how = ended ? "exit status 0" : ended.error().message;
        if (*registered != nullptr) return (*registered)->ExplainEnd("its process has ended: " + how);
        const auto waiting = weak.lock();
        if (waiting == nullptr || waiting->launched == nullptr) return;
        waiting->End(base::Fail(ErrorCode::kUnavailable,
                                "what builder '{}' runs has ended before the chaincode registered: {}", builder, how));
      });
}

}  // namespace grapevine::runtime
