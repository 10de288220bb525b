#include "launching/package_build.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <chrono>
#include <set>
#include <utility>

#include "os/remove_folder.h"

namespace grapevine::runtime {

using base::ErrorCode;
using base::Result;
using config::ExternalBuilder;

namespace {

constexpr base::Duration kLongestBuild = std::chrono::hours(1);
constexpr std::size_t kLastLines = 10;
constexpr std::uint32_t kProgramLines = 50'000;
constexpr base::Duration kProgramPeriod = std::chrono::seconds(10);

}  // namespace

base::Program ProgramOf(const ExternalBuilder& builder, const std::string& program,
                        std::vector<std::string> arguments) {
  std::set<std::string> variables = {"LD_LIBRARY_PATH", "LIBPATH", "PATH", "TMPDIR"};
  variables.insert(builder.variables.begin(), builder.variables.end());
  return {.path = builder.path + "/bin/" + program,
          .arguments = std::move(arguments),
          .variables = {variables.begin(), variables.end()}};
}

bool HasProgram(const ExternalBuilder& builder, const std::string& program) {
  return access(ProgramOf(builder, program, {}).path.c_str(), X_OK) == 0;
}

base::Processes::Said LogProgram(const base::Executor& executor, base::Logger log) {
  // Copies of the function share the limit.
  return [log = std::move(log),
          limit = std::make_shared<base::LogLimit>(executor, kProgramLines, kProgramPeriod)](std::string_view line) {
    std::uint64_t left_out = 0;
    if (!limit->Allow(&left_out)) return;
    if (left_out > 0) log.Warn("{} lines of this program were left out", left_out);
    log.Audit("{}", line);
  };
}

PackageBuild::PackageBuild(const base::Environment& environment, base::Processes& processes,
                           const std::vector<ExternalBuilder>& builders, BuildPlace place,
                           std::shared_ptr<const chaincode::Package> package, Done done)
    : environment_(environment),
      processes_(processes),
      builders_(builders),
      place_(std::move(place)),
      package_(std::move(package)),
      done_(std::move(done)) {
  timer_ = environment_.executor.After(kLongestBuild, [this] {
    End(base::Fail(ErrorCode::kTimeout, "external builder failed: it has taken longer than an hour"));
  });
  running_ = environment_.workers.Run(
      base::WorkKind::kDisk, [scratch = place_.scratch, package = package_] { return FillScratch(scratch, *package); },
      [this](const Result<void>& filled) {
        if (filled) return Detect(0);
        End(base::Wrap(filled.error(), "external builder failed: could not create build context"));
      });
}

PackageBuild::~PackageBuild() {
  running_.Reset();
  environment_.workers
      .Submit(
          base::WorkKind::kDisk, [folder = place_.scratch.folder] { static_cast<void>(RemoveFolder(folder)); }, [] {})
      .Detach();
}

void PackageBuild::Run(const ExternalBuilder& builder, const char* program, std::vector<std::string> arguments,
                       base::Processes::Ended ended) {
  last_lines_.clear();
  running_ = processes_.Start(
      ProgramOf(builder, program, std::move(arguments)),
      [this, log = LogProgram(environment_.executor, environment_.log.Named(builder.name))](std::string_view line) {
        log(line);
        last_lines_.emplace_back(line);
        if (last_lines_.size() > kLastLines) last_lines_.pop_front();
      },
      std::move(ended));
}

// Finds the first builder that accepts the package.
void PackageBuild::Detect(std::size_t index) {
  if (index == builders_.size()) return End(false);
  const ExternalBuilder& builder = builders_[index];
  Run(builder, "detect", {place_.scratch.source(), place_.scratch.metadata()},
      [this, index, &builder](const Result<void>& ended) { ended ? Build(builder) : Detect(index + 1); });
}

void PackageBuild::Build(const ExternalBuilder& builder) {
  environment_.log.Info("builder '{}' builds {}", builder.name, package_->id);
  const BuildScratch& scratch = place_.scratch;
  Run(builder, "build", {scratch.source(), scratch.metadata(), scratch.build()},
      [this, &builder](const Result<void>& ended) {
        if (ended) return Release(builder);
        Fail(builder,
             fmt::format("failed to build: external builder '{}' failed: {}", builder.name, ended.error().message));
      });
}

void PackageBuild::Release(const ExternalBuilder& builder) {
  if (!HasProgram(builder, "release")) return Keep(builder);
  Run(builder, "release", {place_.scratch.build(), place_.scratch.release()},
      [this, &builder](const Result<void>& ended) {
        if (ended) return Keep(builder);
        Fail(builder,
             fmt::format("failed to release: builder '{}' release failed: {}", builder.name, ended.error().message));
      });
}

void PackageBuild::Keep(const ExternalBuilder& builder) {
  running_ = environment_.workers.Run(
      base::WorkKind::kDisk,
      [place = place_, name = builder.name, id = package_->id] {
        return KeepBuild(place.scratch, name, place.folder, id);
      },
      [this](const Result<void>& kept) {
        if (kept) return End(true);
        End(base::Wrap(kept.error(), "external builder failed: could not keep what was built"));
      });
}

// The last lines are repeated for a log that shows warnings only.
void PackageBuild::Fail(const ExternalBuilder& builder, std::string message) {
  environment_.log.Warn("builder '{}' could not build {}, its last lines: {}", builder.name, package_->id,
                        fmt::join(last_lines_, " | "));
  End(base::Fail(ErrorCode::kInvalid, "external builder failed: external builder {}", message));
}

void PackageBuild::End(Result<bool> result) {
  timer_.Reset();
  running_.Reset();
  auto done = std::move(done_);
  done(std::move(result));
}

}  // namespace grapevine::runtime
