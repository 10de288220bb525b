#include "rpc/call_metrics.h"

#include <algorithm>
#include <string>

namespace grapevine::rpc {

namespace {

// The names of status codes as Go's gRPC writes them.
constexpr std::array kCodeNames = {
    "OK",       "Canceled",       "Unknown",          "InvalidArgument",   "DeadlineExceeded",
    "NotFound", "AlreadyExists",  "PermissionDenied", "ResourceExhausted", "FailedPrecondition",
    "Aborted",  "OutOfRange",     "Unimplemented",    "Internal",          "Unavailable",
    "DataLoss", "Unauthenticated"};

// {service, method} with underscores for dots.
base::Labels LabelsOf(std::string_view path) {
  std::string name(path);
  std::ranges::replace(name, '.', '_');
  const std::size_t middle = name.rfind('/');
  if (middle == std::string::npos || middle == 0) return {{"service", "unknown"}, {"method", "unknown"}};
  return {{"service", name.substr(1, middle - 1)}, {"method", name.substr(middle + 1)}};
}

// Clients leave a stream of blocks when they have seen enough. Fabric's peers count that as "Unknown".
bool IsOfBlocks(const base::Labels& labels) { return labels.front().second == "protos_Deliver"; }

}  // namespace

MethodMetrics::MethodMetrics(base::Metrics& metrics, std::string_view path, MethodKind kind)
    : metrics_(metrics),
      labels_(LabelsOf(path)),
      kind_(kind),
      received_(kind == MethodKind::kUnary
                    ? metrics.GetCounter("grpc_server_unary_requests_received", "Unary calls received", labels_)
                    : metrics.GetCounter("grpc_server_stream_requests_received", "Streams received", labels_)) {
  if (kind == MethodKind::kUnary) return;
  messages_received_ =
      &metrics.GetCounter("grpc_server_stream_messages_received", "Messages received on streams", labels_);
  messages_sent_ = &metrics.GetCounter("grpc_server_stream_messages_sent", "Messages sent on streams", labels_);
}

void MethodMetrics::Completed(base::StatusCode code, base::Duration duration) {
  if (code == base::StatusCode::kCancelled && IsOfBlocks(labels_)) code = base::StatusCode::kUnknown;
  const std::size_t index = std::min(static_cast<std::size_t>(code), kCodes - 1);
  Outcome& outcome = outcomes_[index];
  if (outcome.calls == nullptr) {
    base::Labels labels = labels_;
    labels.emplace_back("code", kCodeNames[index]);
    if (kind_ == MethodKind::kUnary) {
      outcome.calls = &metrics_.GetCounter("grpc_server_unary_requests_completed", "Unary calls completed", labels);
      outcome.durations =
          &metrics_.GetTimeHistogram("grpc_server_unary_request_duration", "Seconds of a unary call", labels);
    } else {
      outcome.calls = &metrics_.GetCounter("grpc_server_stream_requests_completed", "Streams completed", labels);
      outcome.durations =
          &metrics_.GetTimeHistogram("grpc_server_stream_request_duration", "Seconds of a stream", labels);
    }
  }
  outcome.calls->Add();
  outcome.durations->Observe(duration);
}

}  // namespace grapevine::rpc
