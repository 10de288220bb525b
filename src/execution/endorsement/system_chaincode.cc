#include "endorsement/system_chaincode.h"

#include <fmt/format.h>

#include <utility>

namespace grapevine::endorsement {

protos::Response ErrorResponse(std::string message, int status) {
  protos::Response response;
  response.set_status(status);
  response.set_message(std::move(message));
  return response;
}

protos::Response SuccessResponse(std::string payload) {
  protos::Response response;
  response.set_status(200);
  response.set_payload(std::move(payload));
  return response;
}

protos::Response RejectIndirectCall(const std::string& chaincode, const std::string& original) {
  return ErrorResponse(fmt::format("Rejecting invoke of {}, original invocation for '{}'",
                                   chaincode == "qscc"
                                       ? "QSCC from another chaincode because of potential for deadlocks"
                                       : "CSCC from another chaincode",
                                   original));
}

}  // namespace grapevine::endorsement
