// Whether new blocks still reach a node: other peers that get theirs from it must not wait here in vain.
#pragma once

#include <cstdint>

#include "base/executor.h"

namespace grapevine::node {

struct SupplyConfig {
  base::Duration interval = std::chrono::seconds(2);        // between looks
  base::Duration cut_off_after = std::chrono::seconds(30);  // without a source, or behind others without moving
};

// What is found at a look.
struct Supply {
  std::uint64_t height = 0;    // the own ledger's height
  std::uint64_t known = 0;     // the greatest that others advertise
  bool has_source = false;     // an orderer is connected, or others bring blocks
  std::uint64_t failures = 0;  // failed connections to orderers in a row
};

// A pure state machine: its owner polls it at each interval.
class SupplyWatch {
 public:
  // The node counts as supplied from `now` on, until that has been untrue for long enough.
  SupplyWatch(const SupplyConfig& config, base::SteadyTime now) : config_(config), moved_(now), fed_(now) {}

  // Whether blocks reach the node.
  bool Look(base::SteadyTime now, const Supply& supply) {
    const bool has_grown = supply.height > last_.height;
    // An orderer that takes connections and ends them again is no source.
    const bool has_kept_source = supply.has_source && last_.has_source && supply.failures == last_.failures;
    if (has_grown || supply.height >= supply.known) moved_ = now;
    if (has_grown || has_kept_source) fed_ = now;
    last_ = supply;
    return now - moved_ < config_.cut_off_after && now - fed_ < config_.cut_off_after;
  }

 private:
  SupplyConfig config_;
  Supply last_;
  base::SteadyTime moved_;  // when the height last grew, or was that of others
  base::SteadyTime fed_;    // when there was last a source
};

}  // namespace grapevine::node
