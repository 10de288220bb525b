// Makes the blocks of a scenario with `privateData`. It passes proposals to a member's Endorser service without using
// the network, so that the figures show only what gossip costs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "base/handle.h"
#include "base/random.h"
#include "scenario/transaction_maker.h"
#include "simulation/host.h"

namespace grapevine::scenario {

class Application {
 public:
  // Returns the peers that endorse now.
  using FindEndorsers = std::function<std::vector<simulation::Host*>()>;

  // `transactions` must outlive it.
  Application(base::Random random, TransactionMaker& transactions, FindEndorsers find_endorsers)
      : transactions_(transactions), find_endorsers_(std::move(find_endorsers)), random_(random) {}

  // The transactions of the next block. Those with private data were endorsed meanwhile, so that it must reach all
  // members; if there are none, one without.
  std::vector<std::string> TakeNext(std::size_t bytes, std::size_t private_bytes);
  // The number of private sets that went with transactions so far.
  std::uint64_t private_sets() const { return private_sets_; }

 private:
  void Propose(std::size_t bytes, std::size_t private_bytes);

  TransactionMaker& transactions_;
  FindEndorsers find_endorsers_;
  base::Random random_;
  std::vector<std::string> ready_;
  std::uint64_t private_sets_ = 0;
  std::uint64_t proposed_ = 0;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::scenario
