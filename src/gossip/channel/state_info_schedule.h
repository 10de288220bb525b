// Chooses the members that a channel of many organisations tells and asks in turn
// (docs/protocol/dissemination.md#state-infos-in-a-consortium).
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "base/executor.h"
#include "channel/state_info_cache.h"
#include "spreading/peer_view.h"

namespace grapevine::channel {

// A pure state machine of one channel. In all calls, `members` are the living members of the channel's organisations in
// order of PKI-ID, and the results point to the same objects.
class StateInfoSchedule {
 public:
  using Members = std::vector<const spreading::Peer*>;

  // A member gets no more than one copy in this time. It is long enough for a heartbeat to have reached every member.
  static constexpr base::Duration kPause = std::chrono::seconds(10);
  // A member that sends summaries learns of heights by its own requests. It gets a copy only this often while each
  // round has a new height and nothing else is new.
  static constexpr base::Duration kBusyPause = std::chrono::minutes(1);
  // A member ignores the first copy if it does not know this peer yet.
  static constexpr std::size_t kCopies = 2;

  // `cache` is borrowed.
  StateInfoSchedule(const StateInfoCache& cache, const wire::PkiId& self)
      : cache_(cache), self_(self), last_joined_(self), last_other_(self) {}

  // Returns the members that have joined the channel and are due for a copy of this peer's cached state info.
  Members ToTell(const Members& members, base::SteadyTime now);
  // Returns the next member with a cached state info, and the next one without, where there is one.
  Members ToAsk(const Members& members);

 private:
  struct Told {
    wire::PeerTime timestamp{};     // the timestamp of the own state info
    std::uint64_t incarnation = 0;  // the member's; after a restart it has no state infos
    std::size_t copies = 0;
    std::optional<base::SteadyTime> sent{};  // when it got the last copy
    bool lacks_only_height = false;          // It got a copy, and since then only this peer's height has changed.
    std::uint64_t round = 0;                 // the last one in which it was a member
  };

  const StateInfoCache& cache_;
  const wire::PkiId self_;
  wire::PkiId last_joined_;
  wire::PkiId last_other_;
  std::map<wire::PkiId, Told> told_;
  std::uint64_t round_ = 0;
  ChannelMember former_;  // This was the own record in the last round.
};

}  // namespace grapevine::channel
