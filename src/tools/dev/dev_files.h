// Writes the files of a development network. All functions block on the disk; kIo names the file.
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "dev/dev_layout.h"

namespace grapevine::tools {

inline constexpr std::filesystem::perms kSecretFile{0600};
inline constexpr std::size_t kMaxCopiedFiles = 100'000;
inline constexpr std::size_t kMaxCopiedBytes = std::size_t{1}
                                               << 30;  // It bounds one copy, and every file that is read.

using DevFiles = std::map<std::string, std::string>;  // the content by the path

// Reads a file as runtime::ReadFile does. Its bound is kMaxCopiedBytes, and a device or a pipe is kInvalid.
base::Result<std::string> ReadPlainFile(const std::string& path, const std::string& purpose);

// Writes a file with its folders, whole or not at all. A file that has this content already stays as it is.
base::Result<void> PutFile(const std::string& path, const std::string& content,
                           std::filesystem::perms mode = std::filesystem::perms{0644});

// Writes files below the network's folder; only their owner can read private keys. Nothing is written if CheckInside
// refuses one of their folders, or if a file would replace another private key: kInvalid.
base::Result<void> PutFiles(const DevLayout& layout, const DevFiles& files);

bool IsPrivateKey(const std::string& content);

// Fails with kInvalid if the network is a project's, and a link leads `path` out of its folder, into a folder .git,
// into the network's own folder, or nowhere.
base::Result<void> CheckInside(const DevLayout& layout, const std::string& path);

// Writes each peer's core.yaml, and the builder of chaincodes.
base::Result<void> WriteNodeFiles(const DevLayout& layout, const DevPlan& plan);

// Writes the programs of builder.sh into the subfolder bin.
base::Result<void> WriteBuilder(const std::string& folder);

// Makes the plan's copies, and returns a sentence for each that has replaced files.
base::Result<std::vector<std::string>> MakeCopies(const DevLayout& layout, const DevPlan& plan);

// Links each organisation's folder into the plan's `keys_folder`, if it has one. Nothing there is replaced.
base::Result<void> LinkKeys(const DevLayout& layout, const DevPlan& plan);

// Returns the absolute path without links, as far as it exists.
std::string FullPath(const std::string& path);

}  // namespace grapevine::tools
