// Transactions that peers can validate: real ones, signed and endorsed, which write public keys and private data.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/transport.h"
#include "common/common.pb.h"
#include "privatedata/sharing/set_distributor.h"
#include "scenario/scenario.h"
#include "testnet/block_maker.h"
#include "testnet/transactions.h"

namespace grapevine::scenario {

// Makes the transactions of one channel. Equal arguments and calls give equal transactions.
class TransactionMaker {
 public:
  struct Proposal {
    std::string id;
    base::Bytes bytes;  // a serialised protos.SignedProposal
  };

  // The private data of an organisation's approval, without which its peers would hold that block back.
  struct Approval {
    std::string transaction;  // its id
    privatedata::EndorsedSet set;
  };

  // Returns the one organisation that signs all transactions of a scenario without applications.
  static const testnet::Network& Signers();

  // `network` must outlive it, and has the channel's organisations. `members` get the private data, and `settings` has
  // the collection's other properties.
  TransactionMaker(const testnet::Network& network, const Channel& channel, const std::vector<std::string>& members,
                   const Applications& settings);

  // All are serialised common.Envelope. The first one is for block 0; those that define the chaincode and its
  // collection, and let endorsers run it, come before all others.
  std::string Genesis() const;
  std::vector<std::string> Definition();
  std::string Configuration(std::vector<testnet::ConfigChange> changes = {});  // each follows the one before
  // Returns the approvals of the last Definition, by organisation.
  const std::map<std::string, Approval>& approvals() const { return approvals_; }
  // Makes Definition return the chaincode's next sequence, whose collection has these members.
  void Upgrade(const std::vector<std::string>& members, const Applications& settings);

  std::string Public(std::size_t bytes);  // endorsed elsewhere
  // Returns a transaction that writes a new private key, whose value no peer has.
  std::string WithLostValue();

  const testnet::Member& client() const { return *client_; }
  Proposal Propose(const testnet::Member& client, base::WallTime time, const std::string& chaincode,
                   const std::vector<std::string>& arguments, std::size_t transient_bytes);
  // Completes a transaction with an endorser's answer. Returns nothing if that is no endorsement.
  std::optional<std::string> Complete(base::ByteView proposal, const base::UnaryResult& answer) const;

 private:
  std::string Make(testnet::Invocation invocation);
  std::string NonceLabel();

  const testnet::Network& network_;
  const testnet::Member* client_ = nullptr;
  std::vector<const testnet::Member*> endorsers_;  // one peer of each organisation
  std::string channel_;
  std::string collections_;  // serialised protos.CollectionConfigPackage
  testnet::BlockMaker configurations_;
  std::map<std::string, Approval> approvals_;
  std::int64_t sequence_ = 1;
  bool has_new_collections_ = true;  // The newest definition has other collections than the one before.
  std::uint64_t made_ = 0;
};

}  // namespace grapevine::scenario
