#include "delivery/orderer_stream.h"

#include <utility>

#include "base/client_channel.h"
#include "base/grpc_methods.h"
#include "base/silence.h"
#include "base/utc_time.h"
#include "common/common.pb.h"
#include "delivery/deliver_messages.h"
#include "delivery/full_orderer.h"
#include "msp/block.h"

namespace grapevine::delivery {

namespace {

constexpr std::size_t kMaxReasonLength = 256;  // cuts the reason that a remote gives

// What an orderer means by the status with which it ends the delivery of a request that is well-formed.
std::string Explain(std::int32_t status, base::WallTime now) {
  switch (status) {
    case common::BAD_REQUEST:
      return fmt::format(
          ": clocks may differ by 15 minutes, and this machine's says {}; or TLS ends on the way to "
          "an orderer that wants client certificates",
          base::FormatUtcMinute(now));
    case common::FORBIDDEN:
      return ": the channel is in maintenance or does not let this peer read, or the peer's certificate has expired";
    case common::NOT_FOUND:
      return ": it does not have the channel";
    case common::SERVICE_UNAVAILABLE:
      return fmt::format(": {}", kWhyDeliverIsUnavailable);
    default:
      return {};
  }
}

}  // namespace

OrdererStream::OrdererStream(const OrdererStreamContext& context, const OrdererAddress& address,
                             OrdererStreamOptions options, OrdererStreamUser& user)
    : context_(context), options_(options), user_(user), next_(options.start) {
  pending_ = base::ClientChannel::Connect(
      context_.environment.executor,
      [&dialer = context_.dialer, address](base::Duration timeout, base::ClientChannel::Dialled done) {
        return dialer.Dial(address, timeout, std::move(done));
      },
      context_.conn_timeout,
      [this](base::Result<std::unique_ptr<base::Connection>> connection) { Connected(std::move(connection)); });
}

void OrdererStream::Connected(base::Result<std::unique_ptr<base::Connection>> connection) {
  if (!connection) return Fail({"dial", "cannot connect: " + connection.error().message});
  connection_ = std::move(*connection);
  const DeliverRequest request{context_.channel,
                               context_.identity,
                               context_.dialer.client_certificate(),
                               context_.environment.executor.WallNow(),
                               options_.start,
                               options_.headers_only,
                               options_.from_newest};
  base::Bytes payload = MakeRequestPayload(request, context_.environment.random);
  pending_ = context_.crypto.Sign(
      payload, [this, payload](base::Result<base::Bytes> signature) { Signed(payload, std::move(signature)); });
}

void OrdererStream::Signed(const base::Bytes& payload, base::Result<base::Bytes> signature) {
  if (!signature) return Fail({"signing", "the request cannot be signed: " + signature.error().message, true});
  stream_ = connection_->Open(methods::kOrdererDeliver, {});
  stream_->SetHandler(*this);
  stream_->SetReceiveLimit(options_.max_message_bytes);
  if (!options_.headers_only) stream_->AllowLargeWindow();
  stream_->Send(MakeRequestEnvelope(payload, *signature));
  if (wanted_ > 0) stream_->Read(std::exchange(wanted_, 0));
  user_.OnOpened();
}

void OrdererStream::Read() {
  if (stream_ != nullptr) {
    stream_->Read(1);
  } else {
    ++wanted_;
  }
}

// A proxy's error counts as an answer, because a proxy that has lost the orderer also ends the stream.
base::Handle OrdererStream::Probe(std::move_only_function<void(bool)> done) const {
  return connection_->Unary(methods::kProbe, {}, {.metadata = {}, .timeout = base::kProbeTimeout},
                            [done = std::move(done)](const base::UnaryResult& result) mutable {
                              done(result.status.code != base::StatusCode::kDeadlineExceeded);
                            });
}

void OrdererStream::OnMessage(base::Bytes message) {
  auto response = ParseDeliverResponse(message);
  if (!response) return Fail({"malformed", response.error().message});
  if (!response->block) {
    return Fail({.reason = "status",
                 .message = "it ended the delivery with status " + StatusName(response->status) +
                            Explain(response->status, context_.environment.executor.WallNow()),
                 .is_forbidden = response->status == common::FORBIDDEN});
  }
  msp::Block block(std::move(*response->block));
  if (!block.view()) return Fail({"malformed", block.view().error().message});
  if (!block.view()->has_header) return Fail({"malformed", "it sent a block without header"});
  if (std::exchange(options_.from_newest, false)) next_ = block.view()->header.number;
  if (const std::uint64_t number = block.view()->header.number; number != next_) {
    return Fail({"wrong_number", fmt::format("it sent block {} instead of {}", number, next_)});
  }
  user_.OnBlock(next_++, std::move(block));
}

void OrdererStream::OnHalfClose() { Fail({"stream_ended", "it ended the delivery"}); }

void OrdererStream::OnEnd(const base::Status& status) {
  Fail({"stream_ended",
        fmt::format("the stream ended: {} {}", ToString(status.code), status.message.substr(0, kMaxReasonLength))});
}

void OrdererStream::Fail(DeliverFailure failure) {
  stream_.reset();
  connection_.reset();
  user_.OnStreamFailed(std::move(failure));
}

}  // namespace grapevine::delivery
