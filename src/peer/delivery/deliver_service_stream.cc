#include "delivery/deliver_service_stream.h"

#include <algorithm>
#include <utility>

#include "base/log_event.h"
#include "crypto/hash.h"
#include "delivery/resumable_stream.h"
#include "delivery/run_source.h"

namespace grapevine::delivery {

using base::ErrorCode;

namespace {

// The gRPC libraries of Fabric's clients take up to so much of a stream that the application does not read.
constexpr std::uint64_t kLargestUsualWindow = std::uint64_t{1} << 20;

base::Counter& Count(base::Metrics& metrics, const std::string& name, const char* help,
                     const base::Labels& labels = {}) {
  return metrics.GetCounter(name, help, labels);
}

// What a failed check of access means: the signer may not read, or nobody can tell now.
SeekRefusal AccessRefusal(ErrorCode code) {
  switch (code) {
    case ErrorCode::kInvalid:
    case ErrorCode::kNotFound:
    case ErrorCode::kDenied:
      return {DeliverStatus::kForbidden, "access_denied"};
    default:
      return {DeliverStatus::kServiceUnavailable, "access_not_checked"};
  }
}

// Clients that ask for best effort take what there is.
bool IsCutOff(const DeliverSource& source, const SeekInfo& seek) { return !seek.best_effort && !source.is_supplied(); }
constexpr SeekRefusal kCutOff{DeliverStatus::kServiceUnavailable, "no_new_blocks"};

SeekRefusal ReadRefusal(ErrorCode code) {
  if (code == ErrorCode::kNotFound) return {DeliverStatus::kNotFound, "block_not_available"};
  return {DeliverStatus::kServiceUnavailable, "block_not_read"};
}

}  // namespace

DeliverStream::DeliverStream(DeliverContext& context, const ServedMethod& method, std::unique_ptr<base::Stream> stream,
                             StreamOwner owner)
    : context_(context), method_(method), stream_(std::move(stream)), owner_(std::move(owner)) {
  Count(context_.environment.metrics, "deliver_streams_opened", "Streams to the Deliver service that were opened.")
      .Add();
  stream_->SetHandler(*this);
  stream_->SetReceiveLimit(context_.config.max_request_bytes);
  stream_->Read(1);
}

DeliverStream::~DeliverStream() {
  EndRequest(false);
  while (!unsent_.empty()) ForgetFirstUnsent();
  Count(context_.environment.metrics, "deliver_streams_closed", "Streams to the Deliver service that are over.").Add();
}

base::Labels DeliverStream::ChannelLabels(const std::string& channel) const {
  return {{"channel", channel},
          {"filtered", method_.method.filtered ? "true" : "false"},
          {"data_type", method_.method.data_type}};
}

void DeliverStream::Stop(const SeekRefusal& refusal) {
  if (!finished_) Refuse(refusal);
}

void DeliverStream::CutOff() {
  if (finished_ || !unsent_.empty()) return;
  stream_->Finish({.code = base::StatusCode::kResourceExhausted,
                   .message = "other clients need the place of this stream: try again later",
                   .details = {}});
}

void DeliverStream::OnMessage(base::Bytes message) {
  if (finished_) return;
  if (const auto accepted = Accept(message); !accepted) return Refuse(accepted.error());
  CheckAccess([this] { Begin(); });
}

SeekResult<void> DeliverStream::Accept(const base::Bytes& message) {
  GRAPEVINE_ASSIGN(auto&& envelope, ParseSeekEnvelope(message));
  const base::WallTime now = context_.environment.executor.WallNow();
  GRAPEVINE_TRY(CheckTimestamp(envelope, now, context_.config.time_window));
  GRAPEVINE_TRY(CheckCertificateHash(envelope));
  DeliverSource* const source = method_.find_source(envelope.channel);
  if (source == nullptr) {
    return std::unexpected(SeekRefusal{DeliverStatus::kNotFound, "unknown_channel"});
  }
  GRAPEVINE_ASSIGN(const auto& seek, ParseSeekInfo(envelope.seek_info));
  if (IsCutOff(*source, seek)) return std::unexpected(kCutOff);

  base::Metrics& metrics = context_.environment.metrics;
  const base::Labels labels = ChannelLabels(envelope.channel);
  Count(metrics, "deliver_requests_received", "Requests to the Deliver service for a known channel.", labels).Add();
  request_.emplace(
      Request{.envelope = std::move(envelope),
              .seek = seek,
              .source = *source,
              .blocks_sent = Count(metrics, "deliver_blocks_sent", "Blocks that the Deliver service sent.", labels)});
  ++context_.requests[source];
  return {};
}

SeekResult<void> DeliverStream::CheckCertificateHash(const SeekEnvelope& envelope) const {
  if (!context_.config.mutual_tls) return {};
  const base::Bytes& certificate = stream_->peer().certificate;
  if (certificate.empty() || crypto::Sha256(certificate).view() != envelope.tls_cert_hash) {
    return std::unexpected(SeekRefusal{DeliverStatus::kBadRequest, "tls_cert_hash"});
  }
  return {};
}

void DeliverStream::CheckAccess(std::function<void()> granted) {
  busy_ = true;
  auto check = [this, granted = std::move(granted)]() mutable {
    request_->config_sequence = request_->source.config_sequence();
    const SeekEnvelope& envelope = request_->envelope;
    return request_->source.CheckAccess(
        envelope.identity, envelope.signature, envelope.payload,
        [this, granted = std::move(granted)](base::Result<base::WallTime> expires) mutable {
          HaveChecked(std::move(expires), std::exchange(granted, nullptr));
        });
  };
  pending_ =
      context_.proofs.Run(request_->envelope.identity, msp::ProofTurns::ClientAt(stream_->peer()), std::move(check));
}

void DeliverStream::HaveChecked(base::Result<base::WallTime> expires, const std::function<void()>& granted) {
  busy_ = false;
  pending_.Reset();
  if (!expires) return Refuse(AccessRefusal(expires.error().code), expires.error().message);
  request_->expires = *expires;
  granted();
}

void DeliverStream::Begin() {
  std::uint64_t height = request_->source.height();
  if (const auto resumed = FindResumedBlock(*stream_)) {
    request_->seek.start = {.kind = SeekPosition::Kind::kSpecified, .number = *resumed};
    height = std::max(height, *resumed);  // the peer may still be committing the blocks before it
  }
  const auto range = ResolveSeek(request_->seek, height, request_->source.first_block());
  if (!range) return Refuse(range.error());
  request_->next = range->first;
  request_->last = range->last;
  Continue();
}

// Does what is to be done next for the request, if anything can be done now.
void DeliverStream::Continue() {
  if (!request_ || busy_) return;
  RecordPosition(*stream_, request_->envelope.channel, request_->next);
  growth_.Reset();
  room_.Reset();
  if (IsCutOff(request_->source, request_->seek)) return Refuse(kCutOff);
  if (stream_->unsent() >= context_.config.max_unsent) return;
  if (unsent_bytes_ > 0 && unsent_bytes_ >= context_.config.max_unsent_bytes) return;
  if (request_->next >= request_->source.height()) {
    if (!request_->seek.wait) return Refuse({DeliverStatus::kNotFound, "not_ready"});
    growth_ = request_->source.OnGrowth([this] { Continue(); });
    return;
  }
  if (!HasRoom()) return;
  if (request_->expires < context_.environment.executor.WallNow()) {
    return Refuse({DeliverStatus::kForbidden, "identity_expired"});
  }
  if (request_->config_sequence != request_->source.config_sequence()) return CheckAccess([this] { Continue(); });
  Read();
}

void DeliverStream::Read() {
  busy_ = true;
  const SeekEnvelope& envelope = request_->envelope;
  const DeliverReader reader{
      .identity = envelope.identity, .signature = envelope.signature, .message = envelope.payload};
  const std::uint64_t first = request_->next;
  if (auto* const runs = dynamic_cast<RunSource*>(&request_->source)) {
    const WantedRun wanted{.first = first,
                           .last = HasRoomForRun() ? std::min(request_->last, runs->height() - 1) : first,
                           .headers_only = request_->seek.headers_only,
                           .is_only_reader = context_.requests.at(runs) == 1};
    pending_ = runs->ReadResponses(reader, wanted,
                                   [this](base::Result<RunSource::Responses> run) { HaveRead(std::move(run)); });
    return;
  }
  pending_ = request_->source.ReadResponseFor(reader, first, request_->seek.headers_only,
                                              [this](const base::Result<base::Bytes>& response) {
                                                if (!response) return HaveRead(std::unexpected(response.error()));
                                                HaveRead(std::vector{*response});
                                              });
}

void DeliverStream::HaveRead(base::Result<std::vector<base::Bytes>> responses) {
  busy_ = false;
  if (!responses) return Refuse(ReadRefusal(responses.error().code), responses.error().message);
  // The read may have waited for long, and the client may have been revoked or have expired meanwhile. All responses
  // are queued in this event, so this check holds for each of them.
  if (request_->config_sequence != request_->source.config_sequence() ||
      request_->expires < context_.environment.executor.WallNow()) {
    return Continue();
  }
  // Others may have filled the budget meanwhile: then it is read again later.
  if (HasRoom()) SendBlocks(std::move(*responses));
}

// Whether the budgets have room for the next response. Clients at the head of the chain share equal responses, and
// always go on.
bool DeliverStream::HasRoom() {
  if (request_->next + 1 == request_->source.height()) return true;
  // What it has queued itself brings it back when it is sent; others may take long.
  if (!unsent_.empty()) return HasRoomForRun();
  const std::size_t eighths = owner_.budget.full() ? SendBudget::kEighthsBeyondShare : SendBudget::kEighthsWithinShare;
  if (context_.budget.IsBelow(taken_bytes_ > kLargestUsualWindow ? eighths + 1 : eighths)) return true;
  owner_.no_room();
  room_ = context_.environment.executor.After(context_.config.room_retry, [this] { Continue(); });
  return false;
}

bool DeliverStream::HasRoomForRun() const {
  return context_.budget.is_ample() && owner_.budget.is_ample() && unsent_bytes_ < context_.config.max_unsent_bytes;
}

void DeliverStream::SendBlocks(std::vector<base::Bytes> responses) {
  for (base::Bytes& response : responses) {
    // Responses with private data are made for each client, but are equal for clients with the same rights.
    const bool is_newest = request_->next + 1 == request_->source.height();
    Send(is_newest ? context_.budget.Share(std::move(response)) : std::move(response));
    request_->blocks_sent.Add();
    if (request_->next == request_->last) {
      RecordPosition(*stream_, request_->envelope.channel, request_->next);
      return Complete();
    }
    ++request_->next;
    if (!HasRoomForRun()) break;
  }
  Continue();
}

void DeliverStream::Send(base::Bytes message) {
  if (unsent_.empty()) last_taken_ = context_.environment.executor.Now();
  unsent_.push_back(message);
  unsent_bytes_ += message.size();
  context_.budget.Add(message);
  owner_.budget.Add(message);
  stream_->Send(std::move(message));
}

void DeliverStream::ForgetFirstUnsent() {
  unsent_bytes_ -= unsent_.front().size();
  taken_bytes_ += unsent_.front().size();
  context_.budget.Remove(unsent_.front());
  owner_.budget.Remove(unsent_.front());
  unsent_.pop_front();
}

// Every request that was counted as received ends here, also one that its client gives up.
void DeliverStream::EndRequest(bool success) {
  if (!request_) return;
  base::Labels labels = ChannelLabels(request_->envelope.channel);
  labels.emplace_back("success", success ? "true" : "false");
  Count(context_.environment.metrics, "deliver_requests_completed", "Requests that have ended.", labels).Add();
  if (--context_.requests.at(&request_->source) == 0) context_.requests.erase(&request_->source);
  request_.reset();
}

void DeliverStream::Complete() {
  EndRequest(true);
  Send(StatusResponse(DeliverStatus::kSuccess));
  if (half_closed_) return Finish();
  stream_->Read(1);
}

void DeliverStream::Refuse(const SeekRefusal& refusal, const std::string& detail) {
  base::Metrics& metrics = context_.environment.metrics;
  Count(metrics, "gossip_delivery_refused", "Requests to the Deliver service that were not served.",
        {{"type", "seek"}, {"reason", refusal.reason}})
      .Add();
  if (context_.refusals.Allow()) {
    context_.environment.log.With(base::kEventField, base::kRefusalEvent)
        .Warn("request of {} refused with {}: {}{}{}", stream_->peer().address, ToString(refusal.status),
              refusal.reason, detail.empty() ? "" : ": ", detail);
  }
  EndRequest(false);
  Send(StatusResponse(refusal.status));
  Finish();
}

// What is queued still goes out.
void DeliverStream::Finish() {
  if (std::exchange(finished_, true)) return;
  EndRequest(false);
  pending_.Reset();
  growth_.Reset();
  room_.Reset();
  stream_->Finish({});
  cut_off_ = context_.environment.executor.After(context_.config.finish_timeout, [this] { End(); });
}

void DeliverStream::OnSent(std::size_t count) {
  for (; count > 0 && !unsent_.empty(); --count) ForgetFirstUnsent();
  last_taken_ = context_.environment.executor.Now();
  Continue();
}

void DeliverStream::OnHalfClose() {
  half_closed_ = true;
  if (!request_) Finish();
}

void DeliverStream::OnEnd(const base::Status&) { End(); }

void DeliverStream::End() {
  const auto over = std::move(owner_.over);
  over();
}

}  // namespace grapevine::delivery
