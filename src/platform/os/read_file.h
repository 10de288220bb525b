// Reads whole files, for start-up and for commands. The functions block on the disk, and may be called on any thread.
#pragma once

#include <cstddef>
#include <expected>
#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "msp/msp_folder.h"

namespace grapevine::runtime {

// A kind of file, and the size from which a file is not of that kind.
struct FileBound {
  std::size_t max_bytes;
  const char* kind;  // for the error, in the plural
};
// This covers configurations, certificates, keys and sources. The longest revocation lists have a tenth of it.
inline constexpr FileBound kTextFile{std::size_t{64} << 20, "text files"};
// Fabric's orderers take no message above 100 MiB unless their limit is raised.
inline constexpr FileBound kConfigurationMessage{std::size_t{128} << 20, "configuration blocks and updates"};
// This covers packages and other blocks. A protobuf message cannot be longer.
inline constexpr FileBound kAnyFile{(std::size_t{2} << 30) - 1, "files"};

// Reads a file, a pipe or a device to its end, and never holds more than the bound. A regular file that is too long is
// not read at all. The error is a value of errno, which is EFBIG for the bound.
std::expected<std::string, int> ReadToEnd(int descriptor, const FileBound& bound);

// Reads a whole file likewise. The message of an error names `purpose` and the path. It fails with kNotFound if there
// is no such file, and with kExhausted beyond the bound.
base::Result<std::string> ReadFile(const std::string& path, const std::string& purpose,
                                   const FileBound& bound = kAnyFile);
inline base::Result<std::string> ReadTextFile(const std::string& path, const std::string& purpose) {
  return ReadFile(path, purpose, kTextFile);
}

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
