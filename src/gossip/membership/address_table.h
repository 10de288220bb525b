// The addresses that a peer contacts to find members (docs/protocol/membership.md#contacts). Internal to the library.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "comm/comm.h"
#include "membership/config.h"
#include "membership/member_table.h"
#include "membership/stored_members.h"
#include "spreading/peer_view.h"

namespace grapevine::membership {

// A bootstrap or anchor peer, as it is declared.
struct Contact {
  base::Endpoint endpoint;
  std::string organization;  // the declared MSP id, or empty
  bool must_be_own = false;  // Only a peer of the own organisation is accepted there.
};

// An address is here because a configuration names it, a dead member has it, or it is a hint. Each has one attempt at a
// time and one backoff. A dead member's address is pinged. At any other, a handshake decides who the peer is and what
// it may be told. Use it on one executor; references are borrowed. Destroying it gives all attempts up.
class AddressTable {
 public:
  // So many attempts run at a time at bootstrap and anchor peers, and half as many at hints and at dead members.
  static constexpr std::size_t kMaxAttempts = 128;
  // A stored endpoint is given up after so many failures. Failures do not count while no member is alive.
  static constexpr std::size_t kAttemptsAtStored = 8;
  // The endpoint of a member that was forgotten for its silence is tried for at least this long, because a partition
  // may have living members on both sides, and no anchor peer that joins them again.
  static constexpr base::Duration kLostMemberTimeout = std::chrono::hours(24);
  // An endpoint from an alive message is tried once, and counts against these bounds until its peer is a member, or
  // for as long as a dead member is remembered.
  static constexpr std::size_t kMaxOfSender = 64;
  static constexpr std::size_t kMaxHints = 1024;

  // Sends a membership request to the identified peer, and reports, as an event of its own, whether its response came.
  // Destroying the handle withdraws the report.
  using Introduce = std::function<base::Handle(const comm::ConnectionInfo& remote, const base::Endpoint& endpoint,
                                               std::move_only_function<void(bool answered)> done)>;
  // Sends a membership request to a dead member whose address has answered.
  using Ask = std::function<void(const spreading::Peer& dead)>;

  // Reads MembershipConfig::stored_members, and logs a warning if they are damaged.
  AddressTable(const base::Environment& environment, comm::Comm& comm, const MembershipConfig& config,
               const spreading::Peer& self, const MemberTable& table, Introduce introduce, Ask ask);
  AddressTable(const AddressTable&) = delete;
  AddressTable& operator=(const AddressTable&) = delete;

  // Replaces the contacts of `owner`, which is "bootstrap" or a channel. One that is new for the owner, or declared
  // otherwise than before, is tried at once. Of several contacts with one endpoint the least demanding counts.
  void Want(const std::string& owner, const std::vector<Contact>& contacts);
  // Returns whether an owner names the endpoint, whether or not contact has been made.
  bool IsWanted(const base::Endpoint& endpoint) const;
  // Call this when a member has a new state or endpoint. Contacts that were made with a forgotten one are made again.
  void Update(const wire::PkiId& pki_id);
  // Contacts a dead member without waiting for its backoff.
  void ContactNow(const wire::PkiId& pki_id);

  // Notes that `sender` has passed on an alive message of `author`, whose identity is unknown.
  void AddAuthor(const wire::PkiId& sender, const wire::PkiId& author, const base::Endpoint& endpoint, bool is_own);
  // Notes a member that is about to be forgotten for its silence.
  void AddLost(const MemberRecord& member);
  // Begins with new hints, removes obsolete ones, and stores the members' endpoints if they have changed. Call it once
  // per alive interval.
  void FollowHints();

  // Returns why the last attempt at a wanted endpoint has failed, or that a peer of another organisation than
  // `organization` has answered. It is empty otherwise, also before the first attempt has ended.
  std::string FindFailure(const base::Endpoint& endpoint, const std::string& organization) const;
  // Returns why the last attempt at a dead member has failed. It is empty if none has.
  std::string FindFailure(const wire::PkiId& pki_id) const;
  // Returns the number of endpoints with which some owner's contact has not been made yet.
  std::size_t under_way() const;

 private:
  // The reasons for an attempt. The first one that applies to an address counts.
  enum class Reason : std::uint8_t { kWanted, kHint, kDead };
  enum class Phase : std::uint8_t { kIdle, kQueued, kAttempt, kPause };

  struct Interest {
    std::string organization;
    bool must_be_own = false;
    std::optional<wire::PkiId> met{};  // the peer with which contact was made
  };
  struct Origin {
    wire::PkiId sender;
    wire::PkiId author;
  };
  struct Hint {
    bool is_own = false;
    std::optional<Origin> origin{};  // It is empty for a stored or a lost member.
    std::size_t attempts_left = 0;
    bool has_begun = false;
    base::SteadyTime kept_until{};  // The hint is not given up before this time.
  };
  struct Address {
    std::map<std::string, Interest> owners;
    std::set<wire::PkiId> dead;
    Phase phase = Phase::kIdle;
    Reason reason = Reason::kWanted;  // It applies unless the phase is kIdle.
    base::Handle operation;           // the phase's work
    base::SteadyTime since;           // when the address was last known to work, or was declared
    std::set<std::string_view> warned;
    std::string failure;         // It is empty if the last attempt has succeeded.
    std::string answered_by;     // the organisation of the peer that was last identified
    bool leads_to_self = false;  // That peer was this one.

    bool AllMet() const;
  };
  struct Lane {
    std::deque<base::Endpoint> queue;
    std::size_t attempts = 0;
  };

  std::optional<Reason> ReasonFor(const base::Endpoint& endpoint, const Address& address) const;
  Lane& LaneOf(Reason reason) { return lanes_[std::to_underlying(reason)]; }
  void Settle(const base::Endpoint& endpoint, base::Duration spent = {});
  void Resume(const base::Endpoint& endpoint);
  base::Duration Backoff(const Address& address, base::Duration spent) const;
  void Leave(const base::Endpoint& endpoint, Address& address);
  void Queue(const base::Endpoint& endpoint, Address& address, Reason reason);
  void StartAttempts();
  void Identified(const base::Endpoint& endpoint, base::SteadyTime begun,
                  const base::Result<comm::ConnectionInfo>& remote);
  void Introduced(const base::Endpoint& endpoint, base::SteadyTime begun, const comm::ConnectionInfo& remote,
                  bool answered);
  void Finish(const base::Endpoint& endpoint, base::SteadyTime begun, const char* result, const std::string& failure);
  void Count(Reason reason, const char* result, bool has_failed);
  void Store();

  const base::Environment& environment_;
  comm::Comm& comm_;
  const MembershipConfig& config_;
  const spreading::Peer& self_;
  const MemberTable& table_;
  Introduce introduce_;
  Ask ask_;
  std::map<base::Endpoint, Address> addresses_;
  std::array<Lane, 3> lanes_;                     // by Reason
  std::set<base::Endpoint> wanted_;               // the addresses that have owners
  std::map<wire::PkiId, base::Endpoint> dead_;    // the addresses of dead members
  std::map<base::Endpoint, Hint> hints_;          // A hint is among `addresses_` once it has begun.
  std::map<wire::PkiId, std::size_t> of_sender_;  // counts `hints_` by Origin::sender
  StoredMembers stored_;
  std::optional<std::pair<std::uint64_t, std::size_t>> stored_at_;  // the table's version and size at that time
};

}  // namespace grapevine::membership
