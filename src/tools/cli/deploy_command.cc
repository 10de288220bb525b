// `grapevine chaincode deploy`: packages, installs, approves and commits a chaincode as one organisation.
#include <fmt/ostream.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>

#include "chaincode/package.h"
#include "cli/client_choice.h"
#include "cli/confirmation.h"
#include "cli/subcommands.h"
#include "client/chaincode_status.h"
#include "client/temporary_folder.h"
#include "deploy/deploy_request.h"
#include "deploy/deployment.h"
#include "deploy/trial_start.h"
#include "dev/dev_files.h"
#include "dev/running_networks.h"
#include "os/worker_pool.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;
using nlohmann::json;

namespace {

constexpr int kStatusApprovalsMissing = 2;

struct DeployOptions {
  ClientArguments client;
  std::vector<std::string> addresses;
  DeployArguments arguments;
  std::set<std::string> allowed_keys;
  unsigned search_seconds = ApprovalSearch::kDefaultLimit.count();
  bool is_only_named = false;
  bool skips_trial_start = false;
  bool skips_query = false;
  bool is_confirmed = false;
  bool waits = false;
  bool is_dry_run = false;
  bool json = false;
};

struct DeployPeers {
  std::vector<ClientProfile> profiles;
  std::string channel;  // empty: the only one
  bool is_development = false;
};

// Returns the peers that are named, else all of the organisation in a connection profile or a development network.
Result<DeployPeers> ChooseDeployPeers(const DeployOptions& options, const DeployRequest& request, std::ostream& err) {
  ClientArguments client = options.client;
  client.channel = request.channel;
  client.chaincode = request.wish.name;
  client.only_reads = options.is_dry_run;
  if (!options.addresses.empty()) client.given.address = options.addresses.front();
  const runtime::ProcessEnvironment environment = runtime::ReadProcessEnvironment();
  GRAPEVINE_ASSIGN(const auto& first, ChooseClient(client, environment, kDevAdmin));
  DeployPeers peers{{first.profile}, request.channel.empty() ? first.channel : request.channel, !first.channel.empty()};
  std::vector<std::string> addresses = options.addresses;
  const bool takes_all = addresses.empty() && client.peer.empty();
  if (peers.is_development && !options.is_dry_run) {
    GRAPEVINE_TRY(first.has_named_peer ? Result<void>() : CheckOwnNetwork(client.folder));
    NameGuessedNetwork(client.folder, err);
  }
  if (takes_all && !client.connection_profile.empty()) {
    for (const std::string& name : ListOwnProfilePeers(client.connection_profile)) {
      client.peer = name;
      GRAPEVINE_ASSIGN(const auto& further, ChooseClient(client, environment, kDevAdmin));
      if (further.profile.address != first.profile.address) peers.profiles.push_back(further.profile);
    }
  } else if (const auto network = FindRunningNetwork(client.folder); takes_all && peers.is_development && network) {
    for (const std::string& name : network->plan.channel(first.channel).peers) {
      const DevNode& node = network->plan.peers[network->plan.PeerIndex(name)];
      if (node.msp_id == first.profile.msp_id) addresses.push_back(network->plan.Address(node.port));
    }
  }
  for (std::string& address : addresses) {
    if (const std::size_t scheme = address.find("://"); scheme != std::string::npos) address.erase(0, scheme + 3);
    if (address.ends_with('/')) address.pop_back();
    if (address == first.profile.address) continue;
    peers.profiles.push_back(first.profile);
    peers.profiles.back().address = address;
    peers.profiles.back().server_name.clear();  // It is the first peer's name.
  }
  return peers;
}

// Returns the command with which another organisation approves the same definition.
std::string CommandOfOthers(const DeployRequest& request, const DeploymentPlan& plan, const std::string& channel) {
  // Each organisation runs a service of its own.
  const std::string source = request.kind == DeployRequest::Source::kService ? "YOUR_HOST:PORT" : request.typed_source;
  return fmt::format("grapevine chaincode deploy {} -c {} --sequence {} --adopt {}",
                     QuotedForShell(request.wish.name + (source.empty() ? "" : "=") + source), QuotedForShell(channel),
                     plan.terms.sequence(), DefinitionDigest(plan.terms));
}

// Peers dial the address in a package's connection.json, and start nothing.
bool IsPackageOfService(const DeployedPackage& package) {
  const auto parsed = chaincode::ParsePackage(package.bytes);
  return parsed && chaincode::ReadCodeFile(parsed->code, "connection.json");
}

std::vector<DeploymentStep> ListPlannedSteps(const DeploymentPlan& plan) {
  std::vector<DeploymentStep> steps;
  for (const std::string& address : plan.installs_at) steps.push_back({.kind = "install", .peer = address});
  if (plan.approves) steps.push_back({.kind = "approve"});
  if (plan.commits) steps.push_back({.kind = "commit"});
  return steps;
}

// One run of the command, from the connected peers on.
struct DeploySession {
  const DeployOptions& options;
  const DeployRequest& request;
  const DeployPeers& peers;
  Deployment& deployment;
  Waiter& waiter;
  const SayLine& say;
  CommandContext& context;

  const std::string& msp_id() const { return peers.profiles.front().msp_id; }

  void PrintPlan(const DeploymentWish& wish, const DeploymentPlan& plan, const DeployedPackage& package) const {
    const json terms = DescribeTerms(plan.terms);
    const auto row = [&](const char* name, const std::string& text) {
      if (!text.empty()) say(fmt::format("  {:<12} {}", name, Printable(text)));
    };
    say(fmt::format("{} in channel {}, as {}", plan.terms.name(), deployment.channel(), msp_id()));
    if (wish.project) row("project", wish.project->place);
    row("package", package.id);
    if (package.is_service)
      row("service", fmt::format("start it at {} with CHAINCODE_ID={}", request.source, package.id));
    row("definition",
        fmt::format("version {}, sequence {}{}{}", plan.terms.version(), plan.terms.sequence(),
                    plan.terms.init_required() ? ", Init required" : "", plan.is_committed ? " (committed)" : ""));
    row("policy", terms["policy"]);
    row("collections", fmt::format("{}", fmt::join(terms["collections"].get<std::vector<std::string>>(), ", ")));
    std::vector<std::string> steps;
    for (const DeploymentStep& step : ListPlannedSteps(plan))
      steps.push_back(step.peer.empty() ? step.kind : step.kind + " at " + step.peer);
    row("steps", steps.empty() ? "none" : fmt::format("{}", fmt::join(steps, ", ")));
    for (const std::string& change : plan.changes) row("to confirm", change);
    for (const std::string& note : plan.notes) row("note", note);
  }

  Result<void> Confirm(const DeploymentPlan& plan) const {
    if (plan.changes.empty()) return {};
    if (options.is_confirmed || isatty(STDIN_FILENO) == 0) {
      // A digest names all of a definition, so it confirms its changes.
      if (plan.beyond_yes.empty() && (options.is_confirmed || !request.wish.digest.empty())) return {};
      return Fail(
          ErrorCode::kInvalid, "nothing was done, because this needs confirmation; {}:\n  {}",
          plan.beyond_yes.empty() ? "add --yes if it is meant" : fmt::format("{}", fmt::join(plan.beyond_yes, "; ")),
          fmt::join(plan.changes, "\n  "));
    }
    return AskToGoOn(context.err);
  }

  // Returns the commands of the missing organisations, by MSP id.
  std::map<std::string, std::string> ListCommands(const DeploymentPlan& plan) const {
    std::map<std::string, std::string> commands;
    for (const std::string& other : plan.missing) {
      std::string& command = commands[other] = CommandOfOthers(request, plan, deployment.channel());
      if (peers.is_development) command += " --org " + QuotedForShell(other);
      if (!options.client.folder.empty()) command += " --folder " + QuotedForShell(options.client.folder);
    }
    return commands;
  }

  void PrintMissing(const DeploymentPlan& plan) const {
    if (!plan.hold_reason.empty()) say(plan.hold_reason);
    if (plan.missing.empty()) return;
    say(fmt::format("Not approved yet by {}. An administrator of each runs:", fmt::join(plan.missing, ", ")));
    std::string last;
    for (const auto& [unused, command] : ListCommands(plan)) {
      if (std::exchange(last, command) != command) say("  " + command);
    }
    for (const auto& [other, parts] : plan.differing)
      say(fmt::format("{} has approved another definition: {}", other, parts));
  }

  void PrintJson(const DeploymentPlan& plan, const DeploymentPlan& first, const std::string& package_id) const {
    std::vector<std::string> notes = first.notes;
    for (const std::string& note : plan.notes) {
      if (std::ranges::count(notes, note) == 0) notes.push_back(note);
    }
    if (!plan.hold_reason.empty()) notes.push_back(plan.hold_reason);
    json report = {{"name", plan.terms.name()},
                   {"channel", deployment.channel()},
                   {"mspId", msp_id()},
                   {"packageId", package_id},
                   {"dryRun", options.is_dry_run},
                   {"definition", DescribeTerms(plan.terms)},
                   {"digest", DefinitionDigest(plan.terms)},
                   {"committed", plan.is_committed},
                   {"steps", json::array()},
                   {"changes", first.changes},
                   {"notes", notes},
                   {"missing", plan.missing},
                   {"differing", plan.differing},
                   {"commands", ListCommands(plan)}};
    for (const DeploymentStep& step : options.is_dry_run ? ListPlannedSteps(plan) : deployment.steps_taken()) {
      json& entry = report["steps"].emplace_back(json{{"step", step.kind}});
      if (!step.peer.empty()) entry["peer"] = step.peer;
      if (!step.transaction.empty()) entry.update({{"transaction", step.transaction}, {"block", step.block}});
    }
    fmt::print(context.out, "{}\n", PrintableJson(report));
  }

  // Fails unless the committed chaincode answers at each peer, or has a reason not to, which becomes a note.
  Result<void> CheckAnswers(const DeploymentWish& wish, const std::optional<LifecycleClient::Approved>& earlier,
                            DeploymentPlan& plan) const {
    using enum ProbeOutcome::Kind;
    const ProbeOutcome outcome = deployment.Probe(wish);
    if (outcome.kind == kAnswers) {
      say("The chaincode answers");
      return {};
    }
    if (outcome.kind == kAwaitsInit || (outcome.kind == kFails && wish.is_service)) {
      plan.notes.push_back(
          outcome.kind == kFails
              ? "the service does not answer yet at " + outcome.reason
              : fmt::format("the chaincode awaits Init: `grapevine chaincode invoke {} --init FUNCTION`", wish.name));
      say("Note: " + plan.notes.back());
      return {};
    }
    std::string advice =
        fmt::format("The peer's log may tell more. The query was {}; --skip-query omits it.", kProbedFunction);
    if (outcome.kind == kFails && earlier && earlier->package_id != wish.package_id) {
      advice +=
          fmt::format("\nTo go back, each organisation deploys its earlier package; here that is {}={} --version {}",
                      wish.name, earlier->package_id, earlier->terms.version());
    }
    return Fail(ErrorCode::kUnavailable, "sequence {} of {} is committed, but does not answer at {}\n{}",
                plan.terms.sequence(), wish.name, outcome.reason, advice);
  }

  // Takes the plan's steps, and returns the plan that is left.
  Result<DeploymentPlan> CarryOut(DeploymentWish wish, const DeploymentPlan& plan,
                                  const DeployedPackage& package) const {
    Result<void> done = Confirm(plan);
    if (done && plan.approves && !options.skips_trial_start) done = TryToStart(package, msp_id(), waiter, say);
    if (!done) return std::unexpected(done.error());
    const auto earlier = deployment.running_approval();
    wish = PinWish(std::move(wish), plan.terms);
    // The plan has shown every definition that differs, and the administrator has chosen this one.
    if (!plan.differing.empty()) wish.ignores_other_approvals = true;
    auto left = deployment.Run(wish, package, /*waits=*/false);
    if (left && !left->is_committed && options.waits) {
      PrintMissing(*left);
      left = deployment.Run(wish, package, /*waits=*/true);
    }
    if (left && left->is_committed && !options.skips_query) done = CheckAnswers(wish, earlier, *left);
    return done ? left : std::unexpected(done.error());
  }

  Result<void> Deploy(DeploymentWish wish, const DeployedPackage& package) const {
    wish.package_id = package.id;
    wish.is_service = IsPackageOfService(package);
    const auto first = deployment.Plan(wish, {std::chrono::seconds(options.search_seconds), options.is_only_named});
    if (!first) return std::unexpected(first.error());
    PrintPlan(wish, *first, package);
    GRAPEVINE_ASSIGN(const auto& left, options.is_dry_run ? first : CarryOut(wish, *first, package));
    say(options.is_dry_run ? "Nothing was done, because this is a dry run."
                           : fmt::format("Sequence {} of {} is {}.", left.terms.sequence(), wish.name,
                                         left.is_committed ? "deployed" : "approved, and needs further approvals"));
    if (package.is_service && !options.is_dry_run)
      say(fmt::format("The service must be running at {}, with CHAINCODE_ID={}", request.source, package.id));
    PrintMissing(left);
    if (options.json) PrintJson(left, *first, package.id);
    if (!left.is_committed && !options.is_dry_run) context.status = kStatusApprovalsMissing;
    return {};
  }

  // An installed package gets the same checks as any other file.
  Result<DeployedPackage> MakePackage() const {
    const auto make = [&](const std::string& source) {
      return MakeDeployedPackage(request.wish.name, source, options.allowed_keys, waiter, say);
    };
    if (request.kind != DeployRequest::Source::kInstalledPackage) return make(request.source);
    GRAPEVINE_ASSIGN(const auto& bytes, deployment.Download(request.source));
    GRAPEVINE_ASSIGN(const auto& folder, TemporaryFolder::Make("package"));
    const std::string file = folder->path() + "/installed.tar.gz";
    GRAPEVINE_TRY(PutFile(file, bytes));
    return make(file);
  }
};

Result<void> RunDeploy(const DeployOptions& options, CommandContext& context) {
  GRAPEVINE_ASSIGN(const auto& request, ReadDeployRequest(options.arguments, options.client.channel));
  GRAPEVINE_ASSIGN(const auto& peers, ChooseDeployPeers(options, request, context.err));
  const SayLine say = [&](const std::string& line) {
    (options.json ? context.err : context.out) << PrintableLines(line) << '\n' << std::flush;
  };
  runtime::EventLoop loop;
  runtime::WorkerPool workers(loop, 1);
  Waiter waiter(loop);
  // A wrong identity or address is told before a build that may take minutes.
  GRAPEVINE_ASSIGN(const auto& deployment, Deployment::Connect(waiter, workers, peers.profiles, peers.channel, say));
  GRAPEVINE_ASSIGN(const auto& wish, CompleteWish(request, deployment->channel()));
  const DeploySession session{options, request, peers, *deployment, waiter, say, context};
  GRAPEVINE_ASSIGN(const auto& package, session.MakePackage());
  return session.Deploy(wish, package);
}

void AddDeployDefinitionOptions(CLI::App& command, DeployArguments& arguments) {
  DeploymentWish& wish = arguments.wish;
  command
      .add_option("--policy", arguments.policy,
                  "Its endorsement policy (default: as committed, else the project's, else a majority)")
      ->type_name("POLICY");
  command
      .add_option("--collections", arguments.collections,
                  "Its private data collections (default: the project's, else as committed)")
      ->type_name("FILE");
  command.add_option("--version", wish.version, "Its version (default: as committed, else 1.0)")->type_name("TEXT");
  command.add_flag_function(
      "--init-required", [&wish](std::int64_t count) { wish.is_init_required = count > 0; },
      "Require a call of Init first; --init-required=false ends that (default: as committed)");
  command.add_option("--sequence", wish.sequence, "Approve this sequence: the committed or the next one")
      ->type_name("NUMBER");
  command.add_option("--adopt", wish.digest, "Approve the definition that another organisation has approved")
      ->type_name("DIGEST")
      ->excludes("--policy", "--collections", "--version", "--init-required");
  command.add_flag("--ignore-other-approvals", wish.ignores_other_approvals,
                   "Approve although another organisation has approved a different definition");
  command.add_flag("--own-package", wish.has_own_package,
                   "Go on although other organisations have approved another package");
}

}  // namespace

void AddDeployCommand(CLI::App& chaincode, CommandContext& context) {
  CLI::App& command =
      *chaincode.add_subcommand("deploy", "Package, install, approve and commit a chaincode, as one organisation");
  const auto options = std::make_shared<DeployOptions>();
  command
      .add_option("CHAINCODE", options->arguments.chaincode,
                  "A folder, a package, an installed package's id, or a service's HOST:PORT (default: as in "
                  "grapevine-dev.yaml)")
      ->type_name("NAME[=SOURCE]")
      ->required();
  command.add_option(kChannelOption, options->client.channel, "Name of the channel (default: the peer's only one)")
      ->type_name("CHANNEL");
  AddDeployDefinitionOptions(command, options->arguments);
  command
      .add_option("--search-seconds", options->search_seconds,
                  "How long to search the blocks for approvals (default: 20)")
      ->type_name("NUMBER");
  command.add_flag("--only-named-peers", options->is_only_named,
                   "Leave the organisation's other peers without the package");
  command.add_flag("--skip-trial-start", options->skips_trial_start,
                   "Do not start a Node.js folder here before approving it");
  command.add_flag("--skip-query", options->skips_query, "Do not ask the committed chaincode for an answer");
  command.add_option("--allow-key", options->allowed_keys, "A file in the package whose private key may be installed")
      ->type_name("FILE")
      ->allow_extra_args(false);
  command.add_flag("-y,--yes", options->is_confirmed, "Confirm changes without a question");
  command.add_flag("--wait", options->waits, "Wait for the other organisations' approvals");
  command.add_flag("--dry-run", options->is_dry_run, "Only print the missing steps");
  command.add_flag("--json", options->json, "Print JSON");
  AddClientOptions(command, options->client);
  AddProfileOptions(command, options->client);
  command.get_option("--peer")->description("Its name there (default: all of the organisation)");
  command.remove_option(command.get_option("--address"));
  command.add_option("--address", options->addresses, "A peer; repeat it for several (default: $CORE_PEER_ADDRESS)")
      ->type_name("HOST:PORT")
      ->allow_extra_args(false);
  command.footer(
      "It takes only the steps that are missing, so repeating it is safe.\n"
      "The exit status is 0 if it is committed and answers, 2 if it needs further approvals, and 1 after an error.\n"
      "Examples:\n"
      "  grapevine chaincode deploy assets=. --dry-run\n"
      "  grapevine chaincode deploy assets=. --address peer0:7051 --address peer1:7051 --wait\n"
      "  grapevine chaincode deploy assets=assets.example.com:9999 --collections collections.json --yes");
  context.OnRun(command, [options, &context] { return RunDeploy(*options, context); });
}

}  // namespace grapevine::tools
