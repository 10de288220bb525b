#include "rpc/status_mapping.h"

#include <fmt/format.h>
#include <nghttp2/nghttp2.h>

#include <utility>

#include "base/ascii.h"
#include "base/escaping.h"
#include "base/unseen_call.h"

namespace grapevine::rpc {

using base::ByteView;
using base::Status;
using base::StatusCode;

namespace {

StatusCode CodeOfReset(std::uint32_t http2_error) {
  if (http2_error == NGHTTP2_CANCEL) return StatusCode::kCancelled;
  if (http2_error == NGHTTP2_ENHANCE_YOUR_CALM) return StatusCode::kResourceExhausted;
  if (http2_error == NGHTTP2_INADEQUATE_SECURITY) return StatusCode::kPermissionDenied;
  return StatusCode::kInternal;
}

StatusCode CodeOfHttp(int status) {
  if (status == 400) return StatusCode::kInternal;
  if (status == 401) return StatusCode::kUnauthenticated;
  if (status == 403) return StatusCode::kPermissionDenied;
  if (status == 404) return StatusCode::kUnimplemented;
  if (status == 429 || status == 502 || status == 503 || status == 504) return StatusCode::kUnavailable;
  return StatusCode::kUnknown;
}

}  // namespace

Status StatusOfReset(std::uint32_t http2_error) {
  std::string message =
      fmt::format("stream ended by RST_STREAM with HTTP/2 error {}", nghttp2_http2_strerror(http2_error));
  if (http2_error == NGHTTP2_REFUSED_STREAM) return base::UnseenStatus(base::Unseen::kRefused, std::move(message));
  return {.code = CodeOfReset(http2_error), .message = std::move(message), .details = {}};
}

Status StatusOfHttp(int http_status) {
  return {.code = CodeOfHttp(http_status),
          .message = fmt::format("answer without grpc-status, HTTP status {}", http_status),
          .details = {}};
}

Status StatusOfTrailers(ByteView code, ByteView message, ByteView details) {
  const int value = base::ParseNumber<int>(code).value_or(-1);
  const bool known = value >= 0 && value <= static_cast<int>(StatusCode::kUnauthenticated);
  if (!known) {
    return {
        .code = StatusCode::kUnknown,
        .message = fmt::format("unknown grpc-status '{}': {}", EncodeStatusMessage(code), base::PercentDecode(message)),
        .details = std::string(details)};
  }
  Status status{
      .code = static_cast<StatusCode>(value), .message = base::PercentDecode(message), .details = std::string(details)};
  if (base::IsUnseen(status)) status.details.clear();  // A server that answers has seen the call.
  return status;
}

std::string EncodeStatusMessage(ByteView text) {
  std::string encoded = base::PercentEncode(text, R"( !"#$&'()*+,-./:;<=>?@[\]^_`{|}~)");
  // RFC 9113, 8.2.1, forbids a space at either end of a header's value.
  if (encoded.starts_with(' ')) encoded.replace(0, 1, "%20");
  if (encoded.ends_with(' ')) encoded.replace(encoded.size() - 1, 1, "%20");
  return encoded;
}

}  // namespace grapevine::rpc
