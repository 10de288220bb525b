// Maps errors of HTTP/2 and statuses of HTTP to gRPC's status codes, as gRPC's protocol document does.
#pragma once

#include <cstdint>
#include <string>

#include "base/bytes.h"
#include "base/status.h"

namespace grapevine::rpc {

// Status of a stream that the remote reset with an HTTP/2 error code.
base::Status StatusOfReset(std::uint32_t http2_error);
// Status of an answer without `grpc-status`, by its `:status`.
base::Status StatusOfHttp(int http_status);
// `grpc-status` and what belongs to it. A code that gRPC does not know becomes kUnknown.
base::Status StatusOfTrailers(base::ByteView code, base::ByteView message, base::ByteView details);

// Returns `grpc-message` as it is on the wire: '%' and everything but printable ASCII become %XX.
std::string EncodeStatusMessage(base::ByteView text);

}  // namespace grapevine::rpc
