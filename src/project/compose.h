// The services of Docker Compose files, as far as they tell about Fabric's nodes.
//
// Read are anchors, `extends`, `env_file`, and variables from the nearest `.env`; those of the process are not used.
// Pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "project/project_files.h"

namespace grapevine::app::project {

inline constexpr std::size_t kMaxExtendsDepth = 16;
// This limit counts what one file's services take from variables, from env_file and by extends.
inline constexpr std::size_t kMaxComposeBytes = 16 << 20;

struct ComposeService {
  struct Ports {
    std::uint16_t host = 0;
    std::uint16_t inner = 0;
    std::uint16_t count = 1;
  };
  struct Volume {
    std::string source;  // a path in the project
    std::string target;
  };

  std::string name;
  std::string image;
  std::string container_name;
  std::vector<std::string> command;  // its words, without quotes
  std::map<std::string, std::string> environment;
  std::vector<Ports> ports;
  std::vector<Volume> volumes;  // without those that lie outside the project
  bool uses_host_network = false;
  std::vector<std::string> bases;  // the services of other names that it extends

  // Returns the variable's value without quotes around it; an empty one if it is not set.
  std::string Variable(const std::string& variable) const;
  // Returns the host's port for an inner one; 0 if it is not published.
  std::uint16_t HostPort(std::uint16_t inner) const;
};

// kInvalid says "FILE:LINE: ...".
base::Result<std::vector<ComposeService>> ReadComposeFile(const ProjectFiles& files, const std::string& path);

// Joins the services that several files continue, and removes those that others only extend.
std::vector<ComposeService> MergeServices(const std::vector<ComposeService>& services);

}  // namespace grapevine::app::project
