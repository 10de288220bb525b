#include "cli/check_command.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <nlohmann/json.hpp>
#include <vector>

#include "client/printable.h"
#include "client/temporary_folder.h"
#include "config/check.h"
#include "config/value.h"
#include "datafolder/disk_space.h"
#include "datafolder/takeover/take_over_check.h"
#include "os/event_loop.h"
#include "os/folder_owner.h"
#include "os/posix_files.h"
#include "os/worker_pool.h"
#include "rpc/socket.h"
#include "runtime/configuration_file.h"
#include "runtime/key_exchange_check.h"
#include "runtime/needs_check.h"
#include "runtime/peer_check.h"
#include "runtime/setting_inputs.h"

namespace grapevine::tools {
namespace {

using config::ConfigFinding;
using config::ConfigFindings;
using config::Severity;

std::size_t Count(const ConfigFindings& findings, Severity severity) {
  return static_cast<std::size_t>(std::ranges::count(findings, severity, &ConfigFinding::severity));
}

std::string Counted(std::size_t count, const char* what) {
  return fmt::format("{} {}{}", count, what, count == 1 ? "" : "s");
}

void PrintText(const std::string& path, const config::EffectiveSettings& settings, const ConfigFindings& findings,
               std::ostream& out) {
  for (const auto& [key, setting] : settings) {
    out << Printable(fmt::format("{} = {} ({})", key, setting.value.empty() ? "none" : setting.value, setting.source))
        << "\n";
  }
  for (const ConfigFinding& finding : findings) {
    out << fmt::format("{:7} {}\n", ToString(finding.severity), ToString(finding));
  }
  out << fmt::format("{}: {}, {}, {}\n", path, Counted(Count(findings, Severity::kError), "error"),
                     Counted(Count(findings, Severity::kWarning), "warning"),
                     Counted(Count(findings, Severity::kNote), "note"));
}

void PrintJson(const std::string& path, const config::EffectiveSettings& settings, const ConfigFindings& findings,
               std::ostream& out) {
  nlohmann::ordered_json list = nlohmann::ordered_json::array();
  for (const ConfigFinding& finding : findings) {
    list.push_back({{"severity", ToString(finding.severity)},
                    {"key", finding.key},
                    {"value", finding.value},
                    {"rule", finding.rule},
                    {"remedy", finding.remedy}});
  }
  nlohmann::ordered_json object = {{"file", path},
                                   {"errors", Count(findings, Severity::kError)},
                                   {"warnings", Count(findings, Severity::kWarning)},
                                   {"notes", Count(findings, Severity::kNote)},
                                   {"findings", std::move(list)}};
  for (const auto& [key, setting] : settings) {
    object["settings"][key] = {{"value", setting.value}, {"source", setting.source}};
  }
  // Values are the user's bytes, which need not be text.
  out << object.dump(2, ' ', false, nlohmann::ordered_json::error_handler_t::replace) << "\n";
}

// Root can read and write everything, which says nothing about the node's user.
ConfigFindings CheckAsOwner(const runtime::LoadedConfiguration& loaded, base::WallTime now) {
  const config::Configuration& configuration = loaded.reading.configuration;
  const std::string& folder = configuration.data_folder;
  const auto owner = runtime::FindOtherOwner(folder);
  runtime::ActingUser user;
  const auto changed = owner ? user.Become(*owner) : base::Result<void>();
  ConfigFindings findings = runtime::CheckPeer(configuration, now);
  const auto add = [&](Severity severity, std::string rule, std::string remedy) {
    findings.push_back({severity, "peer.fileSystemPath", folder, std::move(rule), std::move(remedy)});
  };
  struct stat state{};
  if (!changed) {
    add(Severity::kWarning, "everything was checked as root", changed.error().message);
  } else if (owner) {
    add(Severity::kNote, fmt::format("belongs to user {}, so everything was checked as that user", owner->name),
        "run the peer as that user");
  } else if (geteuid() == 0 && stat(folder.c_str(), &state) == 0 && state.st_uid != 0) {
    const std::string name = runtime::NameOfUser(state.st_uid);
    add(Severity::kWarning, fmt::format("belongs to user {}, but a peer has run there as root", name),
        fmt::format("before it runs as {0}: `chown -R {0} {1}`", name, folder));
  }
  return findings;
}

// The start does not ask this: a name may come later. A name server that is slow is not waited for.
ConfigFindings CheckBootstrapNames(const config::Configuration& configuration, runtime::EventLoop& loop) {
  constexpr base::Duration kPatience = std::chrono::seconds(1);
  ConfigFindings findings;
  if (!configuration.proxy.https_proxy.empty()) return findings;  // the proxy resolves them
  runtime::WorkerPool workers(loop, 1);
  std::vector<base::Handle> questions;
  std::size_t answers = 0;
  for (const base::Endpoint& peer : configuration.gossip.bootstrap) {
    const auto parts = rpc::SplitEndpoint(peer);
    if (!parts || !config::CheckEndpoint(peer)) continue;
    questions.push_back(workers.Run(
        base::WorkKind::kResolve, [name = *parts] { return rpc::Resolve(name); },
        [&, peer](const base::Result<std::vector<rpc::SocketAddress>>& found) {
          ++answers;
          if (found) return;
          findings.push_back({Severity::kNote, "peer.gossip.bootstrap", peer, found.error().message,
                              "correct the name, unless that peer has not been started yet"});
        }));
  }
  loop.RunUntil([&] { return answers == questions.size(); }, kPatience);
  return findings;
}

ConfigFindings CheckFabricChannels(base::FileSystem& files, const config::Configuration& configuration) {
  if (configuration.shared_folder.empty()) return {};
  ConfigFindings findings = runtime::CheckChannelNeeds(files, configuration);
  const auto folder = TemporaryFolder::Make("check");
  const auto scratch = folder ? base::Result<std::string>((*folder)->path()) : std::unexpected(folder.error());
  std::ranges::move(datafolder::CheckMissingPrivateData(files, configuration, scratch), std::back_inserter(findings));
  return findings;
}

}  // namespace

int RunNodeCheck(const CheckOptions& options, std::ostream& out, std::ostream& err) {
  config::SettingInputs inputs;
  const auto loaded = runtime::LoadWithInputs(options.config, options.environment, inputs);
  if (!loaded) {
    err << "Error: " << loaded.error().message << "\n";
    return 1;
  }
  ConfigFindings findings = loaded->reading.findings;
  const config::Configuration& configuration = loaded->reading.configuration;
  runtime::EventLoop loop;
  std::ranges::move(CheckAsOwner(*loaded, loop.WallNow()), std::back_inserter(findings));
  std::ranges::move(config::Advise(configuration), std::back_inserter(findings));
  std::ranges::move(runtime::CheckKeyExchange(configuration), std::back_inserter(findings));
  std::ranges::move(CheckBootstrapNames(configuration, loop), std::back_inserter(findings));
  runtime::PosixFileSystem files;
  std::ranges::move(datafolder::CheckTakeOver(files, configuration), std::back_inserter(findings));
  ConfigFindings needs = CheckFabricChannels(files, configuration);
  std::ranges::move(runtime::CheckOwnChannels(files, configuration), std::back_inserter(needs));
  for (const ConfigFinding& need : needs) {
    findings.emplace_back(need).rule = Printable(need.rule);  // It has names that other organisations chose.
  }
  std::ranges::move(datafolder::CheckCompression(files, configuration), std::back_inserter(findings));
  runtime::SortBySeverity(findings);
  config::EffectiveSettings settings;
  if (options.shows_settings) {
    settings = config::ListEffectiveSettings(inputs);
    // The socket's path also depends on whether the data folder is shared with a Fabric peer.
    settings["grapevine.admin.socket"].value = configuration.admin_socket;
  }
  (options.json ? PrintJson : PrintText)(loaded->path, settings, findings, out);
  return config::HasError(findings) ? 1 : 0;
}

}  // namespace grapevine::tools
