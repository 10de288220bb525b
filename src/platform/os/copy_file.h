// Copies files so that the copy shares nothing that a write to the original could change. Any thread; blocks on the
// disk.
#pragma once

#include <string>

#include "base/files.h"
#include "base/result.h"

namespace grapevine::runtime {

enum class CopyMethod {
  kAny,
  kReflinkOnly,  // fails with kUnavailable where the copy would need disk space
};

// Makes `to` a copy of `from` in one step; the two may be the same path. The content is durable, and the name is after
// the folder's next sync. Uses a reflink where the file system has them. An error names the cause, and leaves no
// partial copy.
base::Result<void> CopyFile(base::FileSystem& files, const std::string& from, const std::string& to,
                            CopyMethod method = CopyMethod::kAny);

}  // namespace grapevine::runtime
