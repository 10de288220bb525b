#include "client/decoding/policy_explainer.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "client/decoding/required_signers.h"
#include "client/decoding/transaction_report.h"
#include "client/printable.h"
#include "ledger/transaction_codes.h"
#include "validation/chain_validator.h"

namespace grapevine::tools {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;
using nlohmann::json;
using validation::PolicyFailure;

namespace {

constexpr std::size_t kMaxExplainedEndorsers = 100;
constexpr std::size_t kMaxSentencePartBytes = 400;

using WrittenKeys = std::set<std::tuple<ByteView, ByteView, ByteView>>;  // chaincode, collection and key

WrittenKeys KeysWrittenBy(const validation::Transaction& transaction, bool only_metadata) {
  WrittenKeys keys;
  const auto add = [&](ByteView chaincode, ByteView collection, const auto& set) {
    for (const state::MetadataWrite& write : set.metadata_writes) keys.emplace(chaincode, collection, write.key);
    if (only_metadata) return;
    for (const state::KeyWrite& write : set.writes) keys.emplace(chaincode, collection, write.key);
  };
  if (!transaction.results) return keys;
  for (const state::NamespaceSet& set : transaction.results->namespaces) {
    add(set.name, {}, set);
    for (const state::CollectionSet& collection : set.collections) add(set.name, collection.name, collection);
  }
  return keys;
}

// Returns the transaction, after the earlier ones of its block on whose changes of policies its outcome depends.
std::vector<std::size_t> WithPolicyChangers(const validation::ParsedBlock& block, std::size_t index) {
  std::vector<std::size_t> chosen = {index};
  WrittenKeys keys = KeysWrittenBy(block.transactions[index], false);
  while (index-- > 0) {
    const auto is_needed = [&](const auto& key) { return keys.contains(key); };
    if (std::ranges::none_of(KeysWrittenBy(block.transactions[index], true), is_needed)) continue;
    chosen.push_back(index);
    keys.merge(KeysWrittenBy(block.transactions[index], false));
  }
  std::ranges::reverse(chosen);
  return chosen;
}

// Returns the common.ConfigEnvelope that applies to a block. After a snapshot only the world state may have it.
Result<std::string> ReadConfigEnvelopeFor(const committer::StateView& blocks, const ledger::BlockView& block) {
  GRAPEVINE_ASSIGN(const auto& number, ledger::LastConfigNumber(block));
  const auto configuring = BrowsedBlock::ReadAt(blocks, {number, 0});
  if (configuring) return std::string(validation::ParseTransaction(configuring->view.transactions.front()).data);
  const auto stored = blocks.Get({}, state::kConfigurationKey);
  if (stored && *stored && (*stored)->version.block < block.header.number) return (*stored)->value;
  return base::Wrap(configuring.error(), "the channel's configuration was not found");
}

void AddEndorsersOfFailure(const validation::PreparedBlock& block, std::size_t index, json& explanation) {
  std::set<std::string> counted;
  std::set<std::string> ignored;
  for (const validation::Endorsement& endorsement : block.block.transactions[index].endorsements) {
    if (counted.size() + ignored.size() == kMaxExplainedEndorsers) break;
    const json described = DescribeIdentity(endorsement.endorser);
    const std::string name = fmt::format("{} ({})", ShortSubject(described), described.value("mspId", ""));
    const auto identity = block.config->msp_manager().Deserialize(endorsement.endorser);
    Result<void> counts = identity ? (*identity)->validation() : std::unexpected(identity.error());
    const auto is_same = [&](const msp::IdentityPtr& one) { return one->identifier() == (*identity)->identifier(); };
    if (counts && std::ranges::none_of(block.signers[index].endorsers, is_same))
      counts = Fail(ErrorCode::kInvalid, "its signature is wrong");
    counts ? counted.insert(Printable(name)) : ignored.insert(Printable(name + ": " + counts.error().message));
  }
  explanation["endorsedBy"] = counted;
  if (!ignored.empty()) explanation["ignored"] = ignored;
}

std::string SentenceOfFailure(const json& explanation) {
  const auto part = [&](const char* name) {
    const json member = explanation.value(name, json::array());
    const std::string text = member.is_string()
                                 ? member.get<std::string>()
                                 : fmt::format("{}", fmt::join(member.get<std::vector<std::string>>(), ", "));
    return text.size() <= kMaxSentencePartBytes ? text : Printable(text.substr(0, kMaxSentencePartBytes)) + "...";
  };
  std::string text = explanation.value("failed", "");
  if (explanation["kind"] == "changedKey") {
    text += " is changed by an earlier transaction of the same block";
  } else {
    text += part("policy").empty() ? " is not satisfied" : " is " + part("policy");
    text += part("endorsedBy").empty() ? "; no endorsement counts" : "; endorsed by " + part("endorsedBy");
    if (!part("couldEndorse").empty()) text += "; could have endorsed: " + part("couldEndorse");
    if (!part("ignored").empty()) text += "; not counted: " + part("ignored");
  }
  return explanation.contains("note") ? text + "; " + part("note") : text;
}

}  // namespace

json PolicyExplainer::Explain(state::Version place) {
  const auto failure = FindFailure(place);
  if (!failure) {
    const std::string note = "the policy that failed is not known: " + Printable(failure.error().message);
    const auto code = static_cast<std::uint8_t>(validation::Code::kEndorsementPolicyFailure);
    return {{"text", fmt::format("{}; {}", validation::DescribeOutcome(code), note)}, {"note", note}};
  }
  static constexpr std::array kKinds = {"chaincode", "collection", "key", "changedKey"};
  json explanation = {{"kind", kKinds.at(std::to_underlying(failure->kind))},
                      {"failed", Printable(validation::NameOfPolicy(*failure))},
                      {"chaincode", Printable(failure->chaincode)}};
  if (!failure->collection.empty()) {
    explanation.update({{"collection", Printable(failure->collection)}, {"keyHash", base::ToHex(failure->key)}});
  } else if (!failure->key.empty()) {
    explanation["key"] = Printable(TypedKey(failure->key));
  }
  AddEndorsersOfFailure(*block_, place.transaction, explanation);
  if (failure->kind != PolicyFailure::Kind::kChangedKey) AddPolicy(*failure, explanation);
  if (state_.has_guessed())
    explanation["note"] = "this is uncertain, because a key's policy at that block was not found";
  explanation["text"] = SentenceOfFailure(explanation);
  return explanation;
}

Result<void> PolicyExplainer::Prepare(std::uint64_t number) {
  if (block_ && block_->block.number() == number) return {};
  block_.reset();
  const auto block = BrowsedBlock::ReadAt(blocks_, {number, 0});
  GRAPEVINE_ASSIGN(auto&& envelope,
                   block ? ReadConfigEnvelopeFor(blocks_, block->view) : std::unexpected(block.error()));
  if (config_ == nullptr || envelope != envelope_) {
    // The name of the channel decides only whether a transaction gets as far as its endorsements.
    const std::size_t failed = block->codes.find(static_cast<char>(validation::Code::kEndorsementPolicyFailure));
    if (failed == ByteView::npos) return Fail(ErrorCode::kNotFound, "no policy has failed in block {}", number);
    const ByteView channel = validation::ParseTransaction(block->view.transactions[failed]).channel_id;
    GRAPEVINE_ASSIGN(config_, msp::ChannelConfig::FromEnvelope(std::string(channel), envelope));
    envelope_ = std::move(envelope);
  }
  GRAPEVINE_ASSIGN(block_, validation::PreparedBlock::Parse(block->bytes, config_));
  return {};
}

Result<PolicyFailure> PolicyExplainer::FindFailure(state::Version place) {
  GRAPEVINE_TRY(Prepare(place.block));
  if (place.transaction >= block_->signers.size()) return Fail(ErrorCode::kNotFound, "there is no such transaction");
  state_.MoveTo(place.block);
  const std::vector<std::size_t> chosen = WithPolicyChangers(block_->block, place.transaction);
  for (const std::size_t index : chosen) {
    if (block_->signers[index].creator == nullptr) block_->CheckSignatures(checker_, index, index + 1);
  }
  // An earlier block has an id exactly if its first transaction in this block is a duplicate.
  const auto has_id = [&block = block_->block](ByteView id, std::uint64_t /*height*/) {
    const auto first = std::ranges::find(block.transactions, id, &validation::Transaction::id);
    const auto index = static_cast<std::size_t>(first - block.transactions.begin());
    const ByteView codes = ledger::TransactionCodes(block.view).value_or("");
    return index < codes.size() && codes[index] == static_cast<char>(validation::Code::kDuplicateId);
  };
  validation::ChainValidator validator(state_, state::StateDatabase::kLevelDb, has_id, {place.block, {}, config_});
  GRAPEVINE_ASSIGN(auto&& failures, validator.FindPolicyFailures(*block_, chosen));
  if (!failures.empty() && failures.back().transaction == place.transaction) return std::move(failures.back());
  if (state_.has_guessed()) return Fail(ErrorCode::kExhausted, "a key's policy at that block was not found");
  const auto& called = block_->block.transactions[place.transaction].chaincode;
  return Fail(ErrorCode::kNotFound, "{}",
              called && called->name == validation::kLegacyNamespace
                  ? "the lifecycle of Fabric 1 gives this code to every deployment that it refuses"
                  : "the endorsements satisfy those that were found");
}

void PolicyExplainer::AddPolicy(const PolicyFailure& failure, json& explanation) {
  RequiredSigners required(config_, envelope_);
  const bool is_legacy = validation::RulesOf(*config_) < validation::Rules::kV2_0;
  validation::ChaincodeDefinitions definitions(state_, state::StateDatabase::kLevelDb, is_legacy);
  const auto* const definition = definitions.Find(failure.chaincode).value_or(nullptr);
  const std::string& collection = failure.collection;
  if (failure.kind == PolicyFailure::Kind::kKey) {
    const std::string name_space =
        collection.empty() ? failure.chaincode : state::HashedNamespace(failure.chaincode, collection);
    explanation["policy"] =
        required.Signature(validation::KeyPolicyIn(state_.MetadataOf(name_space, failure.key).value_or("")));
  } else if (definition == nullptr) {
    return;
  } else if (failure.kind == PolicyFailure::Kind::kChaincode) {
    explanation["policy"] = is_legacy ? required.Signature(definition->policy)
                            : failure.chaincode == validation::kLifecycleNamespace
                                ? required.Lifecycle()
                                : required.Application(definition->policy);
  } else if (collection.starts_with(validation::kImplicitCollectionPrefix)) {
    explanation["policy"] =
        required.ImplicitCollection(collection.substr(validation::kImplicitCollectionPrefix.size()));
  } else if (const auto found = definition->collections->find(collection); found != definition->collections->end()) {
    explanation["policy"] = required.Application(found->second.endorsement_policy);
  }
  explanation["couldEndorse"] = required.Lacking(block_->signers[failure.transaction].endorsers);
}

}  // namespace grapevine::tools
