#include "comm/comm.h"

#include <algorithm>
#include <utility>

#include "base/inspection.h"
#include "base/silence.h"

namespace grapevine::comm {
namespace {

// A stream that has ended is kept until slow subscribers have taken its messages. Beyond this many such streams, the
// oldest is dropped.
constexpr std::size_t kMaxDraining = 256;
// A cancellation that waits for acknowledgements is tried again after this time.
constexpr base::Duration kPostponedCancelInterval = 100ms;
// The third copy is for Fabric 2.5, whose clean-up of an old stream can end the new one. More copies of a message that
// ends each stream would make its receiver dead (R7).
constexpr std::ptrdiff_t kMaxCopiesForPeer = 3;

base::Error StoppedError() { return {base::ErrorCode::kCancelled, "the communication layer has stopped"}; }

}  // namespace

Comm::Comm(base::Environment environment, base::Transport& transport, base::Server& server, msp::IdentityMapper& mapper,
           msp::MessageCrypto& crypto, CommConfig config)
    : environment_{environment.executor, environment.workers, environment.random, environment.metrics,
                   environment.log.Named("comm")},
      config_(config),
      metrics_(environment_.metrics),
      context_{environment_, config_, mapper, crypto, metrics_},
      demultiplexer_(environment_),
      presumed_dead_(environment_.executor),
      identity_switch_(environment_.executor),
      acked_sends_(environment_.executor, [this](const wire::PkiId& pki_id) { AcknowledgementIsOverdue(pki_id); }),
      dialer_(context_, transport),
      probes_(context_, dialer_),
      acceptor_(context_, server,
                [this](std::unique_ptr<OwnedStream> stream, const std::shared_ptr<const ConnectionInfo>& info) {
                  Incoming(std::move(stream), info);
                }),
      purges_(mapper.OnPurge([this](const msp::IdentityMapper::Entry& entry, const std::string& reason) {
        context_.log().Info("identity {} was purged: {}", entry.pki_id.Short(), reason);
        if (stopped_) return;
        IdentitySwitched(entry.pki_id);  // before the streams end
        CloseConn(entry.pki_id);
      })) {}

Comm::~Comm() { Stop(); }

// The order matters: first refuse new streams, then close the open ones, then end the subscriptions.
void Comm::Stop() {
  if (std::exchange(stopped_, true)) return;
  acceptor_.Stop();
  for (auto& [pki_id, link] : links_) link->Close("stopped");
  acked_sends_.FailAll(StoppedError());
  postponed_cancels_.clear();
  probes_.FailAll(StoppedError());
  demultiplexer_.Close();
  draining_.clear();
  presumed_dead_.Close();
  identity_switch_.Close();
}

// ---- Sending

PeerLink* Comm::FindLink(const wire::PkiId& pki_id) {
  const auto found = links_.find(pki_id);
  return found == links_.end() ? nullptr : found->second.get();
}

template <typename Visit>
void Comm::ForEachStreamOf(const wire::PkiId& pki_id, Visit visit) const {
  if (const auto found = links_.find(pki_id); found != links_.end()) found->second->ForEachOpenStream(visit);
}

PeerLink* Comm::LinkFor(const wire::PkiId& pki_id) {
  if (PeerLink* link = FindLink(pki_id)) return link;
  if (links_.size() >= config_.max_peers) return nullptr;
  PeerLinkHost& host = *this;
  return links_.emplace(pki_id, std::make_unique<PeerLink>(context_, host, pki_id)).first->second.get();
}

void Comm::SendToPeer(const wire::PkiId& pki_id, const base::Endpoint& endpoint, OutgoingMessage&& message) {
  if (PeerLink* link = LinkFor(pki_id)) return link->Send(std::move(message), endpoint);
  Drop(context_, std::move(message), "too_many_peers", {base::ErrorCode::kExhausted, "too many peers are connected"});
}

OutgoingMessage Comm::MakeOutgoing(const wire::Envelope& envelope, MessageKind kind) {
  OutgoingMessage outgoing;
  outgoing.bytes = envelope.encoded();
  outgoing.kind = kind;
  outgoing.lane = LaneOf(kind);
  outgoing.depth = DepthToken(metrics_.send_queue);
  return outgoing;
}

void Comm::Send(const wire::Envelope& message, const std::vector<RemotePeer>& peers) {
  if (stopped_) return;
  const MessageKind kind = KindOf(message);
  for (const RemotePeer& peer : peers) {
    if (peer.pki_id) SendToPeer(*peer.pki_id, peer.endpoint, MakeOutgoing(message, kind));
  }
}

void Comm::Send(const wire::Envelope& message, const wire::PkiId& pki_id, const base::Endpoint& endpoint) {
  if (!stopped_) SendToPeer(pki_id, endpoint, MakeOutgoing(message, KindOf(message)));
}

// Tracks the copies of one SendWithAck message, to measure whether they are making progress.
struct Comm::Upload {
  struct Copy {
    wire::PkiId peer;
    std::weak_ptr<bool> unsent;      // expires when the copy has been sent or dropped
    std::uint64_t stream_bytes = 0;  // sent to the peer at the last measurement
  };
  std::vector<Copy> copies;
  std::uint64_t bytes = 0;

  // Returns false also if the peer's copy is deferred, or has not left yet.
  bool MayRepeat(const wire::PkiId& peer) const {
    const auto count = std::ranges::count(copies, peer, &Copy::peer);
    return count > 0 && count < kMaxCopiesForPeer &&
           std::ranges::all_of(copies, [&](const Copy& copy) { return copy.peer != peer || copy.unsent.expired(); });
  }
};

// Returns the total bytes that were sent to the recipients while their copies were queued or being sent.
std::uint64_t Comm::Measure(Upload& upload) const {
  for (Upload::Copy& copy : upload.copies) {
    if (copy.unsent.expired()) continue;
    const std::uint64_t before = std::exchange(copy.stream_bytes, 0);
    ForEachStreamOf(copy.peer, [&](const PeerStream& stream) { copy.stream_bytes += stream.sent_bytes(); });
    upload.bytes += std::max(copy.stream_bytes, before) - before;
  }
  return upload.bytes;
}

void Comm::SendAcked(const wire::Envelope& envelope, std::uint64_t nonce, base::Duration timeout,
                     const RemotePeer& peer, Upload& upload) {
  if (stopped_) return;
  OutgoingMessage outgoing = MakeOutgoing(envelope, KindOf(envelope));
  outgoing.options = std::make_unique<SendOptions>();
  outgoing.options->deadline = environment_.executor.Now() + timeout;
  outgoing.options->dropped = lifetime_.Guard([this, nonce, id = *peer.pki_id](const base::Error& error) {
    acked_sends_.Report(nonce, id, std::unexpected(error));
  });
  auto unsent = std::make_shared<bool>();
  Upload::Copy& copy = upload.copies.emplace_back(Upload::Copy{.peer = *peer.pki_id, .unsent = unsent});
  outgoing.options->on_its_way = base::Handle([unsent = std::move(unsent)] {});
  SendToPeer(*peer.pki_id, peer.endpoint, std::move(outgoing));
  ForEachStreamOf(copy.peer, [&](const PeerStream& stream) { copy.stream_bytes += stream.sent_bytes(); });
}

base::Handle Comm::SendWithAck(const wire::Message& message, base::Duration timeout, std::size_t min_ack,
                               const std::vector<RemotePeer>& peers, AckedSends::Done done) {
  wire::Message copy = message;
  const std::uint64_t nonce = copy.nonce = environment_.random.Next();
  const wire::Envelope envelope = wire::UnsignedEnvelope(copy);
  const auto upload = std::make_shared<Upload>();
  base::Handle handle;
  acked_sends_.Start(
      nonce, timeout, min_ack, peers, [this, upload] { return Measure(*upload); },
      [this, envelope, nonce, upload](const RemotePeer& peer, base::Duration time) {
        if (!upload->MayRepeat(*peer.pki_id)) return;
        base::MarkRecovery("acknowledged-send-repeated");
        SendAcked(envelope, nonce, time, peer, *upload);
      },
      std::move(done), &handle);
  if (stopped_) {
    acked_sends_.FailAll(StoppedError());
    return handle;
  }
  const bool nearest_first = min_ack > 0 && envelope.encoded().size() >= kLargeMessageBytes;
  // Peers with the same PKI-ID get one copy. A peer that must be dialled first counts as the most distant.
  std::map<std::pair<base::Duration, wire::PkiId>, RemotePeer> targets;
  for (const RemotePeer& peer : peers) {
    if (!peer.pki_id.has_value()) continue;
    const base::Duration round_trip = nearest_first ? RoundTrip(*peer.pki_id) : base::Duration::zero();
    targets.emplace(std::pair(round_trip > base::Duration::zero() ? round_trip : base::Duration::max(), *peer.pki_id),
                    peer);
  }
  std::vector<RemotePeer> others;
  for (const auto& [order, peer] : targets) {
    if (nearest_first && upload->copies.size() >= min_ack) {
      others.push_back(peer);
    } else {
      SendAcked(envelope, nonce, timeout, peer, *upload);
    }
  }
  if (others.empty()) return handle;
  acked_sends_.Defer(nonce, timeout,
                     lifetime_.Guard([this, envelope, nonce, timeout, others = std::move(others), upload] {
                       for (const RemotePeer& peer : others) SendAcked(envelope, nonce, timeout, peer, *upload);
                     }));
  return handle;
}

void Comm::Answer(const wire::PkiId& pki_id, std::uint64_t stream_id, const wire::Envelope& envelope,
                  base::Handle on_its_way) {
  if (stopped_) return;
  OutgoingMessage answer = MakeOutgoing(envelope, KindOf(envelope));
  answer.options = std::make_unique<SendOptions>();
  answer.options->deadline = environment_.executor.Now() + config_.conn_timeout;
  answer.options->stream = stream_id;
  answer.options->on_its_way = std::move(on_its_way);
  if (PeerLink* link = FindLink(pki_id)) return link->Answer(std::move(answer));
  metrics_.DroppedSend("no_stream");
}

// ---- Dialling

base::Handle Comm::DialFor(const wire::PkiId& pki_id, const base::Endpoint& endpoint) {
  return dialer_.Connect(endpoint, /*probe=*/false,
                         [this, pki_id, endpoint](base::Result<std::unique_ptr<comm::Handshake>> handshake) {
                           Dialled(pki_id, endpoint, std::move(handshake));
                         });
}

base::Handle Comm::RedialAfterResets(std::function<base::Endpoint(const wire::PkiId&)> endpoint_of) {
  endpoint_after_reset_ = std::move(endpoint_of);
  return base::Handle(lifetime_.Guard([this] { endpoint_after_reset_ = nullptr; }));
}

base::Endpoint Comm::EndpointAfterReset(const wire::PkiId& pki_id) {
  return endpoint_after_reset_ == nullptr ? base::Endpoint() : endpoint_after_reset_(pki_id);
}

base::Handle Comm::CheckSilentStreams(std::function<std::optional<wire::Envelope>(const wire::PkiId&)> question_for) {
  question_for_ = std::move(question_for);
  return base::Handle(lifetime_.Guard([this] { question_for_ = nullptr; }));
}

void Comm::CheckStreams(const wire::PkiId& pki_id, base::Duration quiet) {
  ForEachStreamOf(pki_id, [quiet, now = environment_.executor.Now()](PeerStream& stream) {
    if (now - stream.last_heard() >= quiet) stream.CheckAfter(base::Silence::kLimit + stream.round_trip());
  });
}

std::optional<OutgoingMessage> Comm::QuestionFor(const wire::PkiId& pki_id) {
  const auto question = question_for_ == nullptr ? std::nullopt : question_for_(pki_id);
  if (!question) return std::nullopt;
  return MakeOutgoing(*question, KindOf(*question));
}

void Comm::RepeatUnacknowledged(const wire::PkiId& pki_id) {
  environment_.executor.Post(lifetime_.Guard([this, pki_id] { acked_sends_.Repeat(pki_id, base::Duration::zero()); }));
}

// A peer that answers with an unexpected PKI-ID is accepted only if it belongs to the expected peer's organisation. It
// is then assumed to have renewed its certificate.
void Comm::Dialled(const wire::PkiId& expected, const base::Endpoint& endpoint,
                   base::Result<std::unique_ptr<comm::Handshake>> handshake) {
  PeerLink& dialled = *links_.at(expected);
  if (!handshake.has_value()) return dialled.DialFailed(handshake.error());
  const wire::PkiId found = (*handshake)->remote()->pki_id;
  // This is empty if the identity has been purged since it was checked.
  const std::string organization = context_.mapper.OrganizationOf(found);
  if (found != expected && (organization.empty() || organization != context_.mapper.OrganizationOf(expected))) {
    metrics_.Handshake("initiator", "unexpected_peer");
    return dialled.DialFailed(
        {base::ErrorCode::kDenied,
         fmt::format("found {} instead of {}, and not of the same organisation", found.Short(), expected.Short())});
  }
  if (found != expected) IdentitySwitched(expected);
  PeerLink* const link = organization.empty() ? nullptr : LinkFor(found);
  if (link == nullptr)
    return dialled.DialFailed({base::ErrorCode::kDenied, "too many peers, or the identity was purged"});
  link->OfferOutgoing(std::move(*handshake), endpoint,
                      link == &dialled ? std::vector<OutgoingMessage>() : dialled.Abandon());
}

void Comm::Incoming(std::unique_ptr<OwnedStream> stream, const std::shared_ptr<const ConnectionInfo>& info) {
  // The identity may have been purged since it was checked.
  const bool known = !context_.mapper.OrganizationOf(info->pki_id).empty();
  PeerLink* const link = known ? LinkFor(info->pki_id) : nullptr;
  if (link != nullptr) return link->Accept(std::move(stream), info);
  metrics_.StreamEnd(false, known ? "too_many_peers" : "purged");
  acceptor_.Refuse(std::move(stream), {base::StatusCode::kUnavailable, "not accepted now", {}});
}

// ---- Receiving

void Comm::Start(const wire::PkiId& pki_id, PeerStream& stream) {
  stream.Start(demultiplexer_, std::make_shared<const ReceivedMessage::Responder>(
                                   [this, alive = lifetime_.Watch(), pki_id, stream_id = stream.id()](
                                       const wire::Envelope& answer, base::Handle on_its_way) {
                                     if (!alive.expired()) Answer(pki_id, stream_id, answer, std::move(on_its_way));
                                   }));
}

bool Comm::HasExceededLimit(const wire::PkiId& pki_id) const {
  const auto found = links_.find(pki_id);
  return found != links_.end() && found->second->has_exceeded_limit();
}

void Comm::LeaveToDrain(std::unique_ptr<PeerStream> stream) {
  if (stopped_) return;
  const std::uint64_t id = next_id_++;
  PeerStream& draining = *draining_.emplace(id, std::move(stream)).first->second;
  draining.End([this, id] {
    // The stream is destroyed later, because it may be in the middle of an event.
    environment_.executor.Post([drained = std::move(draining_.extract(id).mapped())] {});
  });
  if (draining_.size() <= kMaxDraining) return;
  metrics_.DroppedReceive("draining");
  draining_.erase(draining_.begin());
}

void Comm::Acknowledged(const wire::PkiId& pki_id, const wire::Message& acknowledgement) {
  const std::string& error = acknowledgement.As<wire::Acknowledgement>()->error;
  base::Result<void> outcome;
  if (!error.empty()) outcome = std::unexpected(base::Error{base::ErrorCode::kDenied, error});
  const bool awaited = acked_sends_.Report(acknowledgement.nonce, pki_id, std::move(outcome));
  if (!awaited) metrics_.DroppedReceive("unexpected_ack");
}

AcceptedMessages Comm::Accept(std::string name, std::function<bool(const ReceivedMessage&)> predicate,
                              std::size_t capacity) {
  return demultiplexer_.Subscribe(
      std::move(name),
      [predicate = std::move(predicate)](const ReceivedMessagePtr& message) { return predicate(*message); }, capacity);
}

// ---- Everything else

void Comm::PresumeDead(const wire::PkiId& pki_id) {
  if (stopped_) return;
  metrics_.presumed_dead.Add();
  presumed_dead_.Raise(pki_id);
}

void Comm::IdentitySwitched(const wire::PkiId& pki_id) {
  metrics_.identity_switches.Add();
  identity_switch_.Raise(pki_id);
}

void Comm::Retire(const wire::PkiId& pki_id) {
  environment_.executor.Post(lifetime_.Guard([this, pki_id] {
    const PeerLink* link = FindLink(pki_id);
    if (link != nullptr && link->idle()) links_.erase(pki_id);
  }));
}

void Comm::CloseConn(const wire::PkiId& pki_id) {
  if (PeerLink* link = FindLink(pki_id)) link->Close("closed");
}

void Comm::CancelArrival(const wire::PkiId& pki_id) {
  postponed_cancels_.erase(pki_id);
  if (!acked_sends_.IsAwaiting(pki_id)) return CloseConn(pki_id);
  postponed_cancels_[pki_id] = environment_.executor.After(kPostponedCancelInterval, [this, pki_id] {
    if (IsArriving(pki_id)) return CancelArrival(pki_id);
    postponed_cancels_.erase(pki_id);
  });
}

void Comm::AcknowledgementIsOverdue(const wire::PkiId& pki_id) {
  PeerLink* const link = FindLink(pki_id);
  if (postponed_cancels_.erase(pki_id) == 0 || link == nullptr) return;
  link->ReplaceStreams();
  acked_sends_.Repeat(pki_id, config_.close_linger + config_.conn_timeout);
}

std::size_t Comm::DropQueuedBlocks(const wire::PkiId& pki_id, const std::string& channel, std::uint64_t height) {
  PeerLink* const link = FindLink(pki_id);
  return link == nullptr ? 0 : link->DropQueuedBlocks(channel, height);
}

base::Handle Comm::Probe(const base::Endpoint& endpoint, PeerDialer::OnProbed done) {
  base::Handle probe = probes_.Probe(endpoint, std::move(done));
  if (stopped_) probes_.FailAll(StoppedError());
  return probe;
}

base::Handle Comm::Handshake(const base::Endpoint& endpoint, Probes::Done done) {
  base::Handle probe = probes_.Handshake(endpoint, std::move(done));
  if (stopped_) probes_.FailAll(StoppedError());
  return probe;
}

bool Comm::IsArriving(const wire::PkiId& pki_id) const {
  bool arriving = false;
  ForEachStreamOf(pki_id, [&](const PeerStream& stream) { arriving = arriving || stream.IsArriving(); });
  return arriving;
}

std::vector<Arrival> Comm::Arrivals() const {
  if (const base::SteadyTime now = environment_.executor.Now(); now >= next_survey_) {
    next_survey_ = now + static_cast<std::int64_t>(links_.size()) * kSurveyPausePerLink;
    senders_.clear();
    for (const auto& [pki_id, link] : links_) {
      bool is_sending = false;
      link->ForEachOpenStream([&](const PeerStream& stream) { is_sending = is_sending || stream.arrival(); });
      if (is_sending) senders_.push_back(pki_id);
    }
  }
  std::vector<Arrival> arrivals;
  for (const wire::PkiId& sender : senders_) std::ranges::move(ArrivalsFrom(sender), std::back_inserter(arrivals));
  return arrivals;
}

std::vector<Arrival> Comm::ArrivalsFrom(const wire::PkiId& pki_id) const {
  std::vector<Arrival> arrivals;
  ForEachStreamOf(pki_id, [&](const PeerStream& stream) {
    if (auto arrival = stream.arrival()) arrivals.push_back(std::move(*arrival));
  });
  return arrivals;
}

base::Duration Comm::RoundTrip(const wire::PkiId& pki_id) const {
  base::Duration round_trip{};
  ForEachStreamOf(pki_id, [&](const PeerStream& stream) { round_trip = stream.round_trip(); });
  return round_trip;
}

std::vector<PeerState> Comm::Peers() const {
  std::vector<PeerState> peers;
  for (const auto& [pki_id, link] : links_) peers.push_back(link->state());
  return peers;
}

std::optional<PeerState> Comm::Peer(const wire::PkiId& pki_id) const {
  const auto found = links_.find(pki_id);
  if (found == links_.end()) return std::nullopt;
  return found->second->state();
}

}  // namespace grapevine::comm
