// The configuration of this process: core.yaml, the environment, and the machine's own address. The results are plain
// values. The functions may be called on any thread, and LoadConfiguration blocks on the disk.
#pragma once

#include <map>
#include <string>

#include "base/result.h"
#include "config/configuration.h"
#include "config/reader.h"

namespace grapevine::runtime {

using ProcessEnvironment = std::map<std::string, std::string>;  // name -> value
ProcessEnvironment ReadProcessEnvironment();
// Returns a variable without the characters that environment files leave around a value (config::CleanVariable); empty
// if it is not set.
std::string ReadVariable(const ProcessEnvironment& environment, const std::string& name);

struct LoadedConfiguration {
  std::string path;  // the file that was read
  config::ConfigReading
      reading;  // paths absolute or relative to the process; peer.address detected where Fabric does so
};

// `path`: a file, or a folder with a core.yaml; empty: core.yaml in the folder that FABRIC_CFG_PATH names, else in the
// working folder, else in /etc/hyperledger/fabric, else in /etc/grapevine. To the one there belong the variables of
// /etc/default/grapevine that `process` does not have. kNotFound if there is none, kInvalid if it is not YAML; wrong
// values are findings.
base::Result<LoadedConfiguration> LoadConfiguration(const std::string& path, const ProcessEnvironment& process);

}  // namespace grapevine::runtime
