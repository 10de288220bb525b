// Endpoints at which a member may be found: those stored before a restart, those of forgotten members, and those in
// alive messages that cannot be verified yet (docs/protocol/membership.md#hints).
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

#include "base/environment.h"
#include "comm/comm.h"
#include "gossip/peer_view.h"
#include "membership/config.h"
#include "membership/connector.h"
#include "membership/member_table.h"
#include "membership/stored_members.h"

namespace grapevine::membership {

// Contacts such endpoints a bounded number of times, and stores the endpoints of the members. A hint is never trusted:
// the handshake decides who the peer is and what it may be told. One executor; references are borrowed.
class Hints {
 public:
  static constexpr std::size_t kMaxAttempts = 64;  // under way at a time
  // A stored endpoint is given up after so many failures. Failures do not count while no member is alive.
  static constexpr std::size_t kAttemptsAtStored = 8;
  // The endpoint of a member that was forgotten for its silence is tried for at least this long, because a partition
  // may have living members on both sides, and no anchor peer that joins them again.
  static constexpr base::Duration kLostMemberTimeout = std::chrono::hours(24);
  // An endpoint from an alive message is tried once, and counts against these bounds until its peer is a member, or
  // for as long as a dead member is remembered.
  static constexpr std::size_t kMaxOfSender = 64;
  static constexpr std::size_t kMaxHints = 1024;

  // Reads MembershipConfig::stored_members, and logs a warning if they are damaged.
  Hints(const base::Environment& environment, comm::Comm& comm, const MembershipConfig& config,
        const gossip::Peer& self, const MemberTable& table, Connector::Introduce introduce);
  Hints(const Hints&) = delete;
  Hints& operator=(const Hints&) = delete;

  // Notes that `sender` has passed on an alive message of `author`, whose identity is unknown.
  void Add(const wire::PkiId& sender, const wire::PkiId& author, const base::Endpoint& endpoint, bool is_own);
  // Notes a member that is about to be forgotten for its silence.
  void AddLost(const MemberRecord& member);
  // Contacts the endpoints that are due and that `connector` does not want, and stores the members if they have
  // changed. Call it once per alive interval.
  void Look(const Connector& connector);

 private:
  struct Origin {
    wire::PkiId sender;
    wire::PkiId author;
  };
  struct Hint {
    bool is_own = false;
    std::optional<Origin> origin{};  // It is empty for a stored or a lost member.
    std::size_t attempts_left = 0;
    base::SteadyTime due{};         // for the next attempt; after the last one, for its removal
    bool is_busy = false;           // it is in waiting_ or attempts_
    base::SteadyTime kept_until{};  // Failures do not count before this time.
  };

  void RemoveObsolete(const Connector& connector);
  void StartAttempts();
  void Identified(const base::Endpoint& endpoint, const base::Result<comm::ConnectionInfo>& remote);
  void Finish(const base::Endpoint& endpoint, bool answered);
  void Store();

  const base::Environment& environment_;
  comm::Comm& comm_;
  const MembershipConfig& config_;
  const gossip::Peer& self_;
  const MemberTable& table_;
  Connector::Introduce introduce_;
  std::map<base::Endpoint, Hint> hints_;
  std::map<wire::PkiId, std::size_t> of_sender_;  // counts hints_ by Origin::sender
  std::deque<base::Endpoint> waiting_;
  std::map<base::Endpoint, base::Handle> attempts_;
  StoredMembers stored_;
  std::optional<std::pair<std::uint64_t, std::size_t>> stored_at_;  // the table's version and size at that time
};

}  // namespace grapevine::membership
