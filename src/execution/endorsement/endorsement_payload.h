// What an endorser signs: the outcome of a transaction in the bytes that all its endorsers have.
//
// Pure functions, any thread.
#pragma once

#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "crypto/hash.h"
#include "peer/transaction.pb.h"

namespace grapevine::endorsement {

struct Outcome {
  std::string chaincode;
  std::string version;
  std::string results;        // serialised rwset.TxReadWriteSet; empty without a simulation
  std::string event;          // serialised protos.ChaincodeEvent; empty if there is none
  protos::Response response;  // with what this program does not know
};

// The event of a chaincode, which cannot speak for others. kInvalid if it does not decode.
base::Result<std::string> OwnEvent(base::ByteView event, const std::string& chaincode,
                                   const std::string& transaction_id);

}  // namespace grapevine::endorsement
