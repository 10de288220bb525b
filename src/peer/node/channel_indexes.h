// Tells the follower and the private data of a channel which indexes to keep: those of the packages that are executed
// there.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "chaincode/installed_packages.h"
#include "endorsement/package_indexes.h"
#include "follower/follower.h"
#include "privatedata/private_data.h"

namespace grapevine::node {

// One executor. The packages, the follower and the private data, which may be null, must outlive it. A package that
// cannot be read is logged, and tried again.
class ChannelIndexes {
 public:
  ChannelIndexes(base::Environment environment, chaincode::InstalledPackages& packages, follower::Follower& follower,
                 privatedata::PrivateData* private_data)
      : environment_(std::move(environment)), packages_(packages), follower_(follower), private_data_(private_data) {}

  // Takes the package id of each chaincode that is executed in the channel from now on.
  void SetPackages(std::map<std::string, std::string> package_ids);
  // Returns null unless the chaincode is executed here and its package has been read.
  std::shared_ptr<const endorsement::PackageIndexes> Find(const std::string& chaincode) const;

 private:
  // Reads the next package that is not known, or tells the follower if all are.
  void Continue();
  void Parse(const std::string& package_id, base::Result<std::string> package);

  const base::Environment environment_;
  chaincode::InstalledPackages& packages_;
  follower::Follower& follower_;
  privatedata::PrivateData* const private_data_;
  std::map<std::string, std::string> package_ids_;  // by chaincode
  endorsement::KnownIndexes indexes_;
  std::vector<std::string> damaged_;  // These packages are read again, because they may be installed again.
  base::Handle pending_;
};

}  // namespace grapevine::node
