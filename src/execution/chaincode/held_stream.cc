#include "chaincode/held_stream.h"

#include <utility>

namespace grapevine::chaincode {

HeldStream::HeldStream(base::Executor& executor, std::unique_ptr<base::Stream> stream)
    : executor_(executor), stream_(std::move(stream)) {
  stream_->SetHandler(*this);
}

HeldStream::~HeldStream() {
  if (!heir_) return;
  needed_.clear();
  heir_(std::move(stream_));
}

void HeldStream::HearFirst(Heard heard) {
  heard_ = std::move(heard);
  stream_->Read(1);
}

void HeldStream::Read(std::size_t messages) {
  if (messages > 0 && first_) {
    executor_.Post(lifetime_.Guard([this, first = std::move(*first_)] { handler_->OnMessage(first); }));
    first_.reset();
    --messages;
  }
  if (messages > 0) stream_->Read(messages);
}

void HeldStream::OnMessage(base::Bytes message) {
  if (handler_ != nullptr) return handler_->OnMessage(std::move(message));
  first_ = message;
  auto heard = std::exchange(heard_, nullptr);
  heard(std::move(message));
}

void HeldStream::OnSent(std::size_t count) {
  if (handler_ != nullptr) handler_->OnSent(count);
}

void HeldStream::OnHalfClose() {
  if (handler_ != nullptr && patience_ == base::Duration::zero()) return handler_->OnHalfClose();
  OnEnd({.code = base::StatusCode::kCancelled, .message = "it has closed the stream", .details = {}});
}

void HeldStream::OnEnd(const base::Status& status) {
  heir_ = nullptr;
  if (handler_ != nullptr && patience_ == base::Duration::zero()) return handler_->OnEnd(status);
  if (handler_ != nullptr) {
    if (!end_) EndLater(status);
    return;
  }
  if (auto heard = std::exchange(heard_, nullptr)) {
    heard(base::Fail(base::ErrorCode::kUnavailable, "{}", status.message));
  }
}

void HeldStream::EndLater(base::Status status) {
  end_ = std::move(status);
  timer_ = executor_.After(explanation_.empty() ? patience_ : base::Duration::zero(), [this] {
    const base::Status explained{.code = base::StatusCode::kOk, .message = explanation_, .details = {}};
    handler_->OnEnd(base::Status(explanation_.empty() ? *end_ : explained));  // which may destroy this object
  });
}

void HeldStream::ExplainEnd(std::string explanation) {
  explanation_ = std::move(explanation);
  if (end_) return EndLater(*end_);
  timer_ = executor_.After(patience_, [this] { explanation_.clear(); });
}

}  // namespace grapevine::chaincode
