// `grapevine node start | check | import | status`.
#include <fmt/format.h>
#include <fmt/ostream.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>
#include <vector>

#include "admin/admin_protocol.h"
#include "admin/admin_report.h"
#include "cli/check_command.h"
#include "cli/node_start.h"
#include "cli/subcommands.h"
#include "client/printable.h"
#include "runtime/configuration_file.h"

namespace grapevine::tools {

using base::Result;
using nlohmann::json;

namespace {

void PrintValidation(const json& validation, std::ostream& out) {
  const std::string state = validation.value("state", "");
  const std::string reason = Printable(validation.value("reason", ""));
  const std::uint64_t height = validation.value("height", std::uint64_t{0});
  if (state == "current") {
    fmt::print(out, ", validated{}{}", reason.empty() ? "" : ", but ", reason);
  } else if (state == "building") {
    fmt::print(out, ", validating blocks (height {}", height);
    if (validation.contains("secondsLeft")) fmt::print(out, ", {} s left", validation["secondsLeft"].get<long>());
    fmt::print(out, "{}{})", reason.empty() ? "" : "; ", reason);
  } else if (state == "failing") {
    fmt::print(out, ", validation is suspended (height {}): {}", height, reason);
  } else if (state == "stopped") {
    fmt::print(out, ", validation stopped at height {}: {}", height, reason);
  } else {
    fmt::print(out, ", not validated: {}", reason);
  }
}

// "transactions from block 12 on: 340 valid, 3 invalid (2 MVCC_READ_CONFLICT, 1 BAD_RWSET)"
void PrintCodes(const json& transactions, std::ostream& out) {
  const std::uint64_t valid = transactions.value("valid", std::uint64_t{0});
  const std::uint64_t invalid = transactions.value("invalid", std::uint64_t{0});
  if (valid + invalid == 0) return;
  std::vector<std::string> codes;
  for (const auto& [name, count] : transactions["codes"].items()) {
    if (name != "VALID") codes.push_back(fmt::format("{} {}", count.get<std::uint64_t>(), name));
  }
  fmt::print(out, "    transactions from block {} on: {} valid, {} invalid{}\n",
             transactions.value("firstBlock", std::uint64_t{0}), valid, invalid,
             codes.empty() ? "" : fmt::format(" ({})", fmt::join(codes, ", ")));
}

// ", pulls from orderer1:7050 (without block 7 since 2026-01-02T03:04:05Z: orderer2:7050, orderer3:7050 have it)"
void PrintDelivery(const json& delivery, std::ostream& out) {
  const std::string endpoint = delivery.value("endpoint", "");
  if (endpoint.empty()) {
    const std::string failure = Printable(delivery.value("lastFailure", ""));
    fmt::print(out, ", no ordering service ({})", failure.empty() ? "not reached yet" : failure);
    return;
  }
  fmt::print(out, ", pulls from {}", Printable(endpoint));
  if (!delivery.contains("suspicion")) return;
  const json& suspicion = delivery["suspicion"];
  fmt::print(out, " (without block {} since {}: {} have it)", suspicion.value("block", std::uint64_t{0}),
             suspicion.value("since", ""),
             Printable(fmt::format("{}", fmt::join(suspicion["headersFrom"].get<std::vector<std::string>>(), ", "))));
}

void PrintSupply(const json& supply, std::uint64_t height, std::ostream& out) {
  const auto known = supply.value("knownHeight", std::uint64_t{0});
  const std::string source = supply.value("source", "");
  if (supply.contains("trouble")) {
    fmt::print(out, "    {}\n", Printable(supply.value("trouble", "")));
  } else if (known > height && !source.empty()) {
    fmt::print(out, "    others are at height {}; {} sends {} kB/s\n", known, Printable(source),
               supply.value("bytesPerSecond", std::uint64_t{0}) / 1000);
  }
}

void PrintChaincode(const json& chaincode, std::ostream& out) {
  const std::string failure = chaincode.value("failure", "");
  fmt::print(out, "    executes {} {} (sequence {}){}\n", Printable(chaincode.value("name", "")),
             Printable(chaincode.value("version", "")), chaincode.value("sequence", std::int64_t{0}),
             failure.empty() ? "" : ", which does not run: " + Printable(failure));
}

void PrintChannel(const json& channel, std::ostream& out) {
  if (channel.contains("stopped")) {
    fmt::print(out, "  {}: stopped: {}\n", channel.value("channel", ""), channel.value("stopped", ""));
    return;
  }
  if (channel.value("paused", false)) {
    const std::string name = channel.value("channel", "");
    fmt::print(out, "  {}: paused: {}\n", name, DescribeResuming(name));
    return;
  }
  if (channel.value("opening", false)) {
    fmt::print(out, "  {}: its ledger is being opened\n", channel.value("channel", ""));
    return;
  }
  fmt::print(out, "  {}: height {}", channel.value("channel", ""), channel.value("height", 0));
  if (channel.value("leader", false)) fmt::print(out, ", leads its organisation");
  if (channel.contains("delivery")) PrintDelivery(channel["delivery"], out);
  if (const json& transfer = channel.value("stateTransfer", json::object()); transfer.value("active", false)) {
    fmt::print(out, ", catches up to height {}", transfer.value("target", 0));
  }
  const json private_data = channel.value("privateData", json::object());
  if (const auto sets = private_data.value("sets", 0ULL); sets > 0) {
    fmt::print(out, ", keeps {} sets of private data ({} bytes)", sets, private_data.value("bytes", 0ULL));
  }
  if (const auto missing = private_data.value("missing", 0ULL); missing > 0) {
    fmt::print(out, ", lacks {} sets of private data", missing);
  }
  if (private_data.value("fabricErasurePending", false)) {
    fmt::print(out, ", may still have purged or expired values in Fabric's stores");
  }
  if (private_data.contains("awaited")) {
    fmt::print(out, ", waits for private data ({})", Printable(private_data.value("awaited", "")));
  }
  if (channel.contains("validation")) PrintValidation(channel["validation"], out);
  if (channel.contains("obstacle")) {
    fmt::print(out, ", gets no blocks: {}", Printable(channel.value("obstacle", "")));
  } else if (channel.value("peers", 1) == 0 && !channel.contains("delivery")) {
    fmt::print(out, ", has no source of blocks yet: it neither leads nor sees another peer of the channel");
  }
  if (channel.contains("trouble")) fmt::print(out, ", stores nothing: {}", channel.value("trouble", ""));
  fmt::print(out, "\n");
  PrintSupply(channel.value("supply", json::object()), channel.value("height", std::uint64_t{0}), out);
  if (const json serving = channel.value("serving", json::object()); !serving.value("reason", "").empty()) {
    fmt::print(out, "    state {}: {}\n", serving.value("state", ""), Printable(serving.value("reason", "")));
  }
  if (channel.contains("rollback")) fmt::print(out, "    {}\n", Printable(channel.value("rollback", "")));
  for (const json& warning : channel.value("warnings", json::array())) {
    fmt::print(out, "    {}\n", Printable(warning.get<std::string>()));
  }
  for (const json& unseen : channel.value("unseenOrganizations", json::array())) {
    fmt::print(out, "    sees no peer of {}: {}\n", Printable(unseen.value("mspId", "")),
               Printable(unseen.value("reason", "")));
  }
  if (private_data.contains("trouble")) fmt::print(out, "    {}\n", Printable(private_data.value("trouble", "")));
  if (channel.contains("validation")) PrintCodes(channel["validation"]["transactions"], out);
  if (channel.contains("agreement")) {
    const json& agreement = channel["agreement"];
    fmt::print(out, "    same world state as {} after block {}\n", Printable(agreement.value("peer", "")),
               agreement.value("block", std::uint64_t{0}));
  }
  for (const json& chaincode : channel.value("chaincodes", json::array())) PrintChaincode(chaincode, out);
}

void PrintMembers(const json& status, std::ostream& out) {
  const int alive = status.value("alive", 0);
  fmt::print(out, "{} {} alive, {} dead", alive, alive == 1 ? "member" : "members", status.value("dead", 0));
  auto bootstrap = status.value("bootstrap", std::vector<std::string>());
  std::erase(bootstrap, status.value("endpoint", ""));
  if (alive == 0 && !bootstrap.empty()) {
    fmt::print(out, ": no contact with peer.gossip.bootstrap ({}); the log says why",
               Printable(fmt::format("{}", fmt::join(bootstrap, ", "))));
  }
  fmt::print(out, "\n");
}

// Returns "ready for applications", or why the peer is not.
std::string DescribeReadiness(const json& status) {
  if (status.value("ready", false)) return "ready for applications";
  const auto reasons = status.value("notReadyBecause", std::vector<std::string>());
  return Printable(fmt::format("not ready for applications: {}", fmt::join(reasons, "; ")));
}

void PrintStatus(const json& status, std::ostream& out) {
  fmt::print(out, "{} of {}, grapevine {}, process {}\n", status.value("id", ""), status.value("mspId", ""),
             status.value("version", ""), status.value("pid", 0));
  const std::string external = status.value("externalEndpoint", "");
  const std::string obstacle = status.value("hiddenBecause", "");
  fmt::print(out, "endpoint {}, for other organisations {}{}{}\n", status.value("endpoint", ""),
             external.empty() ? "hidden" : external, obstacle.empty() ? "" : fmt::format(" ({})", obstacle),
             status.value("tls", true) ? "" : ", without TLS");
  fmt::print(out, "PKI-ID {}, certificate valid until {}\n", status.value("pkiId", ""),
             status.value("certificateExpires", ""));
  for (const json& certificate : status.value("certificates", json::array())) {
    if (certificate.contains("notice")) fmt::print(out, "{}\n", Printable(certificate.value("notice", "")));
  }
  if (const std::string failure = status.value("renewalFailure", ""); !failure.empty()) {
    fmt::print(out, "renewed certificates and keys are not in use, the old ones are: {}\n", Printable(failure));
  }
  if (status.contains("ready")) fmt::print(out, "{}\n", DescribeReadiness(status));
  PrintMembers(status, out);
  for (const json& warning : status.value("warnings", json::array())) {
    fmt::print(out, "{}\n", Printable(warning.get<std::string>()));
  }
  fmt::print(out, "data in {}\nchannels: {}\n", status.value("dataFolder", ""), status["channels"].size());
  for (const json& channel : status["channels"]) PrintChannel(channel, out);
  for (const json& channel : status.value("leftOutChannels", json::array())) {
    fmt::print(out, "  {}: not taken over from the Fabric peer: {}\n", channel.value("channel", ""),
               Printable(channel.value("reason", "")));
  }
}

struct NodeStatusOptions {
  NodeTarget target;
  bool ready = false;  // --ready
};

Result<void> Status(const NodeStatusOptions& options, std::ostream& out) {
  const Result<json> status = CallNode(options.target, kAdminStatus, "{}");
  auto printed = PrintAnswer(options.target, status, out, [&](const json& answer) {
    if (!options.ready) return PrintStatus(answer, out);
    if (answer.value("ready", false)) fmt::print(out, "{}\n", DescribeReadiness(answer));
  });
  if (!printed || !options.ready || status->value("ready", false)) return printed;
  return base::Fail(base::ErrorCode::kUnavailable, "{}", DescribeReadiness(*status));
}

void AddStart(CLI::App& node, CommandContext& context) {
  CLI::App* start = node.add_subcommand("start", "Run a peer until SIGTERM or SIGINT");
  const auto options = std::make_shared<NodeStartOptions>();
  start
      ->add_option("--config", options->config,
                   "core.yaml (default: in $FABRIC_CFG_PATH, the working directory, /etc/hyperledger/fabric or "
                   "/etc/grapevine); CORE_PEER_... variables override its values")
      ->type_name("FILE");
  start->add_flag("--peer-chaincodedev", options->is_development,
                  "Development mode: chaincodes are started by their developer, as with chaincode.mode: dev");
  start
      ->add_option("--ready-fd", options->ready_fd, "File descriptor to which a line is written when the peer is ready")
      ->type_name("N");
  start->callback([&context, options] {
    options->version = context.version;
    options->commit = context.commit;
    options->fabric_release = context.fabric_release;
    options->is_optimised = context.is_optimised;
    context.checks_its_output = true;
    context.status = RunNodeStart(*options, context.out, context.err);
  });
  start->footer(
      "Examples:\n"
      "  grapevine node start --config /etc/hyperledger/fabric/core.yaml\n"
      "  FABRIC_CFG_PATH=. CORE_PEER_FILESYSTEMPATH=data FABRIC_LOGGING_SPEC=gossip=debug:info grapevine node start");
}

void AddCheck(CLI::App& node, CommandContext& context) {
  CLI::App* check = node.add_subcommand("check", "Check configuration, certificates and files without starting");
  const auto options = std::make_shared<CheckOptions>();
  check->add_option("--config", options->config, "core.yaml (default: as for node start)")->type_name("FILE");
  check->add_flag("--json", options->json, "Print JSON");
  check->add_flag("--settings", options->shows_settings, "Also print each effective value with its source");
  check->callback([&context, options] {
    options->environment = runtime::ReadProcessEnvironment();
    context.status = RunNodeCheck(*options, context.out, context.err);
  });
  check->footer("Example:\n  grapevine node check --config /etc/hyperledger/fabric/core.yaml");
}

}  // namespace

void AddNodeCommand(CLI::App& app, CommandContext& context) {
  CLI::App* node = app.add_subcommand("node", "Run a peer, or query and maintain one");
  node->require_subcommand(1);
  AddStart(*node, context);
  AddCheck(*node, context);
  AddOfflineCommands(*node, context);
  AddPrepareCommand(*node, context);
  AddImportCommand(*node, context);
  CLI::App* status = node->add_subcommand("status", "Show the identity, membership and channels of a running peer");
  NodeStatusOptions& options = context.OnRun(*status, Status);
  AddTargetOptions(*status, options.target);
  status->add_flag("--ready", options.ready, "Say only whether the peer can serve applications, and fail if it cannot");
  status->footer(
      "Examples:\n"
      "  grapevine node status --config core.yaml\n"
      "  grapevine node status --json --socket /var/hyperledger/production/grapevine/admin.sock");
}

}  // namespace grapevine::tools
