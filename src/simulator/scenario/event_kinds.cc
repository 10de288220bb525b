#include "scenario/event_kinds.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <vector>

#include "config/value.h"

namespace grapevine::scenario {
namespace {

using enum Need;

constexpr std::array kEventKinds = {
    EventKind{"join", Action::kJoin, Targets::kPeers, kNo, kNo, kMay},
    EventKind{"stop", Action::kStop, Targets::kMachines, kMay, kNo, kMay},
    EventKind{"restart", Action::kRestart, Targets::kMachines, kMay, kNo, kMay},
    EventKind{"crash", Action::kCrash, Targets::kMachines, kMay, kNo, kMay},
    EventKind{"powerLoss", Action::kPowerLoss, Targets::kMachines, kMay, kNo, kMay},
    EventKind{"freeze", Action::kFreeze, Targets::kMachines, kMust, kNo, kMay},
    EventKind{"cut", Action::kCut, Targets::kMachines, kMay, kNo, kNo, kMay},
    EventKind{"link", Action::kLink, Targets::kLink, kMay},
    EventKind{"reset", Action::kReset, Targets::kMachines, kNo, kNo, kMay},
    EventKind{"slowDisk", Action::kSlowDisk, Targets::kPeers, kMay, kMust},
    EventKind{"fullDisk", Action::kFullDisk, Targets::kPeers, kMay},
    EventKind{"slowReader", Action::kSlowReader, Targets::kMachines, kMay, kMust},
    EventKind{"clock", Action::kClock, Targets::kMachines, kMay, kMust},
    EventKind{"withhold", Action::kWithhold, Targets::kOrderers, kMay},
    EventKind{"hostile", Action::kHostile, Targets::kShare, kMay},
    EventKind{"configure", Action::kConfigure, Targets::kChannels, kNo},
    EventKind{"forget", Action::kForget, Targets::kMachines, kNo, kNo, kNo, kMay},
    EventKind{"slowProcessor", Action::kSlowProcessor, Targets::kPeers, kMay, kMust},
    EventKind{"readOnlyStart", Action::kReadOnlyStart, Targets::kPeers, kMust},
    EventKind{"failingStores", Action::kFailingStores, Targets::kPeers, kMust},
    EventKind{"lostVolume", Action::kLostVolume, Targets::kPeers, kMust},
    EventKind{"move", Action::kMove, Targets::kPeers, kMust, kNo, kMay},
    EventKind{"refuse", Action::kRefuse, Targets::kPeers, kMust, kNo, kMay},
    EventKind{"swallow", Action::kSwallow, Targets::kPeers, kMust, kNo, kMay},
    EventKind{"drain", Action::kDrain, Targets::kPeers, kMay, kNo, kMay},
    EventKind{"leave", Action::kLeave, Targets::kPeers, kMust},
    EventKind{"lag", Action::kLag, Targets::kPeers, kMay, kMust},
    EventKind{"damage", Action::kDamage, Targets::kPeers, kMay},
    EventKind{"losePrivate", Action::kLosePrivate, Targets::kChannels, kNo},
    EventKind{"crashChaincode", Action::kCrashChaincode, Targets::kPeers, kMust},
    EventKind{"upgrade", Action::kUpgrade, Targets::kChannels, kNo},
};

std::string ListText(const Group& words) {
  return words.size() == 1 ? words.front() : fmt::format("[{}]", fmt::join(words, ", "));
}

}  // namespace

std::span<const EventKind> EventKinds() { return kEventKinds; }

const EventKind& KindOf(Action action) { return *std::ranges::find(kEventKinds, action, &EventKind::action); }

std::string ToYaml(const Link& link) {
  constexpr double kMillionthsPerPercent = 1e4;
  std::vector<std::string> parts;
  const auto add = [&](std::string_view key, const std::string& value) {
    parts.push_back(fmt::format("{}: {}", key, value));
  };
  if (!link.between.empty()) {
    std::vector<std::string> groups;
    for (const Group& group : link.between) groups.push_back(ListText(group));
    add("between", fmt::format("[{}]", fmt::join(groups, ", ")));
  }
  if (!link.from.empty()) add("from", ListText(link.from));
  if (!link.to.empty()) add("to", ListText(link.to));
  if (link.latency) add("latency", config::FormatDuration(*link.latency));
  if (link.jitter) add("jitter", config::FormatDuration(*link.jitter));
  if (link.bytes_per_second)
    add("bandwidth", fmt::format("{} kB/s", static_cast<double>(*link.bytes_per_second) / 1e3));
  if (link.loss_per_million) add("loss", fmt::format("{}%", *link.loss_per_million / kMillionthsPerPercent));
  if (link.connects) add("connects", *link.connects ? "yes" : "no");
  return fmt::format("{}", fmt::join(parts, ", "));
}

std::string ToYaml(const Event& event) {
  const EventKind& kind = KindOf(event.action);
  std::string text = fmt::format("{{at: {}, {}: ", config::FormatDuration(event.at), kind.name);
  text += event.action == Action::kLink ? fmt::format("{{{}}}", ToYaml(event.link)) : ListText(event.who);
  if (!event.channel.empty()) text += ", channel: " + event.channel;
  if (!event.collection.empty()) text += ", admit: " + ListText(event.collection);
  if (event.by != base::Duration::zero()) text += ", by: " + config::FormatDuration(event.by);
  if (!event.from.empty()) text += ", from: " + ListText(event.from);
  if (event.every != base::Duration::zero()) text += ", every: " + config::FormatDuration(event.every);
  if (event.lasts) text += ", for: " + config::FormatDuration(*event.lasts);
  return text + "}";
}

}  // namespace grapevine::scenario
