#include "services/gateway/gateway_call.h"

#include <algorithm>
#include <utility>

#include "endorsement/admission.h"
#include "services/answer_time.h"

namespace grapevine::services {

GatewayCall::GatewayCall(base::Executor& executor, std::unique_ptr<base::Stream> stream, std::string client,
                         base::Duration finish_timeout, Owner owner)
    : executor_(executor),
      stream_(std::move(stream)),
      client_(std::move(client)),
      finish_timeout_(finish_timeout),
      owner_(std::move(owner)) {
  stream_->SetHandler(*this);
  stream_->Read(1);
}

void GatewayCall::Admit(std::shared_ptr<endorsement::AdmittedCall> admitted, base::Task begin) {
  admitted_ = std::move(admitted);
  if (admitted_ == nullptr) return begin();
  if (const auto fits = admitted_->CheckLimit(); !fits)
    return Fail(base::StatusCode::kResourceExhausted, fits.error().message);
  admitted_->KeepPlace(std::move(place_));
  if (admitted_->TakeMemory()) return BeginInTurn(std::move(begin));
  admitted_->AwaitMemory([this, begin = std::move(begin)]() mutable { BeginInTurn(std::move(begin)); });
}

void GatewayCall::BeginInTurn(base::Task begin) {
  auto in_time = [this, begin = std::move(begin)]() mutable {
    const auto until = deadline();
    if (until && *until <= executor_.Now()) return Fail(base::StatusCode::kDeadlineExceeded, "deadline exceeded");
    begin();
  };
  if (admitted_->TakeFirstTurn()) return in_time();
  admitted_->AwaitTurn(std::move(in_time)).Detach();  // The end of the call cancels it.
}

void GatewayCall::KeepMemory(std::size_t result_bytes) {
  if (admitted_ != nullptr) admitted_->KeepMemory(request_->size() + result_bytes);
}

void GatewayCall::RefuseForLoad(base::Duration delay) {
  const auto refuse = [this] {
    Fail(base::StatusCode::kResourceExhausted, "too many requests for /gateway.Gateway: try again later");
  };
  if (const auto until = deadline()) delay = std::min(delay, (*until - executor_.Now()) / 2);
  if (delay <= base::Duration::zero()) return refuse();
  cut_off_ = executor_.After(delay, refuse);
}

void GatewayCall::Run(std::unique_ptr<GatewayTask> task) {
  task_ = std::move(task);
  task_->Start();
}

void GatewayCall::Finish(base::UnaryResult result) {
  if (std::exchange(finished_, true)) return;
  if (auto observe = std::exchange(observe_, nullptr)) observe(result.status);
  task_.reset();  // An execution that goes on takes over the call's share now.
  const base::Duration patience = TimeToTakeAnswer(finish_timeout_, result.response.size());
  if (admitted_ != nullptr) admitted_->Answered(result.response.size());
  if (result.status.ok()) stream_->Send(std::move(result.response));
  stream_->Finish(std::move(result.status));
  cut_off_ = executor_.After(patience, [this] { End(); });
  place_.Reset();
}

void GatewayCall::Fail(base::StatusCode code, std::string message) {
  Finish({.status = {.code = code, .message = std::move(message), .details = {}}, .response = {}});
}

void GatewayCall::OnMessage(base::Bytes message) { request_ = std::move(message); }

void GatewayCall::OnSent(std::size_t count) {
  if (task_) task_->OnTaken(count);
}

void GatewayCall::OnHalfClose() {
  if (finished_) return;
  if (!request_) return Fail(base::StatusCode::kInvalidArgument, "the call has no request");
  owner_.begin(*this);
}

void GatewayCall::OnEnd(const base::Status&) { End(); }

void GatewayCall::End() {
  if (observe_) {
    task_.reset();  // the endorser's report of what it gives up says more, so it comes first
    observe_({.code = base::StatusCode::kCancelled, .message = "the client has given up the call", .details = {}});
  }
  const auto over = std::move(owner_.over);
  over();
}

}  // namespace grapevine::services
