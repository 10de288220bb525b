// Fabric's peers, orderers and certificate authorities among the services of Compose files. Pure functions.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "project/compose.h"
#include "project/found_network.h"
#include "project/project_files.h"

namespace grapevine::tools::project {

struct ComposeNode {
  FoundNode node;  // with the host's port
  std::string msp_id;
  bool is_orderer = false;
  std::optional<bool> has_tls{};  // nothing: the service does not say
  bool has_couchdb = false;
};

// Returns nothing if the service is neither a peer nor an orderer. Variables win over a mounted core.yaml or
// orderer.yaml.
std::optional<ComposeNode> NodeOf(const ComposeService& service, const ProjectFiles& files);

bool IsCaService(const ComposeService& service);
// Returns the CA's settings. Options win over variables, and these over the fabric-ca-server-config.yaml in its home.
// kInvalid names a line of that file.
base::Result<FoundCa> CaOf(const ComposeService& service, const ProjectFiles& files);

// Returns the organisation whose keys the CA mounts, else the one that it is named after; null if there is none.
FoundOrganization* OwnerOfCa(const ComposeService& service, const FoundCa& ca,
                             std::vector<FoundOrganization>& organizations);

}  // namespace grapevine::tools::project
