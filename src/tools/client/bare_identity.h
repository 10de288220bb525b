// A user's folder with only a certificate and its key, as a wallet has them. Pure functions.
#pragma once

#include <string>

#include "base/result.h"
#include "client/client_user.h"
#include "msp/msp_folder.h"

namespace grapevine::app {

// Says whether the folder lacks the root certificates or the administrators that an MSP needs.
bool IsBareIdentity(const msp::MspFolder& folder);

// Takes a certificate and its key from signcerts and keystore. Only the peer validates the
// certificate. kInvalid if there is no such pair.
base::Result<ClientUser> LoadBareIdentity(const msp::MspFolder& folder, const std::string& msp_id);

}  // namespace grapevine::app
