#include "client/decoding/transaction_decoder.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "client/decoding/config_changes.h"
#include "client/decoding/transaction_report.h"
#include "client/policy_text.h"
#include "client/printable.h"
#include "common/configtx.pb.h"
#include "ledger/block.h"
#include "peer/collection.pb.h"
#include "peer/lifecycle/lifecycle.pb.h"
#include "services/nested_fields.h"
#include "validation/policy_failure.h"

namespace grapevine::tools {

using base::ByteView;
using nlohmann::json;

namespace {

constexpr std::size_t kMaxShownChanges = 1000;
constexpr std::size_t kMaxUndecodedBytes = 200;
// Any writer can put a definition into a block, and the text of a policy repeats a principal for each use.
constexpr std::size_t kMaxDecodedDefinitionBytes = 1UL << 20;
constexpr std::size_t kMaxDecodedPolicyBytes = 16UL << 10;
constexpr std::size_t kMaxDecodedPrincipalBytes = 256;
constexpr int kMaxDecodedCollections = 10'000;

std::string DecodedPolicy(const common::SignaturePolicyEnvelope& policy) {
  const auto is_long = [](const auto& one) { return one.principal().size() > kMaxDecodedPrincipalBytes; };
  const std::string text =
      std::ranges::any_of(policy.identities(), is_long) ? kUnknownPrincipal : Printable(PolicyText(policy));
  return text.contains(kUnknownPrincipal) ? UndecodedText(policy.SerializeAsString()) : text;
}

std::string DecodedPolicy(const common::ApplicationPolicy& policy) {
  if (policy.has_signature_policy()) return DecodedPolicy(policy.signature_policy());
  return Printable(policy.channel_config_policy_reference());
}

// Reads the configuration that holds after block `number`, which is that block or the one that it names.
base::Result<common::ConfigGroup> ReadConfigAfter(const committer::StateView& blocks, std::uint64_t number,
                                                  bool may_refer = true) {
  const auto block = blocks.Read(number);
  const auto view = block ? ledger::ParseBlock(*block) : std::unexpected(block.error());
  GRAPEVINE_ASSIGN(const auto& last, view ? ledger::LastConfigNumber(*view) : std::unexpected(view.error()));
  if (last != number && may_refer) return ReadConfigAfter(blocks, last, false);
  common::ConfigEnvelope envelope;
  if (!ledger::IsConfigBlock(*view) ||
      !envelope.ParseFromString(std::string(validation::ParseTransaction(view->transactions[0]).data)))
    return base::Fail(base::ErrorCode::kCorrupt, "block {} has no configuration", number);
  return envelope.config().channel_group();
}

json DecodeConfigUpdate(const committer::StateView& blocks, std::uint64_t block, ByteView data) {
  json update = {{"sequence", 0}, {"signers", json::array()}, {"changes", json::array()}};
  common::ConfigEnvelope envelope;
  common::ConfigUpdateEnvelope request;
  if (!envelope.ParseFromString(std::string(data)) ||
      !request.ParseFromString(services::Follow(envelope.last_update().payload(), {{2}}).value_or(""))) {
    update["note"] = "The configuration does not decode: " + UndecodedText(data);
    return update;
  }
  update["sequence"] = envelope.config().sequence();
  for (const common::ConfigSignature& signature : request.signatures()) {
    json& signer = update["signers"].emplace_back(
        DescribeIdentity(services::Follow(signature.signature_header(), {{1}}).value_or("")));
    for (json& text : signer) text = Printable(text.get<std::string>());
  }
  common::ConfigGroup before;
  if (block == 0) {
    update["note"] = "This is the channel's first configuration.";
  } else if (auto read = ReadConfigAfter(blocks, block - 1)) {
    before = std::move(*read);
  } else {
    update["note"] =
        "This is the whole configuration, since the one before cannot be read: " + Printable(read.error().message);
  }
  json::array_t changes = DescribeConfigChanges(before, envelope.config().channel_group());
  if (changes.size() > kMaxShownChanges) {
    update["leftOut"] = changes.size() - kMaxShownChanges;
    changes.resize(kMaxShownChanges);
  }
  update["changes"] = std::move(changes);
  return update;
}

// Returns an empty text unless the transaction approves or commits a definition.
std::string DefinitionArgument(const validation::Transaction& transaction) {
  if (!transaction.chaincode || transaction.chaincode->name != "_lifecycle") return {};
  std::vector<std::string> words = ArgumentsOf(transaction);
  words.resize(2);
  return words[0] == "ApproveChaincodeDefinitionForMyOrg" || words[0] == "CommitChaincodeDefinition" ? words[1] : "";
}

}  // namespace

std::string UndecodedText(ByteView bytes) {
  const std::string text = "0x" + base::ToHex(bytes.substr(0, kMaxUndecodedBytes));
  return bytes.size() <= kMaxUndecodedBytes ? text : fmt::format("{}... (SHA-256 {}...)", text, ShortHashOf(bytes));
}

std::string SignaturePolicyText(ByteView policy) {
  common::SignaturePolicyEnvelope parsed;
  const bool decodes = policy.size() <= kMaxDecodedPolicyBytes && parsed.ParseFromString(std::string(policy));
  return decodes ? DecodedPolicy(parsed) : UndecodedText(policy);
}

void AddKeyPolicy(ByteView metadata, json& description) {
  const std::string policy = validation::KeyPolicyIn(metadata);
  if (!policy.empty()) description["policy"] = SignaturePolicyText(policy);
}

json DecodeDefinition(const validation::Transaction& transaction) {
  const std::string argument = DefinitionArgument(transaction);
  ::lifecycle::ApproveChaincodeDefinitionForMyOrgArgs terms;  // A commit has the same fields, but no source.
  protos::CollectionConfigPackage package;
  if (argument.empty() || argument.size() > kMaxDecodedDefinitionBytes || !terms.ParseFromString(argument) ||
      !package.ParseFromString(terms.collections()) || package.config_size() > kMaxDecodedCollections)
    return {};
  common::ApplicationPolicy policy;
  const std::string& parameter = terms.validation_parameter();
  std::string text = policy.ParseFromString(parameter) ? DecodedPolicy(policy) : "";
  if (text.empty()) text = parameter.empty() ? "/Channel/Application/Endorsement" : UndecodedText(parameter);
  json definition = {{"name", Printable(terms.name())},
                     {"version", Printable(terms.version())},
                     {"sequence", terms.sequence()},
                     {"initRequired", terms.init_required()},
                     {"policy", text},
                     {"endorsementPlugin", Printable(terms.endorsement_plugin())},
                     {"validationPlugin", Printable(terms.validation_plugin())},
                     {"collections", json::array()}};
  if (terms.source().has_local_package())
    definition["packageId"] = Printable(terms.source().local_package().package_id());
  for (const protos::CollectionConfig& config : package.config()) {
    const protos::StaticCollectionConfig& one = config.static_collection_config();
    json entry = {{"name", Printable(one.name())},
                  {"policy", DecodedPolicy(one.member_orgs_policy().signature_policy())},
                  {"requiredPeerCount", one.required_peer_count()},
                  {"maxPeerCount", one.maximum_peer_count()},
                  {"blockToLive", one.block_to_live()},
                  {"memberOnlyRead", one.member_only_read()},
                  {"memberOnlyWrite", one.member_only_write()}};
    const char* const kind =
        one.endorsement_policy().has_signature_policy() ? "signaturePolicy" : "channelConfigPolicy";
    if (one.has_endorsement_policy()) entry["endorsementPolicy"][kind] = DecodedPolicy(one.endorsement_policy());
    definition["collections"].push_back(std::move(entry));
  }
  return definition;
}

std::string DefinitionTitle(const json& definition) {
  return fmt::format("{} {}, sequence {}", definition.value("name", ""), definition.value("version", ""),
                     definition["sequence"].dump());
}

void AddDecoded(const committer::StateView& blocks, std::uint64_t block, const validation::Transaction& transaction,
                json& description) {
  if (transaction.type == common::CONFIG) {
    description["update"] = DecodeConfigUpdate(blocks, block, transaction.data);
  } else if (json definition = DecodeDefinition(transaction); !definition.is_null()) {
    description["definition"] = std::move(definition);
  } else if (const std::string argument = DefinitionArgument(transaction); !argument.empty()) {
    description["undecoded"] = UndecodedText(argument);
  }
}

}  // namespace grapevine::tools
