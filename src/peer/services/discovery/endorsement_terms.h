// What a channel has agreed upon about the chaincodes that a transaction calls: which peers can endorse it, and which
// must (docs/protocol/services.md#endorsers).
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "msp/channel_config.h"
#include "msp/policy.h"
#include "state/state_reader.h"

namespace protos {
class ChaincodeInterest;
}

namespace grapevine::services {

struct EndorsementTerms {
  struct Chaincode {
    std::string name;
    std::string version;  // the version that peers advertise
  };
  std::vector<Chaincode> chaincodes;      // all of which an endorser must have
  std::vector<msp::PolicyPtr> readers;    // policies of private data that is read: an endorser satisfies each
  std::vector<msp::PolicyPtr> endorsers;  // all of which the endorsements must satisfy together; each once
};

// Private data of a chaincode.
struct CollectionName {
  std::string chaincode;
  std::string collection;
};

// Reads the definitions. Whatever the interest says, endorsers must be members of the `guarded` collections. kNotFound
// or kInvalid, naming the chaincode, if an interest does not fit the definitions. Any thread.
base::Result<EndorsementTerms> ReadEndorsementTerms(const protos::ChaincodeInterest& interest,
                                                    const state::StateReader& state,
                                                    const msp::ChannelConfigPtr& config,
                                                    const std::vector<CollectionName>& guarded = {});

}  // namespace grapevine::services
