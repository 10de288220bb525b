#include "launching/process_launcher.h"

#include <chrono>
#include <functional>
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

// A chaincode's process belongs to its attempt until it registers, and to its stream from then on.
struct ProcessLauncher::Process {
  std::move_only_function<void(const std::string& how)> tell_owner;  // It reports the end, and may destroy this object.
  base::Handle running{};
};

// The handle that Launch returns is the only owner. Callbacks may refer to the attempt, because its members cancel
// them.
struct ProcessLauncher::Attempt {
  // The caller of Launch may destroy the attempt within this call.
  void End(Result<std::unique_ptr<base::Stream>> stream) {
    registration.Reset();
    auto told = std::exchange(launched, nullptr);
    told(std::move(stream));
  }

  BuiltPackage package;
  chaincode::Launcher::Launched launched;
  base::Bytes certificate{};  // The chaincode has to show it.
  base::Handle preparation{};
  base::Handle registration{};
  std::unique_ptr<Process> process{};
};

ProcessLauncher::ProcessLauncher(const base::Environment& environment, base::Processes& processes,
                                 chaincode::Registrations& registrations, ProcessSetup setup)
    : environment_(environment),
      processes_(processes),
      registrations_(registrations),
      setup_(std::move(setup)),
      farewells_(environment.executor) {}

base::Handle ProcessLauncher::Launch(BuiltPackage package, chaincode::Launcher::Launched launched) {
  auto attempt = std::make_unique<Attempt>(std::move(package), std::move(launched));
  attempt->preparation = Prepare(*attempt);
  return base::Handle([attempt = std::move(attempt)]() mutable { attempt.reset(); });
}

// Writes what the chaincode is told, and then starts it.
base::Handle ProcessLauncher::Prepare(Attempt& attempt) {
  LaunchCredentials credentials;
  if (setup_.authority != nullptr) {
    auto issued = setup_.authority->IssueForClient();
    const auto identity = issued ? rpc::TlsIdentity::FromPem(issued->certificate, issued->key)
                                 : Result<std::shared_ptr<const rpc::TlsIdentity>>(std::unexpected(issued.error()));
    if (!identity) {
      return environment_.executor.After({},
                                         [&attempt, error = identity.error()] { attempt.End(std::unexpected(error)); });
    }
    attempt.certificate = (*identity)->certificate();
    credentials = std::move(*issued);
  }
  const nlohmann::json chaincode = {{"chaincode_id", attempt.package.id},
                                    {"peer_address", setup_.address},
                                    {"client_cert", credentials.certificate},
                                    {"client_key", credentials.key},
                                    {"root_cert", setup_.authority == nullptr ? "" : setup_.authority->certificate()},
                                    {"mspid", setup_.organization}};
  return environment_.workers.Run(
      base::WorkKind::kDisk,
      [folder = setup_.folder, id = attempt.package.id, text = chaincode.dump()] {
        return WriteRunFolder(folder, id, text);
      },
      [this, &attempt](const Result<std::string>& folder) {
        folder ? Start(attempt, *folder) : attempt.End(std::unexpected(folder.error()));
      });
}

void ProcessLauncher::Start(Attempt& attempt, const std::string& run_folder) {
  const BuiltPackage& package = attempt.package;
  attempt.registration = registrations_.Expect(
      package.id, attempt.certificate,
      [this, &attempt](std::unique_ptr<chaincode::HeldStream> stream) { HandOver(attempt, std::move(stream)); });
  attempt.process = std::make_unique<Process>();
  Process& process = *attempt.process;
  process.tell_owner = [&attempt](const std::string& how) {
    attempt.End(base::Fail(ErrorCode::kUnavailable,
                           "what builder '{}' runs has ended before the chaincode registered: {}",
                           attempt.package.builder.name, how));
  };
  const std::string label = package.id.substr(0, package.id.rfind(':'));
  process.running = processes_.Start(
      ProgramOf(package.builder, "run", {package.build.folder + "/bld", run_folder}),
      LogProgram(environment_.executor,
                 environment_.log.Renamed("chaincode.externalbuilder").Named(package.builder.name).Named(label)),
      [&process](const Result<void>& ended) {
        auto tell = std::exchange(process.tell_owner, nullptr);
        tell(ended ? "exit status 0" : ended.error().message);
      });
}

// Gives the process to the stream on which it has registered, and the stream to the caller of Launch.
void ProcessLauncher::HandOver(Attempt& attempt, std::unique_ptr<chaincode::HeldStream> stream) {
  attempt.process->tell_owner = [&owner = *stream](const std::string& how) {
    owner.ExplainEnd("its process has ended: " + how);
  };
  stream->Hold(base::Handle([process = std::move(attempt.process)]() mutable { process.reset(); }));
  stream->AwaitExplanation(kExitPatience);
  stream->LeaveTo(lifetime_.Guard([this](std::unique_ptr<base::Stream> left) { farewells_.Await(std::move(left)); }));
  attempt.End(std::move(stream));
}

}  // namespace grapevine::runtime
