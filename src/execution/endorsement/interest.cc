#include "endorsement/interest.h"

#include "common/policies.pb.h"
#include "wire/decode.h"

namespace grapevine::endorsement {

InterestBuilder::InterestBuilder(const std::vector<std::string>& namespaces) {
  for (const std::string& name : namespaces) {
    if (!IsSystemChaincode(name)) calls_[name];
  }
}

base::Result<void> InterestBuilder::AddWrite(const std::string& name_space, const std::string& collection,
                                             const std::optional<std::string>& policy) {
  if (policy) {
    const auto decoded = wire::Decode<::common::SignaturePolicyEnvelope>(*policy);
    if (!decoded) return base::Wrap(decoded.error(), "error unmarshalling SignaturePolicyEnvelope");
  }
  const auto found = calls_.find(name_space);
  if (found == calls_.end()) return {};
  Calls& calls = found->second;
  calls.is_written = true;
  if (policy) {
    calls.key_policies.push_back(*policy);
  } else if (collection.empty()) {
    calls.needs_policy = true;
  } else {
    calls.collections.try_emplace(collection, false);
  }
  return {};
}

void InterestBuilder::AddRead(const std::string& name_space, const std::string& collection) {
  const auto found = calls_.find(name_space);
  if (found != calls_.end()) found->second.collections[collection] = true;
}

protos::ChaincodeInterest InterestBuilder::Build() const {
  protos::ChaincodeInterest interest;
  for (const auto& [name, calls] : calls_) {
    const bool needs_policy = calls.needs_policy || !calls.is_written;
    if (needs_policy || !calls.key_policies.empty()) {
      protos::ChaincodeCall& call = *interest.add_chaincodes();
      call.set_name(name);
      for (const std::string& policy : calls.key_policies) call.add_key_policies(policy);
      call.set_disregard_namespace_policy(!needs_policy);
    }
    for (const auto& [collection, is_read] : calls.collections) {
      protos::ChaincodeCall& call = *interest.add_chaincodes();
      call.set_name(name);
      call.add_collection_names(collection);
      call.set_no_private_reads(!is_read);
    }
  }
  return interest;
}

}  // namespace grapevine::endorsement
