// What a running chaincode asks about the state, answered within a simulation. Internal to the room.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string>

#include "base/result.h"
#include "endorsement/collections.h"
#include "endorsement/package_indexes.h"
#include "endorsement/simulation.h"
#include "endorsement/state_queries.h"
#include "msp/channel_config.h"
#include "msp/policy.h"
#include "peer/chaincode_shim.pb.h"

namespace grapevine::endorsement {

// The chaincode that makes the requests.
struct Caller {
  std::string chaincode;
  bool is_init = false;
  std::shared_ptr<const PackageIndexes> indexes;  // null: there are no rich queries
  msp::ChannelConfigPtr config;                   // the channel in which it runs
  msp::SignedData proposal;                       // by the client
};

// Answers the requests of one invocation. One thread at a time; calls may block on the disk.
class StateRequests {
 public:
  StateRequests(std::shared_ptr<Simulation> simulation, Caller caller, std::size_t total_query_limit,
                state::StateDatabase database)
      : simulation_(std::move(simulation)),
        caller_(std::move(caller)),
        collections_(*simulation_, *caller_.config, caller_.chaincode),
        database_(database),
        queries_(total_query_limit) {}

  // The payload of the response, or what the chaincode gets as an error. Nothing: queries may take several jobs, and
  // Continue does the next one.
  base::Result<QueryAnswer> Answer(const protos::ChaincodeMessage& request);
  base::Result<QueryAnswer> Continue() { return queries_.Continue(); }

  // These serve code that runs in the peer instead of in a chaincode.
  base::Result<std::string> Get(const protos::GetState& request);
  base::Result<void> Put(const protos::PutState& request);

 private:
  using Response = base::Result<std::string>;

  Response GetMultiple(const protos::GetStateMultiple& request);
  Response GetHash(const protos::GetState& request);
  Response GetMetadata(const protos::GetStateMetadata& request);
  base::Result<QueryAnswer> GetRange(const protos::GetStateByRange& request);
  base::Result<QueryAnswer> GetQueryResult(const protos::GetQueryResult& request);
  base::Result<QueryAnswer> GetHistory(const protos::GetHistoryForKey& request);
  base::Result<void> Delete(const protos::DelState& request);
  base::Result<void> Purge(const protos::DelState& request);
  base::Result<void> PutMetadata(const protos::PutStateMetadata& request);
  Response WriteBatch(const protos::WriteBatchState& batch);
  base::Result<void> WriteOne(const protos::WriteBatchState::Record& record);

  // What each request for a collection begins with.
  base::Result<void> BeginRead(const std::string& collection);
  base::Result<void> BeginWrite(const std::string& collection);
  base::Result<void> CheckMetadata() const;
  std::span<const query::Index> IndexesOf(const std::string& collection) const;
  // Whether CouchDB could have it.
  base::Result<void> CheckWrite(const std::string& key, const std::string& value) const;

  std::shared_ptr<Simulation> simulation_;
  const Caller caller_;
  Collections collections_;
  const state::StateDatabase database_;
  StateQueries queries_;
};

}  // namespace grapevine::endorsement
