// Builds and runs chaincodes through Docker's API, as a Fabric peer with vm.endpoint does (docs/operate/docker.md).
// Internal to the library.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/environment.h"
#include "base/io_loop.h"
#include "chaincode/installed_packages.h"
#include "chaincode/launcher.h"
#include "chaincode/registrations.h"
#include "config/configuration.h"
#include "launching/docker/containers.h"
#include "launching/docker/docker_client.h"
#include "launching/docker/image_build.h"
#include "launching/process_launcher.h"

namespace grapevine::runtime {

// The port at which chaincodes register, and what they are told of it.
struct ChaincodePort {
  chaincode::Registrations& registrations;
  const ProcessSetup& setup;
};

// One executor, the loop's. It leaves Docker alone until a package needs it or CheckHealth is called.
class DockerChaincodes {
 public:
  // Opens the port unless it is open. It must stay open as long as a launch lasts.
  using OpenPort = std::function<base::Result<ChaincodePort>()>;

  // `loop` and `resolvers` must outlive it.
  DockerChaincodes(const base::Environment& environment, base::IoLoop& loop, base::Workers& resolvers,
                   config::Configuration configuration, OpenPort open_port);

  // Builds the package's image unless Docker has it. `built` runs once, as an event of its own. The build goes on when
  // the handle is destroyed, and serves later calls.
  base::Handle Build(std::shared_ptr<const chaincode::Package> package, chaincode::Built built);
  // Builds, and then launches like Launcher::Launch. The container is removed with the stream, or when the launch is
  // given up. The handle must not outlive this object.
  base::Handle Launch(const std::shared_ptr<const chaincode::Package>& package, chaincode::Launcher::Launched launched);

  // Returns what the last ping has found, and has Docker pinged from now on. A daemon that has never answered is no
  // failure: many peers have a vm.endpoint that they do not use.
  base::Result<void> CheckHealth();
  // Returns the same without starting the pings.
  base::Result<void> health() const { return client_.has_answered() ? last_ping_ : base::Result<void>(); }

  // Stop makes all builds fail, also those that are asked for before the next Start.
  void Start() { is_stopped_ = false; }
  void Stop();
  // Runs `done` when the containers are removed, or after some seconds; at once if there are none.
  void AwaitRemovals(base::Task done);

 private:
  struct Attempt;
  struct Building {
    std::unique_ptr<ImageBuild> build;
    std::map<std::uint64_t, chaincode::Built> waiting;
  };

  void Built(const std::string& package_id, const base::Result<void>& result);
  base::Result<void> StartContainer(const std::shared_ptr<Attempt>& attempt);
  void ContainerEnded(const std::shared_ptr<Attempt>& attempt, const base::Result<int>& status);
  void Ping();

  base::Environment environment_;
  const config::Configuration configuration_;
  const OpenPort open_port_;
  DockerClient client_;
  Containers containers_;
  services::Turns compilers_;
  std::map<std::string, Building> buildings_;  // by package id
  std::uint64_t next_waiter_ = 0;
  bool is_stopped_ = false;
  bool is_pinging_ = false;
  base::Result<void> last_ping_;
  base::Handle ping_;
  base::Task removed_;
  base::Handle removal_limit_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::runtime
