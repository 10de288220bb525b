// Determines which further endorsements a transaction needs after the first one. Internal to the library.
#pragma once

#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/random.h"
#include "base/result.h"
#include "msp/channel_config.h"
#include "peer/interest.pb.h"
#include "services/discovery/endorser_search.h"
#include "services/gateway/endorsement_plan.h"
#include "state/state_reader.h"

namespace grapevine::services {

// What its first endorser has found out.
struct EndorsedTransaction {
  std::string chaincode;             // the invoked chaincode
  base::Bytes interest;              // a valid protos.ChaincodeInterest: whatever else it touched
  base::Bytes payload;               // the endorsed protos.ProposalResponsePayload
  bool has_transient_data = false;   // only members of the collections that it writes get that
  bool presumes_chaincodes = false;  // peers count whether or not they have advertised them
};

// Returns whether the members of any collection decide who may endorse it. Any thread.
bool DependsOnCollections(const EndorsedTransaction& transaction);

// Plans among the `candidates`, which come best first, with their `standings`. An error is for the client. Any thread.
base::Result<EndorsementPlan> PlanEndorsements(const EndorsedTransaction& transaction, const state::StateReader& state,
                                               const msp::ChannelConfigPtr& config, std::vector<Candidate>& candidates,
                                               const std::vector<Standing>& standings, base::Random random);

}  // namespace grapevine::services
