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

Result<CollectionTerms> TermsOfConfig(const ::protos::StaticCollectionConfig& config) {
  auto policy = PolicyOf(config);
  if (!policy) return std::unexpected(policy.error());
  CollectionTerms terms{.member_policy = std::move(*policy),
                        .organizations = {},
                        .block_to_live = config.block_to_live(),
                        .member_only_read = config.member_only_read(),
                        .required_peers = static_cast<std::size_t>(std::max(config.required_peer_count(), 0)),
                        .max_peers = static_cast<std::size_t>(std::max(config.maximum_peer_count(), 0))};
  for (const auto& principal : config.member_orgs_policy().signature_policy().identities()) {
    std::string organization = OrganizationOf(principal);
    if (!organization.empty() && !terms.IsMember(organization)) terms.organizations.push_back(std::move(organization));
  }
  return terms;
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
  return config ? TermsOfConfig(*config) : std::unexpected(config.error());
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

CollectionTable::CollectionTable(base::ByteView collection_configs) {
  const auto package = std::make_shared<::protos::CollectionConfigPackage>();
  if (!package->ParseFromArray(collection_configs.data(), static_cast<int>(collection_configs.size())))
    package->Clear();
  for (const ::protos::CollectionConfig& config : package->config()) {
    configs_.try_emplace(config.static_collection_config().name(), &config.static_collection_config());
  }
  package_ = package;
}

std::vector<std::string> CollectionTable::Names() const {
  std::vector<std::string> names;
  for (const ::protos::CollectionConfig& config : package_->config()) {
    names.push_back(config.static_collection_config().name());
  }
  return names;
}

const std::optional<CollectionTerms>& CollectionTable::Find(const std::string& collection) {
  const auto [known, is_new] = terms_.try_emplace(collection);
  if (!is_new) return known->second;
  if (collection.starts_with(validation::kImplicitCollectionPrefix)) {
    known->second = FindCollection({}, collection);
  } else if (const auto config = configs_.find(collection); config != configs_.end()) {
    if (auto terms = TermsOfConfig(*config->second)) known->second = std::move(*terms);
  }
  return known->second;
}

}  // namespace grapevine::privatedata
