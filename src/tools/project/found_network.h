// The network that `grapevine dev init` has found in a project: the content of grapevine-dev.yaml, with its comments.
//
// Plain values. Paths are relative to the project's folder, and a port of 0 is any free one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "project/enrollment.h"

namespace grapevine::tools::project {

// The readers refuse a count of nodes or users above this one.
inline constexpr std::size_t kMaxFoundCount = 200;

// Each note is a comment of its own; it begins with "TODO: " and has a remedy if the application will not work as it
// is, and with "GUESS: " or "GAP: " if it may explain a later surprise.
using Notes = std::vector<std::string>;

struct FoundNode {
  std::string name;
  std::uint16_t port = 0;
};

struct FoundCa {
  std::string name;
  std::uint16_t port = 0;
  bool has_tls = false;
  std::string admin = "admin:adminpw";
  std::string home{};
  std::optional<std::vector<std::string>> affiliations{};  // nothing: those of a new Fabric CA
  bool allows_removal = false;
  std::string host{};  // its key in connection profiles; empty: ca.DOMAIN
  std::int64_t max_enrollments = -1;
  SubjectParts subject{};                // of the root that the server would make; empty if it uses cryptogen's
  std::vector<Enrollment> identities{};  // those of its file, without the first one
  Notes notes{};
};

struct FoundOrganization {
  std::string msp_id;
  std::string folder;  // its last part is the domain
  std::string name{};  // its key in connection profiles, if that does not follow from the MSP id
  bool has_node_ous = true;
  std::string key_file = "priv_sk";
  std::vector<std::string> users{};
  std::vector<FoundNode> peers{};
  std::vector<FoundNode> orderers{};
  std::optional<FoundCa> ca{};
  std::string connection_profile{};
  Notes notes{};
  std::string later_file{};  // the configtx.yaml that defines it for adding to a channel, if it is in no profile
  std::vector<Enrollment> identities{};
  std::string root_name{};
  std::vector<std::string> tls_names{};
};

struct FoundChannel {
  std::string name;
  std::string profile{};
  std::vector<std::string> members{};
  std::vector<std::string> peers{};  // none: all peers of the members
  Notes notes{};
};

// A collection of Fablo, which only its members read and write.
struct FoundCollection {
  std::string name;
  std::string policy;
  std::size_t required_peers = 0;
  std::size_t max_peers = 0;
};

struct FoundCall {
  std::vector<std::string> arguments;  // the function first
  std::string msp_id{};
  std::string user{};
};

struct FoundChaincode {
  std::string name;
  std::string channel{};
  std::string path{};
  std::string version{};
  std::string policy{};
  std::string collections_file{};
  std::vector<FoundCollection> collections{};
  bool ignores_collections = false;  // The file in its folder must not be taken by default.
  std::vector<FoundCall> calls{};
  bool is_init_required = false;
  bool is_service = false;
  bool is_started = true;  // otherwise its lines are comments
  Notes notes{};
};

struct FoundCopy {
  std::string from;
  std::string to;
  bool is_made = false;  // A copy that would overwrite files of the project is only proposed, as a comment.
  std::string note{};
};

struct FoundNetwork {
  std::string source;    // the configtx.yaml or Fablo file; empty for the test network
  std::string configtx;  // empty without one
  std::string root;      // the folder with the network's Compose files and scripts
  bool has_tls = true;
  bool has_couchdb = false;
  std::vector<FoundOrganization> organizations;
  std::vector<FoundChannel> channels;
  std::vector<FoundChaincode> chaincodes;
  std::vector<FoundCopy> copies;
  std::vector<FoundCopy> profiles;  // Each `to` is a connection profile of the project, which needs renewing.
  Notes notes;
};

}  // namespace grapevine::tools::project
