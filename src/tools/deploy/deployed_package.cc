#include "deploy/deployed_package.h"

#include <fmt/ranges.h>

#include <cctype>
#include <cstdint>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ascii.h"
#include "base/result.h"
#include "chaincode/archive.h"
#include "chaincode/package.h"
#include "client/package_rules.h"
#include "client/printable.h"
#include "client/source_files.h"
#include "client/temporary_folder.h"
#include "deploy/chaincode_files.h"
#include "deploy/folder_package.h"
#include "deploy/secrets.h"
#include "dev/check/package_check.h"
#include "dev/dev_files.h"
#include "launching/service_package.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// A key in PEM has a line of Base64 this long, this close to its marker. Code that only names the marker has none.
constexpr std::size_t kMinKeyLine = 40;
constexpr std::size_t kMaxKeyHeaderBytes = 200;
constexpr std::size_t kKeySearchBytes = std::size_t{1} << 20;  // A file is read in parts of this size.

bool HasPemPrivateKey(std::string_view content) {
  constexpr std::string_view kMarker = "PRIVATE KEY-----";
  for (std::size_t at = 0; (at = content.find(kMarker, at)) != std::string_view::npos; at += kMarker.size()) {
    std::size_t run = 0;
    for (const char c : content.substr(at, kMaxKeyHeaderBytes + kMinKeyLine)) {
      run = std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '+' || c == '/' || c == '\\' ? run + 1 : 0;
      if (run == kMinKeyLine) return true;
    }
  }
  return false;
}

base::Result<bool> EntryHasPrivateKey(const chaincode::ReadContent& read) {
  for (std::string text;;) {
    GRAPEVINE_ASSIGN(const auto& part, read(kKeySearchBytes));
    if (text.empty() && HasBinaryPrivateKey(part)) return true;
    text += part;
    if (HasPemPrivateKey(text)) return true;
    if (part.size() < kKeySearchBytes) return false;
    text.erase(0, text.size() - kMaxKeyHeaderBytes - kMinKeyLine);  // A key may begin at the end of a part.
  }
}

// Finds private keys in a chaincode package, which every peer's administrators can download.
// Returns the files of code.tar.gz that have a private key in PEM, DER or a key store, without the leading "src/".
// Libraries in Go's vendor and in node_modules do not count, nor does a service's connection.json. kInvalid if the
// archive cannot be read.
base::Result<std::set<std::string>> FindPackedKeys(const chaincode::Package& package) {
  std::set<std::string> keys;
  const bool is_go = base::ToLower(package.metadata.type) == "golang";
  const auto search = [&](const chaincode::ArchiveEntry& entry, const auto& read) -> base::Result<void> {
    const std::string name = std::filesystem::path(entry.name).lexically_normal();
    const bool is_library = (is_go && name.contains("/vendor/")) || name.contains("/node_modules/");
    if (entry.kind != chaincode::ArchiveEntry::Kind::kFile || is_library || name == "connection.json") return {};
    GRAPEVINE_ASSIGN(const auto& found, EntryHasPrivateKey(read));
    if (found) keys.insert(name.starts_with("src/") ? name.substr(name.find('/') + 1) : name);
    return {};
  };
  GRAPEVINE_TRY(chaincode::ReadArchive(package.code, chaincode::kMaxUnpackedBytes, search));
  return keys;
}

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
  const nlohmann::ordered_json metadata = {{"path", package.path}, {"type", package.type}, {"label", name}};
  return PackChaincode(metadata.dump(), package.files);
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
  const auto installable = is_service || is_folder ? Result<void>() : CheckFabricInstalls(*bytes, *parsed);
  if (!installable)
    say("Warning: peers of Fabric 3.1.6 or later cannot use this package: " + installable.error().message);
  return DeployedPackage{
      .id = parsed->id, .bytes = std::move(*bytes), .is_service = is_service, .build = std::move(build)};
}

}  // namespace grapevine::tools
