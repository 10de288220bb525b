#include "reconfig/consensus.h"

#include <map>
#include <utility>

#include "ledger/varint.h"
#include "msp/serialized_identity.h"
#include "orderer/configuration.pb.h"
#include "orderer/etcdraft/configuration.pb.h"
#include "wire/field_reader.h"
#include "wire/field_writer.h"

namespace grapevine::tools::reconfig {

namespace {

::orderer::ConsensusType ConsensusOf(const ConfigGroup& channel) {
  return ValueOf<::orderer::ConsensusType>(ChildOf(channel, kOrdererGroup), kConsensusTypeValue);
}

void PutMetadata(ConfigGroup& channel, std::string metadata) {
  ::orderer::ConsensusType consensus = ConsensusOf(channel);
  consensus.set_metadata(std::move(metadata));
  PutValue((*channel.mutable_groups())[kOrdererGroup], kConsensusTypeValue, consensus);
}

// The other fields keep their bytes, and all are written in the order of their numbers.
void ReplaceBftField(ConfigGroup& channel, BftOption option, std::string encoded) {
  const std::string metadata = ConsensusOf(channel).metadata();
  std::map<std::uint32_t, std::string> fields;
  for (wire::FieldReader reader(metadata); reader.Next();) fields[reader.field().number] += reader.field().raw;
  fields[std::to_underlying(option)] = std::move(encoded);
  std::string joined;
  for (const auto& entry : fields) joined += entry.second;
  PutMetadata(channel, std::move(joined));
}

template <typename From, typename To>
void CopyAddressAndTls(const From& from, To& to) {
  to.set_host(from.host());
  to.set_port(from.port());
  to.set_client_tls_cert(from.client_tls_cert());
  to.set_server_tls_cert(from.server_tls_cert());
}

}  // namespace

bool IsBft(const ConfigGroup& channel) { return ConsensusOf(channel).type() == "BFT"; }

std::vector<Consenter> ListConsenters(const ConfigGroup& channel) {
  if (IsBft(channel)) {
    const auto orderers = ValueOf<::common::Orderers>(ChildOf(channel, kOrdererGroup), "Orderers");
    return {orderers.consenter_mapping().begin(), orderers.consenter_mapping().end()};
  }
  const ::orderer::ConsensusType consensus = ConsensusOf(channel);
  ::etcdraft::ConfigMetadata raft;
  if (consensus.type() != ordering::kRaftType || !raft.ParseFromString(consensus.metadata())) return {};
  std::vector<Consenter> consenters;
  for (const ::etcdraft::Consenter& one : raft.consenters()) {
    CopyAddressAndTls(one, consenters.emplace_back());
    consenters.back().set_msp_id(FindTlsOwner(channel, one.server_tls_cert()));
  }
  return consenters;
}

void PutConsenters(ConfigGroup& channel, const std::vector<Consenter>& consenters) {
  if (IsBft(channel)) {
    ConfigGroup& group = (*channel.mutable_groups())[kOrdererGroup];
    ::common::Orderers orderers;
    orderers.mutable_consenter_mapping()->Add(consenters.begin(), consenters.end());
    PutValue(group, "Orderers", orderers);
    PutPolicy(group, "BlockValidation", BftBlockValidation(consenters));
    return;
  }
  ::etcdraft::ConfigMetadata raft;
  raft.ParseFromString(ConsensusOf(channel).metadata());
  raft.clear_consenters();
  for (const Consenter& one : consenters) CopyAddressAndTls(one, *raft.add_consenters());
  PutMetadata(channel, testnet::Encode(raft));
}

::common::Policy BftBlockValidation(const std::vector<Consenter>& consenters) {
  ::common::SignaturePolicyEnvelope envelope;
  auto& quorum = *envelope.mutable_rule()->mutable_n_out_of();
  quorum.set_n(static_cast<std::int32_t>(QuorumOf(consenters.size(), true)));
  for (const Consenter& consenter : consenters) {
    quorum.add_rules()->set_signed_by(envelope.identities_size());
    ::common::MSPPrincipal& principal = *envelope.add_identities();
    principal.set_principal_classification(::common::MSPPrincipal::IDENTITY);
    principal.set_principal(msp::SerializeIdentity(consenter.msp_id(), consenter.identity()));
  }
  ::common::Policy policy;
  policy.set_type(::common::Policy::SIGNATURE);
  policy.set_value(testnet::Encode(envelope));
  return policy;
}

std::size_t QuorumOf(std::size_t consenters, bool is_bft) {
  const std::size_t faulty = is_bft && consenters > 0 ? (consenters - 1) / 3 : 0;
  return (consenters + faulty) / 2 + 1;
}

std::string FindTlsOwner(const ConfigGroup& channel, const std::string& pem) {
  std::set<std::string> owners;
  for (const auto& entry : ChildOf(channel, kOrdererGroup).groups()) {
    if (const auto definition = MspOf(entry.second); HasTlsIssuer(definition, pem)) owners.insert(definition.name());
  }
  return owners.empty() ? "" : *owners.begin();
}

std::string AddressOf(const Consenter& consenter) { return JoinAddress(consenter.host(), consenter.port()); }

std::uint64_t BftNumber(const ConfigGroup& channel, BftOption option) {
  return ledger::VarintField(ConsensusOf(channel).metadata(), std::to_underlying(option));
}

std::string BftText(const ConfigGroup& channel, BftOption option) {
  return std::string(ledger::BytesField(ConsensusOf(channel).metadata(), std::to_underlying(option)));
}

void PutBftOption(ConfigGroup& channel, BftOption option, std::uint64_t number) {
  ReplaceBftField(channel, option, wire::FieldWriter().Integer(std::to_underlying(option), number).Take());
}

void PutBftOption(ConfigGroup& channel, BftOption option, const std::string& text) {
  ReplaceBftField(channel, option, wire::FieldWriter().Bytes(std::to_underlying(option), text).Take());
}

}  // namespace grapevine::tools::reconfig
