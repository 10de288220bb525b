// The causes by which callers tell errors of one code apart. Wrap keeps an error's cause, and Fail makes one without.
#pragma once

#include "base/result.h"

namespace grapevine::base {

enum class ErrorCause {
  kNone = 0,
  kBlockDamage,       // A stored block is not what was written.
  kFullDisk,          // A volume or a quota has no room; use LacksDiskSpace.
  kNoAdministrator,   // An MSP's configuration makes no identity an administrator.
  kSilentServer,      // A dial was neither answered nor refused.
  kBrokenConnection,  // A server has answered, and then the connection broke.
  kQueryLimit,        // A chaincode's query has more rows than the peer's limit.
  kShortHistory,      // A key's history may go on before the snapshot from which the peer joined.
  kRefusedUpdate,     // The orderers have signed a configuration block that does not follow from a valid update.
  kWouldWait,         // A ReadAttempt has given up.
  kPutOff,            // A query's job has not begun for lack of memory. No chaincode gets this error.
  kRemovedIndex,      // An index of a collection was removed while a query read it.
  kPrivateQuery,      // An open query of a collection cannot go on at this peer for now.
  kRemovedValues,     // Later blocks have removed private values that the shown state has.
  kOtherCommitHash,   // A block records another commit hash than its valid transactions give.
  kFailedBuild,       // A chaincode's own build has failed.
};

inline std::unexpected<Error> WithCause(ErrorCause cause, std::unexpected<Error> failure) {
  failure.error().cause = cause;
  return failure;
}

// Databases and other programs report a full disk only by the C library's texts for ENOSPC and EDQUOT.
inline bool LacksDiskSpace(const Error& error) {
  return error.cause == ErrorCause::kFullDisk || error.message.contains("No space left on device") ||
         error.message.contains("Disk quota exceeded");
}

}  // namespace grapevine::base
