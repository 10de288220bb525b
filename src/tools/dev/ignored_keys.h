// Keeps the keys that a development network writes out of `git status`, by .gitignore files beside them. Such a file
// that exists gets the lines that it lacks. The functions block on the disk, and have the errors of PutFiles.
#pragma once

#include "dev/dev_files.h"

namespace grapevine::tools {

// Ignores what the network writes into an organisation's folder, but no other files there.
base::Result<void> IgnoreOrganization(const DevLayout& layout, const DevOrganization& organization);

// Ignores the private keys among the files of a copy, and takes .gitignore files out of the copy.
base::Result<void> IgnoreCopiedKeys(const DevLayout& layout, DevFiles& copied);

}  // namespace grapevine::tools
