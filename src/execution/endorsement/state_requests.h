// What a running chaincode asks about the state, answered within a simulation. Internal to the library.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "chaincode/chaincode_stream.h"
#include "endorsement/collections.h"
#include "endorsement/endorser.h"
#include "endorsement/package_indexes.h"
#include "endorsement/private_set_sink.h"
#include "endorsement/simulation.h"
#include "endorsement/state_queries.h"
#include "endorsement/value_cache.h"
#include "msp/channel_config.h"
#include "msp/policy.h"
#include "peer/chaincode_shim.pb.h"

namespace grapevine::endorsement {

struct QueryReport;

// The chaincode that makes the requests.
struct Caller {
  std::string chaincode;
  bool is_init = false;
  std::shared_ptr<const PackageIndexes> indexes;  // null: there are no rich queries
  msp::ChannelConfigPtr config;                   // the channel in which it runs
  std::vector<msp::IdentityPtr> signers;          // the proposal's signers under that configuration
};

// Returns the collection over which the request begins a range query or a rich query; empty if it does not.
base::ByteView QueriedCollection(const chaincode::Request& request);

// Answers the requests of one invocation. One thread at a time; calls may block on the disk.
class StateRequests {
 public:
  StateRequests(std::shared_ptr<Simulation> simulation, Caller caller, const EndorserConfig& config)
      : simulation_(std::move(simulation)),
        caller_(std::move(caller)),
        collections_(*simulation_, *caller_.config, caller_.chaincode),
        database_(config.database),
        max_answer_bytes_(config.max_answer_bytes),
        answers_history_(config.answers_history),
        accepts_short_histories_(config.keys.accepts_short_histories),
        queries_(config.keys.total_query_limit, config.max_answer_bytes) {}

  // The payload of the response, or what the chaincode gets as an error. Nothing: queries may take several jobs, and
  // Continue does the next one. A request that begins a rich query fills in the optional `report`.
  base::Result<QueryAnswer> Answer(const chaincode::Request& request,
                                   const std::shared_ptr<QueryReport>& report = nullptr);
  base::Result<QueryAnswer> Continue() { return queries_.Continue(); }

  // The executor uses these between the jobs.
  const std::string& chaincode() const { return caller_.chaincode; }
  // Whether answering may mean work on a rich query.
  bool IsSearch(const chaincode::Request& request) const;
  // Returns whether Continue would read a whole collection.
  bool IsAboutToScan() const { return queries_.IsAboutToScan(); }
  // Returns whether the executor may call Answer in a base::ReadAttempt, which ends sooner than a worker has begun.
  bool IsQuick(const chaincode::Request& request) const;
  // What the peer's cache says about the keys of the next request, and afterwards what has changed.
  CachedForms& forms() { return forms_; }
  // Returns the set that last wrote a private key, if the last request has failed because that key's value is not here.
  // Such a request may be repeated.
  std::optional<NeededSets> TakeMissedSet() { return std::exchange(missed_set_, std::nullopt); }
  StateQueries& queries() { return queries_; }
  Collections& collections() { return collections_; }

 private:
  using Response = base::Result<std::string>;

  // An empty `collection` means the public state.
  Response Get(base::ByteView collection, base::ByteView key);
  Response GetPrivate(const std::string& collection, base::ByteView key);
  base::Result<void> Put(base::ByteView collection, base::ByteView key, base::ByteView value);
  Response GetMultiple(const protos::GetStateMultiple& request);
  Response GetHash(const protos::GetState& request);
  Response GetMetadata(const protos::GetStateMetadata& request);
  base::Result<QueryAnswer> GetRange(const protos::GetStateByRange& request);
  base::Result<QueryAnswer> GetQueryResult(const protos::GetQueryResult& request,
                                           const std::shared_ptr<QueryReport>& report);
  base::Result<QueryAnswer> GetHistory(const protos::GetHistoryForKey& request);
  base::Result<void> Purge(const protos::DelState& request);
  base::Result<void> PutMetadata(const protos::PutStateMetadata& request);
  Response WriteBatch(const protos::WriteBatchState& batch);
  base::Result<void> WriteOne(const protos::WriteBatchState::Record& record);

  // What each request for a collection begins with.
  base::Result<void> BeginRead(const std::string& collection);
  base::Result<void> BeginPrivateQuery(const std::string& collection);
  base::Result<void> BeginWrite(const std::string& collection);
  base::Result<void> CheckMetadata() const;
  std::span<const query::Index> IndexesOf(const std::string& collection) const;
  bool has_couchdb() const { return database_ == state::StateDatabase::kCouchDb; }
  // Checks whether the peers' database could have the key and the value.
  base::Result<void> CheckFits(base::ByteView key, base::ByteView value = {}) const;

  std::shared_ptr<Simulation> simulation_;
  const Caller caller_;
  Collections collections_;
  const state::StateDatabase database_;
  const std::size_t max_answer_bytes_;
  const bool answers_history_;
  const bool accepts_short_histories_;
  StateQueries queries_;
  CachedForms forms_;
  bool has_searched_ = false;
  std::optional<NeededSets> missed_set_;
};

}  // namespace grapevine::endorsement
