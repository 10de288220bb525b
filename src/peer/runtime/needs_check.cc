#include "runtime/needs_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <system_error>
#include <utility>

#include "datafolder/left_out_channels.h"
#include "datafolder/stored_config.h"
#include "datafolder/takeover/fabric_needs.h"
#include "datafolder/takeover/fabric_snapshots.h"
#include "datafolder/takeover/take_over_check.h"
#include "launching/service_package.h"
#include "ledger/block_files.h"
#include "node/channels/declarations.h"
#include "os/read_file.h"
#include "runtime/real_peer.h"

namespace grapevine::runtime {

node::PeerAbilities ReadPeerAbilities(base::FileSystem& files, const config::Configuration& configuration,
                                      const std::string& from) {
  node::PeerAbilities abilities{.validates = configuration.validation.enabled};
  if (auto installed = chaincode::InstalledPackages::List(files, from + "/lifecycle/chaincodes")) {
    abilities.installed = std::move(*installed);
  }
  for (const config::DeclaredChaincode& declared : configuration.declared_chaincodes) {
    std::error_code error;
    if (std::filesystem::is_other(declared.package, error)) continue;  // Reading a pipe might never end.
    const auto bytes = declared.package.empty() ? MakeServicePackage(declared.label, declared.address)
                                                : ReadFile(declared.package, "the package");
    const auto package = bytes ? chaincode::ParsePackage(*bytes) : std::unexpected(bytes.error());
    if (package) abilities.declared = abilities.declared.With(package->id, package->metadata.label);
  }
  return abilities;
}

config::ConfigFindings CheckChannelNeeds(base::FileSystem& files, const config::Configuration& configuration,
                                         std::uint64_t max_searched_bytes) {
  const std::string& from = configuration.shared_folder;
  config::ConfigFindings findings;
  if (from.empty()) return findings;
  const auto add = [&](config::Severity severity, const std::string& channel, const std::string& problem,
                       const std::string& remedy) {
    findings.push_back(
        {severity, "peer.fileSystemPath", from, fmt::format("channel {}: {}", channel, problem), remedy});
  };
  node::NeedsByChannel channels;
  const std::string& to = configuration.data_folder;
  const bool has_run = files.OpenForRead(to + "/grapevine/incarnation").has_value();
  for (const std::string& channel : files.List(datafolder::ChainsFolder(from)).value_or(std::vector<std::string>())) {
    // After a take-over, the Fabric peer's blocks are outdated until it runs again. Until then it also keeps those of
    // a channel that was unjoined here.
    const bool is_taken_over = has_run || files.List(datafolder::ChainsFolder(to) + "/" + channel).has_value();
    if (!datafolder::IsChannelName(channel) || (is_taken_over && !datafolder::IsFabricPeerRunning(from))) continue;
    const bool has_snapshot = datafolder::BeginsWithSnapshot(files, from, channel);
    if (has_snapshot && datafolder::LeftOutRecords(files, to).IsDismissed(channel).value_or(false)) continue;
    const std::uint64_t bytes = datafolder::BytesBelow(datafolder::ChainsFolder(from) + "/" + channel);
    const bool is_searched = bytes <= max_searched_bytes && !has_snapshot;
    if (is_searched) max_searched_bytes -= bytes;
    auto needs = datafolder::ReadFabricNeeds(files, configuration, from, channel, is_searched);
    if (!needs || !is_searched) {
      add(config::Severity::kNote, channel,
          needs ? "only its configuration was checked, not its chaincodes"
                : "its needs were not checked: " + needs.error().message,
          "`grapevine node prepare` checks them");
    }
    if (needs) channels.emplace(channel, std::move(*needs));
  }
  if (channels.empty()) return findings;
  for (const node::UnmetNeed& need : node::FindUnmetNeeds(channels, ReadPeerAbilities(files, configuration, from))) {
    add(config::Severity::kWarning, need.channel, need.problem, need.remedy);
  }
  return findings;
}

config::ConfigFindings CheckOwnChannels(base::FileSystem& files, const config::Configuration& configuration,
                                        std::uint64_t max_searched_bytes) {
  const std::string& folder = configuration.data_folder;
  const std::string chains = datafolder::ChainsFolder(folder);
  config::ConfigFindings findings;
  // The folder of a Fabric peer has no such file, and a peer refuses it anyway.
  if (!files.OpenForRead(folder + "/grapevine/incarnation")) return findings;
  std::size_t left_out = 0;
  for (const std::string& channel : files.List(chains).value_or(std::vector<std::string>())) {
    if (!datafolder::IsChannelName(channel)) continue;
    const std::uint64_t bytes =
        std::min(datafolder::BytesBelow(chains + "/" + channel), 2 * ledger::BlockFilesLimits().max_file_bytes);
    if (bytes > max_searched_bytes) {
      ++left_out;
      continue;
    }
    max_searched_bytes -= bytes;
    // The peer's start repairs a ledger that cannot be read, or says what it needs.
    const auto config = datafolder::ReadStoredConfig(files, folder, channel);
    if (!config) continue;
    for (const std::string& trouble : (*config)->troubles()) {
      findings.push_back({config::Severity::kWarning, "peer.fileSystemPath", folder,
                          fmt::format("channel {}: {}", channel, trouble), node::kRemedyOfConfigTroubles});
    }
  }
  if (left_out > 0) {
    findings.push_back({config::Severity::kNote, "peer.fileSystemPath", folder,
                        fmt::format("the configurations of {} large channels were not checked", left_out),
                        "/troubles of the running peer checks them"});
  }
  return findings;
}

std::vector<node::UnmetNeed> ListUnmetNeeds(RealPeer& peer) {
  if (!peer.running() || !peer.configuration().validation.enabled) return {};
  node::NeedsByChannel channels;
  // The approval of a declared package may be in a channel that does not run, or in blocks that one still lacks.
  bool is_complete = peer.OpeningChannels().empty() && peer.PausedChannels().empty() &&
                     peer.StoppedChannels().empty() && peer.LeftOutChannels().empty();
  for (const std::string& name : peer.Channels()) {
    const node::ChannelChaincodes* const chaincodes = peer.FindChaincodes(name);
    const node::ChannelNeeds* const needs = chaincodes == nullptr ? nullptr : chaincodes->needs();
    const node::Channel* const channel = peer.FindChannel(name);
    if (needs != nullptr) channels.emplace(name, *needs);
    is_complete = is_complete && needs != nullptr && channel != nullptr &&
                  channel->serving().state == node::ServingState::kServing;
  }
  for (const config::DeclaredChannel& declared : peer.configuration().declared_channels) {
    is_complete = is_complete && channels.contains(declared.name);
  }
  node::PeerAbilities abilities{.installed = *peer.chaincode_host().packages().list()};
  if (peer.declarations() != nullptr) abilities.declared = peer.declarations()->packages();
  return node::FindUnmetNeeds(channels, abilities, is_complete);
}

std::vector<std::string> ListLeftBehind(RealPeer& peer, const std::string& channel) {
  const node::ChannelChaincodes* const chaincodes = peer.FindChaincodes(channel);
  const node::ChannelNeeds* const needs = chaincodes == nullptr ? nullptr : chaincodes->needs();
  const node::Channel* const joined = peer.FindChannel(channel);
  if (needs == nullptr || joined == nullptr || joined->serving().state != node::ServingState::kServing) return {};
  return node::FindLeftBehind(*needs, *peer.chaincode_host().packages().list());
}

}  // namespace grapevine::runtime
