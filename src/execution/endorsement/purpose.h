// Says what a caller needs a proposal's answer for.
#pragma once

#include <cstdint>

namespace grapevine::endorsement {

// The private writes of an evaluation are neither stored nor pushed, and its answer then has no valid signature.
enum class Purpose : std::uint8_t {
  kEndorsement,
  kEvaluation,        // Only the chaincode's response may be used.
  kRemoteEvaluation,  // Another peer's gateway also looks at the payload.
};

// A gateway sends this gRPC header with the proposal of an evaluation. Fabric's peers ignore it.
inline constexpr const char* kEvaluationHeader = "grapevine-evaluation";

}  // namespace grapevine::endorsement
