#include "node/applications/channel_indexes.h"

#include <algorithm>
#include <chrono>
#include <vector>

namespace grapevine::node {

namespace {

constexpr base::Duration kPauseAfterUnreadPackage = std::chrono::minutes(1);

}  // namespace

void ChannelIndexes::SetPackages(ChannelPackages chaincodes) {
  if (chaincodes_ == chaincodes) return;
  chaincodes_ = std::move(chaincodes);
  std::erase_if(indexes_, [&](const auto& known) {
    return std::ranges::none_of(*chaincodes_, [&](const auto& used) {
      return used.second.executed == known.first || used.second.next == known.first;
    });
  });
  unread_.clear();
  pending_.Reset();
  Continue();
}

std::shared_ptr<const endorsement::PackageIndexes> ChannelIndexes::Find(const std::string& chaincode) const {
  if (!chaincodes_ || !chaincodes_->contains(chaincode)) return nullptr;
  const auto known = indexes_.find(chaincodes_->at(chaincode).executed);
  return known == indexes_.end() ? nullptr : known->second;
}

void ChannelIndexes::Continue() {
  for (const auto& [chaincode, packages] : *chaincodes_) {
    for (const std::string& id : {packages.executed, packages.next}) {
      if (id.empty() || indexes_.contains(id) || unread_.contains(id)) continue;
      pending_ = packages_.Read(id, [this, id](base::Result<std::string> package) { Parse(id, std::move(package)); });
      return;
    }
  }
  KeepIndexes();
  if (unread_.empty()) return;
  pending_ = environment_.executor.After(kPauseAfterUnreadPackage, [this] {
    unread_.clear();
    Continue();
  });
}

void ChannelIndexes::KeepIndexes() {
  std::vector<committer::IndexedFields> wanted;
  std::vector<privatestore::IndexedCollection> wanted_private;
  const auto add = [&](const std::string& chaincode, const std::string& package_id) {
    if (!indexes_.contains(package_id)) {  // These elements keep what the chaincode has.
      wanted.push_back({.chaincode = chaincode, .columns = {}});
      wanted_private.push_back({.collection = {chaincode, ""}});
      return;
    }
    for (const auto& [collection, indexes] : *indexes_.at(package_id)) {
      for (const query::Index& index : indexes) {
        if (index.columns.empty()) continue;
        if (collection.empty()) {
          wanted.push_back({.chaincode = chaincode, .columns = index.columns});
        } else {
          wanted_private.push_back({.collection = {chaincode, collection}, .columns = index.columns});
        }
      }
    }
  };
  for (const auto& [chaincode, packages] : *chaincodes_) {
    add(chaincode, packages.executed);
    if (!packages.next.empty()) add(chaincode, packages.next);
  }
  committer_.KeepIndexes(std::move(wanted));
  if (private_data_ != nullptr) private_data_->KeepIndexes(std::move(wanted_private));
}

void ChannelIndexes::Parse(const std::string& package_id, base::Result<std::string> package) {
  // A chaincode in development mode is not installed, and has no indexes.
  if (!package && packages_.list()->labels().contains(package_id)) {
    environment_.log.Warn("the indexes of package {} are not known: {}", package_id, package.error().message);
    unread_.insert(package_id);
    return Continue();
  }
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
