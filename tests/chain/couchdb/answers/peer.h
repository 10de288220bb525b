// A node with `stateDatabase: CouchDB` in virtual time: the product's endorser, ledger and committer, with one
// chaincode on the channel "mychannel" of two organisations.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "couchdb/answers/stub.h"
#include "endorsement/endorser.h"

namespace grapevine::couchdb_answers {

struct Collection {
  std::string name;
  std::uint64_t block_to_live = 0;
};

struct Deployment {
  std::string name;
  std::map<std::string, std::string> files = {};  // the package's, by path: META-INF/...
  std::vector<Collection> collections = {};       // the node's organisation is a member
};

// What the endorser answers to a proposal.
struct Endorsed {
  int status = 0;
  std::string message;
  std::string payload;
  std::string results;        // serialised rwset.TxReadWriteSet
  std::string private_sets;   // serialised rwset.TxPvtReadWriteSet
  std::uint64_t refusal = 0;  // endorsement::kRefusalField
};

// Throws if the node does not do what every peer would.
class Peer {
 public:
  explicit Peer(const Deployment& deployment, const endorsement::EndorserConfig& config = {});
  ~Peer();
  Peer(const Peer&) = delete;
  Peer& operator=(const Peer&) = delete;

  Endorsed Endorse(const Chaincode& chaincode, const Arguments& arguments);
  // Commits the transactions as one block, with endorsements by both organisations. It gets the number `block` if the
  // chain has not passed that.
  void Commit(const std::vector<Endorsed>& transactions, std::uint64_t block = 0);
  // Replaces the endorser by a new one, which remembers nothing.
  void Restart();
  // Writes a snapshot, and returns its file public_state.data.
  std::string SnapshotOfPublicState();
  // Returns the keys in the stored index on these columns, in its order. Throws if there is no such index.
  std::vector<std::string> KeysOfIndex(const std::vector<std::string>& columns);
  // The warnings and errors of the log.
  const std::vector<std::string>& log() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace grapevine::couchdb_answers
