#include "app/dev/source_watch.h"

#include <fmt/core.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <initializer_list>
#include <string_view>

namespace grapevine::app {

namespace {

bool IsAmong(std::string_view name, std::initializer_list<std::string_view> names) {
  return std::ranges::find(names, name) != names.end();
}

bool HoldsNoSource(const std::string& name, int depth) {
  return name.starts_with('.') || IsAmong(name, {"node_modules", "grapevine-dev"}) ||
         (depth == 0 &&
          IsAmong(name, {"build", "coverage", "dist", "target", "test", "tests", "vendor", "organizations"}));
}

bool IsSource(const std::filesystem::path& file, bool is_typescript) {
  const std::string name = file.filename();
  const std::string extension = file.extension();
  if (name.starts_with('.') || name.ends_with("_test.go") ||
      IsAmong(name, {"package-lock.json", "npm-shrinkwrap.json", "dependency-reduced-pom.xml"})) {
    return false;
  }
  if (IsAmong(extension, {".js", ".cjs", ".mjs"})) return !is_typescript;
  return !name.ends_with(".d.ts") && IsAmong(extension, {".ts", ".cts", ".mts", ".json", ".go", ".mod", ".java", ".kt",
                                                         ".gradle", ".kts", ".xml", ".properties"});
}

std::size_t FileFingerprint(const std::string& path) {
  struct stat status{};
  if (stat(path.c_str(), &status) != 0) return 0;
  return std::hash<std::string>()(fmt::format("{} {} {} {} {}", path, status.st_ino, status.st_size,
                                              status.st_mtim.tv_sec, status.st_mtim.tv_nsec));
}

}  // namespace

std::size_t SourceFingerprint(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_directory(path, error)) return FileFingerprint(path);
  const bool is_typescript = std::filesystem::exists(path + "/tsconfig.json", error);
  std::size_t sum = 0;
  std::filesystem::recursive_directory_iterator entry(path, std::filesystem::directory_options::skip_permission_denied,
                                                      error);
  for (; !error && entry != std::filesystem::recursive_directory_iterator(); entry.increment(error)) {
    if (HoldsNoSource(entry->path().filename(), entry.depth())) entry.disable_recursion_pending();
    if (IsSource(entry->path(), is_typescript)) sum += FileFingerprint(entry->path());
  }
  return sum;
}

SourceWatch::SourceWatch(base::Executor& executor, base::Workers& workers, std::string path)
    : executor_(executor), workers_(workers), path_(std::move(path)), seen_(SourceFingerprint(path_)), taken_(seen_) {
  LookLater();
}

void SourceWatch::LookLater() {
  pending_ = executor_.After(kInterval, [this] {
    pending_ = workers_.Run(
        base::WorkKind::kDisk, [path = path_] { return SourceFingerprint(path); },
        [this](std::size_t fingerprint) {
          seen_ = fingerprint;
          LookLater();
        });
  });
}

}  // namespace grapevine::app
