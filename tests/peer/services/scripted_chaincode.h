// A chaincode that does what its first argument says, and takes the peer's messages only from time to time.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "chaincode/given_stream.h"
#include "ledger/varint.h"
#include "wire/field_writer.h"

namespace grapevine::services {

// A script has these words: "get" reads the key "key", "range" lists all keys, "wN" writes N bytes, "call" makes the
// chaincode "other" get its key, and "sleep" takes 8 s. The result is the last answer.
class ScriptedChaincode {
 public:
  explicit ScriptedChaincode(base::Executor& executor) : executor_(executor), process_(executor) {
    process_.takes = false;
    process_.on_message = [this](const Message&) {
      if (process_.heard.size() == 1 && !is_stopped_) Resume();
    };
  }

  std::unique_ptr<base::Stream> Launch(const std::string& package_id) {
    process_.Register(package_id);
    return process_.MakeStream();
  }
  void Stop() {
    is_stopped_ = true;
    taking_.Reset();
  }
  void Resume() {
    is_stopped_ = false;
    taking_ = executor_.After(std::chrono::milliseconds(50), [this] { Take(); });
  }
  bool is_idle() const { return running_.empty() && queued_.empty(); }

  std::size_t threads = SIZE_MAX;  // Further invocations wait until an execution has ended.
  int executions = 0;
  std::size_t most_unsent_bytes = 0;  // of the answers that it has taken at once
  std::vector<std::string> errors;    // with which the peer has failed its requests

 private:
  using Message = chaincode::testing::Message;
  struct Execution {
    std::istringstream script;
    base::Handle sleep;
  };

  void Take() {
    process_.Take();
    std::size_t bytes = 0;
    for (Message& message : std::exchange(process_.heard, {})) {
      if (message.type() == Message::TRANSACTION) {
        queued_.push_back(std::move(message));
      } else if (message.type() == Message::ERROR) {
        errors.push_back(message.payload());
        End(std::move(message), 500);
      } else if (message.type() == Message::RESPONSE) {
        bytes += message.payload().size();
        Step(std::move(message));
      }
    }
    most_unsent_bytes = std::max(most_unsent_bytes, bytes);
    for (; !queued_.empty() && running_.size() < threads; queued_.pop_front()) {
      ++executions;
      running_[queued_.front().txid()].script.str(std::string(ledger::BytesField(queued_.front().payload(), 1)));
      Step(queued_.front());
    }
  }

  void Step(Message last) {
    Execution& execution = running_.at(last.txid());
    std::string word;
    if (!(execution.script >> word)) return End(std::move(last), 200);
    wire::FieldWriter request;
    if (word == "sleep") {
      execution.sleep = executor_.After(std::chrono::seconds(8), [this, last] { Step(last); });
    } else if (word == "get") {
      Send(std::move(last), Message::GET_STATE, request.Bytes(1, "key").Take());
    } else if (word == "range") {
      Send(std::move(last), Message::GET_STATE_BY_RANGE, request.Bytes(1, "a").Bytes(2, "z").Take());
    } else if (word == "call") {
      request.Bytes(2, wire::FieldWriter().Bytes(2, "other").Take())
          .Bytes(3, wire::FieldWriter().Bytes(1, "get").Take());
      Send(std::move(last), Message::INVOKE_CHAINCODE, request.Take());
    } else {
      request.Bytes(1, "key").Bytes(2, std::string(std::stoul(word.substr(1)), 'w'));
      Send(std::move(last), Message::PUT_STATE, request.Take());
    }
  }

  void End(Message last, std::uint64_t status) {
    running_.erase(last.txid());
    const std::string response = wire::FieldWriter().Integer(1, status).Bytes(3, last.payload()).Take();
    Send(std::move(last), Message::COMPLETED, response);
  }

  void Send(Message message, Message::Type type, const std::string& payload) {
    message.set_type(type);
    message.set_payload(payload);
    message.clear_proposal();
    process_.Send(message);
  }

  base::Executor& executor_;
  chaincode::testing::GivenChaincode process_;
  std::deque<Message> queued_;
  std::map<std::string, Execution> running_;  // by transaction id
  bool is_stopped_ = false;
  base::Handle taking_;
};

}  // namespace grapevine::services
