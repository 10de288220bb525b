// The programs of an administrator that build and start chaincodes (chaincode.externalBuilders).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/environment.h"
#include "base/processes.h"
#include "chaincode/package.h"
#include "config/configuration.h"
#include "launching/build_folder.h"

namespace grapevine::runtime {

struct BuiltPackage {
  std::string id;
  FinishedBuild build;
  config::ExternalBuilder builder;
};

// One executor.
class ExternalBuilders {
 public:
  // Blocks on the disk: looks which of the builders are there, removes what an earlier process has not finished in
  // `folder`, and gives the kept builds of services the name service_builder(). `processes` must outlive it.
  ExternalBuilders(const base::Environment& environment, base::Processes& processes,
                   const std::vector<config::ExternalBuilder>& builders, std::string folder);

  // `built` gets whether one has taken the package; an error if that one has failed. It runs once, as an event of its
  // own. Destroying the handle gives up.
  base::Handle Build(std::shared_ptr<const chaincode::Package> package,
                     std::move_only_function<void(base::Result<bool>)> built);
  // Finds what an earlier Build has made of a package. kNotFound if there is nothing.
  base::Handle Find(const std::string& package_id, std::move_only_function<void(base::Result<BuiltPackage>)> found);
  const std::string& folder() const { return folder_; }
  // Returns the name that the configuration has for Fabric's builder of services, whose work the peer does itself.
  const std::string& service_builder() const { return service_builder_; }

 private:
  base::Environment environment_;
  base::Processes& processes_;
  std::vector<config::ExternalBuilder> builders_;
  const std::string folder_;
  const std::string service_builder_;
  std::uint64_t next_attempt_ = 0;
};

}  // namespace grapevine::runtime
