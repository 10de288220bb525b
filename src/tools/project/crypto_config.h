// The input of Fabric's cryptogen, usually called crypto-config.yaml. Keys are case-sensitive, and unknown ones are
// ignored, as cryptogen does. Pure functions.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"

namespace grapevine::tools::project {

struct CryptogenOrganization {
  std::string domain;
  bool is_of_orderers = false;  // it stands in OrdererOrgs
  bool has_node_ous = false;
  std::vector<std::string> nodes;        // their common names
  std::vector<std::string> users;        // Admin, User1, ...
  std::vector<std::string> tls_names{};  // the SANS of all nodes, without those that every node gets
  std::string root_name{};               // empty: ca.DOMAIN
  bool has_own_subject = false;          // CA has Country, Province or the like
};

// kInvalid says "FILE:LINE: ...".
base::Result<std::vector<CryptogenOrganization>> ReadCryptoConfig(const std::string& text, const std::string& file);

}  // namespace grapevine::tools::project
