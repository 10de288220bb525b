// Chooses the peers whose endorsements are collected for a transaction. Internal to the library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "services/discovery/endorsement_layouts.h"

namespace grapevine::services {

// The status of an endorser, from the best to the worst.
enum class Standing : std::uint8_t {
  kEndorsed,
  kAsked,     // and has not answered yet
  kNew,       // can be asked
  kDoubtful,  // not asked either, and silent or unreachable
  kFailed,
};

// Takes the way that needs the fewest more endorsements, and another endorser or another way when an endorser fails.
// Plain data: any thread, one at a time.
class EndorsementPlan {
 public:
  using Endorser = std::size_t;             // an index of `endorsers`
  using Endorsers = std::vector<Endorser>;  // ascending
  // `endorsers`: the best first. `groups`: those of which the `layouts` name so many; of equal layouts the first
  // counts.
  EndorsementPlan(std::vector<Standing> endorsers, std::vector<Endorsers> groups, std::vector<Layout> layouts);

  // The chosen endorsers, in the order in which a transaction names them. Empty if the policy can no longer be
  // satisfied.
  const Endorsers& team() const { return team_; }
  // All of them have.
  bool is_complete() const;
  // Returns the endorsers to ask next, and marks them as asked.
  Endorsers Ask();
  void Endorsed(Endorser endorser);
  void Failed(Endorser endorser);
  // Lets endorsers that have failed be chosen again.
  void Retry(const Endorsers& endorsers);

 private:
  void ChooseTeam();
  Endorsers Fill(const Layout& layout, const Endorsers& order) const;
  std::uint64_t CostOf(const Endorsers& team) const;

  std::vector<Standing> standings_;
  std::vector<Endorsers> groups_;
  std::vector<Layout> layouts_;
  Endorsers team_;
};

}  // namespace grapevine::services
