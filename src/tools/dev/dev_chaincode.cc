#include "dev/dev_chaincode.h"

#include <fmt/ostream.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "chaincode/package.h"
#include "client/printable.h"
#include "dev/adopted_lifecycle.h"
#include "dev/chaincode_choice.h"
#include "dev/control/direct_state.h"
#include "dev/dev_files.h"
#include "dev/dev_package.h"
#include "endorsement/definition_check.h"
#include "os/read_file.h"
#include "runtime/configuration_file.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// The peers give up earlier, and say why.
constexpr base::Duration kLaunchTimeout = std::chrono::minutes(10);
// After this time the terminal says that calls wait.
constexpr base::Duration kSlowBuild = std::chrono::seconds(1);
// The output becomes part of a gRPC status, where a byte can take three, and clients accept 8 kB.
constexpr std::size_t kMaxBuildOutput = 2000;

// builder.sh starts a chaincode as a service if its output folder has one of these files. It writes the first one
// itself.
constexpr char kServiceCodeFile[] = "/service-code";
constexpr char kServiceAttemptFile[] = "/service-attempt";

// This file exists while the network imposes a policy on the chaincode, and has the policy from before.
std::string EarlierPolicyFile(const DevLayout& layout, const DevDefinition& planned) {
  return fmt::format("{}/{}/{}.policy", layout.definitions(), planned.channel, planned.name);
}

bool AreEqual(const ChaincodeTerms& one, const ChaincodeTerms& other) {
  return one.SerializeAsString() == other.SerializeAsString();
}

// Returns why the channel would not replace the committed collections, with the remedy, or an empty text.
Result<std::string> FindCollectionsRefusal(const DevWorld& world, const DevNodes& nodes, const DevDefinition& planned,
                                           const std::string& collections) {
  const auto committed = ReadCommittedCollections(world, nodes, planned.channel, planned.name);
  if (!committed && committed.error().code == ErrorCode::kNotFound) return "";
  if (!committed) return std::unexpected(committed.error());
  if (committed->SerializeAsString() == collections) return "";
  protos::CollectionConfigPackage proposed;
  proposed.ParseFromString(collections);
  if (const auto stay = endorsement::CheckCollectionsStay(proposed, *committed); !stay) {
    return stay.error().message + "; Fabric neither removes a collection nor changes its blockToLive" +
           (world.plan.snapshot_hash.empty() ? ", but --fresh begins a new chain" : "");
  }
  const auto config = nodes.peer(nodes.PeersIn(planned.channel).front()).FindConfig(planned.channel);
  const auto valid =
      config ? endorsement::CheckDefinition(planned.name, "1", proposed, config->msp_manager()) : Result<void>();
  return valid ? "" : valid.error().message;
}

}  // namespace

DevChaincode::DevChaincode(const DevWorld& world, base::Processes& processes, const std::string& name,
                           std::uint16_t debug_port)
    : world_(world), processes_(processes), debug_port_(debug_port) {
  for (const DevDefinition& planned : world_.plan.chaincodes) {
    if (planned.name != name) continue;
    definitions_.push_back({.planned = &planned, .collections = planned.collections});
  }
  Watch();
}

// The chaincode's own file counts whenever it exists.
std::string DevChaincode::CollectionsFile(const DevDefinition& planned) const {
  if (!planned.collections_file.empty() || planned.collections || !is_managed()) return planned.collections_file;
  return OwnCollectionsFile(planned);
}

void DevChaincode::Watch() {
  // What an earlier start has noted may be about another source. A folder that cannot be made fails the build.
  std::error_code ignored;
  std::filesystem::create_directories(output(), ignored);
  for (const char* file :
       {"/sources", "/used", "/changed", "/main-class", "/no-wrapper", kServiceCodeFile, kServiceAttemptFile}) {
    std::filesystem::remove(output() + file, ignored);
  }
  check::ForgetImports(output());
  std::string lines = is_managed() ? fmt::format("below *.json {}/META-INF/statedb\n", first().source) : "";
  for (const Definition& definition : definitions_)
    lines += fmt::format("used {}\n", CollectionsFile(*definition.planned));
  for (const DevOrganization& organization : world_.plan.organizations) {
    lines += fmt::format("skip {}\n", world_.layout.Organization(organization));
  }
  watch_ = std::make_unique<SourceWatch>(world_.waiter.loop(), first().source, output(), std::move(lines));
  if (!watch_->is_over_limit()) return;
  world_.Say(
      fmt::format("Warning: only {} files of chaincode {} are watched; list what it does not need in .grapevineignore",
                  kMaxSourceFiles, name()));
}

bool DevChaincode::is_debugged() const {
  return std::ranges::any_of(definitions_, [](const Definition& one) { return one.planned->is_debugged; });
}

check::BuiltChaincode DevChaincode::Built() const {
  std::error_code ignored;
  check::BuiltChaincode built{.package_id = package_id_,
                              .source = source(),
                              .output = output(),
                              .language = check::ReadBuiltLanguage(output()),
                              .is_service = std::filesystem::exists(output() + kServiceCodeFile, ignored)};
  for (const Definition& one : definitions_) {
    built.is_service = built.is_service || one.planned->is_service;
    built.accepted.insert(built.accepted.end(), one.planned->accepted.begin(), one.planned->accepted.end());
  }
  return built;
}

std::set<std::size_t> DevChaincode::Peers(const DevNodes& nodes) const {
  std::set<std::size_t> peers;
  for (const Definition& definition : definitions_) {
    for (const std::size_t i : nodes.PeersIn(definition.planned->channel)) peers.insert(i);
  }
  return peers;
}

std::vector<std::string> DevChaincode::Describe() const {
  std::vector<std::string> lines = {first().source};
  if (!is_managed()) {
    lines = {"is defined; start it yourself, in a debugger if you like:",
             fmt::format("CORE_CHAINCODE_ID_NAME={}:{} CORE_PEER_LOCALMSPID={} CORE_PEER_TLS_ENABLED=false PROGRAM "
                         "--peer.address 127.0.0.1:{}",
                         name(), definitions_.front().version, first_peer().msp_id, first_peer().chaincode_port)};
    if (!first().calls.empty()) lines.emplace_back("its first calls are left to you, too");
  } else if (!is_running_) {
    lines.emplace_back("DOES NOT RUN: see the error above. It is tried again when one of its files changes");
  } else if (is_debugged() && debug_port_ != 0) {
    lines.push_back(fmt::format("debuggers attach to 127.0.0.1:{} for {}, to the next ports for the others",
                                debug_port_, world_.plan.peers.front().name));
  }
  if (world_.plan.channels.size() == 1) return lines;
  lines.emplace_back("in channel " + first().channel);
  for (std::size_t i = 1; i < definitions_.size(); ++i) lines.back() += ", " + definitions_[i].planned->channel;
  return lines;
}

Result<void> DevChaincode::WriteDebugPorts() const {
  const std::string folder = output();
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (!error) std::filesystem::remove(folder + "/debug", error);
  if (error) return Fail(ErrorCode::kIo, "cannot write in '{}': {}", folder, error.message());
  if (!is_debugged()) return {};
  std::string ports;
  int port = debug_port_;
  for (const DevNode& peer : world_.plan.peers) {
    ports += fmt::format("{} {}\n", peer.chaincode_port, port == 0 ? 0 : port++);
  }
  return PutFile(folder + "/debug", ports);
}

// The builder reads the file `changed`, and starts nothing while there is a file `unbuilt`.
Result<void> DevChaincode::PrepareBuild() {
  GRAPEVINE_TRY(WriteDebugPorts());
  std::error_code ignored;  // The builder writes this file again if go.mod is still incomplete.
  std::filesystem::remove(output() + "/completed.mod", ignored);
  if (!was_built_) return PutFile(output() + "/unbuilt", "");
  return PutFile(output() + "/changed", fmt::format("{}\n", fmt::join(edited_, "\n")));
}

void DevChaincode::BeginBuild() {
  state_ = BuildState::kBuilding;
  build_output_.clear();
  has_failed_to_start_ = false;
  if (built_ && *built_) edited_.clear();
  edited_.merge(watch_->BeginBuild());
  Result<void> prepared = is_managed() ? PrepareBuild() : Result<void>();
  if (!is_managed() || !prepared) return EndBuild(std::move(prepared));
  built_.reset();
  if (is_running_) {
    slow_build_ = world_.waiter.loop().After(kSlowBuild, [this] {
      world_.Say(fmt::format("Building chaincode {} ({}); calls wait for it", name(), NameChanges()));
    });
  }
  base::Program compile{
      .path = world_.layout.builder() + "/bin/compile", .arguments = {first().source, output()}, .variables = {}};
  for (const auto& [variable, unused] : runtime::ReadProcessEnvironment()) compile.variables.push_back(variable);
  build_ = processes_.Start(
      std::move(compile),
      [this](std::string_view line) {
        fmt::print(world_.terminal, "[{} build] {}\n", name(), line);
        world_.terminal.flush();
        if (build_output_.size() <= kMaxBuildOutput) build_output_ += PrintableLines(line) + "\n";
      },
      [this](const Result<void>& ended) {
        EndBuild(ended ? check::TraceImports(source(), output())
                       : Fail(ErrorCode::kInvalid,
                              "chaincode {} cannot be built ({}): fix what the lines above say of '{}'", name(),
                              ended.error().message, first().source));
      });
}

void DevChaincode::EndBuild(Result<void> outcome) {
  slow_build_.Reset();
  for (const std::string& path : watch_->EndBuild()) {
    world_.Say(
        fmt::format("Warning: '{}' has changed during each build of chaincode {}, so it is taken for the build's "
                    "output. If you have edited it, save another change",
                    path, name()));
  }
  if (!was_built_) watch_->TakeChanged();
  if (outcome) {
    was_built_ = true;
    std::error_code ignored;  // the builder tells if the file stays
    std::filesystem::remove(output() + "/unbuilt", ignored);
  }
  built_ = std::move(outcome);
}

Result<void> DevChaincode::AwaitBuild() {
  const base::Handle notes =
      NoteWhileWaiting(world_.waiter.loop(), [this] { world_.Say("Waiting for the build of chaincode " + name()); });
  const auto waited = world_.waiter.Until([this] { return built_.has_value(); }, Waiter::kForever, "the build");
  build_.Reset();
  if (!waited) return waited;
  const Result<void> packaged = *built_ || package_.empty() ? Package() : Result<void>();
  return *built_ ? packaged : *built_;
}

Result<void> DevChaincode::Package() {
  if (is_managed()) {
    auto package = MakeDevPackage(name(), first().source, output());
    if (!package) return base::Wrap(package.error(), "chaincode {}", name());
    if (!package_.empty() && package_ != *package) is_outdated_ = true;
    package_ = std::move(*package);
    package_id_ = chaincode::PackageId(name(), package_);
  }
  for (Definition& definition : definitions_) {
    const std::string file = CollectionsFile(*definition.planned);
    if (file.empty()) continue;
    std::error_code error;
    if (file == OwnCollectionsFile(*definition.planned) && !std::filesystem::exists(file, error)) {
      if (std::exchange(definition.collections, std::nullopt)) definition.is_noted = false;
      continue;
    }
    GRAPEVINE_ASSIGN(definition.collections, ReadCollectionsFile(file));
  }
  return {};
}

// Returns "index.js", or "index.js and 2 more".
std::string DevChaincode::NameChanges() const {
  if (edited_.empty()) return "its files";
  const std::string path = std::filesystem::path(*edited_.begin()).lexically_proximate(first().source);
  return fmt::format("{}{}", path == "." ? *edited_.begin() : path,
                     edited_.size() == 1 ? "" : fmt::format(" and {} more", edited_.size() - 1));
}

bool DevChaincode::TakeOutdated() {
  const auto is_used = [this](const std::string& path) { return watch_->IsUsed(path); };
  if (std::ranges::any_of(watch_->TakeChanged(), is_used)) is_outdated_ = true;
  const bool is_unused = !is_outdated_ && !edited_.empty() && std::ranges::none_of(edited_, is_used);
  if (is_unused && std::exchange(told_unused_, edited_) != edited_) {
    world_.Say(fmt::format("chaincode {} keeps running: {} {} no difference to it", name(), NameChanges(),
                           edited_.size() > 1 ? "make" : "makes"));
  }
  return is_outdated_;
}

void DevChaincode::Conclude(const Result<void>& outcome, const DevNodes& nodes) {
  const bool is_broken = !outcome && is_managed();
  // Other chaincodes could still call the old processes. The builder starts no new ones while this file exists.
  if (is_broken && is_running_ && PutFile(output() + "/unbuilt", "")) is_running_ = !Relaunch(nodes);
  if (build_output_.size() > kMaxBuildOutput)
    build_output_.replace(kMaxBuildOutput, std::string::npos, "... (the network's terminal has the rest)\n");
  failure_ = is_broken ? PrintableLines(build_output_ + outcome.error().message) : "";
  failed_step_ = has_failed_to_start_ ? "start" : "definition";
  if (!built_ || !*built_) failed_step_ = "build";
  state_ = is_broken ? BuildState::kBroken : BuildState::kCurrent;
  ++builds_;
}

void DevChaincode::Report(const Result<void>& outcome) {
  is_outdated_ = !outcome;
  told_unused_.clear();
  if (outcome) return world_.Say(fmt::format("chaincode {} has changed, and runs anew ({})", name(), NameChanges()));
  // An error may have several lines.
  world_.terminal << "Error: " << outcome.error().message << '\n';
  if (!is_managed()) return world_.Say("The definition of chaincode " + name() + " stays as it was");
  world_.Say("Calls of chaincode " + name() + " fail until that is corrected");
}

// Returns nothing if the network imposes no policy.
Result<std::optional<std::string>> DevChaincode::ChoosePolicy(const DevDefinition& planned) const {
  if (planned.policy || is_managed()) return planned.policy;
  // One process cannot serve several peers.
  const DevOrganization& organization = world_.plan.organization(first_peer().msp_id);
  return ParseApplicationPolicy(
      fmt::format("OR('{}.{}')", organization.msp_id, organization.has_node_ous ? "peer" : "member"));
}

Result<ChaincodeTerms> DevChaincode::ChooseTerms(const Definition& definition,
                                                 const std::optional<ChaincodeTerms>& committed) const {
  const DevDefinition& planned = *definition.planned;
  ChaincodeTerms terms = committed.value_or(DefaultTerms(name()));
  GRAPEVINE_ASSIGN(const auto& imposed, ChoosePolicy(planned));
  const std::string file = EarlierPolicyFile(world_.layout, planned);
  const std::string earlier = runtime::ReadTextFile(file, "a policy").value_or(terms.validation_parameter());
  GRAPEVINE_TRY(imposed ? PutFile(file, earlier) : Result<void>());
  terms.set_validation_parameter(imposed.value_or(earlier));
  if (!planned.version.empty()) terms.set_version(planned.version);
  if (definition.collections && definition.refusal.empty()) terms.set_collections(*definition.collections);
  if (planned.is_init_required || world_.plan.snapshot_hash.empty()) terms.set_init_required(planned.is_init_required);
  if (!committed || !AreEqual(terms, *committed)) terms.set_sequence(terms.sequence() + 1);
  return terms;
}

void DevChaincode::NoteTerms(const Definition& definition, const ChaincodeTerms& terms) const {
  const DevDefinition& planned = *definition.planned;
  const auto warn = [&](const std::string& text) {
    world_.Say(fmt::format("Warning: chaincode {} in channel {} {}", name(), planned.channel, text));
  };
  const std::string policy = ApplicationPolicyText(terms.validation_parameter());
  if (is_managed() && !planned.policy && policy != kDefaultEndorsementPolicy) {
    warn(fmt::format("keeps the policy {} of its earlier definition; --policy {}={} sets the default", policy, name(),
                     kDefaultEndorsementPolicy));
  }
  if (!definition.collections && !terms.collections().empty() && world_.plan.snapshot_hash.empty()) {
    warn("keeps the collections of its earlier definition, because Fabric removes none; --fresh begins a new chain");
  }
  const std::set<std::string> strangers =
      FindStrangers(planned.policy.value_or(""), world_.plan.channel(planned.channel));
  if (!strangers.empty())
    warn(fmt::format("has a policy with {}, which the channel lacks", fmt::join(strangers, ", ")));
}

// `terms` is null if another peer of the organisation has approved them.
Result<void> DevChaincode::InstallAndApprove(DevNodes& nodes, PeerClient& administrator, const std::string& channel,
                                             const ChaincodeTerms* terms) const {
  LifecycleClient lifecycle(administrator, channel);
  GRAPEVINE_ASSIGN(const auto& installed, lifecycle.Installed());
  if (is_managed() && std::ranges::count(installed, package_id_) == 0) {
    GRAPEVINE_TRY(lifecycle.Install(package_));
  }
  if (terms == nullptr) return {};
  GRAPEVINE_ASSIGN(const auto& approved, lifecycle.FindApproved(name(), terms->sequence()));
  if (approved && AreEqual(approved->terms, *terms) && approved->package_id == package_id_) return {};
  const base::Handle hurry = nodes.Hurry();
  return lifecycle.Approve(*terms, package_id_);
}

Result<void> DevChaincode::DefineIn(Definition& definition, DevNodes& nodes, const DevAdministrators& administrators) {
  const DevDefinition& planned = *definition.planned;
  const std::vector<std::size_t> peers = nodes.PeersIn(planned.channel);
  if (peers.empty()) return Fail(ErrorCode::kUnavailable, "no peer is in the channel; --fresh begins a new chain");
  GRAPEVINE_ASSIGN(const auto& leading, administrators(peers.front()));
  LifecycleClient lifecycle(*leading, planned.channel);
  GRAPEVINE_ASSIGN(const auto& committed, lifecycle.FindCommitted(name()));
  GRAPEVINE_ASSIGN(const auto& terms,
                   ChooseTerms(definition, committed.transform([](const auto& found) { return found.terms; })));
  definition.version = terms.version();
  if (!std::exchange(definition.is_noted, true)) NoteTerms(definition, terms);
  std::vector<std::string> organizations;
  for (const std::size_t i : peers) {
    GRAPEVINE_ASSIGN(const auto& administrator, administrators(i));
    const bool approves = std::ranges::count(organizations, world_.plan.peers[i].msp_id) == 0;
    if (approves) organizations.push_back(world_.plan.peers[i].msp_id);
    GRAPEVINE_TRY(InstallAndApprove(nodes, *administrator, planned.channel, approves ? &terms : nullptr));
  }
  if (!committed || !AreEqual(terms, committed->terms)) {
    const base::Handle hurry = nodes.Hurry();
    GRAPEVINE_TRY(lifecycle.Commit(terms, std::move(organizations)));
  }
  std::error_code ignored;  // a file that stays has the policy that is in force now
  if (is_managed() && !planned.policy) std::filesystem::remove(EarlierPolicyFile(world_.layout, planned), ignored);
  return {};
}

Result<void> DevChaincode::DefineAtStart(const std::string& channel, AdoptedLifecycle& lifecycle) const {
  for (const Definition& definition : definitions_) {
    if (definition.planned->channel != channel || (is_managed() && package_.empty())) continue;
    const auto committed = lifecycle.FindCommitted(name());
    const auto terms = committed ? ChooseTerms(definition, *committed) : std::unexpected(committed.error());
    const auto defined = terms ? lifecycle.Define(*terms, package_id_) : std::unexpected(terms.error());
    if (!defined) return base::Wrap(defined.error(), "chaincode {}", name());
  }
  return {};
}

Result<void> DevChaincode::CheckCollections(const DevNodes& nodes, bool is_strict) {
  for (Definition& definition : definitions_) {
    const DevDefinition& planned = *definition.planned;
    GRAPEVINE_ASSIGN(const auto& refusal, definition.collections
                                              ? FindCollectionsRefusal(world_, nodes, planned, *definition.collections)
                                              : std::string());
    if (is_strict && !refusal.empty()) {
      return Fail(ErrorCode::kInvalid, "chaincode {} cannot be defined in channel {}: {}", name(), planned.channel,
                  refusal);
    }
    if (std::exchange(definition.refusal, refusal) == refusal || refusal.empty()) continue;
    world_.Say(fmt::format("Warning: chaincode {} in channel {} keeps the collections of its earlier definition: {}",
                           name(), planned.channel, refusal));
  }
  return {};
}

Result<void> DevChaincode::Define(DevNodes& nodes, const DevAdministrators& administrators) {
  for (Definition& definition : definitions_) {
    const std::string& channel = definition.planned->channel;
    const base::Handle notes = NoteWhileWaiting(world_.waiter.loop(), [&] {
      world_.Say(fmt::format("Waiting for chaincode {} to be approved and committed in channel {}", name(), channel));
    });
    auto defined = DefineIn(definition, nodes, administrators);
    if (defined) continue;
    if (defined.error().code == ErrorCode::kCancelled) return defined;
    return base::Wrap(defined.error(), "chaincode {} cannot be defined in channel {}", name(), channel);
  }
  return {};
}

Result<void> DevChaincode::Relaunch(const DevNodes& nodes) {
  if (!is_managed()) return {};
  // All peers change in one event, so that no transaction is endorsed by old and new code.
  const std::set<std::size_t> peers = Peers(nodes);
  const base::Handle notes = NoteWhileWaiting(world_.waiter.loop(), [this] {
    world_.Say("Waiting for the transactions that the old code of chaincode " + name() + " executes");
  });
  const auto is_busy = [&](std::size_t i) { return nodes.peer(i).running_chaincodes()->IsBusy(package_id_); };
  GRAPEVINE_TRY(world_.waiter.Until([&] { return std::ranges::none_of(peers, is_busy); }, kLaunchTimeout,
                                    "the transactions that the old code executes"));
  check::ForgetImports(output());
  for (const std::size_t i : peers) {
    // Changed indexes make another package, which the peer launches by itself once it is installed and approved.
    const auto runs_package = [&](const Definition& definition) {
      const auto* const invocable = nodes.peer(i).FindInvocable(definition.planned->channel);
      return invocable != nullptr && invocable->contains(name()) && invocable->at(name()).package_id == package_id_;
    };
    if (std::ranges::none_of(definitions_, runs_package)) continue;
    nodes.peer(i).running_chaincodes()->Relaunch(package_id_);
  }
  return {};
}

Result<void> DevChaincode::AwaitRunning(const DevNodes& nodes) {
  Result<void> done = AwaitProcesses(nodes);
  if (done || done.error().code != ErrorCode::kUnavailable || !Built().is_service) return done;
  std::error_code ignored;
  const std::string attempt = output() + kServiceAttemptFile;
  if (std::filesystem::exists(output() + kServiceCodeFile, ignored) || std::filesystem::remove(attempt, ignored))
    return done;
  world_.Say("chaincode " + name() + " has not dialled its peer, so it is started as a service");
  done = PutFile(attempt, "");
  if (done) done = Relaunch(nodes);
  return done ? AwaitRunning(nodes) : done;
}

Result<void> DevChaincode::AwaitProcesses(const DevNodes& nodes) {
  is_running_ = false;
  if (!is_managed()) return {};
  has_failed_to_start_ = true;
  const base::Handle notes = NoteWhileWaiting(
      world_.waiter.loop(), [this] { world_.Say("Waiting for chaincode " + name() + " to connect to its peers"); });
  for (const std::size_t i : Peers(nodes)) {
    const chaincode::Chaincodes& running = *nodes.peer(i).running_chaincodes();
    GRAPEVINE_TRY(
        world_.waiter.Until([&] { return running.IsRunning(package_id_) || !running.FailureOf(package_id_).empty(); },
                            kLaunchTimeout, "the chaincode"));
    if (running.IsRunning(package_id_)) continue;
    return Fail(
        ErrorCode::kUnavailable,
        "chaincode {} does not run: {}. Fix the errors that it printed in the network's terminal; it must connect to "
        "the peer that --peer.address names, as shim.Start and `fabric-chaincode-node start` do, or listen at "
        "CHAINCODE_SERVER_ADDRESS (--service)",
        name(), running.FailureOf(package_id_));
  }
  is_running_ = true;
  has_failed_to_start_ = false;
  return {};
}

}  // namespace grapevine::tools
