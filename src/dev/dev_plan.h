// What a development network consists of: organisations, nodes, channels and chaincodes. It is a plain value, which
// comes from the command line or from grapevine-dev.yaml. Pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "project/enrollment.h"

namespace grapevine::app {

inline constexpr std::size_t kMaxDevOrganizations = 100;
inline constexpr std::size_t kMaxDevNodes = 200;  // peers, and likewise orderers
inline constexpr std::size_t kMaxDevChannels = 100;
inline constexpr char kDevAdmin[] = "Admin";

// A port 0 in these types means any free one, and a folder is relative to that of the network.

// The certificate authority of an organisation.
struct DevAuthority {
  std::string name{};  // what clients send as `caname`; it may be empty
  std::string host{};  // its key in connection profiles, and a name in its TLS certificate
  std::uint16_t port = 0;
  bool has_tls = true;
  std::string admin = "admin:adminpw";  // id and secret of its first identity
  std::string home{};                   // gets ca-cert.pem and tls-cert.pem; empty: there is none
  // Full paths, each behind its parent.
  std::vector<std::string> affiliations = {"org1", "org1.department1", "org1.department2", "org2", "org2.department1"};
  bool allows_removal = false;
  std::int64_t max_enrollments = -1;
  project::SubjectParts subject{};  // of the organisation's root; empty: cryptogen's
  // These two are "FILE:LINE" of the key, or of the entry that lacks it. They are empty without a file.
  std::string name_place{};
  std::string affiliations_place{};
};

struct DevOrganization {
  std::string msp_id{};
  std::string name{};    // in connection profiles
  std::string folder{};  // has its keys; the last part is its domain
  bool has_node_ous = true;
  std::string key_file = "priv_sk";
  std::vector<std::string> users = {kDevAdmin};  // the administrator first
  std::string connection_profile{};              // a further profile, of the whole network; without .json and .yaml
  std::optional<DevAuthority> ca{};
  std::vector<project::Enrollment> identities{};  // users with a certificate like Fabric CA's, and further ids
  std::string root_name{};
  std::vector<std::string> tls_names{};
  // A hash of the settings that change certificates in a channel's configuration; empty if all have their defaults.
  std::string certificates_hash{};

  std::string domain() const { return folder.substr(folder.rfind('/') + 1); }
  std::string root_file() const { return (root_name.empty() ? "ca." + domain() : root_name) + "-cert.pem"; }
  std::string label() const { return domain().substr(0, domain().find('.')); }
  // Returns the user that applications act as.
  const std::string& default_user() const { return users[users.size() > 1 ? 1 : 0]; }
};

// A peer or an orderer.
struct DevNode {
  std::string name{};
  std::string msp_id{};
  std::uint16_t port = 0;
  std::uint16_t chaincode_port = 0;  // only peers have these two
  std::uint16_t operations_port = 0;
};

struct DevChannel {
  std::string name{};
  std::string profile{};               // in the plan's configtx.yaml; empty: the default policies
  std::vector<std::string> members{};  // MSP ids
  std::vector<std::string> peers{};    // names
  std::string place{};                 // "FILE:LINE", for messages
};

// A transaction that is submitted once on a new chain.
struct DevCall {
  std::vector<std::string> arguments{};  // the function first
  std::string msp_id{};                  // empty: the organisation of the channel's first peer
  std::string user{};                    // empty: its default user
};

// A chaincode on one channel. Definitions with the same name have the same source.
struct DevDefinition {
  std::string name{};
  std::string channel{};
  std::string source{};                 // a folder or program; empty: the developer starts the chaincode
  std::string version{};                // empty: as the channel has it
  std::optional<std::string> policy{};  // a serialised common.ApplicationPolicy
  std::string collections_file{};
  std::optional<std::string> collections{};  // instead of a file: a serialised protos.CollectionConfigPackage
  bool is_init_required = false;
  bool is_debugged = false;
  std::vector<DevCall> calls{};
  std::string place{};  // "FILE:LINE" or the option, for messages

  bool is_service = false;              // It is deployed as a service, so Fabric does not build it.
  std::vector<std::string> accepted{};  // findings, as KIND or KIND:FUNCTION
};

struct DevCopy {
  std::string from{};
  std::string to{};
  std::string place{};
};

// A complete plan has a peer, an orderer and a channel, each channel has a peer, and all names refer to something.
struct DevPlan {
  std::vector<DevOrganization> organizations{};
  std::vector<DevNode> peers{};
  std::vector<DevNode> orderers{};  // all have keys, but only the first one runs
  std::uint16_t orderer_admin_port = 0;
  std::vector<DevChannel> channels{};
  std::vector<DevDefinition> chaincodes{};
  std::vector<DevCopy> copies{};
  std::vector<DevCopy> profiles{};  // Each `to` is a connection profile of the project, which is renewed.
  std::string chaincodes_place{};   // "FILE:LINE" of that key, or "FILE"; empty if the plan is not from a file
  bool has_tls = true;
  bool has_couchdb_rules = false;
  std::string configtx{};       // the path of the project's configtx.yaml; empty: there is none
  std::string configtx_hash{};  // of that file when the chain began
  std::string snapshot_hash{};  // of the snapshot with which the chain begins; empty: it has genesis blocks

  const DevNode& orderer() const { return orderers.front(); }
  // The precondition of these three is that the plan has what is named.
  const DevOrganization& organization(const std::string& msp_id) const;
  const DevChannel& channel(const std::string& name) const;
  std::size_t PeerIndex(const std::string& name) const;
  // Returns the peer that an organisation's users call: its first one in the channel, else the channel's first one.
  const DevNode& PeerFor(const std::string& msp_id, const DevChannel& in) const;
  // Returns the first channel in which the organisation has a peer, else the first channel.
  const DevChannel& ChannelFor(const std::string& msp_id) const;
};

// Returns the plan of fabric-samples' test network, with an organisation orgN.example.com for each MSP id, and with all
// of them in all channels.
DevPlan TestNetworkPlan(const std::vector<std::string>& msp_ids, const std::vector<std::string>& channels);

// Adds the test network's ordering organisation, with its node and its certificate authority.
void AddTestNetworkOrderer(DevPlan& plan);

// Finds an organisation, in any case: by its MSP id, by its name, or as "Org2" for the second one with peers. An empty
// name finds that of the first channel's first peer. kNotFound lists the MSP ids.
base::Result<const DevOrganization*> FindDevOrganization(const DevPlan& plan, const std::string& name);

// Says whether a text can be an MSP id, a host name or the name of a user: it becomes part of paths and certificates.
bool IsDevName(const std::string& text);
inline constexpr char kDevNameRule[] = "up to 100 letters, digits, . - and _, with a letter or digit in front";
inline constexpr char kChannelNameRule[] =
    "the name of a channel begins with a small letter, and has small letters, digits, . and -";

// Returns "localhost:PORT", under which clients and nodes reach a port of the network.
std::string DevAddress(std::uint16_t port);

}  // namespace grapevine::app
