// Writes the archives in which Docker takes files, and those that chaincode packages consist of.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"

namespace grapevine::runtime {

struct TarFile {
  std::string name;                 // a name that ends with a slash is a folder
  std::vector<std::string> pieces;  // together they are its content
};

// Equal files give equal bytes. Everybody may read them; `owner` is the number of their user and group. Any thread.
base::Result<std::string> WriteTar(std::vector<TarFile> files, bool is_gzipped = false, int owner = 0);

}  // namespace grapevine::runtime
