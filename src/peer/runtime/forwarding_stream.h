// A base class for streams that change only a few methods of another stream.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <utility>

#include "base/transport.h"

namespace grapevine::runtime {

// Owns a stream and passes every call on to it, on that stream's executor.
class ForwardingStream : public base::Stream {
 public:
  explicit ForwardingStream(std::unique_ptr<base::Stream> stream) : stream_(std::move(stream)) {}

  void SetHandler(base::StreamHandler& handler) override { stream_->SetHandler(handler); }
  void Send(base::Bytes message) override { stream_->Send(std::move(message)); }
  std::size_t unsent() const override { return stream_->unsent(); }
  void Read(std::size_t messages) override { stream_->Read(messages); }
  void SetReceiveLimit(std::size_t bytes) override { stream_->SetReceiveLimit(bytes); }
  void HalfClose() override { stream_->HalfClose(); }
  void Finish(base::Status status) override { stream_->Finish(std::move(status)); }
  const base::PeerInfo& peer() const override { return stream_->peer(); }
  const base::Metadata& metadata() const override { return stream_->metadata(); }
  std::optional<base::SteadyTime> deadline() const override { return stream_->deadline(); }
  base::StreamProgress progress() const override { return stream_->progress(); }
  void AllowLargeWindow() override { stream_->AllowLargeWindow(); }

 private:
  const std::unique_ptr<base::Stream> stream_;
};

}  // namespace grapevine::runtime
