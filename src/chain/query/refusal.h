// How a chaincode is told that CouchDB does not take its query. Internal to the library.
#pragma once

#include <fmt/format.h>

#include <utility>

#include "base/result.h"

namespace grapevine::query {

// Returns an error with CouchDB's name for it, worded as Fabric's peers word it.
template <typename... Args>
std::unexpected<base::Error> Refuse(const char* error, fmt::format_string<Args...> reason, Args&&... args) {
  return base::Fail(base::ErrorCode::kInvalid, "error handling CouchDB request. Error:{},  Status Code:400,  Reason:{}",
                    error, fmt::format(reason, std::forward<Args>(args)...));
}

// Returns the error for a request at which CouchDB fails without a name for it. The reason says what CouchDB does not.
template <typename... Args>
std::unexpected<base::Error> RefuseAsFault(fmt::format_string<Args...> reason, Args&&... args) {
  return base::Fail(base::ErrorCode::kInvalid,
                    "error handling CouchDB request. Error:unknown_error,  Status Code:500,  Reason:{}",
                    fmt::format(reason, std::forward<Args>(args)...));
}

}  // namespace grapevine::query
