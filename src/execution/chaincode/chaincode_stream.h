// One running chaincode at the other end of a stream: the peer's side of Fabric's chaincode protocol.
//
// One stream serves all channels and all names of a package. The chaincode registers itself, then it is invoked: any
// number of transactions side by side, each with one request at a time, and each request gets one answer.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "base/transport.h"
#include "chaincode/config.h"
#include "peer/chaincode_shim.pb.h"

namespace grapevine::chaincode {

using Message = protos::ChaincodeMessage;

class ChaincodeMonitor;

struct StreamConfig {
  base::Duration keepalive{};  // between messages that only keep the stream in use; zero: there are none
  // Answers that the chaincode has not taken yet; with so many nothing more is read from it.
  std::size_t max_unsent = 100;
  // The largest message to the chaincode. A larger one fails its transaction, where gRPC would end the whole stream.
  std::size_t max_message_bytes = std::size_t{100} << 20;
  ChaincodeMonitor* monitor = nullptr;  // borrowed; only a development network has one
  // The stream ends if the chaincode has more abandoned executions than this when one of them exceeds its timeout.
  std::size_t max_abandoned = 10'000;
};

// A transaction, or part of one, for the chaincode.
struct Invocation {
  bool is_init = false;
  std::string channel;
  std::string transaction_id;
  std::string input;      // serialised protos.ChaincodeInput
  std::string proposal;   // serialised protos.SignedProposal
  std::string message{};  // If it is set, this result of EncodeInvocation replaces `input` and `proposal`.
};

// Returns the serialised protos.ChaincodeMessage that invokes a chaincode. It serialises `input`, a
// protos.ChaincodeInput, in place, which saves a copy of the arguments. Any thread.
std::string EncodeInvocation(bool is_init, base::ByteView channel, base::ByteView transaction_id,
                             const google::protobuf::MessageLite& input, base::ByteView proposal);

// What a chaincode asks of the peer during a transaction. Copies share the buffer; any thread.
struct Request {
  Message Decode() const;

  Message::Type type = Message::UNDEFINED;
  base::Bytes message;     // serialised protos.ChaincodeMessage
  base::ByteView payload;  // a part of `message`
};

// Call it once, at any time. An error's text reaches the chaincode.
using Responder = std::move_only_function<void(base::Result<std::string> payload)>;
// Answers a request, at once or later; what is destroyed with the handle does not respond any more.
using ServeRequest = std::function<base::Handle(const Request& request, Responder respond)>;
// Gets the message with which the chaincode ended: COMPLETED, or ERROR with a text.
using Ended = std::move_only_function<void(base::Result<Message>)>;

// One executor. Every callback runs as an event of its own and may destroy the stream.
class ChaincodeStream final : private base::StreamHandler {
 public:
  struct Observer {
    // The chaincode says which package it is. An error refuses it, and ends the stream.
    std::function<base::Result<void>(const std::string& package_id)> registers;
    std::function<void()> ready;
    // The last event. The text says why, and names no package.
    std::function<void(const std::string& reason)> over;
    // The chaincode has not ended a transaction within its timeout, whether or not the caller still waited. Only a
    // stream with a monitor reports this.
    std::function<void(const std::string& transaction_id)> stuck{};
  };

  // Takes part in the protocol from now on. `stream` was dialled or accepted; nobody has read from it.
  ChaincodeStream(const base::Environment& environment, std::unique_ptr<base::Stream> stream, ChaincodeConfig keys,
                  StreamConfig config, Observer observer);
  ~ChaincodeStream() override;
  ChaincodeStream(const ChaincodeStream&) = delete;
  ChaincodeStream& operator=(const ChaincodeStream&) = delete;

  // Registered, and not over.
  bool is_ready() const { return state_ == State::kReady; }

  // Runs the chaincode; is_ready() must hold. `ended` runs once: kExhausted if the same transaction runs here already,
  // kTimeout, kUnavailable if the stream ends; their texts are those that gateways look for. Destroying the handle
  // abandons the execution, as the timeout does; the chaincode is told when it waits for an answer, or asks again.
  //
  // Messages name only the channel and the id, so two executions of a transaction cannot be told apart. A repeated
  // transaction therefore first waits, for at most `timeout`, until the chaincode has ended the abandoned execution.
  base::Handle Execute(Invocation invocation, base::Duration timeout, ServeRequest answer, Ended ended);
  std::size_t running() const { return transactions_.size(); }
  // Forgets all running transactions, and returns their `ended` for the caller to run. Each becomes null when the
  // handle of its invocation is destroyed.
  std::vector<std::shared_ptr<Ended>> TakeRunning();

 private:
  enum class State : std::uint8_t { kCreated, kReady, kOver };
  // Names a transaction by strings that it borrows. The first word of the id decides most comparisons.
  struct Key {
    Key(base::ByteView of_channel, base::ByteView with_id)
        : word(base::FirstWord(with_id)), id(with_id), channel(of_channel) {}
    friend auto operator<=>(const Key&, const Key&) = default;

    std::uint64_t word;
    base::ByteView id;
    base::ByteView channel;
  };
  struct Transaction {
    Key key() const { return {channel, id}; }
    void End(base::Result<Message> outcome);

    ChaincodeStream* stream = nullptr;  // null once the stream has let it go
    std::string channel;
    std::string id;
    std::string unsent;  // The invocation stays here while an abandoned execution has the id.
    base::SteadyTime deadline;
    base::Duration timeout{};
    ServeRequest answer;
    Ended ended;
    base::Handle timer;
    base::Handle request;                 // the request that is being answered
    std::optional<Message::Type> asking;  // its type; nothing: the chaincode does not wait
  };

  void OnMessage(base::Bytes message) override;
  void OnSent(std::size_t count) override;
  void OnHalfClose() override;
  void OnEnd(const base::Status& status) override;

  void Register(base::ByteView payload);
  void Handle(base::Bytes bytes);
  void Begin(Transaction& transaction);
  void Completed(Message message);
  void Overdue(const std::string& transaction_id);
  void Ask(const Key& key, const Request& request);
  void Respond(const Key& key, Message::Type request, base::Result<std::string> payload);
  void GiveUp(Transaction& transaction);
  // Takes a transaction out of the running ones. Returns null if there is none with this key.
  std::shared_ptr<Transaction> Remove(const Key& key);
  void Over(const std::string& reason);
  void Send(const Message& message);
  void ReadNext();
  void KeepAlive();

  base::Environment environment_;
  std::unique_ptr<base::Stream> stream_;
  const ChaincodeConfig keys_;
  const StreamConfig config_;
  Observer observer_;
  State state_ = State::kCreated;
  bool reading_ = false;                                      // credit is granted
  std::map<Key, std::shared_ptr<Transaction>> transactions_;  // Each key borrows from its transaction.
  std::uint64_t sent_ = 0;                                    // So many messages have left.
  // Each of these transactions has a large answer in the stream, which has left when sent_ reaches its number.
  std::deque<std::pair<std::uint64_t, std::weak_ptr<Transaction>>> large_answers_;
  // The peer has given up these executions, and the chaincode has not ended them. The key is the channel and the id,
  // and the value is the timer that calls Overdue.
  std::map<std::pair<std::string, std::string>, base::Handle> abandoned_;
  base::Handle keepalive_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::chaincode
