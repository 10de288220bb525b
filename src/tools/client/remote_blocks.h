// The one reader of the blocks of a remote peer or orderer, Grapevine's or Fabric's. It sends nothing but requests to
// Deliver and queries of `qscc` and `cscc`.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "client/peer_client.h"
#include "ledger/block.h"

namespace grapevine::tools {

struct RemoteChainInfo {
  std::uint64_t height = 0;
  ledger::BlockHashes newest;
};

struct RemoteRange {
  std::uint64_t first = 0;
  std::uint64_t last = 0;          // It is included.
  bool with_private_data = false;  // A peer adds what it has of the collections that the user is a member of.
  bool waits = false;              // Blocks that do not exist yet are waited for, without a time limit.
};

struct RemoteBlock {
  base::Bytes bytes;       // a serialised common.Block; a peer's block has its validation codes
  ledger::BlockView view;  // borrows from `bytes`
  // Each is a serialised rwset.TxPvtReadWriteSet, by the index of its transaction. No hash has been checked.
  std::map<std::uint64_t, base::Bytes> private_data{};
};

// Borrows the connection and the user, and is used on their thread. Calls block while they run the waiter's loop.
// Errors: kNotFound for a channel or a block that the server lacks, also one before its snapshot; kDenied if the user
// may not read blocks; kUnavailable if the connection or the service has ended; and those of the Waiter.
class RemoteBlocks {
 public:
  // Returns false to end the reading, or an error for ReadRange to return. It runs outside the loop's events, so it may
  // call the peer.
  using Visitor = std::function<base::Result<bool>(const RemoteBlock& block)>;

  RemoteBlocks(PeerClient& peer, std::string channel)
      : peer_(&peer), connection_(peer.connection()), user_(peer.user()), channel_(std::move(channel)) {}
  RemoteBlocks(ClientConnection& orderer, const ClientUser& user, std::string channel)
      : connection_(orderer), user_(user), channel_(std::move(channel)) {}

  base::Result<RemoteChainInfo> ReadInfo() const;
  // Returns the number of the oldest block. It is above 0 at a server that began with a snapshot or a later block.
  base::Result<std::uint64_t> FindFirstBlock() const;
  base::Result<RemoteBlock> Read(std::uint64_t number) const;
  // Returns the newest configuration block.
  base::Result<RemoteBlock> ReadConfig() const;
  // Passes each block to `visit`, oldest first. It reads only a few megabytes ahead, however long the range is.
  base::Result<void> ReadRange(const RemoteRange& range, const Visitor& visit) const;
  // Asks a peer in one round trip for up to `size` of `numbers`, from `newest` back, and sets `size` for the next
  // batch. Returns the serialised blocks or filtered blocks that have arrived, and reports no failure.
  std::vector<base::Bytes> ReadBatch(const std::set<std::uint64_t>& numbers, std::uint64_t newest, bool is_filtered,
                                     std::size_t& size) const;

 private:
  class Stream;

  const char* method() const;
  base::Result<RemoteBlock> ReadEnd(bool is_newest) const;
  base::Error ExplainMissing(std::uint64_t number, base::Error refusal) const;

  PeerClient* peer_ = nullptr;  // It is null at an orderer.
  ClientConnection& connection_;
  const ClientUser& user_;
  const std::string channel_;
};

// Returns the names in order. kNotFound if there is none.
base::Result<std::vector<std::string>> ListPeerChannels(PeerClient& peer);

// Returns the first block that a peer names when `qscc` refuses an earlier one, or 0 for any other error.
std::uint64_t FirstBlockInRefusal(const base::Error& error);

}  // namespace grapevine::tools
