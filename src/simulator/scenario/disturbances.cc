#include "scenario/disturbances.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <set>

#include "config/configuration.h"
#include "node/channels/channel_table.h"
#include "scenario/event_kinds.h"
#include "scenario/machines.h"
#include "scenario/settings.h"

namespace grapevine::scenario {
namespace {

using Effect = Disturbance::Effect;

// A call has room for faults up to these sizes.
constexpr base::Duration kHarmlessStep = 5ms;
constexpr base::Duration kHarmlessLatency = 60ms;
constexpr std::uint32_t kHarmlessLossPerMillion = 1000;
constexpr std::uint64_t kHarmlessBytesPerSecond = 1'000'000;
constexpr base::Duration kHarmlessClockError = 14min;  // Fabric's time window is 15 minutes.

// Fabric's peers act on a change of their view within this time, by a state info or by state transfer.
constexpr base::Duration kGossipRound = 10s;
// TCP notices a connection that a firewall has forgotten after this time.
constexpr base::Duration kForgottenFor = 30s;

base::Duration LongestSetting(const Scenario& scenario, base::Duration config::GossipKeys::* setting) {
  base::Duration longest = config::GossipKeys().*setting;
  for (const Organization& organization : scenario.organizations) {
    for (std::size_t i = 0; i < (organization.peer_core.empty() ? 1 : organization.peers); ++i) {
      longest = std::max(longest, ConfigurationOf(organization, i).gossip.*setting);
    }
  }
  return longest;
}

bool IsHarmless(const Link& link) {
  return link.connects.value_or(true) && link.latency.value_or(0s) + link.jitter.value_or(0s) <= kHarmlessLatency &&
         link.loss_per_million.value_or(0) <= kHarmlessLossPerMillion &&
         link.bytes_per_second.value_or(kHarmlessBytesPerSecond) >= kHarmlessBytesPerSecond;
}

class EventEffects {
 public:
  EventEffects(const Scenario& scenario, const Event& event)
      : scenario_(scenario),
        event_(event),
        whole_{event.at, IsPermanent(event) ? Period::kNever : event.at + event.lasts.value_or(0s)} {}

  std::vector<Disturbance> Find(const std::string& channel) const {
    using enum Action;
    switch (event_.action) {
      case kJoin:
        return EmptyLedger({0s, event_.at});
      case kLostVolume:
        return EmptyLedger(whole_);
      case kReadOnlyStart:
        return Hit(Effect::kGone, {whole_.from, whole_.until + node::ChannelTable::kOpeningRetry});
      case kDamage:
        return Hit(Effect::kEmpty, whole_);
      case kStop:
      case kRestart:
      case kCrash:
      case kDrain:
        return Hit(Effect::kGone, whole_);
      case kFailingStores:
      case kFullDisk:  // Fabric's peer ends if it cannot store a block.
        return Hit(Effect::kGone,
                   {whole_.from, MayFailAnOpening() ? whole_.until + node::ChannelTable::kOpeningRetry : whole_.until});
      case kLeave:  // Executions in the channel fail, which ends the chaincode that all channels share.
        return event_.channel == channel ? Hit(Effect::kGone, whole_)
                                         : Hit(Effect::kNoChaincode, {event_.at, event_.at + kStartTime});
      case kClock:
        return HitIf(std::chrono::abs(event_.by) > kHarmlessClockError, Effect::kGone);
      case kPowerLoss:
      case kFreeze:
        return FallSilent();
      case kForget:
        return Forget();
      case kRefuse:
        return Hit(Effect::kSlow, whole_);
      case kMove:
      case kSwallow:
        return LoseBehindProxy();
      case kSlowDisk:
      case kSlowReader:
      case kSlowProcessor:
        return HitIf(event_.by > kHarmlessStep, Effect::kSlow);
      case kLag:
      case kWithhold:
        return Hit(Effect::kLate, whole_);
      case kCrashChaincode:
        return Hit(Effect::kNoChaincode, whole_);
      case kCut:
      case kReset:
        return Separate({event_.who, event_.from.empty() ? Others() : event_.from}, /*is_silence=*/true);
      case kLink:
        return ChangeLink(event_.link);
      case kHostile:
        return {{Effect::kSlow, whole_, ClientHistory::kHostilePeers}};
      case kConfigure:
      case kLosePrivate:
      case kUpgrade:
        break;
    }
    return {};
  }

 private:
  // Returns whether a peer starts or joins while this event lasts, and the event ends at all.
  bool MayFailAnOpening() const {
    using enum Action;
    return !IsPermanent(event_) && std::ranges::any_of(scenario_.events, [&](const Event& other) {
      const base::Duration opening = other.at + other.lasts.value_or(0s);
      return Has(std::array{kJoin, kLeave, kStop, kRestart, kCrash, kDrain, kPowerLoss, kMove}, other.action) &&
             whole_.from <= opening && opening <= whole_.until;
    });
  }

  std::vector<Disturbance> Hit(Effect effect, Period period) const {
    std::vector<Disturbance> found;
    for (const std::string& machine : AffectedMachines(scenario_, event_)) found.push_back({effect, period, machine});
    return found;
  }
  std::vector<Disturbance> EmptyLedger(Period period) const {
    std::vector<Disturbance> found = Hit(Effect::kEmpty, period);
    for (Disturbance& disturbance : found) disturbance.empties_ledger = true;
    return found;
  }
  std::vector<Disturbance> HitIf(bool is_harmful, Effect effect) const {
    return is_harmful ? Hit(effect, whole_) : std::vector<Disturbance>();
  }

  // Fabric's gateway waits for a silent peer until it is presumed dead. It never learns that of an orderer.
  std::vector<Disturbance> FallSilent() const {
    const base::Duration dead =
        event_.at + LongestSetting(scenario_, &config::GossipKeys::alive_expiration) + kGossipRound;
    std::vector<Disturbance> found = Hit(Effect::kGone, whole_);
    for (const std::string& machine : event_.who) {
      const bool is_orderer = Has(Named(scenario_, {"orderers"}), machine);
      const Period period{event_.at, is_orderer ? whole_.until : std::min(whole_.until, dead)};
      found.push_back({.effect = Effect::kSlow, .period = period, .machine = machine, .is_silence = true});
    }
    return found;
  }

  std::vector<Disturbance> Forget() const {
    const Period period{event_.at, event_.at + kForgottenFor};
    if (event_.from.empty()) return Hit(Effect::kSlow, period);
    std::vector<Disturbance> found = Separate({event_.who, event_.from});
    for (Disturbance& disturbance : found) disturbance.period = period;
    return found;
  }

  // Fabric's peers and clients use a connection that a proxy has lost until their pings time out.
  std::vector<Disturbance> LoseBehindProxy() const {
    const base::Duration noticed = event_.at + simulation::NetworkConfig().proxy_keepalive;
    std::vector<Disturbance> found = Hit(Effect::kSlow, {event_.at, std::max(noticed, whole_.until)});
    if (event_.action == Action::kMove) std::ranges::move(Hit(Effect::kGone, whole_), std::back_inserter(found));
    return found;
  }

  Group Others() const {
    Group others = Named(scenario_, {"all", "orderers"});
    if (event_.action == Action::kCut) std::erase_if(others, [&](const auto& name) { return Has(event_.who, name); });
    return others;
  }

  std::vector<Disturbance> ChangeLink(const Link& link) const {
    if (IsHarmless(link)) return {};
    if (!link.from.empty()) return Separate({link.from, link.to});
    return link.between.empty() ? Hit(Effect::kSlow, whole_) : Separate(link.between);
  }

  std::vector<Disturbance> Separate(std::vector<Group> groups, bool is_silence = false) const {
    std::vector<Disturbance> found;
    for (std::size_t i = 0; i < groups.size(); ++i) {
      groups[i] = Named(scenario_, groups[i]);
      for (std::size_t k = 0; k < i; ++k) {
        for (const std::string& one : groups[k]) {
          for (const std::string& other : groups[i]) {
            if (one != other) found.push_back({Effect::kApart, whole_, one, other, is_silence});
          }
        }
      }
    }
    return found;
  }

  const Scenario& scenario_;
  const Event& event_;
  const Period whole_;
};

}  // namespace

std::vector<Disturbance> DisturbancesOf(const Scenario& scenario, const Event& event, const std::string& channel) {
  return EventEffects(scenario, event).Find(channel);
}

std::vector<std::string> TroubledMachines(const Scenario& scenario, const Event& event) {
  std::vector<std::string> machines = AffectedMachines(scenario, event);
  if (!scenario.is_strict || (event.action != Action::kLink && event.action != Action::kCut)) return machines;
  const std::vector<std::string> orderers = Named(scenario, {"orderers"});
  std::set<std::string> troubled;
  for (const Disturbance& fault : DisturbancesOf(scenario, event, event.channel)) {
    if (!Has(orderers, fault.machine) && !Has(orderers, fault.other)) troubled.insert({fault.machine, fault.other});
  }
  std::erase_if(machines, [&](const std::string& machine) { return !troubled.contains(machine); });
  return machines;
}

ClientHistory DescribeChannel(const Scenario& scenario, const Channel& channel) {
  ClientHistory history;
  history.is_strict = scenario.is_strict;
  history.rejoin_time = RejoinTime(scenario);
  for (const std::string& orderer : Named(scenario, {"orderers"})) history.organizations[orderer] = "";
  for (const Organization& organization : scenario.organizations) {
    for (std::size_t i = 0; i < organization.peers && Has(channel.organizations, organization.name); ++i) {
      const std::string name = PeerName(organization, i);
      const config::Configuration core = ConfigurationOf(organization, i);
      const std::string relay = RelayOf(organization, i);
      const std::string& puller = relay.empty() ? name : relay;
      history.organizations[name] = organization.name;
      history.peers[name] = {.sources = Named(scenario, {core.election.org_leader ? puller : organization.name}),
                             .relay = relay,
                             .pull_retry_threshold = core.private_data.pull_retry_threshold,
                             .is_fabric = Has(organization.fabric_peers, i),
                             .follows = !core.election.org_leader};
    }
  }
  return history;
}

base::Duration RejoinTime(const Scenario& scenario) {
  return LongestSetting(scenario, &config::GossipKeys::reconnect_interval) + kGossipRound;
}

}  // namespace grapevine::scenario
