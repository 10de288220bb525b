#include "scenario/swarm.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "base/random.h"
#include "config/value.h"
#include "scenario/comeback.h"
#include "scenario/event_kinds.h"
#include "scenario/machines.h"
#include "scenario/mix.h"
#include "scenario/spares.h"
#include "scenario/swarm_parts.h"

namespace grapevine::scenario {
namespace {

using Words = std::vector<std::string>;

constexpr base::Duration kTrouble = 40s;  // faults begin and, if they befall one machine after the other, nearly end

constexpr Action kHostFaults[] = {Action::kReadOnlyStart, Action::kFailingStores, Action::kLostVolume};
constexpr Action kProxyFaults[] = {Action::kMove, Action::kRefuse, Action::kSwallow};

// Keys of core.yaml that any organisation may have.
constexpr std::string_view kSettings[] = {"peer.gossip.pullInterval: 8s",
                                          "peer.gossip.pullPeerNum: 1",
                                          "peer.gossip.propagatePeerNum: 1",
                                          "peer.gossip.maxBlockCountToStore: 1",
                                          "peer.gossip.sendBuffSize: 20",
                                          "peer.gossip.publishStateInfoInterval: 8s",
                                          "peer.gossip.requestStateInfoInterval: 1s",
                                          "peer.gossip.aliveTimeInterval: 2s",
                                          "peer.gossip.reconnectInterval: 5s",
                                          "peer.gossip.state.checkInterval: 2s",
                                          "peer.gossip.state.batchSize: 1",
                                          "peer.gossip.state.blockBufferSize: 1",
                                          "peer.gossip.state.maxRetries: 1",
                                          "peer.gossip.election.leaderAliveThreshold: 5s",
                                          "peer.gossip.election.leaderElectionDuration: 2s",
                                          "peer.deliveryclient.reConnectBackoffThreshold: 5s"};

// The first kLongAliveTimes of these are longer than the defaults.
constexpr std::size_t kLongAliveTimes = 3;
constexpr std::string_view kAliveTimes[] = {
    "peer.gossip.aliveTimeInterval: 45s, peer.gossip.reconnectInterval: 25s", "peer.gossip.aliveTimeInterval: 10s",
    "peer.gossip.aliveExpirationTimeout: 2m, peer.gossip.reconnectInterval: 25s", "peer.gossip.aliveTimeInterval: 3s",
    "peer.gossip.aliveTimeInterval: 1s, peer.gossip.aliveExpirationTimeout: 10s"};

// These keys decide how a peer with Fabric 3's sample core.yaml gets its blocks.
constexpr std::string_view kFabric3Sample =
    "peer.gossip.useLeaderElection: false, peer.gossip.orgLeader: true, peer.gossip.state.enabled: false, "
    "peer.deliveryclient.blockGossipEnabled: false";

// One draw in each full expression, since compilers choose the order of the others.
class Swarm {
 public:
  explicit Swarm(std::uint64_t seed)
      : random_(seed),
        settings_random_(~seed),
        mixes_(base::Random(seed).Split()),
        host_random_(base::Random(~seed).Split()),
        proxy_random_(base::Random(seed).Split().Split()),
        is_consortium_(IsConsortiumSeed(seed)),
        has_applications_(IsApplicationSeed(seed)) {}

  std::string Draw() {
    std::string text =
        "question: Is everything well again after any faults?\n"
        "answer: All was well {recovery} after the last one.\n"
        "strict: true\n";
    // Leaders do not push the blocks of a BFT ordering service, so applications need peers that pull for themselves.
    all_pull_ = has_applications_ && random_.Chance(1, 4);
    text += DrawOrganizations();
    orderers_ = 1 + random_.Below(4);
    const bool is_byzantine = has_applications_ ? all_pull_ : random_.Chance(1, 4);
    text += fmt::format("orderers: {}\nconsensus: {}\n", orderers_, is_byzantine ? "BFT" : "raft");
    text += DrawChannels();
    if (has_applications_) {
      text += DrawApplications();
      return text + DrawEvents() + kSwarmExpectations;
    }
    if (random_.Chance(1, 3)) text += DrawPrivateData();
    Words links;
    if (random_.Chance(1, 3)) links.push_back(DrawLink(/*passes=*/false));
    const bool may_be_far = links.empty();
    if (is_consortium_ && random_.Chance(1, 3)) links.push_back(Firewall());
    if (!links.empty()) text += fmt::format("links: [{{{}}}]\n", fmt::join(links, "}, {"));
    text += fmt::format("blocks: {{{}}}\n", DrawLoad());
    text += DrawEvents();
    if (random_.Chance(1, 3)) text += DrawLine(may_be_far);
    if (is_consortium_) text += "duration: 2m30s\n";  // It outlasts what the faults explain.
    std::string expectations = kSwarmExpectations;
    // A Fabric peer that is no anchor is found by asking its organisation, at pauses of up to 100 s.
    if (is_consortium_ && text.contains("gossip: fabric"))
      expectations.insert(expectations.rfind('}'), ", settled: 4m");
    return text + expectations;
  }

 private:
  template <typename T>
  T OneOf(std::initializer_list<T> choices) {
    return choices.begin()[random_.Below(choices.size())];
  }
  const std::string& OneOf(const Words& words) { return words[random_.Below(words.size())]; }
  std::string Time(base::Duration shortest, base::Duration longest) {
    return config::FormatDuration(random_.Between(shortest / 100ms, longest / 100ms) * 100ms);
  }

  std::string DrawOrganizations() {
    constexpr std::size_t kMostPeers = 9;  // all organisations together
    std::string text = "organizations:\n";
    const std::size_t count =
        is_consortium_ ? 4 + random_.Below(OneOf({9U, 17U, 57U})) : 1 + random_.Below(has_applications_ ? 4 : 3);
    const std::size_t most_peers = is_consortium_ ? OneOf({1U, 2U, 3U, 5U}) : kMostPeers / count;
    const bool is_mixed = is_consortium_ && random_.Chance(1, 2);
    for (std::size_t i = 1; i <= count; ++i) {
      const std::string name = fmt::format("org{}", i);
      const std::size_t peers = has_applications_ ? OneOf({1U, 1U, 1U, 2U, 2U, 3U}) : 1 + random_.Below(most_peers);
      organizations_.push_back(name);
      for (std::size_t k = 0; k < peers; ++k) peers_.push_back(fmt::format("peer{}.{}", k, name));
      const bool models_fabric = is_mixed && i > 1 && random_.Chance(1, 2);
      const std::string fields =
          DrawIsPackaged(random_) ? DrawPackaged(peers, models_fabric) : DrawTuned(peers, models_fabric);
      // Four peers that know only their balancer may form two pairs for ever, as Fabric's may.
      const bool has_balancer = !is_consortium_ && peers <= 3 && proxy_random_.Chance(1, 5);
      text += fmt::format("  {}: {{peers: {}, {}{}{}}}\n", name, peers, models_fabric ? "gossip: fabric, " : "",
                          has_balancer ? "balancer: yes, " : "", fields);
    }
    for (std::size_t left = is_consortium_ ? OneOf({0U, 0U, 2U, 12U}) : 0; left > 0; --left) {
      gone_.push_back(fmt::format("gone{}", left));
      text += fmt::format("  {}: {{peers: 1, supply: packaged}}\n", gone_.back());
    }
    return text;
  }

  // Returns the fields of a new installation. Most leave the file as it is, and some join peers of Fabric 3.
  std::string DrawPackaged(std::size_t peers, bool models_fabric) {
    const std::size_t siblings = !is_consortium_ && peers > 1 && mixes_.Chance(1, 3) ? 1 + mixes_.Below(peers - 1) : 0;
    const Words settings = random_.Chance(1, 4) ? DrawSettings(models_fabric, siblings > 0) : Words();
    std::string fields = "supply: packaged";
    if (!settings.empty()) fields += fmt::format(", core: {{{}}}", fmt::join(settings, ", "));
    Words samples;
    for (std::size_t i = 0; i < siblings; ++i) samples.push_back(fmt::format("peer{}: {{{}}}", i, kFabric3Sample));
    if (siblings > 0) fields += fmt::format(", fabric: {}, peerCore: {{{}}}", siblings, fmt::join(samples, ", "));
    return fields;
  }

  // Returns the fields of an organisation that has written its own settings.
  std::string DrawTuned(std::size_t peers, bool models_fabric) {
    const std::string supply =
        !all_pull_ && random_.Chance(3, 4) ? "leader" : OneOf({"orderers", peers > 1 ? "relays" : "orderers"});
    Words rescue;
    const std::string mix = is_consortium_ ? "" : DrawMix(mixes_, peers, supply, rescue);
    has_electing_models_ = has_electing_models_ || (supply == "leader" && !mix.empty());
    Words settings = DrawSettings(models_fabric, !mix.empty());
    settings.insert(settings.end(), rescue.begin(), rescue.end());
    const std::string sample = mix.empty() ? DrawSampleSettings(peers, settings) : "";
    return fmt::format("supply: {}, {}{}core: {{{}}}", supply, sample, mix, fmt::join(settings, ", "));
  }

  Words DrawSettings(bool models_fabric, bool is_mixed) {
    Words settings;
    for (const std::string_view setting : kSettings) {
      if (random_.Chance(1, std::size(kSettings))) settings.emplace_back(setting);
    }
    if (has_applications_) AdaptToApplications(is_mixed, settings);
    // This setting shortens the expiration timeout to 10 s. A Fabric peer neither says so nor asks before it expires.
    if (models_fabric || is_mixed) std::erase(settings, "peer.gossip.aliveTimeInterval: 2s");
    DrawAliveTimes(models_fabric || is_mixed, settings);
    return settings;
  }

  void AdaptToApplications(bool is_mixed, Words& settings) {
    // Few faults outlast the sample's threshold.
    if (settings_random_.Chance(1, 3)) settings.emplace_back("peer.gossip.pvtData.pullRetryThreshold: 10s");
    // These settings make Fabric's peers miss pushed blocks without any fault.
    std::erase_if(settings, [&](const std::string& key) {
      return is_mixed && (key.contains("propagatePeerNum") || key.contains("maxBlockCountToStore") ||
                          key.contains("blockBufferSize"));
    });
  }

  // Organisations do not agree on their times. Fabric's peers lose each other with short ones, so they get only long
  // ones.
  void DrawAliveTimes(bool models_fabric, Words& settings) {
    if (!settings_random_.Chance(1, 4)) return;
    std::erase_if(settings, [](const std::string& key) {
      return key.contains("aliveTime") || key.contains("reconnectInterval");
    });
    const std::size_t choices = models_fabric ? kLongAliveTimes : std::size(kAliveTimes);
    settings.emplace_back(kAliveTimes[settings_random_.Below(choices)]);
  }

  // Gives Fabric 3's sample settings to all peers of an organisation, or to the last one while the others elect a
  // leader. Returns further fields of the organisation.
  std::string DrawSampleSettings(std::size_t peers, Words& settings) {
    if (!settings_random_.Chance(1, 5)) return {};
    if (settings_random_.Chance(1, 2)) return fmt::format("peerCore: {{peer{}: {{{}}}}}, ", peers - 1, kFabric3Sample);
    settings.emplace_back(kFabric3Sample);
    return {};
  }

  const char* DrawLoad() {
    if (is_consortium_) return OneOf({"count: 40, every: 1s, size: 1 kB", "count: 5, every: 8s, size: 20 kB"});
    return OneOf({"count: 200, every: 200ms, size: 1 kB", "count: 40, every: 1s, size: 20 kB",
                  "count: 13, every: 3s, size: 200 kB"});
  }

  // No other organisation can dial the first one.
  std::string Firewall() const {
    return fmt::format("from: [{}], to: {}, connects: no",
                       fmt::join(organizations_.begin() + 1, organizations_.end(), ", "), organizations_.front());
  }

  Words DrawSomeOrganizations(std::size_t most) {
    Words members = organizations_;
    random_.Shuffle(members);
    members.resize(1 + random_.Below(std::min(most, members.size())));
    return members;
  }

  std::string DrawChannels() {
    channels_ = {"mychannel"};
    Words all = organizations_;
    all.insert(all.end(), gone_.begin(), gone_.end());
    std::string text = fmt::format("channels:\n  mychannel: [{}]\n", fmt::join(all, ", "));
    if (random_.Chance(1, 4)) {
      channels_.emplace_back("other");
      text += fmt::format("  other: {}\n", OneOf(organizations_));
    }
    for (const std::size_t count = is_consortium_ ? OneOf({1U, 1U, 5U, 20U}) : 1; channels_.size() < count;) {
      channels_.push_back(fmt::format("channel{}", channels_.size()));
      text += fmt::format("  {}: [{}]\n", channels_.back(), fmt::join(DrawSomeOrganizations(8), ", "));
    }
    return text;
  }

  std::string DrawPrivateData() {
    has_private_data_ = true;
    return fmt::format("privateData: [{}]\n", fmt::join(DrawSomeOrganizations(3), ", "));
  }

  std::string DrawApplications() {
    const std::string calls = DrawCalls(random_);
    has_private_data_ = std::ranges::any_of(
        kCallKinds, [&](const CallKind& kind) { return kind.is_private() && calls.contains(kind.name); });
    std::string text = fmt::format("applications:\n  calls: [{}]\n  every: {}s\n", calls, organizations_.size());
    const Words members = DrawSomeOrganizations(3);
    text += fmt::format("  collection: [{}]\n", fmt::join(members, ", "));
    text += fmt::format("  blockToLive: {}\n", OneOf({0, 3, 11, 25}));
    const int pushes = OneOf({0, 1, 3});
    text += fmt::format("  maxPeerCount: {}\n", pushes);
    const bool has_receiver = pushes > 0 && (members.size() > 1 || Has(peers_, "peer1." + members.front()));
    if (has_receiver && settings_random_.Chance(1, 2)) text += "  requiredPeerCount: 1\n";
    text += fmt::format("  slow: {}%\n", OneOf({0, 10, 50}));
    text += fmt::format("  hasty: {}%\n", OneOf({0, 5, 30}));
    if (random_.Chance(1, 3)) text += fmt::format("links: [{{latency: {}ms}}]\n", OneOf({5, 30}));
    return text + fmt::format("blocks: {}\n", random_.Chance(1, 5) ? "{count: 100, every: 300ms, size: 100 B}" : "0");
  }

  // Every such line can carry the channels, so all peers must catch up.
  std::string DrawLine(bool may_be_far) {
    const bool is_one_peer = random_.Chance(1, 2);
    const std::string site = OneOf(is_one_peer ? peers_ : organizations_);
    const char* bandwidth = OneOf({is_one_peer ? "2" : "10", "10", "100"});
    const char* latency = OneOf({"5ms", "20ms", may_be_far ? "300ms" : "50ms", may_be_far ? "600ms" : "50ms"});
    return fmt::format("lines: [{{site: {}, bandwidth: {} Mbit/s, latency: {}, idleTimeout: 30s}}]\n", site, bandwidth,
                       latency);
  }

  // A link that stays as it is must let peers meet.
  std::string DrawLink(bool passes) {
    Words parts;
    if (random_.Chance(1, 2)) parts.push_back(fmt::format("latency: {}", OneOf({"5ms", "50ms", "300ms"})));
    if (random_.Chance(1, 3)) parts.push_back(fmt::format("jitter: {}", OneOf({"10ms", passes ? "500ms" : "50ms"})));
    if (random_.Chance(1, 3)) parts.push_back(fmt::format("loss: {}", OneOf({"0.1%", "2%", passes ? "20%" : "5%"})));
    if (parts.empty() || random_.Chance(1, 4))
      parts.push_back(fmt::format("bandwidth: {}", OneOf({"2 Mbit/s", "50 Mbit/s"})));
    return fmt::format("{}", fmt::join(parts, ", "));
  }
  // Draws an event for the links between some machines, perhaps in one direction only.
  std::string DrawLinkEvent() {
    if (random_.Chance(1, 3)) return DrawLink(/*passes=*/true);
    const std::string from = DrawMachines();
    std::string to = DrawMachines();
    if (from == to) to = from == "orderers" ? "all" : "orderers";
    const std::string ends =
        random_.Chance(1, 2) ? fmt::format("between: [{}, {}]", from, to) : fmt::format("from: {}, to: {}", from, to);
    return ends + ", " + (random_.Chance(1, 3) ? "connects: no" : DrawLink(/*passes=*/true));
  }

  // Draws a group of machines and returns its name.
  std::string DrawMachines() {
    switch (random_.Below(4)) {
      case 0:
        return "orderers";
      case 1:
        return DrawOrderer();
      case 2:
        return OneOf(organizations_);
      default:
        return OneOf(peers_);
    }
  }
  std::string DrawOrderer() { return fmt::format("orderer{}", random_.Below(orderers_)); }
  std::string DrawPeers() {
    if (has_applications_ && random_.Chance(2, 3)) return OneOf(peers_);  // The others must go on serving.
    switch (random_.Below(5)) {
      case 0:
        return OneOf({"leaders", "all"});
      case 1:
        return "leader." + OneOf(organizations_);
      case 2:
        return OneOf({"1", "2", "50%"});
      case 3:
        return OneOf(organizations_);
      default:
        return OneOf(peers_);
    }
  }
  std::string DrawTargets(const EventKind& kind) {
    switch (kind.targets) {
      case Targets::kPeers:
        return DrawPeers();
      case Targets::kOrderers:
        return random_.Chance(1, 4) ? "orderers" : DrawOrderer();
      case Targets::kMachines:
        return random_.Chance(2, 3) ? DrawPeers() : DrawMachines();
      case Targets::kChannels:
        return OneOf(channels_);
      case Targets::kShare:
        return is_consortium_ ? OneOf({"1", "3"}) : OneOf({"1", "10%", "30%"});
      case Targets::kLink:
        return fmt::format("{{{}}}", DrawLinkEvent());
    }
    return {};
  }
  std::string DrawMeasure(Action action) {
    if (action == Action::kClock) return OneOf({has_electing_models_ ? "-5s" : "-1h", "-5s", "3s", "10m"});
    if (action == Action::kLag) return OneOf({"100ms", "1s", "5s"});
    if (action == Action::kSlowDisk) return OneOf({"5ms", "50ms", "1s"});
    if (action == Action::kSlowProcessor) return OneOf({"1ms", "3ms", "10ms"});
    return OneOf({"1ms", "20ms", "300ms"});
  }

  std::string DrawLength(Action action) {
    // Raft trusts its orderers, so no peer notices that one withholds blocks.
    const bool has_failover = action != Action::kWithhold || all_pull_;
    // The healthy peers must go on serving after the timeouts for a faulty one have passed.
    if (has_applications_ && has_failover && random_.Chance(1, 5)) return Time(30s, 80s);
    return random_.Chance(1, 2) ? Time(100ms, 3s) : Time(3s, 30s);
  }

  // Each peer joins once at most, and the first one is there from the beginning.
  std::string DrawJoin() {
    if (joining_ == 0) joining_ = peers_.size();
    if (joining_ <= 1) return {};
    return fmt::format("  - {{at: {}, join: {}}}\n", Time(0s, kTrouble), peers_[--joining_]);
  }
  std::string DrawEvent(const EventKind& kind) {
    if (kind.action == Action::kJoin) return DrawJoin();
    std::string text = fmt::format("  - {{at: {}, ", Time(0s, kTrouble - 2s));
    text += fmt::format("{}: {}", kind.name, DrawTargets(kind));
    if (kind.action == Action::kLeave) text += ", channel: " + OneOf(channels_);
    if (kind.action == Action::kUpgrade && random_.Chance(2, 3)) text += ", admit: " + OneOf(organizations_);
    if (kind.by != Need::kNo) text += ", by: " + DrawMeasure(kind.action);
    if (kind.action == Action::kCut && random_.Chance(1, 2)) text += ", from: " + DrawMachines();
    if (kind.every != Need::kNo && random_.Chance(1, 5)) text += ", every: " + Time(100ms, is_consortium_ ? 500ms : 4s);
    if (kind.lasts != Need::kNo) text += ", for: " + DrawLength(kind.action);
    return text + "}\n";
  }
  // These have a generator of their own, so that they change no other draw.
  std::string DrawHostFaults() {
    std::string text;
    std::swap(random_, host_random_);
    for (const Action action : kHostFaults) {
      if (action == Action::kLostVolume && has_private_data_) continue;  // It may hold the only copy of a value.
      // Few applications have no private calls, so most of those meet a lost volume.
      const bool is_preferred = action == Action::kLostVolume && has_applications_;
      if (random_.Chance(is_preferred ? 3 : 1, 4)) text += DrawEvent(KindOf(action));
    }
    std::swap(random_, host_random_);
    return text;
  }
  // These have a generator of their own, too.
  std::string DrawProxyFaults() {
    std::string text;
    std::swap(random_, proxy_random_);
    for (const Action action : kProxyFaults) {
      if (random_.Chance(1, 8)) text += DrawEvent(KindOf(action));
    }
    if (random_.Chance(1, 8)) {
      text += fmt::format("  - {{at: {}, ", Time(0s, kTrouble));
      text += fmt::format("forget: {}, ", OneOf(peers_));
      text += fmt::format("from: {}}}\n", DrawMachines());
    }
    std::swap(random_, proxy_random_);
    return text;
  }
  std::string DrawEvents() {
    const std::size_t most_events = has_applications_ ? 4 : 10;
    std::vector<const EventKind*> kinds;
    for (const EventKind& kind : EventKinds()) {
      if (kind.action == Action::kSlowProcessor && !is_consortium_) continue;  // A few peers keep no processor busy.
      if (Has(std::span(kHostFaults), kind.action) || Has(std::span(kProxyFaults), kind.action)) continue;
      if (NeedsApplications(kind.action) && !has_applications_) continue;
      const bool is_preferred = has_applications_ && (NeedsApplications(kind.action) || kind.action == Action::kCut);
      if (random_.Chance(is_preferred ? 2 : 1, 3)) kinds.push_back(&kind);
    }
    std::string text;
    if (!gone_.empty()) text += fmt::format("  - {{at: 0s, powerLoss: [{}]}}\n", fmt::join(gone_, ", "));
    for (std::size_t left = kinds.empty() ? 0 : 1 + random_.Below(most_events); left > 0; --left) {
      text += DrawEvent(*kinds[random_.Below(kinds.size())]);
    }
    text += DrawHostFaults();
    text += DrawProxyFaults();
    return text.empty() ? text : "events:\n" + text;
  }

  base::Random random_;
  base::Random settings_random_;
  base::Random mixes_;
  base::Random host_random_;
  base::Random proxy_random_;
  const bool is_consortium_;
  const bool has_applications_;
  bool all_pull_ = false;
  bool has_electing_models_ = false;  // Fabric's peers ignore a leader that has restarted with an earlier clock.
  bool has_private_data_ = false;
  Words organizations_;
  Words gone_;  // further organisations, whose machines fall silent at the beginning
  Words peers_;
  Words channels_;
  std::size_t orderers_ = 0;
  std::size_t joining_ = 0;  // how many of the last peers_ join late
};

}  // namespace

std::string DrawSwarm(std::uint64_t seed) {
  if (IsSpareSeed(seed)) return DrawSpares(seed);
  return IsComebackSeed(seed) ? DrawComeback(seed) : Swarm(seed).Draw();
}

}  // namespace grapevine::scenario
