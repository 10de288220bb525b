// One client's call of the gateway: from its only request to its status. Internal to the library.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/environment.h"
#include "base/transport.h"

namespace grapevine::endorsement {
class AdmittedCall;
}  // namespace grapevine::endorsement

namespace grapevine::services {

// Works on the answer of a call. It is destroyed when the call is answered and when the client goes, which cancels what
// it waits for.
class GatewayTask {
 public:
  virtual ~GatewayTask() = default;
  // Called once. The call may be over within it.
  virtual void Start() = 0;
  // The client has taken so many more of the messages that were sent.
  virtual void OnTaken(std::size_t /*messages*/) {}
  virtual bool Concerns(const std::string& channel) const = 0;
};

// One executor. Whatever ends the call destroys its task: return after it.
class GatewayCall final : public base::StreamHandler {
 public:
  struct Owner {
    std::function<void(GatewayCall&)> begin;  // the request is there
    std::function<void()> over;               // destroys the call
  };
  // `client` is who shares limits with whom. A client that does not take its answer is cut off after `finish_timeout`,
  // for a large one later.
  GatewayCall(base::Executor& executor, std::unique_ptr<base::Stream> stream, std::string client,
              base::Duration finish_timeout, Owner owner);
  GatewayCall(const GatewayCall&) = delete;
  GatewayCall& operator=(const GatewayCall&) = delete;

  const base::Bytes& request() const { return *request_; }
  std::optional<base::SteadyTime> deadline() const { return stream_->deadline(); }
  const std::string& client() const { return client_; }
  base::Stream& stream() { return *stream_; }
  bool Concerns(const std::string& channel) const { return task_ != nullptr && task_->Concerns(channel); }

  // Keeps a place of a limit until the call is answered.
  void Keep(base::Handle place) { place_ = std::move(place); }
  // Runs `begin` when `admitted` has got its memory and its first turn, at once if that is null. A call that has ended
  // is not begun.
  void Admit(std::shared_ptr<endorsement::AdmittedCall> admitted, base::Task begin);
  // Keep no copy before `begin` has run. The waits of Admit point at this call, and only the destruction of the
  // AdmittedCall cancels them.
  const std::shared_ptr<endorsement::AdmittedCall>& admitted() const { return admitted_; }
  // Says that the call only waits for other peers, and needs no more than its request and `result_bytes`.
  void KeepMemory(std::size_t result_bytes);
  // Ends the call with RESOURCE_EXHAUSTED, after `delay` unless its deadline is nearer.
  void RefuseForLoad(base::Duration delay);
  // `observe`, which may be null, gets the status with which the call ends, or CANCELLED if the client leaves.
  void OnStatus(std::move_only_function<void(const base::Status&)> observe) { observe_ = std::move(observe); }
  void Run(std::unique_ptr<GatewayTask> task);
  // One of several messages.
  void Send(base::Bytes message) { stream_->Send(std::move(message)); }
  // The last words, as they are; a response only with status OK.
  void Finish(base::UnaryResult result);
  void Fail(base::StatusCode code, std::string message);

  void OnMessage(base::Bytes message) override;
  void OnSent(std::size_t count) override;
  void OnHalfClose() override;
  void OnEnd(const base::Status& status) override;

 private:
  void BeginInTurn(base::Task begin);
  void End();

  base::Executor& executor_;
  std::unique_ptr<base::Stream> stream_;
  std::string client_;
  base::Duration finish_timeout_;
  Owner owner_;
  std::optional<base::Bytes> request_;
  bool finished_ = false;
  std::move_only_function<void(const base::Status&)> observe_;
  base::Handle place_;
  base::Handle cut_off_;  // also delays a refusal
  std::shared_ptr<endorsement::AdmittedCall> admitted_;
  std::unique_ptr<GatewayTask> task_;
};

}  // namespace grapevine::services
