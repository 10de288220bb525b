// A whole node that commits private transactions, and runs a chaincode that reads their values.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "endorsement/refused_query.h"
#include "node/serving_node.h"
#include "validation/policy_resolver.h"

namespace grapevine::node {

struct PrivateDataNode : ServingNode {
  explicit PrivateDataNode(std::string collection_name, base::Duration pull_retry_threshold = 60s)
      : ServingNode(pull_retry_threshold), collection(std::move(collection_name)) {}
  PrivateDataNode(std::string collection_name, const privatestore::PrivateDataConfig& config)
      : ServingNode(config), collection(std::move(collection_name)) {}

  // Stores a block that writes values, and sets the policies of keys. Returns the push of its private data.
  wire::PrivateDataMessage Order(const std::vector<testing::PrivateWrite>& writes,
                                 const std::vector<std::string>& policies = {}) {
    std::string rwset = testing::WriteSet(writes);
    ::kvrwset::HashedRWSet hashes;
    for (const testing::PrivateWrite& write : writes) {
      auto& hashed = *hashes.add_hashed_writes();
      hashed.set_key_hash(crypto::Sha256(write.key).ToString());
      hashed.set_is_delete(write.is_delete);
      hashed.set_is_purge(write.is_purge);
      if (!write.is_delete) hashed.set_value_hash(crypto::Sha256(write.value).ToString());
    }
    for (const std::string& key : policies) {
      auto& hashed = *hashes.add_metadata_writes();
      hashed.set_key_hash(crypto::Sha256(key).ToString());
      auto& entry = *hashed.add_entries();
      entry.set_name("VALIDATION_PARAMETER");
      entry.set_value(validation::MembersPolicy(1, {"Org1MSP", "Org2MSP"}));
      rwset += wire::FieldWriter().Bytes(4, wire::FieldWriter().Bytes(1, key).Take()).Take();
    }
    ::rwset::TxReadWriteSet results;
    auto& name_space = *results.add_ns_rwset();
    name_space.set_namespace_(testing::kChaincode);
    auto& set = *name_space.add_collection_hashed_rwset();
    set.set_collection_name(collection);
    set.set_hashed_rwset(hashes.SerializeAsString());
    set.set_pvt_rwset_hash(crypto::Sha256(rwset).ToString());
    testnet::Invocation invocation = PublicWrite();
    invocation.results = results.SerializeAsString();
    wire::PrivateDataMessage push = testing::PushOf(Store(blocks.Invoke({invocation}))[0], "");
    push.collection = collection;
    push.rwset = base::Bytes(std::move(rwset));
    push.collection_configs = base::Bytes(testing::ConfigsFor({"Org1MSP"}, collection));
    RunFor(50ms);
    return push;
  }
  void Push(wire::PrivateDataMessage push) {
    Send(endorser, std::move(push));
    RunFor(100ms);
  }
  void Write(const std::vector<testing::PrivateWrite>& writes, const std::vector<std::string>& policies = {}) {
    Push(Order(writes, policies));
  }
  void Purge(const std::string& key) { Write({{.key = key, .is_delete = true, .is_purge = true}}); }
  void AddBlocks(int count) {
    for (int i = 0; i < count; ++i) Store(blocks.Invoke({PublicWrite()}));
    RunFor(100ms);
  }

  // Runs these steps of CountingChaincode for a moment.
  Call Begin(std::vector<std::string> steps) {
    steps.insert(steps.begin(), "in:" + collection);
    Call call = Propose(testing::kChaincode, steps, own.users[1]);
    RunFor(100ms);
    return call;
  }
  // Returns what the chaincode has answered, the status of a refused call, "refused" for a refused query, or "waits".
  static std::string ResultOf(const Call& call) {
    const Reply reply = call();
    if (!reply.status) return "waits";
    if (reply.messages.empty()) return base::ToString(reply.status->code);
    protos::ProposalResponse response;
    EXPECT_TRUE(response.ParseFromString(reply.messages[0]));
    if (endorsement::IsRefusedQuery(response.response().message())) {
      // Fabric's gateway takes a failure without a payload to another organisation.
      EXPECT_FALSE(response.payload().empty());
      return "refused";
    }
    return response.response().payload() + response.response().message();
  }
  std::string Ask(std::vector<std::string> steps) { return ResultOf(Begin(std::move(steps))); }
  bool IsStored(const std::string& text) {
    bool is_found = false;
    EXPECT_TRUE(channel().private_data()->reader().ForEachHeld(0, height(), [&](const auto&, base::ByteView rwset) {
      is_found = rwset.contains(text);
      return !is_found;
    }));
    return is_found;
  }

  const std::string collection;
  OtherPeer& endorser = AddPeer(own, own.nodes[1]);
};

}  // namespace grapevine::node
