// Writes out endorsement policies, with what they refer to in a channel's configuration, and collects the roles that
// they name. It resolves them as validation::PolicyResolver does. One thread.
#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "common/configtx.pb.h"
#include "msp/channel_config.h"

namespace grapevine::tools {

// The first four functions return a printable text, such as "OR('Org1MSP.peer','Org2MSP.peer')".
class RequiredSigners {
 public:
  // `envelope` is the serialised common.ConfigEnvelope of `config`.
  RequiredSigners(msp::ChannelConfigPtr config, const std::string& envelope);

  std::string Signature(const std::string& policy);    // a serialised common.SignaturePolicyEnvelope
  std::string Application(const std::string& policy);  // a serialised common.ApplicationPolicy
  std::string Lifecycle();
  std::string ImplicitCollection(const std::string& msp_id);

  // Returns the roles in those policies that no endorser has, such as "Org2MSP.peer". If there is none, a policy needs
  // one role twice, and all are returned. Organisations outside the channel are left out.
  std::vector<std::string> Lacking(std::span<const msp::IdentityPtr> endorsers) const;

 private:
  std::string Reference(const std::string& path);
  std::string InGroup(const common::ConfigGroup& group, const std::string& path);

  msp::ChannelConfigPtr config_;
  common::ConfigEnvelope envelope_;
  std::map<std::string, std::string> roles_;  // by name, the serialised policy that asks only for the role
};

}  // namespace grapevine::tools
