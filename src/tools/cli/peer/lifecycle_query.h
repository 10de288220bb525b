// What the queries of `peer lifecycle chaincode` share.
#pragma once

#include <fmt/ostream.h>

#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "cli/peer/endorsers.h"
#include "cli/peer/go_format.h"
#include "client/lifecycle_client.h"

namespace grapevine::tools {

// Blocks until the one peer that the flags choose has answered. `refusal` is as for Endorsers::Ask.
template <typename Answer>
base::Result<Answer> AskLifecycle(PeerSession& session, const char* function, std::string argument,
                                  std::string_view refusal = "query failed with status: {} - {}") {
  GRAPEVINE_ASSIGN(const auto& response,
                   AskOnePeer(session, LifecycleRequest(session.channel(), function, std::move(argument)), refusal));
  return ReadLifecycleAnswer<Answer>(function, response.payload());
}

// Prints an answer as JSON if --output asks for it, and else the text that `describe` returns.
template <typename Answer, typename Describe>
base::Result<void> PrintAnswer(PeerSession& session, const base::Result<Answer>& answer, Describe describe) {
  if (!answer) return std::unexpected(answer.error());
  session.out() << (session.wants_json() ? GoJson(GoStruct(*answer), true) + "\n" : describe(*answer));
  return {};
}

}  // namespace grapevine::tools
