#include "scenario/bank_launcher.h"

#include <algorithm>
#include <chrono>
#include <deque>
#include <list>
#include <utility>

#include "peer/chaincode_shim.pb.h"
#include "scenario/bank.h"
#include "scenario/nested_field.h"
#include "wire/field_writer.h"

namespace grapevine::scenario {
namespace {

using ShimMessage = protos::ChaincodeMessage;

// The chaincode's supervisor starts it again this long after a panic.
constexpr base::Duration kPanicPause = std::chrono::seconds(2);

// One execution of an operation. Each request follows the peer's answer to the one before.
struct BankExecution {
  void TakeAnswer(const ShimMessage& answer) {
    if (answer.type() == ShimMessage::ERROR) error = answer.payload();
    if (values.size() == KeysRead(operation).size()) return;
    if (!operation.is_range()) return values.push_back(answer.payload());
    std::string& rows = values.emplace_back();
    for (const base::ByteView row : RepeatedField(answer.payload(), 1)) {
      rows += RowText(NestedField(row, {1, 2}), NestedField(row, {1, 3}));
    }
  }

  ShimMessage Next(const std::string& peer) {
    constexpr int kSuccess = 200;
    constexpr int kFailure = 500;
    wire::FieldWriter fields;
    const auto collection = [](const std::string& key) { return IsPrivateKey(key) ? kBankCollection : ""; };
    if (!error.empty()) return Make(ShimMessage::COMPLETED, fields.Integer(1, kFailure).Bytes(2, error));
    if (const auto keys = KeysRead(operation); values.size() < keys.size()) {
      const std::string& key = keys[values.size()];
      fields.Bytes(1, key);
      if (!operation.is_range()) return Make(ShimMessage::GET_STATE, fields.Bytes(2, collection(key)));
      return Make(ShimMessage::GET_STATE_BY_RANGE, fields.Bytes(2, key + "~").Bytes(3, collection(key)));
    }
    if (const auto writes = WritesAfter(operation, values); written < writes.size()) {
      const auto& [key, value, is_policy] = writes[written++];
      fields.Bytes(1, key);
      if (value.empty()) return Make(ShimMessage::PURGE_PRIVATE_DATA, fields.Bytes(2, collection(key)));
      if (!is_policy) return Make(ShimMessage::PUT_STATE, fields.Bytes(2, value).Bytes(3, collection(key)));
      const std::string entry = wire::FieldWriter().Bytes(1, "VALIDATION_PARAMETER").Bytes(2, value).Take();
      return Make(ShimMessage::PUT_STATE_METADATA, fields.Bytes(3, collection(key)).Bytes(4, entry));
    }
    fields.Integer(1, kSuccess);
    if (operation.is_query()) return Make(ShimMessage::COMPLETED, fields.Bytes(2, peer).Bytes(3, AnswerAfter(values)));
    ShimMessage completed = Make(ShimMessage::COMPLETED, fields);
    completed.set_chaincode_event(wire::FieldWriter().Bytes(3, "changed").Bytes(4, operation.first).Take());
    return completed;
  }

  ShimMessage Make(ShimMessage::Type type, wire::FieldWriter& payload) const {
    ShimMessage message;
    message.set_type(type);
    message.set_payload(payload.Take());
    message.set_txid(transaction);
    message.set_channel_id(channel);
    return message;
  }

  std::string channel;
  std::string transaction;
  Operation operation;
  std::vector<std::string> values{};
  std::size_t written = 0;
  std::string error{};
  bool awaits_answer = false;
  base::Handle pause{};
};

// The peer's end of the stream, and the chaincode behind it. Like Fabric's shims, it starts an execution even while
// another one has the same transaction id.
class RunningBank final : public base::Stream {
 public:
  RunningBank(simulation::Host& host, std::shared_ptr<BankService> service, const std::string& package_id)
      : host_(host), service_(std::move(service)), crashes_(service_->streams.Add([this] { End(); })) {
    ShimMessage registration;
    registration.set_type(ShimMessage::REGISTER);
    registration.set_payload(wire::FieldWriter().Bytes(2, package_id).Take());
    ToPeer(registration);
  }

  void SetHandler(base::StreamHandler& handler) override { handler_ = &handler; }
  void Send(base::Bytes message) override {
    host_.executor().Post(lifetime_.Guard([this, message = std::move(message)] {
      if (has_ended_) return;
      Receive(message);
      handler_->OnSent(1);
    }));
  }
  std::size_t unsent() const override { return 0; }
  void Read(std::size_t messages) override {
    credit_ += messages;
    Deliver();
  }
  void SetReceiveLimit(std::size_t) override {}
  void HalfClose() override {}
  void Finish(base::Status) override {}
  const base::PeerInfo& peer() const override { return peer_; }
  const base::Metadata& metadata() const override { return metadata_; }

 private:
  void End() {
    if (std::exchange(has_ended_, true)) return;
    executions_.clear();
    waiting_.clear();
    host_.executor().Post(lifetime_.Guard(
        [this] { handler_->OnEnd({base::StatusCode::kUnavailable, "the chaincode has crashed", ""}); }));
  }
  void Receive(const base::Bytes& bytes) {
    ShimMessage message;
    message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
    if (message.type() == ShimMessage::TRANSACTION) {
      executions_.push_front(
          {message.channel_id(), message.txid(), DecodeOperation(NestedField(message.payload(), {1}))});
      return Continue(executions_.begin());
    }
    const auto asker = std::ranges::find_if(executions_, [&](const BankExecution& execution) {
      return execution.awaits_answer && execution.transaction == message.txid();
    });
    if (asker == executions_.end()) return;  // The message concerns the stream itself.
    if (message.type() == ShimMessage::ERROR && service_->panics_at_failed_read && !asker->operation.is_private()) {
      host_.environment().log.Warn("the chaincode panics: {}", message.payload());
      return service_->CrashUntil(host_.executor().Now() + kPanicPause);
    }
    asker->TakeAnswer(message);
    Continue(asker);
  }
  void Continue(std::list<BankExecution>::iterator execution) {
    execution->awaits_answer = false;
    execution->pause = host_.executor().After(execution->operation.pause, [this, execution] {
      const ShimMessage next = execution->Next(host_.name());
      execution->awaits_answer = true;
      ToPeer(next);
      if (next.type() == ShimMessage::COMPLETED) executions_.erase(execution);
    });
  }
  void ToPeer(const ShimMessage& message) {
    waiting_.emplace_back(message.SerializeAsString());
    Deliver();
  }
  void Deliver() {
    for (; credit_ > 0 && !waiting_.empty(); --credit_) {
      host_.executor().Post(
          lifetime_.Guard([this, message = std::move(waiting_.front())] { handler_->OnMessage(message); }));
      waiting_.pop_front();
    }
  }

  simulation::Host& host_;
  std::shared_ptr<BankService> service_;
  base::Handle crashes_;
  bool has_ended_ = false;
  base::StreamHandler* handler_ = nullptr;
  std::size_t credit_ = 0;
  std::deque<base::Bytes> waiting_;
  std::list<BankExecution> executions_;
  base::PeerInfo peer_;
  base::Metadata metadata_;
  base::Lifetime lifetime_;
};

class BankLauncher final : public chaincode::Launcher {
 public:
  BankLauncher(simulation::Host& host, std::shared_ptr<BankService> service)
      : host_(host), service_(std::move(service)) {}

  base::Handle Launch(const std::string& package_id, Launched launched) override {
    return host_.executor().After(
        {}, [&host = host_, service = service_, package_id, launched = std::move(launched)]() mutable {
          if (host.executor().Now() < service->down_until) {
            return launched(base::Fail(base::ErrorCode::kUnavailable, "the chaincode has crashed"));
          }
          launched(std::make_unique<RunningBank>(host, service, package_id));
        });
  }

 private:
  simulation::Host& host_;
  std::shared_ptr<BankService> service_;
};

}  // namespace

void BankService::CrashUntil(base::SteadyTime time) {
  down_until = std::max(down_until, time);
  streams.Tell();
}

std::unique_ptr<chaincode::Launcher> MakeBankLauncher(simulation::Host& host, std::shared_ptr<BankService> service) {
  return std::make_unique<BankLauncher>(host, std::move(service));
}

}  // namespace grapevine::scenario
