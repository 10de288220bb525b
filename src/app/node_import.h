// `grapevine node import`: a node goes on where a Fabric peer has stopped.
#pragma once

#include <map>
#include <ostream>
#include <string>

namespace grapevine::app {

struct ImportOptions {
  std::string folder;  // the Fabric peer's
  std::string config;  // a file, or its folder; empty: as runtime::LoadConfiguration finds it
  bool json = false;   // one JSON object
  std::map<std::string, std::string> environment;  // the process's variables
};

// Says what was taken over and what not. Returns the exit status: 1 if nothing could be done.
int RunNodeImport(const ImportOptions& options, std::ostream& out, std::ostream& err);

}  // namespace grapevine::app
