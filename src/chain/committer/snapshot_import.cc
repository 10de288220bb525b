#include "committer/snapshot_import.h"

#include <limits>
#include <map>
#include <utility>

#include "committer/snapshot_files.h"
#include "committer/snapshot_reader.h"
#include "state/state_keys.h"
#include "validation/chaincode_definitions.h"

namespace grapevine::committer {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr std::size_t kWrittenTogether = 4UL << 20;  // bytes
constexpr ByteView kHashedNamespaceMark = "$$h";
constexpr ByteView kCollectionsKeyBegin("slscc\0", 6);
constexpr ByteView kCollectionsKeyEnd = "~collection";

class SnapshotImport {
 public:
  SnapshotImport(const SnapshotSource& snapshot, const SnapshotInfo& info, state::StateStore& store,
                 const std::stop_token& stop)
      : snapshot_(snapshot), info_(info), store_(store), stop_(stop) {}

  Result<void> Run() {
    auto done = ReadIds();
    if (done) done = ReadCollections();
    if (done) done = ReadPublicState();
    if (done) done = Write();  // it says how long private data lives
    if (done) done = ReadHashedState();
    if (done) done = Write();
    if (!done) return done;
    return store_.FinishSnapshot({info_.last_block, info_.last_block_hash, info_.commit_hash});
  }

 private:
  Result<void> ReadIds() {
    GRAPEVINE_ASSIGN(auto&& ids, SnapshotFileReader::Open(snapshot_, std::string(kTransactionIdsPair) + ".data"));
    for (auto more = ids.HasMore(); !more || *more; more = ids.HasMore()) {
      if (!more) return std::unexpected(more.error());
      GRAPEVINE_ASSIGN(const auto& id, ids.ReadBytes());
      part_.transaction_ids.emplace_back(id);
      GRAPEVINE_TRY(Added(id.size()));
    }
    return {};
  }

  Result<void> ReadCollections() {
    const std::string name = std::string(kCollectionsPair) + ".data";
    if (!info_.files.contains(name)) return {};
    GRAPEVINE_ASSIGN(auto&& entries, SnapshotFileReader::Open(snapshot_, name));
    for (auto more = entries.HasMore(); !more || *more; more = entries.HasMore()) {
      if (!more) return std::unexpected(more.error());
      GRAPEVINE_ASSIGN(const auto& key, entries.ReadBytes());
      auto package = DecodeCollectionsKey(key);
      if (!package) return entries.Damaged();
      GRAPEVINE_ASSIGN(const auto& content, entries.ReadBytes());
      package->content = content;
      part_.collections.push_back(std::move(*package));
      GRAPEVINE_TRY(Added(content.size()));
    }
    return {};
  }

  static std::optional<state::CollectionPackage> DecodeCollectionsKey(ByteView key) {
    if (!key.starts_with(kCollectionsKeyBegin)) return std::nullopt;
    key.remove_prefix(kCollectionsKeyBegin.size());
    const std::size_t end = key.rfind(kCollectionsKeyEnd);
    if (end == ByteView::npos) return std::nullopt;
    ByteView rest = key.substr(end + kCollectionsKeyEnd.size());
    const auto block = state::TakeNumber(rest);
    if (!block || !rest.empty()) return std::nullopt;
    return state::CollectionPackage{.chaincode = std::string(key.substr(0, end)), .block = ~*block, .content = {}};
  }

  Result<void> ReadPublicState() {
    return ReadSnapshotState(snapshot_, kPublicStatePair,
                             [&](const std::string& name_space, ByteView key, const state::StoredValue& value) {
                               const std::size_t size = key.size() + value.value.size() + value.metadata.size();
                               part_.values[name_space].keys.Set(key, value);
                               return Added(size);
                             });
  }

  Result<void> ReadHashedState() {
    if (!info_.files.contains(std::string(kHashedStatePair) + ".data")) return {};
    // An older configuration has only legacy definitions, which are found as well.
    validation::ChaincodeDefinitions definitions(store_, info_.database, /*legacy_only=*/false);
    return ReadSnapshotState(
        snapshot_, kHashedStatePair,
        [&](const std::string& name_space, ByteView key, const state::StoredValue& value) -> Result<void> {
          const std::size_t mark = name_space.find(kHashedNamespaceMark);
          if (mark == std::string::npos) {
            return Fail(ErrorCode::kCorrupt, "the snapshot in '{}' has hashes of '{}', which is no collection",
                        snapshot_.folder, name_space);
          }
          const std::string chaincode = name_space.substr(0, mark);
          const std::string collection = name_space.substr(mark + kHashedNamespaceMark.size());
          GRAPEVINE_ASSIGN(const auto& lives, definitions.BlockToLive(chaincode, collection));
          const std::uint64_t written_in = value.version.block;
          if (lives != 0 && lives < std::numeric_limits<std::uint64_t>::max() - written_in) {
            part_.expiring.emplace_back(written_in + lives + 1,
                                        state::ExpiringKey{chaincode, collection, std::string(key), written_in});
          }
          part_.values[chaincode].collections[collection].Set(key, value);
          return Added(2 * key.size());
        });
  }

  Result<void> Added(std::size_t bytes) {
    constexpr std::size_t kOverhead = 64;
    bytes_ += bytes + kOverhead;
    return bytes_ < kWrittenTogether ? Result<void>() : Write();
  }

  Result<void> Write() {
    if (stop_.stop_requested())
      return Fail(ErrorCode::kCancelled, "the snapshot is not taken over: the peer is stopping");
    bytes_ = 0;
    return store_.AddSnapshot(std::exchange(part_, {}));
  }

  const SnapshotSource& snapshot_;
  const SnapshotInfo& info_;
  state::StateStore& store_;
  const std::stop_token& stop_;
  state::SnapshotPart part_;
  std::size_t bytes_ = 0;  // in it, about
};

}  // namespace

Result<void> ImportSnapshot(const SnapshotSource& snapshot, const SnapshotInfo& info, state::StateStore& store,
                            const std::stop_token& stop) {
  return SnapshotImport(snapshot, info, store, stop).Run();
}

}  // namespace grapevine::committer
