#include "simulation/connection.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/unseen_call.h"
#include "simulation/stream.h"
#include "simulation/transport.h"

namespace grapevine::simulation {

using base::Status;
using base::StatusCode;

namespace {
// Larger payloads are fingerprinted at both ends only: the trace must stay cheap.
constexpr std::size_t kFingerprintBytes = 128;

std::uint64_t Fingerprint(const Packet& packet) {
  std::uint64_t hash = MixHash(static_cast<std::uint64_t>(packet.type), packet.stream);
  hash = MixHash(hash, packet.payload.size());
  const base::ByteView payload = packet.payload.view();
  const auto mix = [&hash](base::ByteView part) {
    for (; !part.empty(); part.remove_prefix(std::min(sizeof(std::uint64_t), part.size()))) {
      hash = MixHash(hash, base::FirstWord(part));
    }
  };
  mix(payload.substr(0, kFingerprintBytes));
  if (payload.size() > kFingerprintBytes) mix(payload.substr(payload.size() - kFingerprintBytes));
  return hash;
}

Status RefusalOfConnection(bool is_retired) {
  if (is_retired) return base::UnseenStatus(base::Unseen::kRetired, "the connection is about to end");
  return {StatusCode::kUnavailable, "the connection is closed", ""};
}

// Makes a unary call of a method that is served as a stream. In gRPC a client cannot tell the two apart.
class StreamedCall final : public base::StreamHandler {
 public:
  StreamedCall(std::unique_ptr<base::Stream> stream, base::Bytes request, std::function<void(base::UnaryResult)> done)
      : stream_(std::move(stream)), done_(std::move(done)) {
    stream_->SetHandler(*this);
    stream_->Send(std::move(request));
    stream_->HalfClose();
    stream_->Read(1);
  }

  void OnMessage(base::Bytes message) override { response_ = std::move(message); }
  void OnSent(std::size_t) override {}
  void OnHalfClose() override {}
  void OnEnd(const Status& status) override { std::exchange(done_, nullptr)({status, std::move(response_)}); }

 private:
  std::unique_ptr<base::Stream> stream_;
  std::function<void(base::UnaryResult)> done_;
  base::Bytes response_;
};

}  // namespace

std::shared_ptr<SimulatedConnection> SimulatedConnection::Establish(Network& network, Host& client, Host& server) {
  const std::uint64_t id = network.next_connection_++;
  auto connection = std::make_shared<SimulatedConnection>(network, id, client, server);
  network.Add(connection);
  connection->PathChanged();
  return connection;
}

SimulatedConnection::SimulatedConnection(Network& network, std::uint64_t id, Host& client, Host& server)
    : network_(network), id_(id), hosts_(client.id(), server.id()), last_packet_(network.scheduler_.Now()) {
  constexpr std::uint64_t kFirstEphemeralPort = 32768;
  constexpr std::uint64_t kEphemeralPorts = 28232;
  Host* const hosts[] = {&client, &server};
  for (const Side side : {kClient, kServer}) {
    End& end = ends_[side];
    end.host = hosts[side];
    end.executor = &hosts[side]->executor();
    end.lane = client.executor().NewLane();
    end.info.secure = client.options().tls.enabled;
  }
  base::PeerInfo& of_client = ends_[kClient].info;
  base::PeerInfo& of_server = ends_[kServer].info;
  of_client.local_certificate = of_server.certificate = client.client_certificate();
  of_server.local_certificate = of_client.certificate = server.server_certificate();
  of_server.root_authority = client.options().tls.root_authority;
  of_client.address = server.endpoint();
  of_server.address = fmt::format("{}:{}", client.name(), kFirstEphemeralPort + id % kEphemeralPorts);
}

SimulatedConnection::~SimulatedConnection() { network_.Remove(id_, hosts_); }

base::SteadyTime SimulatedConnection::Transmit(Side side, Packet packet) {
  End& from = ends_[side];
  const End& to = ends_[Other(side)];
  const base::SteadyTime now = network_.scheduler_.Now();
  if (!from.open) return now;
  const LinkModel& link = network_.Link(*from.host, *to.host);
  const bool is_part = packet.type == PacketType::kPart;
  const std::uint64_t bytes = is_part ? packet.number : packet.payload.size() - packet.offset;
  base::SteadyTime departure = network_.PassLines(*from.host, *to.host, bytes);
  if (link.bytes_per_second > 0) {
    from.free_at =
        std::max(now, from.free_at) + SendingTime(bytes + (is_part ? 0 : kPacketOverheadBytes), link.bytes_per_second);
    departure = std::max(departure, from.free_at);
  }
  if ((is_part || packet.type == PacketType::kMessage) && packet.offset == 0) {
    ++network_.messages_;
    if (network_.observer_) network_.observer_(*from.host, *to.host, packet.payload, to.open);
  }
  PassFirewalls();
  if (forgotten_) return departure;
  if (!to.open) {
    if (to.vanished && to.host->machine_up() && PathIsOpen()) BounceLater(side, departure);
  } else if (!network_.PathOpen(*from.host, *to.host)) {
    from.held.push_back(std::move(packet));
  } else {
    Dispatch(side, std::move(packet), departure);
  }
  return departure;
}

// TCP's keepalive probes count as traffic.
void SimulatedConnection::PassFirewalls() {
  const auto [out, in] = network_.Crossed(host(kClient), host(kServer));
  if (out == in) return;
  const base::SteadyTime now = network_.scheduler_.Now();
  const base::Duration idle = std::min(now - std::exchange(last_packet_, now), config().tcp_keepalive);
  for (const Network::Site* site : {out, in}) {
    if (site != nullptr && site->line.idle_timeout > base::Duration::zero() && idle > site->line.idle_timeout) Forget();
  }
}

void SimulatedConnection::ReportOpening(const base::Bytes& message) const {
  if (network_.opening_observer_) network_.opening_observer_(host(kClient), host(kServer), message);
}

void SimulatedConnection::LoseFor(base::Duration patience) {
  if (std::exchange(forgotten_, true)) return;
  for (const Side side : {kClient, kServer}) {
    if (!ends_[side].open) continue;
    network_.scheduler_.ScheduleDetached(network_.scheduler_.Now() + patience, ends_[side].executor,
                                         {EventKind::kTimer, id_}, [weak = weak_from_this(), side] {
                                           if (const auto self = weak.lock()) self->Break(side, "connection timed out");
                                         });
  }
}

// The other machine came back and does not know this connection: it answers with a reset.
void SimulatedConnection::BounceLater(Side side, base::SteadyTime departure) {
  const base::Duration there = network_.Latency(*ends_[side].host, *ends_[Other(side)].host);
  const base::Duration back = network_.Latency(*ends_[Other(side)].host, *ends_[side].host);
  network_.scheduler_.ScheduleDetached(
      departure + there + back, ends_[side].executor, {EventKind::kDelivery, id_},
      [self = shared_from_this(), side] { self->Break(side, "connection reset by peer"); });
}

void SimulatedConnection::Dispatch(Side side, Packet packet, base::SteadyTime departure) {
  End& from = ends_[side];
  End& to = ends_[Other(side)];
  // What leaves in one moment arrives in one: TCP makes one segment of it. Not while a test searches the orders.
  if (!from.transit.empty() && from.last_departure == departure && !network_.scheduler_.explores()) {
    network_.scheduler_.MixIntoTrace(Fingerprint(packet));
    from.transit.back().followed = true;
    from.transit.push_back(std::move(packet));
    return;
  }
  const base::Duration latency = network_.Latency(*from.host, *to.host);
  from.last_departure = departure;
  from.last_arrival = std::max(departure + latency, from.last_arrival);
  const bool call = packet.type == PacketType::kUnaryRequest || packet.type == PacketType::kUnaryResponse;
  const EventInfo info{call ? EventKind::kCall : EventKind::kDelivery, MixHash(id_, Fingerprint(packet)), from.lane};
  from.transit.push_back(std::move(packet));
  network_.scheduler_.ScheduleDetached(from.last_arrival, to.executor, info,
                                       [self = shared_from_this(), at = Other(side)] { self->Arrive(at); });
}

void SimulatedConnection::Arrive(Side at) {
  End& from = ends_[Other(at)];
  bool more = true;
  while (more) {
    Packet packet = from.transit.take_front();
    more = std::exchange(packet.followed, false);  // The packet may be sent back, as a GOAWAY is.
    if (ends_[at].open) Take(at, std::move(packet));
  }
}

void SimulatedConnection::Take(Side at, Packet packet) {
  if (packet.type == PacketType::kOpen || packet.type == PacketType::kUnaryRequest) {
    served_[packet.stream] = packet.headers->method;
    host(kServer).accepting().NoteCall(packet.headers->method);
  }
  switch (packet.type) {
    case PacketType::kOpen:
      return Accept(std::move(packet));
    case PacketType::kUnaryRequest:
      return AnswerCall(std::move(packet));
    case PacketType::kUnaryResponse:
      return CompleteCall(packet.stream, {std::move(packet.headers->status), std::move(packet.payload)});
    case PacketType::kClose:
      return Break(at, "the other side closed the connection");
    case PacketType::kGoAway:
      is_retired_ = true;
      is_retiring_ = at == kClient;
      if (at == kClient) Transmit(kClient, std::move(packet));
      return;
    default:
      if (at == kServer && packet.type == PacketType::kReset) EndServing(packet.stream);
      return ToStream(at, std::move(packet));
  }
}

void SimulatedConnection::GoAway() {
  if (is_retired_ || std::exchange(is_retiring_, true)) return;
  Transmit(kServer, {PacketType::kGoAway, 0, 0, {}, nullptr});
}

void SimulatedConnection::Respond(std::uint32_t id, base::UnaryResult result) {
  const auto stream = ends_[kServer].streams.find(id);
  if (stream != ends_[kServer].streams.end()) return stream->second->Finish(std::move(result.status));
  if (!EndServing(id)) return;
  auto headers = std::make_unique<Packet::Headers>();
  headers->status = std::move(result.status);
  Transmit(kServer, {PacketType::kUnaryResponse, id, 0, std::move(result.response), std::move(headers)});
}

void SimulatedConnection::CancelCall(std::uint32_t id) { Transmit(kClient, {PacketType::kReset, id, 0, {}, nullptr}); }

void SimulatedConnection::ToStream(Side at, Packet packet) {
  const auto stream = ends_[at].streams.find(packet.stream);
  if (stream != ends_[at].streams.end()) stream->second->Deliver(std::move(packet));
}

void SimulatedConnection::Accept(Packet packet) {
  const auto handler = host(kServer).accepting().StreamHandlerOf(packet.headers->method);
  auto stream = std::make_unique<SimulatedStream>(shared_from_this(), kServer, packet.stream,
                                                  std::move(packet.headers->metadata));
  if (handler == nullptr) {
    stream->Reject(host(kServer).accepting().Refusal(packet.headers->method));
    return;
  }
  if (packet.number > 0) stream->SetClientDeadline(network_.scheduler_.Now() + base::Duration(packet.number));
  (*handler)(std::move(stream));
}

void SimulatedConnection::AnswerCall(Packet packet) {
  auto call = std::make_unique<SimulatedUnaryCall>(shared_from_this(), packet.stream, std::move(packet.payload),
                                                   std::move(packet.headers->metadata));
  const auto handler = host(kServer).accepting().UnaryHandlerOf(packet.headers->method);
  if (handler == nullptr) {
    call->Respond({host(kServer).accepting().Refusal(packet.headers->method), {}});
    return;
  }
  (*handler)(std::move(call));
}

void SimulatedConnection::CompleteCall(std::uint32_t id, base::UnaryResult result) {
  auto call = calls_.extract(id);
  if (!call.empty()) call.mapped().done(std::move(result));
}

void SimulatedConnection::Close(Side side) {
  End& end = ends_[side];
  if (!end.open) return;
  for (const auto& [id, stream] : end.streams) stream->Detach();
  Transmit(side, {PacketType::kClose, 0, 0, {}, nullptr});
  end.open = false;
  StopKeepalive(side);
  if (side == kClient) {
    closed_ = nullptr;
    calls_.clear();
  }
}

void SimulatedConnection::Break(Side side, const std::string& reason) {
  const auto self = shared_from_this();
  End& end = ends_[side];
  if (!end.open) return;
  end.open = false;
  StopKeepalive(side);
  const Status status{side == kClient ? StatusCode::kUnavailable : StatusCode::kCancelled, reason, ""};
  // A handler may destroy any stream of this connection, its own as well.
  std::vector<std::uint32_t> ids;
  for (const auto& [id, stream] : end.streams) ids.push_back(id);
  for (const std::uint32_t id : ids) {
    const auto stream = end.streams.find(id);
    if (stream != end.streams.end()) stream->second->End(status);
  }
  if (side == kServer) return;
  while (!calls_.empty()) CompleteCall(calls_.begin()->first, {status, {}});
  if (auto closed = std::exchange(closed_, nullptr)) closed(status);
}

std::unique_ptr<base::Stream> SimulatedConnection::Open(std::string_view method, base::CallOptions options) {
  const std::uint32_t id = next_stream_;
  next_stream_ += 2;
  auto stream = std::make_unique<SimulatedStream>(shared_from_this(), kClient, id, base::Metadata{});
  if (!ends_[kClient].open || is_retired_) {
    stream->EndSoon(RefusalOfConnection(is_retired_));
    return stream;
  }
  auto headers = std::make_unique<Packet::Headers>();
  headers->method = method;
  headers->metadata = std::move(options.metadata);
  Transmit(kClient, {PacketType::kOpen,
                     id,
                     static_cast<std::uint64_t>(std::max(options.timeout, base::Duration()).count()),
                     {},
                     std::move(headers)});
  if (options.timeout > base::Duration::zero()) stream->SetDeadline(options.timeout);
  return stream;
}

base::Handle SimulatedConnection::Unary(std::string_view method, base::Bytes request, base::CallOptions options,
                                        std::move_only_function<void(base::UnaryResult)> done) {
  const std::uint32_t id = next_stream_;
  next_stream_ += 2;
  PendingCall& call = calls_[id];
  call.done = std::move(done);
  if (!ends_[kClient].open || is_retired_) {
    call.deadline =
        executor(kClient).After({}, [this, id] { CompleteCall(id, {RefusalOfConnection(is_retired_), {}}); });
  } else if (ends_[kServer].open && host(kServer).accepting().StreamHandlerOf(std::string(method)) != nullptr) {
    auto streamed = std::make_unique<StreamedCall>(Open(method, std::move(options)), std::move(request),
                                                   std::bind_front(&SimulatedConnection::CompleteCall, this, id));
    call.deadline = base::Handle([streamed = std::move(streamed)]() mutable { streamed.reset(); });
  } else {
    auto headers = std::make_unique<Packet::Headers>();
    headers->method = method;
    headers->metadata = std::move(options.metadata);
    Transmit(kClient, {PacketType::kUnaryRequest, id, 0, std::move(request), std::move(headers)});
    if (options.timeout > base::Duration::zero()) {
      call.deadline = executor(kClient).After(options.timeout, [this, id] {
        CancelCall(id);
        CompleteCall(id, {{StatusCode::kDeadlineExceeded, "the call's deadline passed", ""}, {}});
      });
    }
  }
  return base::Handle([weak = weak_from_this(), id] {
    if (const auto self = weak.lock(); self != nullptr && self->calls_.erase(id) > 0) self->CancelCall(id);
  });
}

bool SimulatedConnection::PathIsOpen() const {
  const Host& client = *ends_[kClient].host;
  const Host& server = *ends_[kServer].host;
  return network_.PathOpen(client, server) && network_.PathOpen(server, client);
}

void SimulatedConnection::PathChanged() {
  for (const Side side : {kClient, kServer}) {
    if (PathIsOpen() && !ends_[Other(side)].vanished) {
      StopKeepalive(side);
    } else {
      WatchKeepalive(side);
    }
    if (!network_.PathOpen(*ends_[side].host, *ends_[Other(side)].host)) continue;
    for (auto held = std::exchange(ends_[side].held, {}); !held.empty(); held.pop_front()) {
      if (ends_[Other(side)].open) Dispatch(side, std::move(held.front()), network_.scheduler_.Now());
    }
  }
}

// Pings go unanswered from now on.
void SimulatedConnection::WatchKeepalive(Side side) {
  End& end = ends_[side];
  if (!end.open || end.awaiting_keepalive || forgotten_) return;
  end.awaiting_keepalive = true;
  const base::Duration patience = side == kClient ? config().client_keepalive : config().server_keepalive;
  end.keepalive = network_.scheduler_.Schedule(network_.scheduler_.Now() + patience, end.executor,
                                               {EventKind::kTimer, id_}, [weak = weak_from_this(), side] {
                                                 const auto self = weak.lock();
                                                 if (self == nullptr) return;
                                                 self->Transmit(side, {PacketType::kClose, 0, 0, {}, nullptr});
                                                 self->Break(side, "keepalive timeout");
                                               });
}

void SimulatedConnection::StopKeepalive(Side side) {
  ends_[side].awaiting_keepalive = false;
  ends_[side].keepalive.Reset();
}

void SimulatedConnection::HostCrashed(const Host& host, CrashKind kind) {
  for (const Side side : {kClient, kServer}) {
    End& end = ends_[side];
    if (end.host != &host || !end.open) continue;
    for (const auto& [id, stream] : end.streams) stream->Detach();
    if (kind == CrashKind::kProcess) Transmit(side, {PacketType::kClose, 0, 0, {}, nullptr});
    end.open = false;
    StopKeepalive(side);
    end.vanished = kind == CrashKind::kMachine;
    if (end.vanished) WatchKeepalive(Other(side));
  }
}

void SimulatedConnection::HostReads(const Host& host) {
  for (End& end : ends_) {
    if (end.host != &host) continue;
    for (const auto& [id, stream] : end.streams) stream->ScheduleDrain(base::Duration::zero());
  }
}

void SimulatedConnection::Reset() {
  for (const Side side : {kClient, kServer}) {
    const End& end = ends_[side];
    if (!end.open) continue;
    const base::Duration latency = network_.Latency(*ends_[Other(side)].host, *end.host);
    // A search of orders lets each end learn of the reset before or after any packet.
    const std::uint64_t lane = network_.scheduler_.explores() ? end.executor->NewLane() : 0;
    network_.scheduler_.ScheduleDetached(
        network_.scheduler_.Now() + latency, end.executor, {EventKind::kDelivery, id_, lane},
        [self = shared_from_this(), side] { self->Break(side, "connection reset by the network"); });
  }
}

}  // namespace grapevine::simulation
