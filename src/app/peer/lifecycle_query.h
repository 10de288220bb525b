// What the queries of `peer lifecycle chaincode` share.
#pragma once

#include <fmt/ostream.h>

#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "app/peer/endorsers.h"
#include "app/peer/go_format.h"
#include "peer/lifecycle/lifecycle.pb.h"

namespace grapevine::app {

inline ChaincodeRequest LifecycleRequest(const PeerSession& session, const char* function, std::string argument) {
  return {.channel = session.channel(), .chaincode = "_lifecycle", .arguments = {function, std::move(argument)}};
}

// Blocks until the one peer that the flags choose has answered. `refusal` is as for Endorsers::Ask.
template <typename Answer>
base::Result<Answer> AskLifecycle(PeerSession& session, const char* function, std::string argument,
                                  std::string_view refusal = "query failed with status: {} - {}") {
  const auto response = AskOnePeer(session, LifecycleRequest(session, function, std::move(argument)), refusal);
  if (!response) return std::unexpected(response.error());
  Answer answer;
  if (answer.ParseFromString(response->payload())) return answer;
  return base::Fail(base::ErrorCode::kInvalid, "the answer to {} cannot be read", function);
}

// Prints an answer as JSON if --output asks for it, and else the text that `describe` returns.
template <typename Answer, typename Describe>
base::Result<void> PrintAnswer(PeerSession& session, const base::Result<Answer>& answer, Describe describe) {
  if (!answer) return std::unexpected(answer.error());
  session.out() << (session.wants_json() ? GoJson(GoStruct(*answer), true) + "\n" : describe(*answer));
  return {};
}

}  // namespace grapevine::app
