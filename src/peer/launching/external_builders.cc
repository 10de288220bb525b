#include "launching/external_builders.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "launching/package_build.h"
#include "os/remove_folder.h"

namespace grapevine::runtime {

using base::ErrorCode;
using base::Result;

namespace {

constexpr char kUnfinished[] = "/unfinished";

// Deployments give Fabric's builder of services names of their own, but its folder in Fabric's image is fixed.
bool IsServiceBuilder(const config::ExternalBuilder& builder) {
  const std::filesystem::path folder = std::filesystem::path(builder.path + "/").lexically_normal().parent_path();
  return builder.name == kServiceBuilder || folder.filename() == kServiceBuilder;
}

// Fabric's peer uses a kept connection.json under the name of any builder that is configured, and under no other. A
// builder that is missing here is the next best guess: another image had it.
std::string NameOfServiceBuilder(const std::vector<config::ExternalBuilder>& builders) {
  auto found = std::ranges::find_if(builders, IsServiceBuilder);
  if (found == builders.end()) {
    found = std::ranges::find_if(builders, [](const auto& builder) { return !HasProgram(builder, "detect"); });
  }
  return found == builders.end() ? kServiceBuilder : found->name;
}

}  // namespace

ExternalBuilders::ExternalBuilders(const base::Environment& environment, base::Processes& processes,
                                   const std::vector<config::ExternalBuilder>& builders, std::string folder)
    : environment_(environment),
      processes_(processes),
      folder_(std::move(folder)),
      service_builder_(NameOfServiceBuilder(builders)) {
  environment_.log = environment_.log.Renamed("chaincode.externalbuilder");
  static_cast<void>(RemoveFolder(folder_ + kUnfinished));
  RemoveRunFolders(folder_);
  for (const config::ExternalBuilder& builder : builders) {
    if (HasProgram(builder, "detect")) {
      builders_.push_back(builder);
    } else if (!IsServiceBuilder(builder)) {
      environment_.log.Warn("chaincode.externalBuilders: '{}' builds nothing, '{}/bin/detect' cannot be executed",
                            builder.name, builder.path);
    }
  }
  // Earlier releases wrote kServiceBuilder whatever the configuration said, and Fabric's peer refuses such builds.
  const bool is_known = std::ranges::count(builders, kServiceBuilder, &config::ExternalBuilder::name) > 0;
  if (is_known || service_builder_ == kServiceBuilder) return;
  if (const auto renamed = RenameServiceBuilder(folder_, service_builder_); !renamed) {
    environment_.log.Warn("a Fabric peer will refuse the builds that name the builder '{}' instead of '{}': {}",
                          kServiceBuilder, service_builder_, renamed.error().message);
  }
}

base::Handle ExternalBuilders::Build(std::shared_ptr<const chaincode::Package> package,
                                     std::move_only_function<void(Result<bool>)> built) {
  if (builders_.empty()) {
    return environment_.executor.After({}, [built = std::move(built)]() mutable { built(false); });
  }
  BuildPlace place{.scratch = {fmt::format("{}{}/{}", folder_, kUnfinished, next_attempt_++)}, .folder = folder_};
  auto build = std::make_unique<PackageBuild>(environment_, processes_, builders_, std::move(place), std::move(package),
                                              std::move(built));
  return base::Handle([build = std::move(build)]() mutable { build.reset(); });
}

base::Handle ExternalBuilders::Find(const std::string& package_id,
                                    std::move_only_function<void(Result<BuiltPackage>)> found) {
  return environment_.workers.Run(
      base::WorkKind::kDisk,
      [folder = folder_, package_id, builders = builders_]() -> Result<BuiltPackage> {
        GRAPEVINE_ASSIGN(auto&& build, FindBuild(folder, package_id));
        const auto builder = std::ranges::find(builders, build.builder, &config::ExternalBuilder::name);
        if (builder == builders.end()) {
          return base::Fail(
              ErrorCode::kUnavailable,
              "chaincode '{}' was already built with builder '{}', but that builder is no longer available", package_id,
              build.builder);
        }
        return BuiltPackage{.id = package_id, .build = std::move(build), .builder = *builder};
      },
      std::move(found));
}

}  // namespace grapevine::runtime
