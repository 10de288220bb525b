#include "client/remote_blocks.h"

#include <algorithm>
#include <charconv>
#include <deque>
#include <optional>

#include "base/error_texts.h"
#include "base/grpc_methods.h"
#include "delivery/full_orderer.h"
#include "ledger/varint.h"
#include "orderer/ab.pb.h"
#include "peer/events.pb.h"
#include "wire/field_reader.h"

namespace grapevine::tools {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// The size of blocks is unknown beforehand. So a batch is sized by the one before, and abandoned if that was far off.
constexpr std::size_t kUsualBatchBytes = 1UL << 20;
constexpr std::size_t kMaxReadAheadBytes = 4UL << 20;
constexpr std::size_t kMaxBatchGrowth = 64;
// A range arrives oldest first. With short ranges, a batch that is abandoned has the blocks that a scan needs next.
constexpr std::uint64_t kMaxBlocksPerSeek = 16;
constexpr base::Duration kMaxBatchTime = std::chrono::seconds(4);

::orderer::SeekInfo SeekOfRange(const RemoteRange& range) {
  ::orderer::SeekInfo seek;
  if (!range.waits) seek.set_behavior(::orderer::SeekInfo::FAIL_IF_NOT_READY);
  seek.mutable_start()->mutable_specified()->set_number(range.first);
  seek.mutable_stop()->mutable_specified()->set_number(range.last);
  return seek;
}

}  // namespace

// One call of a Deliver service. Peers and orderers number the fields of their responses alike.
class RemoteBlocks::Stream final : base::StreamHandler {
 public:
  // Sends the requests, whose answers arrive in their order.
  static Result<std::unique_ptr<Stream>> Open(const RemoteBlocks& server, const char* method,
                                              const std::vector<::orderer::SeekInfo>& seeks) {
    std::unique_ptr<Stream> opened(new Stream(server, method));
    for (const ::orderer::SeekInfo& seek : seeks) {
      auto request = server.user_.MakeEnvelope(common::DELIVER_SEEK_INFO, server.channel_, seek.SerializeAsString(),
                                               server.connection_.certificate_hash());
      if (!request) return std::unexpected(request.error());
      opened->stream_->Send(base::Bytes(std::move(*request)));
    }
    opened->stream_->HalfClose();
    return opened;
  }

  // Returns the next DeliverResponse. The end of the stream is an error.
  Result<base::Bytes> NextResponse(base::Duration limit) {
    GRAPEVINE_TRY(server_.connection_.waiter().Until([&] { return end_ || !queue_.empty(); }, limit, "a block"));
    if (queue_.empty()) {
      const bool is_lasting = end_->code == base::StatusCode::kUnimplemented;
      return Fail(is_lasting ? ErrorCode::kInvalid : ErrorCode::kUnavailable, "{} has stopped delivering blocks: {}",
                  server_.connection_.address(), end_->message);
    }
    base::Bytes response = std::move(queue_.front());
    queue_.pop_front();
    queued_bytes_ -= response.size();
    GrantCredit();
    return response;
  }

  // Returns the next block. A status in its place is an error.
  Result<RemoteBlock> NextBlock(base::Duration limit) {
    GRAPEVINE_ASSIGN(const auto& response, NextResponse(limit));
    wire::FieldReader fields(response);
    fields.Next();
    const wire::Field& content = fields.field();
    if (content.IsVarint(protos::DeliverResponse::kStatusFieldNumber)) return Refusal(content.integer);
    RemoteBlock block{.bytes = response.Slice(content.bytes), .view = {}};
    if (content.IsBytes(protos::DeliverResponse::kBlockAndPrivateDataFieldNumber)) {
      block.bytes = response.Slice(ledger::BytesField(content.bytes, protos::BlockAndPrivateData::kBlockFieldNumber));
      for (wire::FieldReader entries(content.bytes); entries.Next();) {
        if (!entries.field().IsBytes(protos::BlockAndPrivateData::kPrivateDataMapFieldNumber)) continue;
        const ByteView entry = entries.field().bytes;
        block.private_data[ledger::VarintField(entry, 1)] = response.Slice(ledger::BytesField(entry, 2));
      }
    }
    auto view = ledger::ParseBlock(block.bytes);
    if (!view || !view->has_header)
      return Fail(ErrorCode::kInvalid, "{} has delivered something that is no block", server_.connection_.address());
    block.view = std::move(*view);
    return block;
  }

 private:
  Stream(const RemoteBlocks& server, const char* method)
      : server_(server), stream_(server.connection_.connection().Open(method, {})) {
    stream_->SetHandler(*this);
    stream_->AllowLargeWindow();
    GrantCredit();
  }

  void OnMessage(base::Bytes message) override {
    has_credit_ = false;
    queued_bytes_ += message.size();
    queue_.push_back(std::move(message));
    GrantCredit();
  }
  void OnSent(std::size_t /*count*/) override {}
  void OnHalfClose() override {}
  void OnEnd(const base::Status& status) override { end_ = status; }

  void GrantCredit() {
    if (!end_ && queued_bytes_ < kMaxReadAheadBytes && !std::exchange(has_credit_, true)) stream_->Read(1);
  }

  std::unexpected<base::Error> Refusal(std::uint64_t status) const {
    ErrorCode code = ErrorCode::kInvalid;
    if (status == common::NOT_FOUND) code = ErrorCode::kNotFound;
    if (status == common::FORBIDDEN) code = ErrorCode::kDenied;
    if (status == common::SERVICE_UNAVAILABLE) code = ErrorCode::kUnavailable;
    const bool may_be_full = code == ErrorCode::kUnavailable && server_.peer_ == nullptr;
    return Fail(code, "{} answers {} to this user's request for blocks of channel '{}'{}",
                server_.connection_.address(), common::Status_Name(static_cast<int>(status)), server_.channel_,
                may_be_full ? fmt::format(": {}", delivery::kWhyDeliverIsUnavailable) : "");
  }

  const RemoteBlocks& server_;
  std::deque<base::Bytes> queue_;
  std::size_t queued_bytes_ = 0;
  bool has_credit_ = false;
  std::optional<base::Status> end_;
  const std::unique_ptr<base::Stream> stream_;
};

const char* RemoteBlocks::method() const { return peer_ != nullptr ? methods::kDeliver : methods::kOrdererDeliver; }

Result<RemoteBlock> RemoteBlocks::ReadEnd(bool is_newest) const {
  ::orderer::SeekInfo seek;
  seek.set_behavior(::orderer::SeekInfo::FAIL_IF_NOT_READY);
  is_newest ? void(seek.mutable_start()->mutable_newest()) : void(seek.mutable_start()->mutable_oldest());
  *seek.mutable_stop() = seek.start();
  GRAPEVINE_ASSIGN(const auto& stream, Stream::Open(*this, method(), {seek}));
  return stream->NextBlock(PeerClient::kCallTimeout);
}

Result<RemoteChainInfo> RemoteBlocks::ReadInfo() const {
  if (peer_ == nullptr) {
    GRAPEVINE_ASSIGN(const auto& newest, ReadEnd(/*is_newest=*/true));
    const msp::BlockHeader& header = newest.view.header;
    return RemoteChainInfo{header.number + 1, {header.Hash().ToString(), std::string(header.previous_hash)}};
  }
  GRAPEVINE_ASSIGN(const auto& info,
                   peer_->Propose({.channel = channel_, .chaincode = "qscc", .arguments = {"GetChainInfo", channel_}}));
  return RemoteChainInfo{ledger::VarintField(info, 1),
                         {std::string(ledger::BytesField(info, 2)), std::string(ledger::BytesField(info, 3))}};
}

Result<std::uint64_t> RemoteBlocks::FindFirstBlock() const {
  if (peer_ == nullptr) {
    GRAPEVINE_ASSIGN(const auto& oldest, ReadEnd(/*is_newest=*/false));
    return oldest.view.header.number;
  }
  const auto genesis =
      peer_->Propose({.channel = channel_, .chaincode = "qscc", .arguments = {"GetBlockByNumber", channel_, "0"}});
  if (genesis) return 0;
  if (const std::uint64_t first = FirstBlockInRefusal(genesis.error()); first > 0) return first;
  return std::unexpected(genesis.error());
}

// Deliver has one status for a missing channel, a block that is too new, and one that is too old.
base::Error RemoteBlocks::ExplainMissing(std::uint64_t number, base::Error refusal) const {
  const auto info = ReadInfo();
  if (!info) return {ErrorCode::kNotFound, info.error().message};
  if (number >= info->height) {
    refusal.message = fmt::format("block {} is not there: {} has {} blocks of channel '{}'", number,
                                  connection_.address(), info->height, channel_);
  } else if (const std::uint64_t first = FindFirstBlock().value_or(0); number < first) {
    refusal.message = fmt::format("block {} is not at {}, whose ledger begins with block {}, as after a snapshot",
                                  number, connection_.address(), first);
  }
  return refusal;
}

Result<void> RemoteBlocks::ReadRange(const RemoteRange& range, const Visitor& visit) const {
  if (range.first > range.last) return {};
  const std::vector<::orderer::SeekInfo> seeks = {SeekOfRange(range)};
  const auto stream = Stream::Open(*this, range.with_private_data ? methods::kDeliverWithPrivateData : method(), seeks);
  if (!stream) return std::unexpected(stream.error());
  for (std::uint64_t number = range.first;; ++number) {
    const auto block = (*stream)->NextBlock(range.waits ? Waiter::kForever : PeerClient::kCallTimeout);
    if (!block && block.error().code == ErrorCode::kNotFound)
      return std::unexpected(ExplainMissing(number, block.error()));
    if (!block) return std::unexpected(block.error());
    if (block->view.header.number != number) {
      return Fail(ErrorCode::kInvalid, "{} has delivered block {} in place of block {}", connection_.address(),
                  block->view.header.number, number);
    }
    GRAPEVINE_ASSIGN(const auto& goes_on, visit(*block));
    if (!goes_on || number == range.last) return {};
  }
}

Result<RemoteBlock> RemoteBlocks::Read(std::uint64_t number) const {
  RemoteBlock found;
  const auto read = ReadRange({.first = number, .last = number}, [&](const RemoteBlock& block) {
    found = block;
    return true;
  });
  if (!read) return std::unexpected(read.error());
  return found;
}

Result<RemoteBlock> RemoteBlocks::ReadConfig() const {
  auto newest = ReadEnd(/*is_newest=*/true);
  if (!newest || ledger::IsConfigBlock(newest->view)) return newest;
  GRAPEVINE_ASSIGN(const auto& number, ledger::LastConfigNumber(newest->view));
  return Read(number);
}

std::vector<base::Bytes> RemoteBlocks::ReadBatch(const std::set<std::uint64_t>& numbers, std::uint64_t newest,
                                                 bool is_filtered, std::size_t& size) const {
  if (size == 0 || !numbers.contains(newest)) return {};
  std::vector<::orderer::SeekInfo> seeks;
  for (auto next = std::reverse_iterator(numbers.upper_bound(newest)); next != numbers.rend() && size > 0;) {
    RemoteRange range{.first = *next + 1, .last = *next};
    const std::size_t left = size - std::min<std::size_t>(size, kMaxBlocksPerSeek);
    for (; next != numbers.rend() && *next + 1 == range.first && size > left; ++next, --size) --range.first;
    seeks.push_back(SeekOfRange(range));
  }
  const auto stream = Stream::Open(*this, is_filtered ? methods::kDeliverFiltered : method(), seeks);
  if (!stream) return {};
  const runtime::EventLoop& loop = connection_.waiter().loop();
  base::SteadyTime deadline = loop.Now() + PeerClient::kCallTimeout;
  std::vector<base::Bytes> blocks;
  std::size_t bytes = 0;
  bool is_slow = false;
  while (bytes <= kMaxReadAheadBytes) {
    const auto response = (*stream)->NextResponse(std::max(deadline - loop.Now(), base::Duration::zero()));
    is_slow = !response && response.error().code == ErrorCode::kTimeout;
    if (!response) break;
    wire::FieldReader fields(*response);
    if (!fields.Next() || fields.field().IsVarint(protos::DeliverResponse::kStatusFieldNumber)) continue;
    if (blocks.empty()) deadline = loop.Now() + kMaxBatchTime;
    bytes += response->size();
    blocks.push_back(response->Slice(fields.field().bytes));
  }
  size = std::min(blocks.size() * (is_slow ? 1 : kMaxBatchGrowth), 1 + blocks.size() * kUsualBatchBytes / (bytes + 1));
  return blocks;
}

Result<std::vector<std::string>> ListPeerChannels(PeerClient& peer) {
  GRAPEVINE_ASSIGN(const auto& payload,
                   peer.Propose({.channel = {}, .chaincode = "cscc", .arguments = {"GetChannels"}}));
  protos::ChannelQueryResponse joined;
  joined.ParseFromString(payload);
  std::vector<std::string> names;
  for (const protos::ChannelInfo& channel : joined.channels()) names.push_back(channel.channel_id());
  if (names.empty()) return Fail(ErrorCode::kNotFound, "the peer is in no channel: `grapevine channel join -b BLOCK`");
  std::ranges::sort(names);
  return names;
}

std::uint64_t FirstBlockInRefusal(const base::Error& error) {
  constexpr ByteView kFirstBlock = texts::kFirstBlock;
  const std::string& message = error.message;
  std::uint64_t first = 0;
  if (const std::size_t found = message.find(kFirstBlock); found != std::string::npos)
    std::from_chars(message.data() + found + kFirstBlock.size(), message.data() + message.size(), first);
  return first;
}

}  // namespace grapevine::tools
