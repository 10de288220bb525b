// What uses a channel whose peers judge transactions: has its own endorsed by one of them, private data included, and
// gives them to the ordering service.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "base/handle.h"
#include "base/random.h"
#include "scenario/endorsing_peer.h"
#include "scenario/transaction_maker.h"

namespace grapevine::scenario {

class Application {
 public:
  // Returns the peers that endorse now.
  using FindEndorsers = std::function<std::vector<EndorsingPeer*>()>;

  // `members`: the organisations with a right to the private data.
  Application(base::Random random, const std::string& channel, const std::vector<std::string>& members,
              FindEndorsers find_endorsers)
      : channel_(channel),
        transactions_(channel, members),
        find_endorsers_(std::move(find_endorsers)),
        random_(random) {}

  // The maker of transactions. Those that need no endorser are used as they are.
  TransactionMaker& transactions() { return transactions_; }
  // The transactions of the next block. Those with private data were endorsed meanwhile, so that it must reach all
  // members; if there are none, one without.
  std::vector<std::string> TakeNext(std::size_t bytes, std::size_t private_bytes);
  // The number of private sets that went with transactions so far.
  std::uint64_t private_sets() const { return private_sets_; }

 private:
  void Propose(std::size_t bytes, std::size_t private_bytes);

  std::string channel_;
  TransactionMaker transactions_;
  FindEndorsers find_endorsers_;
  base::Random random_;
  std::vector<std::string> ready_;
  std::uint64_t private_sets_ = 0;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::scenario
