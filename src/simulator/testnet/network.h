// The organisations of a test network with all their keys and certificates: what cryptogen generates, but in memory and
// from a seed. Construct a Network, then take identities from it, or get their files from CryptoTree. These are plain
// values, and nothing here touches the disk.
//
// Equal configurations give identical networks, including the signatures. The keys are derived from the seed, so they
// must never be used in production.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/executor.h"
#include "testnet/certificate.h"
#include "testnet/ec_key.h"

namespace grapevine::testnet {

// The NodeOU of an identity.
enum class Role { kPeer, kOrderer, kAdmin, kClient };

const char* ToString(Role role);

struct NetworkConfig {
  std::uint64_t seed = 1;
  // These give the start and the length of every certificate's validity.
  base::WallTime not_before = std::chrono::sys_days(std::chrono::January / 1 / 2025);
  base::Duration lifetime = std::chrono::hours(24 * 365 * 20);
  std::string domain = "example.com";  // the orderers' domain; organisation N has orgN.example.com
  std::size_t organizations = 2;       // those with peers: Org1MSP, Org2MSP, ...
  std::size_t peers = 2;               // per organisation
  std::size_t users = 1;               // per organisation, besides the admin
  std::size_t orderers = 1;            // all in OrdererMSP
  std::vector<std::string> msp_ids{};  // replace the first of the names Org1MSP, Org2MSP, ...
};

// A certificate authority, either for identities or for TLS.
struct Authority {
  Issuer issuer;
  std::string certificate;  // PEM
};

// An identity and its TLS certificate, which is valid for both servers and clients.
struct Member {
  std::string name;  // "peer0.org1.example.com", "Admin@org1.example.com"
  Role role = Role::kPeer;
  std::string msp_id;
  std::string serial;  // the certificate's serial number, big-endian
  EcKey key;
  std::string certificate;  // PEM
  EcKey tls_key;
  std::string tls_certificate;  // PEM

  // Returns the serialised msp.SerializedIdentity.
  base::Bytes SerializedIdentity() const;
};

struct Organization {
  std::string domain;
  std::string msp_id;
  bool of_orderers = false;
  Authority ca;
  Authority tls_ca;
  std::vector<Member> nodes;             // peers or orderers
  std::vector<Member> users;             // Admin first, then User1, User2, ...
  bool has_node_ous = true;              // If false, certificates name no role and the MSP lists its admin.
  std::string root_name{};               // The roots' files are NAME-cert.pem and tlsNAME-cert.pem; empty: ca.DOMAIN.
  std::vector<std::string> tls_names{};  // further hosts and addresses in the TLS certificates of nodes

  const Member& admin() const { return users.front(); }
};

// Says which certificates an organisation has.
struct OrganizationShape {
  std::string domain;
  std::string msp_id;
  std::vector<std::string> peers{};  // host names
  std::vector<std::string> orderers{};
  std::vector<std::string> users{};  // besides Admin, and without the domain: "User1"
  bool has_node_ous = true;
  bool has_one_root = false;   // the root for identities signs TLS certificates, too, as with a Fabric CA
  std::string root_subject{};  // DER; empty: cryptogen's. The root's key does not depend on it.
  std::string root_name{};
  std::vector<std::string> tls_names{};
};

// These use only the seed and the validity period of `config`. A member's keys are derived from the seed and its name.
Organization MakeOrganization(const NetworkConfig& config, const OrganizationShape& shape);
Member IssueMember(const NetworkConfig& config, const Organization& organization, Role role, const std::string& name);

class Network {
 public:
  explicit Network(NetworkConfig config);

  const NetworkConfig& config() const { return config_; }
  // Returns the organisations that have peers, in order of number.
  const std::vector<Organization>& organizations() const { return organizations_; }
  const Organization& orderer_organization() const { return orderers_; }
  // peer(0, 1) is peer1.org1.
  const Member& peer(std::size_t organization, std::size_t index) const {
    return organizations_[organization].nodes[index];
  }

  // Issues a further identity for an organisation of this network. `name` must differ from those of its other members.
  Member Issue(const Organization& organization, Role role, const std::string& name) const {
    return IssueMember(config_, organization, role, name);
  }

 private:
  NetworkConfig config_;
  std::vector<Organization> organizations_;
  Organization orderers_;
};

// The files of an MSP folder, as subfolder -> file name -> content. config.yaml is in the subfolder "".
using MspFolder = std::map<std::string, std::map<std::string, std::string>>;
// Returns a member's MSP folder with its key, as msp::LoadLocalMsp takes it.
MspFolder LocalMspFolder(const Organization& organization, const Member& member);

// Returns the files of cryptogen's output, as path -> content: "peerOrganizations/org1.example.com/peers/..." with CAs,
// MSP folders and TLS files. The names of private keys end in "_sk" or ".key".
std::map<std::string, std::string> CryptoTree(const Network& network);
// Returns the files of one organisation, by their paths below its folder. Its orderers lie in `orderers_folder`.
std::map<std::string, std::string> OrganizationTree(const Organization& organization,
                                                    const std::string& orderers_folder);

}  // namespace grapevine::testnet
