// `grapevine chaincode invoke`, `query`, `outcome` and `status`: calls chaincodes at any peer, as a user.
#include <fmt/ostream.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cctype>
#include <cstdint>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "admin/admin_protocol.h"
#include "admin/moved_socket.h"
#include "cli/client_choice.h"
#include "cli/command_context.h"
#include "cli/subcommands.h"
#include "client/chaincode_status.h"
#include "client/decoding/conflict_explainer.h"
#include "client/decoding/policy_explainer.h"
#include "client/decoding/transaction_report.h"
#include "client/printable.h"
#include "client/remote_ledger.h"
#include "client/unknown_outcome.h"
#include "deploy/status_details.h"
#include "dev/calls/remedies.h"
#include "dev/dev_protocol.h"
#include "dev/running_networks.h"
#include "os/read_file.h"
#include "os/worker_pool.h"
#include "validation/validation_code.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;
using nlohmann::json;

namespace {

base::Result<json> AskAboutTransaction(PeerClient& peer, const ChosenClient& chosen, const std::string& channel,
                                       const std::string& id) {
  if (std::error_code error; std::filesystem::exists(ResolveAdminSocket(chosen.admin_socket), error)) {
    const NodeTarget target{.socket = chosen.admin_socket, .config = {}};
    auto found = CallNode(target, kAdminTransaction, CompactJson({{"channel", channel}, {"id", id}}));
    if (found) return found;
  }
  GRAPEVINE_ASSIGN(const auto& ledger, RemoteLedger::Open(peer, channel));
  return DescribeTransaction(*ledger, channel, id, false, {ledger.get(), DeliveredPrivateSets(peer, channel)});
}

// Says why a transaction that a command has met is invalid.
// Returns "CODE: reason". After a failed endorsement policy or a conflict it asks the peer for the cause, by its admin
// socket if there is one. It gives the general reason if the peer does not tell. Blocks on the network.
std::string DescribeInvalid(PeerClient& peer, const ChosenClient& chosen, const std::string& channel,
                            const std::string& id, std::uint8_t code) {
  std::string reason = validation::DescribeOutcome(code);
  if (IsPolicyFailure(code) || IsConflict(code)) {
    const json found = AskAboutTransaction(peer, chosen, channel, id).value_or(json::object());
    reason = found.value("policyFailure", json::object()).value("text", reason);
    if (!found.value("conflicts", json::array()).empty()) reason += "; " + found["conflicts"][0].value("text", "");
  }
  return fmt::format("{}: {}", validation::CodeName(code), reason);
}

struct ChaincodeOptions {
  ClientArguments client;
  ChaincodeRequest request;
  std::string function;
  std::string transaction_id;
  std::vector<std::string> transient;  // KEY=VALUE or KEY=@FILE
  std::optional<std::string> time;
  bool skips_waiting = false;
  bool json = false;
};

// A connection, with the channel that the command is about.
struct ChaincodeCaller {
  PeerClient& peer;
  const ChosenClient& chosen;
  const ChaincodeOptions& options;
  ChaincodeRequest request;
  CommandContext& context;
};

Result<std::string> FindOnlyChannel(PeerClient& peer) {
  GRAPEVINE_ASSIGN(const auto& names, ListPeerChannels(peer));
  if (names.size() == 1) return names.front();
  return Fail(ErrorCode::kInvalid, "which channel? Name one with -c: {}", fmt::join(names, ", "));
}

Result<ChaincodeRequest> CompleteRequest(const ChaincodeOptions& options) {
  ChaincodeRequest request = options.request;
  request.arguments.insert(request.arguments.begin(), options.function);
  if (options.time) {
    const auto time =
        ParseTransactionTime(*options.time, std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now()));
    if (!time) return base::Wrap(time.error(), "--time");
    request.time = *time;
  }
  for (const std::string& pair : options.transient) {
    if (pair.starts_with('{') && json::accept(pair)) {
      return Fail(ErrorCode::kInvalid,
                  "--transient takes KEY=VALUE or KEY=@FILE, without base64; `grapevine peer chaincode` takes Fabric's "
                  "JSON object");
    }
    const std::size_t equals = pair.find('=');
    if (equals == std::string::npos) return Fail(ErrorCode::kInvalid, "--transient takes KEY=VALUE or KEY=@FILE");
    Result<std::string> value = pair.substr(equals + 1);
    if (value->starts_with('@')) value = runtime::ReadFile(value->substr(1), "--transient");
    if (!value) return std::unexpected(value.error());
    request.transient[pair.substr(0, equals)] = std::move(*value);
  }
  return request;
}

void PrintResult(const ChaincodeCaller& caller, const std::string& result, json described) {
  AddBytes(result, "result", described);
  if (caller.options.json) {
    fmt::print(caller.context.out, "{}\n", PrintableJson(described));
  } else if (!result.empty()) {
    fmt::print(caller.context.out, "{}\n", IsText(result) ? result : "(base64) " + described.value("resultBase64", ""));
  }
}

Result<void> QueryChaincode(const ChaincodeCaller& caller) {
  GRAPEVINE_ASSIGN(const auto& result, caller.peer.Evaluate(caller.request));
  PrintResult(caller, result, json::object());
  return {};
}

Result<void> InvokeChaincode(const ChaincodeCaller& caller) {
  std::optional<InterruptNotice> notice;
  const auto watch = [&](const std::string& id) {
    notice.emplace(UnknownTransactionAdvice(caller.request.channel, id));
  };
  if (caller.options.skips_waiting) {
    GRAPEVINE_ASSIGN(const auto& submitted, caller.peer.SubmitWithoutWaiting(caller.request, watch));
    PrintResult(caller, submitted.result, {{"id", submitted.id}});
    if (!caller.options.json) fmt::print(caller.context.err, "transaction {} is submitted\n", submitted.id);
    return {};
  }
  GRAPEVINE_ASSIGN(const auto& committed, caller.peer.Submit(caller.request, watch));
  const auto code = static_cast<std::uint8_t>(committed.code);
  if (code == 0 || caller.options.json) {
    PrintResult(caller, committed.result,
                {{"id", committed.id},
                 {"block", committed.block},
                 {"valid", code == 0},
                 {"codeName", validation::CodeName(code)}});
  }
  if (code != 0) {
    return Fail(ErrorCode::kInvalid, "transaction {} is invalid in block {}, {}", committed.id, committed.block,
                DescribeInvalid(caller.peer, caller.chosen, caller.request.channel, committed.id, code));
  }
  if (!caller.options.json)
    fmt::print(caller.context.err, "transaction {} is valid in block {}\n", committed.id, committed.block);
  return {};
}

Result<void> ShowTransactionOutcome(const ChaincodeCaller& caller) {
  const std::string id = Printable(caller.options.transaction_id);
  GRAPEVINE_ASSIGN(const auto& found, caller.peer.FindOutcome(caller.request.channel, caller.options.transaction_id));
  if (!found) {
    return Fail(ErrorCode::kNotFound,
                "{} has no transaction {} in channel {}. It may still come while the peer is behind, or the ordering "
                "service is not at work",
                caller.peer.profile().address, id, caller.request.channel);
  }
  const auto code = static_cast<std::uint8_t>(*found);
  if (caller.options.json) {
    fmt::print(caller.context.out, "{}\n",
               PrintableJson({{"id", id}, {"valid", code == 0}, {"codeName", validation::CodeName(code)}}));
  } else if (code == 0) {
    fmt::print(caller.context.out, "transaction {} is valid\n", id);
  }
  if (code == 0) return {};
  return Fail(ErrorCode::kInvalid, "transaction {} is invalid, {}", id,
              DescribeInvalid(caller.peer, caller.chosen, caller.request.channel, caller.options.transaction_id, code));
}

// Returns the development network that has the chosen peer, if there is one.
std::optional<DevLayout> FindCalledNetwork(const ClientArguments& client, const ChosenClient& chosen) {
  const auto network = FindRunningNetwork(client.folder);
  const auto is_called = [&](const DevNode& peer) {
    return network->plan.Address(peer.port) == chosen.profile.address;
  };
  if (!network || std::ranges::none_of(network->plan.peers, is_called)) return std::nullopt;
  return network->layout;
}

// Prints the warnings that the network's terminal has for a call, and adds its explanations to an error.
void ExplainDevCall(const DevLayout& network, const std::string& id, Result<void>& outcome, std::ostream& err) {
  json call = json::parse(CallRunningNetwork(network.root, kDevFindCall, id).value_or(""), nullptr, false);
  if (!call.is_object()) return;
  for (const std::string& warning : call.value("warnings", std::vector<std::string>()))
    fmt::print(err, "Warning: {}\n", warning);
  if (outcome) return;
  std::string& message = outcome.error().message;
  // The client can learn of an invalid transaction before the network's log of calls does.
  if (call["state"] == "submitted") call["remedy"] = FindRemedy(message);
  for (const char* name : {"panic", "cause", "remedy"}) {
    const std::string text = call.value(name, "");
    if (!text.empty()) message += fmt::format("\n  {}: {}", name, text);
  }
}

// Returns what BuildGate says of the chaincodes.
json ReadDevBuilds(const std::optional<DevLayout>& network) {
  if (!network) return json::object();
  const json builds = json::parse(runtime::ReadTextFile(network->builds(), "builds").value_or(""), nullptr, false);
  return builds.is_object() ? builds : json::object();
}

Result<void> ShowChaincodeStatus(const ChaincodeCaller& caller) {
  json executed;
  if (std::error_code error; std::filesystem::exists(ResolveAdminSocket(caller.chosen.admin_socket), error)) {
    const NodeTarget target{.socket = caller.chosen.admin_socket, .config = {}};
    const auto info = CallNode(target, kAdminGetInfo, CompactJson({{"channel", caller.request.channel}}));
    if (info) executed = info->value("chaincodes", json());
  }
  GRAPEVINE_ASSIGN(auto&& status,
                   DescribeChaincodeStatus(caller.peer, caller.request.channel, caller.request.chaincode, executed));
  const json builds = ReadDevBuilds(FindCalledNetwork(caller.options.client, caller.chosen));
  for (json& one : status["chaincodes"]) {
    AddStatusDetails(caller.peer, caller.request.channel, !caller.request.chaincode.empty(), one);
    if (const auto build = builds.find(one.value("name", "")); build != builds.end()) one["build"] = *build;
  }
  caller.options.json ? fmt::print(caller.context.out, "{}\n", PrintableJson(status))
                      : PrintChaincodeStatus(status, caller.context.out);
  return {};
}

using ChaincodeAction = Result<void> (*)(const ChaincodeCaller& caller);

Result<void> CallChaincode(const ChaincodeOptions& options, ChaincodeAction action, CommandContext& context) {
  GRAPEVINE_ASSIGN(auto&& request, CompleteRequest(options));
  ClientArguments client = options.client;
  client.channel = request.channel;
  client.chaincode = request.chaincode;
  client.only_reads = action != &InvokeChaincode;
  GRAPEVINE_ASSIGN(const auto& chosen, ChooseClient(client, runtime::ReadProcessEnvironment(),
                                                    action == &ShowChaincodeStatus ? "Admin" : "User1"));
  runtime::EventLoop loop;
  runtime::WorkerPool workers(loop, 1);
  Waiter waiter(loop);
  GRAPEVINE_ASSIGN(const auto& peer, PeerClient::Connect(waiter, workers, chosen.profile));
  if (request.channel.empty()) {
    GRAPEVINE_ASSIGN(request.channel, chosen.channel.empty() ? FindOnlyChannel(*peer) : chosen.channel);
  }
  const auto network = options.function.empty() ? std::nullopt : FindCalledNetwork(client, chosen);
  if (network && action == &InvokeChaincode) NameGuessedNetwork(client.folder, context.err);
  Result<void> done =
      action({.peer = *peer, .chosen = chosen, .options = options, .request = std::move(request), .context = context});
  if (network && !peer->last_id().empty()) ExplainDevCall(*network, peer->last_id(), done, context.err);
  const json builds = ReadDevBuilds(network);
  for (const auto& [name, build] : builds.items()) {
    const std::string message = build.value("message", "");
    if (message.empty() || (!done && done.error().message.contains(message))) continue;
    fmt::print(context.err, "Warning: chaincode {} is broken:\n{}\n", name, message);
  }
  return done;
}

CLI::App* AddChaincodeAction(CLI::App& chaincode, const char* name, const char* text, ChaincodeAction action,
                             CommandContext& context) {
  CLI::App* const command = chaincode.add_subcommand(name, text);
  const auto options = std::make_shared<ChaincodeOptions>();
  CLI::Option* const named =
      action == &ShowTransactionOutcome
          ? command->add_option("ID", options->transaction_id, "Id of the transaction")
          : command->add_option("CHAINCODE", options->request.chaincode, "Name of the chaincode");
  named->required(action != &ShowChaincodeStatus);
  command->add_option(kChannelOption, options->request.channel, "Name of the channel (default: the peer's only one)")
      ->type_name("CHANNEL");
  if (action == &InvokeChaincode || action == &QueryChaincode) {
    command->add_option("FUNCTION", options->function, "What it is to do")->required();
    // CLI11 would take an argument in brackets, such as a JSON array, for a list of its own.
    command->allow_extras();
    // CLI11 leaves a command at `--` unless a positional still lacks its value. This one refuses all values.
    command->validate_positionals();
    command->add_option("ARGUMENT")->description("Any number of arguments")->check([](const std::string&) {
      return std::string("is taken from the extras");
    });
    command->add_option("--transient", options->transient, "Data that stays out of the ledger")
        ->type_name("KEY=VALUE|KEY=@FILE")
        ->allow_extra_args(false);
    command
        ->add_option("--endorser", options->request.organizations,
                     "Organisation that executes it (default: as the policy needs)")
        ->type_name("MSPID")
        ->allow_extra_args(false);
    command
        ->add_option("--time", options->time,
                     "The transaction's time, in a development network: 2031-05-01T12:00:00Z, 2031-05-01, +30d, -2h")
        ->type_name("WHEN");
  }
  if (action == &InvokeChaincode) {
    command->add_flag("--init", options->request.is_init, "Call Init, if the definition requires that");
    command->add_flag("--no-wait", options->skips_waiting, "End before the commit; `outcome` tells the result later");
  }
  command->add_flag("--json", options->json, "Print JSON");
  AddClientOptions(*command, options->client);
  AddProfileOptions(*command, options->client);
  command->callback([&context, options, action, command] {
    bool are_all_arguments = false;
    for (const std::string& argument : command->remaining()) {
      const bool is_short_option =
          argument.size() == 2 && argument[0] == '-' && std::isalpha(static_cast<unsigned char>(argument[1])) != 0;
      if (!are_all_arguments && (is_short_option || argument.starts_with("--"))) {
        are_all_arguments = argument == "--";
        if (are_all_arguments) continue;
        return context.Fail(
            {ErrorCode::kInvalid, "there is no option " + argument + "; put -- before arguments that look like one"});
      }
      options->request.arguments.push_back(argument);
    }
    if (auto done = CallChaincode(*options, action, context); !done) context.Fail(done.error());
  });
  return command;
}

}  // namespace

void AddClientOptions(CLI::App& command, ClientArguments& client) {
  command.add_option("--org", client.organization, "Organisation of a development network (default: Org1)")
      ->type_name("ORG");
  command.add_option("--user", client.user, "Its user: User1, Admin, or one of `dev user add`")->type_name("NAME");
  command.add_option("--folder", client.folder, "Folder of that network")->type_name("FOLDER");
  command.add_option("--config", client.config, "core.yaml of a peer on this machine")->type_name("FILE");
  AddPeerOptions(command, client);
}

void AddChaincodeCommand(CLI::App& app, CommandContext& context) {
  CLI::App* const chaincode =
      app.add_subcommand("chaincode", "Deploy and call chaincodes, and see what is missing until they run");
  chaincode->require_subcommand(1);
  AddDeployCommand(*chaincode, context);
  AddChaincodeAction(*chaincode, "invoke", "Submit a transaction, and wait for its commit", &InvokeChaincode, context)
      ->footer(
          "What follows FUNCTION are its arguments.\n"
          "Examples:\n"
          "  grapevine chaincode invoke basic CreateAsset asset7 blue 5 Tom 35\n"
          "  grapevine chaincode invoke private CreateAsset --transient asset_properties=@asset.json --org Org2");
  AddChaincodeAction(*chaincode, "query", "Ask a chaincode, without changing the ledger", &QueryChaincode, context)
      ->footer(
          "What follows FUNCTION are its arguments.\n"
          "Examples:\n"
          "  grapevine chaincode query basic ReadAsset asset7\n"
          "  grapevine chaincode query basic GetAllAssets --config /etc/grapevine/core.yaml --msp ./user/msp");
  AddChaincodeAction(*chaincode, "outcome", "Ask a peer whether a transaction is committed as valid",
                     &ShowTransactionOutcome, context)
      ->footer(
          "The exit status is 0 only if it is.\n"
          "Example:\n"
          "  grapevine chaincode outcome 8e3dd2ea9ff3da70862a52621f7c1dc81c2b184cb886a324a3f430ec11efd3f2");
  AddChaincodeAction(*chaincode, "status", "Show what is installed, approved, committed and running",
                     &ShowChaincodeStatus, context)
      ->footer("Example:\n  grapevine chaincode status basic");
}

}  // namespace grapevine::tools
