#include "validation/channel_fixture.h"

#include <utility>

#include "common/policies.pb.h"
#include "crypto/hash.h"
#include "msp/msp_principal.pb.h"
#include "peer/proposal.pb.h"
#include "testnet/transactions.h"
#include "wire/field_writer.h"

namespace grapevine::validation::testing {

using wire::FieldWriter;

namespace {

// lifecycle.StateData with bytes.
std::string StateBytes(const std::string& content) { return FieldWriter().Element(2, content).Take(); }

std::string ReadWriteSets(const Draft& draft) {
  std::map<std::string, std::string> sets = draft.sets;
  for (const auto& [place, unused] : draft.hashed_sets) sets.try_emplace(place.first);
  FieldWriter all;
  for (const auto& [name, set] : sets) {
    FieldWriter of_chaincode;
    of_chaincode.Bytes(1, name).Bytes(2, set);
    for (const auto& [place, hashed] : draft.hashed_sets) {
      if (place.first != name) continue;
      of_chaincode.Element(3, FieldWriter().Bytes(1, place.second).Bytes(2, hashed).Take());
    }
    all.Element(2, of_chaincode.Take());
  }
  return all.Take();
}

}  // namespace

Draft& Draft::EndorsedBy(const testnet::Member& endorser) {
  endorsers.push_back(&endorser);
  return *this;
}

Draft& Draft::Write(const std::string& key) {
  sets[chaincode] += FieldWriter().Element(3, FieldWriter().Bytes(1, key).Bytes(3, "value").Take()).Take();
  return *this;
}

Draft& Draft::SetPolicy(const std::string& key, const std::string& policy) {
  const std::string entry = FieldWriter().Bytes(1, "VALIDATION_PARAMETER").Bytes(2, policy).Take();
  sets[chaincode] += FieldWriter().Element(4, FieldWriter().Bytes(1, key).Element(2, entry).Take()).Take();
  return *this;
}

Draft& Draft::WritePrivate(const std::string& collection) {
  const std::string hash = crypto::Sha256("key").ToString();
  hashed_sets[{chaincode, collection}] +=
      FieldWriter().Element(2, FieldWriter().Bytes(1, hash).Bytes(3, hash).Take()).Take();
  return *this;
}

std::string AnyMemberOf(const std::vector<std::string>& msp_ids) {
  ::common::SignaturePolicyEnvelope envelope;
  envelope.mutable_rule()->mutable_n_out_of()->set_n(1);
  for (const std::string& msp_id : msp_ids) {
    envelope.mutable_rule()->mutable_n_out_of()->add_rules()->set_signed_by(envelope.identities_size());
    ::common::MSPRole member;
    member.set_msp_identifier(msp_id);
    envelope.add_identities()->set_principal(member.SerializeAsString());
  }
  return envelope.SerializeAsString();
}

std::string AsApplicationPolicy(const std::string& signature_policy) {
  return FieldWriter().Element(1, signature_policy).Take();
}

std::string Reference(const std::string& path) { return FieldWriter().Element(2, path).Take(); }

Channel::Channel()
    : network_({}),
      blocks_(network_, testnet::LoopbackChannel(network_, 7000)),
      validator_(state_, state::StateDatabase::kLevelDb, ids_.Finder(), {}) {
  const base::Bytes genesis(blocks_.genesis());
  state_.Apply(validator_.Validate(genesis).value());
  ids_.Add(genesis);
  Define("any", AsApplicationPolicy(AnyMemberOf({"Org1MSP", "Org2MSP"})));
}

void Channel::Define(const std::string& chaincode, const std::string& policy, const std::string& plugin) {
  state::BlockChanges changes;
  auto& keys = changes.updates["_lifecycle"].keys;
  const std::string fields = "namespaces/fields/" + chaincode;
  keys.Set("namespaces/metadata/" + chaincode, {{}, FieldWriter().Bytes(1, "ChaincodeDefinition").Take(), {}});
  keys.Set(fields + "/Sequence", {{}, FieldWriter().Integer(1, 1).Take(), {}});
  keys.Set(fields + "/ValidationInfo", {{}, StateBytes(FieldWriter().Bytes(1, plugin).Bytes(2, policy).Take()), {}});
  state_.Apply(changes);
}

std::string Channel::Make(const Draft& draft) {
  const testnet::Member& client = network_.organizations()[0].users[1];
  const auto creator = testnet::MakeSignatureHeader(network_, client, std::to_string(made_++));
  ::common::ChannelHeader header = testnet::MakeChannelHeader(::common::ENDORSER_TRANSACTION, "mychannel", {});
  header.set_tx_id(testnet::MakeTransactionId(creator.nonce(), creator.creator()));
  protos::ChaincodeHeaderExtension extension;
  extension.mutable_chaincode_id()->set_name(draft.chaincode);
  header.set_extension(extension.SerializeAsString());
  if (draft.change_header) draft.change_header(header);

  protos::ChaincodeAction action;
  action.set_results(ReadWriteSets(draft));
  action.mutable_chaincode_id()->set_name(draft.chaincode);
  action.mutable_chaincode_id()->set_version("1");
  protos::ProposalResponsePayload response;
  response.set_proposal_hash(
      crypto::Sha256({header.SerializeAsString(), creator.SerializeAsString(), "proposal"}).ToString());
  response.set_extension(action.SerializeAsString());
  protos::ChaincodeActionPayload payload;
  payload.set_chaincode_proposal_payload("proposal");
  payload.mutable_action()->set_proposal_response_payload(response.SerializeAsString());
  for (const testnet::Member* endorser : draft.endorsers) {
    protos::Endorsement& endorsement = *payload.mutable_action()->add_endorsements();
    endorsement.set_endorser(endorser->SerializedIdentity().ToString());
    endorsement.set_signature(endorser->key.Sign(response.SerializeAsString() + endorsement.endorser()));
  }
  if (draft.change_action) draft.change_action(payload);
  protos::Transaction transaction;
  transaction.add_actions()->set_header(creator.SerializeAsString());
  transaction.mutable_actions(0)->set_payload(payload.SerializeAsString());
  if (draft.change_transaction) draft.change_transaction(transaction);
  return testnet::MakeEnvelope(header, creator, transaction.SerializeAsString(), &client);
}

base::Result<std::vector<int>> Channel::Validate(const std::vector<std::string>& envelopes) {
  ::common::Block block;
  block.mutable_header()->set_number(validator_.position().height);
  for (const std::string& envelope : envelopes) block.mutable_data()->add_data(envelope);
  const base::Bytes bytes(block.SerializeAsString());
  const auto changes = validator_.Validate(bytes);
  if (!changes) return std::unexpected(changes.error());
  state_.Apply(*changes);
  ids_.Add(bytes);
  std::vector<int> codes;
  for (const char code : changes->codes) codes.push_back(static_cast<unsigned char>(code));
  return codes;
}

}  // namespace grapevine::validation::testing
