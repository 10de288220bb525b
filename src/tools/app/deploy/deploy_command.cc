// `grapevine chaincode deploy`: packages, installs, approves and commits a chaincode as one organisation.
#include <fmt/ostream.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <filesystem>
#include <iostream>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>

#include "app/client_choice.h"
#include "app/deploy/deployment.h"
#include "app/subcommands.h"
#include "base/ascii.h"
#include "base/escaping.h"
#include "client/chaincode_status.h"
#include "dev/chaincode_choice.h"
#include "dev/running_networks.h"
#include "os/worker_pool.h"
#include "validation/system_chaincodes.h"

namespace grapevine::app {

using base::ErrorCode;
using base::Fail;
using base::Result;
using nlohmann::json;

namespace {

constexpr int kStatusApprovalsMissing = 2;

struct DeployOptions {
  ClientArguments client;
  std::vector<std::string> addresses;
  std::string chaincode;  // NAME[@CHANNEL]=PATH, or PATH
  std::optional<std::string> policy;
  std::optional<std::string> collections;
  std::set<std::string> allowed_keys;
  DeploymentWish wish;  // the options that need no parsing
  bool is_confirmed = false;
  bool waits = false;
  bool is_dry_run = false;
  bool json = false;
};

// The options after their files have been read.
struct DeployRequest {
  DeploymentWish wish;
  std::string channel;  // empty: not named
  std::string typed_source;
  std::string source;
  std::string policy_text;  // These two are empty if their options are omitted.
  std::string collections_file;
};

Result<DeployRequest> ReadDeployRequest(const DeployOptions& options) {
  const std::size_t equals = options.chaincode.find('=');
  DeployRequest request{options.wish, options.client.channel, options.chaincode.substr(equals + 1), {}, {}, {}};
  request.source = IsServiceAddress(request.typed_source) ? request.typed_source : UserPath(request.typed_source);
  std::error_code ignored;
  if (request.typed_source.empty() ||
      (!IsServiceAddress(request.source) && !std::filesystem::exists(request.source, ignored))) {
    return Fail(ErrorCode::kNotFound,
                "there is no folder or package '{}'; write NAME=PATH, or NAME=HOST:PORT for a service",
                request.typed_source);
  }
  const std::string meant = equals == std::string::npos ? std::filesystem::path(request.source).filename().string()
                                                        : options.chaincode.substr(0, equals);
  const std::size_t at = meant.find('@');
  const std::string& name = request.wish.name = meant.substr(0, at);
  if (!validation::IsChaincodeName(name))
    return Fail(ErrorCode::kInvalid, "'{}' {}; write NAME=PATH", name, kChaincodeNameRule);
  if (at != std::string::npos) {
    if (!request.channel.empty() && request.channel != meant.substr(at + 1))
      return Fail(ErrorCode::kInvalid, "{} and -c {} name different channels", meant, request.channel);
    request.channel = meant.substr(at + 1);
  }
  // These options may begin with NAME=, as those of `dev` do.
  const auto value_of = [&](const std::string& typed) {
    return typed.starts_with(name + "=") || typed.starts_with(meant + "=") ? typed.substr(typed.find('=') + 1) : typed;
  };
  if (options.policy) {
    request.policy_text = value_of(*options.policy);
    const auto policy = ParseApplicationPolicy(request.policy_text);
    if (!policy) return base::Wrap(policy.error(), "--policy");
    request.wish.policy = *policy;
  }
  if (options.collections) request.collections_file = value_of(*options.collections);
  const std::string file =
      options.collections ? UserPath(request.collections_file) : OwnCollectionsFile({.source = request.source});
  if (options.collections || std::filesystem::exists(file, ignored)) {
    const auto collections = ReadCollectionsFile(file);
    if (!collections) return std::unexpected(collections.error());
    request.wish.collections = *collections;
    request.wish.collections_file = file;
  }
  return request;
}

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
  if (!options.addresses.empty()) client.given.address = options.addresses.front();
  const runtime::ProcessEnvironment environment = runtime::ReadProcessEnvironment();
  const auto first = ChooseClient(client, environment, kDevAdmin);
  if (!first) return std::unexpected(first.error());
  DeployPeers peers{
      {first->profile}, request.channel.empty() ? first->channel : request.channel, !first->channel.empty()};
  std::vector<std::string> addresses = options.addresses;
  const bool takes_all = addresses.empty() && client.peer.empty();
  if (peers.is_development && !options.is_dry_run) {
    const auto own = first->has_named_peer ? Result<void>() : CheckOwnNetwork(client.folder);
    if (!own) return std::unexpected(own.error());
    NameGuessedNetwork(client.folder, err);
  }
  if (takes_all && !client.connection_profile.empty()) {
    for (const std::string& name : ListOwnProfilePeers(client.connection_profile)) {
      client.peer = name;
      const auto further = ChooseClient(client, environment, kDevAdmin);
      if (!further) return std::unexpected(further.error());
      if (further->profile.address != first->profile.address) peers.profiles.push_back(further->profile);
    }
  } else if (const auto network = FindRunningNetwork(client.folder); takes_all && peers.is_development && network) {
    for (const std::string& name : network->plan.channel(first->channel).peers) {
      const DevNode& node = network->plan.peers[network->plan.PeerIndex(name)];
      if (node.msp_id == first->profile.msp_id) addresses.push_back(network->plan.Address(node.port));
    }
  }
  for (std::string& address : addresses) {
    if (const std::size_t scheme = address.find("://"); scheme != std::string::npos) address.erase(0, scheme + 3);
    if (address.ends_with('/')) address.pop_back();
    if (address == first->profile.address) continue;
    peers.profiles.push_back(first->profile);
    peers.profiles.back().address = address;
    peers.profiles.back().server_name.clear();  // It is the first peer's name.
  }
  return peers;
}

// Quotes a word only as far as a shell needs it, so that a policy stays readable.
std::string QuotedForShell(const std::string& word) {
  const auto has_only = [&](std::string_view others) {
    return std::ranges::all_of(
        word, [&](unsigned char c) { return std::isalnum(c) != 0 || others.contains(static_cast<char>(c)); });
  };
  if (!word.empty() && has_only("_-+=.,:/@")) return word;
  if (has_only("_-+=.,:/@'() ")) return '"' + word + '"';
  return base::QuoteForShell(word);
}

// Returns the command with which another organisation approves the same definition.
std::string CommandOfOthers(const DeployRequest& request, const DeploymentPlan& plan, const std::string& channel) {
  const DeploymentWish& wish = request.wish;
  const ChaincodeTerms& terms = plan.terms;
  // Each organisation runs a service of its own.
  const std::string source = IsServiceAddress(request.source) ? "YOUR_HOST:PORT" : request.typed_source;
  std::vector<std::string> words = {wish.name + "=" + source, "-c", channel, "--sequence",
                                    std::to_string(terms.sequence())};
  // An option that is omitted here may have its value from the pending approval, which others cannot see.
  if (wish.version || terms.version() != plan.defaults.version())
    words.insert(words.end(), {"--version", terms.version()});
  if (!request.policy_text.empty()) {
    words.insert(words.end(), {"--policy", request.policy_text});
  } else if (terms.validation_parameter() != plan.defaults.validation_parameter()) {
    words.insert(words.end(), {"--policy", ApplicationPolicyText(terms.validation_parameter())});
  }
  if (!request.collections_file.empty()) {
    words.insert(words.end(), {"--collections", request.collections_file});
  } else if (!wish.collections && terms.collections() != plan.defaults.collections()) {
    words.insert(words.end(), {"--collections", "THE_APPROVED_FILE"});
  }
  if (wish.is_init_required || terms.init_required() != plan.defaults.init_required())
    words.emplace_back(terms.init_required() ? "--init-required" : "--init-required=false");
  if (!plan.differing.empty()) words.emplace_back("--ignore-other-approvals");
  std::string command = "grapevine chaincode deploy";
  for (const std::string& word : words) command += " " + QuotedForShell(word);
  return command;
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
  const SayLine& say;
  CommandContext& context;

  const std::string& msp_id() const { return peers.profiles.front().msp_id; }

  void PrintPlan(const DeploymentPlan& plan, const DeployedPackage& package) const {
    const json terms = DescribeTerms(plan.terms);
    const auto row = [&](const char* name, const std::string& text) {
      if (!text.empty()) say(fmt::format("  {:<12} {}", name, text));
    };
    say(fmt::format("{} in channel {}, as {}", plan.terms.name(), deployment.channel(), msp_id()));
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
    if (plan.changes.empty() || options.is_confirmed) return {};
    if (isatty(STDIN_FILENO) == 0) {
      return Fail(ErrorCode::kInvalid,
                  "nothing was done, because this needs confirmation; add --yes if it is meant:\n  {}",
                  fmt::join(plan.changes, "\n  "));
    }
    context.err << "Go on? [y/N] " << std::flush;
    std::string answer;
    std::getline(std::cin, answer);
    answer = base::ToLower(base::Trim(answer));
    if (answer == "y" || answer == "yes") return {};
    return Fail(ErrorCode::kCancelled, "nothing was done");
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
      say(fmt::format("{} has approved another definition, which differs in: {}", other, parts));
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

  Result<void> Deploy(const DeployedPackage& package) const {
    DeploymentWish wish = request.wish;
    wish.package_id = package.id;
    auto first = deployment.Plan(wish);
    if (!first) return std::unexpected(first.error());
    PrintPlan(*first, package);
    Result<DeploymentPlan> left = first;
    if (!options.is_dry_run) {
      if (auto confirmed = Confirm(*first); !confirmed) return confirmed;
      wish = PinWish(std::move(wish), first->terms);
      left = deployment.Run(wish, package, /*waits=*/false);
    }
    if (left && !left->is_committed && options.waits && !options.is_dry_run) {
      PrintMissing(*left);
      left = deployment.Run(wish, package, /*waits=*/true);
    }
    if (!left) return std::unexpected(left.error());
    say(options.is_dry_run ? "Nothing was done, because this is a dry run."
                           : fmt::format("Sequence {} of {} is {}.", left->terms.sequence(), wish.name,
                                         left->is_committed ? "deployed" : "approved, and needs further approvals"));
    if (package.is_service && !options.is_dry_run)
      say(fmt::format("The service must be running at {}, with CHAINCODE_ID={}", request.source, package.id));
    PrintMissing(*left);
    if (options.json) PrintJson(*left, *first, package.id);
    if (!left->is_committed && !options.is_dry_run) context.status = kStatusApprovalsMissing;
    return {};
  }
};

Result<void> RunDeploy(const DeployOptions& options, CommandContext& context) {
  const auto request = ReadDeployRequest(options);
  if (!request) return std::unexpected(request.error());
  const auto peers = ChooseDeployPeers(options, *request, context.err);
  if (!peers) return std::unexpected(peers.error());
  const SayLine say = [&](const std::string& line) {
    (options.json ? context.err : context.out) << PrintableLines(line) << '\n' << std::flush;
  };
  runtime::EventLoop loop;
  runtime::WorkerPool workers(loop, 1);
  Waiter waiter(loop);
  // A wrong identity or address is told before a build that may take minutes.
  const auto deployment = Deployment::Connect(waiter, workers, peers->profiles, peers->channel, say);
  if (!deployment) return std::unexpected(deployment.error());
  const auto package = MakeDeployedPackage(request->wish.name, request->source, options.allowed_keys, waiter, say);
  if (!package) return std::unexpected(package.error());
  return DeploySession{options, *request, *peers, **deployment, say, context}.Deploy(*package);
}

}  // namespace

void AddDeployCommand(CLI::App& chaincode, CommandContext& context) {
  CLI::App& command =
      *chaincode.add_subcommand("deploy", "Package, install, approve and commit a chaincode, as one organisation");
  const auto options = std::make_shared<DeployOptions>();
  command.add_option("CHAINCODE", options->chaincode, "A folder, a package, or a service's HOST:PORT")
      ->type_name("NAME=PATH")
      ->required();
  command.add_option(kChannelOption, options->client.channel, "Name of the channel (default: the peer's only one)")
      ->type_name("CHANNEL");
  command.add_option("--policy", options->policy, "Its endorsement policy (default: as committed, else a majority)")
      ->type_name("POLICY");
  command
      .add_option("--collections", options->collections,
                  "Its private data collections (default: collections_config.json in its folder, else as committed)")
      ->type_name("FILE");
  command.add_option("--version", options->wish.version, "Its version (default: as committed, else 1.0)")
      ->type_name("TEXT");
  command.add_flag_function(
      "--init-required", [options](std::int64_t count) { options->wish.is_init_required = count > 0; },
      "Require a call of Init first; --init-required=false ends that (default: as committed)");
  command.add_option("--sequence", options->wish.sequence, "Approve this sequence: the committed or the next one")
      ->type_name("NUMBER");
  command.add_flag("--ignore-other-approvals", options->wish.ignores_other_approvals,
                   "Approve although another organisation has approved a different definition");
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
      "The exit status is 0 if the definition is committed, 2 if it needs further approvals, and 1 after an error.\n"
      "Examples:\n"
      "  grapevine chaincode deploy assets=. --dry-run\n"
      "  grapevine chaincode deploy assets=. --address peer0:7051 --address peer1:7051 --wait\n"
      "  grapevine chaincode deploy assets=assets.example.com:9999 --collections collections.json --yes");
  context.OnRun(command, [options, &context] { return RunDeploy(*options, context); });
}

}  // namespace grapevine::app
