// Endorses transactions: checks proposals, runs chaincodes on the state, and signs what came of it
// (docs/protocol/endorsement.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/bytes.h"
#include "base/environment.h"
#include "base/transport.h"
#include "chaincode/chaincodes.h"
#include "chaincode/installed_packages.h"
#include "endorsement/channel.h"
#include "endorsement/collections.h"
#include "endorsement/private_set_sink.h"
#include "endorsement/system_chaincode.h"
#include "msp/message_crypto.h"
#include "msp/msp.h"
#include "msp/signer.h"
#include "state/block_step.h"

namespace grapevine::endorsement {

struct EndorserContext;
class ExecutionObserver;
class ProposalRun;

// The system chaincodes that answer. A call of one that is disabled fails like that of a chaincode that cannot start.
struct EnabledSystemChaincodes {
  bool lifecycle = true;
  bool cscc = true;
  bool lscc = true;
  bool qscc = true;
  bool state = true;
};

struct EndorserConfig {
  base::Duration time_window = std::chrono::minutes(15);  // around now, for the timestamps of proposals; zero: any
  // Rows of a query. It changes what is signed: all endorsers of a channel should have the same.
  std::size_t total_query_limit = 10'000;
  // What the peers of the channels have: it decides which queries there are.
  state::StateDatabase database = state::StateDatabase::kLevelDb;
  ImplicitCollections implicit_collections;
  bool refuses_expired = true;  // whether proposals of clients with expired certificates are refused
  // The settings of Fabric's peers with CouchDB that change what they answer: the rows that they fetch at a time, and
  // the size of their cache (docs/chaincode.md#rich-queries).
  std::size_t internal_query_limit = 1000;
  std::size_t cache_bytes = std::size_t{64} << 20;
  std::size_t max_answer_bytes = std::size_t{100} << 20;  // an answer to a chaincode; the stream takes no larger one
  ExecutionObserver* observer = nullptr;                  // borrowed; only a development network has one
  EnabledSystemChaincodes system_chaincodes{};
  bool answers_history = true;  // whether chaincodes and `_state` may read the history of a key
};

// Borrowed; must outlive the endorser.
struct EndorserParts {
  msp::MspPtr msp;       // the peer's own organisation
  base::Bytes identity;  // the peer's serialised identity
  msp::Signer sign;      // signs with that identity
  chaincode::Chaincodes& chaincodes;
  chaincode::InstalledPackages& packages;
  PrivateSetSink& private_sets;
  // Signatures that take long, as a token's do, are made by these workers; null: by the job that ends the simulation.
  base::Workers* signing_workers = nullptr;
};

// What an endorser needs that runs no chaincodes of applications.
struct QueryParts {
  msp::MspPtr msp;             // the peer's own organisation
  base::Bytes identity;        // the peer's serialised identity
  msp::MessageCrypto& crypto;  // signs; borrowed
};

// Every proposal comes here. One executor.
class Endorser {
 public:
  Endorser(const base::Environment& environment, EndorserParts parts, EndorserConfig config = {});
  // Makes an endorser that answers queries of system chaincodes only, and all else with UNIMPLEMENTED.
  Endorser(const base::Environment& environment, const EndorserConfig& config, QueryParts parts);
  ~Endorser();
  Endorser(const Endorser&) = delete;
  Endorser& operator=(const Endorser&) = delete;

  // Starts endorsing on a channel, which is borrowed until RemoveChannel or destruction.
  void AddChannel(const std::string& name, Channel& channel);
  // Proposals for it are answered with UNAVAILABLE, also those under way.
  void RemoveChannel(const std::string& name);
  // Lets `chaincode` answer under a system chaincode's name. It is borrowed until RemoveSystemChaincode.
  void AddSystemChaincode(const std::string& name, SystemChaincode& chaincode);
  void RemoveSystemChaincode(const std::string& name);
  // Lets proposals to these chaincodes name a channel, whether or not transactions are endorsed in it. `channel` is
  // borrowed until the next call for its name; null ends the proposals that are under way there with UNAVAILABLE.
  void SetQueriedChannel(const std::string& name, Channel* channel);

  // `signed_proposal` is a serialised protos.SignedProposal. `done` gets what /protos.Endorser/ProcessProposal answers,
  // once and as an event of its own. Destroying the handle gives the proposal up.
  base::Handle Process(base::Bytes signed_proposal, std::move_only_function<void(base::UnaryResult)> done);
  // Like Process, for a caller that needs only the chaincode's response. The answer may lack the endorsement, and its
  // payload is of no use.
  base::Handle Evaluate(base::Bytes signed_proposal, std::move_only_function<void(base::UnaryResult)> done);

  // The result expires when the endorser is destroyed.
  std::weak_ptr<const bool> Watch() const { return lifetime_.Watch(); }

 private:
  void Leave(const std::string& channel);
  base::Handle Start(base::Bytes signed_proposal, bool is_evaluation,
                     std::move_only_function<void(base::UnaryResult)> done);

  std::unique_ptr<EndorserContext> context_;
  std::uint64_t next_id_ = 0;
  std::map<std::uint64_t, std::unique_ptr<ProposalRun>> runs_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::endorsement
