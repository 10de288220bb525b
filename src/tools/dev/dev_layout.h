// Where the files of a development network are. What applications use lies where the plan says; all else lies below
// grapevine-dev. No function touches the disk.
#pragma once

#include <fmt/format.h>

#include <string>
#include <utility>
#include <vector>

#include "client/peer_client.h"
#include "dev/dev_plan.h"

namespace grapevine::tools {

struct DevLayout {
  std::string root;         // an absolute path without links
  bool is_project = false;  // the plan is a file's, which may be a stranger's: no link may lead a write out of the root

  std::string Organization(const DevOrganization& organization) const { return root + "/" + organization.folder; }
  std::string TlsRoot(const DevOrganization& organization) const {
    return fmt::format("{}/tlsca/tls{}", Organization(organization), organization.root_file());
  }
  std::string UserMsp(const DevOrganization& organization, const std::string& user) const {
    return fmt::format("{}/users/{}@{}/msp", Organization(organization), user, organization.domain());
  }
  // Returns the path without .json and .yaml.
  std::string ConnectionProfile(const DevOrganization& organization) const {
    return Organization(organization) + "/connection-" + organization.label();
  }
  // A project's own channel-artifacts belong to its scripts.
  std::string FirstBlock(const std::string& channel) const {
    return (is_project ? own() : root) + "/channel-artifacts/" + channel + ".block";
  }

  std::string own() const { return root + "/grapevine-dev"; }
  std::string plan_file() const { return own() + "/network.json"; }
  std::string builds() const { return own() + "/builds.json"; }
  // The file holds "?token=..." with the token of the web UI.
  std::string page_query() const { return own() + "/page-query"; }
  // A new chain begins with an empty folder here.
  std::string nodes() const { return own() + "/nodes"; }
  std::string Node(const std::string& name) const { return nodes() + "/" + name; }
  // These two are part of a saved state. No node has a name that begins with an underscore.
  std::string authorities() const { return nodes() + "/_authorities"; }
  std::string definitions() const { return nodes() + "/_definitions"; }
  std::string Log(const std::string& name) const { return own() + "/logs/" + name + ".log"; }
  std::string builder() const { return own() + "/builder"; }
  std::string Chaincode(const std::string& name) const { return own() + "/chaincodes/" + name; }
  std::string states() const { return own() + "/states"; }
};

// Returns "orderers", or "peers" if cryptogen would list the organisation's orderers among its peers.
std::string OrderersFolder(const DevOrganization& organization);

// Describes a user of an organisation, such as "User1", who calls a peer.
ClientProfile DevProfile(const DevLayout& layout, const DevPlan& plan, const DevNode& peer,
                         const DevOrganization& organization, const std::string& user);

// Returns the variables with which Fabric's command line, and the applications of Fabric's samples, act for an
// organisation (docs/reference/dev.md#variables). A FABRIC_CFG_PATH that the user has set for this process stays.
using DevVariables = std::vector<std::pair<std::string, std::string>>;
DevVariables VariablesOf(const DevLayout& layout, const DevPlan& plan, const DevOrganization& organization);
// Returns the variables of --run, which name a chaincode, too. They are those of the first organisation, unless that
// has no peer in any chaincode's channel.
DevVariables RunVariables(const DevLayout& layout, const DevPlan& plan);

}  // namespace grapevine::tools
