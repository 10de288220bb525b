// Tells the operator when the ordering service fails and when it delivers again: two lines for each outage, however
// many attempts it costs.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/environment.h"
#include "base/transport.h"

namespace grapevine::delivery {

// An outage lasts from the first failure until an orderer has given a block, or has kept its stream open for a while:
// silence is normal. One executor.
class OutageLog {
 public:
  // What `environment` refers to must outlive it.
  OutageLog(const base::Environment& environment, std::string channel);

  // `orderer` gives blocks from now on, if there are any.
  void Opened(const base::Endpoint& orderer);
  // It has given one.
  void Delivered();
  // The attempt is over.
  void Failed(const std::string& failure);
  // A block is known to be missing, so only a block ends the current outage.
  void AwaitBlock();

 private:
  struct Outage {
    base::SteadyTime since;
    std::uint64_t failures = 0;
    bool told = false;  // its beginning
    bool awaits_block = false;
  };

  void Over();

  base::Executor& executor_;
  base::Logger log_;
  std::string channel_;
  base::LogLimit limit_;
  std::optional<Outage> outage_;
  base::Endpoint orderer_;  // the last that has opened a stream
  base::SteadyTime opened_;
  base::Handle settled_;
};

}  // namespace grapevine::delivery
