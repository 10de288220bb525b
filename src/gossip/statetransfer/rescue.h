// Brings blocks to a stalled peer of this organisation although block gossip and state transfer are off
// (docs/protocol/mixed.md#rescue).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/environment.h"
#include "channel/gossip_service.h"
#include "ledger/ledger.h"

namespace grapevine::statetransfer {

// If this peer stalls, it fetches blocks. If a sibling stalls that cannot do so, this peer pushes them from its ledger.
// All siblings share one stream in order of block numbers, because Fabric's peers forward what they get, and refuse a
// block once they have seen a much later one.
//
// It works from construction until destruction, on one executor. Failures are logged, and repeated after a pause.
class Rescue {
 public:
  // The references are borrowed and must outlive the rescue. `gossip` has joined the channel.
  struct Parts {
    channel::GossipService& gossip;
    const ledger::Ledger& ledger;
    std::function<base::Handle(std::uint64_t first, std::uint64_t last, std::size_t max_bytes,
                               ledger::Done<std::vector<base::Bytes>> done)>
        read_blocks;
    std::function<void(bool is_on)> set_fetching;  // Starts or stops state transfer within the organisation.
  };

  // `buffer_blocks` is peer.gossip.state.blockBufferSize, which siblings are assumed to share.
  Rescue(base::Environment environment, Parts parts, std::string channel, base::Duration state_info_interval,
         std::uint64_t buffer_blocks);
  Rescue(const Rescue&) = delete;
  Rescue& operator=(const Rescue&) = delete;

 private:
  struct Progress {
    std::uint64_t height = 0;
    base::SteadyTime moved{};                 // The height last changed then, or had no reason to.
    std::optional<base::SteadyTime> rescued;  // This is when the present rescue began.
  };
  struct Sibling : Progress {
    base::Endpoint endpoint;
    bool is_present = false;  // It is alive and eligible.
    bool follows_trees = false;
    bool is_rescuer = false;
    std::uint64_t next = 0;  // the first block that it neither has nor was sent
    std::uint64_t failures = 0;
    base::SteadyTime paused_until{};
  };

  base::SteadyTime Now() const { return environment_.executor.Now(); }
  void Check();
  void ReadStateInfos();
  void CheckSelf();
  void CheckSibling(Sibling& sibling);
  void CheckPace();
  void Pause(Sibling& sibling, const std::string& reason);
  Sibling* FindLowest();
  void ReadNext();
  void Push(std::uint64_t number, const base::Bytes& block);

  base::Environment environment_;
  Parts parts_;
  std::string channel_;
  base::Duration interval_;
  std::uint64_t max_lead_;
  base::Counter& pushed_;
  Progress own_;
  std::map<wire::PkiId, Sibling> siblings_;
  base::SteadyTime pace_since_{};
  std::uint64_t pace_from_ = 0;  // the front of the stream at `pace_since_`
  bool is_reading_ = false;
  base::Handle read_;
  base::Handle timer_;
};

}  // namespace grapevine::statetransfer
