// The services of Docker Compose files, as far as they tell about Fabric's nodes.
//
// Anchors, `extends`, `include`, profiles, `env_file`, variables and the merging of files mean what they mean to
// Compose. The variables of this process are not used. Pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "project/project_files.h"

namespace grapevine::tools::project {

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
  std::map<std::string, std::string> file_environment;  // that of env_file, over which `environment` wins
  std::vector<Ports> ports;
  std::vector<Volume> volumes;  // without those that lie outside the project
  bool uses_host_network = false;
  std::vector<std::string> bases;  // the services of other names that it extends
  std::string file;                // the first one that has it
  std::vector<std::string> profiles;
  std::vector<std::string> needs;  // depends_on
  bool is_started = true;
  std::set<std::string> replaced;  // the keys with !override or !reset; a variable is "environment.NAME"
  std::set<std::string> notes;     // what could not be known of the settings that matter here

  // Returns the variable's value without quotes around it; an empty one if it is not set.
  std::string Variable(const std::string& variable) const;
  // Returns the host's port for an inner one; 0 if it is not published.
  std::uint16_t HostPort(std::uint16_t inner) const;
};

// The options of one `docker compose up`.
struct ComposeCall {
  std::vector<std::string> files;                  // at least one
  std::map<std::string, std::string> variables{};  // those of the calling script
  std::vector<std::string> env_files{};            // none: the .env beside the first file, or its template
  std::vector<std::string> profiles{};
  std::vector<std::string> services{};  // none: all
  std::optional<std::string> folder{};  // the project directory; nothing: that of the first file
};

// Returns the files that Compose reads in a folder by default, as far as they exist: those of COMPOSE_FILE in its .env,
// else the main file and the override file.
std::vector<std::string> DefaultComposeFiles(const ProjectFiles& files, const std::string& folder);

// kInvalid says "FILE:LINE: ...".
base::Result<std::vector<ComposeService>> ReadCompose(const ProjectFiles& files, const ComposeCall& call);

// Joins the services of several calls, and removes those that others only extend.
std::vector<ComposeService> MergeServices(const std::vector<ComposeService>& services);

}  // namespace grapevine::tools::project
