// The ports of a development network. The channels' configurations name those of the peers and of the orderer, so they
// are required. All others are only preferred: if one is taken, the network takes a free one.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "dev/dev_plan.h"

namespace grapevine::tools {

// Gives the nodes `first` and the following ports, and the certificate authorities free ones. If `first` is 0, all get
// free ones. kInvalid if the ports would pass 65535.
base::Result<void> AssignPorts(std::uint16_t first, DevPlan& plan);

// Gives the plan the ports that the same nodes had in `earlier`: where it leaves them open, or with `replaces` always.
// A certificate authority keeps a port that the plan names.
void KeepPorts(const DevPlan& earlier, bool replaces, DevPlan& plan);

// Keeps ports from being given to other programs by chance, also while the network's own servers are closed, and for a
// minute after the reservation has ended.
class PortReservation {
 public:
  // Replaces each port 0, and each preferred one that is taken, by a free one. kUnavailable names a required port that
  // is taken, and the remedy.
  static base::Result<std::unique_ptr<PortReservation>> Make(DevPlan& plan);
  PortReservation() = default;
  ~PortReservation();
  PortReservation(const PortReservation&) = delete;
  PortReservation& operator=(const PortReservation&) = delete;

  // Returns a sentence for each preferred port that another program has.
  const std::vector<std::string>& warnings() const { return warnings_; }

  // Reserves one more port, and replaces 0 by a free one.
  base::Result<void> Reserve(std::uint16_t& port);

 private:
  bool is_exposed_ = false;  // The ports are reserved on every address.
  std::vector<int> sockets_;
  std::set<std::uint16_t> reserved_;
  std::vector<std::string> warnings_;
};

}  // namespace grapevine::tools
