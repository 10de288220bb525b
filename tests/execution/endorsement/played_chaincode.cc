#include "endorsement/played_chaincode.h"

#include <fmt/format.h>

#include <deque>
#include <stdexcept>
#include <string_view>

#include "endorsement/differences.h"
#include "peer/transaction.pb.h"

namespace grapevine::endorsement::testing {

using Message = protos::ChaincodeMessage;

namespace {

// A serialised protos.QueryResponse has a UUID as its id. Payloads without one are not parsed, because protobuf would
// print an error for each of them.
bool IsQueryResponse(const Message& message, protos::QueryResponse& response) {
  constexpr std::size_t kUuidLength = 36;
  constexpr std::string_view kTagAndLengthOfId = "\x1a\x24";
  return message.type() == Message::RESPONSE && message.payload().contains(kTagAndLengthOfId) &&
         response.ParseFromString(message.payload()) && response.id().size() == kUuidLength &&
         response.SerializeAsString() == message.payload();
}

}  // namespace

// ---- One conversation

void PlayedConversation::Hear(char package, Message message) {
  if (!difference_.empty()) return;
  if (at_ == messages_.size() || !messages_[at_].from_peer) {
    difference_ = fmt::format("the peer says {} where it said nothing", Describe(message.SerializeAsString()));
    return;
  }
  const RecordedMessage& recorded = messages_[at_++];
  Message expected;
  if (!expected.ParseFromString(recorded.bytes)) throw std::runtime_error("a recorded message does not decode");
  protos::QueryResponse rows;
  protos::QueryResponse own_rows;
  if (IsQueryResponse(expected, rows) && own_rows.ParseFromString(message.payload())) {
    query_ids_[rows.id()] = own_rows.id();
    own_rows.set_id(rows.id());
    message.set_payload(own_rows.SerializeAsString());
  }
  const bool is_first = expected.type() == Message::TRANSACTION || expected.type() == Message::INIT;
  if (is_first) {
    if (message.proposal() != proposal_) difference_ = "the chaincode gets another proposal";
    message.clear_proposal();
  }
  if (package != recorded.package) {
    difference_ = fmt::format("message {}: the peer asks chaincode {} instead of {}", at_, package, recorded.package);
  } else {
    difference_ = FindDifference(fmt::format("message {} of the peer", at_), expected.SerializeAsString(),
                                 message.SerializeAsString(), has_maps_);
  }
}

const RecordedMessage* PlayedConversation::Next() const {
  return difference_.empty() && at_ < messages_.size() && !messages_[at_].from_peer ? &messages_[at_] : nullptr;
}

std::string PlayedConversation::Take() {
  Message message;
  if (!message.ParseFromString(messages_[at_].bytes)) return messages_[at_++].bytes;
  if (message.type() == Message::QUERY_STATE_NEXT || message.type() == Message::QUERY_STATE_CLOSE) {
    protos::QueryState query;
    if (query.ParseFromString(message.payload()) && query_ids_.contains(query.id())) {
      query.set_id(query_ids_[query.id()]);
      message.set_payload(query.SerializeAsString());
    }
  }
  ++at_;
  return message.SerializeAsString();
}

std::string PlayedConversation::Difference() const {
  if (!difference_.empty() || at_ == messages_.size()) return difference_;
  return fmt::format("the peer is silent after {} of {} messages", at_, messages_.size());
}

// ---- Streams

// The peer's end of the stream to one chaincode.
class PlayedChaincodes::Stream final : public base::Stream {
 public:
  Stream(PlayedChaincodes& chaincodes, char package, const std::string& id)
      : chaincodes_(chaincodes), package_(package) {
    Message registration;
    registration.set_type(Message::REGISTER);
    protos::ChaincodeID name;
    name.set_name(id);
    registration.set_payload(name.SerializeAsString());
    waiting_.push_back(registration.SerializeAsString());
    chaincodes.streams_[package] = this;
  }
  ~Stream() override {
    const auto found = chaincodes_.streams_.find(package_);
    if (found != chaincodes_.streams_.end() && found->second == this) chaincodes_.streams_.erase(found);
  }
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  void SetHandler(base::StreamHandler& handler) override { handler_ = &handler; }
  void Send(base::Bytes message) override {
    chaincodes_.executor_.Post(
        lifetime_.Guard([this, message = std::move(message)] { chaincodes_.Heard(package_, message); }));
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

  void Say(std::string message) {
    waiting_.push_back(std::move(message));
    Deliver();
  }
  void HangUp() {
    chaincodes_.executor_.Post(lifetime_.Guard([this] {
      handler_->OnEnd({.code = base::StatusCode::kUnavailable, .message = "it hangs up", .details = {}});
    }));
  }

 private:
  void Deliver() {
    for (; credit_ > 0 && !waiting_.empty(); --credit_) {
      chaincodes_.executor_.Post(lifetime_.Guard(
          [this, message = base::Bytes(std::move(waiting_.front()))] { handler_->OnMessage(message); }));
      waiting_.pop_front();
    }
  }

  PlayedChaincodes& chaincodes_;
  const char package_;
  base::StreamHandler* handler_ = nullptr;
  std::size_t credit_ = 0;
  std::deque<std::string> waiting_;
  base::PeerInfo peer_;
  base::Metadata metadata_;
  base::Lifetime lifetime_;
};

base::Handle PlayedChaincodes::Launch(
    const std::string& package_id,
    std::move_only_function<void(base::Result<std::unique_ptr<base::Stream>>)> launched) {
  return executor_.After({}, [this, package_id, launched = std::move(launched)]() mutable {
    launched(std::make_unique<Stream>(*this, packages_.at(package_id), package_id));
  });
}

void PlayedChaincodes::Heard(char package, base::ByteView bytes) {
  Message message;
  if (!message.ParseFromString(std::string(bytes)))
    throw std::runtime_error("the peer says something that does not decode");
  const auto found = conversations_.find(message.txid());
  if (found == conversations_.end()) return;  // REGISTERED, READY; and what nobody answers
  const std::string id = message.txid();
  found->second->Hear(package, std::move(message));
  Speak(id);
}

void PlayedChaincodes::Speak(const std::string& transaction_id) {
  const auto found = conversations_.find(transaction_id);
  if (found == conversations_.end()) return;
  if (const char package = found->second->HungUp(); package != 0) {
    if (const auto stream = streams_.find(package); stream != streams_.end()) stream->second->HangUp();
    return;
  }
  if (found->second->Next() == nullptr) return;
  const base::Duration pause =
      random_ == nullptr ? base::Duration() : random_->Between(base::Duration(), std::chrono::milliseconds(5));
  executor_
      .After(pause, lifetime_.Guard([this, transaction_id] {
        const auto speaking = conversations_.find(transaction_id);
        if (speaking == conversations_.end() || speaking->second->Next() == nullptr) return;
        const auto stream = streams_.find(speaking->second->Next()->package);
        if (stream == streams_.end()) return;  // it has hung up
        stream->second->Say(speaking->second->Take());
        Speak(transaction_id);
      }))
      .Detach();
}

}  // namespace grapevine::endorsement::testing
