// Brings blocks to a stalled peer of this organisation although block gossip and state transfer are off
// (docs/protocol/mixed.md#rescue).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "statetransfer/paced_sender.h"

namespace grapevine::statetransfer {

// If this peer stalls, it fetches blocks. If a sibling stalls that cannot do so, this peer pushes them from its ledger.
//
// It works from construction until destruction, on one executor. Failures are logged, and repeated after a pause.
class Rescue {
 public:
  // `set_fetching` starts or stops state transfer within the organisation.
  Rescue(base::Environment environment, PacedSender::Parts parts, std::function<void(bool is_on)> set_fetching);
  Rescue(const Rescue&) = delete;
  Rescue& operator=(const Rescue&) = delete;

  // Names the Fabric peers that were sent blocks and have not restarted since, and the remedy. It is empty without any.
  std::string trouble() const;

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
    bool is_supplied = false;  // It was sent a block in this incarnation.
    std::uint64_t incarnation = 0;
    std::uint64_t next = 0;  // the first block that it neither has nor was sent
    std::uint64_t failures = 0;
    base::SteadyTime paused_until{};
  };

  base::SteadyTime Now() const { return environment_.executor.Now(); }
  void Check();
  void ReadStateInfos();
  void CheckSelf();
  void CheckSibling(const wire::PkiId& id, Sibling& sibling);
  void Pause(const wire::PkiId& id, const std::string& reason);
  bool IsRescuing() const;
  void Push(std::uint64_t number, const msp::Block& block);

  base::Environment environment_;
  PacedSender::Parts parts_;
  std::function<void(bool is_on)> set_fetching_;
  PacedSender sender_;
  base::Counter& pushed_;
  Progress own_;
  std::map<wire::PkiId, Sibling> siblings_;
  base::Handle timer_;
};

}  // namespace grapevine::statetransfer
