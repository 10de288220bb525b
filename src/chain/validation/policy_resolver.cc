#include "validation/policy_resolver.h"

#include <optional>
#include <utility>

#include "msp/default_policies.h"
#include "validation/read_fields.h"

namespace grapevine::validation {
namespace {

using base::ByteView;
using msp::PolicyPtr;

constexpr ByteView kChannelPath = "/Channel";
constexpr char kLifecyclePath[] = "/Channel/Application/LifecycleEndorsement";

// Two serialised messages one behind the other are their union: that is how a repeated part is merged.
struct ApplicationPolicy {
  std::optional<std::string> signature_policy;
  std::optional<ByteView> reference;
};

bool ReadApplicationPolicy(ByteView message, ApplicationPolicy& policy) {
  return ReadFields(message, [&](const wire::Field& field) {
    if (field.IsBytes(1)) {
      policy.reference.reset();
      if (!policy.signature_policy) policy.signature_policy.emplace();
      policy.signature_policy->append(field.bytes);
      return msp::IsSignaturePolicy(field.bytes);
    }
    if (!field.IsBytes(2)) return true;
    policy.signature_policy.reset();
    return ReadText(field, policy.reference.emplace());
  });
}

}  // namespace

bool IsApplicationPolicy(ByteView policy) {
  ApplicationPolicy parsed;
  return ReadApplicationPolicy(policy, parsed);
}

const PolicyPtr& PolicyResolver::Remember(Known& known, ByteView policy, PolicyPtr made) {
  if (known.size() >= kMaxKnown) known.clear();
  return known.insert_or_assign(std::string(policy), std::move(made)).first->second;
}

PolicyPtr PolicyResolver::Application(ByteView policy) {
  if (const auto known = application_.find(policy); known != application_.end()) return known->second;
  return Remember(application_, policy, MakeApplication(policy));
}

PolicyPtr PolicyResolver::MakeApplication(ByteView policy) {
  ApplicationPolicy parsed;
  if (!ReadApplicationPolicy(policy, parsed)) return msp::MakeRejectingPolicy("that decodes");
  if (parsed.signature_policy) return Signature(*parsed.signature_policy);
  if (parsed.reference) return Reference(*parsed.reference);
  return msp::MakeRejectingPolicy("at all");
}

PolicyPtr PolicyResolver::Signature(ByteView policy) {
  if (const auto known = signature_.find(policy); known != signature_.end()) return known->second;
  const msp::MspManagerPtr manager(config_, &config_->msp_manager());
  auto made = msp::MakeSignaturePolicy(policy, manager, versions_);
  return Remember(signature_, policy,
                  made ? std::move(*made) : msp::MakeRejectingPolicy("that can be used: " + made.error().message));
}

PolicyPtr PolicyResolver::Reference(ByteView reference) const {
  if (reference == kChannelPath) return msp::MakeRejectingPolicy(std::string(reference));
  // Any character may separate the channel's path from the rest.
  const ByteView relative = reference.substr(reference.starts_with(kChannelPath) ? kChannelPath.size() + 1 : 0);
  return config_->policies().Get(std::string(kChannelPath) + "/" + std::string(relative));
}

std::string MembersPolicy(std::size_t count, const std::vector<std::string>& msp_ids) {
  return msp::EncodeMembersPolicy(count, msp_ids);
}

PolicyPtr PolicyResolver::Lifecycle() {
  if (config_->policies().Has(kLifecyclePath)) return config_->policies().Get(kLifecyclePath);
  return config_->policies().Get(std::string(kChannelPath) + "/" + msp::kDefaultLifecyclePolicy);
}

PolicyPtr PolicyResolver::ImplicitCollection(const std::string& msp_id) {
  const auto organization = config_->application_organizations().find(msp_id);
  if (organization == config_->application_organizations().end()) {
    return msp::MakeRejectingPolicy("of organisation " + msp_id);
  }
  const std::string path = "/Channel/Application/" + organization->second.group + "/Endorsement";
  return config_->policies().Has(path) ? config_->policies().Get(path) : Members(1, {msp_id});
}

}  // namespace grapevine::validation
