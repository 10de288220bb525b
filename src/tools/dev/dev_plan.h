// The plan of a development network: its organisations, nodes, channels and chaincodes. It is a plain value that comes
// from the command line or from grapevine-dev.yaml, and DevNetwork starts what it describes. The functions here have no
// side effects and may be called on any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "project/enrollment.h"

namespace grapevine::tools {

inline constexpr std::size_t kMaxDevOrganizations = 100;
inline constexpr std::size_t kMaxDevNodes = 200;  // applies to peers and to orderers separately
inline constexpr std::size_t kMaxDevChannels = 100;
inline constexpr char kDevAdmin[] = "Admin";
inline constexpr char kEveryAddress[] = "0.0.0.0";

// Port 0 in these types means any free port. Folders are relative to the network's folder.

// The certificate authority of an organisation.
struct DevAuthority {
  std::string name{};  // what clients send as `caname`; it may be empty
  std::string host{};  // its key in connection profiles, and a name in its TLS certificate
  std::uint16_t port = 0;
  bool has_tls = true;
  std::string admin = "admin:adminpw";  // id and secret of its first identity
  std::string home{};                   // the folder for ca-cert.pem and tls-cert.pem, or empty for none
  // These are full paths, and each comes after its parent.
  std::vector<std::string> affiliations = {"org1", "org1.department1", "org1.department2", "org2", "org2.department1"};
  bool allows_removal = false;
  std::int64_t max_enrollments = -1;
  project::SubjectParts subject{};  // the subject of the organisation's root; if empty, as cryptogen's
  // These give the "FILE:LINE" of the key, or of the entry that lacks it, for messages. They are empty if the plan is
  // not from a file.
  std::string name_place{};
  std::string affiliations_place{};
};

struct DevOrganization {
  std::string msp_id{};
  std::string name{};    // in connection profiles
  std::string folder{};  // holds its keys; the last part of the path is its domain
  bool has_node_ous = true;
  std::string key_file = "priv_sk";
  std::vector<std::string> users = {kDevAdmin};  // the administrator first
  // This is the path, without .json or .yaml, of an additional connection profile for the whole network.
  std::string connection_profile{};
  std::optional<DevAuthority> ca{};
  // These are users that get a certificate like one from Fabric CA, and further registered ids.
  std::vector<project::Enrollment> identities{};
  std::string root_name{};
  std::vector<std::string> tls_names{};
  // This is a hash of the settings that affect the certificates in a channel's configuration. It is empty if all have
  // their defaults.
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
  std::string profile{};               // a profile in the plan's configtx.yaml; if empty, default policies apply
  std::vector<std::string> members{};  // MSP ids
  std::vector<std::string> peers{};    // names
  std::string place{};                 // "FILE:LINE", for messages
};

// A transaction that is submitted once on a new chain.
struct DevCall {
  std::vector<std::string> arguments{};  // the function first
  std::string msp_id{};                  // if empty, the organisation of the channel's first peer
  std::string user{};                    // if empty, the organisation's default user
};

// A chaincode on one channel. Definitions with the same name have the same source.
struct DevDefinition {
  std::string name{};
  std::string channel{};
  std::string source{};                 // a folder or program; if empty, the developer starts the chaincode
  std::string version{};                // if empty, the version that the channel has
  std::optional<std::string> policy{};  // a serialised common.ApplicationPolicy
  std::string collections_file{};
  std::optional<std::string> collections{};  // instead of a file: a serialised protos.CollectionConfigPackage
  bool is_init_required = false;
  bool is_debugged = false;
  std::vector<DevCall> calls{};
  std::string place{};  // "FILE:LINE" or the option, for messages

  bool is_service = false;              // It is deployed as a service, so Fabric does not build it.
  std::vector<std::string> accepted{};  // findings of --check to accept, as KIND, KIND:FUNCTION or KIND:FILE:LINE
};

struct DevCopy {
  std::string from{};
  std::string to{};
  std::string place{};
};

// The place in a real chain at which a fork begins.
struct DevFork {
  std::string peer{};  // its address
  std::string channel{};
  std::uint64_t block = 0;  // This is the last block whose changes the fork has.
  bool has_private_data = false;
};

// A complete plan has at least one peer, orderer and channel. Each channel has a peer, and every name that it uses
// refers to something in the plan.
struct DevPlan {
  std::vector<DevOrganization> organizations{};
  std::vector<DevNode> peers{};
  std::vector<DevNode> orderers{};  // all have keys, but only the first one runs
  std::uint16_t orderer_admin_port = 0;
  std::vector<DevChannel> channels{};
  std::vector<DevDefinition> chaincodes{};
  std::vector<DevCopy> copies{};
  std::vector<DevCopy> profiles{};  // Each `to` is a connection profile of the project that is kept up to date.
  std::string chaincodes_place{};   // "FILE:LINE" of that key, or "FILE"; empty if the plan is not from a file
  bool has_tls = true;
  bool has_couchdb_rules = false;
  std::string configtx{};       // the path of the project's configtx.yaml, or empty
  std::string configtx_hash{};  // the hash of that file when the chain was created
  std::string snapshot_hash{};  // the hash of the snapshot or forked block that the chain starts from, or empty
  std::optional<DevFork> fork{};

  std::string listen_address = "127.0.0.1";
  std::vector<std::string> hosts{};  // TLS certificates have all of these, and the first one is announced.
  std::string keys_folder{};         // It gets links to the organisations' folders, and may be anywhere.
  std::string after_start{};         // The shell runs this when the network is ready.

  bool is_exposed() const { return listen_address != "127.0.0.1"; }
  std::string local_host() const {
    return is_exposed() && listen_address != kEveryAddress ? listen_address : "localhost";
  }
  std::string announced_host() const { return hosts.empty() ? local_host() : hosts.front(); }
  // These return a port's address for its server, for clients on this machine, and for discovery and profiles.
  std::string Listening(std::uint16_t port) const { return listen_address + ":" + std::to_string(port); }
  std::string Address(std::uint16_t port) const { return local_host() + ":" + std::to_string(port); }
  std::string Announced(std::uint16_t port) const { return announced_host() + ":" + std::to_string(port); }
  // Returns the URL of a peer's web UI.
  std::string Page(const DevNode& peer) const;

  const DevNode& orderer() const { return orderers.front(); }
  // These three require that the plan contains the given name.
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

// Finds an organisation by its MSP id, by its name, or as "Org2" for the second one that has peers, ignoring case. An
// empty name finds the organisation of the first channel's first peer. The error is kNotFound, and lists the MSP ids.
base::Result<const DevOrganization*> FindDevOrganization(const DevPlan& plan, const std::string& name);

// Returns whether a text can be an MSP id, a host name or a user name. Such names become part of paths and
// certificates.
bool IsDevName(const std::string& text);
inline constexpr char kDevNameRule[] = "up to 100 letters, digits, . - and _, with a letter or digit in front";
inline constexpr char kChannelNameRule[] =
    "the name of a channel begins with a small letter, and has small letters, digits, . and -";

}  // namespace grapevine::tools
