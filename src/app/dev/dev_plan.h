// What a development network consists of: organisations, channel and ports. A chain keeps its plan for life, because
// the channel's configuration names all of these.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"

namespace grapevine::app {

inline constexpr std::size_t kMaxDevOrganizations = 100;

// An organisation has one peer, peer0.orgN.example.com, whatever its MSP id is.
struct DevOrganization {
  std::string msp_id;
  std::uint16_t peer_port = 0;
  std::uint16_t chaincode_port = 0;
  std::uint16_t operations_port = 0;

  friend bool operator==(const DevOrganization&, const DevOrganization&) = default;
};

struct DevPlan {
  std::string channel;
  std::vector<DevOrganization> organizations{};
  std::uint16_t orderer_port = 0;
  std::uint16_t orderer_admin_port = 0;
  bool has_couchdb_rules = false;
  std::string snapshot_hash{};  // of the snapshot with which the chain begins; empty: it has a genesis block

  friend bool operator==(const DevPlan&, const DevPlan&) = default;
};

// Gives the plan its ports. Without `first` they are those of Fabric's test network; with it they are `first` and the
// following ones; if it is 0, all are 0, and ReservePorts chooses. kInvalid if they would pass 65535.
base::Result<void> AssignPorts(std::optional<std::uint16_t> first, DevPlan& plan);

// Keeps ports from being given to other programs by chance, also while the network's own servers are closed.
class PortReservation {
 public:
  // Replaces each port 0 by a free one. kUnavailable names a port that is taken, and the remedy.
  static base::Result<std::unique_ptr<PortReservation>> Make(DevPlan& plan);
  ~PortReservation();
  PortReservation(const PortReservation&) = delete;
  PortReservation& operator=(const PortReservation&) = delete;

 private:
  PortReservation() = default;
  base::Result<void> Reserve(std::uint16_t& port);

  std::vector<int> sockets_;
};

std::string PlanText(const DevPlan& plan);
// Returns nothing unless PlanText of this release could have written the text.
std::optional<DevPlan> ParsePlan(const std::string& text);

// Returns "localhost:PORT", under which clients and nodes reach a port of the network.
std::string DevAddress(std::uint16_t port);

}  // namespace grapevine::app
