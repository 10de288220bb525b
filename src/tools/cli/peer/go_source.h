// The files of a chaincode in Go that go into code.tar.gz. The program `go` says where they are.
#pragma once

#include <string>

#include "client/source_files.h"

namespace grapevine::tools {

// `path` is a folder in a module, of which all is taken, with `vendor` if it has one. Any other path is a package for
// `go list`, which is taken with the packages that it imports. Blocks on `go` and on the disk.
base::Result<ChaincodeSource> CollectGoSource(const std::string& path);

}  // namespace grapevine::tools
