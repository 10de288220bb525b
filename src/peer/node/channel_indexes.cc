#include "node/channel_indexes.h"

#include <algorithm>
#include <chrono>

namespace grapevine::node {

namespace {

constexpr base::Duration kPauseAfterUnreadPackage = std::chrono::minutes(1);

}  // namespace

void ChannelIndexes::SetPackages(std::map<std::string, std::string> package_ids) {
  package_ids_ = std::move(package_ids);
  std::erase_if(indexes_, [&](const auto& known) {
    return std::ranges::none_of(package_ids_, [&](const auto& used) { return used.second == known.first; });
  });
  pending_.Reset();
  Continue();
}

std::shared_ptr<const endorsement::PackageIndexes> ChannelIndexes::Find(const std::string& chaincode) const {
  const auto package = package_ids_.find(chaincode);
  const auto known = package == package_ids_.end() ? indexes_.end() : indexes_.find(package->second);
  return known == indexes_.end() ? nullptr : known->second;
}

void ChannelIndexes::Continue() {
  std::vector<follower::IndexedFields> wanted;
  std::vector<privatedata::IndexedCollection> wanted_private;
  for (const auto& [chaincode, package_id] : package_ids_) {
    const auto known = indexes_.find(package_id);
    if (known == indexes_.end()) {
      pending_ = packages_.Read(
          package_id, [this, id = package_id](base::Result<std::string> package) { Parse(id, std::move(package)); });
      return;
    }
    for (const auto& [collection, indexes] : *known->second) {
      for (const query::Index& index : indexes) {
        if (collection.empty()) {
          wanted.push_back({.chaincode = chaincode, .columns = index.columns});
        } else {
          wanted_private.push_back({.collection = {chaincode, collection}, .columns = index.columns});
        }
      }
    }
  }
  follower_.KeepIndexes(std::move(wanted));
  if (private_data_ != nullptr) private_data_->KeepIndexes(std::move(wanted_private));
  if (damaged_.empty()) return;
  pending_ = environment_.executor.After(kPauseAfterUnreadPackage, [this] {
    for (const std::string& package_id : std::exchange(damaged_, {})) indexes_.erase(package_id);
    Continue();
  });
}

void ChannelIndexes::Parse(const std::string& package_id, base::Result<std::string> package) {
  // A chaincode in development mode has no package, and one with a damaged package answers no query.
  if (!package && package.error().code != base::ErrorCode::kNotFound &&
      package.error().code != base::ErrorCode::kCorrupt) {
    environment_.log.Warn("the indexes of package {} are not known: {}", package_id, package.error().message);
    pending_ = environment_.executor.After(kPauseAfterUnreadPackage, [this] { Continue(); });
    return;
  }
  if (!package && package.error().code == base::ErrorCode::kCorrupt) damaged_.push_back(package_id);
  pending_ = environment_.workers.Run(
      base::WorkKind::kDisk,
      [package = std::move(package)] {
        return package ? endorsement::ReadPackageIndexes(*package) : endorsement::PackageIndexes();
      },
      [this, package_id](endorsement::PackageIndexes indexes) {
        indexes_[package_id] = std::make_shared<const endorsement::PackageIndexes>(std::move(indexes));
        Continue();
      });
}

}  // namespace grapevine::node
