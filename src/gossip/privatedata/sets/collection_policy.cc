#include "privatedata/sets/collection_policy.h"

#include <algorithm>

#include "common/policies.pb.h"
#include "msp/msp_principal.pb.h"
#include "msp/policy.h"
#include "msp/serialized_identity.h"
#include "peer/collection.pb.h"
#include "validation/chaincode_definitions.h"
#include "validation/policy_resolver.h"
#include "wire/field_reader.h"

namespace grapevine::privatedata {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

std::string OrganizationOf(const ::common::MSPPrincipal& principal) {
  ::common::MSPRole role;
  ::common::OrganizationUnit unit;
  switch (principal.principal_classification()) {
    case ::common::MSPPrincipal::ROLE:
      return role.ParseFromString(principal.principal()) ? role.msp_identifier() : "";
    case ::common::MSPPrincipal::ORGANIZATION_UNIT:
      return unit.ParseFromString(principal.principal()) ? unit.msp_identifier() : "";
    case ::common::MSPPrincipal::IDENTITY:
      return msp::ParseSerializedIdentity(principal.principal()).value_or(msp::SerializedIdentity()).msp_id;
    default:
      return {};
  }
}

Result<::protos::StaticCollectionConfig> FindConfig(base::ByteView collection_configs, base::ByteView collection) {
  ::protos::CollectionConfigPackage package;
  if (!package.ParseFromArray(collection_configs.data(), static_cast<int>(collection_configs.size()))) {
    return Fail(ErrorCode::kInvalid, "the collection's configuration does not decode");
  }
  for (::protos::CollectionConfig& config : *package.mutable_config()) {
    if (config.static_collection_config().name() == collection) {
      return std::move(*config.mutable_static_collection_config());
    }
  }
  return Fail(ErrorCode::kInvalid, "the configuration has no member policy for collection '{}'", collection);
}

Result<std::string> PolicyOf(const ::protos::StaticCollectionConfig& config) {
  if (!config.member_orgs_policy().has_signature_policy()) {
    return Fail(ErrorCode::kInvalid, "the configuration has no member policy for collection '{}'", config.name());
  }
  std::string policy = config.member_orgs_policy().signature_policy().SerializeAsString();
  if (const auto usable = msp::MakeSignaturePolicy(policy, nullptr); !usable) {
    return base::Wrap(usable.error(), "the member policy of collection '{}'", config.name());
  }
  return policy;
}

}  // namespace

Result<std::string> MemberPolicy(base::ByteView collection_configs, base::ByteView collection) {
  const auto config = FindConfig(collection_configs, collection);
  return config ? PolicyOf(*config) : std::unexpected(config.error());
}

Result<void> CheckPrivateSet(base::ByteView rwset) {
  if (rwset.empty()) return Fail(ErrorCode::kInvalid, "the private read-write set is empty");
  wire::FieldReader reader(rwset);
  bool good = true;
  while (good && reader.Next()) {
    if (reader.field().type != wire::WireType::kBytes) continue;
    wire::FieldReader part(reader.field().bytes);  // a read, write or range
    while (part.Next()) {
    }
    good = !part.malformed();
  }
  if (good && !reader.malformed()) return {};
  return Fail(ErrorCode::kInvalid, "the private read-write set does not decode");
}

bool CollectionTerms::IsMember(const std::string& organization) const {
  return std::ranges::find(organizations, organization) != organizations.end();
}

Result<CollectionTerms> ReadCollection(base::ByteView collection_configs, base::ByteView collection) {
  const auto config = FindConfig(collection_configs, collection);
  auto policy = config ? PolicyOf(*config) : std::unexpected(config.error());
  if (!policy) return std::unexpected(policy.error());
  CollectionTerms terms{.member_policy = std::move(*policy),
                        .organizations = {},
                        .block_to_live = config->block_to_live(),
                        .member_only_read = config->member_only_read(),
                        .required_peers = static_cast<std::size_t>(std::max(config->required_peer_count(), 0)),
                        .max_peers = static_cast<std::size_t>(std::max(config->maximum_peer_count(), 0))};
  for (const auto& principal : config->member_orgs_policy().signature_policy().identities()) {
    std::string organization = OrganizationOf(principal);
    if (!organization.empty() && !terms.IsMember(organization)) terms.organizations.push_back(std::move(organization));
  }
  return terms;
}

std::optional<CollectionTerms> FindCollection(base::ByteView collection_configs, base::ByteView collection) {
  if (collection.starts_with(validation::kImplicitCollectionPrefix)) {
    const std::string owner(collection.substr(validation::kImplicitCollectionPrefix.size()));
    return CollectionTerms{.member_policy = validation::MembersPolicy(1, {owner}), .organizations = {owner}};
  }
  auto terms = ReadCollection(collection_configs, collection);
  if (!terms) return std::nullopt;
  return std::move(*terms);
}

std::vector<std::string> CollectionNames(base::ByteView collection_configs) {
  ::protos::CollectionConfigPackage package;
  package.ParseFromArray(collection_configs.data(), static_cast<int>(collection_configs.size()));
  std::vector<std::string> names;
  for (const ::protos::CollectionConfig& config : package.config()) {
    names.push_back(config.static_collection_config().name());
  }
  return names;
}

}  // namespace grapevine::privatedata
