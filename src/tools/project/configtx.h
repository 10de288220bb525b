// Fabric's configtx.yaml, read as configtxgen 2.5 and 3.1 read it. Where only one of them accepts a form, it is
// accepted.
//
// Pure functions. Errors and warnings begin with "FILE:LINE: ". The limits are those of yaml_tree.h.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/executor.h"
#include "base/result.h"

namespace grapevine::tools::project {

// A rule is checked only when a channel uses it, as configtxgen does.
struct WrittenPolicy {
  std::string type;
  std::string rule;
  int line = 0;
};
using WrittenPolicies = std::map<std::string, WrittenPolicy>;

struct NodeAddress {
  std::string host;
  std::uint16_t port = 0;
  std::string msp_id{};    // only consenters of BFT have one
  std::string tls_file{};  // only consenters have one

  friend bool operator==(const NodeAddress&, const NodeAddress&) = default;
};

struct ConfigtxOrganization {
  std::string name;
  std::string id;
  std::string msp_dir;  // as written: relative to the file's folder, or absolute
  bool is_idemix = false;
  WrittenPolicies policies;
  std::vector<NodeAddress> anchor_peers;
  std::vector<NodeAddress> orderer_endpoints;
  int line = 0;
};

// The parts that /Channel, Application and Orderer have in common.
struct ProfileGroup {
  WrittenPolicies policies;
  std::set<std::string> capabilities;
  int line = 0;  // 0: the profile has no such section
};

struct ApplicationSection : ProfileGroup {
  std::vector<ConfigtxOrganization> organizations;
  std::map<std::string, std::string> acls;
};

struct OrdererSection : ProfileGroup {
  std::vector<ConfigtxOrganization> organizations;
  std::vector<NodeAddress> nodes;  // the consenters, then Addresses
  base::Duration batch_timeout = std::chrono::seconds(2);
  std::uint32_t max_message_count = 500;
  std::uint32_t absolute_max_bytes = 10 << 20;
  std::uint32_t preferred_max_bytes = 2 << 20;
  std::uint64_t max_channels = 0;
  bool has_addresses = false;
};

struct Profile : ProfileGroup {
  std::string name;
  std::string consortium;
  std::set<std::string> consortiums;  // those that a system channel's profile defines
  ApplicationSection application;
  OrdererSection orderer;
};

struct Configtx {
  std::string file;
  std::vector<ConfigtxOrganization> organizations;  // each ID of the file once, in order of appearance
  std::vector<Profile> profiles;
  std::vector<std::string> warnings;  // what configtxgen refuses, but does not matter to a development network
};

// `file` names the text in messages.
base::Result<Configtx> ReadConfigtx(const std::string& text, const std::string& file);

// Returns the profile for an application channel; an empty name means the first with application organisations. A
// profile without Orderer, as they were before Fabric 2.3, is completed from the system channel's.
base::Result<Profile> ChannelProfile(const Configtx& configtx, const std::string& name);

}  // namespace grapevine::tools::project
