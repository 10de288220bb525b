// Tells the committer and the private data of a channel which indexes to keep: those of the packages that are executed
// there, or approved to be executed next. A chaincode whose package is not known keeps the indexes that it has.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "base/environment.h"
#include "chaincode/installed_packages.h"
#include "committer/committer.h"
#include "endorsement/package_indexes.h"
#include "privatedata/private_data.h"

namespace grapevine::node {

// These are the ids of a chaincode's installed packages. An empty id means that there is none.
struct ChaincodePackages {
  std::string executed{};
  std::string next{};  // The organisation has approved it for the next sequence.

  friend bool operator==(const ChaincodePackages&, const ChaincodePackages&) = default;
};
using ChannelPackages = std::map<std::string, ChaincodePackages>;

// One executor. The packages, the committer and the private data, which may be null, must outlive it. A package that
// cannot be read is logged, and tried again.
class ChannelIndexes {
 public:
  ChannelIndexes(base::Environment environment, chaincode::InstalledPackages& packages, committer::Committer& committer,
                 privatedata::PrivateData* private_data)
      : environment_(std::move(environment)), packages_(packages), committer_(committer), private_data_(private_data) {}

  // Takes the packages of every chaincode that the channel defines. It does nothing if they have not changed.
  void SetPackages(ChannelPackages chaincodes);
  // Returns null unless the chaincode is executed here and its package has been read.
  std::shared_ptr<const endorsement::PackageIndexes> Find(const std::string& chaincode) const;

 private:
  // Reads the next package that is not known, or tells the committer if all are.
  void Continue();
  void KeepIndexes();
  void Parse(const std::string& package_id, base::Result<std::string> package);

  const base::Environment environment_;
  chaincode::InstalledPackages& packages_;
  committer::Committer& committer_;
  privatedata::PrivateData* const private_data_;
  std::optional<ChannelPackages> chaincodes_;
  endorsement::KnownIndexes indexes_;
  std::set<std::string> unread_;  // These packages could not be read, and are tried again after a pause.
  base::Handle pending_;
};

}  // namespace grapevine::node
