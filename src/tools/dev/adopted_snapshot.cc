#include "dev/adopted_snapshot.h"

#include <functional>
#include <utility>

#include "committer/snapshot_reader.h"
#include "committer/snapshot_state_writer.h"
#include "committer/snapshot_writer.h"
#include "common/common.pb.h"
#include "crypto/hash.h"
#include "dev/dev_files.h"
#include "ledger/varint.h"
#include "msp/block.h"
#include "privatestore/sets/private_set.h"
#include "privatestore/store/imported_sets.h"
#include "state/block_step.h"
#include "validation/chaincode_definitions.h"
#include "wire/field_writer.h"

namespace grapevine::tools {

using base::ByteView;
using base::ErrorCode;
using base::Result;
using committer::SnapshotInfo;
using committer::SnapshotSource;

namespace {

// Gives the development network's genesis block the place of the snapshot's last block.
common::Block ReplacingBlock(const std::string& genesis, const SnapshotInfo& info) {
  common::Block block;
  block.ParseFromString(genesis);
  block.mutable_header()->set_number(info.last_block);
  block.mutable_header()->set_previous_hash(info.previous_block_hash);
  common::OrdererBlockMetadata value;
  value.mutable_last_config()->set_index(info.last_block);
  common::Metadata metadata;
  metadata.set_value(value.SerializeAsString());
  block.mutable_metadata()->set_metadata(0, metadata.SerializeAsString());
  return block;
}

std::string ImplicitCollectionOf(const std::string& organization) {
  return std::string(validation::kImplicitCollectionPrefix) + organization;
}

// Replaces pairs of files in the copy of a snapshot. The new keys come last, because the peers need no order.
struct SnapshotRewriter {
  SnapshotSource original;
  SnapshotSource copy;
  SnapshotInfo& info;

  // Returns whether the snapshot has the pair.
  Result<bool> RemovePair(const std::string& pair) const {
    for (const std::string& name : {pair + ".data", pair + ".metadata"}) {
      if (info.files.erase(name) == 0) return false;
      GRAPEVINE_TRY(copy.files->Remove(copy.folder + "/" + name));
    }
    return true;
  }

  Result<void> CopyState(const std::string& pair, const committer::VisitValue& visit) const {
    GRAPEVINE_ASSIGN(const auto& had_pair, RemovePair(pair));
    return had_pair ? committer::ReadSnapshotState(original, pair, visit) : Result<void>();
  }

  Result<void> RewritePublicState(const std::string& configuration, const OwnSetup& own,
                                  AdoptedLifecycle& lifecycle) const {
    committer::StatePairWriter writer(*copy.files, copy.folder, committer::kPublicStatePair);
    const auto add = [&](const std::string& name_space, ByteView key, state::StoredValue value) {
      if (name_space.empty() && key == state::kConfigurationKey)
        value = {.version = {info.last_block, 0}, .value = configuration, .metadata = {}};
      return lifecycle.Take(name_space, key, value) ? Result<void>() : writer.Add(name_space, key, value);
    };
    Result<void> done = CopyState(committer::kPublicStatePair, add);
    if (done) done = own.define(lifecycle);
    for (const auto& [key, value] : lifecycle.keys()) {
      if (done) done = writer.Add(validation::kLifecycleNamespace, key, value);
    }
    return done ? writer.Finish(info.files) : done;
  }

  Result<void> RewriteHashedState(const OwnSetup& own, const AdoptedLifecycle& lifecycle) const {
    committer::StatePairWriter writer(*copy.files, copy.folder, committer::kHashedStatePair);
    const std::string of_lifecycle = state::HashedNamespace(validation::kLifecycleNamespace, "");
    const auto add = [&](const std::string& name_space, ByteView key, const state::StoredValue& value) {
      return name_space.starts_with(of_lifecycle) ? Result<void>() : writer.Add(name_space, key, value);
    };
    Result<void> done = CopyState(committer::kHashedStatePair, add);
    for (const std::string& organization : own.approvers) {
      for (const auto& [key, value] : lifecycle.approvals()) {
        if (!done) return done;
        done = writer.Add(of_lifecycle + ImplicitCollectionOf(organization), crypto::Sha256(key).view(),
                          {.version = {info.last_block, 0}, .value = crypto::Sha256(value).ToString(), .metadata = {}});
      }
    }
    return done ? writer.Finish(info.files) : done;
  }

  // A peer takes the later of two entries with the same key.
  Result<void> AddCollections(const std::vector<state::CollectionPackage>& packages) const {
    GRAPEVINE_ASSIGN(const auto& had_pair, RemovePair(committer::kCollectionsPair));
    committer::SnapshotPairWriter writer(*copy.files, copy.folder, committer::kCollectionsPair);
    Result<void> done =
        had_pair ? CopyItems(std::string(committer::kCollectionsPair) + ".data", writer) : Result<void>();
    for (const state::CollectionPackage& package : packages) {
      if (done) done = writer.Add(committer::SnapshotCollectionsKey(package));
      if (done) done = writer.Add(package.content);
    }
    std::string count;
    ledger::AppendVarint(count, writer.items() / 2);
    return done ? writer.Finish(count, info.files) : done;
  }

  Result<void> CopyItems(const std::string& name, committer::SnapshotPairWriter& writer) const {
    GRAPEVINE_ASSIGN(auto&& items, committer::SnapshotFileReader::Open(original, name));
    for (auto more = items.HasMore(); !more || *more; more = items.HasMore()) {
      GRAPEVINE_ASSIGN(const auto& item, more ? items.ReadBytes() : std::unexpected(more.error()));
      GRAPEVINE_TRY(writer.Add(item));
    }
    return {};
  }
};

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
  const auto info = committer::ReadSnapshotInfo(snapshot);
  if (!info && info.error().code == ErrorCode::kNotFound) {
    return base::Fail(
        ErrorCode::kNotFound,
        "--state: '{}' has no {}: name a folder as `peer snapshot submitrequest` and `grapevine snapshot` "
        "make it, such as snapshots/completed/CHANNEL/BLOCK",
        folder, committer::kSignableFile);
  }
  if (!info) return base::Wrap(info.error(), "--state");
  const auto config = committer::ReadSnapshotConfig(snapshot, info->channel);
  if (!config) return base::Wrap(config.error(), "--state");
  auto plan = PlanForRealChannel(**config);
  if (!plan) return base::Wrap(plan.error(), "--state");
  plan->has_couchdb_rules = info->database == state::StateDatabase::kCouchDb;
  plan->snapshot_hash = committer::SnapshotHash(*info);
  return plan;
}

Result<AdoptedSnapshot> AdoptSnapshot(base::FileSystem& files, const std::string& from, const std::string& to,
                                      const OwnSetup& own) {
  const SnapshotSource original{.files = &files, .folder = from};
  auto info = committer::ReadSnapshotInfo(original);
  GRAPEVINE_ASSIGN(auto&& config, info ? msp::ChannelConfig::FromBlock(own.genesis) : std::unexpected(info.error()));
  const common::Block block = ReplacingBlock(own.genesis, *info);
  common::Envelope envelope;
  common::Payload payload;
  envelope.ParseFromString(block.data().data(0));
  payload.ParseFromString(envelope.payload());

  AdoptedSnapshot adopted{.block = block.SerializeAsString(), .number = info->last_block};
  AdoptedLifecycle lifecycle(std::move(config), {adopted.number, 0});
  const SnapshotRewriter rewriter{.original = original, .copy = {.files = &files, .folder = to}, .info = *info};
  Result<void> done = files.MakeFolder(to);
  if (done) done = committer::CopySnapshot(original, *info, files, to, {});
  if (done) done = rewriter.RewritePublicState(payload.data(), own, lifecycle);
  if (done) done = rewriter.RewriteHashedState(own, lifecycle);
  if (done) done = rewriter.AddCollections(lifecycle.collections());
  info->channel = own.channel;
  info->last_block_hash = msp::ParseBlock(adopted.block)->header.Hash().ToString();
  if (done) done = PutFile(to + "/" + committer::kSignableFile, committer::SignableText(*info));
  if (done) done = PutFile(to + "/" + committer::kAdditionalFile, committer::AdditionalText(*info));
  if (!done) return base::Wrap(done.error(), "the real channel's state");
  wire::FieldWriter approvals;
  for (const auto& [key, value] : lifecycle.approvals())
    approvals.Element(privatestore::kWritesField, wire::FieldWriter().Bytes(1, key).Bytes(3, value).Take());
  adopted.approvals = approvals.Take();
  return adopted;
}

Result<void> ImportApprovals(const AdoptedSnapshot& adopted, const std::string& organization,
                             const std::string& channel, base::KeyValueIndex& store) {
  if (adopted.approvals.empty()) return {};
  const privatestore::SetPlace place{adopted.number, 0, std::string(validation::kLifecycleNamespace),
                                     ImplicitCollectionOf(organization)};
  base::IndexBatch batch;
  privatestore::ImportedSets(store, channel).Add(place, adopted.approvals, batch);
  return store.Write(batch, /*sync=*/true);
}

}  // namespace grapevine::tools
