// Finds out whether this peer reaches any orderer (docs/protocol/election.md#a-leader-that-is-cut-off).
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <vector>

#include "base/client_channel.h"
#include "delivery/orderer_stream.h"

namespace grapevine::delivery {

// It probes one orderer, and dials all of them if that one does not answer. It keeps a connection of its own, because
// probes on the connection of the blocks would change when TCP gives that one up. Use it on one executor.
class OrdererProbe {
 public:
  // This gets the result of each round, in an event of its own. It must not destroy the probe.
  using Done = std::function<void(bool is_reached)>;

  // `context` is borrowed and must outlive the probe.
  OrdererProbe(const OrdererStreamContext& context, Done done);
  OrdererProbe(const OrdererProbe&) = delete;
  OrdererProbe& operator=(const OrdererProbe&) = delete;

  // Starts a round, unless one is running or there is no orderer. A round that fails takes up to two connection
  // timeouts, or one if `source`, the orderer that delivers blocks, is empty or the last round has failed too.
  void Start(std::vector<OrdererAddress> orderers, const base::Endpoint& source);
  // Ends the running round without a result.
  void Cancel();

 private:
  void Choose(const OrdererAddress& address);
  void AskChosen();
  void DialAll();
  void Dialled(std::size_t index, bool is_reached);
  void Finish(bool is_reached);

  const OrdererStreamContext& context_;
  Done done_;
  std::vector<OrdererAddress> orderers_;
  bool is_running_ = false;
  bool has_failed_ = false;  // No orderer has answered in the last round.
  OrdererAddress chosen_;
  std::unique_ptr<base::ClientChannel> channel_;  // to the chosen orderer; null if none is chosen
  base::Handle call_;
  std::vector<base::Handle> dials_;
  std::size_t awaited_dials_ = 0;
};

}  // namespace grapevine::delivery
