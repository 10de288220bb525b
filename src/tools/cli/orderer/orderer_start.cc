#include "cli/orderer/orderer_start.h"

#include <fmt/ostream.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <csignal>
#include <memory>
#include <sstream>
#include <utility>
#include <vector>

#include "base/duration.h"
#include "encoding/decode.h"
#include "operations/log_output.h"
#include "operations/operations_server.h"
#include "os/event_loop.h"
#include "os/posix_files.h"
#include "os/read_file.h"
#include "os/signal_watch.h"
#include "os/worker_pool.h"
#include "runtime/configuration_file.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr std::size_t kOrderingWorkers = 2;

Result<std::string> ReadPemSetting(const std::string& path, const char* setting) {
  if (path.empty()) return Fail(ErrorCode::kInvalid, "TLS is on, so give {}", setting);
  return encoding::DecodeFile(runtime::ReadTextFile(path, setting));
}

// Splits a list as Fabric's orderer takes it from a variable.
std::vector<std::string> PathsIn(std::string list) {
  if (list.starts_with('[') && list.ends_with(']')) list = list.substr(1, list.size() - 2);
  std::vector<std::string> paths;
  std::istringstream items(list);
  for (std::string path; std::getline(items >> std::ws, path, ',');) {
    paths.push_back(path.substr(0, path.find_last_not_of(' ') + 1));
  }
  return paths;
}

Result<void> ReadOrdererTls(const OrdererSettings& settings, standalone::OrdererOptions& options) {
  if (settings.admin_tls && !settings.tls) {
    return Fail(ErrorCode::kInvalid,
                "both ports use one TLS certificate, so --admin-tls (ORDERER_ADMIN_TLS_ENABLED) needs --tls "
                "(ORDERER_GENERAL_TLS_ENABLED)");
  }
  if (!settings.tls) return {};
  GRAPEVINE_ASSIGN(auto&& certificate,
                   ReadPemSetting(settings.tls_certificate, "--tls-cert (ORDERER_GENERAL_TLS_CERTIFICATE)"));
  GRAPEVINE_ASSIGN(auto&& key, ReadPemSetting(settings.tls_key, "--tls-key (ORDERER_GENERAL_TLS_PRIVATEKEY)"));
  options.tls_certificate = std::move(certificate);
  options.tls_key = std::move(key);
  if (!settings.admin_tls) return {};
  std::vector<std::string> paths = PathsIn(settings.admin_client_authorities);
  if (paths.empty()) paths.emplace_back();
  for (const std::string& path : paths) {
    GRAPEVINE_ASSIGN(auto&& authority, ReadPemSetting(path, "--admin-client-cas (ORDERER_ADMIN_TLS_CLIENTROOTCAS)"));
    options.admin_client_authorities.push_back(std::move(authority));
  }
  return {};
}

// An operator who has asked for a protection must learn that it is not there.
void WarnOfUnreadSettings(const runtime::ProcessEnvironment& variables, const base::Logger& log) {
  for (const auto& [name, consequence] :
       {std::pair("ORDERER_GENERAL_TLS_CLIENTAUTHREQUIRED", "clients need no TLS certificate, only their signatures"),
        std::pair("ORDERER_OPERATIONS_TLS_ENABLED", "the operations endpoint is plaintext")}) {
    const std::string value = runtime::ReadVariable(variables, name);
    if (value.find_first_of("tT1") == 0) log.Warn("{} has no effect: {}", name, consequence);
  }
}

void AnnounceOrderer(const standalone::Orderer& orderer, const std::string& version, std::ostream& out) {
  const std::vector<std::string> channels = orderer.Channels();
  fmt::print(out, "grapevine {}: orderer for development (one node, not for production) at {}, admin port {}, {}\n",
             version, orderer.endpoint(), orderer.admin_endpoint().empty() ? "off" : orderer.admin_endpoint(),
             channels.empty() ? "no channels yet: osnadmin channel join"
                              : fmt::format("channels {}", fmt::join(channels, ", ")));
  out.flush();
}

}  // namespace

Result<standalone::OrdererOptions> ReadOrdererOptions(const OrdererSettings& settings) {
  if (settings.msp_id.empty() || settings.msp_folder.empty()) {
    return Fail(ErrorCode::kInvalid,
                "the orderer needs an identity: give --msp-id and --msp (ORDERER_GENERAL_LOCALMSPID and "
                "ORDERER_GENERAL_LOCALMSPDIR); orderer.yaml is not read");
  }
  const bool needs_brackets = settings.host.contains(':') && !settings.host.starts_with('[');
  standalone::OrdererOptions options{
      .msp_id = settings.msp_id,
      .listen_address = fmt::format("{}:{}", needs_brackets ? "[" + settings.host + "]" : settings.host, settings.port),
      .admin_listen_address = settings.admin_address,
      .data_folder = settings.data_folder};
  if (!settings.block_time.empty()) {
    const auto time = base::ParseDuration(settings.block_time);
    if (!time || base::LacksUnit(settings.block_time) || *time < base::Duration::zero() ||
        *time > std::chrono::hours(24)) {
      return Fail(ErrorCode::kInvalid, "--block-time '{}' is not a duration such as 500ms or 2s, up to 24h",
                  settings.block_time);
    }
    if (*time > base::Duration::zero()) options.block_time = *time;
  }
  auto folder = encoding::DecodeFolder(runtime::ReadMspFolder(settings.msp_folder));
  if (!folder) return base::Wrap(folder.error(), "--msp (ORDERER_GENERAL_LOCALMSPDIR)");
  options.msp = std::move(*folder);
  GRAPEVINE_TRY(ReadOrdererTls(settings, options));
  return options;
}

Result<void> RunOrderer(const OrdererSettings& settings, const std::string& version, std::ostream& out) {
  GRAPEVINE_ASSIGN(auto&& options, ReadOrdererOptions(settings));
  const runtime::ProcessEnvironment variables = runtime::ReadProcessEnvironment();
  auto spec = runtime::ParseLogSpec(runtime::ReadVariable(variables, "FABRIC_LOGGING_SPEC"));
  if (!spec) return base::Wrap(spec.error(), "FABRIC_LOGGING_SPEC");
  runtime::LogOptions log_options;
  log_options.spec = std::move(*spec);
  runtime::LogOutput log(std::move(log_options));
  WarnOfUnreadSettings(variables, base::Logger(&log, "orderer"));

  runtime::PosixFileSystem files;
  runtime::EventLoop loop;
  // Signals are watched before the first thread starts.
  const runtime::SignalWatch terminate(loop, SIGTERM, [&] { loop.Stop(); });
  const runtime::SignalWatch interrupt(loop, SIGINT, [&] { loop.Stop(); });
  runtime::WorkerPool workers(loop, kOrderingWorkers);
  const auto orderer =
      standalone::Orderer::Open({.loop = loop, .workers = workers, .files = files, .log = log}, std::move(options));
  if (!orderer) return std::unexpected(orderer.error());
  base::Result<std::unique_ptr<runtime::OperationsServer>> operations;
  if (!settings.operations_address.empty()) {
    operations = runtime::OperationsServer::Listen(
        loop, {.listen_address = settings.operations_address, .tls = {}, .limits = {}},
        {.metrics = (*orderer)->metrics(),
         .show_metrics = true,
         .log = log,
         .check_health = [] { return std::vector<runtime::FailedCheck>(); },
         .version = version,
         .commit = {}});
    if (!operations) return std::unexpected(operations.error());
  }
  AnnounceOrderer(**orderer, version, out);
  loop.Run();
  return {};
}

}  // namespace grapevine::tools
