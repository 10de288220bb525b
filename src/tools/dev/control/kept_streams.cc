#include "dev/control/kept_streams.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "base/grpc_methods.h"
#include "common/common.pb.h"
#include "delivery/resumable_stream.h"
#include "delivery/seek_request.h"
#include "peer/events.pb.h"
#include "wire/field_reader.h"

namespace grapevine::tools {

namespace {

bool IsDeliverMethod(const std::string& method) { return methods::ServiceOf(method) == methods::kDeliverService; }

bool IsStatusResponse(base::ByteView response) {
  wire::FieldReader fields(response);
  return fields.Next() && fields.field().IsVarint(protos::DeliverResponse::kStatusFieldNumber);
}

// Fabric's older SDKs, such as fabric-network, drop a block unless its number follows that of the last one. Only they
// put a transaction id into a request for blocks.
bool NeedsConsecutiveNumbers(const delivery::SeekEnvelope& request) {
  common::Payload payload;
  common::ChannelHeader header;
  return payload.ParseFromString(request.payload.ToString()) &&
         header.ParseFromString(payload.header().channel_header()) && !header.tx_id().empty();
}

base::Bytes WithShiftedNumber(const base::Bytes& message, std::uint64_t shift) {
  protos::DeliverResponse response;
  if (!response.ParseFromString(message.ToString())) return message;
  if (response.has_filtered_block()) {
    response.mutable_filtered_block()->set_number(response.filtered_block().number() + shift);
  } else {
    common::Block* const block =
        response.has_block() ? response.mutable_block() : response.mutable_block_and_private_data()->mutable_block();
    block->mutable_header()->set_number(block->header().number() + shift);
  }
  return base::Bytes(response.SerializeAsString());
}

}  // namespace

// A listener owns a client's stream. It ends with its link, or when the client goes while it has no link.
class KeptStreams::Listener final : public base::StreamHandler {
 public:
  Listener(KeptStreams& owner, std::uint64_t id, std::string method, std::unique_ptr<base::Stream> stream)
      : owner_(owner), id_(id), method_(std::move(method)), stream_(std::move(stream)) {
    stream_->SetHandler(*this);
  }
  ~Listener() override { Unlink(); }
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  void Detach() {
    if (!is_finished_) Unlink();
  }
  void Rewind(const ChannelHeights& before);
  // The listener may be destroyed within this call.
  void Attach();

  void OnMessage(base::Bytes message) override;
  void OnSent(std::size_t count) override;
  void OnHalfClose() override;
  void OnEnd(const base::Status& status) override;

 private:
  friend class Link;

  void Unlink();
  void Repeat();
  void PassRequest();
  void ReadSeek();
  void Read();
  void Send(base::Bytes message);
  void Finish(base::Status status) {
    is_finished_ = true;
    stream_->Finish(std::move(status));
  }
  void Destroy() { owner_.listeners_.erase(std::uint64_t{id_}); }

  KeptStreams& owner_;
  const std::uint64_t id_;
  const std::string method_;
  const std::unique_ptr<base::Stream> stream_;
  Link* link_ = nullptr;
  std::optional<base::Bytes> request_;                // the one that is not completely answered
  std::optional<delivery::StreamPosition> position_;  // a link has the current one
  bool needs_consecutive_numbers_ = false;
  std::uint64_t shift_ = 0;         // is added to the numbers of blocks, modulo 2^64
  std::size_t earlier_unsent_ = 0;  // queued messages of earlier links
  bool is_reading_ = false;
  bool is_half_closed_ = false;
  bool is_finished_ = false;
  bool is_passing_ = false;  // the link has got what came before it, and gets further events at once
  base::Handle repetition_;
  base::Lifetime lifetime_;
};

// A link is the stream as a service sees it. Without its listener it does nothing.
class KeptStreams::Link final : public delivery::ResumableStream {
 public:
  explicit Link(Listener& owner)
      : listener(&owner), peer_(owner.stream_->peer()), metadata_(owner.stream_->metadata()) {}
  ~Link() override {
    if (listener != nullptr) listener->Destroy();
  }
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;

  void SetHandler(base::StreamHandler& given) override { handler = &given; }
  void Send(base::Bytes message) override {
    ++queued;
    if (listener != nullptr) listener->Send(std::move(message));
  }
  std::size_t unsent() const override { return queued; }
  // The services read one request at a time.
  void Read(std::size_t /*messages*/) override {
    if (listener != nullptr) listener->Read();
  }
  void SetReceiveLimit(std::size_t bytes) override {
    if (listener != nullptr) listener->stream_->SetReceiveLimit(bytes);
  }
  void HalfClose() override {}
  void Finish(base::Status status) override {
    if (listener != nullptr) listener->Finish(std::move(status));
  }
  const base::PeerInfo& peer() const override { return peer_; }
  const base::Metadata& metadata() const override { return metadata_; }

  Listener* listener;
  base::StreamHandler* handler = nullptr;
  std::size_t queued = 0;

 private:
  const base::PeerInfo peer_;
  const base::Metadata metadata_;
};

void KeptStreams::Listener::Unlink() {
  if (link_ == nullptr) return;
  if (is_passing_) position_ = link_->position;
  earlier_unsent_ += link_->queued;
  std::exchange(link_, nullptr)->listener = nullptr;
  is_passing_ = false;
  repetition_.Reset();
}

void KeptStreams::Listener::Rewind(const ChannelHeights& before) {
  if (method_ == methods::kCommitStatus && !is_finished_) {
    return Finish({.code = base::StatusCode::kAborted,
                   .message = "`grapevine dev restore` has replaced the chain while this call was waiting",
                   .details = {}});
  }
  if (!request_ || !position_ || !before.contains(position_->channel)) return;
  const std::uint64_t old_height = before.at(position_->channel);
  const std::uint64_t height = owner_.height_of_(position_->channel);
  const std::uint64_t next = position_->next_block;
  if (next > old_height) return;  // the client has asked for a later block, and still waits for it
  position_->next_block = next == old_height ? height : std::min(next, height);
  if (needs_consecutive_numbers_) shift_ += next - position_->next_block;
}

void KeptStreams::Listener::Attach() {
  if (link_ != nullptr || is_finished_) return;
  const auto handler = owner_.routes_.at(method_).handler;
  if (!handler) {
    return Finish({.code = base::StatusCode::kUnavailable, .message = "the peer serves no channel", .details = {}});
  }
  auto link = std::make_unique<Link>(*this);
  link_ = link.get();
  repetition_ = owner_.executor_.After(base::Duration::zero(), [this] { Repeat(); });
  handler(std::move(link));
}

// Tells a new link what the client has sent so far.
void KeptStreams::Listener::Repeat() {
  is_passing_ = true;
  if (is_finished_) return;
  const auto alive = lifetime_.Watch();
  if (request_) PassRequest();
  if (!alive.expired() && is_half_closed_) link_->handler->OnHalfClose();
}

void KeptStreams::Listener::PassRequest() {
  if (!position_ && IsDeliverMethod(method_)) ReadSeek();
  link_->position = position_;
  link_->handler->OnMessage(*request_);
}

// A request that begins above the height after a restore comes from a checkpoint of the chain that was undone. The
// service would answer NOT_FOUND, of which fabric-network dies.
void KeptStreams::Listener::ReadSeek() {
  const auto request = delivery::ParseSeekEnvelope(*request_);
  if (!request) return;
  needs_consecutive_numbers_ = NeedsConsecutiveNumbers(*request);
  const auto seek = delivery::ParseSeekInfo(request->seek_info);
  if (!owner_.was_rewound_ || !seek || !seek->wait) return;
  const std::uint64_t height = owner_.height_of_(request->channel);
  if (height == 0 || seek->start.kind != delivery::SeekPosition::Kind::kSpecified || seek->start.number <= height)
    return;
  // The older SDKs ask for the last block that they have, and drop it.
  position_ = {.channel = request->channel, .next_block = needs_consecutive_numbers_ ? height - 1 : height};
  if (needs_consecutive_numbers_) shift_ = seek->start.number - position_->next_block;
}

void KeptStreams::Listener::Read() {
  if (!request_ && !std::exchange(is_reading_, true)) stream_->Read(1);
}

void KeptStreams::Listener::Send(base::Bytes message) {
  if (IsDeliverMethod(method_) && IsStatusResponse(message)) {
    request_.reset();
    shift_ = 0;
  }
  stream_->Send(shift_ == 0 ? std::move(message) : WithShiftedNumber(message, shift_));
}

void KeptStreams::Listener::OnMessage(base::Bytes message) {
  is_reading_ = false;
  request_ = std::move(message);
  position_.reset();
  if (is_passing_) PassRequest();
}

void KeptStreams::Listener::OnSent(std::size_t count) {
  const std::size_t earlier = std::min(count, earlier_unsent_);
  earlier_unsent_ -= earlier;
  if (count == earlier || link_ == nullptr) return;
  link_->queued -= count - earlier;
  if (link_->handler != nullptr) link_->handler->OnSent(count - earlier);
}

void KeptStreams::Listener::OnHalfClose() {
  is_half_closed_ = true;
  if (is_passing_ && link_->handler != nullptr) link_->handler->OnHalfClose();
}

void KeptStreams::Listener::OnEnd(const base::Status& status) {
  is_finished_ = true;
  link_ != nullptr && link_->handler != nullptr ? link_->handler->OnEnd(status) : Destroy();
}

KeptStreams::KeptStreams(base::Executor& executor, base::Server& server, HeightOf height_of)
    : executor_(executor), server_(server), height_of_(std::move(height_of)) {}

KeptStreams::~KeptStreams() = default;

// A method stays served between two services, so that its streams can wait.
base::Handle KeptStreams::ServeStream(std::string method, std::function<void(std::unique_ptr<base::Stream>)> handler) {
  if (!IsDeliverMethod(method) && method != methods::kChaincodeEvents && method != methods::kCommitStatus) {
    return server_.ServeStream(std::move(method), std::move(handler));
  }
  const auto [entry, is_new] = routes_.try_emplace(method);
  Route& route = entry->second;
  route.handler = std::move(handler);
  if (is_new) {
    route.served = server_.ServeStream(method, [this, method](std::unique_ptr<base::Stream> stream) {
      const std::uint64_t id = next_id_++;
      Listener& listener = *(listeners_[id] = std::make_unique<Listener>(*this, id, method, std::move(stream)));
      if (!is_detached_) listener.Attach();
    });
  }
  return base::Handle([&route] { route.handler = nullptr; });
}

void KeptStreams::Detach() {
  is_detached_ = true;
  for (const auto& [id, listener] : listeners_) listener->Detach();
}

void KeptStreams::Rewind(const ChannelHeights& before) {
  was_rewound_ = true;
  for (const auto& [id, listener] : listeners_) listener->Rewind(before);
}

// A service that takes a stream may end others.
void KeptStreams::Attach() {
  is_detached_ = false;
  std::vector<std::uint64_t> ids;
  for (const auto& [id, listener] : listeners_) ids.push_back(id);
  for (const std::uint64_t id : ids) {
    if (const auto found = listeners_.find(id); found != listeners_.end()) found->second->Attach();
  }
}

}  // namespace grapevine::tools
