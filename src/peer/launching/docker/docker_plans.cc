#include "launching/docker/docker_plans.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <nlohmann/json.hpp>
#include <string_view>

#include "base/ascii.h"
#include "base/base64.h"
#include "base/escaping.h"
#include "crypto/hash.h"

namespace grapevine::runtime {

using base::ErrorCode;
using base::Result;
using config::Configuration;
using nlohmann::json;

namespace {

struct LanguageFacts {
  std::string_view type;
  std::string_view runtime_key;
  std::string config::DockerConfig::* runtime;
  std::string_view folder;  // where the runtime image expects what was built
};

// The order is that of ChaincodeLanguage.
constexpr std::array<LanguageFacts, 3> kLanguages = {{
    {"GOLANG", "chaincode.golang.runtime", &config::DockerConfig::golang_image, "/usr/local/bin"},
    {"NODE", "chaincode.node.runtime", &config::DockerConfig::node_image, "/usr/local/src"},
    {"JAVA", "chaincode.java.runtime", &config::DockerConfig::java_image, "/root/chaincode-java/chaincode"},
}};

const LanguageFacts& FactsOf(ChaincodeLanguage language) { return kLanguages.at(static_cast<std::size_t>(language)); }

// The images for Node.js and Java have no releases 3.x: Fabric 3 uses those of 2.5.
constexpr std::array kGoReleases = {"3.1.5", "3.0.0", "2.5.15", "2.4.9"};
constexpr std::array kOtherReleases = {"2.5.15", "2.4.9", "3.1.5", "3.0.0"};

#if defined(__aarch64__)
constexpr char kGoArchitecture[] = "arm64";
#else
constexpr char kGoArchitecture[] = "amd64";
#endif

constexpr char kBuilderLabelName[] = "grapevine.builder";
constexpr char kChaincodeTlsFolder[] = "/etc/hyperledger/fabric/";

// Packages have a module at the top or at their path, or else are laid out as a GOPATH.
constexpr char kGoBuild[] = R"(set -e
package={path} modules=on mode=
cd /chaincode/input/src
if [ ! -f go.mod ] && [ -f "$package/go.mod" ]; then cd "$package"; package=.; fi
if [ ! -f go.mod ]; then modules=off; export GOPATH="/chaincode/input:$GOPATH"
elif [ -d vendor ]; then mode=-mod=vendor
else mode=-mod=readonly
fi
GO111MODULE=$modules go build $mode {flags} -o /chaincode/output/chaincode "$package"
)";
constexpr char kStaticLinking[] = R"(-ldflags "-linkmode external -extldflags -static")";
// Images for Node.js before 2.0 have no scripts of their own.
constexpr char kNodeBuild[] = R"(set -e
[ ! -x /chaincode/build.sh ] || exec /chaincode/build.sh
cd /chaincode/output
cp -R ../input/src/. .
npm install --production
)";
constexpr char kNodeStart[] = R"(set -e
[ ! -x /chaincode/start.sh ] || exec /chaincode/start.sh --peer.address {0}
cd /usr/local/src
npm start -- --peer.address {0}
)";

std::string ReplaceEach(std::string text, std::string_view from, std::string_view to) {
  for (std::size_t at = text.find(from); at != std::string::npos; at = text.find(from, at + to.size())) {
    text.replace(at, from.size(), to);
  }
  return text;
}

// Users' text need not be UTF-8.
std::string DumpSettings(const json& settings) { return settings.dump(-1, ' ', false, json::error_handler_t::replace); }

std::string QualifiedName(const Configuration& configuration, const std::string& package_id) {
  std::string name;
  for (const std::string& part : {configuration.docker.network_id, configuration.id}) {
    if (!part.empty()) name += part + "-";
  }
  return name + ReplaceEach(package_id, ":", "-");
}

bool IsNameSeparator(char c) { return c == '-' || c == '_' || c == '.'; }

std::string FillImageName(std::string name, const std::string& release) {
  const std::size_t patch = std::ranges::count(release, '.') > 1 ? release.rfind('.') : std::string::npos;
  name = ReplaceEach(std::move(name), "$(DOCKER_NS)", "hyperledger");
  name = ReplaceEach(std::move(name), "$(ARCH)", kGoArchitecture);
  name = ReplaceEach(std::move(name), "$(PROJECT_VERSION)", release);
  return ReplaceEach(std::move(name), "$(TWO_DIGIT_VERSION)", release.substr(0, patch));
}

// Returns the level as Fabric's logger spells it; unknown ones count as info.
std::string ChaincodeLogLevel(const std::string& text) {
  std::string level = base::ToLower(text);
  for (const char* known : {"debug", "warn", "error", "dpanic", "panic", "fatal"}) {
    if (level == known) return level;
  }
  return level == "warning" ? "warn" : level == "critical" ? "error" : "info";
}

json HostSettings(const config::DockerHostConfig& host) {
  return {{"NetworkMode", host.network_mode},
          {"Dns", host.dns},
          {"DnsSearch", host.dns_search},
          {"ExtraHosts", host.extra_hosts},
          {"CapAdd", host.cap_add},
          {"CapDrop", host.cap_drop},
          {"SecurityOpt", host.security_options},
          {"IpcMode", host.ipc_mode},
          {"PidMode", host.pid_mode},
          {"UTSMode", host.uts_mode},
          {"ReadonlyRootfs", host.readonly_rootfs},
          {"LogConfig", {{"Type", host.log_driver}, {"Config", host.log_options}}},
          {"CgroupParent", host.cgroup_parent},
          {"Memory", host.memory_bytes},
          {"MemorySwap", host.memory_swap_bytes},
          {"MemorySwappiness", host.memory_swappiness},
          {"OomKillDisable", host.oom_kill_disable},
          {"CpuShares", host.cpu_shares},
          {"CpuPeriod", host.cpu_period},
          {"CpuQuota", host.cpu_quota},
          {"CpusetCpus", host.cpuset_cpus},
          {"CpusetMems", host.cpuset_mems},
          {"BlkioWeight", host.blkio_weight}};
}

std::vector<std::string> ChaincodeCommand(const ChaincodeStart& start) {
  if (start.language == ChaincodeLanguage::kGolang) return {"chaincode", "-peer.address=" + start.peer_address};
  if (start.language == ChaincodeLanguage::kJava) {
    return {"/root/chaincode-java/start", "--peerAddress", start.peer_address};
  }
  return {"/bin/sh", "-c", fmt::format(kNodeStart, base::QuoteForShell(start.peer_address))};
}

}  // namespace

Result<ChaincodeLanguage> LanguageOf(const chaincode::PackageMetadata& metadata) {
  for (std::size_t i = 0; i < kLanguages.size(); ++i) {
    if (base::ToLower(kLanguages[i].type) == base::ToLower(metadata.type)) return static_cast<ChaincodeLanguage>(i);
  }
  return base::Fail(ErrorCode::kInvalid,
                    "Unknown chaincodeType: {}: Docker builds golang, node and java, and no builder of "
                    "chaincode.externalBuilders takes this package",
                    metadata.type);
}

std::string ContainerName(const Configuration& configuration, const std::string& package_id) {
  std::string name;
  for (const char c : QualifiedName(configuration, package_id)) {
    const auto byte = static_cast<unsigned char>(c);
    const bool continues_character = (byte & 0xC0U) == 0x80U;
    if (!continues_character) name += (byte < 0x80U && std::isalnum(byte) != 0) || IsNameSeparator(c) ? c : '-';
  }
  return name;
}

Result<std::string> ImageName(const Configuration& configuration, const std::string& package_id) {
  std::string name = base::ToLower(ContainerName(configuration, package_id)) + "-" +
                     crypto::Sha256(ReplaceEach(QualifiedName(configuration, package_id), ":", "-")).ToHex();
  const auto are_separators = [](char a, char b) { return IsNameSeparator(a) && IsNameSeparator(b); };
  if (!IsNameSeparator(name.front()) && std::ranges::adjacent_find(name, are_separators) == name.end()) return name;
  return base::Fail(ErrorCode::kInvalid,
                    "'{}' breaks Docker's repository naming rules: in peer.networkId, peer.id and the package's label, "
                    "each punctuation mark must stand between letters or digits",
                    name);
}

std::vector<BaseImages> BaseImageChoices(const config::DockerConfig& config, ChaincodeLanguage language) {
  const LanguageFacts& facts = FactsOf(language);
  const bool is_go = language == ChaincodeLanguage::kGolang;
  const auto images_of = [&](const std::string& release) {
    const BaseImage runtime{std::string(facts.runtime_key), FillImageName(config.*facts.runtime, release)};
    const BaseImage builder{"chaincode.builder", FillImageName(config.builder_image, release)};
    return BaseImages{.release = release, .builder = is_go ? builder : runtime, .runtime = runtime};
  };
  if (!config.fabric_version.empty()) return {images_of(std::string(base::Trim(config.fabric_version, "v")))};
  const BaseImages newest = images_of(kGoReleases.front());
  if (images_of(kGoReleases.back()).builder.name == newest.builder.name) return {newest};
  std::vector<BaseImages> choices;
  for (const char* release : is_go ? kGoReleases : kOtherReleases) choices.push_back(images_of(release));
  return choices;
}

std::string BuilderLabel(const Configuration& configuration) {
  return fmt::format("{}={}", kBuilderLabelName, ContainerName(configuration, "build"));
}

std::string BuilderSettings(const Configuration& configuration, ChaincodeLanguage language, const BaseImages& images,
                            const std::string& go_path) {
  std::string script = language == ChaincodeLanguage::kNode ? kNodeBuild : "./build.sh";
  std::vector<std::string> variables;
  if (language == ChaincodeLanguage::kGolang) {
    script = fmt::format(kGoBuild, fmt::arg("path", base::QuoteForShell(go_path.empty() ? "." : go_path)),
                         fmt::arg("flags", configuration.docker.dynamic_link ? "" : kStaticLinking));
    variables = configuration.docker.go_variables;
  }
  return DumpSettings({{"Image", images.builder.name},
                       {"Cmd", {"/bin/sh", "-c", script}},
                       {"Env", variables},
                       {"Labels", {{kBuilderLabelName, ContainerName(configuration, "build")}}},
                       {"AttachStdout", true},
                       {"AttachStderr", true}});
}

std::string Dockerfile(ChaincodeLanguage language, const BaseImages& images) {
  return fmt::format(
      "FROM {0}\nADD binpackage.tar {1}\n"
      "LABEL org.hyperledger.fabric.chaincode.type=\"{2}\" org.hyperledger.fabric.version=\"v{3}\"\n"
      "ENV CORE_CHAINCODE_BUILDLEVEL=v{3}\n",
      images.runtime.name, FactsOf(language).folder, FactsOf(language).type, images.release);
}

std::string ChaincodeSettings(const Configuration& configuration, const ChaincodeStart& start) {
  const config::DockerConfig& docker = configuration.docker;
  std::vector<std::string> variables = {"CORE_CHAINCODE_ID_NAME=" + start.package_id,
                                        "CORE_CHAINCODE_LOGGING_LEVEL=" + ChaincodeLogLevel(docker.log_level),
                                        "CORE_CHAINCODE_LOGGING_SHIM=" + ChaincodeLogLevel(docker.shim_log_level),
                                        "CORE_CHAINCODE_LOGGING_FORMAT=" + docker.log_format,
                                        fmt::format("CORE_PEER_TLS_ENABLED={}", start.uses_tls)};
  if (start.uses_tls) {
    for (const auto& [name, file] : {std::pair("CORE_TLS_CLIENT_KEY_PATH", "client.key"),
                                     {"CORE_TLS_CLIENT_CERT_PATH", "client.crt"},
                                     {"CORE_TLS_CLIENT_KEY_FILE", "client_pem.key"},
                                     {"CORE_TLS_CLIENT_CERT_FILE", "client_pem.crt"},
                                     {"CORE_PEER_TLS_ROOTCERT_FILE", "peer.crt"}}) {
      variables.push_back(fmt::format("{}={}{}", name, kChaincodeTlsFolder, file));
    }
  }
  variables.push_back("CORE_PEER_LOCALMSPID=" + configuration.organization);
  return DumpSettings({{"Image", start.image},
                       {"Cmd", ChaincodeCommand(start)},
                       {"Env", variables},
                       {"AttachStdout", docker.attach_stdout},
                       {"AttachStderr", docker.attach_stdout},
                       {"HostConfig", HostSettings(docker.host)}});
}

// The libraries of Fabric 1.x read the client's files in base64, later ones as they are.
std::vector<TarFile> ChaincodeTlsFiles(const std::string& certificate, const std::string& key,
                                       const std::string& authority) {
  const std::string folder = kChaincodeTlsFolder;
  return {{folder + "client.crt", {base::EncodePaddedBase64(certificate)}},
          {folder + "client.key", {base::EncodePaddedBase64(key)}},
          {folder + "client_pem.crt", {certificate}},
          {folder + "client_pem.key", {key}},
          {folder + "peer.crt", {authority}}};
}

}  // namespace grapevine::runtime
