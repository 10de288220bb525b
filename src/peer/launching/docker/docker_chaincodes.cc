#include "launching/docker/docker_chaincodes.h"

#include <fmt/format.h>

#include <utility>

#include "launching/package_build.h"
#include "rpc/tls.h"

namespace grapevine::runtime {

using base::ErrorCode;
using base::Result;
using chaincode::Package;

namespace {

// If all images are lost, their builds must not slow each other down until each runs out of time.
constexpr std::size_t kParallelCompilations = 4;
constexpr base::Duration kDockerPingInterval = std::chrono::seconds(2);
constexpr base::Duration kDockerPingPatience = std::chrono::seconds(30);
// A stopping peer waits no longer for Docker. Containers that stay are replaced at the next start.
constexpr base::Duration kLongestRemovals = std::chrono::seconds(5);
// A container whose stream has ended gets this long to exit, so that its status and last lines can be told.
constexpr base::Duration kContainerExitPatience = std::chrono::seconds(1);

}  // namespace

// The caller of Launch owns this until the chaincode has registered, and then the stream does.
struct DockerChaincodes::Attempt {
  // This must be the last step: the callback may destroy this object.
  void End(Result<std::unique_ptr<base::Stream>> result) {
    registration.Reset();
    if (!result) container.Reset();
    std::exchange(launched, nullptr)(std::move(result));
  }

  ChaincodeStart start;
  chaincode::Launcher::Launched launched;
  chaincode::HeldStream* stream = nullptr;  // null: the chaincode has not registered
  base::Handle step{};
  base::Handle registration{};
  base::Handle container{};
};

DockerChaincodes::DockerChaincodes(const base::Environment& environment, base::IoLoop& loop, base::Workers& resolvers,
                                   config::Configuration configuration, OpenPort open_port)
    : environment_(base::WithLogger(environment, "dockercontroller")),
      configuration_(std::move(configuration)),
      open_port_(std::move(open_port)),
      client_(loop, resolvers, configuration_.docker),
      containers_(environment_, client_),
      compilers_(loop, kParallelCompilations) {}

base::Handle DockerChaincodes::Build(std::shared_ptr<const Package> package, chaincode::Built built) {
  const std::string id = package->id;
  const auto language = LanguageOf(package->metadata);
  auto image = language ? ImageName(configuration_, id) : std::unexpected(language.error());
  if (is_stopped_) image = base::Fail(ErrorCode::kCancelled, "the peer stops");
  if (!image) {
    return environment_.executor.After({}, [error = image.error(), built = std::move(built)]() mutable {
      built(base::Wrap(error, "docker build failed"));
    });
  }
  static_cast<void>(CheckHealth());
  Building& building = buildings_[id];
  if (building.build == nullptr) {
    building.build = std::make_unique<ImageBuild>(
        ImageBuildParts{environment_, configuration_, client_, containers_, compilers_}, std::move(package), *language,
        std::move(*image), [this, id](const Result<void>& result) { Built(id, result); });
  }
  building.waiting.emplace(next_waiter_, std::move(built));
  return base::Handle(lifetime_.Guard([this, id, number = next_waiter_++] {
    if (const auto found = buildings_.find(id); found != buildings_.end()) found->second.waiting.erase(number);
  }));
}

// Each callback may withdraw other waiters, or begin the next build of the package.
void DockerChaincodes::Built(const std::string& package_id, const Result<void>& result) {
  Building& building = buildings_[package_id];
  building.build.reset();
  const std::uint64_t later_waiters = next_waiter_;
  while (!building.waiting.empty() && building.waiting.begin()->first < later_waiters) {
    const auto waiter = building.waiting.extract(building.waiting.begin());
    waiter.mapped()(result ? result : base::Wrap(result.error(), "docker build failed"));
  }
}

base::Handle DockerChaincodes::Launch(const std::shared_ptr<const Package>& package,
                                      chaincode::Launcher::Launched launched) {
  auto attempt = std::make_shared<Attempt>(ChaincodeStart(), std::move(launched));
  attempt->step = Build(package, [this, weak = std::weak_ptr(attempt), package](const Result<void>& built) {
    const auto waiting = weak.lock();
    if (!built) return waiting->End(std::unexpected(built.error()));
    waiting->start = {.package_id = package->id,
                      .language = *LanguageOf(package->metadata),
                      .image = *ImageName(configuration_, package->id),
                      .peer_address = {}};
    if (auto started = StartContainer(waiting); !started) waiting->End(std::unexpected(started.error()));
  });
  return base::Handle([attempt = std::move(attempt)]() mutable { attempt.reset(); });
}

Result<void> DockerChaincodes::StartContainer(const std::shared_ptr<Attempt>& attempt) {
  GRAPEVINE_ASSIGN(const auto& port, open_port_());
  ChaincodeStart& start = attempt->start;
  start.peer_address = port.setup.address;
  start.uses_tls = port.setup.authority != nullptr;
  ContainerPlan plan{.name = ContainerName(configuration_, start.package_id),
                     .settings = ChaincodeSettings(configuration_, start),
                     .archive = {},
                     .folder = "/"};
  base::Bytes certificate;
  if (start.uses_tls) {
    GRAPEVINE_ASSIGN(const auto& issued, port.setup.authority->IssueForClient());
    const auto identity = rpc::TlsIdentity::FromPem(issued.certificate, issued.key);
    auto files = WriteTar(ChaincodeTlsFiles(issued.certificate, issued.key, port.setup.authority->certificate()));
    if (!identity || !files) return std::unexpected(identity ? files.error() : identity.error());
    certificate = (*identity)->certificate();
    plan.archive = base::Bytes(std::move(*files));
  }
  if (configuration_.docker.attach_stdout) {
    plan.said = LogProgram(environment_.executor, environment_.log.Renamed("peer.chaincode").Named(plan.name));
  }
  const std::weak_ptr weak(attempt);
  attempt->registration =
      port.registrations.Expect(start.package_id, certificate, [weak](std::unique_ptr<chaincode::HeldStream> stream) {
        const auto registered = weak.lock();
        registered->stream = stream.get();
        stream->Hold(base::Handle([registered] {
          registered->step.Reset();
          registered->container.Reset();
        }));
        stream->AwaitExplanation(kContainerExitPatience);
        registered->End(std::move(stream));
      });
  attempt->container = containers_.Run(
      std::move(plan), [this, weak](const Result<int>& status) { ContainerEnded(weak.lock(), status); });
  return {};
}

// What a chaincode prints is for the peer's operator, not for the client whose proposal fails.
void DockerChaincodes::ContainerEnded(const std::shared_ptr<Attempt>& attempt, const Result<int>& status) {
  if (!status) {
    // A chaincode that has registered may outlive a restart of Docker.
    if (attempt->stream != nullptr) return attempt->stream->ExplainEnd(status.error().message);
    return attempt->End(std::unexpected(status.error()));
  }
  const std::string name = ContainerName(configuration_, attempt->start.package_id);
  const std::string how = fmt::format("container exited with {}", *status);
  attempt->step = containers_.ReadLastLines(name, [this, name, how, &ended = *attempt](const std::string& lines) {
    environment_.log.Warn("{}: {}, its last lines: {}", name, how, lines);
    if (ended.stream != nullptr) return ended.stream->ExplainEnd(how);
    ended.End(base::Fail(ErrorCode::kUnavailable, "chaincode registration failed: {}", how));
  });
}

Result<void> DockerChaincodes::CheckHealth() {
  if (!std::exchange(is_pinging_, true)) Ping();
  return health();
}

void DockerChaincodes::Ping() {
  ping_ = client_.Call({.method = "GET", .target = "/_ping", .patience = kDockerPingPatience},
                       [this](const Result<std::string>& answer) {
                         last_ping_ = {};
                         if (!answer) last_ping_ = base::Wrap(answer.error(), "failed to ping to Docker daemon");
                         if (answer) containers_.RemoveLeftovers(BuilderLabel(configuration_));
                         ping_ = environment_.executor.After(kDockerPingInterval, [this] { Ping(); });
                       });
}

void DockerChaincodes::Stop() {
  is_stopped_ = true;
  for (auto& [id, building] : buildings_) {
    if (std::exchange(building.build, nullptr) == nullptr) continue;
    environment_.executor.Post(lifetime_.Guard(
        [this, package_id = id] { Built(package_id, base::Fail(ErrorCode::kCancelled, "the peer stops")); }));
  }
}

void DockerChaincodes::AwaitRemovals(base::Task done) {
  if (!containers_.is_busy()) return done();
  removed_ = std::move(done);
  const auto end = [this] {
    removal_limit_.Reset();
    if (auto removed = std::exchange(removed_, nullptr)) removed();
  };
  removal_limit_ = environment_.executor.After(kLongestRemovals, end);
  containers_.WhenIdle(lifetime_.Guard(end));
}

}  // namespace grapevine::runtime
