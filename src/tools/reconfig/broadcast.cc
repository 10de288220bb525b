#include "reconfig/broadcast.h"

#include <chrono>

#include "base/grpc_methods.h"
#include "delivery/full_orderer.h"
#include "orderer/ab.pb.h"

namespace grapevine::tools::reconfig {

base::Result<void> Broadcast(ClientConnection& orderer, const std::string& envelope) {
  using base::ErrorCode;
  constexpr base::Duration kTimeout = std::chrono::seconds(30);
  const auto answer = orderer.Call(methods::kBroadcast, envelope, kTimeout);
  if (!answer) return base::Wrap(answer.error(), "the orderer at {}", orderer.address());
  ::orderer::BroadcastResponse response;
  const bool is_answered = answer->status.ok() && response.ParseFromString(answer->response.ToString());
  if (const auto full = is_answered ? delivery::FindCapacityRefusal(response.status(), response.info())
                                    : delivery::FindCapacityRefusal(answer->status))
    return base::Wrap(*full, "the orderer at {} has not taken the update", orderer.address());
  if (!is_answered)
    return base::Fail(ErrorCode::kUnavailable, "the orderer at {} has not answered: {}", orderer.address(),
                      answer->status.message);
  if (response.status() == ::common::SUCCESS) return {};
  const bool is_final =
      response.status() >= ::common::BAD_REQUEST && response.status() < ::common::INTERNAL_SERVER_ERROR;
  return base::Fail(is_final ? ErrorCode::kInvalid : ErrorCode::kUnavailable,
                    "the orderer at {} refuses the update: {}", orderer.address(), response.info());
}

}  // namespace grapevine::tools::reconfig
