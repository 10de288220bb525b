#include "node/applications/channel_needs.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "chaincode/definition.h"
#include "crypto/hash.h"
#include "endorsement/invocable.h"
#include "validation/chaincode_definitions.h"
#include "validation/prepared_block.h"

namespace grapevine::node {
namespace {

constexpr std::int64_t kMaxEarlierSequences = 100;

base::Result<std::vector<std::string>> ReadEarlierPackages(const chaincode::ReadKey& hashes, const std::string& name,
                                                           std::int64_t committed) {
  std::vector<std::string> packages;
  for (std::int64_t sequence = committed - 1; sequence > 0 && committed - sequence <= kMaxEarlierSequences;
       --sequence) {
    GRAPEVINE_ASSIGN(auto&& package, chaincode::ReadPackageHash(hashes, name, sequence));
    if (package == chaincode::HashOfPackageValue("")) break;
    if (package) packages.push_back(std::move(*package));
  }
  return packages;
}

bool HasCurrentLifecycle(const msp::ChannelConfig& config) {
  return validation::RulesOf(config) >= validation::Rules::kV2_0;
}

// Only convention ties a package to a chaincode: its label is the name, perhaps with a version, as in "basic_1.0".
bool IsLabelOfChaincode(std::string_view label, std::string_view name) {
  if (!label.starts_with(name)) return false;
  label.remove_prefix(name.size());
  // A label such as "token-1155" is more likely the name of another chaincode.
  if (label.starts_with('-') && label.find_first_not_of("0123456789", 1) == std::string_view::npos) return false;
  const std::size_t version = label.find_first_not_of("_-.v");
  return label.empty() || (version > 0 && version < label.size() && label[version] >= '0' && label[version] <= '9');
}

// Compares the needs of one channel with the peer. It borrows everything.
struct NeedsComparison {
  void Add(std::string problem, std::string remedy, bool is_certain = false) const {
    unmet.push_back({channel, std::move(problem), std::move(remedy), is_certain});
  }

  void CheckConfig(const msp::ChannelConfig& config) const {
    for (const std::string& trouble : config.troubles()) Add(trouble, kRemedyOfConfigTroubles);
    if (HasCurrentLifecycle(config)) return;
    Add("without the application capability V2_0 there is only Fabric 1.4's lifecycle, so no chaincode is executed",
        "enable that capability, or let Fabric peers endorse");
  }

  void CheckChaincode(const std::string& name, const ChaincodeNeeds& needs) const {
    if (!needs.validation_plugin.empty() && needs.validation_plugin != validation::kBuiltInPlugin) {
      Add(fmt::format("chaincode '{}' has the validation plugin '{}', so validation stops at its next transaction",
                      name, needs.validation_plugin),
          "if it is still used, commit a definition with vscc, or keep a Fabric peer for this channel");
    }
    if (needs.is_legacy) {
      Add(fmt::format("chaincode '{}' has Fabric 1.4's lifecycle, so it is validated but not executed", name),
          "if this peer must endorse it, define it with `peer lifecycle chaincode`");
    } else if (!peer.installed.Find(needs.package_hash, name, "") &&
               !peer.declared.Find(needs.package_hash, name, "")) {
      CheckLackedPackage(name, needs);
    } else if (!needs.endorsement_plugin.empty() && needs.endorsement_plugin != "escc") {
      Add(fmt::format("chaincode '{}' has the endorsement plugin '{}', so it is not endorsed", name,
                      needs.endorsement_plugin),
          "if this peer must endorse it, commit a definition with escc");
    }
  }

  // A peer need not have every chaincode. Only a declared package that nothing uses suggests that it should.
  void CheckLackedPackage(const std::string& name, const ChaincodeNeeds& needs) const {
    const bool is_approved = needs.package_hash.has_value();
    const auto next = peer.declared.Find(needs.next_package_hash, name, "");
    const auto has_name = [&](const auto& package) { return IsLabelOfChaincode(package.second, name); };
    const auto staged = next ? unused.find(*next) : unused.end();
    const auto named = staged != unused.end() && has_name(*staged) ? staged : std::ranges::find_if(unused, has_name);
    // A package that is staged for another chaincode says nothing about this one.
    const auto stray = std::ranges::find_if(
        unused, [&](const auto& package) { return package.first == next || !assigned.contains(package.first); });
    if (named != unused.end() && upcoming.contains(named->first)) {
      Add(fmt::format("chaincode '{}' is not executed: the declared {} is approved only for a next sequence", name,
                      named->first),
          "commit that definition, or also declare the package of the current one");
    } else if (named != unused.end() && is_approved) {
      Add(fmt::format("chaincode '{}' is not executed: the organisation has approved another package than the "
                      "declared {}",
                      name, named->first),
          fmt::format("declare the file of the package that `peer lifecycle chaincode queryapproved -C {} -n {}` names",
                      channel, name),
          /*is_certain=*/is_complete && !next);
    } else if (named != unused.end()) {
      Add(fmt::format("chaincode '{}' is not executed: the organisation has approved no package for it", name),
          fmt::format("approve its definition with the declared package {}", named->first));
    } else if (is_approved && stray != unused.end()) {
      Add(fmt::format("chaincode '{}' lacks its approved package, and nothing uses the declared package {}", name,
                      stray->first),
          "if that one is meant for it, declare the approved package's file instead");
    }
  }

  const std::string& channel;
  const PeerAbilities& peer;
  const std::map<std::string, std::string>& unused;  // These are the labels of declared packages, by id.
  const std::set<std::string>& upcoming;             // These declared packages are approved for a next sequence.
  const std::set<std::string>& assigned;             // These are upcoming, or their labels name a chaincode.
  bool is_complete;
  std::vector<UnmetNeed>& unmet;
};

}  // namespace

base::Result<ChannelNeeds> ReadChannelNeeds(const state::StateReader& state, msp::ChannelConfigPtr config,
                                            const std::string& organization) {
  ChannelNeeds needs{.config = std::move(config)};
  const auto scanned =
      state.Scan(validation::kLegacyNamespace, "", "", [&](base::ByteView key, const state::StoredValue& entry) {
        const auto legacy = validation::ParseLegacyChaincode(entry.value);
        if (!legacy || key.ends_with("~collection")) return true;
        needs.chaincodes[std::string(key)] = {.is_legacy = true, .validation_plugin = std::string(legacy->plugin)};
        return true;
      });
  if (!scanned) return std::unexpected(scanned.error());
  if (!HasCurrentLifecycle(**needs.config)) return needs;
  GRAPEVINE_ASSIGN(const auto& definitions, endorsement::ListDefinitions(state));
  const std::string approvals = state::HashedNamespace(
      validation::kLifecycleNamespace, std::string(validation::kImplicitCollectionPrefix) + organization);
  const chaincode::ReadKey hashes = [&](const std::string& key) -> base::Result<std::optional<std::string>> {
    GRAPEVINE_ASSIGN(const auto& stored, state.Get(approvals, crypto::Sha256(key).view()));
    return stored ? std::optional(stored->value) : std::nullopt;
  };
  for (const auto& [name, definition] : definitions) {
    GRAPEVINE_ASSIGN(const auto& mismatches,
                     chaincode::FindMismatches(hashes, name, definition.sequence, definition.parameters));
    GRAPEVINE_ASSIGN(auto&& package, chaincode::ReadPackageHash(hashes, name, definition.sequence));
    const bool is_given_up = package == chaincode::HashOfPackageValue("");
    if (!mismatches.empty() || is_given_up) package.reset();
    GRAPEVINE_ASSIGN(auto&& earlier, ReadEarlierPackages(hashes, name, is_given_up ? 0 : definition.sequence));
    GRAPEVINE_ASSIGN(auto&& next_package, chaincode::ReadPackageHash(hashes, name, definition.sequence + 1));
    needs.chaincodes[name] = {.validation_plugin = definition.parameters.validation.validation_plugin(),
                              .endorsement_plugin = definition.parameters.endorsement.endorsement_plugin(),
                              .package_hash = std::move(package),
                              .next_package_hash = std::move(next_package),
                              .sequence = definition.sequence,
                              .earlier_package_hashes = std::move(earlier)};
  }
  return needs;
}

std::string UnmetNeed::ToString() const {
  return fmt::format("{}{}; {}", is_certain ? "" : "warning: ", problem, remedy);
}

std::vector<UnmetNeed> FindUnmetNeeds(const NeedsByChannel& channels, const PeerAbilities& peer, bool is_complete) {
  std::set<std::string> upcoming;
  std::set<std::string> assigned;
  std::map<std::string, std::string> unused = peer.declared.labels();
  for (const auto& [channel, needs] : channels) {
    for (const auto& [name, one] : needs.chaincodes) {
      if (const auto id = peer.declared.Find(one.package_hash, name, "")) unused.erase(*id);
      if (const auto id = peer.declared.Find(one.next_package_hash, name, "")) upcoming.insert(*id);
      for (const auto& [id, label] : unused) {
        if (upcoming.contains(id) || IsLabelOfChaincode(label, name)) assigned.insert(id);
      }
    }
  }
  std::vector<UnmetNeed> unmet;
  for (const auto& [channel, needs] : channels) {
    const NeedsComparison comparison{channel, peer, unused, upcoming, assigned, is_complete, unmet};
    if (!needs.config) {
      comparison.Add("its configuration cannot be applied: " + needs.config.error().message,
                     "upgrade Grapevine, or keep a Fabric peer for this channel", /*is_certain=*/true);
    } else if (peer.validates) {
      comparison.CheckConfig(**needs.config);
      for (const auto& [name, one] : needs.chaincodes) comparison.CheckChaincode(name, one);
      for (const auto& [chaincode, collection] : needs.incomplete) {
        comparison.Add(
            fmt::format("the Fabric peer lacks values of collection '{}' of chaincode '{}', so queries of that "
                        "collection will be refused",
                        collection, chaincode),
            kRemedyBeforeTakeOver);
      }
    }
  }
  return unmet;
}

std::vector<std::string> FindLeftBehind(const ChannelNeeds& needs, const chaincode::PackageList& installed) {
  const auto is_installed = [&](const std::string& hash) { return installed.FindByHash(hash) != nullptr; };
  std::vector<std::string> lines;
  for (const auto& [name, one] : needs.chaincodes) {
    const auto earlier = std::ranges::find_if(one.earlier_package_hashes, is_installed);
    if (earlier == one.earlier_package_hashes.end() || (one.package_hash && installed.Find(one.package_hash, name, "")))
      continue;
    lines.push_back(fmt::format(
        "chaincode '{}' is no longer executed, because {} sequence {}; run `grapevine chaincode deploy` for this peer, "
        "or {}",
        name, one.package_hash ? "this peer lacks the package of" : "the organisation has not approved", one.sequence,
        one.package_hash ? "remove its earlier packages, such as " + *installed.FindByHash(*earlier)
                         : "approve that sequence without a package to give the chaincode up"));
  }
  return lines;
}

}  // namespace grapevine::node
