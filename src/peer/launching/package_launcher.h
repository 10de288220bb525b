// How installed packages become running chaincodes: built by an administrator's programs and started by them, or
// services that run somewhere.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "base/environment.h"
#include "base/result.h"
#include "chaincode/connection.h"
#include "chaincode/installed_packages.h"
#include "chaincode/launcher.h"
#include "launching/external_builders.h"
#include "launching/process_launcher.h"
#include "launching/service_dialer.h"

namespace grapevine::runtime {

class DockerChaincodes;

// Accepts services as chaincode::BuildServices does, and keeps in `folder`, that of the builders, what `values` have
// filled in, as a build of `builder`.
chaincode::Build BuildAndKeepServices(base::Workers& workers, std::string values, std::string folder,
                                      std::string builder);
// Asks the builders first; `others` gets what none of them takes. `builders` must outlive it.
chaincode::Build BuildWith(ExternalBuilders& builders, chaincode::Build others);

// One executor.
class PackageLauncher final : public chaincode::Launcher {
 public:
  struct Parts {
    chaincode::InstalledPackages& packages;
    ExternalBuilders& builders;
    ServiceDialer services;
    std::unique_ptr<ProcessLauncher> processes;  // null: no builder starts any
    std::string values;                          // fills the placeholders in connection.json
    DockerChaincodes* docker = nullptr;          // runs what no builder takes; null: such packages fail
  };

  // What `parts` borrows must outlive it and the streams.
  PackageLauncher(const base::Environment& environment, Parts parts)
      : environment_(environment), parts_(std::move(parts)) {}

  base::Handle Launch(const std::string& package_id, Launched launched) override;
  bool IsService(const std::string& package_id) const override { return services_.contains(package_id); }

 private:
  struct Attempt;
  // Goes on when the attempt is given up: a later one finds what was built.
  struct Building {
    base::Handle step{};
    std::move_only_function<void(const base::Result<bool>&)> wanted{};  // null: nobody waits
  };

  void Start(Attempt& attempt, BuiltPackage built);
  void Dial(Attempt& attempt, const base::Result<chaincode::Connection>& connection);
  // Reads a package that no builder has built here: it is a service or for Docker, or its build is lost.
  void Read(Attempt& attempt, base::Error reason);
  // Asks the builders. `untaken` runs if none of them takes the package.
  void Build(Attempt& attempt, std::shared_ptr<const chaincode::Package> package, base::Task untaken);

  base::Environment environment_;
  Parts parts_;
  std::map<std::string, Building> buildings_;  // by package id
  std::set<std::string> services_;             // the packages whose last launch has dialled
};

}  // namespace grapevine::runtime
