#include "runtime/configuration_file.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "config/address.h"
#include "config/source.h"
#include "config/value.h"
#include "datafolder/takeover/shared_folder.h"
#include "encoding/decode.h"
#include "operations/log_output.h"
#include "operations/log_spec.h"
#include "os/read_file.h"
#include "rpc/proxy.h"
#include "runtime/setting_inputs.h"

namespace grapevine::runtime {
namespace {

namespace fs = std::filesystem;
using base::ErrorCode;

// Fabric's peers find each of them; JSON is YAML.
constexpr std::array kFileNames = {"core.yaml", "core.yml", "core.json"};
constexpr const char* kSystemFolder = "/etc/hyperledger/fabric";
// The folder and the variables of the installed package's service.
constexpr const char* kServiceFolder = "/etc/grapevine";
constexpr const char* kServiceVariables = "/etc/default/grapevine";

// Checks the logging settings, so that a mere check reports everything that would keep a node from starting.
void CheckLogging(const ProcessEnvironment& environment, config::ConfigFindings& findings) {
  const auto check = [&](const char* name, const auto& parse, const char* remedy) {
    const std::string text = ReadVariable(environment, name);
    if (const auto parsed = parse(text); !parsed) {
      findings.push_back({config::Severity::kError, name, text, parsed.error().message, remedy});
    }
  };
  check("FABRIC_LOGGING_SPEC", ParseLogSpec, "set it to a level, as info, or levels by logger, as gossip=debug:info");
  check("FABRIC_LOGGING_FORMAT", ParseLogFormat, "remove it, or set it to json or logfmt");
  if (const std::string pattern = ReadVariable(environment, "FABRIC_LOGGING_FORMAT"); pattern.contains("%{")) {
    findings.push_back({config::Severity::kWarning, "FABRIC_LOGGING_FORMAT", pattern,
                        "is a pattern, which only the commands of a client follow; the peer's log has its own layout",
                        "remove it, or set it to json or logfmt"});
  }
}

// Operators bound a Fabric peer's CPU with this variable of Go's runtime.
void CheckProcessorLimit(const ProcessEnvironment& environment, config::ConfigFindings& findings) {
  const std::string limit = ReadVariable(environment, "GOMAXPROCS");
  if (limit.empty()) return;
  findings.push_back({config::Severity::kWarning, "GOMAXPROCS", limit, "has no effect on a Grapevine peer",
                      "set grapevine.processors, or limit the CPU of the service or container"});
}

// Reads the proxy variables as Go programs do: the upper-case names first.
void ReadProxy(const ProcessEnvironment& environment, config::ConfigReading& reading) {
  const auto read = [&](const char* name, const char* other) {
    const std::string value = ReadVariable(environment, name);
    return value.empty() ? ReadVariable(environment, other) : value;
  };
  const config::ProxyVariables proxy{.https_proxy = read("HTTPS_PROXY", "https_proxy"),
                                     .no_proxy = read("NO_PROXY", "no_proxy")};
  const auto rules = rpc::ProxyRules::Parse(proxy.https_proxy, proxy.no_proxy);
  if (rules) {
    reading.configuration.proxy = proxy;
  } else {
    // The part before the host is left out, since it may be a password.
    reading.findings.push_back({config::Severity::kWarning, "HTTPS_PROXY",
                                proxy.https_proxy.substr(proxy.https_proxy.rfind('@') + 1),
                                rules.error().message + ", so connections go without a proxy",
                                "set it to an HTTP proxy, as http://proxy:3128, or remove it"});
  }
}

// What packages of chaincode services leave open is checked with them.
void ReadServiceValues(const ProcessEnvironment& environment, config::ConfigReading& reading) {
  reading.configuration.chaincode.service_values = ReadVariable(environment, "CHAINCODE_AS_A_SERVICE_BUILDER_CONFIG");
}

// Go's builds in Docker get these variables, even empty ones.
void ReadGoVariables(const ProcessEnvironment& environment, config::ConfigReading& reading) {
  for (const std::string name : {"GOPROXY", "GOSUMDB"}) {
    if (!environment.contains(name)) continue;
    reading.configuration.docker.go_variables.push_back(name + "=" + ReadVariable(environment, name));
  }
}

// What a file has that was made for another program, as orderer.yaml; empty if it may be a peer's.
std::string NamesOfOthers(const config::ConfigValues& values) {
  std::set<std::string, config::KeyLess> names;
  for (const auto& [key, value] : values) names.insert(key.substr(0, key.find('.')));
  if (names.contains("peer") || names.contains("grapevine")) return {};
  return fmt::format("{}", fmt::join(names, ", "));
}

// Names the file of Fabric that `values` come from, if that is no peer's; else returns null.
const char* KindOfOtherFile(const config::ConfigValues& values) {
  const auto has = [&](const std::string& group) {
    const auto next = values.lower_bound(group);
    return next != values.end() && !config::KeyLess()(group, std::string_view(next->first).substr(0, group.size()));
  };
  if (NamesOfOthers(values).empty()) return nullptr;
  if (has("Profiles.") || has("Organizations.")) return "configtx.yaml";
  return has("General.") ? "orderer.yaml" : nullptr;
}

// Where a folder has the configuration; empty: it has none.
std::string FileIn(const fs::path& folder) {
  std::error_code error;
  const auto* const name =
      std::ranges::find_if(kFileNames, [&](const char* candidate) { return fs::exists(folder / candidate, error); });
  return name == kFileNames.end() ? std::string() : (folder / *name).string();
}

base::Result<std::string> FindFile(const ProcessEnvironment& environment) {
  std::vector<std::string> folders;
  if (std::string named = ReadVariable(environment, "FABRIC_CFG_PATH"); !named.empty()) {
    folders.push_back(std::move(named));
  } else {
    folders = {".", kSystemFolder, kServiceFolder};
  }
  for (const std::string& folder : folders) {
    if (std::string path = FileIn(folder); !path.empty()) return path;
  }
  return base::Fail(ErrorCode::kNotFound, "there is no {} in '{}'; name the file with --config, or its folder with {}",
                    kFileNames.front(), fmt::join(folders, "' or '"), "FABRIC_CFG_PATH");
}

// The first IPv4 address that is no loopback one, as Fabric takes it. It may be an address of the loopback interface.
std::optional<std::string> DetectHost() {
  ifaddrs* list = nullptr;
  if (getifaddrs(&list) != 0) return std::nullopt;
  const std::unique_ptr<ifaddrs, decltype(&freeifaddrs)> owner(list, &freeifaddrs);
  for (const ifaddrs* entry = list; entry != nullptr; entry = entry->ifa_next) {
    if (entry->ifa_addr == nullptr || entry->ifa_addr->sa_family != AF_INET) continue;
    const auto* address = reinterpret_cast<const sockaddr_in*>(entry->ifa_addr);
    if (ntohl(address->sin_addr.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET) continue;
    std::array<char, INET_ADDRSTRLEN> text{};
    if (inet_ntop(AF_INET, &address->sin_addr, text.data(), text.size()) != nullptr) return std::string(text.data());
  }
  return std::nullopt;
}

void DetectAddress(const config::ConfigValues& values, config::ConfigReading& reading) {
  config::Configuration& configuration = reading.configuration;
  if (!config::WantsDetectedHost(configuration)) return;
  if (const auto host = DetectHost()) {
    config::UseDetectedHost(*host, values, configuration);
  } else {
    reading.findings.push_back({config::Severity::kWarning, "peer.address", configuration.address,
                                "stands for an address of this machine, which has none but loopback ones",
                                "set it to the host name by which peers of the same organisation reach this one"});
  }
}

// A node that shares the folder with a Fabric peer has a subfolder. What is there already goes before the key.
void ChooseDataFolder(config::Configuration& configuration) {
  const std::string named = configuration.data_folder;
  const std::string subfolder = datafolder::OwnPartOf(named);
  std::error_code error;
  if (named.empty() || fs::exists(named + "/grapevine", error) || error == std::errc::io_error) return;
  if (!configuration.shares_data_folder && !fs::exists(subfolder, error)) return;
  configuration.snapshots_folder = config::SnapshotsFolder(configuration);
  if (configuration.admin_socket.starts_with(named + "/grapevine/")) {
    configuration.admin_socket.replace(0, named.size(), subfolder);
  }
  configuration.shared_folder = named;
  configuration.data_folder = subfolder;
}

base::Result<config::SettingInputs> ReadSettingInputs(const std::string& file, const ProcessEnvironment& process) {
  GRAPEVINE_ASSIGN(const auto& text, encoding::DecodeFile(ReadTextFile(file, "the configuration")));
  auto values = config::ReadCoreYaml(text);
  if (!values) return base::Wrap(values.error(), "'{}'", file);
  config::SettingInputs inputs{.file = std::move(*values), .environment = process};
  std::error_code error;
  if (fs::equivalent(fs::absolute(file, error).parent_path(), kServiceFolder, error)) {
    // Commands see the variables that the service sees.
    if (const auto variables = ReadTextFile(kServiceVariables, "the service's variables")) {
      inputs.environment.merge(config::ReadEnvironmentFile(*variables));
    }
  }
  return inputs;
}

}  // namespace

ProcessEnvironment ReadProcessEnvironment() {
  ProcessEnvironment environment;
  for (char** entry = environ; entry != nullptr && *entry != nullptr; ++entry) {
    const std::string text(*entry);
    if (const std::size_t equals = text.find('='); equals != std::string::npos) {
      environment.emplace(text.substr(0, equals), text.substr(equals + 1));
    }
  }
  return environment;
}

std::string ReadVariable(const ProcessEnvironment& environment, const std::string& name) {
  const auto found = environment.find(name);
  return found == environment.end() ? std::string() : config::CleanVariable(found->second);
}

base::Result<LoadedConfiguration> LoadConfiguration(const std::string& path, const ProcessEnvironment& process) {
  config::SettingInputs unused;
  return LoadWithInputs(path, process, unused);
}

base::Result<LoadedConfiguration> LoadWithInputs(const std::string& path, const ProcessEnvironment& process,
                                                 config::SettingInputs& used) {
  LoadedConfiguration loaded{.path = path, .reading = {}};
  std::error_code error;
  if (path.empty()) {
    GRAPEVINE_ASSIGN(loaded.path, FindFile(process));
  } else if (fs::is_directory(path, error)) {
    loaded.path = FileIn(path);
    if (loaded.path.empty()) loaded.path = (fs::path(path) / kFileNames.front()).string();
  }
  const fs::path folder = fs::absolute(loaded.path, error).parent_path();
  GRAPEVINE_ASSIGN(auto&& inputs, ReadSettingInputs(loaded.path, process));
  used = inputs;
  auto& [values, environment] = inputs;
  const char* const other_kind = KindOfOtherFile(values);
  const std::string others = NamesOfOthers(values);
  if (other_kind != nullptr) {
    std::erase_if(values, [](const auto& entry) { return config::FindConfigKey(entry.first) == nullptr; });
  }
  config::ConfigFindings variables = config::OverrideFromEnvironment(environment, values);
  if (const std::string all = NamesOfOthers(values); !all.empty() || (other_kind != nullptr && values.empty())) {
    return base::Fail(
        ErrorCode::kInvalid, "'{}' is not a configuration of a peer: it has no key below 'peer', but {}{}", loaded.path,
        others.empty() ? all : others, other_kind != nullptr ? fmt::format(", as {} has", other_kind) : "");
  }
  if (other_kind != nullptr) {
    variables.push_back(
        {config::Severity::kWarning, "the configuration", loaded.path,
         fmt::format("has the keys of {}, not a peer's, so the variables must say everything", other_kind),
         "put a peer's core.yaml in its place"});
  }
  loaded.reading = config::ReadConfiguration(values);
  loaded.reading.findings.insert(loaded.reading.findings.end(), variables.begin(), variables.end());
  config::ResolvePaths(folder.string(), loaded.reading.configuration);
  ChooseDataFolder(loaded.reading.configuration);
  DetectAddress(values, loaded.reading);
  ReadProxy(environment, loaded.reading);
  ReadServiceValues(environment, loaded.reading);
  ReadGoVariables(environment, loaded.reading);
  CheckLogging(environment, loaded.reading.findings);
  CheckProcessorLimit(environment, loaded.reading.findings);
  return loaded;
}

}  // namespace grapevine::runtime
