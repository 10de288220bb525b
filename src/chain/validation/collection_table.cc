#include "validation/collection_table.h"

#include <algorithm>
#include <utility>

#include "base/worker_shared.h"
#include "common/policies.pb.h"
#include "msp/msp_principal.pb.h"
#include "msp/policy.h"
#include "msp/serialized_identity.h"
#include "validation/policy_resolver.h"
#include "validation/read_fields.h"

namespace grapevine::validation {

using base::ByteView;
using wire::Field;

namespace {

// When the shared packages exceed this size, those whose tables are not in use are forgotten.
constexpr std::size_t kMaxSharedPackageBytes = std::size_t{1} << 20;

struct SharedCollectionTables {
  CollectionTablePtr Add(ByteView package, CollectionTablePtr table) {
    if (bytes > kMaxSharedPackageBytes) {
      std::erase_if(by_package, [](const auto& entry) { return entry.second.use_count() == 1; });
      bytes = 0;
    }
    bytes += package.size();
    return by_package.emplace(package, std::move(table)).first->second;
  }

  std::map<std::string, CollectionTablePtr, std::less<>> by_package;
  std::size_t bytes = 0;  // This counts the packages since the last clean-up.
};

std::string OrganizationOfPrincipal(const ::common::MSPPrincipal& principal) {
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

void FindCollectionMembers(CollectionDefinition& collection) {
  ::common::SignaturePolicyEnvelope policy;
  collection.has_usable_policy =
      policy.ParseFromString(collection.member_policy) && msp::MakeSignaturePolicy(collection.member_policy, nullptr);
  for (const ::common::MSPPrincipal& principal : policy.identities()) {
    std::string organization = OrganizationOfPrincipal(principal);
    if (organization.empty() || collection.IsMember(organization)) continue;
    collection.organizations.push_back(std::move(organization));
  }
}

std::size_t PeerCountOf(const Field& field) {
  return static_cast<std::size_t>(std::max(static_cast<std::int32_t>(field.integer), 0));
}

bool ReadStaticCollection(ByteView message, ByteView& name, CollectionDefinition& collection) {
  return ReadFields(message, [&](const Field& field) {
    if (field.IsBytes(1)) return ReadText(field, name);
    if (field.IsBytes(2)) {
      return ReadFields(field.bytes, [&](const Field& policy) {
        if (policy.IsBytes(1)) collection.member_policy += policy.bytes;
        return !policy.IsBytes(1) || msp::IsSignaturePolicy(policy.bytes);
      });
    }
    if (field.IsVarint(3)) collection.required_peers = PeerCountOf(field);
    if (field.IsVarint(4)) collection.max_peers = PeerCountOf(field);
    if (field.IsVarint(5)) collection.block_to_live = field.integer;
    if (field.IsVarint(6)) collection.member_only_read = field.integer != 0;
    if (field.IsVarint(7)) collection.member_only_write = field.integer != 0;
    if (field.IsBytes(8)) collection.endorsement_policy += field.bytes;
    return !field.IsBytes(8) || IsApplicationPolicy(field.bytes);
  });
}

}  // namespace

bool CollectionDefinition::IsMember(const std::string& organization) const {
  return std::ranges::find(organizations, organization) != organizations.end();
}

std::optional<CollectionTable> ParseCollections(ByteView package) {
  CollectionTable collections;
  const bool read = ReadFields(package, [&](const Field& config) {
    if (!config.IsBytes(1)) return true;
    bool is_static = false;
    ByteView name;
    CollectionDefinition collection{.config = std::string(config.bytes)};
    const bool decodes = ReadFields(config.bytes, [&](const Field& field) {
      if (!field.IsBytes(1)) return true;
      is_static = true;
      return ReadStaticCollection(field.bytes, name, collection);
    });
    if (!decodes || !is_static) return decodes;
    FindCollectionMembers(collection);
    collections.try_emplace(std::string(name), std::move(collection));
    return true;
  });
  if (!read) return std::nullopt;
  return collections;
}

CollectionTablePtr ShareCollections(ByteView package) {
  // It is never destroyed, because workers may outlive the end of main.
  static auto* const kShared = new base::WorkerShared<SharedCollectionTables>();
  CollectionTablePtr known = kShared->Read([&](const SharedCollectionTables& tables) {
    const auto found = tables.by_package.find(package);
    return found == tables.by_package.end() ? nullptr : found->second;
  });
  if (known != nullptr) return known;
  auto parsed = ParseCollections(package);
  if (!parsed) return nullptr;
  const auto table = std::make_shared<const CollectionTable>(std::move(*parsed));
  return kShared->Change([&](SharedCollectionTables& tables) { return tables.Add(package, table); });
}

}  // namespace grapevine::validation
