// A chaincode's stream together with what it needs: a connection, or a process.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/executor.h"
#include "base/transport.h"

namespace grapevine::chaincode {

// One executor.
class HeldStream final : public base::Stream, private base::StreamHandler {
 public:
  // Gets the message, or why none has come. May destroy the stream, or hand it to a new owner that sets a handler at
  // once.
  using Heard = std::move_only_function<void(base::Result<base::Bytes>)>;
  using Heir = std::move_only_function<void(std::unique_ptr<base::Stream>)>;

  HeldStream(base::Executor& executor, std::unique_ptr<base::Stream> stream);
  // Ends the stream first, unless LeaveTo has named an heir.
  ~HeldStream() override;

  // Is given back when the stream is destroyed.
  void Hold(base::Handle needed) { needed_.push_back(std::move(needed)); }
  // Sets the function that gets the stream if it is still open when this object is destroyed. It runs after the
  // stream's resources are released.
  void LeaveTo(Heir heir) { heir_ = std::move(heir); }
  // Reports the first message before there is a handler. The handler still gets it.
  void HearFirst(Heard heard);

  // A process closes its connection just before its exit status is known. From now on the handler hears of the end of
  // the stream when ExplainEnd is called, or else after `patience`.
  void AwaitExplanation(base::Duration patience) { patience_ = patience; }
  // If the stream has just ended or does so soon, its status is OK with this message.
  void ExplainEnd(std::string explanation);

  void SetHandler(base::StreamHandler& handler) override { handler_ = &handler; }
  void Send(base::Bytes message) override { stream_->Send(std::move(message)); }
  std::size_t unsent() const override { return stream_->unsent(); }
  void Read(std::size_t messages) override;
  void SetReceiveLimit(std::size_t bytes) override { stream_->SetReceiveLimit(bytes); }
  void HalfClose() override { stream_->HalfClose(); }
  void Finish(base::Status status) override { stream_->Finish(std::move(status)); }
  const base::PeerInfo& peer() const override { return stream_->peer(); }
  const base::Metadata& metadata() const override { return stream_->metadata(); }

 private:
  void OnMessage(base::Bytes message) override;
  void OnSent(std::size_t count) override;
  void OnHalfClose() override;
  void OnEnd(const base::Status& status) override;
  void EndLater(base::Status status);

  base::Executor& executor_;
  std::vector<base::Handle> needed_;
  std::unique_ptr<base::Stream> stream_;
  base::StreamHandler* handler_ = nullptr;
  Heard heard_;
  Heir heir_;
  std::optional<base::Bytes> first_;  // not given to the handler yet
  base::Duration patience_{};         // zero: the end is passed on at once
  std::optional<base::Status> end_;   // not given to the handler yet
  std::string explanation_;
  base::Handle timer_;  // passes the end on, or forgets an explanation after which the stream went on
  base::Lifetime lifetime_;
};

}  // namespace grapevine::chaincode
