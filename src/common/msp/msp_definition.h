// Reads an organisation's files into the form in which a channel's configuration holds them. Pure functions, defined in
// msp_folder.cc.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "msp/msp_config.pb.h"
#include "msp/msp_folder.h"

namespace grapevine::msp {

// Returns what LoadMsp sets the MSP up from. A certificate is the whole text of its file, which may also hold a key.
base::Result<::msp::FabricMSPConfig> ReadMspDefinition(const MspFolder& folder, const std::string& msp_id);

// Returns the revocation lists of a file as DER: one in DER, or any number in PEM, beside which there may be
// certificates.
base::Result<std::vector<std::string>> SplitRevocationLists(const std::string& content);

}  // namespace grapevine::msp
