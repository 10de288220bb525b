#include "endorsement/invocable.h"

#include <utility>
#include <vector>

#include "base/error_texts.h"
#include "chaincode/definition.h"
#include "crypto/hash.h"
#include "endorsement/stored_values.h"
#include "validation/chaincode_definitions.h"
#include "validation/prepared_block.h"

namespace grapevine::endorsement {

using base::ErrorCode;
using base::Fail;
using base::Result;
using validation::kLegacyNamespace;
using validation::kLifecycleNamespace;

namespace {

// This key sorts behind all composite keys, so that no range of a chaincode shows it.
constexpr base::ByteView kInitKey("\0\U0010ffffinitialized", 16);

chaincode::ReadKey PublicKeys(const state::StateReader& state) {
  return [&state](const std::string& key) { return ValueOf(state.Get(kLifecycleNamespace, key)); };
}

// Returns a reader for the hashes of what the organisation has approved.
chaincode::ReadKey HashedKeys(const state::StateReader& state, const std::string& organization) {
  return [&state, name_space = state::HashedNamespace(
                      kLifecycleNamespace, std::string(validation::kImplicitCollectionPrefix) + organization)](
             const std::string& key) { return ValueOf(state.Get(name_space, crypto::Sha256(key).view())); };
}

// The only part of the definition that the transaction is recorded to have read.
Result<std::int64_t> ReadSequenceIn(Simulation& simulation, const std::string& name) {
  return chaincode::ReadSequence(
      [&](const std::string& key) { return ValueOf(simulation.Get(kLifecycleNamespace, key)); }, name);
}

InvocableChaincode Describe(std::string package_id, const chaincode::Definition& definition) {
  const auto& endorsement = definition.parameters.endorsement;
  return {.package_id = std::move(package_id),
          .version = endorsement.version(),
          .endorsement_plugin = endorsement.endorsement_plugin(),
          .init_required = endorsement.init_required(),
          .sequence = definition.sequence};
}

}  // namespace

Result<InvocableChaincode> FindInvocable(Simulation& simulation, const msp::ChannelConfig& config,
                                         const std::string& organization, const chaincode::PackageList& packages,
                                         const std::string& name) {
  const bool has_lifecycle = validation::RulesOf(config) >= validation::Rules::kV2_0;
  std::int64_t sequence = 0;
  if (has_lifecycle) {
    GRAPEVINE_ASSIGN(sequence, ReadSequenceIn(simulation, name));
  }
  if (sequence == 0) {
    // Chaincodes of the old lifecycle do not run here.
    GRAPEVINE_TRY(simulation.Get(kLegacyNamespace, name));
    return Fail(ErrorCode::kNotFound, "chaincode {} not found", name);
  }
  GRAPEVINE_ASSIGN(const auto& definition, chaincode::ReadDefinition(PublicKeys(simulation.state()), name));
  if (!definition) return Fail(ErrorCode::kNotFound, "chaincode {} not found", name);
  GRAPEVINE_ASSIGN(auto&& package_id,
                   FindPackage(simulation.state(), config, organization, packages, name, *definition));
  return Describe(std::move(package_id), *definition);
}

Result<void> RecordDefinition(Simulation& simulation, const std::string& name) {
  if (!simulation.records_reads()) return {};
  const auto read = ReadSequenceIn(simulation, name);
  return read ? Result<void>() : std::unexpected(read.error());
}

Result<std::string> FindPackage(const state::StateReader& state, const msp::ChannelConfig& config,
                                const std::string& organization, const chaincode::PackageList& packages,
                                const std::string& name, const chaincode::Definition& definition) {
  const chaincode::ReadKey hashes = HashedKeys(state, organization);
  GRAPEVINE_ASSIGN(const auto& mismatches,
                   chaincode::FindMismatches(hashes, name, definition.sequence, definition.parameters));
  if (!mismatches.empty()) {
    return Fail(ErrorCode::kNotFound,
                "chaincode definition for '{}' at sequence {} on channel '{}' has not yet been approved by this org",
                name, definition.sequence, config.channel_id());
  }
  GRAPEVINE_ASSIGN(const auto& package_hash, chaincode::ReadPackageHash(hashes, name, definition.sequence));
  auto package_id = packages.Find(package_hash, name, definition.parameters.endorsement.version());
  if (package_id) return std::move(*package_id);
  return Fail(ErrorCode::kNotFound, "chaincode definition for '{}' exists, but chaincode is not installed", name);
}

Result<std::string> FindApprovedPackage(const state::StateReader& state, const std::string& organization,
                                        const chaincode::PackageList& packages, const std::string& name,
                                        std::int64_t sequence) {
  GRAPEVINE_ASSIGN(const auto& hash, chaincode::ReadPackageHash(HashedKeys(state, organization), name, sequence));
  const std::string* const id = hash ? packages.FindByHash(*hash) : nullptr;
  return id == nullptr ? std::string() : *id;
}

Result<std::map<std::string, chaincode::Definition>> ListDefinitions(const state::StateReader& state) {
  const std::string prefix(chaincode::kDefinitionPrefix);
  std::vector<std::string> names;
  const auto scanned =
      state.Scan(kLifecycleNamespace, prefix, prefix + '\x7f', [&](base::ByteView key, const state::StoredValue&) {
        names.emplace_back(key.substr(prefix.size()));
        return true;
      });
  if (!scanned) return std::unexpected(scanned.error());
  std::map<std::string, chaincode::Definition> definitions;
  for (const std::string& name : names) {
    GRAPEVINE_ASSIGN(auto&& definition, chaincode::ReadDefinition(PublicKeys(state), name));
    if (definition) definitions.emplace(name, std::move(*definition));
  }
  return definitions;
}

Result<std::map<std::string, InvocableChaincode>> ListInvocable(const state::StateReader& state,
                                                                const msp::ChannelConfig& config,
                                                                const std::string& organization,
                                                                const chaincode::PackageList& packages) {
  GRAPEVINE_ASSIGN(const auto& definitions, ListDefinitions(state));
  std::map<std::string, InvocableChaincode> invocable;
  for (const auto& [name, definition] : definitions) {
    auto package_id = FindPackage(state, config, organization, packages, name, definition);
    if (!package_id && package_id.error().code != ErrorCode::kNotFound) return std::unexpected(package_id.error());
    if (package_id) invocable.emplace(name, Describe(std::move(*package_id), definition));
  }
  return invocable;
}

Result<void> CheckInit(Simulation& simulation, const std::string& name, const InvocableChaincode& chaincode,
                       bool is_init) {
  bool needs_init = false;
  if (chaincode.init_required) {
    const auto initialized = simulation.Get(name, kInitKey);
    if (!initialized) return base::Wrap(initialized.error(), "could not get 'initialized' key");
    needs_init = !*initialized || (*initialized)->value != chaincode.version;
  }
  if (!is_init && needs_init) {
    return Fail(ErrorCode::kInvalid, "chaincode '{}' {}, must call as init first", name, texts::kNotInitialized);
  }
  if (!is_init) return {};
  if (!chaincode.init_required) {
    return Fail(ErrorCode::kInvalid, "chaincode '{}' does not require initialization but called as init", name);
  }
  if (!needs_init) {
    return Fail(ErrorCode::kInvalid, "chaincode '{}' is already initialized but called as init", name);
  }
  return simulation.Put(name, kInitKey, chaincode.version);
}

}  // namespace grapevine::endorsement
