// Asks members that would otherwise be heard only by chance (docs/protocol/membership.md#schedule).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/executor.h"
#include "membership/config.h"
#include "membership/member_table.h"

namespace grapevine::membership {

// A request with this nonce gets a newly signed alive message also in a large network.
inline constexpr std::uint64_t kUrgentNonce = 2;

// Chooses the members that get a membership request with a heartbeat: those that are overdue, and in a consortium one
// of each organisation in turn. One executor; references are borrowed.
class MemberWatch {
 public:
  // Each answer lists the whole organisation, so more requests to one would bring only copies, unless the answers are
  // fresh.
  static constexpr std::size_t kMaxOverdueOfOrganization = 16;
  // The longest pause between two requests to an organisation, in expiration timeouts.
  static constexpr int kLongestPause = 4;
  // A member that chooses at random rarely sends so many heartbeats in a row to one peer in time.
  static constexpr std::size_t kRegularHeartbeats = 4;

  MemberWatch(const MembershipConfig& config, const MemberTable& table) : config_(config), table_(table) {}

  // Returns the members to ask now. Call it once per alive interval.
  std::vector<spreading::Peer> Due(base::SteadyTime now);
  // Returns whether the member has been silent for so long that Due lists it each time.
  bool IsOverdue(const MemberRecord& member, base::SteadyTime now) const;
  // Notes a heartbeat that a foreign member has pushed itself. Returns whether its heartbeats come so regularly that it
  // evidently sends them to all members.
  bool NoteHeartbeat(const wire::PkiId& member, base::SteadyTime now);
  // Whether the last call of Due found more foreign members than a round of synchronisation asks.
  bool is_consortium() const { return is_consortium_; }
  // Returns whether the timeout is so short that the last heartbeat of a member with the default interval may be too
  // old.
  bool needs_fresh_answers() const { return config_.alive_expiration < kDefaultAliveExpiration; }

 private:
  struct Turn {
    base::SteadyTime due;
    base::Duration pause{};
    std::size_t count = 0;  // requests so far; it selects the member
  };
  struct Heartbeats {
    base::SteadyTime last{};
    std::size_t in_a_row = 0;
  };

  void AddDue(std::string_view organization, std::vector<const MemberRecord*>& members, base::SteadyTime now,
              std::vector<spreading::Peer>& due);

  const MembershipConfig& config_;
  const MemberTable& table_;
  std::map<std::string, Turn, std::less<>> turns_;  // by organisation with a living member
  std::map<wire::PkiId, Heartbeats> heartbeats_;
  bool is_consortium_ = false;
};

}  // namespace grapevine::membership
