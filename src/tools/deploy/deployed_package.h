// Makes the package that `grapevine chaincode deploy` installs.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "client/temporary_folder.h"
#include "client/waiter.h"

namespace grapevine::tools {

// Gets a line for the user, which may have any bytes.
using SayLine = std::function<void(const std::string& line)>;

// The clean copy in which a project for Node.js was built, and the builder's output. Both are inside `scratch`.
struct NodeBuild {
  std::unique_ptr<TemporaryFolder> scratch;
  std::string source;
  std::string output;
};

struct DeployedPackage {
  std::string id;
  std::string bytes;
  bool is_service = false;  // It names the address of a service, which the user has to start.
  std::optional<NodeBuild> build{};
};

// Tells whether `source` has the form HOST:PORT, and is no file or folder.
bool IsServiceAddress(const std::string& source);

// `source` is a folder of a chaincode in Go, Java, JavaScript or TypeScript, a package, or the address of a service.
// A folder is packed as folder_package.h describes, so equal sources give equal bytes.
// Blocks on the disk and on the build. kInvalid names what would keep peers from building or starting the chaincode,
// and each private key that neither `allowed_keys` nor a folder's .grapevineignore names. A finished package that
// Fabric's peers refuse only gets a warning, because it may be approved already.
base::Result<DeployedPackage> MakeDeployedPackage(const std::string& name, const std::string& source,
                                                  std::set<std::string> allowed_keys, Waiter& waiter,
                                                  const SayLine& say);

}  // namespace grapevine::tools
