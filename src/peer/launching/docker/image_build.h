// One attempt to give a package its image. Internal to the library.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/environment.h"
#include "chaincode/package.h"
#include "launching/docker/containers.h"
#include "launching/docker/docker_client.h"
#include "launching/docker/docker_plans.h"
#include "services/turns.h"

namespace grapevine::runtime {

// Borrowed, and must outlive the build.
struct ImageBuildParts {
  const base::Environment& environment;
  const config::Configuration& configuration;
  DockerClient& client;
  Containers& containers;
  services::Turns& compilers;  // a build has a turn from its compilation to its end
};

// Looks whether Docker has the image. If not, it pulls the base images that are missing, compiles the package in a
// container, and adds the result to the runtime image. One executor. Destroying it ends the build and removes the
// container.
class ImageBuild {
 public:
  using Done = std::move_only_function<void(base::Result<void>)>;

  // `done` runs once, as an event of its own, and may destroy this object.
  ImageBuild(const ImageBuildParts& parts, std::shared_ptr<const chaincode::Package> package,
             ChaincodeLanguage language, std::string image, Done done);

 private:
  void Inspect(const std::string& image, std::move_only_function<void(bool is_there)> inspected);
  void ChooseImages(std::size_t index);
  void Pull(const BaseImage& image, base::Task pulled);
  void Compile();
  void FailWithOutput(std::string what);
  void Download();
  void Assemble(std::string context);
  void RemoveHalfImage(const std::string& id, base::Error cause);
  // Makes a call whose answer is a stream of progress. An error in that stream becomes the call's.
  void CallWithProgress(DockerRequest request,
                        std::move_only_function<void(base::Result<void>, const DockerProgress&)> ended);
  void End(base::Result<void> result);

  const ImageBuildParts parts_;
  const std::shared_ptr<const chaincode::Package> package_;
  const ChaincodeLanguage language_;
  const std::string image_;
  const std::string builder_;  // the name of the container that compiles
  const std::vector<BaseImages> choices_;
  const BaseImages* images_ = nullptr;  // null: nothing is being built
  Done done_;
  base::SteadyTime since_;
  std::vector<std::string> output_;  // pieces of the archive with what was compiled
  std::size_t output_bytes_ = 0;
  base::Handle turn_;
  base::Handle container_;
  base::Handle step_;
  base::Handle timer_;
};

}  // namespace grapevine::runtime
