#include "deploy/folder_package.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <sstream>
#include <utility>
#include <vector>

#include "base/error_cause.h"
#include "client/package_rules.h"
#include "client/run_tool.h"
#include "client/source_files.h"
#include "deploy/chaincode_files.h"
#include "deploy/clean_copy.h"
#include "dev/dev_files.h"
#include "encoding/decode.h"
#include "launching/posix_processes.h"
#include "os/event_loop.h"
#include "project/project_files.h"
#include "runtime/configuration_file.h"

namespace grapevine::tools {

namespace fs = std::filesystem;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr std::size_t kMaxQuotedBuildBytes = 1'000;
constexpr char kBuildLineStart[] = "[build] ";
// Fabric's `peer` leaves these out at any depth, but below src they are packages of Java.
constexpr char kUnpackedInJava[] =
    "!/.mvn/\n*.class\ntarget/\nbuild/\nout/\n!/src/**/target/\n!/src/**/build/\n!/src/**/out/";

std::string SourceTextOf(const std::string& path) {
  return encoding::DecodeText(ReadPlainFile(path, "a source").value_or(""));
}

// Returns the language as builder.sh names it, and by the same signs.
Result<std::string> FindSourceLanguage(const std::string& folder) {
  std::set<std::string> signs;
  std::error_code error;
  for (const std::string& place : {folder + "/lib", folder}) {
    for (std::filesystem::directory_iterator entry(place, error), end; !error && entry != end; entry.increment(error)) {
      if (place == folder) signs.insert({entry->path().filename(), entry->path().extension()});
      if (entry->path().extension() == ".jar") signs.insert(".jar");
    }
  }
  if (error) return Fail(ErrorCode::kIo, "cannot read the folder '{}': {}", folder, error.message());
  const std::string manifest = SourceTextOf(folder + "/package.json");
  for (const char* library : {"fabric-shim", "fabric-contract-api", "fabric-chaincode-node"}) {
    if (manifest.contains(library)) return "node";
  }
  if (signs.contains("pom.xml") || signs.contains("build.gradle") || signs.contains("build.gradle.kts")) return "java";
  if (signs.contains("go.mod") || signs.contains(".go")) return "go";
  if (signs.contains(".jar")) return "java";
  if (signs.contains("package.json")) return "node";
  return Fail(ErrorCode::kInvalid,
              "'{}' has no go.mod, package.json, build.gradle, pom.xml or jar: name the folder that has one", folder);
}

struct GoProgram {
  std::string folder{};
  std::string import_path{};
  std::string module{};
  std::vector<std::string> files{};  // It is built from these, and from modules that Go downloads.
  bool has_shim = false;
};

Result<std::string> ListWithGo(const std::string& folder, const char* option, const char* format,
                               const char* packages) {
  return RunGo({{"list", "-e", option, "-f", format, packages},
                folder,
                {{"GO111MODULE", "on"}, {"GOWORK", "off"}, {"PWD", folder}}});
}

Result<void> ListGoProgramFiles(GoProgram& program) {
  GRAPEVINE_ASSIGN(const auto& listed, ListWithGo(program.folder, "-deps", R"({{if eq .Name "shim"}}shim
{{end}}{{with .Module}}{{if or .Main (and .Replace (not .Replace.Version))}}{{.GoMod}}
{{range $.GoFiles}}{{$.Dir}}/{{.}}
{{end}}{{range $.CgoFiles}}{{$.Dir}}/{{.}}
{{end}}{{range $.EmbedFiles}}{{$.Dir}}/{{.}}
{{end}}{{end}}{{end}})",
                                                  "."));
  program.files = project::SplitAt(listed, "\n");
  program.has_shim = std::erase(program.files, "shim") > 0;
  return {};
}

// The program is the folder's package, or else the only one below it, or the only one that uses Fabric's shim.
Result<GoProgram> ChooseGoProgram(const std::string& folder) {
  const auto listed =
      ListWithGo(folder, "-find",
                 "{{if and (eq .Name \"main\") .Module}}{{.Dir}}\n{{.ImportPath}}\n{{.Module.Dir}}{{end}}", "./...");
  if (!listed) return std::unexpected(listed.error());
  std::vector<GoProgram> programs;
  std::istringstream lines(*listed);
  for (std::string place, path, module; std::getline(std::getline(std::getline(lines, place), path), module);) {
    programs.push_back({.folder = place, .import_path = path, .module = module});
  }
  const auto prefer = [&](const auto& is_preferred) {
    if (std::ranges::any_of(programs, is_preferred)) std::erase_if(programs, std::not_fn(is_preferred));
  };
  prefer([&](const GoProgram& program) { return program.folder == folder; });
  for (GoProgram& program : programs) {
    GRAPEVINE_TRY(ListGoProgramFiles(program));
  }
  prefer([](const GoProgram& program) { return program.has_shim; });
  if (programs.size() == 1) return programs.front();
  if (programs.empty()) return Fail(ErrorCode::kInvalid, "'{}' has no package main in a Go module", folder);
  std::set<std::string> places;
  for (const GoProgram& program : programs) places.insert(program.folder);
  return Fail(ErrorCode::kInvalid, "'{}' has several programs; name the folder of one: {}", folder,
              NameSomeFiles(places));
}

void NeedLockFiles(ChaincodeFiles& project, const fs::path& folder) {
  for (const char* name : {"package.json", "package-lock.json", "npm-shrinkwrap.json", "yarn.lock", "pnpm-lock.yaml"})
    project.Need(folder / name);
}

// Adds what a project for Node.js needs although git may ignore it.
void NeedNodeFiles(ChaincodeFiles& project, const fs::path& folder) {
  NeedLockFiles(project, folder);
  project.Need(folder / "META-INF");
  const auto manifest = nlohmann::json::parse(SourceTextOf(folder / "package.json"), nullptr, false).flatten();
  const auto need = [&](const std::string& path, bool is_top_enough) {
    const fs::path relative = (fs::path(path) / "").lexically_normal().parent_path();
    if (relative.empty() || relative.is_absolute() || *relative.begin() == "." || *relative.begin() == "..") return;
    project.NeedOutput(folder / (is_top_enough ? *relative.begin() : relative));
  };
  std::error_code ignored;
  const bool is_built = manifest.contains("/scripts/build") || fs::exists(folder / "tsconfig.json", ignored);
  for (auto one = manifest.begin(); one != manifest.end(); ++one) {
    const std::string text = one->is_string() ? one->get<std::string>() : "";
    if (one.key().contains("ependencies/") && (text.starts_with("file:") || text.starts_with("./")))
      need(text.substr(text.find(':') + 1), false);
    if (one.key() == "/main" && !is_built) need(text, true);
  }
  if (is_built) return;
  for (const char* name : {"dist", "build", "lib", "out"}) need(name, true);
}

class FolderPacker {
 public:
  FolderPacker(const std::string& folder, const std::string& scratch, const std::string& language, Waiter& waiter,
               const std::function<void(const std::string&)>& say)
      : folder_(folder), scratch_(scratch), waiter_(waiter), say_(say) {
    package_.type = language == "go" ? "golang" : language;
    package_.built = {.package_id = {}, .source = folder, .output = scratch + "/output", .language = language};
  }

  Result<FolderPackage> Pack() {
    Result<void> done = package_.type == "node" ? PackNode() : package_.type == "java" ? PackJava() : PackGo();
    if (done) done = CheckUnpackedSize(package_.files);
    if (done) done = PutFile(package_.built.output + check::kPackageList, list_);
    if (done) return std::move(package_);
    done.error().message = WithOriginalPaths(done.error().message);
    return std::unexpected(done.error());
  }

 private:
  Result<void> PackGo() {
    GRAPEVINE_ASSIGN(const auto& program, ChooseGoProgram(folder_));
    const fs::path module = program.module;
    ChaincodeFiles project(module, module, "", scratch_);
    for (const char* name : {"vendor", "go.mod", "go.sum"}) project.Need(module / name);
    for (const std::string& file : program.files) {
      if (project::IsWithin(file, module.native())) project.Need(file);
      list_ += "needs " + file + "\n";
    }
    package_.path = program.import_path;
    auto collected = Collect(project, GoModuleLayout(module, folder_));
    AddFolderEntries(package_.files);
    return collected;
  }

  Result<void> PackJava() {
    ChaincodeFiles project(folder_, folder_, kUnpackedInJava, scratch_);
    for (const char* name : {"gradle", "gradlew", ".mvn"}) project.Need(folder_ / name);
    for (const char* name : {"lib", "libs"}) {
      project.Need(folder_ / name, ".jar");
      project.NeedOutput(folder_ / name);
    }
    std::error_code error;
    for (fs::directory_iterator entry(folder_, error), end; !error && entry != end; entry.increment(error)) {
      if (entry->path().extension() == ".jar") project.Need(entry->path());
    }
    return Collect(project, JavaLayout(folder_));
  }

  Result<void> PackNode() {
    prefix_ = scratch_ + "/copy";
    package_.clean_copy = prefix_ + folder_.native();
    const fs::path top = FindNodeWorkspace(folder_);
    ChaincodeFiles project(folder_, top, "", scratch_);
    NeedNodeFiles(project, folder_);
    Result<void> done = CopyProject(project, folder_, prefix_);
    if (done) done = project.outcome();
    if (done && top != folder_) {
      ChaincodeFiles workspace(top, top, "", scratch_);
      NeedLockFiles(workspace, top);
      done = CopyProject(workspace, top, prefix_, folder_);
      if (done) done = workspace.outcome();
    }
    if (!done) return done;
    LinkSurroundings(top, prefix_);
    if (done = Build(); !done) return done;
    // The build has used these settings even if git ignores them.
    std::error_code ignored;
    for (const char* name : {".npmrc", ".yarnrc", ".yarnrc.yml"}) {
      if (fs::exists(folder_ / name, ignored) && !project.Includes(folder_ / name, false))
        fs::remove(prefix_ + (folder_ / name).native(), ignored);
    }
    for (const std::string& file : project::SplitAt(SourceTextOf(package_.built.output + "/needed"), "\n"))
      list_ += "needs " + WithOriginalPaths(file) + "\n";
    if (done = Collect(project, NodeLayout(package_.clean_copy)); !done) return done;
    return CheckLibrarySources(top);
  }

  // Runs the builder of `grapevine dev`, which leaves its findings in the output folder.
  Result<void> Build() {
    const std::string& output = package_.built.output;
    GRAPEVINE_TRY(WriteBuilder(output + "/builder"));
    base::Program compile{.path = "/usr/bin/env",
                          .arguments = {"GRAPEVINE_CLEAN_COPY=" + prefix_, "/bin/sh", output + "/builder/bin/compile",
                                        package_.clean_copy, output},
                          .variables = {}};
    for (const auto& [variable, unused] : runtime::ReadProcessEnvironment()) compile.variables.push_back(variable);
    runtime::PosixProcesses processes(waiter_.loop());
    const auto said = [&](std::string_view line) { say_(kBuildLineStart + WithOriginalPaths(std::string(line))); };
    const auto built = waiter_.For<void>([&](const auto& ended) { return processes.Start(compile, said, ended); },
                                         Waiter::kForever, "the build");
    if (built) return {};
    return base::WithCause(
        base::ErrorCause::kFailedBuild,
        Fail(ErrorCode::kInvalid,
             "'{}' cannot be built in a clean copy ({}): fix what the build says. If it needs a file that git "
             "ignores, name that as `!PATH` in .grapevineignore",
             folder_.native(), built.error().message));
  }

  // A peer that has neither a lock file nor the project's .npmrc asks the default registry for a private library.
  Result<void> CheckLibrarySources(const fs::path& top) const {
    const PackedFiles& files = package_.files;
    if (files.contains("src/package-lock.json") || files.contains("src/npm-shrinkwrap.json")) return {};
    for (const fs::path& settings : {folder_ / ".npmrc", top / ".npmrc"}) {
      const auto names_registry = [](const std::string& line) {
        return line.find_first_of("#;") > line.find('=') && line.substr(0, line.find('=')).contains("registry") &&
               !line.starts_with("//");
      };
      if (files.contains("src/.npmrc") ||
          std::ranges::none_of(project::SplitAt(SourceTextOf(settings), "\r\n"), names_registry))
        continue;
      return Fail(ErrorCode::kInvalid,
                  "the package leaves out '{}', which names a registry, so peers could install other libraries of the "
                  "same names. Keep it in the chaincode's folder and in git, with its token as ${{NPM_TOKEN}}; or pack "
                  "it as it is, with `!.npmrc` in .grapevineignore; or add a package-lock.json",
                  settings.native());
    }
    say_("The package has no package-lock.json, so each peer installs the newest libraries that package.json allows");
    return {};
  }

  // A clean copy has only the project's files and what its build made, so git is not asked about it.
  Result<void> Collect(ChaincodeFiles& project, SourceLayout layout) {
    const fs::path root = WithOriginalPaths(layout.folder);
    layout.is_left_out = [](const std::string& name, bool) { return name == ".git" || name == "node_modules"; };
    layout.is_ignored = [&](const fs::path& place, bool is_folder) {
      const fs::path path = WithOriginalPaths(place);
      if (project.LeavesOut(path, is_folder, place) || (prefix_.empty() && !project.Includes(path, is_folder)))
        return true;
      if (!is_folder && project.IsBroughtBack(path, false)) package_.brought_back.insert(path.lexically_relative(root));
      return false;
    };
    Result<void> done = project.outcome();
    if (done) done = AddSourceFiles(layout, package_.files);
    if (done) done = project.outcome();
    if (!done) return done;
    std::error_code ignored;
    for (const auto& [name, content] : package_.files) {
      const fs::path path = name.starts_with(layout.prefix) ? root / name.substr(layout.prefix.size()) : folder_ / name;
      list_ += "file " + path.native() + "\n";
    }
    std::set<std::string> names = project.ignored();
    // The build has written some of them again.
    std::erase_if(names,
                  [&](const auto& name) { return !prefix_.empty() && fs::exists(layout.folder / name, ignored); });
    if (!names.empty()) say_("The package leaves out what is ignored: " + NameSomeFiles(names));
    if (project.secrets().empty()) return {};
    say_(fmt::format("The package leaves out what may have secrets: {}; `!NAME` in .grapevineignore brings a file back",
                     NameSomeFiles(project.secrets())));
    return {};
  }

  std::string WithOriginalPaths(std::string text) const {
    for (std::size_t at = 0; !prefix_.empty() && (at = text.find(prefix_, at)) != std::string::npos;)
      text.erase(at, prefix_.size());
    return text;
  }

  const fs::path folder_;
  const std::string scratch_;
  Waiter& waiter_;
  const std::function<void(const std::string&)>& say_;
  std::string prefix_;  // The path of a clean copy begins with it.
  std::string list_;    // It has the format of check::kPackageList.
  FolderPackage package_;
};

}  // namespace

Result<FolderPackage> PackFolder(const std::string& folder, const std::string& scratch, Waiter& waiter,
                                 const std::function<void(const std::string& line)>& say) {
  GRAPEVINE_ASSIGN(const auto& language, FindSourceLanguage(folder));
  return FolderPacker(folder, scratch, language, waiter, say).Pack();
}

Result<void> ListFolderPackage(const std::string& folder, const std::string& output) {
  // A network may kill this process at any time, so the next one removes what it has left.
  const std::string scratch = FullPath(output) + "/packing";
  std::error_code ignored;
  fs::remove_all(scratch, ignored);
  fs::create_directory(scratch, ignored);
  runtime::EventLoop loop;
  Waiter waiter(loop);
  std::string said;
  const auto package = PackFolder(FullPath(folder), scratch, waiter, [&](const std::string& line) {
    if (line.starts_with(kBuildLineStart) && said.size() < kMaxQuotedBuildBytes) said += " " + line;
  });
  std::string list;
  if (package) {
    list = ReadPlainFile(package->built.output + check::kPackageList, "the list").value_or("");
  } else {
    const base::Error& error = package.error();
    list = "problem " + error.message + (error.cause == base::ErrorCause::kFailedBuild ? "." + said : "");
    std::ranges::replace(list, '\n', ' ');
  }
  fs::remove_all(scratch, ignored);
  return PutFile(output + check::kPackageList, list);
}

}  // namespace grapevine::tools
