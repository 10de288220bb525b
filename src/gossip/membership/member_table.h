// One record per PKI-ID. Internal to the library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/executor.h"
#include "spreading/peer_view.h"
#include "wire/message.h"
#include "wire/pki_id_map.h"

namespace grapevine::membership {

// A member, alive or dead.
struct MemberRecord {
  // First what every message and every response looks at.
  bool alive = false;
  bool doubted = false;        // dead although a newer message has come, because that may be out of date
  bool is_own = false;         // belongs to this node's organisation
  base::SteadyTime last_seen;  // when a newer message came, whichever way
  wire::PeerTime timestamp;    // the newest alive message's; equal and older ones have been seen
  wire::Envelope envelope;     // the newest alive message, in a buffer of its own
  base::Bytes metadata;
  spreading::Peer peer;
  std::string internal_endpoint;                // empty: unknown
  std::optional<base::SteadyTime> last_direct;  // when one came on the member's own connection
  base::SteadyTime last_arriving{};             // when a large message of it was last seen arriving
  std::uint64_t failed_dials = 0;               // deaths for that reason since it last spoke on its own connection
  base::SteadyTime first_seen{};
  base::SteadyTime dial_failed{};  // when a failed dial last made it dead
};

// A valid alive message about another peer, on its way into the table. Borrows the message for the call.
struct Sighting {
  const wire::AliveMessage& alive;
  const wire::Envelope& envelope;
  std::string organization{};
  bool direct = false;   // it came on the connection of the peer that it is about
  bool doubted = false;  // about a peer that is not alive: it is not direct, and may be out of date
};

// A plain data structure: timestamps of every peer ever heard of, records of the peers that are not forgotten. A PKI-ID
// has either a record or a tombstone. One executor.
class MemberTable {
 public:
  enum class Acceptance { kAccept, kDuplicate, kOlder, kFull };
  enum class Change { kRefreshed, kMoved, kLearned, kResurrected, kDoubted };

  MemberTable(std::size_t max_members, std::size_t max_tombstones, std::string own_organization)
      : max_members_(max_members), max_tombstones_(max_tombstones), own_organization_(std::move(own_organization)) {}

  // What becomes of a message with this timestamp, about a peer with this record or null; asked before its signature is
  // looked at, and again afterwards.
  // A peer of which only a tombstone is left is believed on its own connection whatever its clock says, and so
  // is one that is doubted.
  Acceptance Test(const wire::PkiId& pki_id, const MemberRecord* record, const wire::PeerTime& timestamp,
                  bool direct) const;

  // Takes an alive message over. Precondition: Test accepts.
  Change See(const Sighting& sighting, base::SteadyTime now);
  // Dead entry of a response. Preconditions: Test accepts, no record.
  void AdoptDead(const Sighting& sighting, base::SteadyTime now);

  // Takes an arriving message as a sign of life. Precondition: there is a record.
  void SeeArriving(const wire::PkiId& pki_id, base::SteadyTime now) { members_.at(pki_id).last_arriving = now; }

  // Alive becomes dead because it cannot be reached; false if it was not alive.
  bool Kill(const wire::PkiId& pki_id);
  // Records when that happened. Precondition: there is a record.
  void NoteFailedDial(const wire::PkiId& pki_id, base::SteadyTime now) { members_.at(pki_id).dial_failed = now; }
  // Leaves a tombstone; false if there is no record.
  bool Forget(const wire::PkiId& pki_id);

  struct Expired {
    std::vector<wire::PkiId> died;
    std::vector<wire::PkiId> forgotten;
    std::optional<base::SteadyTime> next;  // the earliest deadline of those that are left
  };
  // One clock per record: dead when silent for `alive_expiration`, forgotten after `forget_after` unless
  // `keep` says otherwise, which is asked again an `alive_expiration` later.
  Expired Expire(base::SteadyTime now, base::Duration alive_expiration, base::Duration forget_after,
                 const std::function<bool(const MemberRecord&)>& keep);

  // Whether a living member of the own organisation was last seen before `time`.
  bool IsAnybodySilent(base::SteadyTime time) const;

  // Null if there is no record.
  const MemberRecord* Find(const wire::PkiId& pki_id) const;
  const wire::PkiIdMap<MemberRecord>& members() const { return members_; }
  // Returns the alive members in order of PKI-ID. The list is rebuilt only after a change, and is valid until the next
  // one.
  const std::vector<spreading::Peer>& Alive() const;
  // Another number whenever Alive() has changed.
  std::uint64_t version() const { return version_; }

  std::size_t alive() const { return alive_; }
  std::size_t dead() const { return members_.size() - alive_; }
  std::size_t tombstones() const { return tombstones_.size(); }

 private:
  struct Tombstone {
    wire::PeerTime timestamp;
    std::uint64_t age = 0;  // key in tombstones_by_age_
  };

  // Takes the message over; true if an endpoint differs from before.
  bool Update(MemberRecord& record, const Sighting& sighting);
  MemberRecord& Insert(const Sighting& sighting, base::SteadyTime now);
  void SetAlive(MemberRecord& record, bool alive);
  void RemoveTombstone(const wire::PkiId& pki_id);

  std::size_t max_members_;
  std::size_t max_tombstones_;
  std::string own_organization_;
  wire::PkiIdMap<MemberRecord> members_;
  std::size_t alive_ = 0;
  std::map<wire::PkiId, Tombstone> tombstones_;
  std::map<std::uint64_t, wire::PkiId> tombstones_by_age_;  // oldest first
  std::uint64_t next_age_ = 0;
  std::uint64_t version_ = 0;
  mutable std::vector<spreading::Peer> alive_peers_;
  mutable std::uint64_t alive_peers_version_ = 0;
};

}  // namespace grapevine::membership
