// The files that a user names on the command line of `peer`. They may be pipes or devices, such as /dev/stdout.
// All calls block on the disk, and their errors have Go's form: "open x: no such file or directory".
#pragma once

#include <sys/types.h>

#include <string>
#include <string_view>

#include "base/result.h"
#include "os/read_file.h"

namespace grapevine::tools {

base::Result<std::string> ReadUserFile(const std::string& path, const runtime::FileBound& bound = runtime::kAnyFile);
// Writes in place, so that links, owners and mounts stay; a full disk leaves the old content. A new file gets `mode`.
base::Result<void> WriteUserFile(const std::string& path, std::string_view content, mode_t mode);

}  // namespace grapevine::tools
