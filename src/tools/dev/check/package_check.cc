#include "dev/check/package_check.h"

#include <filesystem>
#include <nlohmann/json.hpp>
#include <set>
#include <sstream>
#include <utility>

#include "base/ascii.h"
#include "client/printable.h"
#include "client/source_files.h"
#include "dev/check/clock_script.h"
#include "dev/dev_files.h"
#include "encoding/decode.h"
#include "project/project_files.h"
#include "query/index.h"

namespace grapevine::tools::check {

namespace {

std::string TextOrNothing(const std::string& path) {
  return encoding::DecodeText(ReadPlainFile(path, "a file").value_or(""));
}

// Returns the rest of each line of a file that begins with `start`.
std::set<std::string> ListedAs(const std::string& path, std::string_view start) {
  std::set<std::string> found;
  std::istringstream lines(TextOrNothing(path));
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with(start)) found.insert(line.substr(start.size()));
  }
  return found;
}

std::filesystem::path WithoutLinks(const std::filesystem::path& path) {
  std::error_code error;
  const std::filesystem::path real = std::filesystem::weakly_canonical(path, error);
  return error ? path : real;
}

const nlohmann::json& ObjectOrEmpty(const nlohmann::json& object, const char* name) {
  static const nlohmann::json kEmpty = nlohmann::json::object();
  return object.contains(name) && object[name].is_object() ? object[name] : kEmpty;
}

class PackageInspection {
 public:
  PackageInspection(const BuiltChaincode& chaincode, const std::string& network_folder)
      : chaincode_(chaincode),
        source_(WithoutLinks(chaincode.source)),
        layout_(ChooseLayout()),
        survey_(SurveySourceFiles(layout_, WithoutLinks(network_folder))) {
    std::set<std::string> packed = ListedAs(chaincode.output + kPackageList, "file ");
    if (packed.empty()) return;
    survey_.files = std::move(packed);
    for (const std::string& file : std::set(survey_.files)) survey_.files.insert(WithoutLinks(file));
    survey_.errors.clear();
    survey_.is_complete = true;
  }

  std::vector<std::string> Run() {
    for (const auto& [name, text] : survey_.metadata) {
      const auto packed = CheckIndexFile(name, text);
      if (chaincode_.is_service && !(name.starts_with("META-INF/statedb/") && name.ends_with(".json"))) continue;
      if (!packed) {
        problems_.push_back(packed.error().message);
      } else if (const auto index = query::ParseIndex(text); !index) {
        problems_.push_back(fmt::format("CouchDB makes no index of {}: {}", name, index.error().message));
      }
    }
    if (chaincode_.is_service) return std::move(problems_);
    problems_.insert(problems_.end(), survey_.errors.begin(), survey_.errors.end());
    for (const std::string& problem : ListedAs(chaincode_.output + kPackageList, "problem "))
      project::AddOnce(problems_, problem);
    if (chaincode_.language == "node") CheckNode();
    if (chaincode_.language == "go") CheckGo();
    if (chaincode_.language == "java") CheckJava();
    return std::move(problems_);
  }

 private:
  SourceLayout ChooseLayout() const {
    if (chaincode_.language != "go") return chaincode_.language == "node" ? NodeLayout(source_) : JavaLayout(source_);
    std::error_code ignored;
    for (std::filesystem::path root = source_; root.has_relative_path(); root = root.parent_path()) {
      if (std::filesystem::exists(root / "go.mod", ignored)) return GoModuleLayout(root, source_);
    }
    return GoModuleLayout(source_, source_);
  }

  // A file that was removed after it had been listed is not missed.
  bool Lacks(const std::filesystem::path& file) const {
    std::error_code ignored;
    return survey_.is_complete && !survey_.files.contains(file) && !survey_.files.contains(WithoutLinks(file)) &&
           std::filesystem::exists(file, ignored);
  }
  bool Has(const char* name) const {
    std::error_code ignored;
    return std::filesystem::exists(source_ / name, ignored);
  }
  std::string Shown(const std::filesystem::path& path) const { return WithoutLinks(path).lexically_proximate(source_); }

  // Reports the needed files that the package leaves out of its own folder, and returns those that are outside of it.
  std::vector<std::string> CheckNeededFiles(std::set<std::string> needed) {
    needed.merge(ListedAs(chaincode_.output + kPackageList, "needs "));
    std::vector<std::string> outside;
    for (const std::string& file : needed) {
      if (!Lacks(file)) continue;
      if (!project::IsWithin(WithoutLinks(file).native(), layout_.folder.native())) {
        outside.push_back(file);
        continue;
      }
      problems_.push_back(
          fmt::format("it needs {}, which its package leaves out. Let the build write it, or name it or "
                      "its ignored folder as `!PATH` in .grapevineignore",
                      Shown(file)));
    }
    return outside;
  }

  void CheckNode() {
    const auto manifest = nlohmann::json::parse(TextOrNothing(source_ / "package.json"), nullptr, false);
    if (!ObjectOrEmpty(manifest, "scripts").contains("start") && !Has("server.js")) {
      problems_.emplace_back(
          R"(package.json has no start script, but Fabric runs `npm start`. Add "scripts": {"start": "fabric-chaincode-node start"})");
    }
    CheckDependencies(manifest);
    for (const std::string& name : ListedAs(chaincode_.output + "/imports", "library ")) {
      problems_.push_back(fmt::format("it loads the library {}, which {}. Add it to the dependencies in package.json",
                                      name,
                                      ObjectOrEmpty(manifest, "devDependencies").contains(name)
                                          ? "is only in devDependencies, and Fabric does not install those"
                                          : "Fabric would not install"));
    }
    for (const std::string& file : CheckNeededFiles(ListedAs(chaincode_.output + "/imports", "file "))) {
      problems_.push_back(
          fmt::format("it loads {}, which its package would lack. Move or bundle that into its folder", Shown(file)));
    }
  }

  // `npm ci` compares the lock file with the devDependencies too, although Fabric does not install them.
  void CheckDependencies(const nlohmann::json& manifest) {
    const char* const lock_name = Has("npm-shrinkwrap.json") ? "npm-shrinkwrap.json" : "package-lock.json";
    const auto lock = nlohmann::json::parse(TextOrNothing(source_ / lock_name), nullptr, false);
    const nlohmann::json& locked = ObjectOrEmpty(lock, "packages");
    const nlohmann::json& installed = ObjectOrEmpty(manifest, "dependencies");
    const auto check_lock = [&](const std::string& name) {
      if (locked.empty() || locked.contains("node_modules/" + name)) return;
      problems_.push_back(
          fmt::format("{} lacks the library {}, so Fabric's `npm ci` fails. Run `npm install`", lock_name, name));
    };
    for (auto one = installed.begin(); one != installed.end(); ++one) {
      const std::string version = one->is_string() ? one->get<std::string>() : "";
      const bool is_path = version.starts_with("file:") || version.starts_with("../") || version.starts_with('/');
      if (version.starts_with("workspace:") || version.starts_with("link:") ||
          (is_path && Shown(source_ / version.substr(version.find(':') + 1)).starts_with(".."))) {
        problems_.push_back(
            fmt::format("the library {} is at \"{}\", where Fabric's npm cannot get it. Put the result of `npm pack` "
                        "into the chaincode's folder, and depend on that",
                        one.key(), version));
      } else {
        check_lock(one.key());
      }
    }
    const nlohmann::json& tools = ObjectOrEmpty(manifest, "devDependencies");
    for (auto one = tools.begin(); one != tools.end(); ++one) {
      if (!installed.contains(one.key())) check_lock(one.key());
    }
  }

  void CheckGo() {
    if (std::error_code ignored; std::filesystem::exists(chaincode_.output + "/completed.mod", ignored)) {
      problems_.emplace_back(
          "go.mod or go.sum is incomplete, and Fabric builds with them as they are. Run `go mod tidy`");
    }
    std::set<std::string> sources = ListedAs(chaincode_.output + "/sources", "file ");
    std::erase_if(sources, [](const std::string& file) { return !file.ends_with(".go"); });
    std::set<std::string> folders;
    for (const std::string& file : CheckNeededFiles(std::move(sources))) {
      if (file.ends_with(".go")) folders.insert(Shown(std::filesystem::path(file).parent_path()));
    }
    for (const std::string& folder : folders) {
      problems_.push_back(
          fmt::format("it imports the code in {}, which its package would lack. Run `go mod vendor`", folder));
    }
  }

  void CheckJava() {
    const std::string script = TextOrNothing(source_ / "build.gradle") + TextOrNothing(source_ / "build.gradle.kts");
    const bool needs_projects = (script.contains("project(':") || script.contains("project(\":")) &&
                                !Has("settings.gradle") && !Has("settings.gradle.kts");
    if (!needs_projects && !(script.empty() && HasParentAbove())) return;
    problems_.push_back(
        fmt::format("its build needs {}, which its package would lack. Package a folder with the finished jar",
                    needs_projects ? "other Gradle projects" : "../pom.xml"));
  }

  // Tells whether pom.xml names the project of the folder above as its parent.
  bool HasParentAbove() const {
    const auto element = [](const std::string& text, const std::string& name) {
      const std::size_t begin = text.find("<" + name + ">");
      return begin == std::string::npos ? std::string()
                                        : text.substr(begin, text.find("</" + name + ">", begin) - begin);
    };
    const std::string parent = element(element(TextOrNothing(source_ / "pom.xml"), "parent"), "artifactId");
    const std::string above = TextOrNothing(source_.parent_path() / "pom.xml");
    return !parent.empty() && above.contains(parent + "<") && element(element(above, "parent"), "artifactId") != parent;
  }

  const BuiltChaincode& chaincode_;
  const std::filesystem::path source_;
  const SourceLayout layout_;
  SourceSurvey survey_;
  std::vector<std::string> problems_;
};

}  // namespace

std::string ReadBuiltLanguage(const std::string& output) {
  return std::string(base::Trim(TextOrNothing(output + "/language")));
}

base::Result<void> TraceImports(const std::string& source, const std::string& output) {
  if (ReadBuiltLanguage(output) != "node") return {};
  const std::string script = output + "/imports.cjs";
  base::Result<void> done = PutFile(script, kImportsScript);
  if (done) done = PutFile(output + "/imports-root", WithoutLinks(source));
  const std::string errors = output + "/errors.cjs";
  if (done) done = PutFile(errors, kErrorsScript);
  const std::string options = output + "/node-options";
  const std::string preloads = fmt::format(" --require {} --require {}", CompactJson(script), CompactJson(errors));
  return done ? PutFile(options, TextOrNothing(options) + preloads) : done;
}

void ForgetImports(const std::string& output) {
  std::error_code ignored;  // The build has shown that the folder can be written.
  std::filesystem::remove(output + "/imports", ignored);
}

std::vector<std::string> FindPackageProblems(const BuiltChaincode& chaincode, const std::string& network_folder) {
  if (chaincode.language.empty() || chaincode.language == "program") return {};
  std::vector<std::string> problems = PackageInspection(chaincode, network_folder).Run();
  problems.resize(std::min(problems.size(), kMaxPackageProblems));
  for (std::string& problem : problems) problem = Printable(problem);
  return problems;
}

bool IsLeftOutOfPackage(const BuiltChaincode& chaincode, const std::string& file) {
  const std::set<std::string> packed = ListedAs(chaincode.output + kPackageList, "file ");
  return !packed.empty() && !packed.contains(file) && !file.contains("/node_modules/");
}

std::vector<std::string> ReadBuildProblems(const BuiltChaincode& chaincode, const std::string& kind) {
  std::vector<std::string> problems;
  for (const std::string& text : ListedAs(chaincode.output + "/findings", kind + " ")) {
    if (problems.size() < kMaxPackageProblems) problems.push_back(Printable(text));
  }
  return problems;
}

}  // namespace grapevine::tools::check
