#include "scenario/recorder.h"

#include <algorithm>

#include "scenario/event_kinds.h"
#include "scenario/run.h"
#include "wire/message.h"

namespace grapevine::scenario {

Recorder::Recorder(const Stage& stage, webui::Record& record) : Meter(stage), record_(record) {
  for (MachineIndex i = 0; i < stage_.machines().size(); ++i) {
    const Stage::Machine& machine = stage_.machines()[i];
    webui::Peer peer{.name = machine.name, .organization = machine.organization, .endpoint = machine.host->endpoint()};
    if (machine.peer) {
      peer.id = machine.peer->pki_id().Short();
    } else {
      peer.kind = webui::PeerKind::kOrderer;
    }
    by_endpoint_[peer.endpoint] = i;
    record_.AddPeer(std::move(peer));
  }
}

void Recorder::Begin() {
  has_begun_ = true;
  begun_ = stage_.Now();
  for (MachineIndex i = 0; i < stage_.machines().size(); ++i) SetState(i);
  Look();
}

void Recorder::SetState(MachineIndex index) {
  const Stage::Machine& machine = stage_.machines()[index];
  webui::PeerState state = webui::PeerState::kStopped;
  if (machine.running) state = machine.obstacles == 0 ? webui::PeerState::kAlive : webui::PeerState::kUnreachable;
  record_.SetState(Time(), index, state);
}

void Recorder::Reachable(MachineIndex machine, bool) {
  if (has_begun_) SetState(machine);
}

void Recorder::Look() {
  if (looks_++ % kLooksApart != 0) return;
  for (const auto& [type, total] : traffic_) record_.SetTraffic(Time(), type, total);
  Streams streams;
  for (MachineIndex i = 0; i < stage_.machines().size(); ++i) {
    const Stage::Machine& machine = stage_.machines()[i];
    if (!machine.peer || !machine.running) continue;
    for (const auto& [name, state] : stage_.chains()) LookAtChannel(i, name, streams);
    for (const comm::PeerState& other : machine.peer->gossip().comm().Peers()) {
      const auto found = stage_.peers().find(other.pki_id);
      if (found != stage_.peers().end() && (other.outgoing || other.incoming > 0)) {
        streams.insert(std::minmax(i, MachineIndex(found->second)));
      }
    }
  }
  for (const auto& [one, other] : streams) record_.SetStream(Time(), one, other, true);
  for (const auto& ends : std::exchange(streams_, streams)) {
    if (!streams.contains(ends)) record_.SetStream(Time(), ends.first, ends.second, false);
  }
}

void Recorder::LookAtChannel(MachineIndex peer, const std::string& channel, Streams& streams) {
  const auto* member = stage_.machines()[peer].peer->Find(channel);
  if (member == nullptr) return;
  const node::ChannelStatus status = member->status();
  record_.SetProgress(Time(), peer, channel,
                      {.height = status.height, .leader = stage_.machines()[peer].peer->Leads(channel)});
  if (const auto orderer = OrdererOf(status)) streams.emplace(std::minmax(peer, *orderer));
}

std::optional<MachineIndex> Recorder::OrdererOf(const node::ChannelStatus& status) const {
  const auto orderer = status.deliver ? by_endpoint_.find(status.deliver->endpoint) : by_endpoint_.end();
  return orderer == by_endpoint_.end() ? std::nullopt : std::optional(orderer->second);
}

void Recorder::Committed(MachineIndex peer, const std::string& channel, std::uint64_t number) {
  if (!has_begun_) return;
  webui::Arrival arrival{.peer = peer, .channel = channel, .block = number};
  if (const auto bringer = bringers_.find({peer, channel, number}); bringer != bringers_.end()) {
    arrival.from = bringer->second.from;
    arrival.way = bringer->second.way;
    bringers_.erase(bringer);
  } else if (const auto* member = stage_.machines()[peer].peer->Find(channel); member != nullptr) {
    const auto orderer = OrdererOf(member->status());
    if (orderer) std::tie(arrival.from, arrival.way) = std::pair(*orderer, webui::Way::kOrderer);
  }
  record_.AddArrival(Time(), arrival);
}

void Recorder::Brought(MachineIndex from, MachineIndex to, const std::string& channel, std::uint64_t number,
                       webui::Way way) {
  if (to != kStranger && stage_.machines()[to].peer && stage_.machines()[to].peer->height(channel) <= number) {
    bringers_.try_emplace({to, channel, number},
                          Bringer{.from = from == kStranger ? webui::kNobody : from, .way = way});
  }
}

void Recorder::Sent(MachineIndex from, MachineIndex to, const base::Bytes& message) {
  if (!has_begun_) return;
  const auto count = [&](const std::string& type) {
    webui::Traffic& total = traffic_[type];
    ++total.messages;
    total.bytes += message.size();
  };
  const auto envelope = wire::Envelope::Decode(message);
  const auto content = envelope && !envelope->payload().view().empty() ? wire::DecodeMessage(envelope->payload())
                                                                       : std::unexpected(wire::DecodeError{});
  if (!content) return count(from == kStranger || to == kStranger ? "applications" : "ordering service");
  count(wire::TypeName(content->content));
  if (const auto* pushed = content->As<wire::DataMessage>()) {
    Brought(from, to, content->channel, pushed->payload.number, webui::Way::kPush);
  } else if (const auto* update = content->As<wire::PullUpdate>()) {
    for (const wire::Envelope& part : update->data) {
      const auto item = wire::DecodeMessage(part.payload());
      const auto* pulled = item ? item->As<wire::DataMessage>() : nullptr;
      if (pulled != nullptr) Brought(from, to, content->channel, pulled->payload.number, webui::Way::kPull);
    }
  } else if (const auto* answer = content->As<wire::StateResponse>()) {
    for (const wire::BlockPayload& payload : answer->payloads) {
      Brought(from, to, content->channel, payload.number, webui::Way::kStateTransfer);
    }
  }
}

void Recorder::Said(MachineIndex machine, base::LogLevel level, const std::string& line) {
  if (!has_begun_ || level < base::LogLevel::kWarn) return;
  const auto severity = level == base::LogLevel::kWarn ? webui::Severity::kWarning : webui::Severity::kError;
  record_.AddEvent(Time(), {.text = line, .severity = severity, .peer = machine});
}

void Recorder::Elected(MachineIndex peer, const std::string& line) {
  if (has_begun_) record_.AddEvent(Time(), {.text = line, .severity = webui::Severity::kInfo, .peer = peer});
}

void Recorder::AddCall(const std::string& peer, const std::string& text, webui::Severity severity) {
  webui::Event event{.text = "call: " + text, .severity = severity};  // The page lists events with this prefix.
  for (MachineIndex i = 0; i < stage_.machines().size(); ++i) {
    if (stage_.machines()[i].name == peer) event.peer = i;
  }
  record_.AddEvent(Time(), std::move(event));
}

void Recorder::Happened(const Event& event) {
  constexpr std::size_t kNamed = 4;
  Event described = event;
  if (described.who.size() > kNamed + 1) {
    described.who.resize(kNamed);
    described.who.push_back(fmt::format("{} more", event.who.size() - kNamed));
  }
  // "{at: 10s, crash: peer0.org1}": the time stands beside it.
  const std::string yaml = ToYaml(described);
  const std::size_t begin = yaml.find(", ") + 2;
  webui::Event fault{.text = yaml.substr(begin, yaml.size() - begin - 1),
                     .is_fault = true,
                     .lasts = event.lasts.value_or(base::Duration::zero())};
  const auto machine = std::ranges::find(stage_.machines(), event.who.empty() ? std::string() : event.who.front(),
                                         &Stage::Machine::name);
  if (event.who.size() == 1 && machine != stage_.machines().end()) {
    fault.peer = static_cast<webui::PeerIndex>(machine - stage_.machines().begin());
  }
  record_.AddEvent(Time(), std::move(fault));
}

void Recorder::AddTo(Figures& figures) const {
  std::vector<webui::Expectation> expectations;
  for (const Expectation& expectation : stage_.scenario().expectations) {
    const FigureKind& kind = *FindFigure(expectation.figure);
    const auto figure = figures.find(expectation.figure);
    if (figure == figures.end()) continue;
    expectations.push_back(
        {.text = fmt::format("{}: {} at most", kind.meaning, FigureText(kind.unit, expectation.most)),
         .met = FindViolations({expectation}, figures).empty(),
         .found = FigureText(kind.unit, figure->second)});
  }
  record_.SetExpectations(std::move(expectations));
  record_.Advance(Time());
}

}  // namespace grapevine::scenario
