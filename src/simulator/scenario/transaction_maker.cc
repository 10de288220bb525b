#include "scenario/transaction_maker.h"

#include <fmt/format.h>

#include <map>
#include <utility>

#include "chaincode/definition.h"
#include "crypto/hash.h"
#include "ledger/block.h"
#include "ledger/rwset/kvrwset/kv_rwset.pb.h"
#include "ledger/rwset/rwset.pb.h"
#include "peer/collection.pb.h"
#include "peer/endorser.pb.h"
#include "peer/proposal.pb.h"
#include "peer/transaction.pb.h"
#include "scenario/shop.h"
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

const testnet::Member& Client() { return TransactionMaker::Signers().organizations().front().users.back(); }

testnet::ChannelOptions OptionsOf(const std::string& channel) {
  testnet::ChannelOptions options;
  options.name = channel;
  return options;
}

std::string CollectionOf(const std::vector<std::string>& members) {
  protos::CollectionConfigPackage package;
  auto& collection = *package.add_config()->mutable_static_collection_config();
  collection.set_name(Shop::kCollection);
  collection.set_maximum_peer_count(1);
  collection.mutable_member_orgs_policy()->mutable_signature_policy()->ParseFromString(
      validation::MembersPolicy(1, members));
  return package.SerializeAsString();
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

// The endorsers' organisation approves the definition. Its peers alone would have more than hashes of that, and there
// are none in the scenario.
testnet::Invocation Approve(const testnet::Invocation& definition) {
  const auto defined = WritesOf(definition);
  const auto terms = chaincode::ReadDefinition(
      [&](const std::string& key) -> base::Result<std::optional<std::string>> {
        const auto found = defined.find(key);
        return found == defined.end() ? std::nullopt : std::optional(found->second);
      },
      Shop::kName);
  kvrwset::KVRWSet approval;
  kvrwset::HashedRWSet hashes;
  (void)chaincode::WriteApproval(  // neither reading nor writing fails
      [](const std::string&) { return base::Result<std::optional<std::string>>(); },
      [&](const std::string& key, const std::string& value) {
        kvrwset::KVWrite& write = *approval.add_writes();
        write.set_key(key);
        write.set_value(value);
        kvrwset::KVWriteHash& hash = *hashes.add_hashed_writes();
        hash.set_key_hash(crypto::Sha256(key).ToString());
        hash.set_value_hash(crypto::Sha256(value).ToString());
        return base::Result<void>();
      },
      Shop::kName, (*terms)->sequence, (*terms)->parameters, Shop::kPackage);
  rwset::TxReadWriteSet results;
  rwset::NsReadWriteSet& set = *results.add_ns_rwset();
  set.set_namespace_(definition.chaincode);
  rwset::CollectionHashedReadWriteSet& collection = *set.add_collection_hashed_rwset();
  collection.set_collection_name(std::string(validation::kImplicitCollectionPrefix) +
                                 TransactionMaker::EndorsingMember().msp_id);
  collection.set_hashed_rwset(hashes.SerializeAsString());
  collection.set_pvt_rwset_hash(crypto::Sha256(approval.SerializeAsString()).ToString());
  return {.chaincode = definition.chaincode,
          .version = definition.version,
          .arguments = {"ApproveChaincodeDefinitionForMyOrg"},
          .results = results.SerializeAsString()};
}

}  // namespace

const testnet::Network& TransactionMaker::Signers() {
  static const testnet::Network network({.organizations = 1, .peers = 1, .users = 1, .orderers = 1});
  return network;
}

TransactionMaker::TransactionMaker(const std::string& channel, const std::vector<std::string>& members)
    : channel_(channel), collections_(CollectionOf(members)), configurations_(Signers(), OptionsOf(channel)) {}

std::string TransactionMaker::Genesis() const {
  return std::string(ledger::ParseBlock(configurations_.genesis())->transactions.front());
}

std::string TransactionMaker::Configuration() {
  const std::string block = configurations_.NextConfig(
      {{.group = {"Orderer"}, .key = "BatchSize", .value = testnet::BatchSizeValue(kMaxBatch)}});
  return std::string(ledger::ParseBlock(block)->transactions.front());
}

std::vector<std::string> TransactionMaker::Definition() {
  const testnet::Invocation definition = testnet::CommitDefinition(Shop::kName, {}, collections_);
  std::vector<std::string> transactions{Make(definition)};
  ++made_;
  transactions.push_back(Make(Approve(definition)));
  return transactions;
}

std::string TransactionMaker::Public(std::size_t bytes) {
  ++made_;
  testnet::Results results;
  results[Shop::kName].writes[fmt::format("order{}", made_)] = std::string(bytes, 'x');
  return Make({.chaincode = Shop::kName, .arguments = {Shop::kOrder}, .results = Encode(results)});
}

base::Bytes TransactionMaker::Propose(std::size_t bytes, std::size_t private_bytes) {
  ++made_;
  ::common::ChannelHeader channel = testnet::MakeChannelHeader(::common::ENDORSER_TRANSACTION, channel_, {});
  const ::common::SignatureHeader creator = testnet::MakeSignatureHeader(Signers(), Client(), NonceLabel());
  protos::ChaincodeHeaderExtension extension;
  extension.mutable_chaincode_id()->set_name(Shop::kName);
  channel.set_extension(Encode(extension));
  channel.set_tx_id(testnet::MakeTransactionId(creator.nonce(), creator.creator()));

  protos::ChaincodeInvocationSpec invocation;
  protos::ChaincodeSpec& spec = *invocation.mutable_chaincode_spec();
  spec.mutable_chaincode_id()->set_name(Shop::kName);
  for (const std::string& argument : {std::string(Shop::kOrder), fmt::format("order{}", made_), fmt::to_string(bytes),
                                      fmt::to_string(private_bytes)}) {
    spec.mutable_input()->add_args(argument);
  }
  protos::ChaincodeProposalPayload payload;
  payload.set_input(Encode(invocation));

  ::common::Header header;
  header.set_channel_header(Encode(channel));
  header.set_signature_header(Encode(creator));
  protos::Proposal content;
  content.set_header(Encode(header));
  content.set_payload(Encode(payload));
  protos::SignedProposal request;
  request.set_proposal_bytes(Encode(content));
  request.set_signature(Client().key.Sign(request.proposal_bytes()));
  return base::Bytes(Encode(request));
}

std::optional<std::string> TransactionMaker::Complete(base::ByteView proposal, const base::UnaryResult& answer) const {
  protos::ProposalResponse response;
  if (!answer.status.ok() || !response.ParseFromString(answer.response.ToString())) return std::nullopt;
  if (response.response().status() >= kFirstFailure) return std::nullopt;
  auto envelope = services::PrepareTransaction(proposal, response.payload(), {response.endorsement()});
  envelope.set_signature(Client().key.Sign(envelope.payload()));
  return Encode(envelope);
}

std::string TransactionMaker::NonceLabel() const { return fmt::format("{} {}", channel_, made_); }

std::string TransactionMaker::Make(testnet::Invocation invocation) const {
  return testnet::MakeTransaction(Signers(), {.channel = channel_,
                                              .client = &Client(),
                                              .endorsers = {&EndorsingMember()},
                                              .nonce_label = NonceLabel(),
                                              .invocation = std::move(invocation)});
}

}  // namespace grapevine::scenario
