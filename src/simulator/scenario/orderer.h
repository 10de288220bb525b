// An orderer of a scenario: the real Deliver and Broadcast services over the chains that all orderers have.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "delivery/deliver_service.h"
#include "ordering/broadcast_service.h"
#include "simulation/host.h"
#include "simulation/model_orderer.h"

namespace grapevine::scenario {

// Refuses nobody. Belongs to the host's process: destroy it before that ends.
class Orderer {
 public:
  using Withheld = std::map<std::string, std::uint64_t>;  // by channel: the first block that it keeps to itself

  using Order = std::function<void(const std::string& channel, std::string envelope)>;

  // `order` gets the transactions of clients.
  // `withheld` may change, is borrowed and must outlive it.
  Orderer(simulation::Host& host, const Withheld& withheld, Order order);
  ~Orderer();
  Orderer(const Orderer&) = delete;
  Orderer& operator=(const Orderer&) = delete;

  // `chain` must outlive it.
  void AddChannel(const simulation::OrderedChain& chain);
  // The chain has grown, or what is withheld has changed.
  void Grown(const std::string& channel);

 private:
  class Chain;

  base::Environment environment_;
  const Withheld& withheld_;
  std::map<std::string, std::unique_ptr<Chain>> chains_;
  delivery::DeliverService service_;
  ordering::BroadcastService broadcast_;
};

}  // namespace grapevine::scenario
