// Chaincodes as a channel has defined them, in the state of a validated chain.
#pragma once

#include <cstdint>
#include <string>

#include "common/policies.pb.h"
#include "msp/msp_principal.pb.h"
#include "services/validated_chain.h"
#include "wire/field_writer.h"

namespace grapevine::services {

inline void WriteKey(ValidatedChain& chain, const std::string& name_space, const std::string& key,
                     const std::string& value) {
  state::BlockChanges changes;
  changes.updates[name_space].keys.Set(key, {{}, value, {}});
  chain.state.Apply(changes);
}

// `policy`: common.ApplicationPolicy. `collections`: protos.CollectionConfigPackage.
inline void DefineChaincode(ValidatedChain& chain, const std::string& name, std::uint64_t sequence,
                            const std::string& policy, const std::string& collections = {}) {
  const std::string fields = "namespaces/fields/" + name;
  const auto bytes = [](const std::string& content) { return wire::FieldWriter().Element(2, content).Take(); };
  const auto write = [&](const std::string& key, const std::string& value) {
    WriteKey(chain, "_lifecycle", key, value);
  };
  write("namespaces/metadata/" + name, wire::FieldWriter().Bytes(1, "ChaincodeDefinition").Take());
  write(fields + "/Sequence", wire::FieldWriter().Integer(1, sequence).Take());
  write(fields + "/ValidationInfo", bytes(wire::FieldWriter().Bytes(1, "vscc").Bytes(2, policy).Take()));
  write(fields + "/Collections", bytes(collections));
}

// An ApplicationPolicy that refers to one of the configuration.
inline std::string ReferenceTo(const std::string& path) { return wire::FieldWriter().Bytes(2, path).Take(); }

// So many of these organisations, by any member.
inline common::SignaturePolicyEnvelope MembersOf(const std::vector<std::string>& organizations, int needed = 1) {
  common::SignaturePolicyEnvelope policy;
  policy.mutable_rule()->mutable_n_out_of()->set_n(needed);
  for (const std::string& organization : organizations) {
    policy.mutable_rule()->mutable_n_out_of()->add_rules()->set_signed_by(policy.identities_size());
    common::MSPRole member;
    member.set_msp_identifier(organization);
    policy.add_identities()->set_principal(member.SerializeAsString());
  }
  return policy;
}
// As an ApplicationPolicy.
inline std::string SignedByMembersOf(const std::vector<std::string>& organizations, int needed = 1) {
  return wire::FieldWriter().Element(1, MembersOf(organizations, needed).SerializeAsString()).Take();
}

}  // namespace grapevine::services
