// A chaincode's end of a stream, as a test plays it.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "base/transport.h"
#include "peer/chaincode_shim.pb.h"
#include "peer/transaction.pb.h"
#include "simulation/scheduler.h"
#include "simulation/workers.h"
#include "support/kept_log.h"

namespace grapevine::chaincode::testing {

using Message = protos::ChaincodeMessage;

// Outlives the stream that it gives to the peer.
class GivenChaincode {
 public:
  explicit GivenChaincode(base::Executor& executor) : executor_(executor) {}

  std::unique_ptr<base::Stream> MakeStream() { return std::make_unique<End>(*this); }

  // Arrives as soon as the peer reads.
  void Send(const Message& message) { SendBytes(message.SerializeAsString()); }
  void SendBytes(std::string bytes) {
    waiting_.push_back(std::move(bytes));
    if (end_ != nullptr) end_->Deliver();
  }
  void Register(const std::string& package_id) {
    protos::ChaincodeID id;
    id.set_name(package_id);
    Message message;
    message.set_type(Message::REGISTER);
    message.set_payload(id.SerializeAsString());
    Send(message);
  }
  void HangUp() {
    if (end_ != nullptr) end_->Break();
  }
  // It takes what the peer has sent; until then that is unsent.
  void Take() {
    if (end_ != nullptr) end_->Take();
  }

  bool is_open() const { return end_ != nullptr; }
  // What the peer has not read yet.
  std::size_t waiting() const { return waiting_.size(); }

  std::vector<Message> heard;
  std::function<void(const Message&)> on_message;  // runs for each message that is heard
  bool takes = true;                               // at once
  base::PeerInfo info;
  base::Metadata metadata;
  std::string refusal;  // with which the peer has finished the stream

 private:
  class End final : public base::Stream {
   public:
    explicit End(GivenChaincode& chaincode) : chaincode_(chaincode) { chaincode.end_ = this; }
    ~End() override { chaincode_.end_ = nullptr; }
    End(const End&) = delete;
    End& operator=(const End&) = delete;

    void SetHandler(base::StreamHandler& handler) override { handler_ = &handler; }
    void Send(base::Bytes bytes) override {
      Message message;
      if (message.ParseFromString(bytes.ToString())) chaincode_.heard.push_back(message);
      if (chaincode_.on_message) chaincode_.on_message(message);
      ++unsent_;
      if (chaincode_.takes) Take();
    }
    std::size_t unsent() const override { return unsent_; }
    void Read(std::size_t messages) override {
      credit_ += messages;
      Deliver();
    }
    void SetReceiveLimit(std::size_t) override {}
    void HalfClose() override {}
    void Finish(base::Status status) override { chaincode_.refusal = status.message; }
    const base::PeerInfo& peer() const override { return chaincode_.info; }
    const base::Metadata& metadata() const override { return chaincode_.metadata; }

    void Deliver() {
      for (; credit_ > 0 && !chaincode_.waiting_.empty(); --credit_) {
        chaincode_.executor_.Post(lifetime_.Guard(
            [this, message = base::Bytes(std::move(chaincode_.waiting_.front()))] { handler_->OnMessage(message); }));
        chaincode_.waiting_.pop_front();
      }
    }
    void Take() {
      chaincode_.executor_.Post(lifetime_.Guard([this] {
        if (const std::size_t taken = std::exchange(unsent_, 0); taken > 0) handler_->OnSent(taken);
      }));
    }
    void Break() {
      chaincode_.executor_.Post(lifetime_.Guard([this] {
        handler_->OnEnd({.code = base::StatusCode::kUnavailable, .message = "it was killed", .details = {}});
      }));
    }

   private:
    GivenChaincode& chaincode_;
    base::StreamHandler* handler_ = nullptr;
    std::size_t credit_ = 0;
    std::size_t unsent_ = 0;
    base::Lifetime lifetime_;
  };

  base::Executor& executor_;
  End* end_ = nullptr;
  std::deque<std::string> waiting_;
};

// About a transaction of the channel "ch".
inline Message MessageOf(Message::Type type, const std::string& transaction_id, std::string payload = {}) {
  Message message;
  message.set_type(type);
  message.set_txid(transaction_id);
  message.set_channel_id("ch");
  message.set_payload(std::move(payload));
  return message;
}

struct ChaincodeWorld {
  base::Environment environment() { return {executor, workers, random, metrics, log.logger()}; }
  void Run() { scheduler.RunFor(std::chrono::milliseconds(1)); }

  grapevine::testing::KeptLog log;
  simulation::Scheduler scheduler;
  simulation::SimulatedExecutor executor{scheduler, 1};
  simulation::SimulatedWorkers workers{executor, 1, {}};
  base::Random random{1};
  base::Metrics metrics;
};

}  // namespace grapevine::chaincode::testing
