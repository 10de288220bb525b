// Policies over signatures (docs/protocol/identities.md#policies).
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "msp/msp_manager.h"

namespace grapevine::msp {

struct SignedData {
  base::Bytes data;
  base::Bytes identity;  // serialised msp.SerializedIdentity
  base::Bytes signature;
};

// Returns the real signers: identities that the manager knows and whose signature is right, each once, in order. Their
// validity is left to the principals. The result is the same for every policy of a channel.
std::vector<IdentityPtr> AcceptedSigners(const MspManager& manager, std::span<const SignedData> signatures);
// This overload deserialises through a function that caches the manager's results.
using DeserializeIdentity = std::function<base::Result<IdentityPtr>(const base::Bytes& identity)>;
std::vector<IdentityPtr> AcceptedSigners(const DeserializeIdentity& deserialize,
                                         std::span<const SignedData> signatures);

// Immutable: any thread may evaluate it.
class Policy {
 public:
  virtual ~Policy() = default;
  // kDenied with the reason if the signatures do not satisfy the policy.
  virtual base::Result<void> Evaluate(std::span<const SignedData> signatures) const = 0;
  // Evaluates the policy for signers that AcceptedSigners has found with the policy's own manager. Cheap.
  virtual base::Result<void> EvaluateSigners(std::span<const IdentityPtr> signers) const = 0;
};
using PolicyPtr = std::shared_ptr<const Policy>;

// The accepted versions of a common.SignaturePolicyEnvelope. Policies of chaincodes ignore the version.
enum class PolicyVersions { kZero, kAll };
// `envelope` is a serialised common.SignaturePolicyEnvelope, nested as deep as Go's library allows. kInvalid for a
// refused version, a missing rule, an index out of range or a negative threshold.
base::Result<PolicyPtr> MakeSignaturePolicy(base::ByteView envelope, MspManagerPtr manager,
                                            PolicyVersions versions = PolicyVersions::kZero);
// Makes a policy of a channel configuration. Only there may a threshold be negative, and then it is always reached, as
// in the releases of Fabric that load such a configuration.
base::Result<PolicyPtr> MakeConfiguredPolicy(base::ByteView envelope, MspManagerPtr manager);
// Returns whether the envelope decodes, and has a negative threshold.
bool HasNegativeThreshold(base::ByteView envelope);
// Whether it decodes at all.
bool IsSignaturePolicy(base::ByteView envelope);

enum class ImplicitMetaRule { kAny, kAll, kMajority };

// Denies everything: what stands for a policy that does not exist. `path` is for the message.
PolicyPtr MakeRejectingPolicy(std::string path);

// The policies of a configuration group, as plain data: what a common.ConfigGroup holds.
struct PolicyGroup {
  struct Definition {
    int type = 0;       // common.Policy.PolicyType
    std::string value;  // serialised common.SignaturePolicyEnvelope or common.ImplicitMetaPolicy
  };
  std::map<std::string, Definition> policies;
  std::map<std::string, PolicyGroup> groups;
};

// All policies of a channel configuration by path, as "/Channel/Application/Readers". Immutable.
class PolicyTree {
 public:
  // `channel` is the root group. kInvalid, naming the path, if any policy has an unknown type or a malformed body.
  static base::Result<std::shared_ptr<const PolicyTree>> Create(const PolicyGroup& channel, MspManagerPtr manager);

  // Never null: a path without a policy gives one that denies everything.
  PolicyPtr Get(const std::string& path) const;
  bool Has(const std::string& path) const { return policies_.contains(path); }
  const MspManager& manager() const { return *manager_; }

 private:
  PolicyTree(std::map<std::string, PolicyPtr> policies, MspManagerPtr manager)
      : policies_(std::move(policies)), manager_(std::move(manager)) {}

  std::map<std::string, PolicyPtr> policies_;
  MspManagerPtr manager_;
};
using PolicyTreePtr = std::shared_ptr<const PolicyTree>;

}  // namespace grapevine::msp
