#include "node/applications/channel_chaincodes.h"

#include <utility>

#include "node/applications/channel_indexes.h"
#include "node/applications/channel_needs.h"
#include "services/members.h"

namespace grapevine::node {

using base::ErrorCode;
using base::Result;

namespace {

// The least time between two looks at what a channel defines.
constexpr base::Duration kPauseBetweenLooks = std::chrono::milliseconds(200);
constexpr base::Duration kPauseAfterError = std::chrono::seconds(10);

void LogChanges(const base::Logger& log, const std::string& channel, const InvocableChaincodes& before,
                const InvocableChaincodes& now) {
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

Result<ChannelPackages> ListChannelPackages(const committer::ValidatedBlocks& blocks, const std::string& organization,
                                            const chaincode::PackageList& installed,
                                            const InvocableChaincodes& invocable) {
  GRAPEVINE_ASSIGN(const auto& defined, blocks.Chaincodes());
  ChannelPackages packages;
  for (const std::string& name : defined) packages.try_emplace(name);
  for (const auto& [name, chaincode] : invocable) {
    GRAPEVINE_ASSIGN(auto&& next, endorsement::FindApprovedPackage(*blocks.state(), organization, installed, name,
                                                                   chaincode.sequence + 1));
    packages[name] = {.executed = chaincode.package_id, .next = std::move(next)};
  }
  return packages;
}

}  // namespace

ChannelChaincodes::ChannelChaincodes(const base::Environment& environment, Parts parts, std::string channel,
                                     committer::Committer& committer, privatedata::PrivateData* private_data,
                                     Advertiser advertise)
    : environment_(base::WithLogger(environment, "lifecycle", channel)),
      parts_(std::move(parts)),
      channel_(std::move(channel)),
      committer_(committer),
      advertise_(std::move(advertise)),
      growth_(committer.OnGrowth([this] { Look(); })) {
  if (committer.database() == state::StateDatabase::kCouchDb) {
    indexes_ = std::make_unique<ChannelIndexes>(environment_, parts_.packages, committer, private_data);
  }
  Look();
}

ChannelChaincodes::~ChannelChaincodes() = default;

std::shared_ptr<const endorsement::PackageIndexes> ChannelChaincodes::FindIndexes(const std::string& chaincode) const {
  return indexes_ ? indexes_->Find(chaincode) : nullptr;
}

void ChannelChaincodes::Look() {
  changed_ = looking_;
  const Sources sources{committer_.shown().definitions, committer_.shown().config, parts_.packages.list()};
  if (looking_ || sources_ == sources) return;
  looking_ = true;
  sources_.reset();
  struct Listed {
    InvocableChaincodes invocable;
    ChannelPackages indexed;
    Result<ChannelNeeds> needs;
  };
  pending_ = environment_.workers.Run(
      base::WorkKind::kDisk,
      [blocks = committer_.shown_blocks(), config = sources.config, organization = parts_.organization,
       has_indexes = indexes_ != nullptr, packages = sources.packages]() -> Result<Listed> {
        if (blocks.state() == nullptr || config == nullptr) {
          return base::Fail(ErrorCode::kUnavailable, "the world state is being built");
        }
        GRAPEVINE_ASSIGN(auto&& invocable,
                         endorsement::ListInvocable(*blocks.state(), *config, organization, *packages));
        GRAPEVINE_ASSIGN(auto&& indexed, has_indexes ? ListChannelPackages(blocks, organization, *packages, invocable)
                                                     : ChannelPackages());
        return Listed{std::move(invocable), std::move(indexed),
                      ReadChannelNeeds(*blocks.state(), config, organization)};
      },
      [this, sources](Result<Listed> listed) {
        if (!listed) return Found(std::unexpected(listed.error()));
        if (indexes_ != nullptr) indexes_->SetPackages(std::move(listed->indexed));
        if (listed->needs) sources_ = sources;
        needs_ = listed->needs ? std::make_unique<ChannelNeeds>(std::move(*listed->needs)) : nullptr;
        Found(std::move(listed->invocable));
      });
}

void ChannelChaincodes::Found(Result<InvocableChaincodes> invocable) {
  pending_ = environment_.executor.After(invocable ? kPauseBetweenLooks : kPauseAfterError, [this] {
    looking_ = false;
    if (changed_) Look();
  });
  if (!invocable) {
    if (std::exchange(trouble_, invocable.error().message) != invocable.error().message) {
      environment_.log.Warn("channel {}: its chaincodes are not known: {}", channel_, trouble_);
    }
    changed_ = true;
    return;
  }
  trouble_.clear();
  if (invocable_ == *invocable) return;
  LogChanges(environment_.log, channel_, invocable_.value_or(InvocableChaincodes()), *invocable);
  invocable_ = std::move(*invocable);
  parts_.changed();
  Advertise();
}

void ChannelChaincodes::Advertise() const {
  if (!invocable_) return;
  std::vector<wire::Chaincode> chaincodes;
  for (const auto& [name, chaincode] : *invocable_) {
    chaincodes.push_back({.name = name, .version = std::to_string(chaincode.sequence), .metadata = {}});
  }
  chaincodes.push_back(services::LifecycleOfNode());  // the last one, as Fabric's peers have it
  advertise_(std::move(chaincodes));
}

}  // namespace grapevine::node
