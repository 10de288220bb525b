#include "validation/legacy_deployment.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "peer/collection.pb.h"
#include "peer/proposal.pb.h"
#include "validation/chaincode_definitions.h"
#include "validation/system_chaincodes.h"

namespace grapevine::validation {
namespace {

using base::ByteView;
using base::Result;
using ::protos::CollectionConfigPackage;
using ::protos::StaticCollectionConfig;

constexpr std::int32_t kGolang = 1;
constexpr std::int32_t kLastType = 4;

bool IsAlphanumeric(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0; }

bool ConsistsOf(ByteView text, ByteView others) {
  return !text.empty() &&
         std::ranges::all_of(text, [&](char c) { return IsAlphanumeric(c) || others.find(c) != ByteView::npos; });
}

bool IsFreeName(ByteView name) { return IsChaincodeName(name) && !FindSystemName(name).is_reserved; }

template <typename Message>
bool Parse(ByteView bytes, Message& message) {
  return message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

// Only alternatives: any one of the members.
bool IsDisjunction(const ::common::SignaturePolicy& rule) {
  if (!rule.has_n_out_of()) return true;
  return rule.n_out_of().n() == 1 && std::ranges::all_of(rule.n_out_of().rules(), IsDisjunction);
}

// What `lscc` was asked to do.
struct Invocation {
  std::string function;
  std::vector<std::string> arguments;
  ::protos::ChaincodeSpec chaincode;

  bool is_upgrade() const { return function == "upgrade"; }
  ByteView collections() const { return arguments.size() > 5 ? ByteView(arguments[5]) : ByteView(); }
};

std::optional<Invocation> ReadInvocation(ByteView proposal, bool has_private_data) {
  ::protos::ChaincodeProposalPayload payload;
  ::protos::ChaincodeInvocationSpec spec;
  if (!Parse(proposal, payload) || !Parse(payload.input(), spec)) return std::nullopt;
  const auto& arguments = spec.chaincode_spec().input().args();
  if (arguments.empty()) return std::nullopt;
  Invocation invocation{arguments[0], {arguments.begin() + 1, arguments.end()}, {}};
  if (invocation.function != "deploy" && invocation.function != "upgrade") return std::nullopt;
  if (invocation.arguments.size() < 2 || invocation.arguments.size() > (has_private_data ? 6U : 5U))
    return std::nullopt;
  ::protos::ChaincodeInvocationSpec deployment;  // a ChaincodeDeploymentSpec begins the same way
  if (!Parse(invocation.arguments[1], deployment) || !deployment.chaincode_spec().has_chaincode_id()) {
    return std::nullopt;
  }
  invocation.chaincode = deployment.chaincode_spec();
  const std::int32_t type = invocation.chaincode.type();
  if (type < kGolang || type > kLastType || !IsFreeName(invocation.chaincode.chaincode_id().name()) ||
      !ConsistsOf(invocation.chaincode.chaincode_id().version(), "_.+-")) {
    return std::nullopt;
  }
  return invocation;
}

class DeploymentValidator {
 public:
  DeploymentValidator(const Transaction& transaction, const TransactionSigners& signers, DeploymentRules rules,
                      const state::StateReader& state, PolicyResolver& policies)
      : transaction_(transaction), signers_(signers), rules_(rules), state_(state), policies_(policies) {}

  Result<bool> Validate(const Invocation& invocation) {
    const ByteView name = invocation.chaincode.chaincode_id().name();
    const state::NamespaceSet* set = FindWrites(name);
    if (set == nullptr) return false;
    const auto written = ParseLegacyChaincode(set->writes.front().value);
    if (set->writes.front().key != name || !written || written->name != name ||
        written->version != invocation.chaincode.chaincode_id().version()) {
      return false;
    }
    GRAPEVINE_ASSIGN(const auto& deployed, state_.Get(kLegacyNamespace, name));
    if (deployed.has_value() != invocation.is_upgrade()) return false;
    const ByteView entry = deployed ? ByteView(deployed->value) : ByteView();
    const auto before = ParseLegacyChaincode(entry);
    if (!before) return base::Fail(base::ErrorCode::kInvalid, "the entry of '{}' in lscc does not decode", name);
    if (invocation.is_upgrade() && before->version == written->version) return false;

    if (invocation.is_upgrade() ? rules_.rules >= Rules::kV1_2 : rules_.has_private_data) {
      const auto good = ValidateCollections(invocation, *set);
      if (!good || !*good) return good;
    } else if (set->writes.size() != 1) {
      return false;
    }
    if (!invocation.is_upgrade()) return CreatorSatisfies(written->instantiation_policy);
    return CreatorSatisfies(before->instantiation_policy) &&
           (rules_.rules < Rules::kV1_1 || written->instantiation_policy == before->instantiation_policy ||
            CreatorSatisfies(written->instantiation_policy));
  }

 private:
  // What is written to lscc. Null if there is nothing, or if other chaincodes are written, too.
  const state::NamespaceSet* FindWrites(ByteView name) const {
    const state::NamespaceSet* found = nullptr;
    for (const state::NamespaceSet& set : transaction_.results->namespaces) {
      if (set.name == kLegacyNamespace) {
        found = &set;
      } else if (set.name != name && !set.writes.empty()) {
        return nullptr;
      }
    }
    return found == nullptr || found->writes.empty() ? nullptr : found;
  }

  bool CreatorSatisfies(ByteView policy) {
    return !policy.empty() && policies_.Signature(policy)->EvaluateSigners({&signers_.creator, 1}).has_value();
  }

  Result<bool> ValidateCollections(const Invocation& invocation, const state::NamespaceSet& set) const {
    const std::string key = invocation.chaincode.chaincode_id().name() + "~collection";
    const bool has_second = set.writes.size() == 2;
    if (set.writes.size() > 2 || (has_second && set.writes[1].key != key)) return false;
    if (invocation.collections() != (has_second ? set.writes[1].value : ByteView())) return false;
    GRAPEVINE_ASSIGN(const auto& stored, state_.Get(kLegacyNamespace, key));
    if (!invocation.is_upgrade() && stored) return false;
    if (invocation.arguments.size() <= 5) return true;
    CollectionConfigPackage collections;
    if (!Parse(invocation.collections(), collections)) return false;
    if (rules_.rules < Rules::kV1_2) return true;
    if (!AreGood(collections)) return false;
    if (!invocation.is_upgrade() || !stored) return true;
    CollectionConfigPackage before;
    if (!Parse(stored->value, before)) {
      return base::Fail(base::ErrorCode::kInvalid, "the collections in '{}' of lscc do not decode", key);
    }
    return Keeps(collections, before);
  }

  static bool AreGood(const CollectionConfigPackage& collections) {
    std::set<std::string> names;
    for (const auto& config : collections.config()) {
      const StaticCollectionConfig& collection = config.static_collection_config();
      if (!config.has_static_collection_config() || !ConsistsOf(collection.name(), "_-") ||
          !names.insert(collection.name()).second || collection.required_peer_count() < 0 ||
          collection.maximum_peer_count() < collection.required_peer_count()) {
        return false;
      }
      if (!IsDisjunction(collection.member_orgs_policy().signature_policy().rule())) return false;
    }
    return true;
  }

  // An upgrade neither drops a collection nor changes how long its data lives.
  static bool Keeps(const CollectionConfigPackage& collections, const CollectionConfigPackage& before) {
    std::map<std::string, std::uint64_t> lives;
    for (const auto& config : collections.config()) {
      lives[config.static_collection_config().name()] = config.static_collection_config().block_to_live();
    }
    return std::ranges::all_of(before.config(), [&](const auto& config) {
      const auto kept = lives.find(config.static_collection_config().name());
      return kept != lives.end() && kept->second == config.static_collection_config().block_to_live();
    });
  }

  const Transaction& transaction_;
  const TransactionSigners& signers_;
  DeploymentRules rules_;
  const state::StateReader& state_;
  PolicyResolver& policies_;
};

}  // namespace

Result<LegacyDeployment> ValidateDeployment(const Transaction& transaction, const TransactionSigners& signers,
                                            DeploymentRules rules, const state::StateReader& state,
                                            PolicyResolver& policies) {
  const auto invocation = ReadInvocation(transaction.proposal, rules.has_private_data);
  if (!invocation) return LegacyDeployment{};
  GRAPEVINE_ASSIGN(const auto& allowed,
                   DeploymentValidator(transaction, signers, rules, state, policies).Validate(*invocation));
  if (!allowed || !invocation->is_upgrade() || invocation->chaincode.type() != kGolang) {
    return LegacyDeployment{allowed, {}};
  }
  return LegacyDeployment{true, invocation->chaincode.chaincode_id().name()};
}

}  // namespace grapevine::validation
