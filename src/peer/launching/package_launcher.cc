#include "launching/package_launcher.h"

#include <utility>

#include "chaincode/package.h"
#include "launching/docker/docker_chaincodes.h"

namespace grapevine::runtime {

using base::ErrorCode;
using base::Result;
using chaincode::Connection;
using chaincode::Package;

namespace {

struct ParsedPackage {
  std::shared_ptr<const Package> package;
  Result<Connection> connection;  // set if it is a service
};

// Fabric's words alone make people look for Docker.
Result<Connection> FindConnection(const Package& package, const std::string& values) {
  auto connection = chaincode::ConnectionOf(package, values);
  if (connection || chaincode::IsService(package)) return connection;
  return base::Fail(ErrorCode::kInvalid,
                    "{}: no builder of chaincode.externalBuilders takes this package of type '{}', and only the type "
                    "'ccaas' needs none",
                    connection.error().message, package.metadata.type);
}

// If `values` do not fill the places any more, the connection that was kept at the installation counts.
Result<ParsedPackage> Parse(const std::string& bytes, const std::string& values, const std::string& folder) {
  GRAPEVINE_ASSIGN(auto&& package, chaincode::ParsePackage(bytes));
  // The builds of earlier releases lack the indexes. Only a Fabric peer needs them, so an error stops no launch.
  if (chaincode::IsService(package)) static_cast<void>(KeepIndexFiles(folder, package));
  auto connection = FindConnection(package, values);
  if (!connection && chaincode::IsService(package)) {
    const auto kept = FindBuild(folder, package.id);
    if (kept && kept->connection) {
      connection = chaincode::ParseConnection(*kept->connection, {});
    }
  }
  return ParsedPackage{.package = std::make_shared<const Package>(std::move(package)),
                       .connection = std::move(connection)};
}

}  // namespace

chaincode::Build BuildAndKeepServices(base::Workers& workers, std::string values, std::string folder,
                                      std::string builder) {
  return [&workers, values = std::move(values), folder = std::move(folder), builder = std::move(builder)](
             const std::shared_ptr<const Package>& package, chaincode::Built built) {
    return workers.Run(
        base::WorkKind::kDisk,
        [package, values, folder, builder]() -> Result<void> {
          GRAPEVINE_ASSIGN(const auto& connection, FindConnection(*package, values));
          if (chaincode::ConnectionOf(*package, {})) return {};  // it has no places
          const auto kept = KeepConnection(folder, package->id, chaincode::FormatConnection(connection), builder);
          return kept ? KeepIndexFiles(folder, *package) : kept;
        },
        std::move(built));
  };
}

chaincode::Build BuildWith(ExternalBuilders& builders, chaincode::Build others) {
  return
      [&builders, others = std::move(others)](const std::shared_ptr<const Package>& package, chaincode::Built built) {
        auto step = std::make_unique<base::Handle>();
        *step = builders.Build(
            package, [others, package, step = step.get(), built = std::move(built)](const Result<bool>& taken) mutable {
              if (!taken) return built(std::unexpected(taken.error()));
              if (*taken) return built({});
              *step = others(package, std::move(built));
            });
        return base::Handle([step = std::move(step)]() mutable { step.reset(); });
      };
}

struct PackageLauncher::Attempt {
  // This must be the last step: the callback may destroy this object.
  void End(Result<std::unique_ptr<base::Stream>> stream) {
    auto told = std::move(launched);
    told(std::move(stream));
  }

  std::string id;
  Launched launched;
  base::Handle pending{};
};

base::Handle PackageLauncher::Launch(const std::string& package_id, Launched launched) {
  services_.erase(package_id);  // until it is found to be one again
  auto attempt = std::make_unique<Attempt>(package_id, std::move(launched));
  attempt->pending = parts_.builders.Find(package_id, [this, &attempt = *attempt](Result<BuiltPackage> built) {
    built ? Start(attempt, std::move(*built)) : Read(attempt, std::move(built.error()));
  });
  return base::Handle([attempt = std::move(attempt)]() mutable { attempt.reset(); });
}

void PackageLauncher::Start(Attempt& attempt, BuiltPackage built) {
  if (built.build.connection) return Dial(attempt, chaincode::ParseConnection(*built.build.connection, parts_.values));
  if (parts_.processes == nullptr) {
    return attempt.End(base::Fail(ErrorCode::kUnavailable, "builder '{}' had no program 'run' when the peer started",
                                  built.builder.name));
  }
  attempt.pending = parts_.processes->Launch(
      std::move(built), [&attempt](Result<std::unique_ptr<base::Stream>> stream) { attempt.End(std::move(stream)); });
}

void PackageLauncher::Dial(Attempt& attempt, const Result<Connection>& connection) {
  if (!connection) return attempt.End(std::unexpected(connection.error()));
  services_.insert(attempt.id);
  attempt.pending = parts_.services.Dial(
      *connection, [&attempt](Result<std::unique_ptr<base::Stream>> stream) { attempt.End(std::move(stream)); });
}

void PackageLauncher::Read(Attempt& attempt, base::Error reason) {
  attempt.pending = parts_.packages.Read(attempt.id, [this, &attempt,
                                                      reason = std::move(reason)](Result<std::string> bytes) {
    if (!bytes) return attempt.End(std::unexpected(bytes.error()));
    attempt.pending = environment_.workers.Run(
        base::WorkKind::kDisk,
        [bytes = std::move(*bytes), values = parts_.values, folder = parts_.builders.folder()] {
          return Parse(bytes, values, folder);
        },
        [this, &attempt, reason](Result<ParsedPackage> parsed) {
          if (!parsed) return attempt.End(std::unexpected(parsed.error()));
          if (parsed->connection) return Dial(attempt, parsed->connection);
          const bool is_known = reason.code != ErrorCode::kNotFound;  // its builder is no longer there
          const base::Error failure = is_known ? reason : parsed->connection.error();
          const bool is_for_docker = parts_.docker != nullptr && !is_known && !chaincode::IsService(*parsed->package);
          Build(attempt, parsed->package, [this, &attempt, package = parsed->package, failure, is_for_docker] {
            if (!is_for_docker) return attempt.End(std::unexpected(failure));
            attempt.pending = parts_.docker->Launch(
                package, [&attempt](Result<std::unique_ptr<base::Stream>> stream) { attempt.End(std::move(stream)); });
          });
        });
  });
}

void PackageLauncher::Build(Attempt& attempt, std::shared_ptr<const Package> package, base::Task untaken) {
  const auto [building, is_new] = buildings_.try_emplace(attempt.id);
  building->second.wanted = [this, &attempt, untaken = std::move(untaken)](const Result<bool>& taken) mutable {
    if (!taken) return attempt.End(std::unexpected(taken.error()));
    if (!*taken) return untaken();
    attempt.pending = parts_.builders.Find(attempt.id, [this, &attempt](Result<BuiltPackage> built) {
      built ? Start(attempt, std::move(*built)) : attempt.End(std::unexpected(built.error()));
    });
  };
  attempt.pending = base::Handle([this, id = attempt.id] {
    const auto found = buildings_.find(id);
    if (found != buildings_.end()) found->second.wanted = nullptr;
  });
  if (!is_new) return;
  building->second.step = parts_.builders.Build(std::move(package), [this, id = attempt.id](const Result<bool>& taken) {
    const auto ended = buildings_.extract(id);
    if (ended.mapped().wanted) ended.mapped().wanted(taken);
  });
}

}  // namespace grapevine::runtime
