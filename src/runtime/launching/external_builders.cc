#include "runtime/launching/external_builders.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "runtime/launching/package_build.h"
#include "runtime/platform/remove_folder.h"

namespace grapevine::runtime {

using base::ErrorCode;
using base::Result;

namespace {

constexpr char kUnfinished[] = "/unfinished";

}  // namespace

ExternalBuilders::ExternalBuilders(const base::Environment& environment, base::Processes& processes,
                                   const std::vector<config::ExternalBuilder>& builders, std::string folder)
    : environment_(environment), processes_(processes), folder_(std::move(folder)) {
  environment_.log = environment_.log.Named("externalbuilder");
  static_cast<void>(RemoveFolder(folder_ + kUnfinished));
  RemoveRunFolders(folder_);
  for (const config::ExternalBuilder& builder : builders) {
    if (HasProgram(builder, "detect")) {
      builders_.push_back(builder);
    } else if (builder.name != kServiceBuilder) {
      environment_.log.Warn("chaincode.externalBuilders: '{}' builds nothing, '{}/bin/detect' cannot be executed",
                            builder.name, builder.path);
    }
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
        auto build = FindBuild(folder, package_id);
        if (!build) return std::unexpected(build.error());
        const auto builder = std::ranges::find(builders, build->builder, &config::ExternalBuilder::name);
        if (builder == builders.end()) {
          return base::Fail(
              ErrorCode::kUnavailable,
              "chaincode '{}' was already built with builder '{}', but that builder is no longer available", package_id,
              build->builder);
        }
        return BuiltPackage{.id = package_id, .build = std::move(*build), .builder = *builder};
      },
      std::move(found));
}

}  // namespace grapevine::runtime
