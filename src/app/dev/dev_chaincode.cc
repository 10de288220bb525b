#include "app/dev/dev_chaincode.h"

#include <fmt/ostream.h>

#include <algorithm>
#include <filesystem>
#include <ranges>
#include <utility>

#include "app/client/policy_text.h"
#include "app/dev/dev_files.h"
#include "app/dev/dev_package.h"
#include "chaincode/package.h"
#include "runtime/configuration_file.h"

namespace grapevine::app {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// The peers give up earlier, and say why.
constexpr base::Duration kLaunchTimeout = std::chrono::minutes(10);

std::string DefaultPolicy() {
  common::ApplicationPolicy policy;
  policy.set_channel_config_policy_reference("/Channel/Application/Endorsement");
  return policy.SerializeAsString();
}

bool AreEqual(const ChaincodeTerms& one, const ChaincodeTerms& other) {
  return one.SerializeAsString() == other.SerializeAsString();
}

}  // namespace

DevChaincode::DevChaincode(const DevWorld& world, base::Processes& processes, ChaincodeChoice choice,
                           std::uint16_t debug_port)
    : world_(world), processes_(processes), choice_(std::move(choice)), debug_port_(debug_port) {
  for (const std::string& path : {choice_.source, choice_.collections_file}) {
    if (!path.empty()) watches_.push_back(std::make_unique<SourceWatch>(world_.waiter.loop(), world_.workers, path));
  }
}

bool DevChaincode::has_changed() const { return std::ranges::any_of(watches_, &SourceWatch::has_changed); }

std::vector<std::string> DevChaincode::Describe() const {
  const DevOrganization& first = world_.plan.organizations.front();
  if (!is_managed()) {
    return {"is defined; start it yourself, in a debugger if you like:",
            fmt::format("CORE_CHAINCODE_ID_NAME={}:{} CORE_PEER_LOCALMSPID={} CORE_PEER_TLS_ENABLED=false PROGRAM "
                        "--peer.address 127.0.0.1:{}",
                        name(), version_, first.msp_id, first.chaincode_port)};
  }
  std::vector<std::string> lines = {choice_.source};
  if (choice_.is_debugged && debug_port_ != 0) {
    lines.push_back(
        fmt::format("debuggers of Node.js and Java attach to 127.0.0.1:{} for {}, to the next ports for the others",
                    debug_port_, first.msp_id));
  }
  return lines;
}

Result<void> DevChaincode::WriteDebugPorts() const {
  const std::string folder = world_.layout.Chaincode(name());
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (!error) std::filesystem::remove(folder + "/debug", error);
  if (error) return Fail(ErrorCode::kIo, "cannot write in '{}': {}", folder, error.message());
  if (!choice_.is_debugged) return {};
  std::string ports;
  int port = debug_port_;
  for (const DevOrganization& organization : world_.plan.organizations) {
    ports += fmt::format("{} {}\n", organization.msp_id, port == 0 ? 0 : port++);
  }
  return PutFile(folder + "/debug", ports);
}

void DevChaincode::BeginBuild() {
  for (const auto& watch : watches_) watch->Take();
  built_ = is_managed() ? WriteDebugPorts() : Result<void>();
  if (!is_managed() || !*built_) return;
  built_.reset();
  base::Program compile{.path = world_.layout.builder() + "/bin/compile",
                        .arguments = {choice_.source, world_.layout.Chaincode(name())},
                        .variables = {}};
  for (const auto& [variable, unused] : runtime::ReadProcessEnvironment()) compile.variables.push_back(variable);
  build_ = processes_.Start(
      std::move(compile),
      [this](std::string_view line) {
        fmt::print(world_.terminal, "[{} build] {}\n", name(), line);
        world_.terminal.flush();
      },
      [this](const Result<void>& ended) {
        built_ = ended ? ended
                       : Fail(ErrorCode::kInvalid,
                              "chaincode {} cannot be built ({}): mend what the lines above say of '{}'", name(),
                              ended.error().message, choice_.source);
      });
}

Result<void> DevChaincode::AwaitBuild() {
  const auto waited = world_.waiter.Until([this] { return built_.has_value(); }, Waiter::kForever, "the build");
  build_.Reset();
  if (!waited) return waited;
  if (!*built_) return *built_;
  if (!choice_.collections_file.empty()) {
    auto collections = ReadCollectionsFile(choice_.collections_file);
    if (!collections) return std::unexpected(collections.error());
    collections_ = std::move(*collections);
  }
  if (!is_managed()) return {};
  auto package = MakeDevPackage(name(), choice_.source, world_.layout.Chaincode(name()));
  if (!package) return base::Wrap(package.error(), "chaincode {}", name());
  package_ = std::move(*package);
  package_id_ = chaincode::PackageId(name(), package_);
  return {};
}

Result<ChaincodeTerms> DevChaincode::ChooseTerms(const std::optional<LifecycleClient::Committed>& committed) const {
  ChaincodeTerms terms;
  terms.set_name(name());
  terms.set_version("1.0");
  terms.set_endorsement_plugin("escc");
  terms.set_validation_plugin("vscc");
  terms.set_validation_parameter(DefaultPolicy());
  if (committed) terms = committed->terms;
  if (!is_managed()) {  // one process cannot serve several peers
    auto first = ParsePolicyText(fmt::format("OR('{}.peer')", world_.plan.organizations.front().msp_id));
    if (!first) return std::unexpected(first.error());
    common::ApplicationPolicy policy;
    *policy.mutable_signature_policy() = std::move(*first);
    terms.set_validation_parameter(policy.SerializeAsString());
  }
  if (choice_.policy) terms.set_validation_parameter(*choice_.policy);
  if (collections_) terms.set_collections(*collections_);
  if (!committed || !AreEqual(terms, committed->terms)) terms.set_sequence(terms.sequence() + 1);
  return terms;
}

Result<void> DevChaincode::DefineAt(DevAdministrators& administrators) {
  LifecycleClient first(*administrators.front(), world_.plan.channel);
  const auto committed = first.FindCommitted(name());
  if (!committed) return std::unexpected(committed.error());
  const auto terms = ChooseTerms(*committed);
  if (!terms) return std::unexpected(terms.error());
  version_ = terms->version();
  std::vector<std::string> organizations;
  for (const auto& administrator : administrators) {
    LifecycleClient lifecycle(*administrator, world_.plan.channel);
    organizations.push_back(administrator->profile().msp_id);
    const auto installed = lifecycle.Installed();
    if (!installed) return std::unexpected(installed.error());
    if (is_managed() && std::ranges::count(*installed, package_id_) == 0) {
      if (auto done = lifecycle.Install(package_); !done) return done;
    }
    const auto approved = lifecycle.FindApproved(name(), terms->sequence());
    if (!approved) return std::unexpected(approved.error());
    if (*approved && AreEqual((*approved)->terms, *terms) && (*approved)->package_id == package_id_) continue;
    if (auto done = lifecycle.Approve(*terms, package_id_); !done) return done;
  }
  if (*committed && AreEqual(*terms, (*committed)->terms)) return {};
  return first.Commit(*terms, std::move(organizations));
}

Result<void> DevChaincode::Define(DevAdministrators& administrators) {
  auto defined = DefineAt(administrators);
  if (defined || defined.error().code == ErrorCode::kCancelled) return defined;
  return base::Wrap(defined.error(), "chaincode {} cannot be defined", name());
}

Result<void> DevChaincode::Relaunch(DevNetwork& network) {
  if (!is_managed()) return {};
  // All peers change in one event, so that no transaction is endorsed by old and new code.
  const auto peers = std::views::iota(std::size_t{0}, world_.plan.organizations.size());
  const auto is_busy = [&](std::size_t i) { return network.peer(i).running_chaincodes()->IsBusy(package_id_); };
  auto idle = world_.waiter.Until([&] { return std::ranges::none_of(peers, is_busy); }, kLaunchTimeout,
                                  "the transactions that the old code executes");
  if (!idle) return idle;
  for (const std::size_t i : peers) {
    // Changed indexes make another package, which the peer launches by itself once it is installed and approved.
    const auto* const invocable = network.peer(i).chaincodes()->Find(world_.plan.channel);
    if (invocable == nullptr || !invocable->contains(name()) || invocable->at(name()).package_id != package_id_)
      continue;
    network.peer(i).running_chaincodes()->Relaunch(package_id_);
  }
  return {};
}

Result<void> DevChaincode::AwaitRunning(DevNetwork& network) {
  for (std::size_t i = 0; is_managed() && i < world_.plan.organizations.size(); ++i) {
    const chaincode::Chaincodes& running = *network.peer(i).running_chaincodes();
    auto waited =
        world_.waiter.Until([&] { return running.IsRunning(package_id_) || !running.FailureOf(package_id_).empty(); },
                            kLaunchTimeout, "the chaincode");
    if (!waited) return waited;
    if (running.IsRunning(package_id_)) continue;
    return Fail(ErrorCode::kUnavailable,
                "chaincode {} does not run: {}. Mend what it has written above; it must connect to the peer that "
                "--peer.address names, as shim.Start and `fabric-chaincode-node start` do",
                name(), running.FailureOf(package_id_));
  }
  return {};
}

}  // namespace grapevine::app
