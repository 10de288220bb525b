// Chooses the peers to which private data is pushed (docs/protocol/private-data.md#pushing).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "base/environment.h"
#include "base/silence.h"
#include "channel/state_info_exchange.h"
#include "comm/comm.h"

namespace grapevine::privatedata {

// SetDistributor owns it. Use it on one executor; the constructor's arguments are borrowed.
class PushReceivers {
 public:
  using Members = std::vector<const channel::ChannelMember*>;

  PushReceivers(base::Executor& executor, base::Random& random, const comm::Comm& comm)
      : executor_(executor), random_(random), comm_(comm) {}

  // Draws `count` of the candidates: first one of each organisation, then any, and silent peers last.
  Members Choose(Members candidates, std::size_t count) const;
  // Notes that the peer owes an acknowledgement. Any byte from it counts as an answer.
  void Pushed(const wire::PkiId& peer);
  // Returns whether a node that has just joined the channel may still meet further members after `delay`.
  bool MayMeetOthers(base::Duration delay) const;

 private:
  struct Receiver {
    base::Silence silence;
    std::uint64_t received_bytes = 0;  // at the last push
  };

  std::uint64_t BytesFrom(const wire::PkiId& peer) const;
  bool IsSilent(const wire::PkiId& peer) const;

  base::Executor& executor_;
  base::Random& random_;
  const comm::Comm& comm_;
  const base::SteadyTime since_ = executor_.Now();
  std::map<wire::PkiId, Receiver> receivers_;
};

}  // namespace grapevine::privatedata
