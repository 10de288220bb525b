#include "dev/adopted_lifecycle.h"

#include "endorsement/definition_check.h"
#include "endorsement/definition_queries.h"
#include "validation/chaincode_definitions.h"

namespace grapevine::tools {

using base::Result;

bool AdoptedLifecycle::Take(const std::string& name_space, base::ByteView key, const state::StoredValue& value) {
  if (name_space == validation::kLegacyNamespace) legacy_keys_.emplace(key, value.value);
  if (name_space != validation::kLifecycleNamespace) return false;
  keys_.emplace(key, value);
  return true;
}

chaincode::ReadKey AdoptedLifecycle::PublicKeys() const {
  return [this](const std::string& key) {
    const auto found = keys_.find(key);
    return found == keys_.end() ? std::nullopt : std::optional(found->second.value);
  };
}

Result<std::optional<ChaincodeTerms>> AdoptedLifecycle::FindCommitted(const std::string& name) const {
  GRAPEVINE_ASSIGN(const auto& read, chaincode::ReadDefinition(PublicKeys(), name));
  const std::optional<chaincode::Definition>& definition = read;
  if (!definition) return std::nullopt;
  const chaincode::Parameters& parameters = definition->parameters;
  ChaincodeTerms terms;
  terms.set_name(name);
  terms.set_sequence(definition->sequence);
  terms.set_version(parameters.endorsement.version());
  terms.set_init_required(parameters.endorsement.init_required());
  terms.set_endorsement_plugin(parameters.endorsement.endorsement_plugin());
  terms.set_validation_plugin(parameters.validation.validation_plugin());
  terms.set_validation_parameter(parameters.validation.validation_parameter());
  terms.set_collections(parameters.collections.SerializeAsString());
  return terms;
}

Result<void> AdoptedLifecycle::Define(const ChaincodeTerms& terms, const std::string& package_id) {
  const std::string& name = terms.name();
  const auto definition = endorsement::ProposedDefinition(terms);
  GRAPEVINE_ASSIGN(const auto& read, definition ? FindCommitted(name) : std::unexpected(definition.error()));
  const ChaincodeTerms committed = read.value_or(ChaincodeTerms());
  const protos::CollectionConfigPackage& collections = definition->parameters.collections;
  protos::CollectionConfigPackage earlier;
  if (!earlier.ParseFromString(read ? committed.collections() : legacy_keys_[name + "~collection"]) ||
      !endorsement::CheckCollectionsStay(collections, earlier) ||
      !endorsement::CheckDefinition(name, terms.version(), collections, config_->msp_manager())) {
    return {};
  }
  const auto find_none = [](const std::string&) { return std::optional<std::string>(); };
  const auto approve = [this](const std::string& key, const std::string& value) {
    approvals_[key] = value;
    return Result<void>();
  };
  auto done = chaincode::WriteApproval(find_none, approve, name, terms.sequence(), definition->parameters, package_id);
  if (!done || terms.sequence() == committed.sequence()) return done;
  if (!terms.collections().empty()) collections_.push_back({name, version_.block, collections.SerializeAsString()});
  const auto commit = [this](const std::string& key, const std::string& value) {
    keys_[key] = {.version = version_, .value = value, .metadata = {}};
    return Result<void>();
  };
  return chaincode::WriteDefinition(PublicKeys(), commit, name, *definition);
}

}  // namespace grapevine::tools
