#include "scenario/reader.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <yaml-cpp/exceptions.h>

#include <algorithm>
#include <cctype>
#include <map>
#include <optional>
#include <set>
#include <type_traits>
#include <utility>

#include "base/text.h"
#include "encoding/decode.h"
#include "scenario/event_reader.h"
#include "scenario/figures.h"
#include "scenario/history_check.h"
#include "scenario/machines.h"
#include "scenario/mix.h"
#include "scenario/settings.h"
#include "scenario/settings_reader.h"
#include "scenario/standard_faults.h"
#include "scenario/yaml_value.h"

namespace grapevine::scenario {
namespace {

// What is expected unless the scenario says otherwise.
std::vector<Expectation> UsualExpectations(const Scenario& scenario) {
  std::vector<Expectation> expectations = {
      {"missing", 0},        {"wrongChains", 0},   {"lost", 0},
      {"falseClaims", 0},    {"unjudged", 0},      {"otherStates", 0},
      {"missingPrivate", 0}, {"leakedPrivate", 0}, {"settled", base::Duration(2min).count()}};
  if (scenario.is_strict) expectations.insert(expectations.end(), {{"stranded", 0}, {kReadinessFigure, 0}});
  if (!scenario.has_applications()) return expectations;
  for (const char* figure : kGuaranteeFigures) expectations.push_back({figure, 0});
  return expectations;
}

class ScenarioReader {
 public:
  ScenarioReader(const Limits& limits, const LoadFile& load) : limits_(limits), load_(load) {}

  Scenario Read(const base::YamlNode& root) {
    const YamlValue file(root, "");
    std::map<std::string, YamlValue> parts;
    const auto keep = [&](const YamlValue& value) { parts.emplace(value.key(), value); };
    // Names come before the fields that use them, in whatever order they are written.
    const std::vector<YamlValue::Field> order = {
        {"question", [this](const auto& value) { scenario_.question = value.Text(); }},
        {"answer", [this](const auto& value) { ReadAnswer(value); }},
        {"strict", [this](const auto& value) { scenario_.is_strict = value.YesOrNo(); }},
        {"organizations", [this](const auto& value) { ReadOrganizations(value); }},
        {"orderers", [this](const auto& value) { scenario_.orderers = value.Count(1, limits_.machines); }},
        {"consensus", [this](const auto& value) { ReadConsensus(value); }},
        {"channels", [this](const auto& value) { ReadChannels(value); }},
        {"privateData", [this](const auto& value) { scenario_.private_data = ReadMembers(value, scenario_); }},
        {"applications", [this](const auto& value) { ReadApplications(value); }},
        {"regions", [this](const auto& value) { ReadRegions(value); }},
        {"links", [this](const auto& value) { ReadLinks(value); }},
        {"lines", [this](const auto& value) { ReadLines(value); }},
        {"blocks", [this](const auto& value) { ReadLoad(value); }},
        {"events", [this](const auto& value) { scenario_.events = ReadEvents(value, scenario_, limits_); }},
        {"expect", [this](const auto& value) { ReadExpectations(value); }},
        {"faults", [this](const auto& value) { ReadFaults(value); }},
        {"duration", [this](const auto& value) { scenario_.at_least = value.Time(0s, limits_.time); }},
        {"patience", [this](const auto& value) { scenario_.patience = value.Time(1s, limits_.time); }}};
    std::vector<YamlValue::Field> known;
    for (const auto& field : order) known.push_back({field.key, keep});
    file.Fields(known);
    for (const auto& field : order) {
      if (const auto part = parts.find(std::string(field.key)); part != parts.end()) field.read(part->second);
      if (field.key == "organizations" && scenario_.organizations.empty()) {
        scenario_.organizations.push_back({.name = "org1", .core = CoreOf(Supply::kLeader)});
      }
      if (field.key == "channels" && scenario_.channels.empty()) AddDefaultChannel();
    }
    if (parts.contains("faults") && !parts.contains("blocks")) scenario_.load = kStandardLoad;
    for (const Expectation& usual : UsualExpectations(scenario_)) scenario_.ExpectByDefault(usual);
    return std::move(scenario_);
  }

 private:
  // A name that cannot be taken for a number, a machine or another word.
  void CheckName(const YamlValue& value) const {
    const std::string& name = value.key();
    const auto is_fine = [](char c) {
      return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '_';
    };
    if (name.empty() || std::isalpha(static_cast<unsigned char>(name.front())) == 0 ||
        !std::ranges::all_of(name, is_fine)) {
      value.Fail("a name begins with a letter, and has letters, digits, - and _ only");
    }
    if (Understand(scenario_, name)) value.Fail("the name has a meaning already; choose another one");
  }

  void ReadAnswer(const YamlValue& value) {
    scenario_.answer = value.Text();
    for (std::size_t open = scenario_.answer.find('{'); open != std::string::npos;
         open = scenario_.answer.find('{', open + 1)) {
      const std::size_t close = scenario_.answer.find('}', open);
      const std::string name = scenario_.answer.substr(open + 1, close - open - 1);
      if (FindFigure(name) == nullptr) FailUnknownFigure(value, name);
    }
  }

  [[noreturn]] static void FailUnknownFigure(const YamlValue& value, const std::string& name) {
    std::vector<std::string> known;
    for (const FigureKind& kind : FigureKinds()) known.emplace_back(kind.name);
    const std::string nearest = Nearest(name, known);
    value.Fail(fmt::format("there is no figure '{}'; {}there are {}", name,
                           nearest.empty() ? "" : fmt::format("did you mean {}? ", nearest), fmt::join(known, ", ")));
  }

  void ReadFaults(const YamlValue& value) {
    if (!value.is_scalar() || value.Text() != "standard") value.Fail("must be standard; other faults go below events");
    AddStandardFaults(scenario_);
  }

  void ReadConsensus(const YamlValue& value) {
    const std::string text = value.Text();
    if (text != "raft" && text != "BFT") value.Fail(fmt::format("'{}' is neither raft nor BFT", text));
    scenario_.byzantine = text == "BFT";
  }

  void ReadOrganizations(const YamlValue& value) {
    std::size_t machines = 0;
    for (const YamlValue& entry : value.Entries()) {
      CheckName(entry);
      scenario_.organizations.push_back(ReadOrganization(entry));
      machines += scenario_.organizations.back().peers;
      if (machines > limits_.machines) entry.Fail(fmt::format("more than {} peers in all", limits_.machines));
    }
    if (scenario_.organizations.empty()) value.Fail("there must be one at least, as org1: 5");
  }

  Organization ReadOrganization(const YamlValue& value) {
    Organization organization{.name = value.key()};
    if (value.is_scalar()) {
      organization.peers = value.Count(1, limits_.machines);
      organization.core = CoreOf(Supply::kLeader);
      return organization;
    }
    SettingsFields settings;
    settings.names_supply = value.is_map() && static_cast<bool>(value.node()["supply"]);
    bool names_relays = false;
    std::optional<YamlValue> fabric;
    std::optional<YamlValue> leader;
    value.Fields({{"peers", [&](const auto& field) { organization.peers = field.Count(1, limits_.machines); }},
                  {"supply", [&](const auto& field) { organization.supply = ReadSupply(field); }},
                  {"relays",
                   [&](const auto& field) {
                     organization.relays = field.Count(1, limits_.machines);
                     names_relays = true;
                   }},
                  {"fabric", [&](const auto& field) { fabric = field; }},
                  {"fabricVersion", [&](const auto& field) { organization.fabric_version = field.Count(2, 3); }},
                  {"leader", [&](const auto& field) { leader = field; }},
                  {"gossip", [&](const auto& field) { organization.models_fabric = ReadModelsFabric(field); }},
                  {"anchors", [&](const auto& field) { settings.anchors = field; }},
                  {"balancer", [&](const auto& field) { organization.has_balancer = field.YesOrNo(); }},
                  {"peerCore", [&](const auto& field) { settings.peer_core = field; }},
                  {"core", [&](const auto& field) { settings.core = field; }}});
    if (organization.supply == Supply::kRelays && organization.relays >= organization.peers) {
      value.Fail(fmt::format("{} of {} peers are relays, so there is no peer to relay for; add peers",
                             organization.relays, organization.peers));
    }
    ReadMix(fabric, leader, organization);
    if (organization.supply != Supply::kRelays && names_relays) {
      value.Fail("relays are for supply: relays; add that, or leave relays out");
    }
    organization.core = CoreOf(organization.supply);
    ReadSettings(settings, load_, organization, scenario_.warnings);
    return organization;
  }

  static Supply ReadSupply(const YamlValue& value) {
    const std::string text = value.Text();
    if (text == "leader") return Supply::kLeader;
    if (text == "orderers") return Supply::kOrderers;
    if (text == "relays") return Supply::kRelays;
    if (text == "packaged") return Supply::kPackaged;
    value.Fail(fmt::format("'{}' must be leader, orderers, relays or packaged", text));
  }

  static bool ReadModelsFabric(const YamlValue& value) {
    const std::string text = value.Text();
    if (text != "grapevine" && text != "fabric") value.Fail(fmt::format("'{}' must be grapevine or fabric", text));
    return text == "fabric";
  }

  void AddDefaultChannel() {
    Channel channel{.name = "mychannel", .organizations = {}};
    for (const Organization& organization : scenario_.organizations) channel.organizations.push_back(organization.name);
    scenario_.channels.push_back(std::move(channel));
  }

  void ReadChannels(const YamlValue& value) {
    std::set<std::string> members;
    std::vector<std::string> known;
    for (const Organization& organization : scenario_.organizations) known.push_back(organization.name);
    for (const YamlValue& entry : value.Entries()) {
      if (entry.key().empty()) entry.Fail("a channel needs a name");
      Channel channel{.name = entry.key(), .organizations = {}};
      for (const std::string& name : entry.Words()) {
        if (!Has(known, name)) {
          entry.Fail(fmt::format("'{}' is not an organisation; there are {}", name, fmt::join(known, ", ")));
        }
        members.insert(name);
        if (!Has(channel.organizations, name)) channel.organizations.push_back(name);
      }
      scenario_.channels.push_back(std::move(channel));
    }
    for (const std::string& name : known) {
      if (!members.contains(name)) value.Fail(fmt::format("{} is in no channel; add it to one, or remove it", name));
    }
  }

  void ReadApplications(const YamlValue& value) {
    if (!scenario_.private_data.empty()) value.Fail("applications have their own collection; remove privateData");
    Applications& clients = scenario_.applications;
    clients.calls.assign(kCallKinds.begin(), kCallKinds.end());
    value.Fields(
        {{"calls", [&](const auto& field) { clients.calls = ReadCalls(field); }},
         {"every", [&](const auto& field) { clients.every = field.Time(1ms, limits_.time); }},
         {"for", [&](const auto& field) { clients.lasts = field.Time(1s, limits_.time); }},
         {"collection", [&](const auto& field) { clients.collection = ReadMembers(field, scenario_); }},
         {"blockToLive", [&](const auto& field) { clients.block_to_live = field.Count(0, limits_.blocks); }},
         {"maxPeerCount", [&](const auto& field) { clients.pushes = field.Count(0, limits_.machines); }},
         {"requiredPeerCount", [&](const auto& field) { clients.acknowledgements = field.Count(0, limits_.machines); }},
         {"size", [&](const auto& field) { clients.bytes = field.Bytes(0, limits_.block_bytes); }},
         {"slow", [&](const auto& field) { clients.slow_per_million = field.Share(); }},
         {"hasty", [&](const auto& field) { clients.hasty_per_million = field.Share(); }},
         {"within", [&](const auto& field) { clients.within = field.Time(1ms, limits_.time); }}});
    if (clients.acknowledgements > clients.pushes) value.Fail("requiredPeerCount is above maxPeerCount; raise that");
    for (const Organization& organization : scenario_.organizations) {
      if (organization.name == "OrdererMSP")
        value.Fail("the orderers have the MSP id OrdererMSP; rename that organisation");
    }
  }

  static std::vector<CallKind> ReadCalls(const YamlValue& value) {
    std::vector<std::string> known;
    for (const CallKind& kind : kCallKinds) known.emplace_back(kind.name);
    std::vector<CallKind> calls;
    for (const std::string& name : value.Words()) {
      if (!Has(known, name))
        value.Fail(fmt::format("there is no call '{}'; there are {}", name, fmt::join(known, ", ")));
      calls.push_back(*std::ranges::find(kCallKinds, name, &CallKind::name));
    }
    return calls;
  }

  void ReadRegions(const YamlValue& value) {
    std::map<std::string, std::string> places;
    std::vector<Region> regions;  // they may not name each other
    for (const YamlValue& entry : value.Entries()) {
      CheckName(entry);
      Region region{.name = entry.key(), .members = entry.Words()};
      CheckGroup(entry, scenario_, region.members, Targets::kMachines);
      for (const std::string& machine : Named(scenario_, region.members)) {
        const auto [place, is_new] = places.emplace(machine, region.name);
        if (!is_new)
          entry.Fail(fmt::format("{} is in {} already; it can be in one region only", machine, place->second));
      }
      regions.push_back(std::move(region));
    }
    scenario_.regions = std::move(regions);
  }

  void ReadLinks(const YamlValue& value) {
    for (const YamlValue& element : value.Elements()) scenario_.links.push_back(ReadLink(element, scenario_, limits_));
  }

  void ReadLines(const YamlValue& value) {
    std::set<std::string> placed;
    for (const YamlValue& element : value.Elements()) {
      Line& line = scenario_.lines.emplace_back();
      simulation::LineModel& model = line.model;
      element.Fields({{"site", [&](const auto& field) { line.site = field.Words(); }},
                      {"bandwidth", [&](const auto& field) { model.download = field.Rate(); }},
                      {"upload", [&](const auto& field) { model.upload = field.Rate(); }},
                      {"latency", [&](const auto& field) { model.latency = field.Time(0s, 1min); }},
                      {"queue", [&](const auto& field) { model.queue = field.Time(0s, 1min); }},
                      {"idleTimeout", [&](const auto& field) { model.idle_timeout = field.Time(1s, limits_.time); }}});
      if (line.site.empty()) element.Fail("a line needs the machines behind it, as site: org1");
      if (model.upload == 0) model.upload = model.download;
      CheckGroup(element, scenario_, line.site, Targets::kMachines);
      const std::vector<std::string> machines = Named(scenario_, line.site);
      if (machines.empty()) element.Fail("the machines of a site cannot change; name peers, organisations or regions");
      for (const std::string& machine : machines) {
        if (!placed.insert(machine).second)
          element.Fail(fmt::format("{} is behind another line; remove it from one", machine));
      }
    }
  }

  void ReadLoad(const YamlValue& value) {
    Load& load = scenario_.load;
    const auto read_count = [&](const YamlValue& field) { load.blocks = field.Count(0, limits_.blocks); };
    if (value.is_scalar()) return read_count(value);
    value.Fields(
        {{"count", read_count},
         {"every", [&](const auto& field) { load.every = field.Time(1ms, limits_.time); }},
         {"size", [&](const auto& field) { load.bytes = field.Bytes(1, limits_.block_bytes); }},
         {"privateSize", [&](const auto& field) { load.private_bytes = field.Bytes(1, limits_.block_bytes); }}});
    if (load.private_bytes > 0 && scenario_.private_data.empty()) {
      value.Fail("privateSize needs organisations that get private data; add privateData, or leave it out");
    }
    if (load.every * static_cast<std::int64_t>(load.blocks) > limits_.time) {
      value.Fail("all blocks together take more than a day; order fewer, or more often");
    }
  }

  void ReadExpectations(const YamlValue& value) {
    constexpr std::int64_t kMost = 1'000'000'000'000'000;
    for (const YamlValue& entry : value.Entries()) {
      const FigureKind* kind = FindFigure(entry.key());
      if (kind == nullptr) FailUnknownFigure(entry, entry.key());
      std::int64_t most = 0;
      if (kind->unit == Unit::kTime) most = entry.Time(0s, limits_.time).count();
      if (kind->unit == Unit::kBytes) most = static_cast<std::int64_t>(entry.Bytes(0, kMost));
      if (kind->unit == Unit::kCount) most = static_cast<std::int64_t>(entry.Count(0, kMost));
      scenario_.expectations.push_back({.figure = entry.key(), .most = most});
    }
  }

  const Limits& limits_;
  const LoadFile& load_;
  Scenario scenario_;
};

}  // namespace

namespace {

// What `read` makes of `text`, with its complaints as errors about `name`.
template <typename Read>
auto Reading(const std::string& name, const std::string& text, Read read) -> base::Result<std::invoke_result_t<Read>> {
  using base::ErrorCode;
  try {
    return read();
  } catch (const base::YamlError& complaint) {
    return base::Fail(ErrorCode::kInvalid, "{}:{}:{}: {}", name, complaint.line, complaint.column, complaint.what());
  } catch (const YAML::Exception& error) {
    return base::Fail(ErrorCode::kInvalid, "{}:{}:{}: not YAML: {}{}", name, error.mark.line + 1, error.mark.column + 1,
                      error.msg, base::FindInvisibleCause(text, error.mark.line + 1));
  }
}

}  // namespace

bool IsCoreYaml(const std::string& text) {
  const auto is_core = [&] { return HasCoreSections(base::ParseYamlTree(encoding::DecodeText(text))); };
  return text.size() <= Limits().file_bytes && Reading("", text, is_core).value_or(false);
}

base::Result<Scenario> ReadScenario(const std::string& text, const std::string& name, const Limits& limits,
                                    const LoadFile& load) {
  using base::ErrorCode;
  if (text.size() > limits.file_bytes) {
    return base::Fail(ErrorCode::kInvalid, "{}: larger than {} bytes, so that it can hardly be a scenario", name,
                      limits.file_bytes);
  }
  const std::string decoded = encoding::DecodeText(text);
  return Reading(name, decoded, [&] {
    const base::YamlNode root = base::ParseYamlTree(decoded);
    if (!root.is_map()) throw base::YamlError(1, "is not a scenario: it needs keys, as organizations: {org1: 5}");
    Scenario scenario = ScenarioReader(limits, load).Read(root);
    scenario.name = name;
    return scenario;
  });
}

base::Result<void> ReplaceEvents(const std::string& list, Scenario& scenario, const Limits& limits) {
  auto events = Reading("events", list, [&] {
    const base::YamlNode root = base::ParseYamlTree(list);
    return ReadEvents(YamlValue(root, "events"), scenario, limits);
  });
  if (!events) return std::unexpected(events.error());
  scenario.events = std::move(*events);
  return {};
}

}  // namespace grapevine::scenario
