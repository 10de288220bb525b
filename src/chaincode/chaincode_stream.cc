#include "chaincode/chaincode_stream.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "chaincode/chaincode_monitor.h"
#include "peer/transaction.pb.h"
#include "wire/decode.h"

namespace grapevine::chaincode {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

bool IsRequest(Message::Type type) {
  switch (type) {
    case Message::GET_STATE:
    case Message::PUT_STATE:
    case Message::DEL_STATE:
    case Message::INVOKE_CHAINCODE:
    case Message::GET_STATE_BY_RANGE:
    case Message::GET_QUERY_RESULT:
    case Message::QUERY_STATE_NEXT:
    case Message::QUERY_STATE_CLOSE:
    case Message::GET_HISTORY_FOR_KEY:
    case Message::GET_STATE_METADATA:
    case Message::PUT_STATE_METADATA:
    case Message::GET_PRIVATE_DATA_HASH:
    case Message::PURGE_PRIVATE_DATA:
    case Message::WRITE_BATCH_STATE:
    case Message::GET_STATE_MULTIPLE:
      return true;
    default:
      return false;
  }
}

std::string NameOf(Message::Type type) {
  return Message::Type_IsValid(type) ? Message::Type_Name(type) : std::to_string(type);
}

}  // namespace

ChaincodeStream::ChaincodeStream(const base::Environment& environment, std::unique_ptr<base::Stream> stream,
                                 StreamConfig config, Observer observer)
    : environment_(environment), stream_(std::move(stream)), config_(config), observer_(std::move(observer)) {
  stream_->SetHandler(*this);
  ReadNext();
}

ChaincodeStream::~ChaincodeStream() = default;

// ---- The stream

void ChaincodeStream::ReadNext() {
  if (state_ == State::kOver || reading_ || stream_->unsent() >= config_.max_unsent) return;
  reading_ = true;
  stream_->Read(1);
}

void ChaincodeStream::OnMessage(base::Bytes bytes) {
  reading_ = false;
  auto message = wire::Decode<Message>(bytes);
  bytes = {};
  if (!message) return Over("it sent something that is no message: " + message.error().message);
  const auto alive = lifetime_.Watch();
  Handle(std::move(*message));
  if (!alive.expired()) ReadNext();
}

void ChaincodeStream::OnSent(std::size_t /*count*/) { ReadNext(); }

void ChaincodeStream::OnHalfClose() { Over("it has closed the stream"); }

void ChaincodeStream::OnEnd(const base::Status& status) {
  if (status.ok()) return Over(status.message.empty() ? "it has ended the stream" : status.message);
  Over(fmt::format("the stream has ended with {}: {}", ToString(status.code), status.message));
}

void ChaincodeStream::Send(const Message& message) { stream_->Send(base::Bytes(message.SerializeAsString())); }

void ChaincodeStream::KeepAlive() {
  keepalive_ = environment_.executor.After(config_.keepalive, [this] {
    Message message;
    message.set_type(Message::KEEPALIVE);
    Send(message);
    KeepAlive();
  });
}

// Ends the stream. Any callback may destroy this object. The observer is told first, so that waiting callers find the
// chaincode gone.
void ChaincodeStream::Over(const std::string& reason) {
  if (state_ == State::kOver) return;
  state_ = State::kOver;
  stream_.reset();
  keepalive_.Reset();
  overdue_.clear();
  const auto running = std::exchange(transactions_, {});
  const auto over = std::move(observer_.over);
  over(reason);
  for (const auto& [key, transaction] : running) {
    if (auto ended = std::exchange(*transaction.ended, nullptr)) {
      ended(Fail(ErrorCode::kUnavailable, "chaincode stream terminated"));
    }
  }
}

// ---- The protocol

void ChaincodeStream::Handle(Message message) {
  if (message.type() == Message::KEEPALIVE) return;
  if (state_ == State::kCreated && message.type() == Message::REGISTER) return Register(message);
  if (state_ == State::kReady && (message.type() == Message::COMPLETED || message.type() == Message::ERROR)) {
    const Key key(message.channel_id(), message.txid());
    overdue_.erase(key);
    return End(key, std::move(message));
  }
  if (state_ == State::kReady && IsRequest(message.type())) return Ask(std::move(message));
  Over(fmt::format("it sent {} {}", NameOf(message.type()),
                   state_ == State::kReady ? "to a peer that takes requests and results" : "before it was registered"));
}

void ChaincodeStream::Register(const Message& message) {
  const auto id = wire::Decode<protos::ChaincodeID>(message.payload());
  if (!id || id->name().empty()) return Over("it did not say which package it is");
  if (const auto accepted = observer_.registers(id->name()); !accepted) return Over(accepted.error().message);
  Message registered;
  registered.set_type(Message::REGISTERED);
  Send(registered);
  protos::ChaincodeAdditionalParams batches;
  batches.set_use_write_batch(config_.max_write_batch > 0);
  batches.set_max_size_write_batch(config_.max_write_batch);
  batches.set_use_get_multiple_keys(config_.max_read_batch > 0);
  batches.set_max_size_get_multiple_keys(config_.max_read_batch);
  Message ready;
  ready.set_type(Message::READY);
  ready.set_payload(batches.SerializeAsString());
  Send(ready);
  state_ = State::kReady;
  if (config_.keepalive > base::Duration::zero()) KeepAlive();
  observer_.ready();
}

base::Handle ChaincodeStream::Invoke(Invocation invocation, base::Duration timeout, AnswerRequest answer, Ended ended) {
  const Key key(invocation.channel, invocation.transaction_id);
  Message message;
  message.set_type(invocation.is_init ? Message::INIT : Message::TRANSACTION);
  message.set_payload(std::move(invocation.input));
  message.set_txid(invocation.transaction_id);
  message.set_proposal(std::move(invocation.proposal));
  message.set_channel_id(invocation.channel);
  const std::size_t bytes = message.ByteSizeLong();
  if (transactions_.contains(key) || bytes > config_.max_message_bytes) {
    base::Error error{.code = ErrorCode::kExhausted,
                      .message = fmt::format("txid: {}({}) exists", key.second, key.first)};
    if (!transactions_.contains(key)) {
      error.message = fmt::format("the invocation has {} bytes, chaincodes take {}", bytes, config_.max_message_bytes);
    }
    return environment_.executor.After({}, [ended = std::move(ended), error = std::move(error)]() mutable {
      ended(std::unexpected(std::move(error)));
    });
  }
  Transaction& transaction = transactions_[key];
  transaction.number = next_number_++;
  transaction.deadline = environment_.executor.Now() + timeout;
  transaction.timeout = timeout;
  transaction.answer = std::move(answer);
  transaction.ended = std::make_shared<Ended>(std::move(ended));
  transaction.timer = environment_.executor.After(timeout, [this, key] {
    GiveUp(key, transactions_.at(key));
    End(key, Fail(ErrorCode::kTimeout, "timeout expired while executing transaction"));
  });
  Send(message);
  return base::Handle([number = transaction.number, key, ended = transaction.ended,
                       forget = lifetime_.Guard([this](const Key& of, std::uint64_t number) {
                         const auto found = transactions_.find(of);
                         if (found == transactions_.end() || found->second.number != number) return;
                         GiveUp(of, found->second);
                         transactions_.erase(found);
                       })]() mutable {
    *ended = nullptr;
    forget(key, number);
  });
}

std::vector<std::shared_ptr<Ended>> ChaincodeStream::TakeRunning() {
  std::vector<std::shared_ptr<Ended>> running;
  for (const auto& [key, transaction] : std::exchange(transactions_, {})) running.push_back(transaction.ended);
  return running;
}

// Answers the open request of a transaction that the peer gives up: chaincodes wait for each answer, Java chaincodes
// for ever.
void ChaincodeStream::GiveUp(const Key& key, Transaction& transaction) {
  if (config_.monitor != nullptr && observer_.stuck) {
    // A chaincode that waits for the peer is not stuck so far, and its time begins again.
    const base::Duration left =
        transaction.asking ? transaction.timeout : transaction.deadline - environment_.executor.Now();
    overdue_[key] = environment_.executor.After(std::max(left, base::Duration::zero()), [this, key] {
      const auto over = overdue_.extract(key);
      const auto stuck = observer_.stuck;  // may destroy this object
      stuck(over.key().second);
    });
  }
  transaction.request.Reset();
  if (!transaction.asking) return;
  Respond(*std::exchange(transaction.asking, std::nullopt), Fail(ErrorCode::kNotFound, "no ledger context"));
}

void ChaincodeStream::End(const Key& key, Result<Message> outcome) {
  const auto found = transactions_.find(key);
  if (found == transactions_.end()) return;  // too late
  const auto transaction = transactions_.extract(found);
  if (auto ended = std::exchange(*transaction.mapped().ended, nullptr)) ended(std::move(outcome));
}

void ChaincodeStream::Ask(Message request) {
  const Key key(request.channel_id(), request.txid());
  const auto found = transactions_.find(key);
  if (found == transactions_.end()) {
    if (config_.monitor != nullptr) config_.monitor->AskedLate(request);
    const bool is_call = request.type() == Message::INVOKE_CHAINCODE;
    return Respond(request,
                   Fail(ErrorCode::kNotFound, "{}", is_call ? "could not get valid transaction" : "no ledger context"));
  }
  Transaction& transaction = found->second;
  if (transaction.asking) {
    environment_.log.Warn("[{}] dropped {}: the chaincode has not waited for the answer to its last request",
                          key.second, NameOf(request.type()));
    return;
  }
  Message& address = transaction.asking.emplace();
  address.set_type(request.type());
  address.set_txid(request.txid());
  address.set_channel_id(request.channel_id());
  transaction.request = transaction.answer(
      std::move(request), lifetime_.Guard([this, key, number = transaction.number](Result<std::string> payload) {
        const auto asking = transactions_.find(key);
        if (asking == transactions_.end() || asking->second.number != number || !asking->second.asking) return;
        Respond(*std::exchange(asking->second.asking, std::nullopt), std::move(payload));
      }));
}

void ChaincodeStream::Respond(const Message& request, Result<std::string> payload) {
  if (payload && payload->size() > config_.max_message_bytes) {
    payload = Fail(ErrorCode::kExhausted, "the answer has {} bytes, chaincodes take {}", payload->size(),
                   config_.max_message_bytes);
  }
  Message response;
  response.set_type(payload ? Message::RESPONSE : Message::ERROR);
  response.set_payload(payload ? std::move(*payload)
                               : fmt::format("{} failed: transaction ID: {}: {}", NameOf(request.type()),
                                             request.txid(), payload.error().message));
  response.set_txid(request.txid());
  response.set_channel_id(request.channel_id());
  Send(response);
}

}  // namespace grapevine::chaincode
