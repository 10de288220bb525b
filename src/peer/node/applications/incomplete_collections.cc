#include "node/applications/incomplete_collections.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>
#include <vector>

#include "privatestore/reading/completeness.h"

namespace grapevine::node {

using privatestore::CollectionName;

namespace {

// A key can outlive the record of its missing set, if that set has expired.
std::vector<CollectionName> ListCollectionsWithGaps(const privatedata::PrivateData& data) {
  std::vector<CollectionName> names;
  for (const auto& [name, use] : data.collections()) {
    if (use.missing > 0 || use.expired > 0) names.push_back(name);
  }
  return names;
}

}  // namespace

IncompleteCollections::IncompleteCollections(base::Environment environment, privatedata::PrivateData& data,
                                             const committer::Committer& committer, std::string channel)
    : environment_(std::move(environment)),
      data_(data),
      committer_(committer),
      channel_(std::move(channel)),
      changes_(data.Observe([this] { CheckLater(); })) {}

void IncompleteCollections::CheckLater() {
  if (is_planned_ || (found_.empty() && ListCollectionsWithGaps(data_).empty())) return;
  is_planned_ = true;
  timer_ = environment_.executor.After(kCheckInterval, [this] { Check(); });
}

void IncompleteCollections::Check() {
  is_planned_ = false;
  if (is_checking_ || data_.gathered_to() < committer_.shown().height) return CheckLater();
  is_checking_ = true;
  struct Checked {
    base::Result<std::set<CollectionName>> incomplete;
    std::set<CollectionName> overtaken{};
  };
  job_ = environment_.workers.Run(
      base::WorkKind::kDisk,
      [sets = data_.reader().PinnedAt(committer_.shown().height), shown = committer_.shown_blocks(),
       names = ListCollectionsWithGaps(data_)]() -> Checked {
        const auto state = shown.AtOneMoment();
        if (!state) return {std::unexpected(state.error())};
        return {privatestore::FindIncomplete(sets, *state, names), privatestore::FindOvertaken(sets, *state, names)};
      },
      [this](Checked checked) {
        is_checking_ = false;
        if (checked.incomplete) Report(std::move(*checked.incomplete));
        if (!checked.incomplete || !found_.empty()) CheckLater();
        checked.overtaken.insert(found_.begin(), found_.end());
        data_.SetIncomplete(std::move(checked.overtaken));
      });
}

void IncompleteCollections::Report(std::set<CollectionName> found) {
  std::vector<std::string> lasting;
  for (const CollectionName& name : found) {
    if (found_.contains(name))
      lasting.push_back(fmt::format("collection '{}' of chaincode '{}'", name.second, name.first));
  }
  found_ = std::move(found);
  if (lasting.empty()) return trouble_.clear();
  std::string trouble = fmt::format(
      "queries are refused because a live key lacks its value in {}: start a peer that has the data, write the keys "
      "again, or run `grapevine privatedata accept-loss`",
      fmt::join(lasting, ", "));
  if (trouble != trouble_) environment_.log.Warn("channel {}: {}", channel_, trouble);
  trouble_ = std::move(trouble);
}

}  // namespace grapevine::node
