// Reads whole files, for start-up and for commands. The functions block on the disk, and may be called on any thread.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "msp/msp_folder.h"

namespace grapevine::runtime {

// A regular file, whole. The message of an error names `purpose` and the path; kNotFound if there is no such file.
base::Result<std::string> ReadFile(const std::string& path, const std::string& purpose);

// Paths of what is in a folder, sorted. kNotFound if it does not exist.
base::Result<std::vector<std::string>> ListFolder(const std::string& folder);

// What an MSP may do without: Fabric's peers pass over it, too.
struct UnreadFile {
  std::string subfolder;
  std::string path;
  std::string reason;  // with the path
};

// The text files in a folder by name, not yet decoded; its folders, pipes, sockets and links that lead nowhere
// are nobody's certificates. A file that cannot be read is added to `unread`. kNotFound if there is no such folder.
base::Result<std::map<std::string, std::string>> ReadTextFiles(const std::string& folder,
                                                               std::vector<UnreadFile>& unread);

// An MSP folder (docs/protocol/identities.md#msp-folder): its eight subfolders, any of which may be a link, config.yaml
// and what that names; whatever else is there is left alone. A certificate or key that cannot be read is added to
// `unread`, or an error if that is null. kNotFound if the folder does not exist.
base::Result<msp::MspFolder> ReadMspFolder(const std::string& folder, std::vector<UnreadFile>* unread = nullptr);

}  // namespace grapevine::runtime
