#include "runtime/peer_check.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <iterator>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/utc_time.h"
#include "chaincode/connection.h"
#include "config/check.h"
#include "config/value.h"
#include "crypto/keys.h"
#include "datafolder/data_folder_check.h"
#include "datafolder/takeover/take_over_check.h"
#include "launching/chaincode_host.h"
#include "launching/docker/docker_client.h"
#include "msp/certificate.h"
#include "msp/msp_principal.pb.h"
#include "msp/pem_problem.h"
#include "rpc/proxy.h"
#include "rpc/socket.h"
#include "rpc/unix_socket.h"
#include "runtime/peer_files.h"
#include "runtime/tls_check.h"
#include "runtime/token/token.h"

namespace grapevine::runtime {
namespace {

namespace fs = std::filesystem;
using config::ConfigFindings;
using config::Configuration;
using config::Severity;

constexpr std::string_view kMspFolder = "peer.mspConfigPath";

class Checker {
 public:
  Checker(const Configuration& configuration, base::WallTime now) : configuration_(configuration), now_(now) {}

  ConfigFindings Run() {
    findings_ = config::Check(configuration_);
    const auto token = UsesToken(configuration_) ? Token::Of(configuration_) : nullptr;
    const auto connected = token != nullptr ? token->Connect() : base::Result<void>();
    PeerFilesReading reading = ReadPeerFiles(configuration_);
    findings_.insert(findings_.end(), reading.findings.begin(), reading.findings.end());
    // Where a file of the MSP cannot be read, the identity would only be said to lack it.
    const auto is_unread = [](const auto& one) { return one.severity == Severity::kError && one.key == kMspFolder; };
    if (std::ranges::none_of(reading.findings, is_unread)) CheckIdentity(reading.files);
    if (!connected) BlameToken(connected.error());
    CheckTls(reading.files);
    CheckKeyPermissions(reading.files.msp);
    CheckData();
    CheckListening("peer.listenAddress", configuration_.listen_address, true);
    CheckListening("operations.listenAddress", configuration_.operations.listen_address, false);
    CheckListening("peer.chaincodeListenAddress", ChaincodeListenAddress(configuration_), false);
    CheckAdminSocket();
    CheckProxy();
    CheckDocker();
    CheckServiceValues();
    SortBySeverity(findings_);
    return std::move(findings_);
  }

 private:
  // One finding takes the place of those about each key in the token.
  void BlameToken(const base::Error& error) {
    std::erase_if(findings_, [&](const auto& finding) { return finding.rule.contains(error.message); });
    Error("peer.BCCSP.Default", configuration_.key_provider, error.message, "see docs/operate/hsm.md");
  }

  void CheckIdentity(const PeerFiles& files) {
    if (files.msp.empty() || configuration_.organization.empty()) return;
    const auto local =
        msp::LoadLocalMsp(files.msp, configuration_.organization, kLocalMspVersion, now_, files.find_key);
    if (!local) {
      return Error(
          kMspFolder, configuration_.msp_folder, local.error().message,
          "it must be the folder with the certificate, key and CAs of a member of " + configuration_.organization);
    }
    for (const std::string& warning : local->warnings) {
      Warn(kMspFolder, configuration_.msp_folder, warning, "correct or remove the file");
    }
    CheckExpiry(kMspFolder, configuration_.msp_folder + "/signcerts", *local->identity->certificate());
    CheckRole(*local);
    if (local->key.public_key().algorithm() == crypto::KeyAlgorithm::kEd25519) {
      Warn(kMspFolder, configuration_.msp_folder, "the certificate in signcerts has an Ed25519 key",
           "have one issued for an ECDSA key, unless all channels have the capability V3_0");
    }
  }

  void CheckTls(const PeerFiles& files) {
    const config::TlsConfig& tls = configuration_.tls;
    CheckTlsExpiry("peer.tls.cert.file", tls.cert_file, files.tls.server);
    const ConfigFindings refused = CheckTlsCertificates(configuration_, files);
    findings_.insert(findings_.end(), refused.begin(), refused.end());
    if (files.tls.client != files.tls.server) {
      CheckTlsExpiry("peer.tls.clientCert.file", tls.client_cert_file, files.tls.client);
    }
    CheckTlsExpiry("operations.tls.cert.file", configuration_.operations.tls.cert_file, files.operations_tls.server);
    for (const std::string& pem : files.tls.authorities) {
      if (const auto authority = msp::Certificate::FromPem(pem)) {
        CheckExpiry("peer.tls.rootcert.file", tls.root_cert_file, **authority);
      }
    }
  }

  void CheckTlsExpiry(std::string_view key, const std::string& path,
                      const std::shared_ptr<const rpc::TlsIdentity>& identity) {
    if (identity == nullptr) return;
    if (const auto certificate = msp::Certificate::FromDer(identity->certificate())) {
      CheckExpiry(key, path, **certificate);
    }
  }

  // These are only warnings: the peer starts, and takes up the renewed certificate when it comes.
  void CheckExpiry(std::string_view key, const std::string& path, const msp::Certificate& certificate) {
    if (now_ > certificate.not_after()) {
      Warn(key, path,
           "the certificate expired on " + base::FormatUtcMinute(certificate.not_after()) +
               ", and connections with it fail",
           "have it renewed");
    } else if (now_ < certificate.not_before()) {
      Warn(key, path, "the certificate is not valid before " + base::FormatUtcMinute(certificate.not_before()),
           "set the machine's clock, or have it reissued");
    } else if (certificate.not_after() - now_ < kCertificateNotice) {
      Warn(key, path, "the certificate expires on " + base::FormatUtcMinute(certificate.not_after()),
           "have it renewed");
    }
  }

  // Only others feel it: their policies are about roles.
  void CheckRole(const msp::LocalMsp& local) {
    const auto has_role = [&](::common::MSPRole::MSPRoleType role) {
      ::common::MSPRole wanted;
      wanted.set_msp_identifier(configuration_.organization);
      wanted.set_role(role);
      ::common::MSPPrincipal principal;
      principal.set_principal_classification(::common::MSPPrincipal::ROLE);
      principal.set_principal(wanted.SerializeAsString());
      return local.msp->CheckPrincipal(*local.identity, principal).has_value();
    };
    const bool is_client = has_role(::common::MSPRole::CLIENT);
    if (has_role(::common::MSPRole::PEER) || (!is_client && !has_role(::common::MSPRole::ADMIN))) return;
    Warn(kMspFolder, configuration_.msp_folder,
         fmt::format("the certificate in signcerts is that of {}, so that policies and collections for the peers of {} "
                     "leave this one out",
                     is_client ? "a client" : "an administrator", configuration_.organization),
         "have one issued for a peer: fabric-ca-client register --id.type peer");
  }

  void CheckKeyPermissions(const msp::MspFolder& folder) {
    if (configuration_.tls.enabled) {
      CheckKeyPermission("peer.tls.key.file", configuration_.tls.key_file);
      CheckKeyPermission("peer.tls.clientKey.file", configuration_.tls.client_key_file);
    }
    if (configuration_.operations.tls.enabled) {
      CheckKeyPermission("operations.tls.key.file", configuration_.operations.tls.key_file);
    }
    const bool elsewhere = !configuration_.key_store_folder.empty();
    const fs::path key_store =
        elsewhere ? fs::path(configuration_.key_store_folder) : fs::path(configuration_.msp_folder) / "keystore";
    if (const auto keys = folder.find("keystore"); keys != folder.end()) {
      for (const auto& [name, content] : keys->second) {
        if (!msp::HasPem(content, "PRIVATE KEY")) continue;
        CheckKeyPermission(elsewhere ? "peer.BCCSP.SW.FileKeyStore.KeyStore" : kMspFolder, (key_store / name).string());
      }
    }
  }

  void CheckKeyPermission(std::string_view key, const std::string& path) {
    struct stat state{};
    if (path.empty() || stat(path.c_str(), &state) != 0 || (state.st_mode & (S_IROTH | S_IWOTH)) == 0) return;
    Warn(key, path,
         fmt::format("every user of the machine can read or write the private key (mode {:04o})",
                     static_cast<unsigned>(state.st_mode) & 07777U),
         "chmod 600; for a Kubernetes secret, defaultMode: 0400");
  }

  void CheckListening(std::string_view key, const base::Endpoint& address, bool required) {
    if (address.empty()) {
      if (required) Error(key, address, "the peer listens nowhere", "set it or peer.address to host:port");
      return;
    }
    if (address.contains("://"))
      return Error(key, address, config::CheckEndpoint(address).error().message, "correct it");
    auto socket = rpc::Listen(address);
    if (socket) {
      listening_.push_back(std::move(*socket));
      return;
    }
    if (socket.error().code != base::ErrorCode::kUnavailable) {
      Error(key, address, socket.error().message, "set it to an address of this machine, as 0.0.0.0:7051");
    } else if (!is_running_) {
      Error(key, address, socket.error().message, "stop that one, or choose another port");
    }
  }

  // Only a warning: the peer does everything else without Docker.
  void CheckDocker() {
    if (configuration_.docker.endpoint.empty()) return;
    const auto endpoint = ParseDockerEndpoint(configuration_.docker);
    if (endpoint) return;
    Warn("vm.endpoint", configuration_.docker.endpoint, endpoint.error().message + ", so Docker builds no chaincodes",
         "correct it, or remove the key");
  }

  void CheckData() {
    constexpr std::string_view kKey = "peer.fileSystemPath";
    const std::string& folder = configuration_.data_folder;
    if (folder.empty()) return Error(kKey, folder, "there is no place for ledgers", "set it to a folder");
    datafolder::DataFolderState state = datafolder::CheckDataFolder(folder);
    if (state.obstacle) {
      Error(kKey, folder, std::move(state.obstacle->rule), std::move(state.obstacle->remedy));
    } else if (state.is_in_use) {
      is_running_ = true;
      Warn(kKey, folder, "a peer runs with this folder, so no second one can start, and its ports are not checked",
           "if it is not this one, stop it or choose another folder");
    } else if (const std::string& shared = configuration_.shared_folder;
               !shared.empty() && datafolder::IsFabricPeerRunning(shared)) {
      is_running_ = true;
      Warn(kKey, shared, "a Fabric peer runs with this folder, so the ports are not checked",
           "stop it before this peer starts");
    }
  }

  void CheckAdminSocket() {
    constexpr std::size_t kMaxLength = sizeof(sockaddr_un::sun_path) - 1;
    const std::string& path = configuration_.admin_socket;
    if (path.size() <= kMaxLength || fs::path(path).filename().string().size() <= rpc::kMaxLongPathName) {
      return CheckAdminFolder();
    }
    Error("grapevine.admin.socket", path,
          fmt::format("the name of the socket is longer than {} characters", rpc::kMaxLongPathName),
          "set it to a shorter one, as /run/grapevine/admin.sock");
  }

  // The socket's own folder is made, those above it are not. The one in the data folder is checked with that.
  void CheckAdminFolder() {
    const fs::path folder = fs::path(configuration_.admin_socket).parent_path();
    if (folder.empty() || folder == fs::path(configuration_.data_folder) / "grapevine") return;
    std::error_code error;
    const fs::path existing = fs::exists(folder, error) ? folder : folder.parent_path();
    if (access(existing.c_str(), W_OK | X_OK) == 0) return;
    Error("grapevine.admin.socket", configuration_.admin_socket,
          fmt::format("no socket can be made in '{}': {}", existing.string(), std::strerror(errno)),
          "make the folder for the user of this process, or choose another one");
  }

  // An unintended proxy keeps the peer from finding other peers, and the cause is hard to see.
  void CheckProxy() {
    const auto rules = rpc::ProxyRules::Parse(configuration_.proxy.https_proxy, configuration_.proxy.no_proxy);
    if (!rules || !rules->proxy()) return;
    std::string peers;
    for (const base::Endpoint& peer : configuration_.gossip.bootstrap) {
      const auto parts = rpc::SplitEndpoint(peer);
      if (parts && rules->For(parts->host, parts->port) != nullptr) peers += (peers.empty() ? "" : ", ") + peer;
    }
    findings_.push_back({Severity::kNote, "HTTPS_PROXY", rules->proxy()->endpoint,
                         "other peers and orderers are reached through this proxy, as Fabric's peers do it" +
                             (peers.empty() ? "" : ", " + peers + " too"),
                         "list in NO_PROXY the hosts that are to be reached without it"});
  }

  void CheckServiceValues() {
    if (chaincode::CheckServiceValues(configuration_.chaincode.service_values)) return;
    Warn("CHAINCODE_AS_A_SERVICE_BUILDER_CONFIG", "",
         "is not a JSON object, so it fills no placeholder in a connection.json",
         R"(write it as '{"peername": "peer0org1"}', in single quotes for a shell)");
  }

  void Error(std::string_view key, const std::string& value, std::string rule, std::string remedy) {
    findings_.push_back({Severity::kError, std::string(key), value, std::move(rule), std::move(remedy)});
  }
  void Warn(std::string_view key, const std::string& value, std::string rule, std::string remedy) {
    findings_.push_back({Severity::kWarning, std::string(key), value, std::move(rule), std::move(remedy)});
  }

  const Configuration& configuration_;
  const base::WallTime now_;
  ConfigFindings findings_;
  bool is_running_ = false;             // with this data folder, and so probably this configuration
  std::vector<rpc::Socket> listening_;  // open until the end, so that two addresses cannot be one
};

}  // namespace

// This avoids std::stable_sort, whose library code clang refuses as deprecated.
void SortBySeverity(ConfigFindings& findings) {
  ConfigFindings sorted;
  for (const auto severity : {config::Severity::kError, config::Severity::kWarning, config::Severity::kNote}) {
    std::ranges::copy_if(findings, std::back_inserter(sorted),
                         [&](const auto& finding) { return finding.severity == severity; });
  }
  findings = std::move(sorted);
}

ConfigFindings CheckPeer(const Configuration& configuration, base::WallTime now) {
  return Checker(configuration, now).Run();
}

}  // namespace grapevine::runtime
