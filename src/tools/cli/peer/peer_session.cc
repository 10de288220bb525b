#include "cli/peer/peer_session.h"

#include <filesystem>
#include <utility>

#include "base/ascii.h"
#include "config/source.h"
#include "config/value.h"
#include "encoding/decode.h"
#include "os/read_file.h"
#include "runtime/peer_files.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

std::vector<PeerFlag> OrdererFlags() {
  return {
      {"orderer", 'o', FlagKind::kString, "host:port of the orderer; transactions go to several, with commas"},
      {"tls", 0, FlagKind::kBool, "The orderer has TLS"},
      {"clientauth", 0, FlagKind::kBool, "Show the orderer a TLS client certificate"},
      {"cafile", 0, FlagKind::kString, "PEM file with the orderer's TLS authorities"},
      {"keyfile", 0, FlagKind::kString, "PEM file with the key for --clientauth"},
      {"certfile", 0, FlagKind::kString, "PEM file with the certificate for --clientauth"},
      {"ordererTLSHostnameOverride", 0, FlagKind::kString, "The host that the orderer's certificate must name"},
      {"connTimeout", 0, FlagKind::kDuration, "How long connecting to the orderer may take", "3s"},
      {"tlsHandshakeTimeShift", 0, FlagKind::kDuration, "Accept an orderer's certificate that was valid so long ago"}};
}

PeerSession::PeerSession(const ProgramInfo& program, const ParsedCommand& parsed, std::ostream& out, std::ostream& err)
    : program_(program), parsed_(parsed), out_(out), log_(environment_, err) {}

bool PeerSession::wants_json() const { return base::ToLower(parsed_.String("output")) == "json"; }

// What is wrong with the keys of a node does not keep a client from working.
Result<void> PeerSession::LoadUser() {
  auto loaded = runtime::LoadConfiguration({}, environment_);
  if (!loaded && loaded.error().code == ErrorCode::kNotFound) {
    return Fail(ErrorCode::kNotFound, "there is no core.yaml in '{}': set FABRIC_CFG_PATH to the folder that has it",
                std::filesystem::path(runtime::ReadVariable(environment_, "FABRIC_CFG_PATH")).append(".").string());
  }
  if (!loaded) return std::unexpected(loaded.error());
  configuration_path_ = loaded->path;
  configuration_ = std::move(loaded->reading.configuration);
  if (config::TlsConfig& tls = configuration_.tls; tls.client_cert_file.empty()) {  // as a node does
    tls.client_cert_file = tls.cert_file;
    tls.client_key_file = tls.key_file;
  }
  const auto text = encoding::DecodeFile(runtime::ReadTextFile(loaded->path, "the configuration"));
  GRAPEVINE_ASSIGN(values_, text ? config::ReadCoreYaml(*text) : std::unexpected(text.error()));
  config::OverrideFromEnvironment(environment_, values_);
  if (const std::string type = Setting("peer.localMspType"); !type.empty() && type != "bccsp") {
    return Fail(ErrorCode::kInvalid, "peer.localMspType is '{}', but only users with certificates (bccsp) can sign",
                type);
  }
  auto local = runtime::LoadLocalMsp(configuration_, loop_.WallNow());
  if (!local) return base::Wrap(local.error(), "cannot init crypto with '{}'", configuration_.msp_folder);
  user_.emplace(std::move(*local));
  return {};
}

std::string PeerSession::Setting(const char* key) const {
  const auto found = values_.find(key);
  return found == values_.end() ? std::string() : found->second;
}

// A relative path counts from the folder of core.yaml, as in Fabric, and else from the working folder.
std::string PeerSession::OrdererFile(const char* flag) const {
  std::string given = parsed_.String(flag);
  const std::filesystem::path beside = std::filesystem::path(configuration_path_).parent_path() / given;
  std::error_code error;
  return !given.empty() && std::filesystem::exists(beside, error) ? beside.string() : given;
}

std::string PeerSession::AddressOf(const PeerTarget& target) const {
  return target.address.empty() ? Setting("peer.address") : target.address;
}

Result<std::unique_ptr<ClientConnection>> PeerSession::DialPeer(const PeerTarget& target, std::string_view role) {
  const config::TlsConfig& tls = configuration_.tls;
  const bool is_own = target.address.empty();
  DialSettings settings{.address = AddressOf(target)};
  if (settings.address.empty()) return Fail(ErrorCode::kInvalid, "peer address must be set: set CORE_PEER_ADDRESS");
  settings.timeout = base::ParseDuration(Setting("peer.client.connTimeout")).value_or(base::Duration::zero());
  settings.limits.max_receive_message_bytes = configuration_.max_receive_bytes;
  settings.limits.max_send_message_bytes = configuration_.max_send_bytes;
  if (!tls.enabled) return Dial(std::move(settings), role);
  settings.root_file = is_own ? tls.root_cert_file : target.root_file;
  settings.root_pem = target.root_pem;
  if (settings.root_file.empty() && settings.root_pem.empty()) {
    return Fail(ErrorCode::kInvalid, "tls root cert file must be set{}",
                is_own ? ": set CORE_PEER_TLS_ROOTCERT_FILE" : "");
  }
  settings.server_name = Setting("peer.tls.serverhostoverride");
  settings.time_shift = base::ParseDuration(Setting("peer.tls.handshakeTimeShift")).value_or(base::Duration::zero());
  if (tls.client_auth_required) {
    GRAPEVINE_ASSIGN(settings.identity, runtime::LoadClientTlsIdentity(configuration_));
  }
  return Dial(std::move(settings), role);
}

Result<std::unique_ptr<ClientConnection>> PeerSession::DialOrderer(const std::string& address) {
  DialSettings settings{.address = address, .timeout = parsed_.Duration("connTimeout")};
  if (const auto bytes = config::ParseInteger(Setting("orderer.maxRecvMsgSize")); bytes && *bytes > 0) {
    settings.limits.max_receive_message_bytes = static_cast<std::size_t>(*bytes);
  }
  if (const auto bytes = config::ParseInteger(Setting("orderer.maxSendMsgSize")); bytes && *bytes > 0) {
    settings.limits.max_send_message_bytes = static_cast<std::size_t>(*bytes);
  }
  if (!parsed_.Bool("tls")) return Dial(std::move(settings), "orderer");
  settings.root_file = OrdererFile("cafile");
  if (settings.root_file.empty()) return Fail(ErrorCode::kInvalid, "--tls needs --cafile, the orderer's TLS authority");
  settings.server_name = parsed_.String("ordererTLSHostnameOverride");
  settings.time_shift = parsed_.Duration("tlsHandshakeTimeShift");
  if (parsed_.Bool("clientauth")) {
    settings.certificate_file = OrdererFile("certfile");
    settings.key_file = OrdererFile("keyfile");
    if (settings.certificate_file.empty() || settings.key_file.empty()) {
      return Fail(ErrorCode::kInvalid, "--clientauth needs --certfile and --keyfile");
    }
  }
  return Dial(std::move(settings), "orderer");
}

Result<std::unique_ptr<ClientConnection>> PeerSession::Dial(DialSettings settings, std::string_view role) {
  constexpr base::Duration kUsualTimeout = std::chrono::seconds(3);
  if (settings.timeout <= base::Duration::zero()) settings.timeout = kUsualTimeout;
  settings.proxies = rpc::ProxyRules::Parse(configuration_.proxy.https_proxy, configuration_.proxy.no_proxy)
                         .value_or(rpc::ProxyRules());
  auto connection = ClientConnection::Dial(waiter_, workers_, settings);
  if (connection) return connection;
  const bool has_tls = !settings.root_file.empty() || !settings.root_pem.empty();
  return Fail(connection.error().code, "{} client failed to connect to {}: failed to create new connection: {}{}", role,
              settings.address, connection.error().message, has_tls ? "" : " (without TLS)");
}

}  // namespace grapevine::tools
