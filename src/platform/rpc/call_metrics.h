// Counts what is called on a server, under the names that Fabric's peers have for it: grpc_server_*.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

#include "base/executor.h"
#include "base/metrics.h"
#include "base/status.h"

namespace grapevine::rpc {

// A call of a unary method has one answer.
enum class MethodKind : std::uint8_t { kUnary, kStream };

// The metrics of one method. One executor.
class MethodMetrics {
 public:
  // `path` is as "/gossip.Gossip/Ping". `metrics` is borrowed and must outlive it.
  MethodMetrics(base::Metrics& metrics, std::string_view path, MethodKind kind);

  void Received() { received_.Add(); }
  void Completed(base::StatusCode code, base::Duration duration);
  // These count the messages of streams.
  void MessageReceived() {
    if (messages_received_ != nullptr) messages_received_->Add();
  }
  void MessageSent() {
    if (messages_sent_ != nullptr) messages_sent_->Add();
  }

 private:
  static constexpr std::size_t kCodes = 17;
  struct Outcome {
    base::Counter* calls = nullptr;  // null before the first call that ends so
    base::Histogram* durations = nullptr;
  };

  base::Metrics& metrics_;
  base::Labels labels_;
  MethodKind kind_;
  base::Counter& received_;
  base::Counter* messages_received_ = nullptr;
  base::Counter* messages_sent_ = nullptr;
  std::array<Outcome, kCodes> outcomes_{};
};

// One call, from now on. The first End counts.
class CallMeter {
 public:
  CallMeter(std::shared_ptr<MethodMetrics> method, const base::Executor& executor)
      : method_(std::move(method)), executor_(executor), since_(executor.Now()) {
    method_->Received();
  }
  void MessageReceived() { method_->MessageReceived(); }
  void MessageSent() { method_->MessageSent(); }
  void End(base::StatusCode code) {
    if (!std::exchange(ended_, true)) method_->Completed(code, executor_.Now() - since_);
  }

 private:
  std::shared_ptr<MethodMetrics> method_;
  const base::Executor& executor_;
  base::SteadyTime since_;
  bool ended_ = false;
};

}  // namespace grapevine::rpc
