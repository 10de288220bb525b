// Adds and removes a channel's organisations, and edits their MSPs. Pure functions; their errors are kInvalid.
//
// An MSP that is in both the application's and the orderers' group changes in both. Only certificates and revocation
// lists are taken from a file, so a private key beside them never enters the configuration. Removing what the channel
// lacks is an error only if it has something with nearly that name.
#pragma once

#include <string>
#include <vector>

#include "msp/msp_folder.h"
#include "reconfig/config_parts.h"

namespace grapevine::tools::reconfig {

// Returns the definition of the folder's MSP. The files that it skips become notes of the draft.
base::Result<::msp::FabricMSPConfig> ReadPublicMsp(Draft& draft, const msp::MspFolder& folder,
                                                   const std::string& msp_id);
// Drops the signing identity, and everything but the first certificate of each text. A bundle of TLS CAs is split into
// one entry for each.
base::Result<void> KeepPublicParts(::msp::FabricMSPConfig& definition);

// Returns an organisation's group with the policies that Fabric's test network has.
base::Result<ConfigGroup> MakeOrganization(const ::msp::FabricMSPConfig& definition, bool is_orderer);
// `section` is kApplicationGroup or kOrdererGroup.
base::Result<void> AddOrganization(Draft& draft, const char* section, ConfigGroup organization);
base::Result<void> RemoveOrganization(Draft& draft, const char* section, const std::string& msp_id);

// `file` has one list in DER or several in PEM. A list that revokes nothing new is left out.
base::Result<void> AddRevocationLists(Draft& draft, const std::string& msp_id, const std::string& file);
// `file` has the certificates of root or intermediate CAs in PEM. Both free the Node OUs from a pinned CA as needed.
base::Result<void> AddAuthorities(Draft& draft, const std::string& msp_id, const std::string& file, bool for_tls);
base::Result<void> RemoveAuthorities(Draft& draft, const std::string& msp_id, const std::string& file,
                                     bool only_for_tls);
// Keeps the revocation lists and the hash functions of the present definition.
base::Result<void> ReplaceMsp(Draft& draft, ::msp::FabricMSPConfig definition);

}  // namespace grapevine::tools::reconfig
