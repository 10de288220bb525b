// `grapevine replay-orderer`: an ordering service that serves a recorded chain, for demos and tests.
#include <fmt/ostream.h>

#include <CLI/CLI.hpp>
#include <csignal>
#include <optional>
#include <utility>
#include <vector>

#include "base/metrics.h"
#include "base/random.h"
#include "cli/demo/replay_orderer.h"
#include "cli/subcommands.h"
#include "encoding/decode.h"
#include "operations/log_output.h"
#include "os/event_loop.h"
#include "os/posix_files.h"
#include "os/read_file.h"
#include "os/signal_watch.h"
#include "os/worker_pool.h"

namespace grapevine::tools {

using base::Result;

namespace {

constexpr std::size_t kOrdererWorkers = 2;

struct Options {
  ReplayOrdererOptions orderer;  // without what comes from files
  std::string genesis;
  std::string tls_certificate;
  std::string tls_key;
  std::vector<std::string> tls_client_authorities;
  std::uint64_t rate = 0;
};

Result<ReplayOrdererOptions> ReadFiles(const Options& options) {
  ReplayOrdererOptions orderer = options.orderer;
  if (options.tls_certificate.empty() != options.tls_key.empty()) {
    return base::Fail(base::ErrorCode::kInvalid, "--tls-cert and --tls-key belong together: give both");
  }
  if (options.tls_certificate.empty() && !options.tls_client_authorities.empty()) {
    return base::Fail(base::ErrorCode::kInvalid, "--tls-client-ca needs --tls-cert and --tls-key");
  }
  std::optional<base::Error> failure;  // the first one
  const auto read = [&](const std::string& path, const char* purpose) {
    auto content = path.empty() ? std::string() : runtime::ReadFile(path, purpose, runtime::kConfigurationMessage);
    if (!content && !failure) failure = content.error();
    return std::move(content).value_or("");
  };
  orderer.chain.genesis = base::Bytes(read(options.genesis, "the genesis block"));
  orderer.tls_certificate = encoding::DecodeText(read(options.tls_certificate, "the TLS certificate"));
  orderer.tls_key = encoding::DecodeText(read(options.tls_key, "the TLS key"));
  for (const std::string& path : options.tls_client_authorities) {
    if (!path.empty()) orderer.tls_client_authorities.push_back(encoding::DecodeText(read(path, "the TLS client CA")));
  }
  if (failure) return std::unexpected(*failure);
  return orderer;
}

void Announce(const ReplayOrderer& orderer, const Options& options, std::ostream& out) {
  const RecordedChain& recorded = orderer.chain().recorded();
  fmt::print(out, "serving channel {} on {}, {}: {} of {} blocks", recorded.channel(), orderer.address(),
             options.tls_certificate.empty()          ? "plaintext"
             : options.tls_client_authorities.empty() ? "TLS"
                                                      : "mutual TLS",
             orderer.chain().height(), recorded.height());
  if (orderer.chain().complete()) {
    fmt::print(out, "\n");
  } else if (options.rate == 0) {
    fmt::print(out, ", the rest at once\n");
  } else {
    fmt::print(out, ", the rest at {} per second\n", options.rate);
  }
  out.flush();
}

// Runs the orderer until SIGTERM or SIGINT.
Result<void> Run(const Options& options, std::ostream& out) {
  GRAPEVINE_ASSIGN(const auto& orderer_options, ReadFiles(options));
  runtime::LogOutput log;
  runtime::PosixFileSystem files;
  runtime::EventLoop loop;
  // These must be constructed before the first thread starts.
  const runtime::SignalWatch terminate(loop, SIGTERM, [&] { loop.Stop(); });
  const runtime::SignalWatch interrupt(loop, SIGINT, [&] { loop.Stop(); });
  base::Metrics metrics;
  base::Random random(1);
  runtime::WorkerPool workers(loop, kOrdererWorkers);
  const base::Environment environment{
      .executor = loop, .workers = workers, .random = random, .metrics = metrics, .log = base::Logger(&log, "orderer")};
  GRAPEVINE_ASSIGN(const auto& orderer, ReplayOrderer::Start(environment, loop, files, orderer_options));
  Announce(*orderer, options, out);
  orderer->chain().Grow(options.rate);
  loop.Run();
  return {};
}

}  // namespace

void AddReplayOrdererCommand(CLI::App& app, CommandContext& context) {
  CLI::App* command =
      app.add_subcommand("replay-orderer", "Serve a recorded chain as an ordering service does, for demos and tests");
  Options& options = context.OnRun(*command, Run);
  command
      ->add_option("--blocks", options.orderer.chain.path,
                   "First block file of a chain, a channel's folder, a peer's ledgersData or an orderer's folder")
      ->required();
  command->add_option("--channel", options.orderer.chain.channel, "Which channel of a folder with several");
  command->add_option("--genesis", options.genesis,
                      "Genesis block: the chain must begin with it, or with the block after it");
  command->add_option("--listen", options.orderer.listen, "Where to listen, HOST:PORT; port 0: any")
      ->capture_default_str();
  command->add_option("--tls-cert", options.tls_certificate, "TLS certificate, PEM (default: plaintext)");
  command->add_option("--tls-key", options.tls_key, "Its key, PEM");
  command->add_option("--tls-client-ca", options.tls_client_authorities,
                      "CA of TLS client certificates, PEM; several times: mutual TLS is required");
  command->add_option("--rate", options.rate, "Blocks per second that are added to the chain; 0: all at once")
      ->capture_default_str()
      ->check(CLI::Range(0, 1'000'000));
  command
      ->add_option("--start-height", options.orderer.start_height, "Number of blocks that are available at the start")
      ->capture_default_str();
  command->footer(
      "A client must satisfy /Channel/Readers of the newest configuration block served so far.\n"
      "Examples:\n"
      "  grapevine replay-orderer --blocks orderer/chains/mychannel --listen 127.0.0.1:7050 \\\n"
      "    --tls-cert tls/server.crt --tls-key tls/server.key\n"
      "  grapevine replay-orderer --blocks net/chain/blockfile_000000 --rate 10 \\\n"
      "    --tls-cert tls/server.crt --tls-key tls/server.key --tls-client-ca org1-tlsca.pem");
}

}  // namespace grapevine::tools
