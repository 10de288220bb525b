#include "simulation/stream.h"

#include <algorithm>
#include <utility>

namespace grapevine::simulation {

using base::Status;
using base::StatusCode;

SimulatedStream::SimulatedStream(std::shared_ptr<SimulatedConnection> connection, SimulatedConnection::Side side,
                                 std::uint32_t id, base::Metadata metadata)
    : connection_(std::move(connection)), side_(side), id_(id), metadata_(std::move(metadata)) {
  connection_->Register(side_, id_, this);
}

SimulatedStream::~SimulatedStream() {
  if (!over_) Reset();
  if (side_ == SimulatedConnection::kServer) connection_->EndServing(id_);
  connection_->Unregister(side_, id_);
}

void SimulatedStream::Send(base::Bytes message) {
  if (over_ || half_closed_ || finished_) return;
  if (message.size() > connection_->config().max_message_bytes) {
    EndSoon({StatusCode::kResourceExhausted,
             fmt::format("message of {} bytes is larger than the limit of {}", message.size(),
                         connection_->config().max_message_bytes),
             ""});
    return;
  }
  outbox_.push_back(std::move(message));
  ++unsent_;
  Pump();
}

// Where a rate is set, a message leaves in parts, so that connections take turns on a line. Returns false if the next
// part must wait.
bool SimulatedStream::SendPart() {
  constexpr std::uint64_t kPartsPerSecond = 50;
  constexpr base::Duration kPartTime = base::Duration(std::chrono::seconds(1)) / std::int64_t{kPartsPerSecond};
  constexpr std::uint64_t kSmallestPart = 1400;
  const LineModel path = connection_->Bottleneck(side_);
  const NetworkConfig& config = connection_->config();
  const std::uint64_t part = path.download / kPartsPerSecond;
  const auto parts_in_flight = static_cast<std::uint64_t>(4 * (path.latency + path.queue + kPartTime) / kPartTime);
  // A window grows to hold the whole of a message that has begun.
  if (offset_ == 0 && in_flight_ >= config.window_bytes + std::min(part * parts_in_flight, config.max_window_bytes)) {
    return false;
  }
  if (busy_until_ - executor().Now() >= path.queue + kPartTime) {
    next_part_ = executor().scheduler().Schedule(busy_until_ - path.queue, &executor(), {EventKind::kSent, id_},
                                                 [this] { Pump(); });
    return false;
  }
  const std::uint64_t left = outbox_.front().size() - offset_;
  const std::uint64_t bytes = path.download == 0 ? left : std::min(left, std::max(part, kSmallestPart));
  in_flight_ += bytes;
  progress_.sent += bytes;
  if (bytes < left) {
    busy_until_ =
        connection_->Transmit(side_, {PacketType::kPart, id_, bytes, outbox_.front(), nullptr, false, offset_});
    offset_ += bytes;
    return true;
  }
  busy_until_ =
      connection_->Transmit(side_, {PacketType::kMessage, id_, 0, outbox_.take_front(), nullptr, false, offset_});
  offset_ = 0;
  Departed(std::max(
      {executor().Now(), busy_until_ - path.queue, departures_.empty() ? base::SteadyTime() : departures_.back().at}));
  return true;
}

void SimulatedStream::Pump() {
  while (!over_ && !outbox_.empty() && SendPart()) {
  }
  if (over_ || last_packet_sent_ || !outbox_.empty()) return;
  if (half_closed_) {
    last_packet_sent_ = true;
    connection_->Transmit(side_, {PacketType::kHalfClose, id_, 0, {}, nullptr});
  } else if (finished_) {
    last_packet_sent_ = true;
    const base::SteadyTime gone = SendTrailers(*finished_);
    end_ = executor().scheduler().Schedule(gone, &executor(), {EventKind::kSent, id_},
                                           [this] { End({StatusCode::kOk, "", ""}); });
  }
}

void SimulatedStream::Departed(base::SteadyTime at) {
  if (!departures_.empty() && departures_.back().at == at) {
    ++departures_.back().count;
    return;
  }
  departures_.push_back({at, 1, {}});
  departures_.back().event =
      executor().scheduler().Schedule(at, &executor(), {EventKind::kSent, id_}, [this] { ReportSent(); });
}

void SimulatedStream::ReportSent() {
  const std::size_t count = departures_.front().count;
  departures_.pop_front();
  unsent_ -= count;
  handler_->OnSent(count);
}

void SimulatedStream::Read(std::size_t messages) {
  if (over_) return;
  credit_ += messages;
  if (!inbox_.empty()) ScheduleDrain(base::Duration::zero());
}

void SimulatedStream::HalfClose() {
  if (over_ || side_ != SimulatedConnection::kClient) return;
  half_closed_ = true;
  Pump();
}

void SimulatedStream::Finish(Status status) {
  if (over_ || finished_ || side_ != SimulatedConnection::kServer) return;
  finished_ = std::move(status);
  Pump();
}

base::SteadyTime SimulatedStream::SendTrailers(Status status) {
  auto headers = std::make_unique<Packet::Headers>();
  headers->status = std::move(status);
  return connection_->Transmit(side_, {PacketType::kTrailers, id_, 0, {}, std::move(headers)});
}

void SimulatedStream::Reject(Status status) {
  SendTrailers(std::move(status));
  Detach();
}

void SimulatedStream::Arrived(const Packet& packet) {
  const bool is_part = packet.type == PacketType::kPart;
  if (side_ == SimulatedConnection::kServer && progress_.received == 0) connection_->ReportOpening(packet.payload);
  progress_.received += is_part ? packet.number : packet.payload.size() - packet.offset;
  progress_.last_received = executor().Now();
  if (packet.offset == 0) progress_.arriving_since = progress_.last_received;
  arriving_ = is_part ? packet.payload : base::Bytes();
  progress_.arriving_size = arriving_.size();
  progress_.arriving_received = is_part ? packet.offset + packet.number : 0;
  progress_.arriving_head = arriving_.view().substr(0, base::StreamProgress::kHeadBytes);
  if (!is_part || credit_ == 0 || !inbox_.empty()) return;
  consumed_early_ += packet.number;
  Consumed(packet.number);
}

void SimulatedStream::Deliver(Packet packet) {
  if (over_) return;
  switch (packet.type) {
    case PacketType::kPart:
      return Arrived(packet);
    case PacketType::kMessage:
      Arrived(packet);
      if (finished_) return;  // the own side has said its last word
      inbox_.push_back(std::move(packet.payload));
      Drain();
      return;
    case PacketType::kWindow:
      in_flight_ -= std::min(in_flight_, packet.number);
      Pump();
      return;
    case PacketType::kHalfClose:
      remote_half_closed_ = true;
      Drain();
      return;
    case PacketType::kTrailers:
      remote_status_ = std::move(packet.headers->status);
      Drain();
      return;
    case PacketType::kReset:
      End({StatusCode::kCancelled, "the other side cancelled the stream", ""});
      return;
    default:
      return;
  }
}

void SimulatedStream::ScheduleDrain(base::Duration delay) {
  drain_ = executor().scheduler().Schedule(executor().Now() + delay, &executor(), {EventKind::kDelivery, id_},
                                           [this] { Drain(); });
}

// Reports what has arrived, in order, as far as credit and the host's reading speed allow.
void SimulatedStream::Drain() {
  const auto alive = lifetime_.Watch();
  while (!alive.expired() && !over_) {
    if (!inbox_.empty()) {
      if (!DeliverOne()) return;
    } else if (std::exchange(remote_half_closed_, false)) {
      handler_->OnHalfClose();
    } else if (remote_status_) {
      End(std::move(*remote_status_));
    } else {
      return;
    }
  }
}

// False: not now.
bool SimulatedStream::DeliverOne() {
  if (credit_ == 0) return false;
  const base::Duration interval = connection_->host(side_).read_interval();
  if (interval == base::Duration::max()) return false;
  if (interval > base::Duration::zero()) {
    if (executor().Now() < next_read_) {
      ScheduleDrain(next_read_ - executor().Now());
      return false;
    }
    next_read_ = executor().Now() + interval;
  }
  const bool is_too_large = inbox_.front().size() > receive_limit_;
  if (is_too_large && !skipped_) {
    RefuseTooLarge(inbox_.front().size());
    return false;
  }
  base::Bytes message = inbox_.take_front();
  Consumed(message.size() - std::exchange(consumed_early_, 0));
  if (is_too_large) {
    skipped_(message.size());
    return true;
  }
  --credit_;
  handler_->OnMessage(std::move(message));
  return true;
}

void SimulatedStream::RefuseTooLarge(std::size_t size) {
  Status status{StatusCode::kResourceExhausted,
                fmt::format("received message of {} bytes is larger than the limit of {}", size, receive_limit_), ""};
  if (side_ == SimulatedConnection::kServer) {
    SendTrailers(status);
  } else {
    connection_->Transmit(side_, {PacketType::kReset, id_, 0, {}, nullptr});
  }
  End(std::move(status));
}

void SimulatedStream::Consumed(std::size_t bytes) {
  consumed_ += bytes;
  if (consumed_ < connection_->config().window_bytes / 2) return;
  connection_->Transmit(side_, {PacketType::kWindow, id_, std::exchange(consumed_, 0), {}, nullptr});
}

// A copy: the caller's status may lie in what Detach destroys.
void SimulatedStream::End(Status status) {  // NOLINT(performance-unnecessary-value-param)
  if (over_) return;
  Detach();
  handler_->OnEnd(status);  // may destroy this stream
}

void SimulatedStream::Detach() {
  if (side_ == SimulatedConnection::kServer) connection_->EndServing(id_);
  over_ = true;
  outbox_.clear();
  departures_.clear();
  unsent_ = 0;
  inbox_.clear();
  next_part_.Reset();
  drain_.Reset();
  deadline_.Reset();
  end_.Reset();
}

void SimulatedStream::Reset() {
  Detach();
  connection_->Transmit(side_, {PacketType::kReset, id_, 0, {}, nullptr});
}

void SimulatedStream::EndSoon(Status status) {
  finished_ = status;  // nothing is taken any more, in either direction
  last_packet_sent_ = true;
  end_ = executor().scheduler().Schedule(executor().Now(), &executor(), {EventKind::kTask, id_},
                                         [this, status = std::move(status)] {
                                           connection_->Transmit(side_, {PacketType::kReset, id_, 0, {}, nullptr});
                                           End(status);
                                         });
}

void SimulatedStream::SetDeadline(base::Duration timeout) {
  deadline_ = executor().After(timeout, [this] {
    connection_->Transmit(side_, {PacketType::kReset, id_, 0, {}, nullptr});
    End({StatusCode::kDeadlineExceeded, "the call's deadline passed", ""});
  });
}

}  // namespace grapevine::simulation
