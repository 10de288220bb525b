// A chaincode call that the web UI posts. Any thread.
#pragma once

#include <string>

#include "base/result.h"
#include "client/client_user.h"

namespace grapevine::tools {

struct PageCall {
  ChaincodeRequest request{};
  std::string msp_id{};
  std::string user{};
  bool submits = false;
};

// Parses a JSON object whose arguments and transient values are in base64. The channel stays empty. Fails with kInvalid
// if the body is malformed, and with kDenied if it calls _lifecycle.
base::Result<PageCall> ParsePageCall(const std::string& body);

}  // namespace grapevine::tools
