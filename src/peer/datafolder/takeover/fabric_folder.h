// The data folder of a stopped Fabric peer (its peer.fileSystemPath), to take over what is in it. It stays as it is:
// its databases are opened as copies, in which the tables, which never change, are symbolic links.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/files.h"
#include "base/result.h"
#include "datafolder/takeover/fabric_private_format.h"
#include "datafolder/takeover/fabric_transient_store.h"
#include "ledger/block.h"
#include "privatestore/sets/missing_set.h"

namespace grapevine::datafolder {

struct FabricLedger {
  std::string channel;
  std::string obstacle;      // why nobody else can go on with it; empty: nothing
  std::uint64_t height = 0;  // the height of its block files; 0 if they cannot be read
  bool is_leaving = false;   // the peer deletes it when it starts
  // The private store has committed the blocks below this height. It exceeds `height` after a reset or rollback, and
  // after a stop between the two writes of a commit.
  std::uint64_t private_height = 0;
  bool is_paused = false;
  std::vector<privatestore::SetPlace> missing_sets{};  // The peer has a right to these sets, and lacks them.
};

// Keeps the Fabric peer from starting while it lives. All calls block on the disk; one thread.
class FabricFolder {
 public:
  // `scratch`: an empty folder for the copies, which take a few megabytes. `files`
  // must outlive this. kInvalid if `folder` is no Fabric peer's, kUnavailable while its peer runs.
  static base::Result<std::unique_ptr<FabricFolder>> Open(base::FileSystem& files, std::string folder,
                                                          const std::string& scratch);
  // Opens the folder without the lock and without uncommitted private data, while its peer may be running. The copies
  // are of one moment. Reads fail with kIo once the peer has removed a table that they need: open the folder again.
  static base::Result<std::unique_ptr<FabricFolder>> OpenRunning(base::FileSystem& files, std::string folder,
                                                                 const std::string& scratch);
  // Returns whether the peer has any channel, also one that it is joining or leaving. It reads only their list.
  static base::Result<bool> HasChannels(base::FileSystem& files, std::string folder, const std::string& scratch);
  ~FabricFolder();
  FabricFolder(const FabricFolder&) = delete;
  FabricFolder& operator=(const FabricFolder&) = delete;

  const std::string& folder() const { return folder_; }
  base::FileSystem& files() const { return files_; }
  // Returns the copy of `pvtdataStore`.
  const base::KeyValueIndex& private_store() const { return *private_data_; }
  // Returns a copy of `stateLeveldb`, which the first call makes, or null if the peer has none.
  base::Result<const base::KeyValueIndex*> OpenState() const;
  // Returns the names of the channels that the peer is neither joining nor leaving, sorted.
  base::Result<std::vector<std::string>> Channels() const;
  // Returns the ledgers of the channels that the peer has joined, sorted.
  base::Result<std::vector<FabricLedger>> Ledgers() const;
  // Visits the private sets from `first_block` on, in the order of blocks and transactions. An error of `visit` ends
  // it.
  base::Result<void> ForEachPrivateSet(const std::string& channel,
                                       const std::function<base::Result<void>(const FabricPrivateSet&)>& visit,
                                       std::uint64_t first_block = 0) const;
  // Returns the serialised kvrwset.KVRWSet of one committed set; nothing if neither the private store nor the transient
  // store has it.
  base::Result<std::optional<std::string>> FindPrivateSet(const std::string& channel,
                                                          const privatestore::SetPlace& place) const;
  // Returns the blocks of the pending snapshot requests. kNotFound if the peer has dropped its database of them.
  base::Result<std::set<std::uint64_t>> SnapshotRequests(const std::string& channel) const;
  // Visits the private sets of transactions that the peer has not committed.
  base::Result<void> ForEachUncommittedSet(const std::string& channel, const VisitPushedSet& visit) const;
  // Visits the uncommitted sets that a Grapevine peer has put into the transient store.
  base::Result<void> ForEachMirroredSet(const std::string& channel, const VisitPushedSet& visit) const;
  // Returns the folder of a channel's block files.
  std::string BlocksOf(const std::string& channel) const { return folder_ + "/ledgersData/chains/chains/" + channel; }
  // Copies installed chaincode packages that are not in the folder `to` yet. Their names.
  base::Result<std::vector<std::string>> CopyPackages(const std::string& to) const;

 private:
  FabricFolder(base::FileSystem& files, std::string folder, std::string scratch, int lock)
      : files_(files), folder_(std::move(folder)), scratch_(std::move(scratch)), lock_(lock) {}
  base::Result<std::unique_ptr<base::KeyValueIndex>> OpenCopy(const std::string& name) const;
  base::Result<void> CopyDatabase(const std::string& from, const std::string& to) const;
  std::string ObstacleOf(const std::string& channel, base::ByteView metadata) const;

  base::FileSystem& files_;
  const std::string folder_;
  const std::string scratch_;
  const int lock_;  // descriptor of the file that a running peer locks; negative after OpenRunning
  std::unique_ptr<base::KeyValueIndex> ledgers_;
  std::unique_ptr<base::KeyValueIndex> private_data_;
  std::unique_ptr<base::KeyValueIndex> uncommitted_;  // null: the peer has no transient store
  std::unique_ptr<base::KeyValueIndex> bookkeeper_;   // null after a reset, rollback or rebuild-dbs
  mutable std::unique_ptr<base::KeyValueIndex> state_;
};

// Returns the height of the block files in a channel's folder, or 0 if they cannot be read. Blocks on the disk.
std::uint64_t HeightOfFabricBlocks(base::FileSystem& files, const std::string& folder);
// Visits the blocks of a file until `visit` returns false. The last one may be incomplete, since the peer may be
// writing. Blocks on the disk.
base::Result<void> VisitFabricBlocks(base::FileSystem& files, const std::string& path,
                                     const std::function<bool(const ledger::BlockView&)>& visit);
// Returns the id of the last valid transaction of a channel in the data folder `folder`, or an empty text if its blocks
// have none. Blocks on the disk.
base::Result<std::string> LastFabricTransaction(base::FileSystem& files, const std::string& folder,
                                                const std::string& channel);

// These two change the folder of a Fabric peer that does not run. They block on the disk.

// Adds a channel that the peer does not have, as if it had just joined it by this serialised common.Block number 0.
// kInvalid if later blocks of that channel are in its folder.
base::Result<void> JoinFabricPeer(base::FileSystem& files, const std::string& folder, const std::string& channel,
                                  base::ByteView genesis);
// Has the peer delete the channel when it starts, as after `peer node unjoin`. False: it does not have the channel.
base::Result<bool> UnjoinFabricPeer(const std::string& folder, const std::string& channel);

}  // namespace grapevine::datafolder
