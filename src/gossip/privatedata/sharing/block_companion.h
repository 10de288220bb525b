// The private data that goes with blocks to a peer that catches up.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/environment.h"
#include "base/files.h"
#include "comm/comm.h"
#include "committer/state_view.h"
#include "msp/message_crypto.h"
#include "privatestore/store/committed_store.h"

namespace grapevine::privatedata {

// One channel. What is left out, for want of room or of a right to it, the peer asks for by itself. One executor;
// destroying it suppresses what is pending. Everything borrowed must outlive it, the index also the workers' jobs.
class BlockCompanion {
 public:
  // Serialised gossip.PvtDataPayload messages by block, one for each transaction.
  using Payloads = std::map<std::uint64_t, std::vector<base::Bytes>>;
  using Done = std::move_only_function<void(Payloads payloads)>;

  BlockCompanion(base::Environment environment, msp::MessageCrypto& crypto, base::KeyValueIndex& index,
                 committer::GetStateView chain, const std::string& channel);
  ~BlockCompanion();
  BlockCompanion(const BlockCompanion&) = delete;
  BlockCompanion& operator=(const BlockCompanion&) = delete;

  // Finds the private data of blocks `first` up to `end` that the collections admit the requester to, now or when it
  // was committed. The present members count only if the blocks below `stored_height` are validated. `done` runs once,
  // as an event of its own; destroying the handle suppresses it.
  base::Handle Find(const comm::ConnectionInfo& requester, std::uint64_t first, std::uint64_t end,
                    std::size_t max_bytes, Done done, std::uint64_t stored_height = 0);

 private:
  struct Held {
    privatestore::SetPlace place;
    std::string rwset;
    std::vector<std::string> policies;  // a peer must satisfy one of them
  };
  struct Search {
    comm::ConnectionInfo requester;
    Done done;
    std::vector<Held> held;
    std::map<std::string, bool> admits;  // by policy
    base::Handle step;
  };

  static base::Result<std::vector<Held>> Read(const privatestore::CommittedReader& reader, committer::StateView& chain,
                                              std::uint64_t first, std::uint64_t end, std::size_t max_bytes,
                                              std::uint64_t stored_height);
  void CheckAccess(std::uint64_t id);
  void End(std::uint64_t id);

  base::Environment environment_;
  msp::MessageCrypto& crypto_;
  privatestore::CommittedReader reader_;
  committer::GetStateView chain_;
  std::string channel_;
  std::map<std::uint64_t, Search> searches_;
  std::uint64_t next_search_ = 1;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::privatedata
