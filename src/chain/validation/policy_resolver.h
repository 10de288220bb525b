// Policies of chaincodes, collections and keys, made ready for use under one channel configuration.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/bytes.h"
#include "msp/channel_config.h"
#include "msp/policy.h"

namespace grapevine::validation {

// Whether it decodes as a common.ApplicationPolicy.
bool IsApplicationPolicy(base::ByteView policy);

// Returns the serialised common.SignaturePolicyEnvelope that members of `count` of these organisations satisfy. With
// one organisation it is the member policy of that organisation's implicit collection.
std::string MembersPolicy(std::size_t count, const std::vector<std::string>& msp_ids);

// Remembers what it has parsed. One thread. No policy that it returns is null: one that cannot be used denies
// everything.
class PolicyResolver {
 public:
  // `versions`: of signature policies that count.
  PolicyResolver(msp::ChannelConfigPtr config, msp::PolicyVersions versions)
      : config_(std::move(config)), versions_(versions) {}

  // A serialised common.ApplicationPolicy: a signature policy, or a reference to a policy of the configuration.
  msp::PolicyPtr Application(base::ByteView policy);
  // A serialised common.SignaturePolicyEnvelope.
  msp::PolicyPtr Signature(base::ByteView policy);
  // Returns the policy that any member of `count` of these organisations satisfies together.
  msp::PolicyPtr Members(std::size_t count, const std::vector<std::string>& msp_ids) {
    return Signature(MembersPolicy(count, msp_ids));
  }

  // Returns the policy for writing chaincode definitions.
  msp::PolicyPtr Lifecycle();
  // Returns the policy for writing the implicit collection of an organisation.
  msp::PolicyPtr ImplicitCollection(const std::string& msp_id);

 private:
  struct Hash {
    using is_transparent = void;
    std::size_t operator()(base::ByteView bytes) const { return std::hash<base::ByteView>()(bytes); }
  };
  using Known = std::unordered_map<std::string, msp::PolicyPtr, Hash, std::equal_to<>>;

  // Keys can have policies of their own: beyond this all are forgotten and parsed again.
  static constexpr std::size_t kMaxKnown = 10'000;

  static const msp::PolicyPtr& Remember(Known& known, base::ByteView policy, msp::PolicyPtr made);
  msp::PolicyPtr MakeApplication(base::ByteView policy);
  msp::PolicyPtr Reference(base::ByteView reference) const;

  msp::ChannelConfigPtr config_;
  msp::PolicyVersions versions_;
  Known application_;
  Known signature_;
};

}  // namespace grapevine::validation
