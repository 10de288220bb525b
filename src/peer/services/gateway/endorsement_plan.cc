#include "services/gateway/endorsement_plan.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <limits>
#include <map>
#include <numeric>
#include <optional>
#include <utility>

namespace grapevine::services {

EndorsementPlan::EndorsementPlan(std::vector<Standing> endorsers, std::vector<Endorsers> groups,
                                 std::vector<Layout> layouts)
    : standings_(std::move(endorsers)), groups_(std::move(groups)), layouts_(std::move(layouts)) {
  ChooseTeam();
}

bool EndorsementPlan::is_complete() const {
  return !team_.empty() &&
         std::ranges::all_of(team_, [&](Endorser endorser) { return standings_[endorser] == Standing::kEndorsed; });
}

EndorsementPlan::Endorsers EndorsementPlan::Ask() {
  Endorsers asked;
  for (const Endorser endorser : team_) {
    if (standings_[endorser] <= Standing::kAsked) continue;
    standings_[endorser] = Standing::kAsked;
    asked.push_back(endorser);
  }
  return asked;
}

void EndorsementPlan::Endorsed(Endorser endorser) {
  if (std::exchange(standings_[endorser], Standing::kEndorsed) == Standing::kFailed) ChooseTeam();
}

void EndorsementPlan::Failed(Endorser endorser) {
  standings_[endorser] = Standing::kFailed;
  if (std::ranges::find(team_, endorser) != team_.end()) ChooseTeam();
}

void EndorsementPlan::Retry(const Endorsers& endorsers) {
  for (const Endorser endorser : endorsers) standings_[endorser] = Standing::kDoubtful;
  ChooseTeam();
}

void EndorsementPlan::ChooseTeam() {
  Endorsers order(standings_.size());
  std::iota(order.begin(), order.end(), Endorser{0});
  std::erase_if(order, [&](Endorser endorser) { return standings_[endorser] == Standing::kFailed; });
  std::ranges::sort(order, {}, [&](Endorser endorser) { return std::pair(standings_[endorser], endorser); });
  team_.clear();
  std::uint64_t least = std::numeric_limits<std::uint64_t>::max();
  for (const Layout& layout : layouts_) {
    Endorsers team = Fill(layout, order);
    if (team.empty() || CostOf(team) >= least) continue;
    least = CostOf(team);
    team_ = std::move(team);
  }
  // Validators take the first endorsement that fits for each part of a policy: an endorser that fits everywhere comes
  // last.
  std::multimap<std::ptrdiff_t, Endorser> by_groups;  // equal ones keep their order
  for (const Endorser endorser : team_) {
    by_groups.emplace(std::ranges::count_if(
                          groups_, [&](const Endorsers& group) { return std::ranges::binary_search(group, endorser); }),
                      endorser);
  }
  team_.clear();
  for (const auto& [groups, endorser] : by_groups) team_.push_back(endorser);
}

// Picks a different endorser for each place of the layout; empty if there are too few. The endorser that comes first in
// `order` is among them unless nobody could take the other places then.
EndorsementPlan::Endorsers EndorsementPlan::Fill(const Layout& layout, const Endorsers& order) const {
  std::vector<std::optional<Endorser>> places(layout.size());
  std::vector<bool> tried;
  const std::function<bool(Endorser)> seat = [&](Endorser endorser) {
    for (std::size_t i = 0; i < places.size(); ++i) {
      if (tried[i] || !std::ranges::binary_search(groups_[layout[i]], endorser)) continue;
      tried[i] = true;
      if (places[i] && !seat(*places[i])) continue;  // its holder finds no other place
      places[i] = endorser;
      return true;
    }
    return false;
  };
  Endorsers team;
  for (const Endorser endorser : order) {
    if (team.size() == places.size()) break;
    tried.assign(places.size(), false);
    if (seat(endorser)) team.push_back(endorser);
  }
  return team.size() == places.size() ? team : Endorsers();
}

// One more endorser to ask costs more than any number that are already at work.
std::uint64_t EndorsementPlan::CostOf(const Endorsers& team) const {
  constexpr std::uint64_t kCosts[] = {0, 1, 1UL << 20, 1UL << 40, 0};  // by standing
  std::uint64_t cost = 0;
  for (const Endorser endorser : team) cost += kCosts[static_cast<std::size_t>(standings_[endorser])];
  return cost;
}

}  // namespace grapevine::services
