// `grapevine dev`, and its commands new, env, user, save and restore.
#include <fmt/ostream.h>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "base/ascii.h"
#include "base/duration.h"
#include "base/escaping.h"
#include "cli/client_choice.h"
#include "cli/init_command.h"
#include "cli/subcommands.h"
#include "client/printable.h"
#include "dev/check/findings.h"
#include "dev/coverage.h"
#include "dev/dev_protocol.h"
#include "dev/dev_run.h"
#include "project/starter.h"

namespace grapevine::tools {

using base::Result;

namespace {

struct DevArguments {
  DevNetworkOptions options;
  DevRunOptions run;
  std::string block_time;
  std::string organization;  // of env
  bool json = false;
  std::string state;  // of save and restore
  DevUserRequest user;
  bool forks = false;
  ForkWishes fork;
  ClientArguments forked_peer;
};

Result<void> PrintDevVariables(const DevArguments& arguments, std::ostream& out) {
  GRAPEVINE_ASSIGN(const auto& network, FindRunningNetwork(arguments.options.wishes.folder));
  GRAPEVINE_ASSIGN(const auto& organization, FindDevOrganization(network.plan, arguments.organization));
  nlohmann::json object;
  for (const auto& [name, value] : VariablesOf(network.layout, network.plan, *organization)) {
    object[name] = value;
    if (!arguments.json) fmt::print(out, "export {}={}\n", name, base::QuoteForShell(value));
  }
  if (arguments.json) fmt::print(out, "{}\n", PrintableJson(object));
  return {};
}

Result<void> CallDevNetwork(const DevArguments& arguments, const char* method, const std::string& request,
                            const CommandContext& context) {
  GRAPEVINE_TRY(CheckOwnNetwork(arguments.options.wishes.folder));
  NameGuessedNetwork(arguments.options.wishes.folder, context.err);
  GRAPEVINE_ASSIGN(const auto& answer, CallRunningNetwork(arguments.options.wishes.folder, method, request));
  context.out << answer;
  return {};
}

// The option --channel names the real channel if --fork is given.
Result<void> WishFork(DevArguments& arguments) {
  DevWishes& wishes = arguments.options.wishes;
  if (wishes.channels.size() > 1)
    return base::Fail(base::ErrorCode::kInvalid, "--fork continues one channel: give --channel at most once");
  ForkWishes& fork = wishes.fork.emplace(arguments.fork);
  if (!wishes.channels.empty()) fork.channel = std::exchange(wishes.channels, {}).front();
  arguments.forked_peer.only_reads = true;
  arguments.forked_peer.channel = fork.channel;
  fork.choose_peer = [client = arguments.forked_peer]() -> Result<ClientProfile> {
    GRAPEVINE_ASSIGN(const auto& chosen, ChooseClient(client, runtime::ReadProcessEnvironment(), "User1"));
    return chosen.profile;
  };
  return {};
}

Result<int> StartDevNetwork(DevArguments& arguments, const CommandContext& context) {
  DevNetworkOptions& options = arguments.options;
  GRAPEVINE_TRY(arguments.forks ? WishFork(arguments) : Result<void>());
  if (!arguments.block_time.empty()) {
    const auto time = base::ParseDuration(arguments.block_time);
    if (!time || base::LacksUnit(arguments.block_time) || *time <= base::Duration::zero()) {
      return base::Fail(base::ErrorCode::kInvalid, "--block-time '{}' is not a duration such as 500ms or 2s",
                        arguments.block_time);
    }
    options.block_time = *time;
  }
  options.program = {.version = context.version, .commit = context.commit};
  // The standard output is the command's, if there is one.
  return RunDev(options, arguments.run, arguments.run.command ? context.err : context.out);
}

void AddRunOptions(CLI::App& dev, DevRunOptions& run) {
  CLI::Option* const command =
      dev.add_option("--run", run.command, "Run this in a shell, and end with its status")->type_name("COMMAND");
  dev.add_flag("--no-variables", run.omits_variables,
               "Give that command none of the variables of `dev env` but GRAPEVINE_DEV")
      ->needs(command);
  dev.add_option("--coverage", run.coverage, "Write the coverage of chaincodes in Go and for Node.js to FOLDER/NAME")
      ->envname(kCoverageVariable)
      ->type_name("FOLDER");
}

void AddCheckOptions(CLI::App& dev, DevNetworkOptions& options) {
  dev.add_flag("--check", options.is_checked,
               "Look for mistakes in each transaction, execute it again in a new process, and report what differs");
  dev.add_flag_callback(
      "--strict", [&options] { options.is_checked = options.is_strict = true; },
      "As --check; warnings fail the run, too, and so does a run without transactions");
  std::vector<std::string> kinds = check::WarningKinds();
  kinds.emplace_back(check::kAllKinds);
  dev.add_option("--fail-on", options.failing_kinds,
                 "As --check; warnings of this kind fail the run, too, or those of `all` kinds")
      ->check(CLI::IsMember(kinds).description(""))
      ->type_name("KIND")
      ->allow_extra_args(false)
      ->each([&options](const std::string&) { options.is_checked = true; });
}

void AddNetworkOptions(CLI::App& dev, DevArguments& arguments) {
  DevNetworkOptions& options = arguments.options;
  const auto each = [&dev](const char* name, std::vector<std::string>& values, const char* form, const char* text) {
    return dev.add_option(name, values, text)->type_name(form)->allow_extra_args(false);
  };
  each("--chaincode", options.wishes.chaincodes.chaincodes, "NAME[@CHANNEL]=PATH",
       "A folder (Go, JavaScript, TypeScript, Java) or a program; without PATH you start it yourself");
  each("--policy", options.wishes.chaincodes.policies, "[NAME=]POLICY", "Its endorsement policy (default: a majority)");
  each("--collections", options.wishes.chaincodes.collections, "[NAME=]FILE",
       "Its private data collections (default: collections_config.json in its folder)");
  each("--debug", options.wishes.chaincodes.debugged, "NAME",
       "Let a debugger attach to it; a transaction may take a day");
  each("--init-required", options.wishes.chaincodes.init_required, "NAME",
       "Its first call must be Init: `chaincode invoke --init`");
  dev.add_option("--debug-port", options.debug_port, "First port for debuggers; 0: any that are free")
      ->capture_default_str()
      ->type_name("PORT");
  dev.add_flag("--no-stale-code")->group("");  // It has no effect. The test libraries of 0.7 pass it.
  AddRunOptions(dev, arguments.run);
  AddCheckOptions(dev, options);
  each("--accept", options.wishes.chaincodes.accepted, "[NAME=]KIND[:FUNCTION|:FILE:LINE]",
       "Accept a finding of --check");
  each("--service", options.wishes.chaincodes.services, "NAME",
       "It is deployed as a service, so Fabric does not build it");
  dev.add_option("--file", options.wishes.file,
                 "The network's description (default: grapevine-dev.yaml, if there is one)")
      ->type_name("FILE");
  dev.add_option("--folder", options.wishes.folder,
                 "Keep the network here (default: beside that file, in a working folder called test-network, or in a "
                 "temporary one)")
      ->type_name("FOLDER");
  dev.add_flag("--fresh", options.wishes.is_fresh, "Begin a new chain in the folder; keys and saved states stay");
  dev.add_option(
         "--port", options.wishes.first_port,
         "Take ports from this one on, but free ones for CAs; 0: any that are free (default: 7050, 7051, 9051, ...)")
      ->type_name("FIRST");
  dev.add_option("--listen", options.wishes.listen_address, "Listen here; in a container 0.0.0.0 (default: 127.0.0.1)")
      ->type_name("ADDRESS");
  each("--host", options.wishes.hosts, "NAME",
       "A name by which clients reach the network; the first is announced (default: localhost)");
  each("-c,--channel", options.wishes.channels, "CHANNEL", "Name of a channel; once for each (default: mychannel)");
  CLI::Option* const msp_ids = each("--org", options.wishes.msp_ids, "MSPID",
                                    "An organisation with one peer; once for each (default: Org1MSP, Org2MSP)");
  CLI::Option* const organizations =
      dev.add_option("--orgs", options.wishes.organizations, "Organisations, with one peer each (default: 2)")
          ->check(CLI::Range(std::size_t{1}, kMaxDevOrganizations))
          ->excludes(msp_ids);
  CLI::Option* const couchdb =
      dev.add_flag("--couchdb", options.wishes.wants_couchdb, "Answer rich queries, as peers with CouchDB do");
  dev.add_option("--state", options.wishes.snapshot, "Begin with the state of a real channel")
      ->type_name("SNAPSHOT")
      ->excludes(organizations, msp_ids, couchdb);
  dev.add_option("--block-time", arguments.block_time, "Let blocks wait for more transactions, as Fabric's do (2s)")
      ->type_name("DURATION");
}

void AddForkOptions(CLI::App& dev, DevArguments& arguments) {
  CLI::Option* const fork =
      dev.add_flag("--fork", arguments.forks, "Continue a real channel, whose blocks are read at any of its peers")
          ->excludes("--state", "--org", "--orgs");
  dev.add_option("--at", arguments.fork.block, "Begin with the state after this block (default: the newest)")
      ->check([](const std::string& text) {
        return base::ParseNumber<std::uint64_t>(text) ? std::string() : "'" + text + "' is not the number of a block";
      })
      ->type_name("BLOCK");
  dev.add_flag("--private", arguments.fork.with_private_data, "Copy the private values that the user may read, too");
  AddPeerOptions(dev, arguments.forked_peer);
  AddProfileOptions(dev, arguments.forked_peer);
  fork->group("Forking");
  for (const char* name : {"--at", "--private", "--address", "--tls-root", "--msp", "--msp-id", "--profile", "--peer"})
    dev.get_option(name)->needs(fork)->group("Forking");
}

void GroupNetworkOptions(CLI::App& dev) {
  const auto group = [&dev](const char* title, std::initializer_list<const char*> names) {
    for (const char* name : names) dev.get_option(name)->group(title);
  };
  group("Chaincodes", {"--chaincode", "--policy", "--collections", "--init-required", "--service"});
  group("Debugging", {"--debug", "--debug-port"});
  group("Tests and checks", {"--run", "--no-variables", "--coverage", "--check", "--strict", "--fail-on", "--accept"});
  group("Network", {"--file", "--channel", "--org", "--orgs", "--couchdb", "--block-time"});
  group("Data", {"--folder", "--fresh", "--state"});
  group("Addresses", {"--port", "--listen", "--host"});
}

CLI::App* AddDevSubcommand(CLI::App& dev, DevArguments& arguments, const char* name, const char* text) {
  CLI::App* const command = dev.add_subcommand(name, text);
  AddDevFolderOption(*command, arguments.options.wishes.folder);
  return command;
}

struct NewProjectOptions {
  std::string folder;
  std::string language = "typescript";
};

Result<void> MakeNewProject(const NewProjectOptions& options, std::ostream& out) {
  GRAPEVINE_TRY(project::WriteStarter(options.folder, options.language));
  fmt::print(out,
             "Wrote the chaincode `assets` and its test. Next:\n\n  cd {}\n  {} test\n  grapevine dev --chaincode "
             "assets=. --couchdb\n",
             IsDevName(options.folder) ? options.folder : Printable(base::QuoteForShell(options.folder)),
             options.language == "go" ? "go" : "npm");
  return {};
}

void AddDevNewCommand(CLI::App& dev, CommandContext& context) {
  CLI::App& command = *dev.add_subcommand("new", "Write a small chaincode with a test");
  NewProjectOptions& options = context.OnRun(command, &MakeNewProject);
  command.add_option("FOLDER", options.folder, "The project's folder; nothing in it is overwritten")->required();
  command.add_option("-l,--language,--lang", options.language, "The language of chaincode and test")
      ->transform(CLI::IsMember({"typescript", "javascript", "go"}, CLI::ignore_case))
      ->capture_default_str();
  command.footer("Example:\n  grapevine dev new assets && cd assets && npm test");
}

void AddDevUserCommand(CLI::App& dev, const std::shared_ptr<DevArguments>& arguments, CommandContext& context) {
  constexpr char kExample[] = "Example:\n  grapevine dev user add alice --org Org1 --attr role=doctor";
  CLI::App* const user = dev.add_subcommand("user", "Make and revoke users of the running network");
  user->require_subcommand(1);
  user->footer(kExample);
  CLI::App* const add = AddDevSubcommand(*user, *arguments, "add", "Register and enrol a user, or change one");
  DevUserRequest& request = arguments->user;
  add->add_option("NAME", request.name, "The user's id, which `chaincode invoke --user` takes")->required();
  add->add_option("--org", request.organization, "Org1, Org2, ... or an MSP id (default: the first one)")
      ->type_name("ORGANISATION");
  add->add_option("--attr", request.attributes, "An attribute for the certificate; an empty value removes it")
      ->type_name("NAME=VALUE")
      ->allow_extra_args(false);
  add->add_option("--type", request.type, "The role in the organisation (default: client)")
      ->check(CLI::IsMember({"client", "admin", "peer", "orderer"}));
  add->add_option("--affiliation", request.affiliation, "Such as org1.department1 (default: none)")->type_name("PATH");
  add->footer(kExample);
  CLI::App* const revoke = AddDevSubcommand(*user, *arguments, "revoke", "Make the CA and the peers refuse a user");
  revoke->add_option("NAME", request.name, "The user's name or enrolment id")->required();
  revoke->add_option("--org", request.organization, "Org1, Org2, ... or an MSP id (default: the one with that user)")
      ->type_name("ORGANISATION");
  revoke->footer("Example:\n  grapevine dev user revoke alice");
  for (const auto& entry : {std::pair(add, kDevAddUser), std::pair(revoke, kDevRevokeUser)}) {
    context.OnRun(*entry.first, [&context, arguments, method = entry.second]() -> Result<void> {
      GRAPEVINE_ASSIGN(const auto& encoded, EncodeUserRequest(arguments->user));
      return CallDevNetwork(*arguments, method, encoded, context);
    });
  }
}

}  // namespace

void AddDevCommand(CLI::App& app, CommandContext& context) {
  CLI::App* const dev = app.add_subcommand("dev", "Run a whole network for developing chaincodes and applications");
  const auto arguments = std::make_shared<DevArguments>();
  AddNetworkOptions(*dev, *arguments);
  AddForkOptions(*dev, *arguments);
  GroupNetworkOptions(*dev);
  AddDevNewCommand(*dev, context);
  project::AddInitCommand(*dev, context);
  dev->require_subcommand(0, 1);
  dev->footer(
      "Examples:\n"
      "  grapevine dev\n"
      "  grapevine dev --chaincode basic=./chaincode\n"
      "  grapevine dev --chaincode basic=./chaincode --port 0 --run 'npm test'\n"
      "  grapevine dev --org hosp1MSP --org hosp2MSP -c patients -c bills --chaincode basic@bills=./chaincode\n"
      "  grapevine dev --chaincode basic=./chaincode --fork -c mychannel --at 1000\n"
      "  grapevine dev --chaincode basic=./chaincode --state snapshots/completed/mychannel/1000");
  dev->callback([&context, arguments, dev] {
    if (!dev->get_subcommands().empty()) return;
    const auto status = StartDevNetwork(*arguments, context);
    status ? void(context.status = *status) : context.Fail(status.error());
  });

  CLI::App* const env =
      AddDevSubcommand(*dev, *arguments, "env", "Print variables for applications and for Fabric's `peer`");
  env->add_option("ORGANISATION", arguments->organization, "Org1, Org2, ... or an MSP id (default: the first one)");
  env->add_flag("--json", arguments->json, "Print JSON");
  env->footer("Example:\n  eval \"$(grapevine dev env Org2)\"");
  context.OnRun(*env, [&context, arguments] { return PrintDevVariables(*arguments, context.out); });
  AddDevUserCommand(*dev, arguments, context);
  AddDevControlCommands(*dev, context);
  for (const bool is_save : {true, false}) {
    CLI::App* const command =
        is_save
            ? AddDevSubcommand(*dev, *arguments, "save", "Keep the ledgers of the running network under a name")
            : AddDevSubcommand(*dev, *arguments, "restore", "Bring back what was saved; applications stay connected");
    command->add_option("NAME", arguments->state, "Name of the state")->required();
    command->footer(fmt::format("Example:\n  grapevine dev {} before-each-test", command->get_name()));
    context.OnRun(*command, [&context, arguments, method = is_save ? kDevSave : kDevRestore] {
      return CallDevNetwork(*arguments, method, arguments->state, context);
    });
  }
}

}  // namespace grapevine::tools
