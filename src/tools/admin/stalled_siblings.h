// Notices the organisation's peers that get no blocks while this peer leads without pushing.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/executor.h"
#include "base/log.h"
#include "runtime/real_peer.h"

namespace grapevine::tools {

// Use it on the peer's executor. The executor and the peer are borrowed. It logs each stall once.
class StalledSiblings {
 public:
  StalledSiblings(base::Executor& executor, runtime::RealPeer& peer, base::Logger log);
  StalledSiblings(const StalledSiblings&) = delete;
  StalledSiblings& operator=(const StalledSiblings&) = delete;

  // Returns a line for each stalled sibling in the channel.
  std::vector<std::string> Warnings(const std::string& channel) const;

 private:
  struct Lag {
    std::uint64_t height = 0;
    std::uint64_t samples = 0;  // So many samples in a row have found the sibling behind, at this height.
  };

  void Sample();

  base::Executor& executor_;
  runtime::RealPeer& peer_;
  base::Logger log_;
  std::map<std::pair<std::string, std::string>, Lag> lags_;  // by channel and endpoint
  base::Handle timer_;
};

}  // namespace grapevine::tools
