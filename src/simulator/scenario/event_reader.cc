#include "scenario/event_reader.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <string>

#include "scenario/event_kinds.h"
#include "scenario/machines.h"
#include "scenario/sort_by_time.h"

namespace grapevine::scenario {
namespace {

constexpr base::Duration kRestartTakes = 5s;

// Links are between machines that are known beforehand.
Group FixedGroup(const YamlValue& value, const Scenario& scenario) {
  Group words = value.Words();
  CheckGroup(value, scenario, words, Targets::kMachines);
  for (const std::string& word : words) {
    if (Understand(scenario, word)->kind != Meaning::Kind::kNamed) {
      value.Fail(fmt::format("'{}' changes with time; name machines, organisations or regions", word));
    }
  }
  return words;
}

// The one key that says what happens.
const EventKind& FindKind(const YamlValue& value) {
  const EventKind* found = nullptr;
  for (const YamlValue& entry : value.Entries()) {
    const auto kind = std::ranges::find(EventKinds(), entry.key(), &EventKind::name);
    if (kind == EventKinds().end()) continue;
    if (found != nullptr)
      entry.Fail(fmt::format("an event does one thing, and this one does {}; make it two", found->name));
    found = &*kind;
  }
  if (found != nullptr) return *found;
  std::vector<std::string_view> names;
  for (const EventKind& kind : EventKinds()) names.push_back(kind.name);
  value.Fail(fmt::format("does not say what happens; add one of {}", fmt::join(names, ", ")));
}

void CheckChannel(const YamlValue& value, const Scenario& scenario, const std::string& name) {
  if (std::ranges::find(scenario.channels, name, &Channel::name) == scenario.channels.end()) {
    value.Fail(fmt::format("there is no channel '{}'; the first one is {}", name, scenario.channels.front().name));
  }
}

void ReadTargets(const YamlValue& value, const EventKind& kind, const Scenario& scenario, const Limits& limits,
                 Event& event) {
  if (kind.targets == Targets::kLink) {
    event.link = ReadLink(value, scenario, limits);
    return;
  }
  event.who = value.Words();
  if (kind.targets == Targets::kChannels) {
    for (const std::string& name : event.who) CheckChannel(value, scenario, name);
    return;
  }
  if (kind.targets == Targets::kShare) {
    const auto meaning = Understand(scenario, event.who.front());
    const bool is_share = meaning && meaning->kind == Meaning::Kind::kShare && event.who.size() == 1;
    if (!is_share || meaning->count == 0 || (meaning->percent && meaning->count > 90) ||
        meaning->count > limits.machines) {
      value.Fail("must be a number of peers, as 3, or their share of all, as 30%; 90% at most");
    }
    return;
  }
  CheckGroup(value, scenario, event.who, kind.targets);
}

void CheckNeed(const YamlValue& value, const EventKind& kind, std::string_view key, Need need, bool given) {
  if (need == Need::kMust && !given) value.Fail(fmt::format("{} needs {}, as {}: 10s", kind.name, key, key));
}

Event ReadEvent(const YamlValue& value, const Scenario& scenario, const Limits& limits) {
  const EventKind& kind = FindKind(value);
  Event event{.action = kind.action};
  bool has_time = false;
  std::vector<YamlValue::Field> fields = {
      {"at",
       [&](const auto& field) {
         event.at = field.Time(0s, limits.time);
         has_time = true;
       }},
      {kind.name, [&](const auto& field) { ReadTargets(field, kind, scenario, limits, event); }}};
  if (kind.lasts != Need::kNo) {
    fields.push_back({"for", [&](const auto& field) { event.lasts = field.Time(1ms, limits.time); }});
  }
  if (kind.by != Need::kNo) {
    const base::Duration least = kind.action == Action::kClock ? -limits.time : base::Duration(1ms);
    fields.push_back({"by", [&, least](const auto& field) { event.by = field.Time(least, limits.time); }});
  }
  if (kind.every != Need::kNo) {
    fields.push_back({"every", [&](const auto& field) { event.every = field.Time(1ms, limits.time); }});
  }
  if (kind.from != Need::kNo) {
    fields.push_back({"from", [&](const auto& field) {
                        event.from = field.Words();
                        CheckGroup(field, scenario, event.from, Targets::kMachines);
                      }});
  }
  if (kind.action == Action::kLeave) {
    event.channel = scenario.channels.front().name;
    fields.push_back({"channel", [&](const auto& field) {
                        event.channel = field.Text();
                        CheckChannel(field, scenario, event.channel);
                      }});
  }
  if (kind.action == Action::kUpgrade) {
    fields.push_back({"admit", [&](const auto& field) { event.collection = ReadMembers(field, scenario); }});
  }
  if (NeedsApplications(kind.action) && !scenario.has_applications()) {
    value.Fail(fmt::format("{} needs applications; add applications: {{every: 1s}}", kind.name));
  }
  if (kind.action == Action::kLostVolume && std::ranges::any_of(scenario.applications.calls, &CallKind::is_private)) {
    value.Fail("lostVolume cannot be checked with private calls; list only public ones in applications.calls");
  }
  value.Fields(fields);
  if (!has_time) value.Fail(fmt::format("{} needs a time, as at: 10s", kind.name));
  CheckNeed(value, kind, "for", kind.lasts, event.lasts.has_value());
  CheckNeed(value, kind, "by", kind.by, event.by != base::Duration::zero());
  if (event.action == Action::kRestart && !event.lasts) event.lasts = kRestartTakes;
  return event;
}

}  // namespace

void CheckGroup(const YamlValue& value, const Scenario& scenario, const Group& words, Targets targets) {
  const auto is_orderer = [](const std::string& name) { return !name.contains('.'); };
  for (const std::string& word : words) {
    const auto meaning = Understand(scenario, word);
    if (!meaning) value.Fail(meaning.error().message);
    const auto orderers = std::ranges::count_if(meaning->machines, is_orderer);
    if (targets == Targets::kPeers && orderers > 0)
      value.Fail(fmt::format("'{}' has orderers; this is for peers", word));
    const bool only_orderers =
        meaning->kind == Meaning::Kind::kNamed && static_cast<std::size_t>(orderers) == meaning->machines.size();
    if (targets == Targets::kOrderers && !only_orderers) {
      value.Fail(fmt::format("'{}' is not an orderer; write orderers or {}", word, OrdererName(0)));
    }
  }
}

std::vector<std::string> ReadMembers(const YamlValue& value, const Scenario& scenario) {
  std::vector<std::string> members;
  for (const std::string& name : value.Words()) {
    if (std::ranges::find(scenario.organizations, name, &Organization::name) == scenario.organizations.end()) {
      value.Fail(
          fmt::format("'{}' is not an organisation; the first one is {}", name, scenario.organizations.front().name));
    }
    if (Has(members, name)) {
      value.Fail(fmt::format("{} appears twice; remove one of them", name));
    }
    members.push_back(name);
  }
  return members;
}

Link ReadLink(const YamlValue& value, const Scenario& scenario, const Limits& limits) {
  Link link;
  value.Fields({{"between",
                 [&](const auto& field) {
                   for (const YamlValue& group : field.Elements()) {
                     link.between.push_back(FixedGroup(group, scenario));
                   }
                 }},
                {"from", [&](const auto& field) { link.from = FixedGroup(field, scenario); }},
                {"to", [&](const auto& field) { link.to = FixedGroup(field, scenario); }},
                {"latency", [&](const auto& field) { link.latency = field.Time(0s, limits.time); }},
                {"jitter", [&](const auto& field) { link.jitter = field.Time(0s, limits.time); }},
                {"bandwidth", [&](const auto& field) { link.bytes_per_second = field.Rate(); }},
                {"loss", [&](const auto& field) { link.loss_per_million = field.Share(); }},
                {"connects", [&](const auto& field) { link.connects = field.YesOrNo(); }}});
  if (link.between.size() == 1) value.Fail("between needs two groups or more, as [europe, asia]");
  if (link.from.empty() != link.to.empty())
    value.Fail("from and to belong together; for both directions write between");
  if (!link.between.empty() && !link.from.empty()) value.Fail("has between as well as from and to; write one of them");
  if (!link.latency && !link.jitter && !link.bytes_per_second && !link.loss_per_million && !link.connects) {
    value.Fail("changes nothing; add latency, jitter, bandwidth, loss or connects");
  }
  return link;
}

std::vector<Event> ReadEvents(const YamlValue& value, const Scenario& scenario, const Limits& limits) {
  std::vector<Event> events;
  std::set<std::string> joining;
  for (const YamlValue& element : value.Elements()) {
    if (events.size() == limits.events) element.Fail(fmt::format("more than {} events", limits.events));
    events.push_back(ReadEvent(element, scenario, limits));
    if (events.back().action != Action::kJoin) continue;
    for (const std::string& word : events.back().who) {
      if (Understand(scenario, word)->kind != Meaning::Kind::kNamed) {
        element.Fail(fmt::format("'{}' cannot join: name peers or organisations", word));
      }
    }
    for (const std::string& name : Named(scenario, events.back().who)) {
      if (!joining.insert(name).second) element.Fail(fmt::format("{} joins twice; remove one of them", name));
    }
  }
  std::size_t peers = 0;
  for (const Organization& organization : scenario.organizations) peers += organization.peers;
  if (joining.size() == peers) value.Fail("all peers join later; leave one at least that is there from the beginning");
  SortByTime(events, &Event::at);
  return events;
}

}  // namespace grapevine::scenario
