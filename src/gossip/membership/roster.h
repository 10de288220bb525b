// Keeps track of which members are alive, dead or forgotten, and tells observers (docs/protocol/membership.md#expiry).
// Internal to the library.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "base/environment.h"
#include "base/observers.h"
#include "comm/comm.h"
#include "membership/config.h"
#include "membership/member_table.h"
#include "wire/pki_id.h"

namespace grapevine::membership {

// How long a dead member is remembered, and the default of the freshness bound.
inline base::Duration ForgettingTime(const MembershipConfig& config) {
  return config.alive_expiration * static_cast<std::int64_t>(config.expiration_factor);
}

// The table with its clock: every change of state is decided and made in one event, connections of the dead are closed,
// and observers hear of it in an event of their own. One executor.
class Roster {
 public:
  // `is_wanted`: bootstrap and anchor peers, which are not forgotten for their silence. `changed` is called within
  // the event for each member that has a new state or endpoint, or is forgotten. References are borrowed.
  Roster(const base::Environment& environment, comm::Comm& comm, const MembershipConfig& config,
         std::string own_organization, std::function<bool(const MemberRecord&)> is_wanted,
         std::function<void(const wire::PkiId&)> changed);

  const MemberTable& table() const { return table_; }
  // The time at which the alive members last changed.
  base::SteadyTime unchanged_since() const { return unchanged_since_; }

  MemberTable::Change See(const Sighting& sighting);
  void AdoptDead(const Sighting& sighting);
  // Handles a failed dial. It has no effect on a dead member, or on a new foreign one that may still be connecting.
  void PresumeDead(const wire::PkiId& pki_id);
  // Removes a member whose identity is gone or was replaced.
  void Purge(const wire::PkiId& pki_id, const char* reason);

  // Calls `observer` when a member became alive, dead or forgotten, or moved: once per event, however much changed.
  base::Handle OnChange(std::function<void()> observer) { return observers_.Add(std::move(observer)); }

 private:
  void Changed();
  void Arm(base::SteadyTime deadline);
  bool NoticeArrivals();
  void Expire();

  const base::Environment& environment_;
  comm::Comm& comm_;
  const MembershipConfig& config_;
  std::function<bool(const MemberRecord&)> is_wanted_;
  std::function<void(const wire::PkiId&)> changed_;
  base::Gauge& alive_;
  base::Gauge& dead_;
  base::Gauge& tombstones_;
  base::Counter& resurrections_;
  base::Counter& deaths_;
  MemberTable table_;
  std::uint64_t version_ = 0;  // the table's version
  base::SteadyTime unchanged_since_;
  std::optional<base::SteadyTime> armed_;
  base::Handle timer_;
  bool is_postponed_ = false;  // The timer has fired late, and is armed once more.
  bool notifying_ = false;
  base::Observers<> observers_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::membership
