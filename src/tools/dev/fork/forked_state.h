// Builds the world state of a real channel on the disk, from the blocks and validation codes of one of its peers.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "base/files.h"
#include "client/remote_blocks.h"
#include "committer/snapshot_files.h"
#include "committer/snapshot_info.h"
#include "state/memory_state.h"
#include "state/remembered_state.h"
#include "state/state_store.h"
#include "validation/chain_validator.h"

namespace grapevine::tools {

// Call Apply for all blocks from 0 on, then Finish, then CopyPrivateData for each peer. Its memory does not depend on
// the number of blocks or keys. One thread at a time; all calls block on the disk. After an error it is of no use.
class ForkedState {
 public:
  struct PrivateKeys {
    std::uint64_t live = 0;
    std::uint64_t lacking = 0;  // No delivered value has the hash of these keys.
  };
  using PrivateKeysByCollection = std::map<std::pair<std::string, std::string>, PrivateKeys>;  // chaincode, collection

  // `folder` must be empty, and `files` must outlive the object. The caller removes the folder afterwards.
  static base::Result<std::unique_ptr<ForkedState>> Open(base::FileSystem& files, const std::string& folder,
                                                         std::string channel, state::StateDatabase database);

  // Applies the valid transactions of the next blocks. kInvalid if the outcome differs from a block's commit hash.
  base::Result<void> Apply(const std::vector<RemoteBlock>& blocks);
  // Writes snapshot(), and keeps those private values whose hashes the state has. kCancelled if `stop` asks for it.
  base::Result<PrivateKeysByCollection> Finish(const std::stop_token& stop);
  // Adds the kept values of the collections that admit `organization` to the private data store of a stopped peer, at
  // the versions that they have in the snapshot. `channel` is the name that the peer will have for it.
  base::Result<void> CopyPrivateData(const std::string& organization, const std::string& channel,
                                     base::KeyValueIndex& store) const;

  std::string snapshot() const { return folder_ + "/snapshot"; }

 private:
  ForkedState(base::FileSystem& files, std::string folder, committer::SnapshotInfo info,
              std::unique_ptr<base::KeyValueIndex> index, std::unique_ptr<base::KeyValueIndex> values);
  base::Result<void> WritePending();
  void NoteCollections(const state::BlockChanges& changes);
  base::Result<PrivateKeysByCollection> ProvePrivateValues(const std::stop_token& stop);

  base::FileSystem& files_;
  const std::string folder_;
  committer::SnapshotInfo info_;
  const std::unique_ptr<base::KeyValueIndex> index_;
  const std::unique_ptr<base::KeyValueIndex> values_;  // It has the private data.
  state::StateStore store_{*index_};
  state::RememberedState written_{store_};
  state::MemoryState pending_{written_};
  std::vector<state::BlockChanges> pending_blocks_;  // Only `pending_` has their keys.
  std::size_t pending_bytes_ = 0;                    // This is the size of those blocks.
  validation::ChainValidator validator_;
  committer::SnapshotPairWriter ids_{files_, snapshot(), committer::kTransactionIdsPair};
  std::vector<state::CollectionPackage> collections_;  // oldest first
};

}  // namespace grapevine::tools
