#include "node/applications/chaincode_support.h"

#include <set>
#include <utility>

#include "node/applications/channel_indexes.h"
#include "node/applications/channel_needs.h"
#include "services/members.h"

namespace grapevine::node {

using base::ErrorCode;
using base::Result;

namespace {

constexpr base::Duration kPauseAfterError = std::chrono::seconds(10);

void LogChanges(const base::Logger& log, const std::string& channel, const ChaincodeSupport::Invocable& before,
                const ChaincodeSupport::Invocable& now) {
  for (const auto& [name, chaincode] : now) {
    if (const auto known = before.find(name); known != before.end() && known->second == chaincode) continue;
    log.Info("channel {}: chaincode '{}' (sequence {}) is executed here, package {}", channel, name, chaincode.sequence,
             chaincode.package_id);
  }
  for (const auto& [name, chaincode] : before) {
    if (now.contains(name)) continue;
    log.Info("channel {}: chaincode '{}' is no longer executed here: approve its definition with an installed package",
             channel, name);
  }
}

Result<ChannelPackages> ListChannelPackages(const follower::JudgedBlocks& blocks, const std::string& organization,
                                            const chaincode::PackageList& installed,
                                            const ChaincodeSupport::Invocable& invocable) {
  const auto defined = blocks.Chaincodes();
  if (!defined) return std::unexpected(defined.error());
  ChannelPackages packages;
  for (const std::string& name : *defined) packages.try_emplace(name);
  for (const auto& [name, chaincode] : invocable) {
    auto next =
        endorsement::FindApprovedPackage(*blocks.state(), organization, installed, name, chaincode.sequence + 1);
    if (!next) return std::unexpected(next.error());
    packages[name] = {.executed = chaincode.package_id, .next = std::move(*next)};
  }
  return packages;
}

}  // namespace

ChaincodeSupport::ChaincodeSupport(const base::Environment& environment, const services::EndorserIdentity& identity,
                                   ChaincodeParts parts, ChaincodeSupportConfig config)
    : environment_(base::WithLogger(environment, "lifecycle")),
      organization_(identity.msp->id()),
      packages_(parts.packages),
      pause_(config.pause),
      own_chaincodes_(parts.chaincodes != nullptr
                          ? nullptr
                          : std::make_unique<chaincode::Chaincodes>(base::WithLogger(environment, "chaincode"),
                                                                    parts.launcher, config.chaincodes)),
      chaincodes_(parts.chaincodes != nullptr ? *parts.chaincodes : *own_chaincodes_),
      private_sets_(environment.executor),
      endorser_(base::WithLogger(environment, "endorser"),
                {.msp = identity.msp,
                 .identity = identity.identity,
                 .sign = identity.sign,
                 .chaincodes = chaincodes_,
                 .packages = packages_,
                 .private_sets = private_sets_,
                 .signing_workers = identity.signing_workers},
                config.endorsing) {
  endorser_.SetIndexSource(std::bind_front(&ChaincodeSupport::FindIndexes, this));
  packages_.OnInstall([this] {
    for (const auto& [name, unused] : channels_) Look(name);
  });
}

ChaincodeSupport::~ChaincodeSupport() { packages_.OnInstall(nullptr); }

void ChaincodeSupport::AddChannel(const std::string& name, follower::Follower& follower, EndorsedParts parts) {
  std::optional<privatedata::CommittedReader> private_data;
  if (parts.private_data != nullptr) {
    private_data = parts.private_data->reader();
    private_sets_.AddChannel(name, *parts.private_data);
  }
  Served& served =
      channels_
          .try_emplace(name, Served{.follower = follower,
                                    .channel = std::make_unique<FollowedChannel>(follower, std::move(private_data)),
                                    .advertise = std::move(parts.advertise)})
          .first->second;
  if (follower.database() == state::StateDatabase::kCouchDb) {
    served.indexes = std::make_shared<ChannelIndexes>(base::WithLogger(environment_, "lifecycle", name), packages_,
                                                      follower, parts.private_data);
  }
  endorser_.AddChannel(name, *served.channel);
  served.growth = follower.OnGrowth([this, name] { Look(name); });
  Look(name);
}

void ChaincodeSupport::RemoveChannel(const std::string& name) {
  if (!channels_.contains(name)) return;
  endorser_.RemoveChannel(name);
  private_sets_.RemoveChannel(name);
  const auto removed = channels_.extract(name);
  KeepPackages();
  if (removed.mapped().advertise) removed.mapped().advertise({services::LifecycleOfNode()});
}

const ChaincodeSupport::Invocable* ChaincodeSupport::Find(const std::string& channel) const {
  const auto found = channels_.find(channel);
  return found == channels_.end() || !found->second.invocable ? nullptr : &*found->second.invocable;
}

const ChannelNeeds* ChaincodeSupport::FindNeeds(const std::string& channel) const {
  const auto found = channels_.find(channel);
  return found == channels_.end() ? nullptr : found->second.needs.get();
}

std::shared_ptr<const endorsement::PackageIndexes> ChaincodeSupport::FindIndexes(const std::string& channel,
                                                                                 const std::string& chaincode) const {
  const auto found = channels_.find(channel);
  return found == channels_.end() || !found->second.indexes ? nullptr : found->second.indexes->Find(chaincode);
}

void ChaincodeSupport::Look(const std::string& channel) {
  Served& served = channels_.at(channel);
  served.changed = served.looking;
  const Sources sources{served.follower.shown().definitions, served.follower.shown().config, packages_.list()};
  if (served.looking || served.sources == sources) return;
  served.looking = true;
  served.sources.reset();
  struct Listed {
    Invocable invocable;
    ChannelPackages indexed;
    Result<ChannelNeeds> needs;
  };
  served.pending = environment_.workers.Run(
      base::WorkKind::kDisk,
      [blocks = served.follower.shown_blocks(), config = sources.config, organization = organization_,
       has_indexes = served.indexes != nullptr, packages = sources.packages]() -> Result<Listed> {
        if (blocks.state() == nullptr || config == nullptr) {
          return base::Fail(ErrorCode::kUnavailable, "the world state is being built");
        }
        auto invocable = endorsement::ListInvocable(*blocks.state(), *config, organization, *packages);
        if (!invocable) return std::unexpected(invocable.error());
        auto indexed =
            has_indexes ? ListChannelPackages(blocks, organization, *packages, *invocable) : ChannelPackages();
        if (!indexed) return std::unexpected(indexed.error());
        return Listed{std::move(*invocable), std::move(*indexed),
                      ReadChannelNeeds(*blocks.state(), config, organization)};
      },
      [this, channel, &served, sources](Result<Listed> listed) {
        if (!listed) return Found(channel, std::unexpected(listed.error()));
        if (served.indexes != nullptr) served.indexes->SetPackages(std::move(listed->indexed));
        if (listed->needs) served.sources = sources;
        served.needs = listed->needs ? std::make_shared<ChannelNeeds>(std::move(*listed->needs)) : nullptr;
        Found(channel, std::move(listed->invocable));
      });
}

void ChaincodeSupport::Found(const std::string& channel, Result<Invocable> invocable) {
  Served& served = channels_.at(channel);
  served.pending = environment_.executor.After(invocable ? pause_ : kPauseAfterError, [this, channel, &served] {
    served.looking = false;
    if (served.changed) Look(channel);
  });
  if (!invocable) {
    if (std::exchange(served.trouble, invocable.error().message) != invocable.error().message) {
      environment_.log.With("channel", channel)
          .Warn("channel {}: its chaincodes are not known: {}", channel, served.trouble);
    }
    served.changed = true;
    return;
  }
  served.trouble.clear();
  if (served.invocable == *invocable) return;
  LogChanges(environment_.log.With("channel", channel), channel, served.invocable.value_or(Invocable()), *invocable);
  served.invocable = std::move(*invocable);
  KeepPackages();
  Advertise(channel);
}

void ChaincodeSupport::Advertise(const std::string& channel) const {
  const Invocable* const invocable = Find(channel);
  if (invocable == nullptr || !channels_.at(channel).advertise) return;
  std::vector<wire::Chaincode> chaincodes;
  for (const auto& [name, chaincode] : *invocable) {
    chaincodes.push_back({.name = name, .version = std::to_string(chaincode.sequence), .metadata = {}});
  }
  chaincodes.push_back(services::LifecycleOfNode());  // the last one, as Fabric's peers have it
  channels_.at(channel).advertise(std::move(chaincodes));
}

void ChaincodeSupport::KeepPackages() {
  std::set<std::string> used;
  for (const auto& [name, served] : channels_) {
    if (!served.invocable) return;  // it may use any of them
    for (const auto& [chaincode, invocable] : *served.invocable) used.insert(invocable.package_id);
  }
  chaincodes_.Keep(std::move(used));
}

}  // namespace grapevine::node
