// A base class for streams that change only a few methods of another stream.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "base/transport.h"

namespace grapevine::base {

// Owns a stream and passes every call on to it, on that stream's executor.
class ForwardingStream : public Stream {
 public:
  explicit ForwardingStream(std::unique_ptr<Stream> stream) : stream_(std::move(stream)) {}

  void SetHandler(StreamHandler& handler) override { stream_->SetHandler(handler); }
  void Send(Bytes message) override { stream_->Send(std::move(message)); }
  std::size_t unsent() const override { return stream_->unsent(); }
  void Read(std::size_t messages) override { stream_->Read(messages); }
  void SetReceiveLimit(std::size_t bytes) override { stream_->SetReceiveLimit(bytes); }
  void HalfClose() override { stream_->HalfClose(); }
  void Finish(Status status) override { stream_->Finish(std::move(status)); }
  const PeerInfo& peer() const override { return stream_->peer(); }
  const Metadata& metadata() const override { return stream_->metadata(); }
  std::optional<SteadyTime> deadline() const override { return stream_->deadline(); }
  StreamProgress progress() const override { return stream_->progress(); }
  void AllowLargeWindow() override { stream_->AllowLargeWindow(); }
  void SkipLargeMessages(const std::function<void(std::size_t)>& skipped) override {
    stream_->SkipLargeMessages(skipped);
  }

 private:
  const std::unique_ptr<Stream> stream_;
};

}  // namespace grapevine::base
