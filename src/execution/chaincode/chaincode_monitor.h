// Reports faults of chaincodes that a peer otherwise ignores. Only a development network has a monitor.
#pragma once

#include <string>

#include "chaincode/chaincode_stream.h"

namespace grapevine::chaincode {

// One executor, that of the chaincodes. The calls may not use the chaincodes or their streams.
class ChaincodeMonitor {
 public:
  virtual ~ChaincodeMonitor() = default;
  // A chaincode has made a request for a transaction that no longer runs. The request is refused.
  virtual void AskedLate(const Message& request) = 0;
  // A chaincode's process has not ended a transaction within the timeout. Returns whether to replace the process.
  virtual bool ShouldReplace(const std::string& package_id, const std::string& transaction_id) = 0;
};

}  // namespace grapevine::chaincode
