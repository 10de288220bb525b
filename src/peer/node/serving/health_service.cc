#include "node/serving/health_service.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>
#include <utility>

#include "base/access_table.h"
#include "wire/field_reader.h"

namespace grapevine::node {

enum class HealthStatus : char { kServing = 1, kNotServing = 2, kServiceUnknown = 3 };

namespace {

constexpr std::array<std::string_view, 5> kHealthCheckedServices = {
    "", methods::kGatewayService, methods::kEndorserService, methods::kDeliverService, methods::kDiscoveryService};
constexpr std::size_t kMaxHealthRequestBytes = 1024;

// Returns whether a HealthCheckRequest names a known service, or nothing if it is malformed.
std::optional<bool> NamesCheckedService(base::ByteView request) {
  base::ByteView name;
  wire::FieldReader reader(request);
  while (reader.Next()) {
    if (reader.field().IsBytes(1)) name = reader.field().bytes;
  }
  if (reader.malformed()) return std::nullopt;
  return std::ranges::find(kHealthCheckedServices, name) != kHealthCheckedServices.end();
}

// A HealthCheckResponse has the status as the varint of its first field.
base::Bytes EncodeHealthStatus(HealthStatus status) {
  return base::Bytes(std::string{'\x08', std::to_underlying(status)});
}

base::Status MalformedHealthRequest() {
  return {.code = base::StatusCode::kInvalidArgument, .message = "the health request is malformed", .details = {}};
}

}  // namespace

class HealthService::Watcher final : private base::StreamHandler {
 public:
  Watcher(HealthService& service, std::uint64_t id, std::unique_ptr<base::Stream> stream)
      : service_(service), id_(id), stream_(std::move(stream)) {
    stream_->SetHandler(*this);
    stream_->SetReceiveLimit(kMaxHealthRequestBytes);
    stream_->Read(1);
  }

  // A client that does not read has one message waiting at most.
  void Tell() {
    if (!is_known_ || stream_->unsent() > 0) return;
    HealthStatus status = service_.is_serving_ ? HealthStatus::kServing : HealthStatus::kNotServing;
    if (!*is_known_) status = HealthStatus::kServiceUnknown;
    if (std::exchange(told_, status) != status) stream_->Send(EncodeHealthStatus(status));
  }

 private:
  void OnMessage(base::Bytes message) override {
    is_known_ = NamesCheckedService(message.view());
    if (!is_known_) return stream_->Finish(MalformedHealthRequest());
    Tell();
  }
  void OnSent(std::size_t /*count*/) override { Tell(); }
  void OnHalfClose() override {
    if (!is_known_) stream_->Finish(MalformedHealthRequest());
  }
  void OnEnd(const base::Status& /*status*/) override { service_.watchers_.erase(std::uint64_t{id_}); }

  HealthService& service_;
  const std::uint64_t id_;
  std::unique_ptr<base::Stream> stream_;
  std::optional<bool> is_known_;  // empty until the request has come
  std::optional<HealthStatus> told_;
};

HealthService::HealthService(base::Server& server, std::function<std::string()> find_reason)
    : find_reason_(std::move(find_reason)),
      check_(server.ServeUnary(ServedTo(base::Audience::kAnyone, methods::kHealthCheck),
                               [this](std::unique_ptr<base::UnaryCall> call) { Check(*call); })),
      watch_(server.ServeStream(ServedTo(base::Audience::kAnyone, methods::kHealthWatch),
                                [this](std::unique_ptr<base::Stream> stream) {
                                  const std::uint64_t id = next_id_++;
                                  watchers_.emplace(id, std::make_unique<Watcher>(*this, id, std::move(stream)));
                                })) {}

HealthService::~HealthService() = default;

void HealthService::Check(base::UnaryCall& call) const {
  const std::optional<bool> is_known = NamesCheckedService(call.request().view());
  if (!is_known) return call.Respond({.status = MalformedHealthRequest(), .response = {}});
  if (!*is_known) {
    return call.Respond(
        {.status = {.code = base::StatusCode::kNotFound, .message = "unknown service", .details = {}}, .response = {}});
  }
  const std::string reason = find_reason_();
  call.Respond({.status = {.code = base::StatusCode::kOk, .message = reason, .details = {}},
                .response = EncodeHealthStatus(reason.empty() ? HealthStatus::kServing : HealthStatus::kNotServing)});
}

void HealthService::SetServing(bool is_serving) {
  if (std::exchange(is_serving_, is_serving) == is_serving) return;
  for (const auto& [id, watcher] : watchers_) watcher->Tell();
}

}  // namespace grapevine::node
