#include "scenario/transaction_maker.h"

#include <fmt/format.h>

#include <map>
#include <utility>

#include "chaincode/definition.h"
#include "crypto/hash.h"
#include "ledger/block.h"
#include "ledger/rwset/kvrwset/kv_rwset.pb.h"
#include "ledger/rwset/rwset.pb.h"
#include "ledger/transaction_id.h"
#include "peer/collection.pb.h"
#include "peer/endorser.pb.h"
#include "peer/lifecycle/lifecycle.pb.h"
#include "peer/proposal.pb.h"
#include "peer/transaction.pb.h"
#include "scenario/machines.h"
#include "services/gateway/prepared_transaction.h"
#include "testnet/chaincode_definition.h"
#include "testnet/encoding.h"
#include "testnet/results.h"
#include "validation/chaincode_definitions.h"
#include "validation/policy_resolver.h"

namespace grapevine::scenario {

using testnet::Encode;

namespace {

constexpr std::uint32_t kMaxBatch = 10;

constexpr int kFirstFailure = 400;  // the first response status that is a failure

testnet::ChannelOptions OptionsOf(const Channel& channel) {
  testnet::ChannelOptions options;
  options.name = channel.name;
  options.members = channel.organizations;
  options.application_capability = "V2_5";  // Purges need it.
  return options;
}

std::string CollectionOf(const std::vector<std::string>& members, const Applications& settings,
                         const std::string& name = kBankCollection) {
  protos::CollectionConfigPackage package;
  auto& collection = *package.add_config()->mutable_static_collection_config();
  const std::string any_member = validation::MembersPolicy(1, members);
  collection.set_name(name);
  collection.set_maximum_peer_count(static_cast<std::int32_t>(settings.pushes));
  collection.set_required_peer_count(static_cast<std::int32_t>(settings.acknowledgements));
  collection.set_block_to_live(settings.block_to_live);
  collection.mutable_member_orgs_policy()->mutable_signature_policy()->ParseFromString(any_member);
  if (!settings.calls.empty()) {  // Only then do the members have real identities.
    collection.set_member_only_read(true);
    collection.mutable_endorsement_policy()->mutable_signature_policy()->ParseFromString(any_member);
  }
  return package.SerializeAsString();
}

std::string PrivateWrites(const std::map<std::string, std::string>& values) {
  kvrwset::KVRWSet set;
  for (const auto& [key, value] : values) {
    kvrwset::KVWrite& write = *set.add_writes();
    write.set_key(key);
    write.set_value(value);
  }
  return set.SerializeAsString();
}

// Returns the results of a transaction that writes private values.
std::string HashedResults(const std::string& chaincode, const std::string& collection,
                          const std::map<std::string, std::string>& values) {
  kvrwset::HashedRWSet hashes;
  for (const auto& [key, value] : values) {
    kvrwset::KVWriteHash& hash = *hashes.add_hashed_writes();
    hash.set_key_hash(crypto::Sha256(key).ToString());
    hash.set_value_hash(crypto::Sha256(value).ToString());
  }
  rwset::TxReadWriteSet results;
  rwset::NsReadWriteSet& set = *results.add_ns_rwset();
  set.set_namespace_(chaincode);
  rwset::CollectionHashedReadWriteSet& hashed = *set.add_collection_hashed_rwset();
  hashed.set_collection_name(collection);
  hashed.set_hashed_rwset(hashes.SerializeAsString());
  hashed.set_pvt_rwset_hash(crypto::Sha256(PrivateWrites(values)).ToString());
  return results.SerializeAsString();
}

// What a transaction writes to public keys.
std::map<std::string, std::string> WritesOf(const testnet::Invocation& invocation) {
  std::map<std::string, std::string> written;
  rwset::TxReadWriteSet results;
  results.ParseFromString(invocation.results);
  for (const rwset::NsReadWriteSet& set : results.ns_rwset()) {
    kvrwset::KVRWSet writes;
    writes.ParseFromString(set.rwset());
    for (const kvrwset::KVWrite& write : writes.writes()) written[write.key()] = write.value();
  }
  return written;
}

// A later definition reads nothing, so that it is valid at any height.
testnet::Invocation DefineBank(std::int64_t sequence, const std::string& collections) {
  testnet::Invocation definition = testnet::CommitDefinition(kBank, {}, collections);
  if (sequence == 1) return definition;
  ::lifecycle::StateData number;
  number.set_int64(sequence);
  testnet::Results results;
  auto& writes = results[definition.chaincode].writes = WritesOf(definition);
  writes[testnet::SequenceKey(kBank)] = Encode(number);
  definition.results = Encode(results);
  return definition;
}

// Fabric's lifecycle does not write a field that stays the same.
testnet::Invocation WithoutCollections(testnet::Invocation definition) {
  testnet::Results results;
  auto& writes = results[definition.chaincode].writes = WritesOf(definition);
  std::erase_if(writes, [](const auto& write) { return write.first.ends_with("/Collections"); });
  definition.results = Encode(results);
  return definition;
}

// Returns what an organisation writes to approve the definition.
std::map<std::string, std::string> ApprovalOf(const testnet::Invocation& definition) {
  const auto defined = WritesOf(definition);
  const auto terms = chaincode::ReadDefinition(
      [&](const std::string& key) -> base::Result<std::optional<std::string>> {
        const auto found = defined.find(key);
        return found == defined.end() ? std::nullopt : std::optional(found->second);
      },
      kBank);
  std::map<std::string, std::string> approval;
  (void)chaincode::WriteApproval(  // neither reading nor writing fails
      [](const std::string&) { return base::Result<std::optional<std::string>>(); },
      [&](const std::string& key, const std::string& value) {
        approval[key] = value;
        return base::Result<void>();
      },
      kBank, (*terms)->sequence, (*terms)->parameters, (*terms)->sequence % 2 == 1 ? kBankPackage : kOtherBankPackage);
  return approval;
}

}  // namespace

const testnet::Network& TransactionMaker::Signers() {
  static const testnet::Network network({.organizations = 1, .peers = 1, .users = 1, .orderers = 1});
  return network;
}

TransactionMaker::TransactionMaker(const testnet::Network& network, const Channel& channel,
                                   const std::vector<std::string>& members, const Applications& settings)
    : network_(network),
      channel_(channel.name),
      collections_(CollectionOf(members, settings)),
      configurations_(network, OptionsOf(channel)) {
  for (const testnet::Organization& organization : network.organizations()) {
    if (!Has(channel.organizations, organization.msp_id)) continue;
    client_ = &organization.users.back();
    endorsers_.push_back(&organization.nodes.front());
  }
}

std::string TransactionMaker::Genesis() const {
  return std::string(ledger::ParseBlock(configurations_.genesis())->transactions.front());
}

std::string TransactionMaker::Configuration(std::vector<testnet::ConfigChange> changes) {
  changes.push_back({.group = {"Orderer"}, .key = "BatchSize", .value = testnet::BatchSizeValue(kMaxBatch)});
  const std::string block = configurations_.NextConfig(changes);
  return std::string(ledger::ParseBlock(block)->transactions.front());
}

std::vector<std::string> TransactionMaker::Definition() {
  const testnet::Invocation definition = DefineBank(sequence_, collections_);
  std::vector<std::string> transactions{Make(has_new_collections_ ? definition : WithoutCollections(definition))};
  const auto approval = ApprovalOf(definition);
  for (const testnet::Member* peer : endorsers_) {
    const std::string collection = std::string(validation::kImplicitCollectionPrefix) + peer->msp_id;
    transactions.push_back(Make({.chaincode = definition.chaincode,
                                 .version = definition.version,
                                 .arguments = {"ApproveChaincodeDefinitionForMyOrg"},
                                 .results = HashedResults(definition.chaincode, collection, approval)}));
    approvals_[peer->msp_id] = {ledger::TransactionId(transactions.back()),
                                {definition.chaincode, collection, base::Bytes(PrivateWrites(approval)),
                                 base::Bytes(CollectionOf({peer->msp_id}, {.pushes = 0}, collection))}};
  }
  return transactions;
}

void TransactionMaker::Upgrade(const std::vector<std::string>& members, const Applications& settings) {
  ++sequence_;
  const std::string before = std::exchange(collections_, CollectionOf(members, settings));
  has_new_collections_ = collections_ != before;
}

std::string TransactionMaker::Public(std::size_t bytes) {
  testnet::Results results;
  results[kBank].writes[fmt::format("other{}", made_)] = std::string(bytes, 'x');
  return Make({.chaincode = kBank, .arguments = {"open"}, .results = Encode(results)});
}

std::string TransactionMaker::WithLostValue() {
  const std::string key = fmt::format("plost{}", made_);
  return Make(
      {.chaincode = kBank, .arguments = {"open"}, .results = HashedResults(kBank, kBankCollection, {{key, key}})});
}

TransactionMaker::Proposal TransactionMaker::Propose(const testnet::Member& client, base::WallTime time,
                                                     const std::string& chaincode,
                                                     const std::vector<std::string>& arguments,
                                                     std::size_t transient_bytes) {
  ::common::ChannelHeader channel = testnet::MakeChannelHeader(::common::ENDORSER_TRANSACTION, channel_, time);
  const ::common::SignatureHeader creator = testnet::MakeSignatureHeader(network_, client, NonceLabel());
  protos::ChaincodeHeaderExtension extension;
  extension.mutable_chaincode_id()->set_name(chaincode);
  channel.set_extension(Encode(extension));
  channel.set_tx_id(testnet::MakeTransactionId(creator.nonce(), creator.creator()));

  protos::ChaincodeInvocationSpec invocation;
  protos::ChaincodeSpec& spec = *invocation.mutable_chaincode_spec();
  spec.mutable_chaincode_id()->set_name(chaincode);
  for (const std::string& argument : arguments) spec.mutable_input()->add_args(argument);
  protos::ChaincodeProposalPayload payload;
  payload.set_input(Encode(invocation));
  if (transient_bytes > 0) (*payload.mutable_transientmap())["note"] = std::string(transient_bytes, 'x');

  ::common::Header header;
  header.set_channel_header(Encode(channel));
  header.set_signature_header(Encode(creator));
  protos::Proposal content;
  content.set_header(Encode(header));
  content.set_payload(Encode(payload));
  protos::SignedProposal request;
  request.set_proposal_bytes(Encode(content));
  request.set_signature(client.key.Sign(request.proposal_bytes()));
  return {channel.tx_id(), base::Bytes(Encode(request))};
}

std::optional<std::string> TransactionMaker::Complete(base::ByteView proposal, const base::UnaryResult& answer) const {
  protos::ProposalResponse response;
  if (!answer.status.ok() || !response.ParseFromString(answer.response.ToString())) return std::nullopt;
  if (response.response().status() >= kFirstFailure) return std::nullopt;
  auto envelope = services::PrepareTransaction(proposal, response.payload(), {response.endorsement()});
  envelope.set_signature(client_->key.Sign(envelope.payload()));
  return Encode(envelope);
}

std::string TransactionMaker::NonceLabel() { return fmt::format("{} {}", channel_, made_++); }

std::string TransactionMaker::Make(testnet::Invocation invocation) {
  return testnet::MakeTransaction(network_, {.channel = channel_,
                                             .client = client_,
                                             .endorsers = endorsers_,
                                             .nonce_label = NonceLabel(),
                                             .invocation = std::move(invocation)});
}

}  // namespace grapevine::scenario
