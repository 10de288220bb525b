// A small channel with chaincodes, and transactions of any kind for it.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "common/common.pb.h"
#include "peer/transaction.pb.h"
#include "state/memory_state.h"
#include "testnet/block_maker.h"
#include "testnet/network.h"
#include "validation/chain_validator.h"
#include "validation/golden_folder.h"

namespace grapevine::validation::testing {

// A transaction before it is signed. What it does not say is as it should be.
struct Draft {
  std::string chaincode = "any";
  std::vector<const testnet::Member*> endorsers;
  // Serialised kvrwset.KVRWSet by namespace, and kvrwset.HashedRWSet by namespace and collection.
  std::map<std::string, std::string> sets;
  std::map<std::pair<std::string, std::string>, std::string> hashed_sets;
  // Last changes, in this order.
  std::function<void(protos::ChaincodeActionPayload&)> change_action;
  std::function<void(protos::Transaction&)> change_transaction;
  std::function<void(common::ChannelHeader&)> change_header;

  Draft& EndorsedBy(const testnet::Member& endorser);
  Draft& Write(const std::string& key);
  Draft& SetPolicy(const std::string& key, const std::string& policy);
  Draft& WritePrivate(const std::string& collection);
};

// common.SignaturePolicyEnvelope: any one member of the organisations.
std::string AnyMemberOf(const std::vector<std::string>& msp_ids);
// common.ApplicationPolicy with it.
std::string AsApplicationPolicy(const std::string& signature_policy);
std::string Reference(const std::string& path);

// Channel "mychannel" of Org1MSP and Org2MSP with chaincode `any`, which one member of either may endorse.
class Channel {
 public:
  Channel();

  const testnet::Member& peer(std::size_t organization) const { return network_.peer(organization, 0); }
  // Before the first block behind the genesis block.
  void Define(const std::string& chaincode, const std::string& policy, const std::string& plugin = "vscc");
  // A serialised common.Envelope.
  std::string Make(const Draft& draft);

  // The codes of a block with these transactions, which is applied.
  base::Result<std::vector<int>> Validate(const std::vector<std::string>& envelopes);

 private:
  testnet::Network network_;
  testnet::BlockMaker blocks_;
  state::MemoryState state_;
  TransactionIds ids_;
  ChainValidator validator_;
  int made_ = 0;
};

}  // namespace grapevine::validation::testing
