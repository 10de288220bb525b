#include "node/channel_indexes.h"

#include <algorithm>
#include <chrono>

#include "endorsement/package_indexes.h"

namespace grapevine::node {

namespace {

constexpr base::Duration kPauseAfterUnreadPackage = std::chrono::minutes(1);

}  // namespace

void ChannelIndexes::SetPackages(std::map<std::string, std::string> package_ids) {
  package_ids_ = std::move(package_ids);
  std::erase_if(columns_, [&](const auto& known) {
    return std::ranges::none_of(package_ids_, [&](const auto& used) { return used.second == known.first; });
  });
  pending_.Reset();
  Continue();
}

void ChannelIndexes::Continue() {
  std::vector<follower::IndexedFields> wanted;
  std::vector<privatedata::IndexedCollection> wanted_private;
  for (const auto& [chaincode, package_id] : package_ids_) {
    const auto known = columns_.find(package_id);
    if (known == columns_.end()) {
      pending_ = packages_.Read(
          package_id, [this, id = package_id](base::Result<std::string> package) { Parse(id, std::move(package)); });
      return;
    }
    for (const auto& [collection, columns] : known->second) {
      if (collection.empty()) {
        wanted.push_back({.chaincode = chaincode, .columns = columns});
      } else {
        wanted_private.push_back({.collection = {chaincode, collection}, .columns = columns});
      }
    }
  }
  follower_.KeepIndexes(std::move(wanted));
  if (private_data_ != nullptr) private_data_->KeepIndexes(std::move(wanted_private));
  if (damaged_.empty()) return;
  pending_ = environment_.executor.After(kPauseAfterUnreadPackage, [this] {
    for (const std::string& package_id : std::exchange(damaged_, {})) columns_.erase(package_id);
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
        endorsement::PackageIndexes indexes;
        if (package) indexes = endorsement::ReadPackageIndexes(*package);
        Columns columns;
        for (auto& [collection, own] : indexes) {
          for (query::Index& index : own) columns.emplace_back(collection, std::move(index.columns));
        }
        return columns;
      },
      [this, package_id](Columns columns) {
        columns_[package_id] = std::move(columns);
        Continue();
      });
}

}  // namespace grapevine::node
