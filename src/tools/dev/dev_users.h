// `grapevine dev user add`: what the command asks of the running network, and how the network makes the user.
#pragma once

#include <string>
#include <vector>

#include "dev/dev_authorities.h"

namespace grapevine::tools {

// The texts are as the developer has typed them; empty ones were left out.
struct DevUserRequest {
  std::string name{};
  std::string organization{};
  std::string type{};
  std::string affiliation{};
  std::vector<std::string> attributes{};  // NAME=VALUE
};

// Both fail with kInvalid, the first one if a text is not UTF-8.
base::Result<std::string> EncodeUserRequest(const DevUserRequest& request);
base::Result<DevUserRequest> DecodeUserRequest(const std::string& encoded);

// Registers or changes the user at the organisation's CA, writes the user's MSP folder, and
// returns lines for the developer. It blocks on the disk. kInvalid for a wrong request, and if the folder has a key
// that the network did not make.
base::Result<std::string> AddDevUser(const DevWorld& world, DevAuthorities& authorities, const DevUserRequest& request);

// Renews the certificates in the users' folders that the organisation's root has issued and that expire within 30 days.
// It blocks on the disk, and reports each user on the terminal.
base::Result<void> RenewDevUsers(const DevWorld& world, const DevOrganization& organization);

}  // namespace grapevine::tools
