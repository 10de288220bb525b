// Private data as an endorser pushes it, and the transaction that goes with it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/common.pb.h"
#include "common/policies.pb.h"
#include "crypto/hash.h"
#include "ledger/rwset/kvrwset/kv_rwset.pb.h"
#include "ledger/rwset/rwset.pb.h"
#include "msp/msp_principal.pb.h"
#include "peer/collection.pb.h"
#include "peer/transaction.pb.h"
#include "wire/message.h"

namespace grapevine::testing {

inline constexpr char kOrg1[] = "Org1MSP";
inline constexpr char kOrg2[] = "Org2MSP";
inline constexpr char kChaincode[] = "marbles";
inline constexpr char kCollection[] = "prices";

// One of these organisations may have the collection's data.
inline std::string ConfigsFor(const std::vector<std::string>& organizations, const std::string& collection,
                              std::uint64_t block_to_live = 0, bool member_only_read = false) {
  ::protos::CollectionConfigPackage package;
  auto* config = package.add_config()->mutable_static_collection_config();
  config->set_name(collection);
  config->set_block_to_live(block_to_live);
  config->set_member_only_read(member_only_read);
  auto* policy = config->mutable_member_orgs_policy()->mutable_signature_policy();
  auto* any = policy->mutable_rule()->mutable_n_out_of();
  any->set_n(1);
  for (const std::string& organization : organizations) {
    any->add_rules()->set_signed_by(policy->identities_size());
    ::common::MSPRole role;
    role.set_msp_identifier(organization);
    policy->add_identities()->set_principal(role.SerializeAsString());
  }
  return package.SerializeAsString();
}

struct PrivateWrite {
  std::string key;
  std::string value{};
  bool is_delete = false;
  bool is_purge = false;  // then also is_delete
};

// A kvrwset.KVRWSet.
inline std::string WriteSet(const std::vector<PrivateWrite>& writes) {
  ::kvrwset::KVRWSet rwset;
  for (const PrivateWrite& write : writes) {
    auto* added = rwset.add_writes();
    added->set_key(write.key);
    added->set_is_delete(write.is_delete);
    added->set_value(write.value);
  }
  return rwset.SerializeAsString();
}

// One that writes one key.
inline std::string PrivateSet(const std::string& value) { return WriteSet({{.key = "key", .value = value}}); }

inline wire::PrivateDataMessage PushOf(const std::string& tx_id, const std::string& value,
                                       const std::vector<std::string>& members = {"Org1MSP"}) {
  return {.collection = kCollection,
          .chaincode = kChaincode,
          .tx_id = tx_id,
          .rwset = base::Bytes(PrivateSet(value)),
          .simulation_height = 1,
          .collection_configs = base::Bytes(ConfigsFor(members, kCollection))};
}

inline wire::PrivateDataDigest DigestOf(const std::string& tx_id, std::uint64_t block = 1, std::uint64_t position = 0) {
  return {.tx_id = tx_id, .chaincode = kChaincode, .collection = kCollection, .block = block, .tx_in_block = position};
}

// What a transaction writes to one collection.
struct PrivatePart {
  std::string collection;
  std::vector<PrivateWrite> writes;
};

// What one writes to public keys of a namespace.
struct PublicPart {
  std::string name_space;
  std::string key;
  std::string value;
};

// Returns the results of a transaction that writes these parts.
inline ::rwset::TxReadWriteSet HashedResults(const std::vector<PrivatePart>& parts) {
  ::rwset::TxReadWriteSet results;
  auto* part = results.add_ns_rwset();
  part->set_namespace_(kChaincode);
  for (const PrivatePart& written : parts) {
    ::kvrwset::HashedRWSet hashes;
    for (const PrivateWrite& write : written.writes) {
      auto* hashed = hashes.add_hashed_writes();
      hashed->set_key_hash(crypto::Sha256(write.key).ToString());
      hashed->set_is_delete(write.is_delete);
      hashed->set_is_purge(write.is_purge);
      if (!write.is_delete) hashed->set_value_hash(crypto::Sha256(write.value).ToString());
    }
    auto* collection = part->add_collection_hashed_rwset();
    collection->set_collection_name(written.collection);
    collection->set_hashed_rwset(hashes.SerializeAsString());
    collection->set_pvt_rwset_hash(crypto::Sha256(WriteSet(written.writes)).ToString());
  }
  return results;
}

// An endorsed transaction of the chaincode. The endorsers are serialised identities; they sign nothing.
inline std::string PrivateTransaction(const std::string& tx_id, const std::vector<PrivatePart>& parts,
                                      const std::vector<std::string>& endorsers = {},
                                      const std::vector<PublicPart>& public_parts = {}) {
  ::rwset::TxReadWriteSet results = HashedResults(parts);
  for (const PublicPart& written : public_parts) {
    ::kvrwset::KVRWSet rwset;
    auto* write = rwset.add_writes();
    write->set_key(written.key);
    write->set_value(written.value);
    auto* other = results.add_ns_rwset();
    other->set_namespace_(written.name_space);
    other->set_rwset(rwset.SerializeAsString());
  }
  ::protos::ChaincodeAction action;
  action.set_results(results.SerializeAsString());
  ::protos::ProposalResponsePayload response;
  response.set_extension(action.SerializeAsString());
  ::protos::ChaincodeActionPayload payload;
  payload.mutable_action()->set_proposal_response_payload(response.SerializeAsString());
  for (const std::string& endorser : endorsers) payload.mutable_action()->add_endorsements()->set_endorser(endorser);
  ::protos::Transaction transaction;
  transaction.add_actions()->set_payload(payload.SerializeAsString());
  ::common::ChannelHeader header;
  header.set_type(::common::ENDORSER_TRANSACTION);
  header.set_channel_id("mychannel");
  header.set_tx_id(tx_id);
  ::common::Payload content;
  content.mutable_header()->set_channel_header(header.SerializeAsString());
  content.set_data(transaction.SerializeAsString());
  ::common::Envelope envelope;
  envelope.set_payload(content.SerializeAsString());
  return envelope.SerializeAsString();
}

// One that wrote `value` to the collection.
inline std::string TransactionWith(const std::string& tx_id, const std::string& value) {
  return PrivateTransaction(tx_id, {{kCollection, {{.key = "key", .value = value}}}});
}

}  // namespace grapevine::testing
