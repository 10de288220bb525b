// Tells the follower of a channel which indexes to keep: those of the packages that are executed there.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "chaincode/installed_packages.h"
#include "follower/follower.h"

namespace grapevine::node {

// One executor. The packages and the follower must outlive it. A package that cannot be read is logged, and tried
// again.
class ChannelIndexes {
 public:
  ChannelIndexes(base::Environment environment, chaincode::InstalledPackages& packages, follower::Follower& follower)
      : environment_(std::move(environment)), packages_(packages), follower_(follower) {}

  // Takes the package id of each chaincode that is executed in the channel from now on.
  void SetPackages(std::map<std::string, std::string> package_ids);

 private:
  using Columns = std::vector<std::vector<std::string>>;  // It has one element for each index of the public state.

  // Reads the next package that is not known, or tells the follower if all are.
  void Continue();
  void Parse(const std::string& package_id, base::Result<std::string> package);

  const base::Environment environment_;
  chaincode::InstalledPackages& packages_;
  follower::Follower& follower_;
  std::map<std::string, std::string> package_ids_;  // by chaincode
  std::map<std::string, Columns> columns_;          // by package id
  std::vector<std::string> damaged_;  // These packages are read again, because they may be installed again.
  base::Handle pending_;
};

}  // namespace grapevine::node
