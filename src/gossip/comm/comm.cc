#include "comm/comm.h"

#include <algorithm>
#include <utility>

namespace grapevine::comm {
namespace {

// A stream that has ended is kept until slow subscribers have taken its messages. Beyond this many such streams, the
// oldest is dropped.
constexpr std::size_t kMaxDraining = 256;
// A cancellation that waits for acknowledgements is tried again after this time.
constexpr base::Duration kPostponedCancelInterval = 100ms;

PeerState StateOf(const PeerLink& link) {
  return {.pki_id = link.pki_id(),
          .endpoint = link.endpoint(),
          .dialling = link.dialling(),
          .outgoing = link.outgoing_open(),
          .incoming = link.incoming_open(),
          .queued = link.queued(),
          .failure = link.failure(),
          .received_bytes = link.ReceivedBytes()};
}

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
  const base::Error stopping{base::ErrorCode::kCancelled, "the communication layer has stopped"};
  acceptor_.Stop();
  for (auto& [endpoint, pending] : std::exchange(endpoints_, {})) {
    for (auto& message : pending.queue.TakeAll()) DropUnsent(std::move(message), "stopped", stopping);
  }
  for (auto& [pki_id, link] : links_) link->Close("stopped");
  acked_sends_.FailAll(stopping);
  postponed_cancels_.clear();
  probes_.FailAll(stopping);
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

void Comm::DropUnsent(OutgoingMessage message, const char* reason, const base::Error& error) {
  metrics_.DroppedSend(reason);
  if (message.options == nullptr || message.options->dropped == nullptr) return;
  environment_.executor.Post([dropped = std::move(message.options->dropped), error]() mutable { dropped(error); });
}

void Comm::SendTo(const RemotePeer& peer, OutgoingMessage&& message) {
  if (!peer.pki_id.has_value()) return SendToEndpoint(peer.endpoint, std::move(message));
  SendToPeer(*peer.pki_id, peer.endpoint, std::move(message));
}

void Comm::SendToPeer(const wire::PkiId& pki_id, const base::Endpoint& endpoint, OutgoingMessage&& message) {
  if (PeerLink* link = LinkFor(pki_id)) return link->Send(std::move(message), endpoint);
  DropUnsent(std::move(message), "too_many_peers", {base::ErrorCode::kExhausted, "too many peers are connected"});
}

void Comm::SendToEndpoint(const base::Endpoint& endpoint, OutgoingMessage&& message) {
  auto found = endpoints_.find(endpoint);
  if (found == endpoints_.end()) {
    if (endpoint.empty() || links_.size() + endpoints_.size() >= config_.max_peers) {
      return DropUnsent(std::move(message), endpoint.empty() ? "no_endpoint" : "too_many_peers",
                        {base::ErrorCode::kInvalid, "neither PKI-ID nor endpoint, or too many peers"});
    }
    found = endpoints_.try_emplace(endpoint, SendQueue(config_.send_buffer, config_.send_buffer_bytes)).first;
    found->second.dial = dialer_.Connect(endpoint, /*probe=*/false,
                                         [this, endpoint](base::Result<std::unique_ptr<comm::Handshake>> handshake) {
                                           Dialled(std::nullopt, endpoint, std::move(handshake));
                                         });
  }
  auto displaced = found->second.queue.Push(std::move(message));
  if (!displaced.has_value()) return;
  metrics_.overflow.Add();
  DropUnsent(std::move(*displaced), "queue_full", {base::ErrorCode::kExhausted, "the peer's send queue is full"});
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
  for (const RemotePeer& peer : peers) SendTo(peer, MakeOutgoing(message, kind));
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
  SendTo(peer, std::move(outgoing));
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
        SendAcked(envelope, nonce, time, peer, *upload);
      },
      std::move(done), &handle);
  if (stopped_) {
    acked_sends_.FailAll({base::ErrorCode::kCancelled, "the communication layer has stopped"});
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

base::Handle Comm::DialWithin(const wire::PkiId& pki_id, const base::Endpoint& endpoint, base::Duration timeout) {
  return dialer_.ConnectWithin(endpoint, timeout,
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

// A peer that answers with an unexpected PKI-ID is accepted only if it belongs to the expected peer's organisation. It
// is then assumed to have renewed its certificate.
base::Result<void> Comm::CheckExpected(const wire::PkiId& expected, const wire::PkiId& found) {
  const std::string organization = context_.mapper.OrganizationOf(expected);
  if (!organization.empty() && organization == context_.mapper.OrganizationOf(found)) return {};
  metrics_.Handshake("initiator", "unexpected_peer");
  return base::Fail(base::ErrorCode::kDenied, "found {} instead of {}, and not of the same organisation", found.Short(),
                    expected.Short());
}

std::vector<OutgoingMessage> Comm::TakeHeld(const std::optional<wire::PkiId>& expected,
                                            const base::Endpoint& endpoint) {
  if (!expected.has_value()) return endpoints_.extract(endpoint).mapped().queue.TakeAll();
  std::vector<OutgoingMessage> held;
  for (auto& message : links_.at(*expected)->Abandon()) {
    // The acknowledgement would come from the new PKI-ID, but is awaited from the old one.
    if (message.options != nullptr && message.options->dropped != nullptr) {
      DropUnsent(std::move(message), "identity_switch", {base::ErrorCode::kUnavailable, "the peer's PKI-ID changed"});
    } else {
      held.push_back(std::move(message));
    }
  }
  return held;
}

void Comm::DialEnded(const std::optional<wire::PkiId>& expected, const base::Endpoint& endpoint,
                     const base::Error& error) {
  if (expected.has_value()) return links_.at(*expected)->DialFailed(error);
  for (auto& message : endpoints_.extract(endpoint).mapped().queue.TakeAll()) {
    DropUnsent(std::move(message), "unreachable", error);
  }
}

void Comm::Dialled(const std::optional<wire::PkiId>& expected, const base::Endpoint& endpoint,
                   base::Result<std::unique_ptr<comm::Handshake>> handshake) {
  if (!handshake.has_value()) return DialEnded(expected, endpoint, handshake.error());
  const wire::PkiId found = (*handshake)->remote()->pki_id;
  const bool switched = expected.has_value() && *expected != found;
  if (switched) {
    const auto checked = CheckExpected(*expected, found);
    if (!checked.has_value()) return DialEnded(expected, endpoint, checked.error());
    IdentitySwitched(*expected);
  }
  // The identity may have been purged since it was checked.
  PeerLink* const link = context_.mapper.OrganizationOf(found).empty() ? nullptr : LinkFor(found);
  if (link == nullptr) {
    return DialEnded(expected, endpoint, {base::ErrorCode::kDenied, "too many peers, or the identity was purged"});
  }
  std::vector<OutgoingMessage> held;
  if (switched || !expected.has_value()) held = TakeHeld(expected, endpoint);
  link->OfferOutgoing(std::move(*handshake), endpoint, std::move(held));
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

base::Handle Comm::FailSoon(base::Task fail) {
  return environment_.executor.After(base::Duration::zero(), lifetime_.Guard(std::move(fail)));
}

base::Handle Comm::Probe(const base::Endpoint& endpoint, PeerDialer::OnProbed done) {
  if (!stopped_) return probes_.Probe(endpoint, std::move(done));
  return FailSoon([done = std::move(done)]() mutable {
    done(base::Fail(base::ErrorCode::kCancelled, "the communication layer has stopped"));
  });
}

base::Handle Comm::Handshake(const RemotePeer& peer, Probes::Done done) {
  if (!stopped_) return probes_.Handshake(peer.endpoint, peer.pki_id, std::move(done));
  return FailSoon([done = std::move(done)]() mutable {
    done(base::Fail(base::ErrorCode::kCancelled, "the communication layer has stopped"));
  });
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
  for (const auto& [pki_id, link] : links_) peers.push_back(StateOf(*link));
  return peers;
}

std::optional<PeerState> Comm::Peer(const wire::PkiId& pki_id) const {
  const auto found = links_.find(pki_id);
  if (found == links_.end()) return std::nullopt;
  return StateOf(*found->second);
}

}  // namespace grapevine::comm
