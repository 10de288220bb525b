#include "services/discovery/endorsement_terms.h"

#include <algorithm>
#include <utility>

#include "peer/interest.pb.h"
#include "validation/chaincode_definitions.h"
#include "validation/policy_resolver.h"
#include "validation/prepared_block.h"

namespace grapevine::services {

namespace {

using base::ErrorCode;
using base::Fail;
using base::Result;
using msp::PolicyPtr;
using validation::ChaincodeDefinition;

class TermsReader {
 public:
  TermsReader(const state::StateReader& state, const msp::ChannelConfigPtr& config)
      : is_legacy_(validation::RulesOf(*config) < validation::Rules::kV2_0),
        definitions_(state, state::StateDatabase::kLevelDb, is_legacy_),  // what CouchDB refuses does not exist here
        policies_(config, msp::PolicyVersions::kAll) {}

  Result<void> Add(const protos::ChaincodeCall& call) {
    GRAPEVINE_ASSIGN(const auto& found, Find(call.name()));
    const ChaincodeDefinition& definition = *found;
    const bool is_lifecycle = call.name() == validation::kLifecycleNamespace;
    terms_.chaincodes.push_back({.name = call.name(), .version = is_lifecycle ? "1" : definition.version});
    GRAPEVINE_ASSIGN(const auto& own, is_lifecycle ? policies_.Lifecycle() : PolicyOf(definition));

    std::vector<PolicyPtr> needed;
    if (call.collection_names().empty()) needed.push_back(own);
    for (const std::string& collection : call.collection_names()) {
      GRAPEVINE_ASSIGN(const auto& policy, AddCollection(call, definition, collection, own));
      needed.push_back(policy);
    }
    if (call.disregard_namespace_policy()) std::erase(needed, own);
    for (const std::string& policy : call.key_policies()) {
      // A key whose policy was removed falls back to the chaincode's policy.
      needed.push_back(policy.empty() ? own : policies_.Signature(policy));
    }
    if (needed.empty()) {
      return Fail(ErrorCode::kInvalid, "the policy of chaincode '{}' is disregarded, and no other is named",
                  call.name());
    }
    for (PolicyPtr& policy : needed) {
      if (std::ranges::find(terms_.endorsers, policy) == terms_.endorsers.end()) {
        terms_.endorsers.push_back(std::move(policy));
      }
    }
    return {};
  }

  Result<void> Guard(const CollectionName& guarded) {
    GRAPEVINE_ASSIGN(const auto& definition, Find(guarded.chaincode));
    GRAPEVINE_ASSIGN(const auto& members, MembersOf(*definition, guarded));
    terms_.readers.push_back(members);
    return {};
  }

  EndorsementTerms Take() { return std::move(terms_); }

 private:
  // Valid until the next call; not null.
  Result<const ChaincodeDefinition*> Find(const std::string& chaincode) {
    auto found = definitions_.Find(chaincode);
    if (found && *found == nullptr) return Fail(ErrorCode::kNotFound, "chaincode '{}' is not defined", chaincode);
    return found;
  }

  Result<PolicyPtr> PolicyOf(const ChaincodeDefinition& definition) {
    return is_legacy_ ? policies_.Signature(definition.policy) : policies_.Application(definition.policy);
  }

  // Returns the policy that says which peers may have the collection's data.
  Result<PolicyPtr> MembersOf(const ChaincodeDefinition& definition, const CollectionName& name) {
    if (!definition.HasCollection(name.collection)) {
      return Fail(ErrorCode::kNotFound, "chaincode '{}' has no collection '{}'", name.chaincode, name.collection);
    }
    const auto defined = definition.collections->find(name.collection);
    return defined == definition.collections->end() ? policies_.Members(1, {OwnerOf(name.collection)})
                                                    : policies_.Signature(defined->second.member_policy);
  }

  // Adds a collection, and returns the policy that writes to it must satisfy.
  Result<PolicyPtr> AddCollection(const protos::ChaincodeCall& call, const ChaincodeDefinition& definition,
                                  const std::string& collection, const PolicyPtr& own) {
    GRAPEVINE_ASSIGN(const auto& members, MembersOf(definition, {.chaincode = call.name(), .collection = collection}));
    if (!call.no_private_reads()) terms_.readers.push_back(members);
    const auto defined = definition.collections->find(collection);
    if (defined == definition.collections->end()) return policies_.ImplicitCollection(OwnerOf(collection));
    const std::string& policy = defined->second.endorsement_policy;
    return definition.is_legacy || policy.empty() ? own : policies_.Application(policy);
  }

  // Returns the MSP id of the organisation that owns an implicit collection.
  static std::string OwnerOf(const std::string& collection) {
    return collection.substr(validation::kImplicitCollectionPrefix.size());
  }

  bool is_legacy_;
  validation::ChaincodeDefinitions definitions_;
  validation::PolicyResolver policies_;
  EndorsementTerms terms_;
};

}  // namespace

Result<EndorsementTerms> ReadEndorsementTerms(const protos::ChaincodeInterest& interest,
                                              const state::StateReader& state, const msp::ChannelConfigPtr& config,
                                              const std::vector<CollectionName>& guarded) {
  if (interest.chaincodes().empty()) return Fail(ErrorCode::kInvalid, "an interest names no chaincode");
  TermsReader reader(state, config);
  for (const protos::ChaincodeCall& call : interest.chaincodes()) {
    GRAPEVINE_TRY(reader.Add(call));
  }
  for (const CollectionName& collection : guarded) {
    GRAPEVINE_TRY(reader.Guard(collection));
  }
  return reader.Take();
}

}  // namespace grapevine::services
