#include "committer/snapshot_writer.h"

#include <cstdint>
#include <deque>
#include <map>
#include <utility>
#include <vector>

#include "committer/collection_history.h"
#include "committer/snapshot_files.h"
#include "committer/snapshot_state_writer.h"
#include "committer/text_order.h"
#include "ledger/block.h"
#include "ledger/block_index.h"
#include "ledger/varint.h"
#include "query/value.h"
#include "state/state_keys.h"

namespace grapevine::committer {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr ByteView kHashedMark = "$$h";  // in namespaces of hashed keys, and in no chaincode's name

Result<void> FinishCounted(SnapshotPairWriter& pair, std::uint64_t count, std::map<std::string, std::string>& hashes) {
  std::string metadata;
  ledger::AppendVarint(metadata, count);
  return pair.Finish(metadata, hashes);
}

// Ids of the blocks before those of the ledger.
class EarlierIds {
 public:
  explicit EarlierIds(const state::StateStore& store) : store_(store) {}

  // Writes the ids that precede `end` in the order of the file, or all remaining ids if `end` is null. `end` itself is
  // left out.
  Result<void> Take(const ByteView* end, SnapshotPairWriter& pair) {
    for (;;) {
      if (next_.empty()) {
        GRAPEVINE_TRY(Read());
        if (next_.empty()) return {};
      }
      const std::string& id = next_.front();
      if (end != nullptr && std::pair(end->size(), *end) < std::pair(id.size(), ByteView(id))) return {};
      if (end == nullptr || id != *end) {
        GRAPEVINE_TRY(pair.Add(id));
      }
      next_.pop_front();
    }
  }

 private:
  static constexpr std::size_t kReadTogether = 10'000;

  Result<void> Read() {
    if (read_all_) return {};
    auto read = store_.ScanSnapshotIds(last_, [&](ByteView id) {
      next_.emplace_back(id);
      return next_.size() < kReadTogether;
    });
    read_all_ = next_.size() < kReadTogether;
    if (!next_.empty()) last_ = next_.back();
    return read;
  }

  const state::StateStore& store_;
  std::deque<std::string> next_;
  std::string last_;
  bool read_all_ = false;
};

class SnapshotWriter {
 public:
  SnapshotWriter(base::FileSystem& files, const std::string& folder, const std::stop_token& stop)
      : files_(files), folder_(folder), stop_(stop) {}

  // CouchDB's rules need several scans, so `store` must not change meanwhile.
  Result<state::Savepoint> WriteState(const state::StateStore& store, state::StateDatabase database,
                                      std::map<std::string, std::string>& hashes) {
    StatePairWriter public_state(files_, folder_, kPublicStatePair);
    StatePairWriter hashed_state(files_, folder_, kHashedStatePair);
    std::vector<std::string> unwritten;  // These namespaces of hashes are text in CouchDB, and so have another order.
    Result<void> written;
    auto savepoint = store.ScanAll([&](ByteView name_space, ByteView key, const state::StoredValue& value) {
      const bool is_hashed = name_space.find(kHashedMark) != ByteView::npos;
      if (database != state::StateDatabase::kCouchDb) {
        return GoesOn(written, (is_hashed ? hashed_state : public_state).Add(name_space, key, value));
      }
      if (is_hashed) {
        if (unwritten.empty() || unwritten.back() != name_space) unwritten.emplace_back(name_space);
        return GoesOn(written, {});
      }
      // A Fabric peer takes the values from CouchDB, which keeps what JSON says and not its bytes.
      const state::StoredValue rebuilt{
          .version = value.version, .value = query::Rewrite(value.value), .metadata = value.metadata};
      return GoesOn(written, public_state.Add(name_space, key, rebuilt));
    });
    GRAPEVINE_TRY(written);
    if (!savepoint) return savepoint;
    for (const std::string& name_space : unwritten) {
      GRAPEVINE_TRY(ScanInTextOrder(store, name_space, [&](ByteView key, const state::StoredValue& value) {
        GoesOn(written, hashed_state.Add(name_space, key, value));
        return written;
      }));
    }
    GRAPEVINE_TRY(public_state.Finish(hashes));
    GRAPEVINE_TRY(hashed_state.Finish(hashes));
    return savepoint;
  }

  Result<state::Savepoint> WriteState(const ValidatedBlocks& blocks, state::StateDatabase database,
                                      std::map<std::string, std::string>& hashes) {
    if (database != state::StateDatabase::kCouchDb) return WriteState(*blocks.state(), database, hashes);
    GRAPEVINE_ASSIGN(const auto& moment, blocks.AtOneMoment());
    return WriteState(*moment.state(), database, hashes);
  }

  Result<void> WriteIds(const ValidatedBlocks& blocks, std::map<std::string, std::string>& hashes) {
    SnapshotPairWriter pair(files_, folder_, kTransactionIdsPair);
    EarlierIds earlier(*blocks.state());
    Result<void> written;
    const auto scanned = blocks.ScanTransactionIds([&](ByteView id) {
      auto added = earlier.Take(&id, pair);
      if (added) added = pair.Add(id);
      return GoesOn(written, std::move(added));
    });
    if (!scanned) return scanned;
    if (written) written = earlier.Take(nullptr, pair);
    if (!written) return written;
    return FinishCounted(pair, pair.items(), hashes);
  }

  Result<void> WriteCollections(const ValidatedBlocks& blocks, std::map<std::string, std::string>& hashes) {
    CollectionHistory history(blocks);
    GRAPEVINE_ASSIGN(const auto& chaincodes, history.Chaincodes());
    std::vector<state::CollectionPackage> packages;
    for (const std::string& chaincode : chaincodes) {
      GRAPEVINE_ASSIGN(const auto& defined, history.DefinedIn(chaincode));
      for (const std::uint64_t number : defined) {
        GRAPEVINE_ASSIGN(auto&& package, history.PackageBefore(chaincode, number + 1));
        packages.push_back({chaincode, number, std::move(package)});
      }
    }
    return WriteCollections(packages, hashes);
  }

  Result<void> WriteCollections(const std::vector<state::CollectionPackage>& collections,
                                std::map<std::string, std::string>& hashes) {
    std::map<std::string, ByteView> packages;
    for (const state::CollectionPackage& package : collections) {
      if (!package.content.empty()) packages[SnapshotCollectionsKey(package)] = package.content;
    }
    SnapshotPairWriter pair(files_, folder_, kCollectionsPair);
    for (const auto& [key, package] : packages) {
      auto added = pair.Add(key);
      if (added) added = pair.Add(package);
      if (!added) return added;
    }
    return FinishCounted(pair, packages.size(), hashes);
  }

  Result<SnapshotInfo> Finish(SnapshotInfo info) {
    auto written = WriteText(kSignableFile, SignableText(info));
    if (written) written = WriteText(kAdditionalFile, AdditionalText(info));
    if (written) written = files_.SyncFolder(folder_);
    if (!written) return std::unexpected(written.error());
    return info;
  }

 private:
  Result<void> WriteText(const char* name, const std::string& text) {
    GRAPEVINE_ASSIGN(const auto& file, files_.OpenForAppend(folder_ + "/" + name));
    GRAPEVINE_TRY(file->Append(text));
    return file->Sync();
  }

  // Keeps the outcome of a visitor's step, and returns whether the visitor should go on.
  bool GoesOn(Result<void>& outcome, Result<void> step) const {
    outcome = std::move(step);
    if (outcome && stop_.stop_requested()) outcome = Fail(ErrorCode::kCancelled, "the snapshot was given up");
    return outcome.has_value();
  }

  base::FileSystem& files_;
  const std::string& folder_;
  const std::stop_token& stop_;
};

// Returns a block's previous hash. It also works for the last block of the snapshot with which a chain begins.
Result<std::string> PreviousHashOf(const ValidatedBlocks& blocks, std::uint64_t number) {
  if (const SnapshotInfo* beginning = blocks.beginning(); beginning != nullptr && beginning->last_block == number) {
    return beginning->previous_block_hash;
  }
  GRAPEVINE_ASSIGN(const auto& block, blocks.Read(number));
  GRAPEVINE_ASSIGN(const auto& view, ledger::ParseBlock(block));
  return std::string(view.header.previous_hash);
}

}  // namespace

// Peers keep the collections as if all were defined in `lscc`.
std::string SnapshotCollectionsKey(const state::CollectionPackage& package) {
  std::string key("slscc\0", 6);
  key += package.chaincode + "~collection";
  state::AppendNumber(key, ~package.block);
  return key;
}

Result<SnapshotInfo> WriteSnapshot(base::FileSystem& files, const std::string& folder, const std::string& channel,
                                   state::StateDatabase database, const ValidatedBlocks& blocks,
                                   const std::stop_token& stop) {
  if (blocks.state() == nullptr) return Fail(ErrorCode::kUnavailable, "the world state cannot be read at the moment");
  SnapshotWriter writer(files, folder, stop);
  SnapshotInfo info;
  info.channel = channel;
  info.database = database;
  GRAPEVINE_ASSIGN(auto&& savepoint, writer.WriteState(blocks, database, info.files));
  info.last_block = savepoint.block;
  info.last_block_hash = std::move(savepoint.block_hash);
  info.commit_hash = std::move(savepoint.commit_hash);

  const ValidatedBlocks until_then = blocks.Until(info.last_block + 1);
  GRAPEVINE_ASSIGN(info.previous_block_hash, PreviousHashOf(until_then, info.last_block));
  auto written = writer.WriteIds(until_then, info.files);
  if (written) written = writer.WriteCollections(until_then, info.files);
  return written ? writer.Finish(std::move(info)) : std::unexpected(written.error());
}

Result<SnapshotInfo> WriteSnapshotOfState(base::FileSystem& files, const std::string& folder, SnapshotInfo info,
                                          const state::StateStore& store, SnapshotPairWriter& ids,
                                          const std::vector<state::CollectionPackage>& collections,
                                          const std::stop_token& stop) {
  SnapshotWriter writer(files, folder, stop);
  GRAPEVINE_ASSIGN(auto&& savepoint, writer.WriteState(store, state::StateDatabase::kLevelDb, info.files));
  info.last_block = savepoint.block;
  info.last_block_hash = std::move(savepoint.block_hash);
  info.commit_hash = std::move(savepoint.commit_hash);
  auto written = FinishCounted(ids, ids.items(), info.files);
  if (written) written = writer.WriteCollections(collections, info.files);
  return written ? writer.Finish(std::move(info)) : std::unexpected(written.error());
}

}  // namespace grapevine::committer
