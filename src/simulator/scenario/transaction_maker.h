// Transactions that peers can judge: real ones, signed and endorsed, which write public keys and private data.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/transport.h"
#include "common/common.pb.h"
#include "testnet/block_maker.h"
#include "testnet/transactions.h"

namespace grapevine::scenario {

// Makes the transactions of one channel. Equal arguments and calls give equal transactions.
class TransactionMaker {
 public:
  // The identities that sign transactions in all channels. The peers of scenarios have identities of the simulated
  // world instead.
  static const testnet::Network& Signers();
  static const testnet::Member& EndorsingMember() { return Signers().organizations().front().nodes.front(); }

  // `members`: the organisations whose peers get the private data.
  TransactionMaker(const std::string& channel, const std::vector<std::string>& members);

  // All are serialised common.Envelope. The first one is for block 0; those that define the chaincode and its
  // collection, and let endorsers run it, come before all others.
  std::string Genesis() const;
  std::vector<std::string> Definition();
  std::string Configuration();  // each follows the one before

  std::string Public(std::size_t bytes);  // endorsed elsewhere

  // Returns the serialised protos.SignedProposal of a transaction with private data.
  base::Bytes Propose(std::size_t bytes, std::size_t private_bytes);
  // Completes a transaction with an endorser's answer. Returns nothing if that is no endorsement.
  std::optional<std::string> Complete(base::ByteView proposal, const base::UnaryResult& answer) const;

 private:
  std::string Make(testnet::Invocation invocation) const;
  std::string NonceLabel() const;

  std::string channel_;
  std::string collections_;  // serialised protos.CollectionConfigPackage
  testnet::BlockMaker configurations_;
  std::uint64_t made_ = 0;
};

}  // namespace grapevine::scenario
