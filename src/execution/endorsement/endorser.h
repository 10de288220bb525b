// The endorser: it checks a proposal, simulates the transaction by running the chaincode against the world state, and
// signs the result (docs/protocol/endorsement.md).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/bytes.h"
#include "base/environment.h"
#include "base/settings.h"
#include "base/transport.h"
#include "chaincode/chaincodes.h"
#include "chaincode/config.h"
#include "chaincode/installed_packages.h"
#include "committer/channel_view.h"
#include "endorsement/collections.h"
#include "endorsement/package_indexes.h"
#include "endorsement/private_set_sink.h"
#include "endorsement/purpose.h"
#include "endorsement/system_chaincode.h"
#include "msp/message_crypto.h"
#include "msp/msp.h"
#include "msp/signer.h"
#include "state/block_step.h"

namespace grapevine::endorsement {

class AdmittedCall;
struct EndorserContext;
class ExecutionObserver;
class ProposalRun;

struct EndorserConfig {
  chaincode::ChaincodeConfig keys{};
  // A proposal's timestamp may differ from this peer's clock by at most this much. Zero disables the check.
  base::Duration time_window = base::kDefaultTimeWindow;
  // This is the kind of state database that the channel's peers use. It decides which queries are supported.
  state::StateDatabase database = state::StateDatabase::kLevelDb;
  ImplicitCollections implicit_collections;
  bool refuses_expired = true;  // whether proposals of clients with expired certificates are refused
  // The size of the cache of a Fabric peer with CouchDB affects its answers (docs/develop/rich-queries.md).
  std::size_t cache_bytes = std::min<std::uint64_t>(keys.cache_megabytes, 1U << 30) << 20;
  // This limits an answer to a chaincode, because its stream accepts no larger message.
  std::size_t max_answer_bytes = std::size_t{100} << 20;
  ExecutionObserver* observer = nullptr;  // borrowed; only a development network has one
  chaincode::SystemChaincodeKeys system_chaincodes{};
  bool answers_history = true;   // whether chaincodes and `_state` may read the history of a key
  std::size_t max_searches = 4;  // jobs of rich queries that run at a time
  std::size_t max_reads = 0;     // jobs of other reads that run at a time; 0: as many as the workers take
};

// The components that the endorser uses. The references are borrowed and must outlive it.
struct EndorserParts {
  msp::MspPtr msp;       // the peer's local MSP
  base::Bytes identity;  // the peer's serialised identity
  msp::Signer sign;      // signs with that identity
  chaincode::Chaincodes& chaincodes;
  chaincode::InstalledPackages& packages;
  PrivateSetSink& private_sets;
  committer::ChannelViews& channels;
  // These workers make signatures that take long, such as those of an HSM. If it is null, the job that finishes the
  // simulation also signs.
  base::Workers* signing_workers = nullptr;
  // This optional function provides the results of Endorser::FindIndexes.
  std::function<std::shared_ptr<const PackageIndexes>(const std::string& channel, const std::string& chaincode)>
      find_indexes{};
};

// The components of an endorser that runs only system chaincodes.
struct QueryParts {
  msp::MspPtr msp;                    // the peer's local MSP
  base::Bytes identity;               // the peer's serialised identity
  msp::MessageCrypto& crypto;         // signs; borrowed
  committer::ChannelViews& channels;  // borrowed
};

// Handles all proposals of a peer. Its owner registers system chaincodes with AddSystemChaincode, and passes each
// proposal to Process or Start. Errors are part of the answer, as a gRPC status or as the response's status. When a
// channel closes, its proposals in progress end with UNAVAILABLE.
//
// An execution that a chaincode has begun goes on without its caller, until it ends or times out, because a failed read
// can end the chaincode's process. A repeated proposal waits for that end, and is then executed anew.
//
// Use it on one executor. Destroying it abandons the proposals in progress without calling their callbacks.
class Endorser {
 public:
  Endorser(const base::Environment& environment, EndorserParts parts, EndorserConfig config = {});
  // Makes an endorser that answers only queries of system chaincodes, and everything else with UNIMPLEMENTED.
  Endorser(const base::Environment& environment, const EndorserConfig& config, QueryParts parts);
  ~Endorser();
  Endorser(const Endorser&) = delete;
  Endorser& operator=(const Endorser&) = delete;

  // Lets `chaincode` answer under a system chaincode's name. It is borrowed until RemoveSystemChaincode.
  void AddSystemChaincode(const std::string& name, SystemChaincode& chaincode);
  void RemoveSystemChaincode(const std::string& name);

  // Endorses a serialised protos.SignedProposal. `done` runs once, in a later event, with the answer of
  // /protos.Endorser/ProcessProposal. Destroying the handle suppresses it.
  base::Handle Process(base::Bytes signed_proposal, std::move_only_function<void(base::UnaryResult)> done);

  // Works like Process, in the turns that the peer's admission control gives to `call`, which may be empty. A caller
  // that is not told when its client leaves passes `is_cancelled`, which is used while the handle lives.
  base::Handle Start(base::Bytes signed_proposal, Purpose purpose, std::weak_ptr<AdmittedCall> call,
                     std::move_only_function<void(base::UnaryResult)> done, std::function<bool()> is_cancelled = {});

  // Returns the indexes of the package that runs a chaincode, for queries that no chaincode makes. The result is null
  // if the peer keeps no indexes for that chaincode.
  std::shared_ptr<const PackageIndexes> FindIndexes(const std::string& channel, const std::string& chaincode) const;

 private:
  base::Handle WatchChannels();

  std::unique_ptr<EndorserContext> context_;
  std::uint64_t next_id_ = 0;
  std::map<std::uint64_t, std::unique_ptr<ProposalRun>> runs_;
  base::Handle closed_ = WatchChannels();
  base::Lifetime lifetime_;
};

}  // namespace grapevine::endorsement
