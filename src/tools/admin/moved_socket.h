// The admin socket of a peer whose volume cannot hold a Unix socket, such as an SMB share.
//
// The socket then lies in a private folder below /dev/shm or the temporary folder. A file beside the configured path,
// with the ending ".moved", names it. All functions block on the disk.
#pragma once

#include <string>

#include "base/handle.h"
#include "base/result.h"

namespace grapevine::tools {

struct MovedSocket {
  std::string path;
  base::Handle removal;  // removes the private folder and the file that names it
};

// Removes what a killed peer or a refused socket has left for `configured`. Only the peer that holds the data folder
// may call this or MoveAdminSocket.
void RemoveSocketLeftovers(const std::string& configured);
// Prepares another place for the socket `configured`. kIo if there is none, or if it cannot be recorded.
base::Result<MovedSocket> MoveAdminSocket(const std::string& configured);
// Returns where the socket has moved, or else `configured`.
std::string ResolveAdminSocket(const std::string& configured);

}  // namespace grapevine::tools
