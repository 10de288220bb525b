#include "endorsement/collections.h"

#include <memory>

#include "chaincode/definition.h"
#include "common/policies.pb.h"
#include "endorsement/stored_values.h"
#include "validation/chaincode_definitions.h"
#include "validation/policy_resolver.h"

namespace grapevine::endorsement {

using base::ErrorCode;
using base::Fail;
using base::Result;
using protos::StaticCollectionConfig;
using validation::kImplicitCollectionPrefix;
using validation::kLifecycleNamespace;

StaticCollectionConfig ImplicitCollection(const std::string& organization, const std::string& own_organization,
                                          const ImplicitCollections& terms) {
  StaticCollectionConfig config;
  config.set_name(std::string(kImplicitCollectionPrefix) + organization);
  config.mutable_member_orgs_policy()->mutable_signature_policy()->ParseFromString(
      validation::MembersPolicy(1, {organization}));
  if (organization == own_organization) {
    config.set_required_peer_count(terms.required_peers);
    config.set_maximum_peer_count(terms.max_peers);
  }
  return config;
}

Result<void> Collections::Load() {
  if (defined_ != nullptr) return {};
  if (is_outdated_) {
    has_refused_ = true;
    return Fail(ErrorCode::kUnavailable, "the new definition of the collections of chaincode {} is not validated yet",
                chaincode_);
  }
  const auto get = [this](const std::string& key) { return ValueOf(simulation_.Get(kLifecycleNamespace, key)); };
  GRAPEVINE_ASSIGN(defined_, chaincode_ == kLifecycleNamespace ? validation::ShareCollections({})
                                                               : chaincode::ReadCollections(get, chaincode_));
  return {};
}

Result<void> Collections::CheckExists(const std::string& collection) {
  GRAPEVINE_TRY(Load());
  if (defined_->contains(collection)) return {};
  if (collection.starts_with(kImplicitCollectionPrefix) &&
      config_.application_organizations().contains(collection.substr(kImplicitCollectionPrefix.size()))) {
    return {};
  }
  return Fail(ErrorCode::kNotFound, "collection [{}] not defined in the collection config for chaincode [{}]",
              collection, chaincode_);
}

Result<Collections::Permission> Collections::PermissionOf(const std::string& collection, Signers signers) {
  if (const auto known = permissions_.find(collection); known != permissions_.end()) return known->second;
  GRAPEVINE_TRY(Load());
  const auto defined = defined_->find(collection);
  if (defined == defined_->end() && !collection.starts_with(kImplicitCollectionPrefix)) {
    return Fail(ErrorCode::kNotFound, "collection {}/{}/{} could not be found", config_.channel_id(), chaincode_,
                collection);
  }
  Permission permission;
  if (defined != defined_->end() && (defined->second.member_only_read || defined->second.member_only_write)) {
    // Borrowed for the moment.
    const msp::MspManagerPtr manager(std::shared_ptr<const void>(), &config_.msp_manager());
    GRAPEVINE_ASSIGN(const auto& policy,
                     msp::MakeSignaturePolicy(defined->second.member_policy, manager, msp::PolicyVersions::kAll));
    const bool is_member = policy->EvaluateSigners(signers).has_value();
    permission.read = is_member || !defined->second.member_only_read;
    permission.write = is_member || !defined->second.member_only_write;
  }
  permissions_[collection] = permission;
  return permission;
}

Result<void> Collections::Check(const std::string& collection, Signers signers, bool Permission::* what,
                                const char* name) {
  GRAPEVINE_ASSIGN(const auto& permission, PermissionOf(collection, signers));
  if (permission.*what) return {};
  return Fail(ErrorCode::kDenied,
              "tx creator does not have {} access permission on privatedata in chaincodeName:{} collectionName: {}",
              name, chaincode_, collection);
}

Result<void> Collections::CheckRead(const std::string& collection, Signers signers) {
  return Check(collection, signers, &Permission::read, "read");
}

Result<void> Collections::CheckWrite(const std::string& collection, Signers signers) {
  return Check(collection, signers, &Permission::write, "write");
}

}  // namespace grapevine::endorsement
