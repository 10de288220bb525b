// The phrases by which one program recognises the error of another, where the protocol has no code for it. Writers and
// readers both take them from here. Within one process, errors have causes instead (base/error_cause.h).
#pragma once

#include <string_view>

namespace grapevine::texts {

// Fabric's peers write these, too, so they cannot be reworded.
inline constexpr char kUndefinedChaincode[] = "make sure the chaincode ";
inline constexpr char kSimulationFailed[] = "error in simulation: ";
inline constexpr char kExecutionFailed[] = "failed to execute transaction ";
inline constexpr char kChaincodeFailed[] = "transaction returned with failure";
inline constexpr char kChaincodeResponse[] = "chaincode response";
inline constexpr char kSendingFailed[] = "error sending";
inline constexpr char kTransactionId[] = "transaction ID";
inline constexpr char kBlockHash[] = "block hash";
inline constexpr char kNotInIndex[] = "no such ";  // One of the two above follows.
inline constexpr char kFirstBlock[] = "First available block = [";
inline constexpr char kNotInitialized[] = "has not been initialized for this version";
inline constexpr char kExecutionTimeout[] = "timeout expired while executing";
inline constexpr char kTransactionRuns[] = "txid: ";
inline constexpr char kValueIsMissing[] = "private data matching public hash version is not available";
inline constexpr char kNotDistributed[] = "failed to distribute private collection";
inline constexpr char kNotDisseminated[] = "Failed disseminating";
inline constexpr char kAlreadyInstalled[] = "already successfully installed";
inline constexpr char kWrongSequence[] = "must be sequence";
inline constexpr char kNoApproval[] = "could not fetch approved chaincode definition";
inline constexpr char kPayloadsDiffer[] = "ProposalResponsePayloads do not match";
inline constexpr char kNoEndorsers[] = "failed to find any endorsing peers for org(s): ";
inline constexpr char kOrderersStatus[] = "status=";
inline constexpr char kUnknownMethod[] = "unknown method";

// Only Fabric's peers write these.
inline constexpr char kUnknownService[] = "unknown service";
inline constexpr char kAnswerIsNotText[] = "contains invalid UTF-8";

// Fabric's orderers write these. Grapevine's relay also begins a refusal for capacity with the first one.
inline constexpr char kTooMany[] = "too many ";
inline constexpr char kRequestPoolIsFull[] = "failed to submit request: acquiring semaphore for request";

// Only Grapevine's peers write these, and endorsement::kRefusedQuery.
inline constexpr char kStateIsBehind[] = "the world state is not up to date";
inline constexpr char kCollectionLacksValue[] = "this peer lacks a value of collection";
inline constexpr char kValuesWereRemoved[] = "later blocks have removed private data";
inline constexpr char kValuesWereLost[] = "this peer has lost private data";
inline constexpr char kStoreIsOpening[] = "the store of private data is being opened";

// Returns whether a failed execution may have been using a collection, whether a peer or a chaincode reports it. That
// includes one that has timed out, or still has the transaction's id.
constexpr bool MayConcernCollection(std::string_view message) {
  return message.contains("private data") || message.contains("private collection") ||
         message.contains(kExecutionTimeout) || message.contains(kTransactionRuns);
}
static_assert(MayConcernCollection(kValueIsMissing) && MayConcernCollection(kNotDistributed) &&
              MayConcernCollection(kValuesWereRemoved) && MayConcernCollection(kValuesWereLost) &&
              MayConcernCollection(kStoreIsOpening));

}  // namespace grapevine::texts
