// What the endorsements of a peer share. Internal to the library.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "base/job_sequence.h"
#include "endorsement/endorser.h"
#include "endorsement/endorser_metrics.h"
#include "endorsement/known_chaincodes.h"
#include "endorsement/known_creators.h"
#include "endorsement/package_indexes.h"
#include "endorsement/searches.h"
#include "endorsement/simulation.h"
#include "endorsement/value_cache.h"

namespace grapevine::endorsement {

struct Execution;

// What the endorser remembers of one channel.
struct ChannelCaches {
  // Returns null if nothing is known.
  KnownChaincodePtr FindChaincode(const std::string& name) const {
    const auto found = chaincodes.find(name);
    return found == chaincodes.end() ? nullptr : found->second;
  }

  KnownCreators creators;
  std::map<std::string, KnownChaincodePtr> chaincodes;  // by name; at most as many as the channel defines
};

// Outlives them.
struct EndorserContext {
  // An endorser that only answers queries has `crypto`, and nothing of what follows it.
  struct Parts {
    msp::MspPtr msp;
    base::Bytes identity;
    msp::MessageCrypto* crypto = nullptr;
    msp::Signer sign{};
    chaincode::Chaincodes* chaincodes = nullptr;
    chaincode::InstalledPackages* packages = nullptr;
    PrivateSetSink* private_sets = nullptr;
    base::Workers* signing_workers = nullptr;
    decltype(EndorserParts::find_indexes) find_indexes{};
  };

  base::Environment environment;
  Parts parts;
  EndorserConfig config;
  committer::ChannelViews& channels;
  EndorserMetrics metrics{environment.metrics};
  // Endorsements change these, and only read the rest.
  committer::PerChannel<committer::ChannelView, ChannelCaches> caches{
      channels, [](const auto&, const auto&) { return std::make_unique<ChannelCaches>(); }, nullptr};
  mutable KnownIndexes indexes{};
  mutable ValueCache values{config.database == state::StateDatabase::kCouchDb ? config.cache_bytes : 0};
  mutable Searches searches{config.max_searches};
  mutable Searches reads{config.max_reads};
  mutable Searches collection_scans{1};  // A collection without an index takes long to read, and tens of megabytes.
  mutable std::set<std::string> told_of_index{};  // the chaincodes whose missing index the log has named
  std::map<std::string, SystemChaincode*> system_chaincodes{};
  mutable std::map<std::string, base::LogLimit> scan_warnings{};           // by chaincode
  mutable std::unordered_map<std::string_view, ProposalRun*> executing{};  // by transaction id, which the run owns

  bool executes() const { return parts.chaincodes != nullptr; }
  std::shared_ptr<const chaincode::PackageList> installed() const {
    return executes() ? parts.packages->list() : std::make_shared<const chaincode::PackageList>();
  }
};

// A stored block that changes collections, and that the state of a simulation lacks.
struct CollectionChange {
  std::string channel;
  std::string chaincode;  // It is empty if any chaincode may be concerned.
};

// What a transaction does in one channel. Chaincodes that call each other share it.
struct Scope {
  Scope(base::Workers& workers, msp::ChannelConfigPtr of, std::shared_ptr<Simulation> in)
      : config(std::move(of)), simulation(std::move(in)), jobs(workers, base::WorkKind::kQuery) {}

  const msp::ChannelConfigPtr config;
  std::vector<msp::IdentityPtr> signers;  // the proposal's signers under this configuration
  const std::shared_ptr<Simulation> simulation;
  base::JobSequence jobs;             // the jobs that use it
  std::shared_ptr<Execution> record;  // null unless the endorser has an observer; used on the executor
  std::shared_ptr<Scope> caller;      // the scope of the calling chaincode, if that runs in another channel
  std::string unavailable;            // why the proposal gets UNAVAILABLE; empty if it does not
  std::weak_ptr<AdmittedCall> call;   // empty without admission control, and in the scope of a called chaincode
  std::uint64_t collections_height =
      0;  // committer::ChannelView::collections_height of all chaincodes when the scope began
  std::optional<CollectionChange> missed_change;  // The proposal must be executed again after this change.
  std::optional<base::Error> short_query;  // The proposal fails with this error, even if its chaincode ignores it.
  bool lacks_memory = false;               // Writes or reads were not kept, so the execution must be discarded.

  // Returns the call for which the transaction runs; null if there is none. Call it on the executor.
  std::shared_ptr<AdmittedCall> FindCall() const { return caller != nullptr ? caller->FindCall() : call.lock(); }

  // Makes the proposal end with UNAVAILABLE, even if a chaincode ignores the error that it gets. Call it on the
  // executor.
  void SetUnavailable(const std::string& reason) { root().unavailable = reason; }
  // Returns the scope of the chaincode that the client has invoked.
  Scope& root() { return caller != nullptr ? caller->root() : *this; }
};

}  // namespace grapevine::endorsement
