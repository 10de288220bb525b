// The names, images, commands and variables with which Fabric's peers build and start chaincodes in Docker. A node must
// use the same ones, so that either kind of peer can go on with what the other has left.
//
// Pure functions, any thread. Internal to the library.
#pragma once

#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "chaincode/package.h"
#include "config/configuration.h"
#include "launching/docker/tar_writer.h"

namespace grapevine::runtime {

enum class ChaincodeLanguage { kGolang, kNode, kJava };

// Returns the language that a package's type names, in any case; kInvalid if Docker builds no such packages.
base::Result<ChaincodeLanguage> LanguageOf(const chaincode::PackageMetadata& metadata);

std::string ContainerName(const config::Configuration& configuration, const std::string& package_id);
// kInvalid if Fabric's peers cannot name an image after this peer and package.
base::Result<std::string> ImageName(const config::Configuration& configuration, const std::string& package_id);

struct BaseImage {
  std::string key;  // the key of core.yaml that names it
  std::string name;
};

// The images of a language for one release of Fabric.
struct BaseImages {
  std::string release;
  BaseImage builder;
  BaseImage runtime;
};

// Returns the images that a build may use, without repetitions. It takes the first whose builder Docker has, and pulls
// the very first if Docker has none.
std::vector<BaseImages> BaseImageChoices(const config::DockerConfig& config, ChaincodeLanguage language);

// Returns the label, as NAME=VALUE, that marks the containers in which this peer builds.
std::string BuilderLabel(const config::Configuration& configuration);
// Returns the JSON that creates a container which builds /chaincode/input into /chaincode/output.
std::string BuilderSettings(const config::Configuration& configuration, ChaincodeLanguage language,
                            const BaseImages& images, const std::string& go_path);
// Returns the Dockerfile that adds binpackage.tar, the builder's output, to the runtime image.
std::string Dockerfile(ChaincodeLanguage language, const BaseImages& images);

struct ChaincodeStart {
  std::string package_id;
  ChaincodeLanguage language = ChaincodeLanguage::kGolang;
  std::string image;
  base::Endpoint peer_address;
  bool uses_tls = false;
};

// Returns the JSON that creates a chaincode's container.
std::string ChaincodeSettings(const config::Configuration& configuration, const ChaincodeStart& start);
// Returns the files in which chaincodes look for these PEM texts.
std::vector<TarFile> ChaincodeTlsFiles(const std::string& certificate, const std::string& key,
                                       const std::string& authority);

}  // namespace grapevine::runtime
