#include "endorsement/definition_check.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>

#include "common/policies.pb.h"
#include "msp/msp_principal.pb.h"
#include "msp/policy.h"
#include "validation/system_chaincodes.h"
#include "wire/decode.h"

namespace grapevine::endorsement {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;
using protos::StaticCollectionConfig;

namespace {

bool IsAlphanumeric(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9'); }

bool HasOnly(ByteView text, ByteView others) {
  return !text.empty() && std::ranges::all_of(text, [&](char c) { return IsAlphanumeric(c) || others.contains(c); });
}

// Checks one identity that a member policy names.
Result<void> CheckMember(const std::string& collection, const ::common::MSPPrincipal& principal,
                         const msp::MspManager& members) {
  std::string organization;
  switch (principal.principal_classification()) {
    case ::common::MSPPrincipal::ROLE: {
      const auto role = wire::Decode<::common::MSPRole>(principal.principal());
      if (!role) {
        return base::Wrap(role.error(), "collection-name: {} -- cannot unmarshal identity bytes into MSPRole",
                          collection);
      }
      organization = role->msp_identifier();
      break;
    }
    case ::common::MSPPrincipal::ORGANIZATION_UNIT: {
      const auto unit = wire::Decode<::common::OrganizationUnit>(principal.principal());
      if (!unit) {
        return base::Wrap(unit.error(), "collection-name: {} -- cannot unmarshal identity bytes into OrganizationUnit",
                          collection);
      }
      organization = unit->msp_identifier();
      break;
    }
    case ::common::MSPPrincipal::IDENTITY:
      if (members.Deserialize(principal.principal())) return {};
      return Fail(ErrorCode::kInvalid, "collection-name: {} -- contains an identity that is not part of the channel",
                  collection);
    default:
      return Fail(ErrorCode::kInvalid, "collection-name: {} -- principal type {} is not supported", collection,
                  ::common::MSPPrincipal::Classification_Name(principal.principal_classification()));
  }
  if (members.Find(organization) != nullptr) return {};
  return Fail(ErrorCode::kInvalid, "collection-name: {} -- collection member '{}' is not part of the channel",
              collection, organization);
}

// Any of them is enough.
Result<void> CheckIsChoice(const ::common::SignaturePolicy& rule) {
  if (!rule.has_n_out_of()) return {};
  if (rule.n_out_of().n() != 1) {
    return Fail(ErrorCode::kInvalid, "signature policy is not an OR concatenation, NOutOf {}", rule.n_out_of().n());
  }
  for (const ::common::SignaturePolicy& sub_rule : rule.n_out_of().rules()) {
    GRAPEVINE_TRY(CheckIsChoice(sub_rule));
  }
  return {};
}

Result<void> CheckMembers(const StaticCollectionConfig& collection, const msp::MspManager& members) {
  const std::string& name = collection.name();
  if (!collection.has_member_orgs_policy()) {
    return Fail(ErrorCode::kInvalid, "collection member policy is not set for collection '{}'", name);
  }
  if (!collection.member_orgs_policy().has_signature_policy()) {
    return Fail(ErrorCode::kInvalid, "collection member org policy is empty for collection '{}'", name);
  }
  const ::common::SignaturePolicyEnvelope& policy = collection.member_orgs_policy().signature_policy();
  // The members are not asked for anything, so the pointer need not own them.
  const msp::MspManagerPtr manager(std::shared_ptr<const void>(), &members);
  const auto usable = msp::MakeSignaturePolicy(policy.SerializeAsString(), manager, msp::PolicyVersions::kAll);
  if (!usable) return base::Wrap(usable.error(), "invalid member org policy for collection '{}'", name);
  if (auto good = CheckIsChoice(policy.rule()); !good) {
    return base::Wrap(good.error(), "collection-name: {} -- error in member org policy", name);
  }
  for (const ::common::MSPPrincipal& principal : policy.identities()) {
    GRAPEVINE_TRY(CheckMember(name, principal, members));
  }
  return {};
}

Result<void> CheckCollection(const StaticCollectionConfig& collection, const msp::MspManager& members) {
  const std::string& name = collection.name();
  if (collection.maximum_peer_count() < collection.required_peer_count()) {
    return Fail(ErrorCode::kInvalid,
                "collection-name: {} -- maximum peer count ({}) cannot be less than the required peer count ({})", name,
                collection.maximum_peer_count(), collection.required_peer_count());
  }
  if (collection.required_peer_count() < 0) {
    return Fail(ErrorCode::kInvalid, "collection-name: {} -- requiredPeerCount ({}) cannot be less than zero", name,
                collection.required_peer_count());
  }
  return CheckMembers(collection, members);
}

}  // namespace

Result<void> CheckDefinition(const std::string& name, const std::string& version,
                             const protos::CollectionConfigPackage& collections, const msp::MspManager& members) {
  if (!validation::IsChaincodeName(name)) {
    return Fail(ErrorCode::kInvalid,
                "invalid chaincode name '{}'. Names can only consist of alphanumerics, '_', and '-' and can only begin "
                "with alphanumerics",
                name);
  }
  if (validation::FindSystemName(name).is_reserved) {
    return Fail(ErrorCode::kInvalid, "chaincode name '{}' is the name of a system chaincode", name);
  }
  if (!HasOnly(version, "_.+-")) {
    return Fail(ErrorCode::kInvalid,
                "invalid chaincode version '{}'. Versions can only consist of alphanumerics, '_', '-', '+', and '.'",
                version);
  }
  std::set<std::string> names;
  for (const protos::CollectionConfig& config : collections.config()) {
    if (!config.has_static_collection_config()) {
      return Fail(ErrorCode::kInvalid, "collection config contains unexpected payload type: <nil>");
    }
    const std::string& collection = config.static_collection_config().name();
    if (!HasOnly(collection, "_-") || collection.starts_with('_')) {
      return Fail(
          ErrorCode::kInvalid,
          "invalid collection name '{}'. Names can only consist of alphanumerics, '_', and '-' and cannot begin "
          "with '_'",
          collection);
    }
    if (!names.insert(collection).second) {
      return Fail(ErrorCode::kInvalid, "collection-name: {} -- found duplicate in collection configuration",
                  collection);
    }
    GRAPEVINE_TRY(CheckCollection(config.static_collection_config(), members));
  }
  return {};
}

Result<void> CheckCollectionsStay(const protos::CollectionConfigPackage& proposed,
                                  const protos::CollectionConfigPackage& committed) {
  if (committed.config().empty()) return {};
  if (proposed.config().empty()) {
    return Fail(ErrorCode::kInvalid, "the proposed collection config does not contain previously defined collections");
  }
  std::map<ByteView, std::uint64_t> lifetimes;
  for (const protos::CollectionConfig& config : proposed.config()) {
    lifetimes.try_emplace(config.static_collection_config().name(), config.static_collection_config().block_to_live());
  }
  for (const protos::CollectionConfig& config : committed.config()) {
    const StaticCollectionConfig& old = config.static_collection_config();
    const auto now = lifetimes.find(old.name());
    if (now == lifetimes.end()) {
      return Fail(ErrorCode::kInvalid, "existing collection [{}] missing in the proposed collection configuration",
                  old.name());
    }
    if (now->second != old.block_to_live()) {
      return Fail(ErrorCode::kInvalid, "the BlockToLive in an existing collection [{}] modified. Existing value [{}]",
                  old.name(), old.block_to_live());
    }
  }
  return {};
}

}  // namespace grapevine::endorsement
