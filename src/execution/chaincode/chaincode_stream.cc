#include "chaincode/chaincode_stream.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <optional>

#include "base/error_texts.h"
#include "chaincode/chaincode_monitor.h"
#include "peer/transaction.pb.h"
#include "wire/decode.h"
#include "wire/field_writer.h"
#include "wire/flat_message.h"

namespace grapevine::chaincode {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr std::size_t kMessageHeaderBytes = 48;
constexpr std::size_t kLargeAnswerBytes = std::size_t{64} << 10;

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

// Fabric's library for Node.js exits when it gets a KEEPALIVE message. Its gRPC offers the encoding "identity", as
// client and as server, while those of Go and Java offer only compressions.
bool IsNodeJs(const base::Stream& stream) {
  return std::ranges::any_of(stream.metadata(), [](const auto& field) {
    return field.first == "accept-encoding" && field.second.starts_with("identity");
  });
}

std::string NameOf(Message::Type type) {
  return Message::Type_IsValid(type) ? Message::Type_Name(type) : std::to_string(type);
}

// Returns a serialised protos.ChaincodeMessage about a transaction.
std::string EncodeMessage(Message::Type type, base::ByteView payload, base::ByteView id, base::ByteView channel,
                          base::ByteView proposal = {}) {
  wire::FieldWriter message;
  message.Reserve(kMessageHeaderBytes + payload.size() + id.size() + proposal.size() + channel.size());
  return message.Integer(1, static_cast<std::uint64_t>(type))
      .Bytes(3, payload)
      .Bytes(4, id)
      .Bytes(5, proposal)
      .Bytes(7, channel)
      .Take();
}

}  // namespace

std::string EncodeInvocation(bool is_init, base::ByteView channel, base::ByteView transaction_id,
                             const google::protobuf::MessageLite& input, base::ByteView proposal) {
  const std::size_t size = input.ByteSizeLong();
  wire::FieldWriter head;
  head.Reserve(kMessageHeaderBytes + size + transaction_id.size() + proposal.size() + channel.size());
  head.Integer(1, is_init ? Message::INIT : Message::TRANSACTION);
  if (size > 0) head.Header(3, size);
  std::string message = head.Take();
  input.AppendToString(&message);
  wire::FieldWriter tags;
  tags.Bytes(4, transaction_id).Header(5, proposal.size());
  message.append(tags.written()).append(proposal).append(wire::FieldWriter().Bytes(7, channel).written());
  return message;
}

Message Request::Decode() const { return wire::Decode<Message>(message).value_or(Message()); }

ChaincodeStream::ChaincodeStream(const base::Environment& environment, std::unique_ptr<base::Stream> stream,
                                 ChaincodeConfig keys, StreamConfig config, Observer observer)
    : environment_(environment),
      stream_(std::move(stream)),
      keys_(std::move(keys)),
      config_(config),
      observer_(std::move(observer)) {
  stream_->SetHandler(*this);
  ReadNext();
}

ChaincodeStream::~ChaincodeStream() { TakeRunning(); }

// ---- The stream

void ChaincodeStream::ReadNext() {
  if (state_ == State::kOver || reading_ || stream_->unsent() >= config_.max_unsent) return;
  reading_ = true;
  stream_->Read(1);
}

void ChaincodeStream::OnMessage(base::Bytes bytes) {
  reading_ = false;
  const auto alive = lifetime_.Watch();
  Handle(std::move(bytes));
  if (!alive.expired()) ReadNext();
}

// The handle of a request holds the memory of its large answer, which other reads must get even if the chaincode does
// not go on with that transaction for long.
void ChaincodeStream::OnSent(std::size_t count) {
  sent_ += count;
  ReadNext();
  const auto alive = lifetime_.Watch();
  while (!alive.expired() && !large_answers_.empty() && large_answers_.front().first <= sent_) {
    const auto asker = large_answers_.front().second.lock();
    large_answers_.pop_front();
    if (asker != nullptr && !asker->asking) asker->request.Reset();
  }
}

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
  const auto running = TakeRunning();
  abandoned_.clear();
  const auto over = std::move(observer_.over);
  over(reason);
  for (const std::shared_ptr<Ended>& slot : running) {
    if (auto ended = std::exchange(*slot, nullptr)) {
      ended(Fail(ErrorCode::kUnavailable, "chaincode stream terminated"));
    }
  }
}

// ---- The protocol

void ChaincodeStream::Handle(base::Bytes bytes) {
  constexpr char kNoMessage[] = "it sent something that is no message: ";
  const auto fields = wire::ReadFlat(bytes, {Message::kTxidFieldNumber, Message::kChannelIdFieldNumber});
  if (!fields) return Over(kNoMessage + fields.error().message);
  const auto type = static_cast<Message::Type>(static_cast<std::int32_t>(fields->integers[Message::kTypeFieldNumber]));
  const base::ByteView payload = fields->bytes[Message::kPayloadFieldNumber];
  const Key key(fields->bytes[Message::kChannelIdFieldNumber], fields->bytes[Message::kTxidFieldNumber]);
  if (state_ == State::kReady && IsRequest(type)) return Ask(key, {type, std::move(bytes), payload});
  if (type == Message::KEEPALIVE) return;
  if (state_ == State::kCreated && type == Message::REGISTER) return Register(payload);
  if (state_ == State::kReady && (type == Message::COMPLETED || type == Message::ERROR)) {
    auto message = wire::Decode<Message>(std::exchange(bytes, {}));
    if (!message) return Over(kNoMessage + message.error().message);
    return Completed(std::move(*message));
  }
  Over(fmt::format("it sent {} {}", NameOf(type),
                   state_ == State::kReady ? "to a peer that takes requests and results" : "before it was registered"));
}

void ChaincodeStream::Completed(Message message) {
  const Key key(message.channel_id(), message.txid());
  if (!abandoned_.empty() && abandoned_.erase({message.channel_id(), message.txid()}) > 0) {
    if (const auto repeated = transactions_.find(key); repeated != transactions_.end()) Begin(*repeated->second);
  } else if (const auto transaction = Remove(key)) {
    transaction->End(std::move(message));
  }
}

void ChaincodeStream::Register(base::ByteView payload) {
  const auto id = wire::Decode<protos::ChaincodeID>(payload);
  if (!id || id->name().empty()) return Over("it did not say which package it is");
  if (const auto accepted = observer_.registers(id->name()); !accepted) return Over(accepted.error().message);
  Message registered;
  registered.set_type(Message::REGISTERED);
  Send(registered);
  const auto size_of = [](std::uint64_t size) {
    return size > UINT32_MAX ? UINT32_MAX : static_cast<std::uint32_t>(size);
  };
  protos::ChaincodeAdditionalParams batches;
  if (keys_.use_write_batch) batches.set_max_size_write_batch(size_of(keys_.max_write_batch));
  if (keys_.use_read_batch) batches.set_max_size_get_multiple_keys(size_of(keys_.max_read_batch));
  batches.set_use_write_batch(batches.max_size_write_batch() > 0);
  batches.set_use_get_multiple_keys(batches.max_size_get_multiple_keys() > 0);
  Message ready;
  ready.set_type(Message::READY);
  ready.set_payload(batches.SerializeAsString());
  Send(ready);
  state_ = State::kReady;
  if (config_.keepalive > base::Duration::zero() && !IsNodeJs(*stream_)) KeepAlive();
  observer_.ready();
}

base::Handle ChaincodeStream::Execute(Invocation invocation, base::Duration timeout, ServeRequest answer, Ended ended) {
  std::string message = std::move(invocation.message);
  if (message.empty()) {
    message = EncodeMessage(invocation.is_init ? Message::INIT : Message::TRANSACTION, invocation.input,
                            invocation.transaction_id, invocation.channel, invocation.proposal);
  }
  const bool exists = transactions_.contains({invocation.channel, invocation.transaction_id});
  if (exists || message.size() > config_.max_message_bytes) {
    base::Error error{.code = ErrorCode::kExhausted,
                      .message = exists ? fmt::format("{}{}({}) exists", texts::kTransactionRuns,
                                                      invocation.transaction_id, invocation.channel)
                                        : fmt::format("the invocation has {} bytes, chaincodes take {}", message.size(),
                                                      config_.max_message_bytes)};
    return environment_.executor.After({}, [ended = std::move(ended), error = std::move(error)]() mutable {
      ended(std::unexpected(std::move(error)));
    });
  }
  auto transaction = std::make_shared<Transaction>();
  transaction->stream = this;
  transaction->channel = std::move(invocation.channel);
  transaction->id = std::move(invocation.transaction_id);
  transaction->unsent = std::move(message);
  transaction->timeout = timeout;
  transaction->answer = std::move(answer);
  transaction->ended = std::move(ended);
  transactions_.emplace(transaction->key(), transaction);
  Begin(*transaction);
  return base::Handle([transaction = std::move(transaction)] {
    transaction->ended = nullptr;
    ChaincodeStream* const stream = transaction->stream;
    if (stream == nullptr) return;
    stream->GiveUp(*transaction);
    stream->Remove(transaction->key());
  });
}

// Starts the transaction's timeout, and invokes the chaincode unless an abandoned execution has the id.
void ChaincodeStream::Begin(Transaction& transaction) {
  transaction.deadline = environment_.executor.Now() + transaction.timeout;
  transaction.timer = environment_.executor.After(transaction.timeout, [this, late = &transaction] {
    GiveUp(*late);
    Remove(late->key())->End(Fail(ErrorCode::kTimeout, "{} transaction", texts::kExecutionTimeout));
  });
  if (!abandoned_.empty() && abandoned_.contains({transaction.channel, transaction.id})) return;
  stream_->Send(base::Bytes(std::exchange(transaction.unsent, {})));
}

std::shared_ptr<ChaincodeStream::Transaction> ChaincodeStream::Remove(const Key& key) {
  const auto found = transactions_.find(key);
  if (found == transactions_.end()) return nullptr;
  auto transaction = std::move(found->second);
  transactions_.erase(found);
  transaction->stream = nullptr;
  transaction->timer.Reset();
  transaction->request.Reset();
  transaction->answer = nullptr;
  return transaction;
}

void ChaincodeStream::Transaction::End(Result<Message> outcome) {
  if (auto tell = std::exchange(ended, nullptr)) tell(std::move(outcome));
}

std::vector<std::shared_ptr<Ended>> ChaincodeStream::TakeRunning() {
  // Ending a request can end the invocation of a called chaincode, which must not be answered on this stream any more.
  const auto taken = std::exchange(transactions_, {});
  for (const auto& [key, transaction] : taken) transaction->stream = nullptr;
  std::vector<std::shared_ptr<Ended>> running;
  for (const auto& [key, transaction] : taken) {
    abandoned_.try_emplace({transaction->channel, transaction->id});
    transaction->timer.Reset();
    transaction->request.Reset();
    transaction->answer = nullptr;
    running.emplace_back(transaction, &transaction->ended);
  }
  return running;
}

// Keeps the id of an execution that the peer gives up, and answers its open request: chaincodes wait for each answer,
// Java chaincodes for ever.
void ChaincodeStream::GiveUp(Transaction& transaction) {
  if (!transaction.unsent.empty()) return;
  // A chaincode that waits for the peer is not stuck so far, and its time begins again.
  const base::Duration left =
      transaction.asking ? transaction.timeout : transaction.deadline - environment_.executor.Now();
  abandoned_[{transaction.channel, transaction.id}] =
      environment_.executor.After(std::max(left, base::Duration::zero()), [this, id = transaction.id] { Overdue(id); });
  transaction.request.Reset();
  if (const auto request = std::exchange(transaction.asking, std::nullopt)) {
    Respond(transaction.key(), *request, Fail(ErrorCode::kNotFound, "no ledger context"));
  }
}

void ChaincodeStream::Overdue(const std::string& transaction_id) {
  if (abandoned_.size() > config_.max_abandoned) {
    return Over(fmt::format("it has not ended {} transactions that were cancelled or timed out", abandoned_.size()));
  }
  if (config_.monitor == nullptr || !observer_.stuck) return;
  const auto stuck = observer_.stuck;  // may destroy this object
  stuck(transaction_id);
}

void ChaincodeStream::Ask(const Key& key, const Request& request) {
  const auto found = transactions_.find(key);
  if (found == transactions_.end() || !found->second->unsent.empty()) {
    if (config_.monitor != nullptr) config_.monitor->AskedLate(request.Decode());
    const bool is_call = request.type == Message::INVOKE_CHAINCODE;
    return Respond(key, request.type,
                   Fail(ErrorCode::kNotFound, "{}", is_call ? "could not get valid transaction" : "no ledger context"));
  }
  Transaction& transaction = *found->second;
  if (transaction.asking) {
    environment_.log.With("channel", std::string(transaction.channel))
        .With("txID", std::string(transaction.id))
        .Warn("[{}] dropped {}: the chaincode has not waited for the answer to its last request", transaction.id,
              NameOf(request.type));
    return;
  }
  transaction.asking = request.type;
  transaction.request = transaction.answer(request, [weak = std::weak_ptr(found->second)](Result<std::string> payload) {
    const auto asker = weak.lock();
    if (asker == nullptr || asker->stream == nullptr) return;
    const auto type = std::exchange(asker->asking, std::nullopt);
    if (!type) return;
    ChaincodeStream& self = *asker->stream;
    if (payload && payload->size() > kLargeAnswerBytes) {
      self.large_answers_.emplace_back(self.sent_ + self.stream_->unsent() + 1, asker);
    }
    self.Respond(asker->key(), *type, std::move(payload));
  });
}

void ChaincodeStream::Respond(const Key& key, Message::Type request, Result<std::string> payload) {
  if (payload && payload->size() > config_.max_message_bytes) {
    payload = Fail(ErrorCode::kExhausted, "the answer has {} bytes, chaincodes take {}", payload->size(),
                   config_.max_message_bytes);
  }
  if (payload) return stream_->Send(base::Bytes(EncodeMessage(Message::RESPONSE, *payload, key.id, key.channel)));
  const std::string text =
      fmt::format("{} failed: {}: {}: {}", NameOf(request), texts::kTransactionId, key.id, payload.error().message);
  stream_->Send(base::Bytes(EncodeMessage(Message::ERROR, text, key.id, key.channel)));
}

}  // namespace grapevine::chaincode
