#include "dev/dev_files.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <nlohmann/json.hpp>
#include <set>
#include <utility>

#include "client/printable.h"
#include "dev/builder_script.h"
#include "dev/ignored_keys.h"
#include "os/read_file.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr std::filesystem::perms kExecutable{0755};

std::string DevCoreYaml(const DevLayout& layout, const DevPlan& plan, const DevNode& peer) {
  const auto own_peers = std::ranges::count(plan.peers, peer.msp_id, &DevNode::msp_id);
  const std::string files = fmt::format("../../../{}/peers/{}", plan.organization(peer.msp_id).folder, peer.name);
  return fmt::format(
      R"(# `grapevine dev` writes this file again at each start. `grapevine node start --config` runs this peer by itself.
peer:
  id: {name}
  localMspId: {msp_id}
  address: {address}
  listenAddress: {listen}:{port}
  chaincodeListenAddress: 127.0.0.1:{chaincode_port}
  mspConfigPath: {msp}
  fileSystemPath: data
  # Fabric's command line needs this section, and finds this file by FABRIC_CFG_PATH.
  BCCSP: {{Default: SW, SW: {{Hash: SHA2, Security: 256}}}}
  tls:
    enabled: {has_tls}
    cert: {{file: {certificate}}}
    key: {{file: {key}}}
    rootcert: {{file: {root}}}
  gossip:
    endpoint: {announced}
    externalEndpoint: {announced}
    useLeaderElection: false
    orgLeader: true
    # All peers share one thread, which may be busy with the others for longer than Fabric's timeouts.
    dialTimeout: 30s
    connTimeout: 30s
    # A peer that a push leaves out would learn of new peers and chaincodes only seconds later.
    propagatePeerNum: {push_peers}
    maxPropagationBurstLatency: 1ms
    pvtData:
      pushAckTimeout: 30s
      implicitCollectionDisseminationPolicy: {{requiredPeerCount: 0, maxPeerCount: {other_peers}}}
  deliveryclient:
    connTimeout: 30s
chaincode:
  mode: dev
  externalBuilders:
    - name: dev
      path: {builder}
      propagateEnvironment: [HOME]
ledger:
  state:
    stateDatabase: {database}
operations:
  listenAddress: {listen}:{operations_port}
metrics:
  provider: prometheus
grapevine:
  discovery:
    alwaysListed: true
)",
      fmt::arg("name", CompactJson(peer.name)), fmt::arg("msp_id", CompactJson(peer.msp_id)),
      fmt::arg("address", plan.Address(peer.port)), fmt::arg("announced", plan.Announced(peer.port)),
      fmt::arg("listen", plan.listen_address), fmt::arg("port", peer.port),
      fmt::arg("chaincode_port", peer.chaincode_port), fmt::arg("operations_port", peer.operations_port),
      fmt::arg("msp", CompactJson(files + "/msp")), fmt::arg("has_tls", plan.has_tls),
      fmt::arg("push_peers", std::max<std::size_t>(plan.peers.size(), 3)),
      fmt::arg("certificate", CompactJson(files + "/tls/server.crt")),
      fmt::arg("key", CompactJson(files + "/tls/server.key")), fmt::arg("root", CompactJson(files + "/tls/ca.crt")),
      fmt::arg("other_peers", std::max<std::ptrdiff_t>(own_peers - 1, 1)),
      fmt::arg("builder", CompactJson(layout.builder())),
      fmt::arg("database", plan.has_couchdb_rules ? "CouchDB" : "goleveldb"));
}

// Returns what a copy is to write.
Result<DevFiles> ReadCopied(const DevLayout& layout, const DevCopy& copy) {
  const std::string from = layout.root + "/" + copy.from;
  std::vector<std::string> sources;
  std::error_code error;
  GRAPEVINE_TRY(CheckInside(layout, from));
  if (!std::filesystem::is_directory(from, error)) sources.push_back(from);
  for (std::filesystem::recursive_directory_iterator entry(from, error), end; !error && entry != end;
       entry.increment(error)) {
    if (std::error_code ignored; !entry->is_directory(ignored)) sources.push_back(entry->path());
    if (sources.size() <= kMaxCopiedFiles) continue;
    return Fail(ErrorCode::kInvalid, "'{}' has more than {} files: name a smaller folder", from, kMaxCopiedFiles);
  }
  DevFiles files;
  std::size_t bytes = 0;
  for (const std::string& source : sources) {
    GRAPEVINE_TRY(CheckInside(layout, source));
    GRAPEVINE_ASSIGN(auto&& content, ReadPlainFile(source, "what is to be copied"));
    bytes += content.size();
    if (bytes > kMaxCopiedBytes) {
      return Fail(ErrorCode::kInvalid, "'{}' has more than {} bytes: name a smaller folder", from, kMaxCopiedBytes);
    }
    files[layout.root + "/" + copy.to + source.substr(from.size())] = std::move(content);
  }
  return files;
}

}  // namespace

Result<std::string> ReadPlainFile(const std::string& path, const std::string& purpose) {
  std::error_code error;
  if (std::filesystem::is_other(path, error)) return Fail(ErrorCode::kInvalid, "'{}' is not a regular file", path);
  return runtime::ReadFile(path, purpose, {kMaxCopiedBytes, "the files of a project"});
}

Result<void> PutFile(const std::string& path, const std::string& content, std::filesystem::perms mode) {
  if (ReadPlainFile(path, "a file") == content) return {};
  std::error_code error;
  std::filesystem::create_directories(std::filesystem::path(path).parent_path(), error);
  if (error) return Fail(ErrorCode::kIo, "cannot make the folder of '{}': {}", path, error.message());
  const std::string draft = path + ".new";
  unlink(draft.c_str());  // a link of that name must not be followed
  const int file = open(draft.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, static_cast<mode_t>(mode));
  std::string_view rest = content;
  while (file >= 0 && !rest.empty()) {
    const ssize_t written = write(file, rest.data(), rest.size());
    if (written < 0) break;
    rest.remove_prefix(static_cast<std::size_t>(written));
  }
  const bool is_done = file >= 0 && rest.empty() && rename(draft.c_str(), path.c_str()) == 0;
  const int cause = errno;
  if (file >= 0) close(file);
  if (is_done) return {};
  unlink(draft.c_str());
  return Fail(ErrorCode::kIo, "cannot write '{}': {}", path, std::strerror(cause));
}

Result<void> PutFiles(const DevLayout& layout, const DevFiles& files) {
  std::set<std::string> folders;
  std::vector<const DevFiles::value_type*> changed;
  for (const auto& file : files) {
    const auto [folder, is_new] = folders.insert(std::filesystem::path(file.first).parent_path());
    GRAPEVINE_TRY(is_new ? CheckInside(layout, *folder) : Result<void>());
    const auto present = ReadPlainFile(file.first, "a file");
    if (present == file.second) continue;
    if (present && IsPrivateKey(*present)) {
      return Fail(ErrorCode::kInvalid, "'{}' is a key of another network, which stays untouched: move it away",
                  file.first);
    }
    changed.push_back(&file);
  }
  for (const auto* file : changed) {
    const auto& [path, content] = *file;
    GRAPEVINE_TRY(IsPrivateKey(content) ? PutFile(path, content, kSecretFile) : PutFile(path, content));
  }
  return {};
}

bool IsPrivateKey(const std::string& content) { return content.contains("PRIVATE KEY-----"); }

Result<void> CheckInside(const DevLayout& layout, const std::string& path) {
  if (!layout.is_project) return {};
  // A dangling link could come to life by an earlier write, after this check.
  std::error_code error;
  for (std::filesystem::path part = path; part.native().size() > layout.root.size(); part = part.parent_path()) {
    if (!std::filesystem::is_symlink(part, error) || std::filesystem::exists(part, error)) continue;
    return Fail(ErrorCode::kInvalid, "'{}' is a link that leads nowhere: remove it", part.string());
  }
  const std::string full = FullPath(path) + "/";
  const std::string own = layout.own() + "/";
  const char* where = nullptr;
  if (!full.starts_with(layout.root + "/")) {
    where = "outside the project's folder";
  } else if (full.substr(layout.root.size()).contains("/.git/") ||
             (full.starts_with(own) && !(path + "/").starts_with(own))) {
    where = "in a folder that is not for this";
  }
  if (where == nullptr) return {};
  return Fail(ErrorCode::kInvalid, "a link leads '{}' to '{}', which is {}: remove the link, or name another path",
              path, FullPath(path), where);
}

Result<void> WriteNodeFiles(const DevLayout& layout, const DevPlan& plan) {
  DevFiles files = {{layout.own() + "/.gitignore", "*\n"}};
  // The builder cannot find the program in /proc, because this process forbids core dumps.
  std::error_code unknown;
  files[layout.builder() + "/program-path"] = std::filesystem::read_symlink("/proc/self/exe", unknown);
  for (const DevNode& peer : plan.peers) files[layout.Node(peer.name) + "/core.yaml"] = DevCoreYaml(layout, plan, peer);
  GRAPEVINE_TRY(PutFiles(layout, files));
  return WriteBuilder(layout.builder());
}

Result<void> WriteBuilder(const std::string& folder) {
  for (const char* program : {"detect", "build", "run", "compile"}) {
    const std::string path = folder + "/bin/" + program;
    GRAPEVINE_TRY(PutFile(path, kBuilderScript, kExecutable));
    std::error_code ignored;  // a copy of the folder may have lost the mode
    std::filesystem::permissions(path, kExecutable, ignored);
  }
  return PutFile(folder + "/node_build.cjs", kNodeBuildScript);
}

Result<std::vector<std::string>> MakeCopies(const DevLayout& layout, const DevPlan& plan) {
  std::vector<std::string> notes;
  for (const DevCopy& copy : plan.copies) {
    auto files = ReadCopied(layout, copy);
    if (!files) return base::Wrap(files.error(), "{}", copy.place);
    if (auto ignored = IgnoreCopiedKeys(layout, *files); !ignored) return base::Wrap(ignored.error(), "{}", copy.place);
    const auto replaced = std::ranges::count_if(*files, [](const DevFiles::value_type& file) {
      return ReadPlainFile(file.first, "a file").value_or(file.second) != file.second;
    });
    if (auto put = PutFiles(layout, *files); !put) return base::Wrap(put.error(), "{}", copy.place);
    if (replaced == 0) continue;
    notes.push_back(fmt::format("{}: the copy to '{}' has replaced {} file{}", copy.place, copy.to, replaced,
                                replaced == 1 ? "" : "s"));
  }
  return notes;
}

Result<void> LinkKeys(const DevLayout& layout, const DevPlan& plan) {
  std::string named = plan.keys_folder;
  if (named.empty()) return {};
  if (const char* home = std::getenv("HOME"); home != nullptr && named.starts_with("~/")) named.replace(0, 1, home);
  std::filesystem::path folder = FullPath(std::filesystem::path(layout.root) / named);
  if (folder.filename() == "test-network") folder /= "organizations";
  for (const DevOrganization& one : plan.organizations) {
    const bool has_peers = std::ranges::count(plan.peers, one.msp_id, &DevNode::msp_id) > 0;
    const auto link = folder / (has_peers ? "peerOrganizations" : "ordererOrganizations") / one.domain();
    std::error_code error;
    if (std::filesystem::equivalent(link, layout.Organization(one), error)) continue;
    // The link of a project that was moved leads nowhere.
    if (std::filesystem::is_symlink(link, error) && !std::filesystem::exists(link, error) && !error) {
      std::filesystem::remove(link, error);
    }
    std::filesystem::create_directories(link.parent_path(), error);
    if (!error) std::filesystem::create_directory_symlink(layout.Organization(one), link, error);
    if (!error) continue;
    return Fail(ErrorCode::kIo, "cannot make the link '{}' ({}): move away what is there, or change `keys_folder`",
                link.string(), error.message());
  }
  return {};
}

std::string FullPath(const std::string& path) {
  std::error_code error;
  std::string full = std::filesystem::weakly_canonical(std::filesystem::absolute(path, error), error).string();
  if (full.size() > 1 && full.ends_with('/')) full.pop_back();
  return error ? path : full;
}

}  // namespace grapevine::tools
