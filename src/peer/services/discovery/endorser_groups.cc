#include "services/discovery/endorser_groups.h"

#include <algorithm>
#include <iterator>

#include "msp/msp_principal.pb.h"

namespace grapevine::services {

std::optional<EndorserGroups::Group> EndorserGroups::Find(const std::string& principal) {
  const auto [known, is_new] = known_.try_emplace(principal);
  common::MSPPrincipal wanted;
  if (!is_new || !wanted.ParseFromString(principal)) return known->second;
  Endorsers satisfying;
  for (std::uint32_t i = 0; i < endorsers_.size(); ++i) {
    if (manager_.CheckPrincipal(*endorsers_[i], wanted)) satisfying.push_back(i);
  }
  if (satisfying.empty()) return std::nullopt;
  const bool is_apart = OverlapsOther(satisfying);
  const auto [group, is_new_group] = numbers_.emplace(std::move(satisfying), static_cast<Group>(groups_.size()));
  if (is_new_group) groups_.push_back({.endorsers = &group->first, .is_apart = is_apart});
  return known->second = group->second;
}

bool EndorserGroups::OverlapsOther(const Endorsers& endorsers) const {
  return std::ranges::any_of(groups_, [&](const Entry& other) {
    Endorsers shared;
    std::ranges::set_intersection(endorsers, *other.endorsers, std::back_inserter(shared));
    return !shared.empty() && shared.size() < std::min(endorsers.size(), other.endorsers->size());
  });
}

bool EndorserGroups::IsWithin(Group narrow, Group wide) const {
  if (narrow == wide) return true;
  const auto& [inner, inner_is_apart] = groups_[narrow];
  const auto& [outer, outer_is_apart] = groups_[wide];
  // They have nobody in common, or one is within the other.
  return !inner_is_apart && !outer_is_apart && inner->size() < outer->size() &&
         std::ranges::binary_search(*outer, inner->front());
}

}  // namespace grapevine::services
