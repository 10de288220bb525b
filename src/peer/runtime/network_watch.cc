#include "runtime/network_watch.h"

#include <algorithm>
#include <set>
#include <span>
#include <utility>

#include "msp/certificate.h"
#include "msp/serialized_identity.h"
#include "runtime/operations_peer.h"

namespace grapevine::runtime {

using webui::PeerIndex;

// One period of watching, from the first question until none has come for a while.
class NetworkWatch::Look {
 public:
  Look(const NetworkWatch& watch)
      : watch_(watch),
        peer_(watch.peer_),
        begin_(watch.executor_.Now()),
        record_({.title = watch.peer_.configuration().id,
                 .live = true,
                 .version = watch.version_,
                 .started = watch.executor_.WallNow()},
                watch.config_.limits),
        last_line_(watch.log_.LastSerious()) {
    peers_[peer_.pki_id()] = record_.AddPeer(DescribeSelf());
    Again();
  }

  const webui::Record& record() const { return record_; }
  // Too many peers, or this one has another identity since.
  bool is_over() const { return peers_.size() > watch_.config_.max_peers || !peers_.contains(peer_.pki_id()); }

 private:
  base::Duration Now() const { return watch_.executor_.Now() - begin_; }
  webui::Peer DescribeSelf() const {
    return {.name = NameOf(peer_.identity().serialized_identity, peer_.endpoint()),
            .organization = peer_.configuration().organization,
            .endpoint = peer_.endpoint(),
            .id = peer_.pki_id().ToHex().substr(0, 12)};
  }

  // What its certificate calls a peer: an endpoint may be a number.
  static std::string NameOf(const base::Bytes& identity, const base::Endpoint& endpoint) {
    const auto parsed = msp::ParseSerializedIdentity(identity);
    if (!parsed) return endpoint;
    const auto certificate = msp::Certificate::FromPem(parsed->id_bytes);
    return !certificate || (*certificate)->common_name().empty() ? endpoint : (*certificate)->common_name();
  }

  void Again() {
    next_ = watch_.executor_.After(watch_.config_.interval, [this] { Again(); });
    record_.Advance(Now());
    LookAtHealth();
    LookAtLog();
    LookAtTraffic();
    record_.SetState(Now(), 0, peer_.running() ? webui::PeerState::kAlive : webui::PeerState::kStopped);
    if (!peer_.running()) return;
    LookAtMembers();
    LookAtStreams();
    const std::vector<std::string> joined = peer_.Channels();
    std::erase_if(channels_, [&](const auto& entry) {
      const bool has_left = std::ranges::find(joined, entry.first) == joined.end();
      if (has_left) record_.SetProgress(Now(), 0, entry.first, {});
      return has_left;
    });
    for (const auto& name : joined) LookAtChannel(name);
    LookAtBlocks();
  }

  PeerIndex Find(const wire::PkiId& id) const {
    const auto found = peers_.find(id);
    return found == peers_.end() ? webui::kNobody : found->second;
  }

  PeerIndex Meet(const spreading::Peer& member) {
    const auto [name, is_new] = names_.try_emplace(member.pki_id);
    if (is_new) {
      const auto known = peer_.node()->gossip().identities().Get(member.pki_id);
      name->second = NameOf(known ? known->identity : base::Bytes(), member.endpoint);
    }
    webui::Peer description{.name = name->second,
                            .organization = member.organization,
                            .endpoint = member.endpoint,
                            .id = member.pki_id.ToHex().substr(0, 12)};
    if (peer_.node()->arrival_survey().IsForeign(member.pki_id)) description.kind = webui::PeerKind::kFabric;
    if (const auto found = peers_.find(member.pki_id); found != peers_.end()) {
      record_.SetPeer(found->second, std::move(description));
      return found->second;
    }
    return peers_[member.pki_id] = record_.AddPeer(std::move(description));
  }

  void LookAtMembers() {
    const auto& membership = peer_.node()->gossip().membership();
    std::map<wire::PkiId, webui::PeerState> states;
    for (const spreading::Peer& member : membership.Alive()) {
      Meet(member);
      states[member.pki_id] = webui::PeerState::kAlive;
    }
    for (const auto& member : membership.DeadMembers()) {
      Meet(member.peer);
      states[member.peer.pki_id] = webui::PeerState::kDead;
    }
    for (const auto& [id, index] : peers_) {
      if (index == 0) continue;
      const auto state = states.contains(id) ? states[id] : webui::PeerState::kUnknown;  // forgotten
      const auto before = std::exchange(states_[index], state);
      record_.SetState(Now(), index, state);
      if (before == state || is_first_) continue;
      if (state == webui::PeerState::kDead) Tell("nothing is heard of it any more", webui::Severity::kWarning, index);
      if (state == webui::PeerState::kAlive) Tell("is there", webui::Severity::kInfo, index);
    }
    is_first_ = false;
  }

  void LookAtStreams() {
    std::set<PeerIndex> open;
    for (const auto& state : peer_.node()->gossip().comm().Peers()) {
      const PeerIndex other = Find(state.pki_id);
      if (other != webui::kNobody && (state.outgoing || state.incoming > 0)) open.insert(other);
    }
    for (const auto& name : peer_.Channels()) {
      const node::Channel* channel = peer_.FindChannel(name);
      if (channel == nullptr) continue;
      const auto status = channel->status();
      if (status.deliver && !status.deliver->endpoint.empty()) open.insert(MeetOrderer(status.deliver->endpoint));
    }
    open.erase(webui::kNobody);
    for (const PeerIndex other : open) record_.SetStream(Now(), 0, other, true);
    for (const PeerIndex other : streams_) {
      if (!open.contains(other)) record_.SetStream(Now(), 0, other, false);
    }
    streams_ = std::move(open);
  }

  // Other nodes name orderers, too.
  PeerIndex MeetOrderer(const base::Endpoint& endpoint) {
    if (const auto found = orderers_.find(endpoint); found != orderers_.end()) return found->second;
    if (endpoint.empty() || orderers_.size() >= watch_.config_.max_orderers) return webui::kNobody;
    const PeerIndex index = record_.AddPeer({.name = endpoint, .organization = {}, .kind = webui::PeerKind::kOrderer});
    record_.SetState(Now(), index, webui::PeerState::kAlive);
    return orderers_[endpoint] = index;
  }

  void LookAtChannel(const std::string& name) {
    node::Channel* channel = peer_.FindChannel(name);
    if (channel == nullptr) return;
    const node::ChannelStatus status = channel->status();
    record_.SetProgress(Now(), 0, name,
                        {.height = status.height,
                         .validated = status.validation ? status.validation->height : 0,
                         .missing = status.missing_private_data,
                         .leader = status.leader});
    std::set<PeerIndex> present;
    for (const auto& member : peer_.node()->gossip().PeersOfChannel(name)) {
      const PeerIndex known = Find(member.peer.pki_id);
      const PeerIndex index = known == webui::kNobody ? Meet(member.peer) : known;
      present.insert(index);
      record_.SetProgress(
          Now(), index, name,
          {.height = member.properties.ledger_height, .leader = member.peer.pki_id == status.leader_pki_id});
    }
    // A peer that is alive but not in the channel has left it.
    for (const auto& [id, index] : peers_) {
      if (index != 0 && states_[index] == webui::PeerState::kAlive && !present.contains(index)) {
        record_.SetProgress(Now(), index, name, {});
      }
    }
    const wire::PkiId leader = status.leader ? peer_.pki_id() : status.leader_pki_id;
    if (std::exchange(channels_[name], leader) != leader && leader != wire::PkiId()) {
      Tell("leads its organisation in " + name, webui::Severity::kInfo, Find(leader));
    }
  }

  // What this node and others have told since the last look. Others may tell of channels that are not here.
  void LookAtBlocks() {
    const std::vector<node::Sighting> all = peer_.node()->arrival_survey().Take();
    const std::size_t left_out = all.size() - std::min<std::size_t>(all.size(), watch_.config_.max_new_blocks);
    for (const auto& [at, arrival] : std::span(all).subspan(left_out)) {
      const PeerIndex peer = Find(at);
      if (peer == webui::kNobody || arrival.time < begin_ || !channels_.contains(arrival.channel)) continue;
      const bool is_ordered = arrival.way == node::ArrivalWay::kOrderer;
      record_.AddArrival(std::min(arrival.time - begin_, Now()),
                         {.peer = peer,
                          .channel = arrival.channel,
                          .block = arrival.number,
                          .from = is_ordered ? MeetOrderer(arrival.orderer) : Find(arrival.peer),
                          .way = WayOf(arrival.way)});
    }
  }

  static webui::Way WayOf(node::ArrivalWay way) {
    switch (way) {
      case node::ArrivalWay::kOrderer:
        return webui::Way::kOrderer;
      case node::ArrivalWay::kGossip:
        return webui::Way::kGossip;
      case node::ArrivalWay::kStateTransfer:
        return webui::Way::kStateTransfer;
      case node::ArrivalWay::kUnknown:
        break;
    }
    return webui::Way::kUnknown;
  }

  void LookAtTraffic() {
    std::map<std::string, std::uint64_t> bytes;
    const auto& counters = peer_.metrics().counters();
    for (const char* name : {"gossip_comm_bytes_sent", "gossip_comm_bytes_received"}) {
      const auto family = counters.find(name);
      if (family == counters.end()) continue;
      for (const auto& [labels, counter] : family->second.members) bytes[labels.front().second] += counter->value();
    }
    for (const auto& [type, total] : bytes) {
      if (total > 0) record_.SetTraffic(Now(), type, {.bytes = total});
    }
  }

  void LookAtHealth() {
    std::set<std::string> troubles;
    for (const auto& check : CheckHealth(peer_)) {
      const std::string trouble = check.component + ": " + (check.subject.empty() ? check.reason : check.subject);
      troubles.insert(trouble);
      if (!troubles_.contains(trouble)) Tell(check.component + ": " + check.reason, webui::Severity::kError, 0);
    }
    for (const auto& trouble : troubles_) {
      if (!troubles.contains(trouble)) Tell("is over: " + trouble, webui::Severity::kInfo, 0);
    }
    troubles_ = std::move(troubles);
  }

  void LookAtLog() {
    for (const auto& line : watch_.log_.SeriousAfter(last_line_)) {
      last_line_ = line.number;
      Tell(line.text, line.level == base::LogLevel::kError ? webui::Severity::kError : webui::Severity::kWarning, 0,
           /*is_from_log=*/true);
    }
  }

  void Tell(std::string text, webui::Severity severity, PeerIndex peer, bool is_from_log = false) {
    if (text.size() > watch_.config_.max_event_bytes) text.resize(watch_.config_.max_event_bytes);
    record_.AddEvent(Now(), {.text = std::move(text), .severity = severity, .peer = peer, .is_from_log = is_from_log});
  }

  const NetworkWatch& watch_;
  RealPeer& peer_;
  const base::SteadyTime begin_;
  webui::Record record_;
  bool is_first_ = true;  // what is so at the first look is no news
  std::map<wire::PkiId, PeerIndex> peers_;
  std::map<wire::PkiId, std::string> names_;
  std::map<PeerIndex, webui::PeerState> states_;
  std::map<base::Endpoint, PeerIndex> orderers_;
  std::set<PeerIndex> streams_;
  std::map<std::string, wire::PkiId> channels_;  // with who leads the own organisation there
  std::set<std::string> troubles_;
  std::uint64_t last_line_;
  base::Handle next_;
};

NetworkWatch::NetworkWatch(base::Executor& executor, RealPeer& peer, const LogOutput& log, std::string version,
                           NetworkWatchConfig config)
    : executor_(executor), peer_(peer), log_(log), version_(std::move(version)), config_(config) {}
NetworkWatch::~NetworkWatch() = default;

std::string NetworkWatch::Answer(std::string_view cursor) { return Watch().ToJson(cursor); }

std::string NetworkWatch::AnswerWithoutLog(std::string_view cursor) {
  return Watch().ToJson(cursor,
                        "has logged a line; to see it here, open the page as localhost, or enable operations.tls");
}

const webui::Record& NetworkWatch::Watch() {
  if (look_ == nullptr || look_->is_over()) look_ = std::make_unique<Look>(*this);
  end_ = executor_.After(config_.patience, [this] { look_.reset(); });
  return look_->record();
}

}  // namespace grapevine::runtime
