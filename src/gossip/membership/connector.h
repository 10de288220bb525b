// Contact with bootstrap and anchor peers (docs/protocol/membership.md#first-contact). Internal to the library.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/environment.h"
#include "comm/comm.h"
#include "membership/config.h"
#include "wire/pki_id.h"

namespace grapevine::membership {

// What is wanted of one endpoint.
struct Contact {
  base::Endpoint endpoint;
  std::string organization;  // declared MSP id; empty: unknown
  bool must_be_own = false;  // the peer must be of the own organisation: bootstrap peers, and anchors declared as such

  friend auto operator<=>(const Contact&, const Contact&) = default;
};

// Identifies the peer that answers at an endpoint by a probing handshake and asks it for its members; tries again for
// ever while the contact is wanted, after pauses that grow by half each time and vary by a fifth up or down. An
// endpoint wanted by several (bootstrap, several channels) is contacted once. One executor. Destroying it gives
// everything up.
class Connector {
 public:
  static constexpr std::size_t kMaxAttempts = 128;  // under way at a time; other endpoints wait for their turn
  // The least pause between two attempts at one endpoint, whatever is configured, so that no failure makes a tight
  // loop.
  static constexpr base::Duration kLeastPause = std::chrono::milliseconds(100);

  // Sends a membership request to the identified peer, and reports, as an event of its own, whether its response came.
  // Destroying the handle withdraws the report.
  using Introduce = std::function<base::Handle(const comm::ConnectionInfo& remote, const base::Endpoint& endpoint,
                                               std::move_only_function<void(bool answered)> done)>;

  Connector(base::Environment environment, comm::Comm& comm, const MembershipConfig& config,
            std::string own_organization, Introduce introduce);
  Connector(const Connector&) = delete;
  Connector& operator=(const Connector&) = delete;

  // What `owner` ("bootstrap", or a channel's name) wants contacted from now on; what it no longer wants and no other
  // owner does is given up. An endpoint that is new for the owner, or declared otherwise than before, is contacted at
  // once, also if another owner's contact has been made before; one that the owner wanted already goes on as it was. Of
  // several contacts with one endpoint the least demanding counts.
  void Want(const std::string& owner, const std::vector<Contact>& contacts);
  // Whether the endpoint is wanted, contacted or not: such members are never forgotten.
  bool IsWanted(const base::Endpoint& endpoint) const { return targets_.contains(endpoint); }
  // A member was forgotten: where contact has been made with it, it is made anew, with the peer that answers then.
  // Starts with the least pause.
  void Forgotten(const wire::PkiId& member);
  // Returns why the last attempt at the endpoint has failed, or that a peer of another organisation than `organization`
  // has answered. It is empty otherwise, also before the first attempt has ended.
  std::string FindFailure(const base::Endpoint& endpoint, const std::string& organization) const;
  // Endpoints with which some owner's contact has not been made yet.
  std::size_t under_way() const;

 private:
  enum class Phase : std::uint8_t {
    kIdle,     // every owner's contact has been made
    kQueued,   // waits for one of kMaxAttempts
    kAttempt,  // handshake or introduction
    kPause,    // after a failure
  };

  // What one owner wants of an endpoint.
  struct Interest {
    std::string organization;
    bool must_be_own = false;
    std::optional<wire::PkiId> met{};  // with whom contact was made
  };

  struct Target {
    std::map<std::string, Interest> owners;
    Phase phase = Phase::kIdle;
    base::Duration pause{};                 // the next one, before jitter
    std::set<std::string_view> failures{};  // results that the log has, since nothing was under way
    std::string last_failure{};             // empty if the last attempt has succeeded
    std::string answered_by{};              // the organisation of the peer that has last been identified
    base::Handle operation{};               // the phase's work

    bool AllMade() const {
      return std::ranges::all_of(owners, [](const auto& owner) { return owner.second.met.has_value(); });
    }
  };

  void GiveUp(const std::string& owner, const std::map<base::Endpoint, Interest>& wanted);
  void Leave(const base::Endpoint& endpoint, Target& target);
  void Queue(const base::Endpoint& endpoint, Target& target);
  base::Duration NextPause(Target& target);
  void Pause(const base::Endpoint& endpoint, Target& target, base::Duration pause);
  void StartAttempts();
  void Identified(const base::Endpoint& endpoint, const base::Result<comm::ConnectionInfo>& remote);
  void Introduced(const base::Endpoint& endpoint, const wire::PkiId& peer, bool own_organization, bool answered);
  void Fail(const base::Endpoint& endpoint, Target& target, const char* result, const std::string& reason);
  void Count(const char* result);

  base::Environment environment_;
  comm::Comm& comm_;
  const base::Duration pause_min_;
  const base::Duration pause_max_;
  const std::string own_organization_;
  Introduce introduce_;
  std::size_t attempts_ = 0;  // targets in kAttempt
  std::deque<base::Endpoint> queue_;
  std::map<base::Endpoint, Target> targets_;
};

}  // namespace grapevine::membership
