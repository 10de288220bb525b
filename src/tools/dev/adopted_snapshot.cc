#include "dev/adopted_snapshot.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "common/common.pb.h"
#include "dev/dev_files.h"
#include "follower/snapshot_reader.h"
#include "follower/snapshot_state_writer.h"
#include "msp/block.h"
#include "state/block_step.h"
#include "state/memory_state.h"
#include "validation/chaincode_definitions.h"

namespace grapevine::app {

using base::ByteView;
using base::ErrorCode;
using base::Result;
using follower::SnapshotInfo;
using follower::SnapshotSource;

namespace {

// Makes the development network's genesis block follow the snapshot's last block.
common::Block FollowingBlock(const std::string& genesis, const SnapshotInfo& info) {
  common::Block block;
  block.ParseFromString(genesis);
  block.mutable_header()->set_number(info.last_block + 1);
  block.mutable_header()->set_previous_hash(info.last_block_hash);
  common::OrdererBlockMetadata value;
  value.mutable_last_config()->set_index(info.last_block + 1);
  common::Metadata metadata;
  metadata.set_value(value.SerializeAsString());
  block.mutable_metadata()->set_metadata(0, metadata.SerializeAsString());
  return block;
}

// Says whether a value stays, and may change it.
using KeepValue = std::function<Result<bool>(const std::string& name_space, ByteView key, state::StoredValue& value)>;

// Replaces a pair of files of the copy by what `keep` makes of those of the original.
Result<void> RewriteState(const SnapshotSource& original, const SnapshotSource& copy, const std::string& pair,
                          const KeepValue& keep, SnapshotInfo& info) {
  if (!info.files.contains(pair + ".data")) return {};
  for (const std::string& name : {pair + ".data", pair + ".metadata"}) {
    info.files.erase(name);
    if (auto removed = copy.files->Remove(copy.folder + "/" + name); !removed) return removed;
  }
  follower::StatePairWriter writer(*copy.files, copy.folder, pair, /*as_text=*/false);
  auto read = follower::ReadSnapshotState(
      original, pair, [&](const std::string& name_space, ByteView key, state::StoredValue value) -> Result<void> {
        const auto stays = keep(name_space, key, value);
        if (!stays) return std::unexpected(stays.error());
        return *stays ? writer.Add(name_space, key, value) : Result<void>();
      });
  return read ? writer.Finish(info.files) : read;
}

// Leaves out the approvals, and the keys that expire with the block after the snapshot, which no peer validates.
Result<void> RewriteHashedState(const SnapshotSource& original, const SnapshotSource& copy,
                                const state::BlockChanges& defining, SnapshotInfo& info, AdoptedSnapshot& adopted) {
  state::MemoryState defined;
  defined.Apply(defining);
  validation::ChaincodeDefinitions definitions(defined, info.database, /*legacy_only=*/false);
  const std::string mark = state::HashedNamespace("", "");
  const KeepValue keep = [&](const std::string& name_space, ByteView, state::StoredValue& value) -> Result<bool> {
    const std::size_t end = name_space.find(mark);
    if (end == std::string::npos) return true;  // The peers refuse such a snapshot.
    const std::string chaincode = name_space.substr(0, end);
    const std::string collection = name_space.substr(end + mark.size());
    if (chaincode == validation::kLifecycleNamespace) return false;
    const auto lives = definitions.BlockToLive(chaincode, collection);
    if (!lives) return std::unexpected(lives.error());
    if (*lives == 0 || *lives >= UINT64_MAX - value.version.block) return true;
    const std::uint64_t expiry = value.version.block + *lives + 1;
    std::uint64_t& first = adopted.first_expiry.try_emplace(collection + " of " + chaincode, expiry).first->second;
    first = std::min(first, expiry);
    return expiry != info.last_block + 1;
  };
  return RewriteState(original, copy, follower::kHashedStatePair, keep, info);
}

}  // namespace

Result<DevPlan> PlanForRealChannel(const msp::ChannelConfig& config) {
  std::vector<std::string> msp_ids;
  for (const auto& [msp_id, unused] : config.application_organizations()) msp_ids.push_back(msp_id);
  if (msp_ids.empty() || msp_ids.size() > kMaxDevOrganizations) {
    return base::Fail(ErrorCode::kInvalid, "the channel has {} organisations; a development network has 1 to {}",
                      msp_ids.size(), kMaxDevOrganizations);
  }
  return TestNetworkPlan(msp_ids, {config.channel_id()});
}

Result<DevPlan> PlanForSnapshot(base::FileSystem& files, const std::string& folder) {
  const SnapshotSource snapshot{.files = &files, .folder = folder};
  const auto info = follower::ReadSnapshotInfo(snapshot);
  if (!info && info.error().code == ErrorCode::kNotFound) {
    return base::Fail(
        ErrorCode::kNotFound,
        "--state: '{}' has no {}: name a folder as `peer snapshot submitrequest` and `grapevine snapshot` "
        "make it, such as snapshots/completed/CHANNEL/BLOCK",
        folder, follower::kSignableFile);
  }
  if (!info) return base::Wrap(info.error(), "--state");
  const auto config = follower::ReadSnapshotConfig(snapshot, info->channel);
  if (!config) return base::Wrap(config.error(), "--state");
  auto plan = PlanForRealChannel(**config);
  if (!plan) return base::Wrap(plan.error(), "--state");
  plan->has_couchdb_rules = info->database == state::StateDatabase::kCouchDb;
  plan->snapshot_hash = follower::SnapshotHash(*info);
  return plan;
}

Result<AdoptedSnapshot> AdoptSnapshot(base::FileSystem& files, const std::string& from, const std::string& to,
                                      const std::string& channel, const std::string& genesis) {
  const SnapshotSource original{.files = &files, .folder = from};
  const SnapshotSource copy{.files = &files, .folder = to};
  auto info = follower::ReadSnapshotInfo(original);
  if (!info) return std::unexpected(info.error());
  const common::Block block = FollowingBlock(genesis, *info);
  common::Envelope envelope;
  common::Payload payload;
  envelope.ParseFromString(block.data().data(0));
  payload.ParseFromString(envelope.payload());
  state::BlockChanges defining;
  const KeepValue with_configuration = [&](const std::string& name_space, ByteView key, state::StoredValue& value) {
    if (name_space == validation::kLifecycleNamespace || name_space == validation::kLegacyNamespace)
      defining.updates[name_space].keys.Set(key, value);
    if (!name_space.empty() || key != state::kConfigurationKey) return true;
    value.value = payload.data();
    value.version = {block.header().number(), 0};
    return true;
  };

  AdoptedSnapshot adopted{.block = block.SerializeAsString()};
  Result<void> done = files.MakeFolder(to);
  if (done) done = follower::CopySnapshot(original, *info, files, to, {});
  if (done) done = RewriteState(original, copy, follower::kPublicStatePair, with_configuration, *info);
  if (done) done = RewriteHashedState(original, copy, defining, *info, adopted);
  info->channel = channel;
  info->last_block = block.header().number();
  info->previous_block_hash =
      std::exchange(info->last_block_hash, msp::ParseBlock(adopted.block)->header.Hash().ToString());
  if (done) done = PutFile(to + "/" + follower::kSignableFile, follower::SignableText(*info));
  if (done) done = PutFile(to + "/" + follower::kAdditionalFile, follower::AdditionalText(*info));
  if (!done) return base::Wrap(done.error(), "the real channel's state");
  return adopted;
}

}  // namespace grapevine::app
