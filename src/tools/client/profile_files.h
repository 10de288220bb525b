// Loads the keys that a client's profile names, from files or from a token. Calls block, and errors name the file.
#pragma once

#include "client/peer_client.h"

namespace grapevine::tools {

base::Result<ClientUser> LoadUserOf(const ClientProfile& profile, base::WallTime now);
base::Result<DialSettings> DialSettingsOf(const ClientProfile& profile);

}  // namespace grapevine::tools
