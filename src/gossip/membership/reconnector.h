// Contact with the dead (docs/protocol/membership.md#dead-members). Internal to the library.
#pragma once

#include <deque>
#include <map>
#include <string>

#include "base/environment.h"
#include "comm/comm.h"
#include "membership/requester.h"
#include "membership/roster.h"

namespace grapevine::membership {

// Probes every dead member at least once per reconnection interval, with jitter, a few at a time; one that answers is
// asked for its members, whereupon it says that it lives. Without dead members there is no timer. One executor;
// references are borrowed.
class Reconnector {
 public:
  Reconnector(const base::Environment& environment, comm::Comm& comm, const MembershipConfig& config,
              const Roster& roster, Requester& requester);

  // Call this when the roster has changed. Members that are no longer dead are left alone; rounds go on while any
  // member is dead.
  void Update();
  // Out of turn.
  void Contact(const wire::PkiId& pki_id);
  // Returns why the last probe of a dead member has failed. It is empty if none has.
  std::string FindFailure(const wire::PkiId& pki_id) const;

 private:
  void ArmRound();
  void Round();
  void Pump();
  void Probed(const wire::PkiId& pki_id, const base::Result<void>& outcome);
  const MemberRecord* FindDead(const wire::PkiId& pki_id) const;

  const base::Environment& environment_;
  comm::Comm& comm_;
  const MembershipConfig& config_;
  const Roster& roster_;
  Requester& requester_;
  base::Counter& answered_;
  base::Counter& failed_;
  std::deque<wire::PkiId> waiting_;
  std::map<wire::PkiId, base::Handle> probing_;
  std::map<wire::PkiId, std::string> failures_;
  base::Handle timer_;
  bool armed_ = false;
};

}  // namespace grapevine::membership
