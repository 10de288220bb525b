#include "app/deploy/deployed_package.h"

#include <fmt/ranges.h>

#include <cstdint>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "app/deploy/chaincode_files.h"
#include "app/deploy/folder_package.h"
#include "app/deploy/packed_keys.h"
#include "app/temporary_folder.h"
#include "base/ascii.h"
#include "chaincode/package.h"
#include "client/printable.h"
#include "client/source_files.h"
#include "dev/check/package_check.h"
#include "dev/dev_files.h"
#include "launching/service_package.h"

namespace grapevine::app {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

Result<void> CheckDeployable(const check::BuiltChaincode& chaincode) {
  std::vector<std::string> problems = check::FindPackageProblems(chaincode, chaincode.source + "/grapevine-dev");
  for (const std::string& problem : check::ReadBuildProblems(chaincode, "outdated-lock")) problems.push_back(problem);
  if (std::error_code ignored; std::filesystem::exists(chaincode.output + "/service-code", ignored)) {
    return Fail(ErrorCode::kInvalid, "'{}' only runs as a service: start it, and name its address as NAME=HOST:PORT",
                chaincode.source);
  }
  if (problems.empty()) return {};
  return Fail(
      ErrorCode::kInvalid,
      "peers could not use '{}':\n  {}\nIf your peers' builder can, name a package of `grapevine peer lifecycle "
      "chaincode package` instead",
      chaincode.source, fmt::join(problems, "\n  "));
}

Result<std::string> PackSourceFolder(const std::string& name, const std::string& folder, Waiter& waiter,
                                     const SayLine& say, std::set<std::string>& allowed_keys,
                                     std::optional<NodeBuild>& build) {
  GRAPEVINE_ASSIGN(auto&& scratch, TemporaryFolder::Make("deploy"));
  GRAPEVINE_ASSIGN(auto&& package, PackFolder(folder, FullPath(scratch->path()), waiter, say));
  const check::BuiltChaincode& chaincode = package.built;
  GRAPEVINE_TRY(CheckDeployable(chaincode));
  for (const std::string& problem : check::ReadBuildProblems(chaincode, "stale-output")) say("Warning: " + problem);
  if (!package.clean_copy.empty()) build = NodeBuild{std::move(scratch), package.clean_copy, chaincode.output};
  allowed_keys.merge(package.brought_back);
  GRAPEVINE_ASSIGN(auto&& code, PackArchive(package.files, kCodeOwner));
  const nlohmann::ordered_json metadata = {{"path", package.path}, {"type", package.type}, {"label", name}};
  return PackArchive({{"metadata.json", metadata.dump()}, {"code.tar.gz", std::move(code)}});
}

}  // namespace

bool IsServiceAddress(const std::string& source) {
  const std::size_t colon = source.rfind(':');
  std::error_code ignored;
  return colon != std::string::npos && colon > 0 && !source.contains('/') &&
         base::ParseNumber<std::uint16_t>(source.substr(colon + 1)).value_or(0) != 0 &&
         !std::filesystem::exists(source, ignored);
}

Result<DeployedPackage> MakeDeployedPackage(const std::string& name, const std::string& source,
                                            std::set<std::string> allowed_keys, Waiter& waiter, const SayLine& say) {
  std::error_code ignored;
  const bool is_service = IsServiceAddress(source);
  const bool is_folder = std::filesystem::is_directory(source, ignored);
  std::optional<NodeBuild> build;
  auto bytes = is_service  ? runtime::MakeServicePackage(name, source)
               : is_folder ? PackSourceFolder(name, FullPath(source), waiter, say, allowed_keys, build)
                           : ReadPlainFile(source, "the package");
  if (!bytes) return std::unexpected(bytes.error());
  const auto parsed = chaincode::ParsePackage(*bytes);
  if (!parsed) {
    return base::Wrap(parsed.error(), "'{}' is neither a chaincode's folder nor a package", source);
  }
  auto keys = FindPackedKeys(*parsed);
  if (!keys) return base::Wrap(keys.error(), "code.tar.gz of '{}'", source);
  std::erase_if(*keys, [&](const std::string& file) { return allowed_keys.contains(file); });
  if (!keys->empty()) {
    return Fail(ErrorCode::kInvalid, "the package has a private key in {}; {}", Printable(NameSomeFiles(*keys)),
                is_folder ? "list each such file in .grapevineignore, as `!FILE` if the chaincode needs it"
                          : "pack it again without them, or name each one that the chaincode needs with --allow-key");
  }
  return DeployedPackage{
      .id = parsed->id, .bytes = std::move(*bytes), .is_service = is_service, .build = std::move(build)};
}

}  // namespace grapevine::app
