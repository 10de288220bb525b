// One attempt to build a package with the programs of an administrator. Internal to the library.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/environment.h"
#include "base/processes.h"
#include "base/result.h"
#include "chaincode/package.h"
#include "config/configuration.h"
#include "launching/build_folder.h"

namespace grapevine::runtime {

// `program` of a builder with what its kind of programs may know of the environment.
base::Program ProgramOf(const config::ExternalBuilder& builder, const std::string& program,
                        std::vector<std::string> arguments);
bool HasProgram(const config::ExternalBuilder& builder, const std::string& program);
// Writes the lines of one program to `log`. The organisation's own programs may say far more than remote parties.
base::Processes::Said LogProgram(const base::Executor& executor, base::Logger log);

struct BuildPlace {
  BuildScratch scratch;  // does not exist yet
  std::string folder;    // where builds are kept
};

// One executor. Destroying it ends the programs, and leaves nothing but what they still write.
class PackageBuild {
 public:
  // Gets whether one of the builders has taken the package; errors have the words of Fabric's peers.
  using Done = std::move_only_function<void(base::Result<bool>)>;

  // `done` runs once, as an event of its own, and may destroy this object. `builders` must outlive it.
  PackageBuild(const base::Environment& environment, base::Processes& processes,
               const std::vector<config::ExternalBuilder>& builders, BuildPlace place,
               std::shared_ptr<const chaincode::Package> package, Done done);
  ~PackageBuild();
  PackageBuild(const PackageBuild&) = delete;
  PackageBuild& operator=(const PackageBuild&) = delete;

 private:
  void Detect(std::size_t index);
  void Build(const config::ExternalBuilder& builder);
  void Release(const config::ExternalBuilder& builder);
  void Keep(const config::ExternalBuilder& builder);
  void Run(const config::ExternalBuilder& builder, const char* program, std::vector<std::string> arguments,
           base::Processes::Ended ended);
  void Fail(const config::ExternalBuilder& builder, std::string message);
  void End(base::Result<bool> result);

  base::Environment environment_;
  base::Processes& processes_;
  const std::vector<config::ExternalBuilder>& builders_;
  const BuildPlace place_;
  const std::shared_ptr<const chaincode::Package> package_;
  Done done_;
  std::deque<std::string> last_lines_;  // the running program's output
  base::Handle running_;
  base::Handle timer_;
};

}  // namespace grapevine::runtime
