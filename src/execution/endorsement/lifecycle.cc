#include "endorsement/lifecycle.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <span>
#include <utility>
#include <vector>

#include "chaincode/definition.h"
#include "endorsement/access.h"
#include "endorsement/definition_check.h"
#include "endorsement/definition_queries.h"
#include "endorsement/stored_values.h"
#include "peer/lifecycle/lifecycle.pb.h"
#include "validation/chaincode_definitions.h"
#include "validation/prepared_block.h"
#include "wire/decode.h"

namespace grapevine::endorsement {

using base::ErrorCode;
using base::Fail;
using base::Result;
using chaincode::Definition;
using chaincode::Parameters;
using chaincode::ReadKey;
using chaincode::WriteKey;
using validation::kLegacyNamespace;
using validation::kLifecycleNamespace;

namespace {

// One call in a channel.
class LifecycleCall {
 public:
  LifecycleCall(Simulation& simulation, const msp::ChannelConfig& config, const std::string& organization)
      : simulation_(simulation), config_(config), organization_(organization) {}

  Result<std::string> Approve(const ::lifecycle::ApproveChaincodeDefinitionForMyOrgArgs& arguments);
  Result<std::string> Commit(const ::lifecycle::CheckCommitReadinessArgs& arguments);
  Result<std::string> CheckReadiness(const ::lifecycle::CheckCommitReadinessArgs& arguments);
  Result<std::string> QueryDefinition(const ::lifecycle::QueryChaincodeDefinitionArgs& arguments);
  Result<std::string> QueryDefinitions(const ::lifecycle::QueryChaincodeDefinitionArgs& arguments);
  Result<std::string> QueryApproved(const ::lifecycle::QueryApprovedChaincodeDefinitionArgs& arguments);
  Result<std::string> QueryAllApproved(const ::lifecycle::QueryApprovedChaincodeDefinitionArgs& arguments);

 private:
  ReadKey PublicKeys();
  WriteKey PublicWriter();
  // These access an organisation's implicit collection: its values, or their hashes.
  ReadKey ApprovedKeys(const std::string& organization);
  ReadKey ApprovedHashes(const std::string& organization);
  WriteKey ApprovedWriter();
  DefinitionReaders Readers();

  Result<void> CheckInput(const std::string& name, const Definition& definition);
  // The channel has the policy that stands for none.
  Result<void> CheckPolicy(const std::string& validation_parameter) const;
  Result<void> CheckIsNew(const std::string& name, const Definition& definition, std::int64_t current,
                          const std::string& package_id);

  Simulation& simulation_;
  const msp::ChannelConfig& config_;
  const std::string& organization_;
};

std::string CollectionOf(const std::string& organization) {
  return std::string(validation::kImplicitCollectionPrefix) + organization;
}

ReadKey LifecycleCall::PublicKeys() {
  return [this](const std::string& key) { return ValueOf(simulation_.Get(kLifecycleNamespace, key)); };
}

WriteKey LifecycleCall::PublicWriter() {
  return [this](const std::string& key, const std::string& value) {
    return simulation_.Put(kLifecycleNamespace, key, value);
  };
}

ReadKey LifecycleCall::ApprovedKeys(const std::string& organization) {
  return [this, collection = CollectionOf(organization)](const std::string& key) {
    return simulation_.GetPrivate(kLifecycleNamespace, collection, key);
  };
}

ReadKey LifecycleCall::ApprovedHashes(const std::string& organization) {
  return [this, collection = CollectionOf(organization)](const std::string& key) {
    return ValueOf(simulation_.GetPrivateHash(kLifecycleNamespace, collection, key));
  };
}

WriteKey LifecycleCall::ApprovedWriter() {
  return [this, collection = CollectionOf(organization_)](const std::string& key, const std::string& value) {
    return simulation_.PutPrivate(kLifecycleNamespace, collection, key, value);
  };
}

DefinitionReaders LifecycleCall::Readers() {
  std::vector<std::string> organizations;
  for (const auto& [organization, unused] : config_.application_organizations()) organizations.push_back(organization);
  return {.definitions = PublicKeys(),
          .approved_hashes = [this](const std::string& organization) { return ApprovedHashes(organization); },
          .approvals = ApprovedKeys(organization_),
          .organizations = std::move(organizations),
          .channel = config_.channel_id()};
}

// ---- Definitions that are proposed

Result<void> LifecycleCall::CheckPolicy(const std::string& validation_parameter) const {
  if (!validation_parameter.empty() || config_.policies().Has(kDefaultEndorsementPolicy)) return {};
  return Fail(ErrorCode::kInvalid,
              "could not set defaults for chaincode definition in channel {0}: policy '{1}' must be defined for "
              "channel '{0}' before chaincode operations can be attempted",
              config_.channel_id(), kDefaultEndorsementPolicy);
}

Result<void> LifecycleCall::CheckInput(const std::string& name, const Definition& definition) {
  const auto refuse = [](const base::Error& error) {
    return base::Wrap(error, "error validating chaincode definition");
  };
  const protos::CollectionConfigPackage& collections = definition.parameters.collections;
  auto good = CheckDefinition(name, definition.parameters.endorsement.version(), collections, config_.msp_manager());
  if (!good) return refuse(good.error());
  GRAPEVINE_ASSIGN(const auto& committed, chaincode::ReadDefinition(PublicKeys(), name));
  if (committed) {
    good = CheckCollectionsStay(collections, committed->parameters.collections);
    return good ? good : refuse(good.error());
  }
  // It may be one of the old lifecycle.
  GRAPEVINE_ASSIGN(const auto& legacy, simulation_.Get(kLegacyNamespace, name));
  if (!legacy) return {};
  GRAPEVINE_ASSIGN(const auto& package, ValueOf(simulation_.Get(kLegacyNamespace, name + "~collection")));
  GRAPEVINE_ASSIGN(const auto& old, wire::Decode<protos::CollectionConfigPackage>(package.value_or("")));
  good = CheckCollectionsStay(collections, old);
  return good ? good : refuse(good.error());
}

// ---- Approvals

Result<void> LifecycleCall::CheckIsNew(const std::string& name, const Definition& definition, std::int64_t current,
                                       const std::string& package_id) {
  if (definition.sequence == current) {
    GRAPEVINE_ASSIGN(const auto& committed, chaincode::ReadDefinition(PublicKeys(), name));
    if (!committed) {
      return Fail(ErrorCode::kCorrupt, "missing metadata for currently committed sequence number ({})", current);
    }
    if (const std::string difference = Compare(committed->parameters, definition.parameters); !difference.empty()) {
      return Fail(
          ErrorCode::kInvalid,
          "attempted to redefine the current committed sequence ({}) for namespace {} with different parameters: "
          "{}",
          current, name, difference);
    }
  }
  bool is_equal = false;
  const auto approval = chaincode::ReadApproval(
      ApprovedKeys(organization_), name, definition.sequence,
      [&](const Parameters& approved) { return is_equal = Compare(approved, definition.parameters).empty(); });
  if (!approval) return std::unexpected(approval.error());
  if (!*approval || !is_equal || (*approval)->package_id != package_id) return {};
  if (definition.sequence == current) {
    // Fabric 2 endorses it as a transaction without writes. Only the capability V3_0 rules such peers out.
    if (!config_.channel_capabilities().contains("V3_0")) return {};
    return Fail(ErrorCode::kInvalid, "attempted to redefine the current committed sequence ({}) for namespace {}",
                current, name);
  }
  return Fail(ErrorCode::kInvalid,
              "attempted to redefine uncommitted sequence ({}) for namespace {} with unchanged content",
              definition.sequence, name);
}

Result<std::string> LifecycleCall::Approve(const ::lifecycle::ApproveChaincodeDefinitionForMyOrgArgs& arguments) {
  // They have the same fields, but for the source.
  GRAPEVINE_ASSIGN(const auto& terms,
                   wire::Decode<::lifecycle::CheckCommitReadinessArgs>(arguments.SerializeAsString()));
  GRAPEVINE_ASSIGN(const auto& definition, ProposedDefinition(terms));
  const std::string& name = arguments.name();
  GRAPEVINE_TRY(CheckInput(name, definition));
  GRAPEVINE_ASSIGN(const auto& current, chaincode::ReadSequence(PublicKeys(), name));
  const std::int64_t wanted = definition.sequence;
  if (wanted == 0 && current == 0) {
    return Fail(ErrorCode::kInvalid, "requested sequence is 0, but first definable sequence number is 1");
  }
  if (wanted < current) {
    return Fail(ErrorCode::kInvalid, "currently defined sequence {} is larger than requested sequence {}", current,
                wanted);
  }
  if (wanted > current + 1) {
    return Fail(ErrorCode::kInvalid, "requested sequence {} is larger than the next available sequence number {}",
                wanted, current + 1);
  }
  GRAPEVINE_TRY(CheckPolicy(arguments.validation_parameter()));
  const std::string& package_id = arguments.source().local_package().package_id();
  GRAPEVINE_TRY(CheckIsNew(name, definition, current, package_id));
  const auto written = chaincode::WriteApproval(ApprovedKeys(organization_), ApprovedWriter(), name, wanted,
                                                definition.parameters, package_id);
  return written ? Result<std::string>(std::string()) : std::unexpected(written.error());
}

// ---- Commits

Result<std::string> LifecycleCall::CheckReadiness(const ::lifecycle::CheckCommitReadinessArgs& arguments) {
  GRAPEVINE_ASSIGN(const auto& definition, ProposedDefinition(arguments));
  GRAPEVINE_ASSIGN(const auto& mismatches, CheckNextDefinition(Readers(), arguments.name(), definition));
  GRAPEVINE_TRY(CheckPolicy(arguments.validation_parameter()));
  return DescribeReadiness(mismatches);
}

Result<std::string> LifecycleCall::Commit(const ::lifecycle::CheckCommitReadinessArgs& arguments) {
  GRAPEVINE_ASSIGN(const auto& definition, ProposedDefinition(arguments));
  const std::string& name = arguments.name();
  GRAPEVINE_TRY(CheckInput(name, definition));
  GRAPEVINE_ASSIGN(const auto& mismatches, CheckNextDefinition(Readers(), name, definition));
  GRAPEVINE_TRY(CheckPolicy(arguments.validation_parameter()));
  // Validators ask whether enough organisations agree; written all the same, as others do.
  GRAPEVINE_TRY(chaincode::WriteDefinition(PublicKeys(), PublicWriter(), name, definition));
  const auto own = mismatches.find(organization_);
  if (own != mismatches.end() && own->second.empty()) return std::string();
  return Fail(ErrorCode::kDenied, "chaincode definition not agreed to by this org ({})", organization_);
}

// ---- Queries

Result<std::string> LifecycleCall::QueryDefinition(const ::lifecycle::QueryChaincodeDefinitionArgs& arguments) {
  return DescribeDefinition(Readers(), arguments.name());
}

Result<std::string> LifecycleCall::QueryDefinitions(const ::lifecycle::QueryChaincodeDefinitionArgs& /*arguments*/) {
  const std::string start(chaincode::kDefinitionPrefix);
  const std::string end = start + '\x7f';
  RangeRecord& range = simulation_.OpenRange(kLifecycleNamespace, start);
  std::vector<std::string> names;
  const auto scanned = simulation_.state().Scan(kLifecycleNamespace, start, end,
                                                [&](base::ByteView key, const state::StoredValue& value) {
                                                  range.Add(key, value.version);
                                                  names.emplace_back(key.substr(start.size()));
                                                  return true;
                                                });
  if (!scanned) return std::unexpected(scanned.error());
  range.Exhaust(end);
  return DescribeDefinitions(Readers(), names);
}

Result<std::string> LifecycleCall::QueryApproved(const ::lifecycle::QueryApprovedChaincodeDefinitionArgs& arguments) {
  return DescribeApproved(Readers(), arguments.name(), arguments.sequence());
}

Result<std::string> LifecycleCall::QueryAllApproved(
    const ::lifecycle::QueryApprovedChaincodeDefinitionArgs& /*arguments*/) {
  GRAPEVINE_TRY(simulation_.BeginPrivateQuery());
  const std::string start(chaincode::kDefinitionPrefix);
  std::vector<std::pair<std::string, std::int64_t>> approved;  // name, sequence
  const auto scanned = simulation_.state().ScanPrivate(
      kLifecycleNamespace, CollectionOf(organization_), start, start + '\x7f', [&](base::ByteView key, base::ByteView) {
        key.remove_prefix(start.size());
        const std::size_t mark = key.rfind('#');
        std::int64_t sequence = 0;
        if (mark != base::ByteView::npos) std::from_chars(key.data() + mark + 1, key.data() + key.size(), sequence);
        if (sequence > 0) approved.emplace_back(key.substr(0, mark), sequence);
        return true;
      });
  if (!scanned) return std::unexpected(scanned.error());
  return DescribeAllApproved(Readers(), approved);
}

// ---- Functions by name

template <auto kMethod, typename Arguments>
Result<std::string> Call(LifecycleCall& call, const std::string& function, const std::string& bytes) {
  GRAPEVINE_ASSIGN(const auto& arguments, ParseLifecycleArguments<Arguments>(function, bytes));
  return (call.*kMethod)(arguments);
}

struct Function {
  const char* name;
  bool for_admins;  // only for the peer's administrators; else for writers of the channel
  // Null: about the packages of the peer.
  Result<std::string> (*invoke)(LifecycleCall& call, const std::string& function, const std::string& arguments);
};

constexpr std::array kFunctions = {
    Function{"InstallChaincode", true, nullptr},
    Function{"GetInstalledChaincodePackage", true, nullptr},
    Function{"QueryInstalledChaincode", true, nullptr},
    Function{"QueryInstalledChaincodes", true, nullptr},
    Function{"ApproveChaincodeDefinitionForMyOrg", true,
             Call<&LifecycleCall::Approve, ::lifecycle::ApproveChaincodeDefinitionForMyOrgArgs>},
    Function{"QueryApprovedChaincodeDefinition", true,
             Call<&LifecycleCall::QueryApproved, ::lifecycle::QueryApprovedChaincodeDefinitionArgs>},
    Function{"QueryApprovedChaincodeDefinitions", true,
             Call<&LifecycleCall::QueryAllApproved, ::lifecycle::QueryApprovedChaincodeDefinitionArgs>},
    Function{"CommitChaincodeDefinition", false, Call<&LifecycleCall::Commit, ::lifecycle::CheckCommitReadinessArgs>},
    Function{"CheckCommitReadiness", false,
             Call<&LifecycleCall::CheckReadiness, ::lifecycle::CheckCommitReadinessArgs>},
    Function{"QueryChaincodeDefinition", false,
             Call<&LifecycleCall::QueryDefinition, ::lifecycle::QueryChaincodeDefinitionArgs>},
    Function{"QueryChaincodeDefinitions", false,
             Call<&LifecycleCall::QueryDefinitions, ::lifecycle::QueryChaincodeDefinitionArgs>},
};

const Function* Find(const std::string& name) {
  const auto* const found = std::ranges::find(kFunctions, name, &Function::name);
  return found == kFunctions.end() ? nullptr : found;
}

}  // namespace

protos::Response LifecycleFailure(const std::string& function, const base::Error& error) {
  return ErrorResponse(fmt::format("failed to invoke backing implementation of '{}': {}", function, error.message));
}

Result<void> CheckLifecycleCall(const protos::ChaincodeInput& input, const msp::Msp& own,
                                const msp::SignedData& request, const msp::ChannelConfig* config,
                                std::span<const msp::IdentityPtr> signers) {
  if (input.args().empty()) return Fail(ErrorCode::kInvalid, "lifecycle scc must be invoked with arguments");
  if (input.args_size() != 2) {
    return Fail(ErrorCode::kInvalid, "lifecycle scc operations require exactly two arguments but received {}",
                input.args_size());
  }
  if (config != nullptr && validation::RulesOf(*config) < validation::Rules::kV2_0) {
    return Fail(ErrorCode::kInvalid,
                "cannot use new lifecycle for channel '{}' as it does not have the required capabilities enabled",
                config->channel_id());
  }
  const std::string resource = "_lifecycle/" + input.args(0);
  const Function* const function = Find(input.args(0));
  constexpr char kDenied[] = "Failed to authorize invocation due to failed ACL check";
  if (function == nullptr) return Fail(ErrorCode::kInvalid, "{}: Unmapped policy for {}", kDenied, resource);
  if (config == nullptr && function->invoke != nullptr) {
    return Fail(ErrorCode::kInvalid, "{} is asked in a channel", input.args(0));
  }
  const auto allowed =
      function->for_admins ? CheckAdmin(own, request.identity) : CheckAccess(*config, resource, signers);
  return allowed ? allowed : base::Wrap(allowed.error(), "{}", kDenied);
}

bool IsAboutPackages(const std::string& function) {
  const Function* const found = Find(function);
  return found != nullptr && found->invoke == nullptr;
}

protos::Response InvokeLifecycle(const protos::ChaincodeInput& input, Simulation& simulation,
                                 const msp::ChannelConfig& config, const std::string& organization) {
  LifecycleCall call(simulation, config, organization);
  auto result = Find(input.args(0))->invoke(call, input.args(0), input.args(1));
  if (result) return SuccessResponse(std::move(*result));
  if (result.error().code == ErrorCode::kNotFound) return ErrorResponse(result.error().message, 404);
  return LifecycleFailure(input.args(0), result.error());
}

}  // namespace grapevine::endorsement
