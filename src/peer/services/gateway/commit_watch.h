// Keeps track of the clients that wait for transactions of a channel. Internal to the library.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <unordered_map>

#include "base/environment.h"
#include "committer/channel_view.h"
#include "services/done.h"
#include "services/gateway/outcome_reader.h"

namespace grapevine::services {

// A transaction is first searched for in the block index. Then each new block is looked through once for all waiting
// clients. If there are more new blocks than clients, their transactions are searched for again instead. One executor.
class CommitWatch {
 public:
  // `channel` and `outcomes` are borrowed and must outlive this object.
  CommitWatch(committer::ChannelView& channel, OutcomeReader& outcomes) : channel_(channel), outcomes_(outcomes) {}

  // `done` runs as soon as a validated block has the transaction, as an event of its own; of several the first counts.
  // Destroying the handle suppresses it. An error if blocks cannot be read.
  base::Handle Wait(const std::string& transaction, Done<Commit> done);
  // Reports a block that is not validated yet. It is held only while clients wait.
  void BlockStored(std::uint64_t number, const base::Bytes& block);

 private:
  struct Waiter {
    Done<Commit> done;
    base::Handle search{};      // looks for an earlier block that has it
    bool has_searched = false;  // in vain
  };
  using Waiters = std::map<std::uint64_t, Waiter>;

  void Search(const std::string& transaction, std::uint64_t id);
  bool SearchInsteadOfReading();
  void Continue();
  void LookThrough(const BlockOutcome& outcome);
  void Tell(const std::string& transaction, std::uint64_t id, const base::Result<Commit>& commit);
  void TellAll(const base::Error& error);
  void Forget(const std::string& transaction, std::uint64_t id);

  committer::ChannelView& channel_;
  OutcomeReader& outcomes_;
  std::uint64_t next_id_ = 0;
  std::unordered_map<std::string, Waiters> waiting_;  // by transaction
  // These are in use while any client waits.
  std::uint64_t next_block_ = 0;
  base::Handle growth_;
  bool reading_ = false;
  base::Handle read_;
};

}  // namespace grapevine::services
