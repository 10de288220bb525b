// What a peer has for chaincodes outside of its node: installed packages, the programs that build and start them, and
// the port where those connect that it, or in development mode their developer, has started.
#pragma once

#include <memory>
#include <optional>

#include "base/environment.h"
#include "base/files.h"
#include "base/io_loop.h"
#include "chaincode/development_launcher.h"
#include "chaincode/installed_packages.h"
#include "chaincode/registrations.h"
#include "config/configuration.h"
#include "launching/external_builders.h"
#include "launching/package_launcher.h"
#include "launching/posix_processes.h"
#include "rpc/server.h"

namespace grapevine::runtime {

class DockerChaincodes;

// Borrowed, and must outlive it.
struct ChaincodeHostParts {
  base::IoLoop& loop;
  base::Workers& resolvers;  // may be left behind with a name that nobody answers for
  base::FileSystem& files;
  std::shared_ptr<const rpc::IoThreads> io_threads = nullptr;  // as in rpc::ClientOptions
  chaincode::Registrations::Admit admit = {};                  // It is optional, and guards the port of chaincodes.
};

// Where chaincodes connect that builders start, or in development mode their developer. Empty if there can be none.
// The port is opened for chaincodes in containers only when the first of them is started.
base::Endpoint ChaincodeListenAddress(const config::Configuration& configuration);

// One executor, the loop's.
class ChaincodeHost {
 public:
  // Blocks on the disk. A Fabric peer's folders of packages and of what was built can be taken over as they are.
  static base::Result<std::unique_ptr<ChaincodeHost>> Open(const base::Environment& environment,
                                                           const ChaincodeHostParts& parts,
                                                           const config::Configuration& configuration);

  ~ChaincodeHost();

  chaincode::InstalledPackages& packages() { return packages_; }

  // Chaincodes can be launched from now on. Errors name the key of the address where they cannot connect.
  base::Result<void> Start();
  // Precondition: started.
  chaincode::Launcher& launcher();
  // Precondition: no stream of the launcher is left. Removes what the chaincodes were given, which has keys.
  void Stop();
  // Runs `done` when Docker has removed the containers of a stopped host, or after some seconds; at once, within this
  // call, if there are none.
  void AwaitContainers(base::Task done);

  // Fails while a Docker daemon that has answered before does not. It never blocks: the first call starts the pings.
  base::Result<void> CheckDocker();
  // Returns the same without starting the pings.
  base::Result<void> docker_health() const;

 private:
  ChaincodeHost(const base::Environment& environment, const ChaincodeHostParts& parts,
                const config::Configuration& configuration, chaincode::PackageList installed);
  bool is_development() const { return configuration_.chaincode.mode == config::kDevelopmentMode; }
  std::unique_ptr<DockerChaincodes> MakeDocker();
  // Opens the port where chaincodes register.
  base::Result<void> Listen();

  const base::Environment environment_;
  const ChaincodeHostParts parts_;
  const config::Configuration configuration_;
  PosixProcesses processes_;
  ExternalBuilders builders_;
  std::unique_ptr<DockerChaincodes> docker_;  // null: there is no vm.endpoint
  chaincode::InstalledPackages packages_;
  std::optional<ProcessSetup> setup_;  // what chaincodes are told; nothing: the port is closed
  std::unique_ptr<rpc::GrpcServer> server_;
  std::unique_ptr<chaincode::Registrations> registrations_;
  std::unique_ptr<PackageLauncher> launcher_;
  std::unique_ptr<chaincode::DevelopmentLauncher> development_;  // null: not in development mode
};

}  // namespace grapevine::runtime
