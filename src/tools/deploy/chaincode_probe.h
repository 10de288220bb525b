// Finds out whether a chaincode answers at a peer, with one query that is never submitted.
#pragma once

#include <cstdint>
#include <string>

#include "client/peer_client.h"

namespace grapevine::tools {

// Contracts answer this function. Any other chaincode answers with an error, which also proves that it runs.
inline constexpr char kProbedFunction[] = "org.hyperledger.fabric:GetMetadata";

struct ProbeOutcome {
  enum class Kind : std::uint8_t {
    kAnswers,
    kAwaitsInit,  // The peer passes no query on before Init.
    kFails,       // The chaincode cannot be launched, or ends without an answer.
    kNotReady,    // The peer is unavailable, or does not execute the chaincode yet.
    kUnknown,     // The peer refuses the user, or takes too long.
  };
  Kind kind = Kind::kAnswers;
  std::string reason{};
};

// Interprets the message of a peer's response with an error status.
ProbeOutcome InterpretProbeError(const std::string& message);

// Sends the query to this very peer, which launches the chaincode if necessary. It blocks for at most `limit`.
ProbeOutcome ProbeChaincode(PeerClient& peer, const std::string& channel, const std::string& name,
                            base::Duration limit);

}  // namespace grapevine::tools
