#include "scenario/shop.h"

#include <charconv>
#include <cstddef>
#include <deque>
#include <map>
#include <utility>

#include "peer/chaincode_shim.pb.h"
#include "peer/proposal.pb.h"
#include "peer/transaction.pb.h"

namespace grapevine::scenario {
namespace {

using Message = protos::ChaincodeMessage;

constexpr int kOk = 200;

// One transaction. Each step follows the answer to the one before.
class Order {
 public:
  explicit Order(const Message& invocation) : transaction_(invocation.txid()), channel_(invocation.channel_id()) {
    protos::ChaincodeInput input;
    if (!input.ParseFromString(invocation.payload()) || input.args_size() != 4 || input.args(0) != Shop::kOrder) return;
    key_ = input.args(1);
    const std::string& bytes = input.args(2);
    std::from_chars(bytes.data(), bytes.data() + bytes.size(), bytes_);
    const std::string& private_bytes = input.args(3);
    std::from_chars(private_bytes.data(), private_bytes.data() + private_bytes.size(), private_bytes_);
  }

  // What the chaincode says next; `answer` is the peer's.
  Message Next(const std::string& answer) {
    switch (step_++) {
      case 0:
        return key_.empty() ? Refuse("it takes orders: a key and two sizes") : Get();
      case 1:
        return answer.empty() ? Put({}, std::string(bytes_, 'x')) : Refuse("there is an order " + key_);
      case 2:
        return Put(Shop::kCollection, "price of " + key_ + std::string(private_bytes_, ' '));
      default:
        return Complete();
    }
  }
  Message Refuse(const std::string& reason) const { return Say(Message::ERROR, reason); }

 private:
  Message Say(Message::Type type, std::string payload) const {
    Message message;
    message.set_type(type);
    message.set_payload(std::move(payload));
    message.set_txid(transaction_);
    message.set_channel_id(channel_);
    return message;
  }
  Message Get() const {
    protos::GetState request;
    request.set_key(key_);
    return Say(Message::GET_STATE, request.SerializeAsString());
  }
  Message Put(const std::string& collection, std::string value) const {
    protos::PutState request;
    request.set_key(key_);
    request.set_value(std::move(value));
    request.set_collection(collection);
    return Say(Message::PUT_STATE, request.SerializeAsString());
  }
  Message Complete() const {
    protos::Response response;
    response.set_status(kOk);
    return Say(Message::COMPLETED, response.SerializeAsString());
  }

  std::string transaction_;
  std::string channel_;
  std::string key_;
  std::size_t bytes_ = 0;
  std::size_t private_bytes_ = 0;
  int step_ = 0;
};

// The peer's end of the stream, and the chaincode behind it.
class RunningShop final : public base::Stream {
 public:
  RunningShop(base::Executor& executor, const std::string& package_id) : executor_(executor) {
    protos::ChaincodeID name;
    name.set_name(package_id);
    Message registration;
    registration.set_type(Message::REGISTER);
    registration.set_payload(name.SerializeAsString());
    Say(registration);
  }

  void SetHandler(base::StreamHandler& handler) override { handler_ = &handler; }
  void Send(base::Bytes message) override {
    executor_.Post(lifetime_.Guard([this, message = std::move(message)] { Hear(message); }));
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
  void Hear(const base::Bytes& bytes) {
    Message message;
    message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
    const std::pair key(message.channel_id(), message.txid());
    if (message.type() == Message::TRANSACTION) orders_.insert_or_assign(key, Order(message));
    const auto order = orders_.find(key);
    if (order == orders_.end()) return;  // about the stream itself
    const bool is_refused = message.type() == Message::ERROR;
    const Message next = is_refused ? order->second.Refuse(message.payload())
                                    : order->second.Next(message.type() == Message::RESPONSE ? message.payload() : "");
    if (next.type() == Message::COMPLETED || next.type() == Message::ERROR) orders_.erase(order);
    Say(next);
  }
  void Say(const Message& message) {
    waiting_.emplace_back(message.SerializeAsString());
    Deliver();
  }
  void Deliver() {
    for (; credit_ > 0 && !waiting_.empty(); --credit_) {
      executor_.Post(lifetime_.Guard([this, message = std::move(waiting_.front())] { handler_->OnMessage(message); }));
      waiting_.pop_front();
    }
  }

  base::Executor& executor_;
  base::StreamHandler* handler_ = nullptr;
  std::size_t credit_ = 0;
  std::deque<base::Bytes> waiting_;
  std::map<std::pair<std::string, std::string>, Order> orders_;  // by channel and transaction
  base::PeerInfo peer_;
  base::Metadata metadata_;
  base::Lifetime lifetime_;
};

}  // namespace

base::Handle Shop::Launch(const std::string& package_id,
                          std::move_only_function<void(base::Result<std::unique_ptr<base::Stream>>)> launched) {
  return executor_.After({}, [&executor = executor_, package_id, launched = std::move(launched)]() mutable {
    launched(std::make_unique<RunningShop>(executor, package_id));
  });
}

}  // namespace grapevine::scenario
