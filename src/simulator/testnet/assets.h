// What happens on the channel of a test network: assets are created and change hands.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "testnet/results.h"
#include "testnet/transactions.h"

namespace grapevine::testnet {

// The assets of a chaincode, which a block after `defined` invokes for the first time. Equal calls give equal results.
class Assets {
 public:
  static constexpr char kChaincode[] = "testnet";

  // `defined`: the transaction that committed the chaincode's definition.
  explicit Assets(Version defined) : defined_(defined) {}

  // What the transactions of a block do, each with an event; all are valid if those of the blocks before are. Each
  // writes `value_bytes`, at least one: a JSON object if there is room for it. Three of four create the next asset:
  // asset1, asset2, ... The fourth hands on one of the first ten.
  std::vector<Invocation> Trade(std::uint64_t block, std::size_t transactions, std::size_t value_bytes);

 private:
  Invocation Write(std::size_t asset, Version now, std::size_t value_bytes);

  Version defined_;
  std::vector<Version> written_;  // by asset
  std::uint64_t transfers_ = 0;
};

}  // namespace grapevine::testnet
