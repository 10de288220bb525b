// `grapevine simulate`: a network of whole nodes in this process, on virtual time.
#include <fmt/ostream.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <functional>
#include <memory>
#include <nlohmann/json.hpp>

#include "base/ascii.h"
#include "cli/output_end.h"
#include "cli/seed_sweep.h"
#include "cli/simulate_report.h"
#include "cli/subcommands.h"
#include "cli/text_table.h"
#include "client/printable.h"
#include "encoding/decode.h"
#include "os/processors.h"
#include "os/read_file.h"
#include "scenario/event_kinds.h"
#include "scenario/library.h"
#include "scenario/machines.h"
#include "scenario/reader.h"
#include "scenario/shrink.h"
#include "scenario/swarm.h"
#include "webui/page.h"

namespace grapevine::tools {
namespace {

using base::ErrorCode;
using base::Fail;
using base::Result;

constexpr std::uint64_t kMostSeeds = 100'000;

struct SimulateOptions {
  std::string scenario;  // file, or name in the library
  std::string seeds = "1";
  std::string events;  // instead of the scenario's
  std::size_t jobs = runtime::UsableProcessors();
  std::string report;  // file
  bool list = false;
  bool compare = false;
  bool print = false;
  bool json = false;
};

// "17" or "1..1000".
Result<SeedSweep::Seeds> ParseSeeds(const std::string& text) {
  const std::size_t dots = text.find("..");
  const auto first = base::ParseNumber<std::uint64_t>(text.substr(0, dots));
  const auto last = dots == std::string::npos ? first : base::ParseNumber<std::uint64_t>(text.substr(dots + 2));
  if (!first || !last || *last < *first || *last - *first >= kMostSeeds) {
    return Fail(ErrorCode::kInvalid, "'{}' is neither a seed nor a range such as 1..1000, of {} at most", text,
                kMostSeeds);
  }
  return SeedSweep::Seeds{.first = *first, .last = *last};
}

using ScenarioText = std::function<std::string(std::uint64_t seed)>;

// Returns a reader for the files that a scenario names. Their paths are relative to `folder`.
scenario::LoadFile CoreFilesIn(const std::filesystem::path& folder) {
  return [folder](const std::string& path) {
    return encoding::DecodeFile(runtime::ReadTextFile((folder / path).string(), "the core.yaml"));
  };
}

// Returns the scenario that tries one core.yaml. It has the absolute path, so that it can be saved in any folder.
Result<std::string> ScenarioForCore(const std::string& path) {
  std::error_code ignored;  // An empty path is refused below.
  const nlohmann::json quoted = std::filesystem::absolute(path, ignored).string();
  std::string text = fmt::format(
      "question: Do three peers with this core.yaml survive the standard faults, beside another organisation?\n"
      "organizations:\n"
      "  org1: {{peers: 3, core: {}}}\n"
      "  org2: {{peers: 2, supply: orderers}}\n"
      "faults: standard\n",
      quoted.dump(-1, ' ', /*ensure_ascii=*/false, nlohmann::json::error_handler_t::replace));
  const auto read = scenario::ReadScenario(text, "", {}, CoreFilesIn({}));
  if (read) return text;
  // The user has not written this scenario, so the place in it is left out.
  constexpr std::string_view kField = "core: ";
  const std::string& message = read.error().message;
  return Fail(ErrorCode::kInvalid, "{}",
              message.substr(message.contains(kField) ? message.find(kField) + kField.size() : 0));
}

// What to run with a seed: always the scenario of the library or the file of that name, or another one for each.
Result<ScenarioText> FindText(const std::string& name) {
  if (name == scenario::kSwarm) return scenario::DrawSwarm;
  const auto always = [](std::string text) { return [text = std::move(text)](std::uint64_t) { return text; }; };
  std::vector<std::string> names = {std::string(scenario::kSwarm)};
  for (const auto& known : scenario::Library()) {
    if (known.name == name) return always(std::string(known.text));
    names.emplace_back(known.name);
  }
  auto text = runtime::ReadTextFile(name, "the scenario");
  if (text && scenario::IsCoreYaml(*text)) text = ScenarioForCore(name);
  if (text) return always(std::move(*text));
  if (text.error().code != ErrorCode::kNotFound) return std::unexpected(text.error());
  const std::string nearest = scenario::Nearest(name, names);
  return Fail(ErrorCode::kNotFound, "'{}' is neither a file that can be read nor a known scenario; {}see --list", name,
              nearest.empty() ? "" : fmt::format("did you mean {}? ", nearest));
}

Result<void> WriteReport(const std::string& path, const std::string& content) {
  std::ofstream file(path, std::ios::binary | std::ios::trunc);
  file << content;
  file.close();
  if (!file) return Fail(ErrorCode::kIo, "cannot write the report '{}'", path);
  return {};
}

void PrintLibrary(std::ostream& out) {
  TextTable table;
  const auto add = [&](std::string_view name, const std::string& text) {
    const auto read = scenario::ReadScenario(text, std::string(name));
    table.push_back({std::string(name), read ? read->question : read.error().message});
  };
  for (const auto& known : scenario::Library()) add(known.name, std::string(known.text));
  add(scenario::kSwarm, scenario::DrawSwarm(1));
  PrintRows(table, out);
}

class Simulation {
 public:
  Simulation(const SimulateOptions& options, CommandContext& context)
      : options_(options), context_(context), end_(context.out) {}

  Result<void> Run(const ScenarioText& text_of) {
    GRAPEVINE_ASSIGN(const auto& seeds, ParseSeeds(options_.seeds));
    GRAPEVINE_ASSIGN(auto&& first, Read(text_of(seeds.first)));
    const bool is_swarm = options_.scenario == scenario::kSwarm;
    if (is_swarm && !options_.events.empty() && seeds.last > seeds.first) {
      return Fail(ErrorCode::kInvalid, "--events fit one network of {}; name one seed", scenario::kSwarm);
    }
    const auto scenario_of = [&](std::uint64_t seed) {
      return is_swarm && seed != seeds.first ? Read(text_of(seed)).value() : first;
    };
    webui::Record record = NewRecord(seeds.first);
    SimulateReport report{.scenario = first, .outcomes = Sweep(scenario_of, seeds, record)};
    report.has_many_networks = is_swarm && seeds.last > seeds.first;
    std::erase_if(report.outcomes, [](const auto& outcome) { return outcome.interrupted; });
    report.interrupted = interrupted_;
    const auto failed = std::ranges::find_if(report.outcomes, [](const auto& run) { return !run.violations.empty(); });
    if (failed != report.outcomes.end()) {
      context_.status = 1;
      report.scenario = scenario_of(failed->seed);
      Explain(*failed, report);
    }
    if (is_swarm) report.unreached = scenario::Summarize(report.outcomes).FindUnreached();
    report.verdict = scenario::ReachVerdict(
        report.scenario, report.outcomes,
        {.finds_keys = !is_swarm, .stop = [this] { return IsInterrupted(); }, .unreached = report.unreached});
    if (options_.json) {
      fmt::print(context_.out, "{}\n", PrintableJson(ToJson(report)));
    } else {
      PrintReport(report, context_.out);
    }
    if (interrupted_ || !report.unreached.empty()) context_.status = 1;
    if (options_.report.empty()) return {};
    if (failed != report.outcomes.end() && failed->seed != seeds.first) {
      record = NewRecord(failed->seed);
      (void)scenario::Run(report.scenario, failed->seed, {.record = &record});
    }
    record.SetVerdict(report.verdict.sentences, report.verdict.notes);
    return WriteReport(options_.report, options_.report.ends_with(".json") ? record.ToJson() : webui::PageWith(record));
  }

 private:
  bool IsInterrupted() {
    interrupted_ |= end_.Await(base::Duration::zero());
    return interrupted_;
  }

  webui::Record NewRecord(std::uint64_t seed) const {
    return webui::Record({.title = options_.scenario, .seed = seed, .version = context_.version});
  }

  // Reads the scenario and adds the events given on the command line.
  Result<scenario::Scenario> Read(const std::string& text) const {
    auto scenario = scenario::ReadScenario(text, options_.scenario, {},
                                           CoreFilesIn(std::filesystem::path(options_.scenario).parent_path()));
    if (!scenario || options_.events.empty()) return scenario;
    GRAPEVINE_TRY(scenario::ReplaceEvents(options_.events, *scenario));
    return scenario;
  }

  std::vector<scenario::Outcome> Sweep(const SeedSweep::ScenarioOf& scenario_of, SeedSweep::Seeds seeds,
                                       webui::Record& record) {
    constexpr base::Duration kPause = std::chrono::milliseconds(20);
    const std::uint64_t count = seeds.last - seeds.first + 1;
    SeedSweep sweep(scenario_of, seeds, options_.jobs, options_.report.empty() ? nullptr : &record);
    const bool tells = count > 1 && isatty(STDERR_FILENO) == 1;
    while (!sweep.is_over() && !interrupted_) {
      interrupted_ = end_.Await(kPause);
      if (tells) fmt::print(context_.err, "\r{} of {} seeds, {} failed ", sweep.done(), count, sweep.failed());
      if (tells) context_.err.flush();
    }
    if (tells) fmt::print(context_.err, "\r\033[K");
    if (interrupted_) sweep.Stop();
    return sweep.Take();
  }

  void Explain(const scenario::Outcome& failed, SimulateReport& report) {
    if (!interrupted_ && !failed.events.empty()) {
      if (isatty(STDERR_FILENO) == 1) fmt::print(context_.err, "Looking for the shortest list of events ...\r");
      report.shortest = scenario::Shrink(report.scenario, failed, {.stop = [this] { return IsInterrupted(); }});
    }
    std::string events;
    for (const auto& event : report.shortest) events += (events.empty() ? "" : ", ") + ToYaml(event);
    report.replay =
        fmt::format("grapevine simulate {} --seed {} --events '[{}]'", options_.scenario, failed.seed, events);
  }

  const SimulateOptions& options_;
  CommandContext& context_;
  OutputEnd end_;
  bool interrupted_ = false;
};

Result<void> CompareGossip(const SimulateOptions& options, std::ostream& out) {
  GRAPEVINE_ASSIGN(const auto& seeds, ParseSeeds(options.seeds));
  if (seeds.last > seeds.first) return Fail(ErrorCode::kInvalid, "--compare takes one seed");
  GRAPEVINE_ASSIGN(const auto& situations, scenario::CompareWithFabric(seeds.first));
  if (options.json) {
    fmt::print(out, "{}\n", PrintableJson(SituationsToJson(situations, seeds.first)));
  } else {
    PrintComparison(situations, seeds.first, out);
  }
  return {};
}

Result<void> Simulate(const SimulateOptions& options, CommandContext& context) {
  if (options.compare) return CompareGossip(options, context.out);
  if (options.list) {
    PrintLibrary(context.out);
    return {};
  }
  if (options.scenario.empty()) return Fail(ErrorCode::kInvalid, "which scenario? Give a file or a name of --list");
  GRAPEVINE_ASSIGN(const auto& text, FindText(options.scenario));
  if (options.print) {
    GRAPEVINE_ASSIGN(const auto& seeds, ParseSeeds(options.seeds));
    fmt::print(context.out, "{}", text(seeds.first));
    return {};
  }
  return Simulation(options, context).Run(text);
}

}  // namespace

void AddSimulateCommand(CLI::App& app, CommandContext& context) {
  CLI::App* simulate = app.add_subcommand("simulate", "Simulate a network of peers on virtual time, with faults");
  const auto options = std::make_shared<SimulateOptions>();
  simulate->add_option("scenario", options->scenario, "A core.yaml, a scenario file, or a name of --list")
      ->type_name("FILE|NAME");
  simulate->add_option("--seed,--seeds", options->seeds, "Random seed; the same seed gives the same run")
      ->type_name("N|N..M")
      ->capture_default_str();
  simulate->add_option("--jobs", options->jobs, "Number of seeds to run in parallel (default: one per processor)")
      ->check(CLI::Range(1, 1024));
  simulate->add_option("--events", options->events, "A list of events that replaces the scenario's")->type_name("YAML");
  simulate
      ->add_option("--report", options->report,
                   "Write a report of the run as a web page, or as data if the name ends with .json; it shows the "
                   "first seed that fails, otherwise the first seed")
      ->type_name("FILE");
  simulate->add_flag("--list", options->list, "Show the scenarios that come with the program");
  simulate->add_flag("--print", options->print, "Print the scenario, as a template for another one");
  simulate->add_flag("--compare", options->compare, "Show Grapevine's gossip beside a model of Fabric's")
      ->excludes("scenario", "--events", "--report", "--list", "--print");
  simulate->add_flag("--json", options->json, "Print JSON");
  context.OnRun(*simulate, [&context, options] { return Simulate(*options, context); });
  simulate->footer(
      "Exit status 1: an expectation of the scenario was not met. docs/internals/simulation.md has the format.\n"
      "Examples:\n"
      "  grapevine simulate core.yaml\n"
      "  grapevine simulate --compare\n"
      "  grapevine simulate --list\n"
      "  grapevine simulate leader-dies\n"
      "  grapevine simulate leader-dies --seeds 1..100\n"
      "  grapevine simulate leader-dies --report run.html\n"
      "  grapevine simulate swarm --seeds 1..1000\n"
      "  grapevine simulate leader-dies --print > mine.yaml && grapevine simulate mine.yaml");
}

}  // namespace grapevine::tools
